# SPDX-License-Identifier: GPL-2.0-or-later
"""Shows what the recipient of a redacted capture will find differently."""

import json
import subprocess
import tempfile
from collections import Counter
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import NamedTuple

from kafka_pcap import plugin
from kafka_pcap.console import Error, log
from kafka_pcap.parquet import Row

PARTS = {
    "observed": "Observed",
    "cause": "Cause",
    "possible_causes": "Possibly",
    "remedy": "Fix",
    "similar": "Similar",
    "effects": "Effects",
}


class Results(NamedTuple):
    findings: Counter[tuple[str, ...]]  # The lines of each.
    totals: dict[str, int]  # By label.


def _describe(row: Row) -> Iterator[str]:
    yield f"{row['severity']}: {row['title']} [{row['kind']}]"
    for name, label in PARTS.items():
        texts = row[name] if isinstance(row[name], list) else [row[name]]
        yield from (f"  {label:10}{text}" for text in texts if text)


def _totals(rows: list[Row]) -> dict[str, int]:
    summary = next((row for row in rows if row.get("section") == "capture"), {})
    return {
        "requests": summary.get("requests") or 0,
        "responses": sum(row["requests"] for row in rows if "p99" in row),
        "produced records": summary.get("produced") or 0,
        "consumed records": summary.get("consumed") or 0,
    }


@contextmanager
def examine(command: list[str], capture: Path) -> Iterator[Callable[[], Results]]:
    """Starts tshark, and provides a function that waits for the results. That raises Error if tshark has failed."""
    command = [*command, "-o", "kafka.detect_findings:auto", "-o", "kafka.use_builtin:FALSE"]
    command += ["-n", "-q", "-r", str(capture)]
    command += ["-z", "kafka,findings,contents=no,format=json", "-z", "kafka,summary,contents=no,format=json"]
    command += ["-z", "kafka,latency,format=json"]
    with tempfile.TemporaryFile() as output, tempfile.TemporaryFile() as errors:

        def wait() -> Results:
            status = tshark.wait()
            output.seek(0)
            errors.seek(0)
            if status != 0 and plugin.TRUNCATED.encode() not in (stderr := errors.read()):
                raise Error(" ".join(plugin.diagnostics(stderr)[-2:]) or f"tshark ended with status {status}")
            rows = [json.loads(line) for line in output]
            findings = Counter(tuple(_describe(row)) for row in rows if "remedy" in row)
            return Results(findings, _totals(rows))

        with subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=output, stderr=errors) as tshark:
            try:
                yield wait
            finally:
                tshark.kill()


def compare(before: Results, after: Results, has_unconfirmed: bool) -> None:
    """Most unconfirmed messages are parts of records, so only the totals show whether real ones were overwritten."""
    counts = [(after.totals[label], old, label) for label, old in before.totals.items()]
    if parts := [f"{new:,} of {old:,} {label}" for new, old, label in counts if old]:
        log(f"the copy has {', '.join(parts)}")
    if has_unconfirmed and any(new < old for new, old, _ in counts):
        log("  after a gap or at the start of the capture, a message that could be part of a record is overwritten")
    original, redacted = before.findings, after.findings
    if original == redacted:
        log("the findings are the same as the original's" if original else "neither file has any findings")
        return
    log("warning: the findings differ from the original's")
    for name, findings in ("original", original - redacted), ("copy", redacted - original):
        for title, *parts in findings.elements():
            for line in f"only in the {name}: {title}", *parts:
                log(f"  {line}")
