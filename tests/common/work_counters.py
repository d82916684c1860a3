# SPDX-License-Identifier: GPL-2.0-or-later
"""Reads the plugin's work counters, such as checksums computed, batches decompressed and records parsed."""

import functools
import threading
from pathlib import Path

from tests.common.tshark import Tshark, scratch_dir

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


@functools.cache
def _counts(_thread: int) -> Path:
    """Returns a per-thread output path. A stable path lets runs share an environment and thus a fork server."""
    return scratch_dir() / "work"


def _read_counters(path: Path, *args: str, **kwargs) -> dict[str, int]:
    counts = _counts(threading.get_ident())
    counts.unlink(missing_ok=True)
    tshark = Tshark(extra_env=(("KAFKA_WORK_COUNTS", str(counts)),))
    tshark.read(path, args, **kwargs)
    return {name: int(value) for name, value in (line.split() for line in counts.read_text().splitlines())}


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
