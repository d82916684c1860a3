# SPDX-License-Identifier: GPL-2.0-or-later
"""Measures the CPU time and memory usage of a command."""

import dataclasses
import functools
import os
import subprocess
import sys
from collections.abc import Sequence
from pathlib import Path
from typing import BinaryIO, NamedTuple

from tests.common.tshark import Tshark, scratch_dir

# Runs a command, and writes its status and usage to a file. A process inherits the peak RSS of its parent, so the
# parent must be small.
LAUNCHER = """
import os, sys
_, status, usage = os.wait4(os.posix_spawnp(sys.argv[2], sys.argv[2:], os.environ), 0)
with open(sys.argv[1], "w") as file:
    print(os.waitstatus_to_exitcode(status), usage.ru_utime + usage.ru_stime, usage.ru_maxrss, file=file)
"""

USES_ASAN = "ASAN_OPTIONS" in os.environ.get("KAFKA_TSHARK_ENV", "")


class ResourceUsage(NamedTuple):
    seconds: float  # user plus system CPU time
    memory: int  # peak RSS in bytes


def measure_command(command: Sequence[str], log: BinaryIO | None = None) -> ResourceUsage:
    """Runs a command and raises if it fails. Without `log`, stdout is discarded and stderr is inherited."""
    result = scratch_dir() / "usage"
    launcher = [sys.executable, "-I", "-S", "-c", LAUNCHER, result]
    subprocess.run([*launcher, *command], stdout=log or subprocess.DEVNULL, stderr=log, check=True)
    status, seconds, kibibytes = result.read_text().split()
    if status != "0":
        raise subprocess.CalledProcessError(int(status), command)
    return ResourceUsage(float(seconds), int(kibibytes) * 1024)


@functools.cache
def cpu_limit(tshark: Tshark) -> float:
    """
    Returns the CPU seconds that a few megabytes of input exceed only if they cause quadratic work.

    The limit is a multiple of tshark's startup time, so that it also suits a slow machine.
    """
    startup = measure_command(tshark.command(["-G", "plugins"])).seconds
    return max(5 * float(os.environ.get("KAFKA_TIME_FACTOR", "1")), 25 * startup)


def without_quarantine(tshark: Tshark) -> Tshark:
    """Returns a tshark for measuring memory. By default, AddressSanitizer retains 256 MB of freed memory."""
    if not USES_ASAN:
        return tshark
    return dataclasses.replace(tshark, extra_env=(*tshark.extra_env, ("ASAN_OPTIONS", "quarantine_size_mb=0")))


def measure_tshark(tshark: Tshark, capture: Path, *options: str) -> ResourceUsage:
    """Measures tshark reading a capture, and asserts that it reports no dissector bug or malformed packet."""
    path = scratch_dir() / "log"
    with path.open("wb") as log:
        usage = measure_command(tshark.command(["-n", "-r", capture, *options]), log)
    text = path.read_text(errors="replace")
    assert "Dissector bug" not in text
    assert "Malformed Packet" not in text
    return usage
