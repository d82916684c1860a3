# SPDX-License-Identifier: GPL-2.0-or-later
"""Reads the plugin's work counters, such as checksums computed, batches decompressed and records parsed."""

import re
from dataclasses import replace
from pathlib import Path
from typing import NamedTuple

from tests.common.tshark import Tshark, TsharkError, plugin_dir

NO_WORK = {
    "checksums": 0,
    "decompressions": 0,
    "record_walks": 0,
    "records": 0,
    "assumptions": 0,
    "payloads": 0,
    "examined": 0,
    "payload_units": 0,
    "parser_checksums": 0,
    "parser_decompressions": 0,
}

LOG_LINE = re.compile(r"^.*\[Kafka NOISY\].* work: (\w+) (\d+)\n", re.MULTILINE)


def _read_counters(path: Path, *args: str, check_stderr: bool = True, **kwargs) -> dict[str, int]:
    tshark = Tshark(extra_env=(("WIRESHARK_LOG_NOISY", "Kafka"),))
    result = tshark.read(path, args, check_stderr=False, **kwargs)
    warnings = replace(result, stderr=LOG_LINE.sub("", result.stderr)).warnings
    if check_stderr and warnings:
        raise TsharkError(f"unexpected output on stderr:\n{warnings}")
    return {name: int(value) for name, value in LOG_LINE.findall(result.stderr)}


def count_work(path: Path, *args: str, **kwargs) -> dict[str, int]:
    """Reads a capture with the given tshark arguments and returns the counters in NO_WORK."""
    counters = _read_counters(path, *args, **kwargs)
    return {name: counters[name] for name in NO_WORK}


def count_walks(path: Path, *args: str, **kwargs) -> int:
    """Returns how many message bodies were walked, which is never zero."""
    return _read_counters(path, *args, **kwargs)["walks"]


def count_tcp_work(path: Path, *args: str) -> tuple[int, int]:
    """Returns the numbers of TCP connections that were tracked, and of segments that were stored for later."""
    counters = _read_counters(path, *args, check_stderr=False)
    return counters["tracked_connections"], counters["stored_segments"]


class Cost(NamedTuple):
    examined: int  # bytes that walks, searches and copies have passed
    allocated: int  # bytes that were requested from an allocator, even if they were freed later


def count_cost(path: Path, *args: str) -> Cost:
    """Returns the cost of reading a capture. The allocations include Wireshark's own after it has started."""
    environment = (("WIRESHARK_LOG_NOISY", "Kafka"), ("WIRESHARK_DEBUG_WMEM_OVERRIDE", "simple"))
    tshark = Tshark(extra_env=environment, preload=(plugin_dir().parent / "tests" / "count_allocations.so",))
    stderr = tshark.read(path, args, check_stderr=False).stderr
    examined = dict(LOG_LINE.findall(stderr))["bytes_examined"]
    (allocated,) = re.findall(r"^allocated (\d+)$", stderr, re.MULTILINE)
    return Cost(int(examined), int(allocated))
