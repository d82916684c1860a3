# SPDX-License-Identifier: GPL-2.0-or-later
"""Measures the CPU time and memory usage of a command."""

import os
import subprocess
from collections.abc import Sequence
from pathlib import Path
from typing import BinaryIO, NamedTuple

from tests.common.tshark import Tshark, scratch_dir


class ResourceUsage(NamedTuple):
    seconds: float  # user plus system CPU time
    memory: int  # peak RSS in bytes; at least that of the calling process, which the child inherits


def measure_command(command: Sequence[str], log: BinaryIO | None = None) -> ResourceUsage:
    """Runs a command and raises if it fails. Without `log`, stdout is discarded and stderr is inherited."""
    with subprocess.Popen(command, stdout=log or subprocess.DEVNULL, stderr=log) as process:
        _, status, usage = os.wait4(process.pid, 0)
        process.returncode = os.waitstatus_to_exitcode(status)
    if process.returncode != 0:
        raise subprocess.CalledProcessError(process.returncode, command)
    return ResourceUsage(usage.ru_utime + usage.ru_stime, usage.ru_maxrss * 1024)


def measure_tshark(tshark: Tshark, capture: Path, *options: str) -> ResourceUsage:
    """Measures tshark reading a capture, and asserts that it reports no dissector bug or malformed packet."""
    path = scratch_dir() / "log"
    with path.open("wb") as log:
        usage = measure_command(tshark.command(["-n", "-r", capture, *options]), log)
    text = path.read_text(errors="replace")
    assert "Dissector bug" not in text
    assert "Malformed Packet" not in text
    return usage
