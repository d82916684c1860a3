# SPDX-License-Identifier: GPL-2.0-or-later
"""Runs kafka-pcap redact, which needs the fixture `installed`."""

import subprocess
import sys
from pathlib import Path

from tests.common.tshark import scratch_dir

COMMAND = [sys.executable, "-m", "kafka_pcap", "redact"]


def run(capture: Path, output: Path, *options: str | Path) -> subprocess.CompletedProcess[str]:
    return subprocess.run([*COMMAND, capture, "-o", output, *options], capture_output=True, text=True, check=False)


def redact(capture: Path, *options: str | Path) -> tuple[Path, str]:
    """Returns the redacted copy and the messages."""
    output = scratch_dir() / "redacted.pcapng"
    result = run(capture, output, *options)
    assert result.returncode == 0, result.stderr
    return output, result.stderr
