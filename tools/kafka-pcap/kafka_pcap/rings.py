# SPDX-License-Identifier: GPL-2.0-or-later
"""Recognizes the files that one run of tcpdump or dumpcap wrote in succession."""

import math
import re
from collections import defaultdict
from collections.abc import Iterable
from itertools import pairwise
from pathlib import Path

from kafka_pcap.captures import COMPRESSED_SUFFIX, PCAPNG, Capture, label
from kafka_pcap.problems import Problem

MAX_PAUSE = 600  # Seconds. By default, brokers close connections that are idle for longer.
# Names from `tcpdump -C` end with the counter. Those from `dumpcap -b` and `editcap -c` have a counter and a time.
RING_NAME = re.compile(r"_\d{5}_\d{14}|_\d{14}_\d{5}|\d" + COMPRESSED_SUFFIX)


def _name_parts(capture: Capture) -> tuple[str, ...]:
    """Returns text and numbers alternately. The last number is empty for the first file of `tcpdump -C`."""
    name = re.sub(COMPRESSED_SUFFIX, "", capture.path.name)
    stem = name.rstrip("0123456789")
    return (*re.split(r"(\d+)", stem), name[len(stem) :])


def follows(before: Capture, after: Capture, limit: float = math.inf) -> bool:
    """Returns whether a file starts when another has ended, at most `limit` seconds later."""
    assert before.start is not None and after.start is not None
    # Packets from different interfaces or processors are written slightly out of order.
    tolerance = min(1, abs(before.end - before.start) / 4, abs(after.end - after.start) / 4)
    return -tolerance <= after.start - before.end <= limit


def _continues(before: Capture, after: Capture) -> bool:
    limit: float = MAX_PAUSE
    if not RING_NAME.search(before.path.name) and not RING_NAME.search(after.path.name):
        # Separate captures are numbered too, so the pause must be normal for this traffic.
        limit = min(limit, 2 * max(before.longest_pause, after.longest_pause))
    return follows(before, after, limit)


def _join(captures: list[Capture], host: slice) -> list[list[Capture]]:
    """Joins consecutive captures, assuming that the numbers at `host` in their names identify the host."""
    rings = []
    latest: dict[tuple[str, ...], list[Capture]] = {}
    for capture in captures:
        key = _name_parts(capture)[1::2][host]
        if key not in latest or not _continues(latest[key][-1], capture):
            latest[key] = []
            rings.append(latest[key])
        latest[key].append(capture)
    return rings


def file_format(capture: Capture) -> bytes:
    """Returns a value that is equal for files whose spans can be concatenated."""
    header = capture.spans[0].header
    return PCAPNG if header.startswith(PCAPNG) else header


def find_rings(captures: Iterable[Capture]) -> list[list[Capture]]:
    """Groups captures into rings, each in order of time. A file that belongs to none is a ring of its own.

    A ring's files have the same folder and format, and names that differ only in numbers. A number may also identify
    a host, as in broker1.pcap03, so the interpretation that joins the most files is chosen.
    """
    rings, families = [], defaultdict(list)
    for capture in captures:
        if capture.start is not None:
            families[capture.path.parent, _name_parts(capture)[::2], file_format(capture)].append(capture)
        elif capture.spans:
            rings.append([capture])
    for (_, texts, _), family in families.items():
        family.sort(key=lambda capture: (capture.start, capture.end, len(capture.path.name), capture.path))
        count = len(texts)
        hosts = [slice(at, at + width) for width in range(count, -1, -1) for at in range(count - width + 1)]
        fewest = min((_join(family, host) for host in hosts), key=len)
        rings += fewest
    return rings


def describe(files: list[Path]) -> str:
    """Names consecutive files of a ring."""
    return label(files[0]) + (f" to {label(files[-1], is_short=True)}" if files[-1] != files[0] else "")


def _find_holes(ring: list[Capture]) -> list[tuple[Capture, Capture]]:
    """Returns the neighbors between which the ring's counter skips a number."""
    for numbers in zip(*(_name_parts(capture)[1::2] for capture in ring), strict=True):
        steps = [int(after or 0) - int(before or 0) for before, after in pairwise(numbers)]
        if 1 in steps and 0 not in steps:
            return [pair for pair, step in zip(pairwise(ring), steps, strict=True) if step > 1]
    return []


def check_files(captures: list[Capture]) -> list[Problem]:
    """Returns warnings about empty files, and about files that are missing from a ring."""
    empty = [capture for capture in captures if not capture.spans and not capture.error]
    holes = [
        (label(a.path), label(b.path, is_short=True)) for ring in find_rings(captures) for a, b in _find_holes(ring)
    ]
    return [Problem("warning", "empty-file", "no packets", source=label(capture.path)) for capture in empty] + [
        Problem("warning", "missing-files", f"files may be missing between {a} and {b}") for a, b in holes
    ]
