# SPDX-License-Identifier: GPL-2.0-or-later
"""Reads several files as one capture, and finds the file and frame of each packet afterwards.

Files that follow each other form a lane, which is read in order. Lanes that overlap in time are merged by timestamp.
Two cases are kept apart, because joining them would show faults that did not happen: a pause between files looks like
a stall, and a connection that two hosts captured looks like retransmissions.
"""

import heapq
import io
import itertools
import struct
from array import array
from collections import defaultdict
from collections.abc import Iterator
from pathlib import Path

from kafka_pcap import captures, rings
from kafka_pcap.captures import INTERFACE, PACKET, PCAP, SECRETS, SECTION, TIME_RESOLUTION, Capture, pcapng_block
from kafka_pcap.packets import Headers, Segment

MIN_PAUSE = 5  # Seconds between files that always count as continuous.
MAX_LOOKBACK = 10  # Files before a pause that are searched for the connections after it.
PACKET_DATA = 28  # The offset of the frame in an enhanced packet block.

Lane = list[Capture]
# The time, the file, the description block of a packet's interface (None for TLS keys), and a little-endian block.
Block = tuple[float, Capture, bytes | None, bytes]


def _interfaces(header: bytes) -> list[bytes]:
    """Returns the interface description blocks for the header of a pcap or pcapng file."""
    if header[:4] not in PCAP:
        return [block for _, kind, block in captures.pcapng_blocks(io.BytesIO(header[4:])) if kind == INTERFACE]
    order, unit = PCAP[header[:4]]
    snapshot_length, link_type = struct.unpack_from(order + "II", header, 16)
    resolution = TIME_RESOLUTION, bytes([6 if unit == 1e-6 else 9])
    return [pcapng_block(INTERFACE, struct.pack("<HHI", link_type & 0xFFFF, 0, snapshot_length), resolution)]


def _file_blocks(capture: Capture) -> Iterator[Block]:
    """Yields the keys and packets that captures.scan() saw. Raises OSError if the file has been replaced since."""
    current, known, end = Capture(capture.path), b"", 0
    for header, offset, data, is_packet in captures.blocks(current):
        if header is not known:
            known, interfaces, pcap = header, _interfaces(header), PCAP.get(header[:4])
        if pcap:
            seconds, fraction, *sizes = struct.unpack_from(pcap[0] + "IIII", data)
            stamp = divmod(seconds * round(1 / pcap[1]) + fraction, 1 << 32)
            yield (
                current.end,
                capture,
                interfaces[0],
                pcapng_block(PACKET, struct.pack("<4xIIII", *stamp, *sizes) + data[16:]),
            )
        elif is_packet:
            yield current.end, capture, interfaces[int.from_bytes(data[8:12], "little")], data
        elif data[0] == SECRETS:
            yield current.end, capture, None, data
        if (end := offset + len(data)) >= capture.spans[0].size:
            break
    if (end, current.end) != (capture.spans[0].size, capture.end):
        raise OSError(f"{captures.label(capture.path)}: the file changed while it was being read")


def _lane_blocks(lane: Lane) -> Iterator[Block]:
    return itertools.chain.from_iterable(map(_file_blocks, lane))


