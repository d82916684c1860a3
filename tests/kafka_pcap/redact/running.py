# SPDX-License-Identifier: GPL-2.0-or-later
"""Runs kafka-pcap redact, which needs the fixture `installed`."""

import gc
import io
import random
import subprocess
import sys
from contextlib import redirect_stderr
from pathlib import Path
from unittest import mock

from kafka_pcap.cli import main
from tests.common.tshark import scratch_dir

COMMAND = [sys.executable, "-m", "kafka_pcap", "redact"]


def run(capture: Path, output: Path, *options: str | Path) -> subprocess.CompletedProcess[str]:
    return subprocess.run([*COMMAND, capture, "-o", output, *options], capture_output=True, text=True, check=False)


def redact(capture: Path, *options: str | Path) -> tuple[Path, str]:
    """Returns the redacted copy and the messages. It runs in this process, so that its new TLS keys are seeded."""
    output = scratch_dir() / "redacted.pcapng"
    with redirect_stderr(io.StringIO()) as messages, mock.patch("os.urandom", random.randbytes):
        status = main(["redact", *map(str, (capture, "-o", output, *options))])
    gc.enable()
    assert status == 0, messages.getvalue()
    return output, messages.getvalue()
