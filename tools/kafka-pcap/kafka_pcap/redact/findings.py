# SPDX-License-Identifier: GPL-2.0-or-later
"""Shows what the recipient of a redacted capture will find differently."""

import json
import subprocess
import tempfile
from collections import Counter
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path

from kafka_pcap import plugin
from kafka_pcap.console import Error, log

Findings = Counter[str]


def _describe(row: dict) -> Iterator[str]:
    yield f"{row['severity']}: {row['kind']}: {row['summary']}"
    yield from (f"symptom: {text}" for text in row["symptoms"] or ())


@contextmanager
def examine(command: list[str], capture: Path) -> Iterator[Callable[[], Findings]]:
    """Starts tshark, and provides a function that waits for the findings. That raises Error if tshark has failed."""
    table = "kafka,findings,contents=no,format=json"
    command = [*command, "-o", "kafka.detect_findings:auto", "-o", "kafka.use_builtin:FALSE"]
    command += ["-n", "-q", "-r", str(capture), "-z", table]
    with tempfile.TemporaryFile() as output, tempfile.TemporaryFile() as errors:

        def wait() -> Findings:
            status = tshark.wait()
            output.seek(0)
            errors.seek(0)
            if status != 0 and b"cut short" not in (stderr := errors.read()):
                raise Error(" ".join(plugin.diagnostics(stderr)[-2:]) or f"tshark ended with status {status}")
            return Counter(text for line in output for text in _describe(json.loads(line)))

        with subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=output, stderr=errors) as tshark:
            try:
                yield wait
            finally:
                tshark.kill()


def compare(original: Findings, redacted: Findings) -> None:
    if original == redacted:
        log("the findings are the same as the original's" if original else "neither file has any findings")
        return
    log("warning: the findings differ from the original's")
    for text in (original - redacted).elements():
        log(f"  only in the original: {text}")
    for text in (redacted - original).elements():
        log(f"  only in the copy: {text}")