class Joined:
    """One or more files from captures.scan() that tshark reads in one run."""

    is_whole, period = True, None  # For findings.Finding.

    def __init__(self, *lanes: Lane) -> None:
        self.lanes = lanes
        self.captures = [capture for lane in lanes for capture in lane]
        self.files = [capture.path for capture in self.captures]
        self._paths: list[Path] = []  # For each packet of the latest read(), its file and its number there.
        self._frames = array("L")

    def read(self) -> Iterator[bytes]:
        """Yields a pcapng file with all packets. The files must be joinable. Raises OSError."""
        interfaces: dict[bytes, bytes] = {}  # Their IDs in the output.
        counters = {id(capture): itertools.count(1) for capture in self.captures}
        self._paths, self._frames = [], array("L")
        output = bytearray(pcapng_block(SECTION, captures.SECTION_BODY))
        for _, capture, interface, block in heapq.merge(*map(_lane_blocks, self.lanes), key=lambda each: each[0]):
            if interface is not None:
                if interface not in interfaces:
                    interfaces[interface] = len(interfaces).to_bytes(4, "little")
                    output += interface
                self._paths.append(capture.path)
                self._frames.append(next(counters[id(capture)]))
                block = block[:8] + interfaces[interface] + block[12:]
            output += block
            if len(output) >= captures.PIPE_SIZE:
                yield bytes(output)
                output.clear()
        yield bytes(output)

    def locate(self, frame: int) -> tuple[Path, int]:
        """Returns the file of one of tshark's frames, and its number in that file."""
        return (self._paths[frame - 1], self._frames[frame - 1]) if self._paths else (self.files[0], frame)


def _segments(lane: Lane) -> Iterator[tuple[bytes, Segment]]:
    """Yields the TCP segments, each with a key for its connection and direction."""
    for _, _, interface, block in _lane_blocks(lane):
        if interface is not None:
            captured, size = struct.unpack_from("<II", block, PACKET_DATA - 8)
            link_type = int.from_bytes(interface[8:10], "little")
            if segment := Headers(link_type, block[PACKET_DATA : PACKET_DATA + captured], size).segment:
                yield segment.source + segment.destination, segment


def _share_connections(lanes: list[Lane]) -> bool:
    """Returns whether one direction of a TCP connection is in several lanes."""
    owners: dict[bytes, Lane] = {}
    return any(owners.setdefault(key, lane) is not lane for lane in lanes for key, _ in _segments(lane))


def _was_silent(before: Lane, after: Capture) -> bool:
    """Returns whether nothing was sent between the files: connections continue, and none of them skips any bytes."""
    sent: dict[bytes, set[int]] = defaultdict(set)
    for key, segment in _segments(before):
        sent[key].add(segment.sequence + segment.size + 1)  # A SYN or FIN takes one more number.
    continued = [
        any((end - segment.sequence) % (1 << 32) < 1 << 31 for end in sent.pop(key))
        for key, segment in _segments([after])
        if key in sent
    ]
    return bool(continued) and all(continued)


def join(files: list[Capture]) -> tuple[list[Joined], str | None]:
    """Groups files that have packets. Also returns a reason if there are several groups. Raises OSError."""
    joinable = [capture for capture in files if capture.is_joinable]
    limit = max([MIN_PAUSE, *(2 * capture.longest_pause for capture in joinable)])
    periods: list[list[Lane]] = []
    for ring in sorted(rings.find_rings(joinable), key=lambda ring: (ring[0].start, ring[0].end, ring[0].path)):
        latest = max(periods[-1], key=lambda lane: lane[-1].end)[-MAX_LOOKBACK:] if periods else []
        pause = (ring[0].start or 0) - latest[-1].end if latest else 0
        if pause > limit and _was_silent(latest, ring[0]):
            limit = 2 * pause  # Such a pause is normal for this traffic.
        if not latest or pause > limit:
            periods.append([])
        # The lane that ended last is the most likely one to continue.
        if ended := [lane for lane in periods[-1] if rings.follows(lane[-1], ring[0])]:
            max(ended, key=lambda lane: lane[-1].end).extend(ring)
        else:
            periods[-1].append(ring)
    groups, reason = [], "there is a pause between them" if len(periods) > 1 else None
    for lanes in periods:
        if len(lanes) > 1 and _share_connections(lanes):
            groups += [Joined(lane) for lane in lanes]
            reason = "they contain the same connections"
        else:
            groups.append(Joined(*lanes))
    groups += [Joined([capture]) for capture in files if not capture.is_joinable]
    return groups, (reason or "their format cannot be joined") if len(groups) > 1 else None
