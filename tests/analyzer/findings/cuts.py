# SPDX-License-Identifier: GPL-2.0-or-later
"""Removes parts of a capture, as a snapshot length, a capture filter or an overloaded recorder would."""

import random
import struct
import subprocess
from collections import defaultdict
from collections.abc import Callable
from dataclasses import replace
from functools import partial
from pathlib import Path

from tests.common.pcap_reader import Frame, frames, key_log, segments

SNAPSHOT_LENGTHS = (96, 128, 200, 256, 512, 1500)
LOSS_RATES = (0.01, 0.05, 0.2, 0.5)
BURST_SECONDS = (1, 8, 25)
SEEDS = (1, 2)


class Cuts:
    """The cuts of one capture. Their names also seed the random ones."""

    def __init__(self, path: Path) -> None:
        self.path = path
        self.frames = list(frames(path))
        self.cuts: dict[str, Callable[[], list[Frame]]] = {}
        for length in SNAPSHOT_LENGTHS:
            self.cuts[f"snap-{length}"] = partial(self._truncate, length)
        self.parts = _directions_and_brokers(path)
        for name, numbers in self.parts.items():
            self.cuts[f"only-{name}"] = partial(self._select, numbers, True)
            if name != "requests" and name != "responses":
                self.cuts[f"without-{name}"] = partial(self._select, numbers, False)
        for seed in SEEDS:
            for rate in LOSS_RATES:
                self.cuts[f"loss-{rate}-{seed}"] = partial(self._lose, rate, seed)
            for seconds in BURST_SECONDS:
                self.cuts[f"bursts-{seconds}-{seed}"] = partial(self._lose_bursts, seconds, seed)

    def _truncate(self, length: int) -> list[Frame]:
        return [replace(frame, data=frame.data[:length]) for frame in self.frames]

    def _select(self, numbers: set[int], keep: bool) -> list[Frame]:
        return [frame for frame in self.frames if (frame.number in numbers) == keep]

    def _lose(self, rate: float, seed: int) -> list[Frame]:
        generator = random.Random(f"{rate} {seed}")
        return [frame for frame in self.frames if generator.random() >= rate]

    def _lose_bursts(self, seconds: int, seed: int) -> list[Frame]:
        """Drops all packets for `seconds` at a random time in each period that is four times as long."""
        generator, first, length = random.Random(f"{seconds} {seed}"), self.frames[0].time_ns, seconds * 10**9
        starts = defaultdict(lambda: generator.random() * 3 * length)
        return [
            frame
            for frame in self.frames
            for period, time in [divmod(frame.time_ns - first, 4 * length)]
            if not 0 <= time - starts[period] < length
        ]

    def write(self, name: str, path: Path) -> Path:
        return self._write(self.cuts[name](), path)

    def write_late(self, part: str, microseconds: int, path: Path) -> Path:
        """Writes all packets, with those of a part such as "responses" delayed, as a tap or mirror port may do."""
        late = [
            replace(frame, time_ns=frame.time_ns + 1000 * microseconds) if frame.number in self.parts[part] else frame
            for frame in self.frames
        ]
        return self._write(sorted(late, key=lambda frame: frame.time_ns), path)

    def write_swapped(self, path: Path) -> Path:
        """Writes all packets, but swaps a fifth of the data segments that follow one another within a millisecond."""
        generator, result, latest = random.Random(1), list(self.frames), {}
        for segment in (segment for segment in segments(self.path) if segment.wire_length):
            latest.pop((segment.target, segment.source), None)
            earlier = latest.pop((segment.source, segment.target), None)
            if earlier is None or segment.time_ns - earlier.time_ns > 10**6 or generator.random() > 0.2:
                latest[segment.source, segment.target] = segment
                continue
            for one, other in (earlier, segment), (segment, earlier):
                result[one.frame - 1] = replace(self.frames[other.frame - 1], time_ns=one.time_ns)
        return self._write(result, path)

    def _write(self, kept: list[Frame], path: Path) -> Path:
        parts = [struct.pack("<IHHiIII", 0xA1B23C4D, 2, 4, 0, 0, 262144, 1)]
        for frame in kept:
            parts += [struct.pack("<IIII", *divmod(frame.time_ns, 10**9), len(frame.data), frame.wire_length)]
            parts += [frame.data]
        path.write_bytes(b"".join(parts))
        if keys := key_log(self.path):
            log, plain = path.with_suffix(".keys"), path.rename(path.with_suffix(".plain"))
            log.write_bytes(keys)
            subprocess.run(["editcap", "--inject-secrets", f"tls,{log}", plain, path], check=True)
        path.chmod(0o644)
        return path


def _directions_and_brokers(path: Path) -> dict[str, set[int]]:
    """Returns the frame numbers of each. The server of a connection is the end with more peers, or the lower port."""
    everything, peers = list(segments(path)), defaultdict(set)
    for segment in everything:
        peers[segment.source].add(segment.target)
        peers[segment.target].add(segment.source)
    parts = defaultdict(set)
    for segment in everything:
        server = max(segment.source, segment.target, key=lambda end: (len(peers[end]), -end[1]))
        parts["requests" if server == segment.target else "responses"].add(segment.frame)
        parts[f"{server[0]}:{server[1]}"].add(segment.frame)
    return parts
