# SPDX-License-Identifier: GPL-2.0-or-later
"""Divides captures into overlapping chunks, each small enough for one run of tshark.

The detectors need more time than a chunk covers, so they read a ring of several chunks again, as one window. It is
divided into overlapping windows only if that fails, or if the user sets their size.
Sizes are rough estimates of tshark's memory in bytes: see Span.cost.
"""

import bisect
import hashlib
import itertools
import sys
import zlib
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, replace
from functools import cached_property
from pathlib import Path

from kafka_pcap.captures import READ_ERRORS, Capture, Span, open_capture, zstd
from kafka_pcap.rings import describe, file_format, find_rings

CHUNK_SIZE = 640 << 20
OVERLAP = 128 << 20
WINDOW_OVERLAP = 1 / 4  # An incident that takes up to this part of a window is entirely inside one.


@dataclass(frozen=True)
class Chunk:
    """The packets in `body`, preceded by the end of the previous chunks."""

    overlap: tuple[Span, ...]
    body: tuple[Span, ...]
    is_first: bool  # Of its ring.
    is_last: bool
    is_window: bool = False  # It is read only for findings and events, and its overlap is part of `body`.
    is_trial: bool = False  # It is a whole window that shorter ones replace if it fails.
    exceeds_window: bool = False  # It is left to windows even if it is whole.
    is_indivisible: bool = False  # It has its whole ring, whatever the chunk size.
    topic_names: tuple[tuple[str, str], ...] = ()  # IDs with their names, which a window may lack otherwise.

    @property
    def id(self) -> str:
        """A name that changes with the chunk's files and content."""
        spans = [
            (str(span.path), span.header, span.first_frame, span.size, span.checksum or span.version)
            for span in self.overlap + self.body
        ]
        role = len(self.overlap), self.is_first, self.is_last, self.is_window, self.is_examined, self.topic_names
        return hashlib.sha256(ascii((spans, role)).encode()).hexdigest()[:24]

    @property
    def is_whole(self) -> bool:
        """Whether it has all packets of its ring."""
        return self.is_first and self.is_last

    @property
    def is_examined(self) -> bool:
        """Whether the detectors run on it."""
        return self.is_window or (self.is_whole and not self.exceeds_window)

    @cached_property
    def period(self) -> tuple[float, float] | None:
        """The earliest and the latest Unix time in the body, or None if only tshark can read the file."""
        times = [time for span in self.body for time in span.times]
        return (min(times), max(times)) if times else None

    @property
    def files(self) -> list[Path]:
        """The files that the body comes from."""
        return list(dict.fromkeys(span.path for span in self.body))

    @property
    def size(self) -> int:
        """The bytes in the body, for progress reports."""
        return sum(span.size if span.header else span.version[0] for span in self.body)

    @property
    def cost(self) -> int:
        """The sum of Span.cost for the body."""
        return sum(span.cost for span in self.body)

    @property
    def overlap_frames(self) -> int:
        """The frames up to this number belong to earlier chunks."""
        return sum(span.packets for span in self.overlap)

    @cached_property
    def frame_map(self) -> list[tuple[int, Path, int]]:
        """For each file, its first frame number in this chunk, its path, and that frame's number in the file."""
        starts: dict[Path, tuple[int, Path, int]] = {}
        frame = 1
        for span in self.overlap + self.body:
            starts.setdefault(span.path, (frame, span.path, span.first_frame))
            frame += span.packets
        return list(starts.values())

    def locate(self, frame: int) -> tuple[Path, int]:
        """Returns the file of one of this chunk's frames, and its number in that file."""
        start, path, first = self.frame_map[bisect.bisect_right(self.frame_map, frame, key=lambda item: item[0]) - 1]
        return path, frame - start + first

    def read(self) -> Iterator[bytes]:
        """Yields the input for `tshark -r -`. Raises OSError if a file is unreadable or has changed since index()."""
        header = b""
        for path, spans in itertools.groupby(self.overlap + self.body, lambda span: span.path):
            try:
                with open_capture(path) as file:
                    for span in spans:
                        if not span.header:
                            yield from iter(lambda: file.read(1 << 16), b"")
                            continue
                        if span.copy:
                            data = zstd.decompress(span.copy.read_bytes())
                        else:
                            file.seek(span.offset)
                            data = file.read(span.size)
                        if zlib.crc32(data) != span.checksum:
                            raise ValueError("the file changed while it was being read")
                        yield span.header.removeprefix(header)  # Adds interfaces or starts a section.
                        yield data
                        header = span.header
            except READ_ERRORS as error:
                raise OSError(f"{path}: {error}") from error


