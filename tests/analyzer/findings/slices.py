# SPDX-License-Identifier: GPL-2.0-or-later
"""Cuts a capture into overlapping periods, as if it had been started and stopped at other times."""

from collections.abc import Iterator
from pathlib import Path

from tests.common.tshark import Tshark, scratch_dir

PERIODS = [(0, 10), (0, 20), (0, 35), (5, 25), (10, 30), (10, 99), (15, 45), (20, 40), (25, 99)]  # seconds


def slices(path: Path) -> Iterator[tuple[str, Path]]:
    """Yields the filter of each period and its file, which the next one overwrites."""
    part = scratch_dir() / "slice.pcapng"
    for start, end in PERIODS:
        frames = f"frame.time_relative >= {start} && frame.time_relative < {end}"
        Tshark().read(path, ["--disable-protocol", "tcp", "-Y", frames, "-w", str(part)])
        yield frames, part
