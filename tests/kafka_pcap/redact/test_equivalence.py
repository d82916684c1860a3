# SPDX-License-Identifier: GPL-2.0-or-later
"""The tables and findings of a redacted capture are those of the original, except as docs/secrets.md describes."""

import json
import re
from collections.abc import Sequence
from pathlib import Path

import pytest

from tests.common.cases import CASES, case
from tests.common.manifest import CAPTURES_DIR, captures
from tests.common.marks import sweeps
from tests.common.tables import TABLES
from tests.common.tshark import Tshark, scratch_dir
from tests.kafka_pcap.redact.running import redact

pytestmark = pytest.mark.usefixtures("installed")

# The others are only in the sweep.
QUICK = {
    "broker-0.8.2-newproducer-codecs",
    "go-franz-4.4-tls13",
    "hard-loss2pct",
    "hard-snaplen200",
    "java-4.4-internal-topics",
    "java-4.4-sasl-gssapi",
    "java-4.4-transactions",
    "drills/certificate-not-trusted",
}
# Columns with contents and checksums.
CHANGED_COLUMNS = {
    "records": {"key", "key_base64", "payload", "payload_base64", "headers"},
    "batches": {"crc"},
}
TEXT_COLUMNS = {"message", "reason", "value"}  # These may be overwritten.
WITH_FINDINGS = {"findings", "measurements", "summary", "timeline"}
# The tables that differ in other ways.
EXCEPTIONS = {
    # After a loss, a response begins in another segment. The totals lack the response in OVERWRITTEN_FRAMES.
    "drills/healthy-capture-gaps": {"latency", "consumers", "measurements", "summary", "topics"},
    "drills/http-at-broker-port": WITH_FINDINGS,  # HTTP has become text.
    "hard-midstream-large": {"connections"},  # One client ID is only in an incomplete request.
    "incidents/throttled": {"latency"},  # The capture starts within a response.
    "raw-4.4-apiversions-v99": {"measurements", "summary"},  # The bytes after an invalid length have become text.
    "sweep-0.10.2-broker": {"findings"},  # A malformed body is overwritten, so its mistake is no longer named.
}
# A message after a gap is overwritten if nothing confirms its start.
OVERWRITTEN_FRAMES = {"drills/healthy-capture-gaps": 301}
SAMPLES = {sample.name: sample for sample in captures()}
RECORDED = [path for folder in ("drills", "incidents", "staged") for path in sorted(CASES.glob(f"{folder}/*.pcap*"))]
NAMES = [*SAMPLES, *(f"{path.parent.name}/{path.name.partition('.')[0]}" for path in RECORDED)]


def read_tables(tshark: Tshark, path: Path, options: Sequence[str]) -> dict[str, list[dict]]:
    """Returns the rows of every table that does not need the contents of records."""
    folder, names = scratch_dir(), [name for name in TABLES if name not in ("schemas", "warnings")]
    for name in names:
        contents = ",contents=no" if name in WITH_FINDINGS else ""
        options = [*options, "-z", f"kafka,{name},format=json,output={folder / name}{contents}"]
    tshark.read(path, ["-q", *options], check_stderr=False)
    return {name: [json.loads(line) for line in (folder / name).read_bytes().splitlines()] for name in names}


def comparable(name: str, rows: list[dict], redacted_rows: list[dict]) -> list[dict]:
    return [
        {
            column: value
            for column, value in row.items()
            if column not in CHANGED_COLUMNS.get(name, ())
            and not (column in TEXT_COLUMNS and re.fullmatch("x+(poll timeoutx*)?", str(redacted[column])))
        }
        for row, redacted in zip(rows, redacted_rows, strict=True)
    ]


def header_names(rows: list[dict]) -> list[list[str]]:
    return [(row["headers"] or [])[::2] for row in rows]


def test_the_lists_name_captures() -> None:
    assert QUICK | EXCEPTIONS.keys() <= set(NAMES)


@pytest.mark.parametrize("name", sweeps(NAMES, QUICK))
def test_tables(tshark: Tshark, name: str) -> None:
    sample, key_log = SAMPLES.get(name), CAPTURES_DIR / f"{name}.keylog"
    path, options = (sample.path, sample.options) if sample else (case(name), [])
    arguments = ["--keylog", key_log] if key_log.exists() else ["--ports", sample.port_list] if sample else []
    output, messages = redact(path, *arguments)
    original = read_tables(tshark, path, options)
    redacted = read_tables(tshark, output, [*options, "-o", "tls.keylog_file:"])
    if frame := OVERWRITTEN_FRAMES.get(name):
        original = {table: [row for row in rows if row.get("frame") != frame] for table, rows in original.items()}
    exceptions = EXCEPTIONS.get(name, set())
    if any(row["kind"] == "poison-pill" for row in original["findings"]):
        exceptions = WITH_FINDINGS
    assert ("the findings differ" in messages) == ("findings" in exceptions)
    assert header_names(redacted["records"]) == header_names(original["records"])
    assert redacted.keys() >= {"producers", "consumers"}
    if measured := redacted["summary"][0]["measured"]:
        assert measured.pop().startswith("contents: redacted")
        assert redacted["measurements"].pop()["section"] == "contents"
    for table, rows in redacted.items():
        if table not in exceptions:
            assert len(rows) == len(original[table]), table
            assert comparable(table, rows, rows) == comparable(table, original[table], rows), table