def _split(spans: list[Span], chunk_size: int, overlap: int) -> Iterator[Chunk]:
    costs = [0, *itertools.accumulate(span.cost for span in spans)]
    lead = start = 0
    for end in range(1, len(spans) + 1):
        if end == len(spans) or costs[end] - costs[start] >= chunk_size:
            while lead < start and costs[start] - costs[lead + 1] >= overlap:
                lead += 1
            yield Chunk(tuple(spans[lead:start]), tuple(spans[start:end]), start == 0, end == len(spans))
            start = end


def indivisible_reason(captures: list[Capture], keylog: bool) -> str | None:
    """Returns why tshark must read these files from their start, or None if they can be divided."""
    if keylog or any(capture.has_secrets for capture in captures):
        return "TLS decryption needs each connection's handshake"
    if not all(span.header for capture in captures for span in capture.spans):
        return "only ordinary pcap and pcapng files can be divided"
    return None


def plan(
    captures: list[Capture],
    chunk_size: int,
    overlap: int,
    keylog: bool,
    window_size: int | None = None,
    lanes: Iterable[list[Path]] = (),
) -> tuple[list[Chunk], list[str]]:
    """Returns the chunks, and notes on how the files are read.

    `window_size` is None unless the user has set it. `lanes` are files that are known to follow each other.
    """
    chunks, notes = [], []
    others = {capture.path: capture for capture in captures if capture.spans}
    known = [[others.pop(path) for path in lane if path in others] for lane in lanes]
    rings = [list(ring) for lane in known for _, ring in itertools.groupby(lane, file_format)]
    for ring in rings + find_rings(others.values()):
        name = describe([capture.path for capture in ring])
        if len(ring) > 1:
            notes.append(f"{name}: {len(ring)} files are read as one capture")
        spans = [span for capture in ring for span in capture.spans]
        reason = indivisible_reason(ring, keylog)
        if not reason:
            for chunk in _split(spans, chunk_size, overlap):
                chunks.append(replace(chunk, exceeds_window=window_size is not None and chunk.cost > window_size))
            continue
        chunks.append(Chunk((), tuple(spans), True, True, is_indivisible=True))
        despite = " despite --window-size" if window_size else ""
        notes.append(f"{name}: processed whole{despite}, so memory grows with its size; {reason}")
    return chunks, notes


def by_ring(chunks: list[Chunk]) -> list[list[Chunk]]:
    """Groups the chunks from plan(), or the windows from plan_windows()."""
    starts = [index for index, chunk in enumerate(chunks) if chunk.is_first]
    return [chunks[start:end] for start, end in itertools.pairwise([*starts, len(chunks)])]


def _windows(spans: list[Span], size: int) -> Iterator[Chunk]:
    costs = [0, *itertools.accumulate(span.cost for span in spans)]
    start = end = 0
    while end < len(spans):
        end = max(end + 1, bisect.bisect_right(costs, costs[start] + size) - 1)
        if end == len(spans):  # The last window is as long as the others.
            start = min(start, bisect.bisect_left(costs, costs[end] - size))
        yield Chunk((), tuple(spans[start:end]), start == 0, end == len(spans), is_window=True)
        start = max(start + 1, bisect.bisect_right(costs, costs[end] - size * WINDOW_OVERLAP) - 1)


def plan_windows(chunks: list[Chunk], size: int = sys.maxsize) -> list[Chunk]:
    """Returns overlapping windows of up to `size` for each ring that needs them. The last one may overlap more."""
    rings = ([span for chunk in ring for span in chunk.body] for ring in by_ring(chunks) if not ring[0].is_examined)
    return [window for spans in rings for window in _windows(spans, size)]
