# SPDX-License-Identifier: GPL-2.0-or-later
"""Compares decoded records with the output of real deserializers. record.py creates the data."""

import base64
import json
from pathlib import Path

import pytest

from tests.common.tables import pick, table
from tests.common.tshark import REPO
from tests.common.work_counters import count_work

DATA = Path(__file__).parent / "data"
SAMPLE = REPO / "captures/payloads/shop.pcap.gz"
FOLDER = ["-o", f"kafka.schema_path:{SAMPLE.parent / 'schemas'}"]
EXPECTED = [json.loads(line) for line in (DATA / "deserialized.jsonl").read_text(encoding="utf-8").splitlines()]


@pytest.mark.parametrize("passes", [[], ["-2"]], ids=["one-pass", "two-passes"])
@pytest.mark.parametrize(
    ("path", "options"), [(DATA / "with-registry.pcap.gz", []), (SAMPLE, FOLDER)], ids=["http", "folder"]
)
def test_every_leaf(path: Path, options: list[str], passes: list[str]) -> None:
    rows = [row for row in table(path, "records,decode=yes", options + passes) if row["client_id"] != "backfill-script"]
    assert [row["decode_error"] for row in rows] == [None] * 9
    for row, expected in zip(rows, EXPECTED, strict=True):
        # Compare text, because True == 1 == 1.0 in Python.
        assert json.dumps({name: row[name] for name in expected}, sort_keys=True) == json.dumps(
            expected, sort_keys=True
        )
    # The JavaScript serializer omits Protobuf's message indexes.
    assert [row["topic"] for row in rows if row["decode_note"]] == ["stock"]


def test_raw_form_is_kept_without_schema() -> None:
    row = table(SAMPLE, "records,decode=yes")[0]
    assert base64.b64decode(row["payload_base64"]).startswith(b"\0\0\0\0\1")
    assert pick(row, "value_schema_id", "value_format") == (1, None)
    assert "value: " in row["decode_error"] and "inferred" in row["decode_note"]


@pytest.mark.parametrize("options", [[], FOLDER], ids=["no-schemas", "schemas"])
def test_poison_pill_and_its_sender(options: list[str]) -> None:
    rows = [row for row in table(SAMPLE, "schemas", ["-2", *options]) if row["topic"] == "orders"]
    assert [
        pick(row, "part", "schema_id", "inferred", "problem", "client_id", "count", "first_offset") for row in rows
    ] == [
        ("key", 2, not options, None, "checkout", 3, 0),
        ("value", 1, not options, None, "checkout", 3, 0),
        ("value", None, False, "unframed", "backfill-script", 1, 3),
    ]


@pytest.mark.parametrize(
    ("spec", "expected"), [("records", 0), ("topics", 0), ("records,decode=yes,topic=payments", 2)]
)
def test_only_requested_records_are_decoded(spec: str, expected: int) -> None:
    assert count_work(SAMPLE, *FOLDER, "-q", "-z", f"kafka,{spec}")["payloads"] == expected
