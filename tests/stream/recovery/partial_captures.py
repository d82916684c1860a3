# SPDX-License-Identifier: GPL-2.0-or-later
"""Creates incomplete copies of captures and writes many of them to one file.

The copies have the defects of production captures: a late start (at or inside a packet), packet loss, or a snapshot
length. Each copy gets unique IP addresses so that Wireshark treats its connections as separate.
"""

import random
import struct
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, replace
from functools import cached_property
from pathlib import Path

from tests.common.manifest import SampleCapture
from tests.common.pcap_reader import Frame, Segment, frames, segments
from tests.common.splitter import Connection, Flow, Pdu, connections, split_connections

ETHERNET_HEADER = 14
GAP_NS = 10**9  # pause between copies
UNLIMITED = 262144


@dataclass(frozen=True, slots=True)
class Packet:
    """A captured packet, restricted to the payload bytes [start, end)."""

    frame: Frame
    segment: Segment
    start: int
    end: int

    @property
    def size(self) -> int:
        return self.end - self.start

    @property
    def seq(self) -> int:
        return (self.segment.seq + self.start) % (1 << 32)

    @property
    def header_size(self) -> int:
        """The number of bytes before the TCP payload."""
        return self.frame.wire_length - self.segment.wire_length

    def drop_prefix(self, start: int) -> "Packet":
        return replace(self, start=self.start + start)

    def split(self, mss: int) -> Iterator["Packet"]:
        """Splits the packet into segments of at most `mss` bytes."""
        for start in range(self.start, max(self.end, self.start + 1), mss):
            yield replace(self, start=start, end=min(self.end, start + mss))


@dataclass
class Source:
    """A complete capture and the PDUs it contains.

    If `mss` is set, segments are split to that size. The captures were recorded on loopback, where almost every message
    fits into one segment.
    """

    capture: SampleCapture
    mss: int | None = None

    @cached_property
    def packets(self) -> list[Packet]:
        """The TCP packets in capture order."""
        by_number = {frame.number: frame for frame in frames(self.capture.path)}
        packets = [Packet(by_number[s.frame], s, 0, s.wire_length) for s in segments(self.capture.path)]
        return packets if self.mss is None else [part for packet in packets for part in packet.split(self.mss)]

    @cached_property
    def connections(self) -> list[Connection]:
        return connections(self.capture.path, self.capture.ports)

    @cached_property
    def pdus(self) -> list[Pdu]:
        return split_connections(self.connections)

    @cached_property
    def stream_of(self) -> dict[int, int]:
        """Maps frame numbers to stream indexes."""
        return {frame: connection.stream for connection in self.connections for frame in connection.frames}


@dataclass
class Copy:
    """An incomplete copy of a capture, and its position in the output file."""

    source: Source
    name: str
    packets: list[Packet]
    snaplen: int = UNLIMITED
    first_number: int = 0  # frame number of the first packet in the output file

    @cached_property
    def flows(self) -> dict[tuple[int, tuple[str, int]], Flow]:
        """The remaining data by (stream, sender), with the frame numbers of the output file."""
        by_stream = {connection.stream: connection for connection in self.source.connections}
        flows: dict[tuple[int, tuple[str, int]], Flow] = {}
        for number, packet in enumerate(self.packets, self.first_number):
            stream = self.source.stream_of.get(packet.segment.frame)
            if stream is None:
                continue
            sender = packet.segment.source
            flow = flows.setdefault((stream, sender), Flow(base=by_stream[stream].sides[sender].base))
            captured = packet.segment.payload[packet.start : packet.end][: max(self.snaplen - packet.header_size, 0)]
            flow.add(replace(packet.segment, frame=number, seq=packet.seq, payload=captured, wire_length=packet.size))
        return flows


def starting_at(source: Source, index: int, start: int = 0, window: int | None = None) -> Copy:
    """Returns a copy of at most `window` packets that starts at payload byte `start` of packet `index`."""
    packets = source.packets[index : None if window is None else index + window]
    name = f"{source.capture.name} from packet {index + 1}"
    if start:
        return Copy(source, f"{name}, byte {start}", [packets[0].drop_prefix(start), *packets[1:]])
    return Copy(source, name, packets)


def starting_at_packets(source: Source, max_copies: int, window: int, seed: int) -> Iterator[Copy]:
    """Yields a copy starting at each packet, or a random sample of `max_copies` of them."""
    indexes: Iterable[int] = range(1, len(source.packets))
    if len(source.packets) - 1 > max_copies:
        indexes = sorted(random.Random(seed).sample(indexes, max_copies))
    for index in indexes:
        yield starting_at(source, index, window=window)


def starting_inside_packets(source: Source, count: int, window: int, seed: int) -> Iterator[Copy]:
    """Yields `count` copies that start at a random payload byte of a random packet."""
    rng = random.Random(seed)
    with_payload = [index for index, packet in enumerate(source.packets) if packet.size > 1]
    for _ in range(count):
        index = rng.choice(with_payload)
        yield starting_at(source, index, rng.randrange(1, source.packets[index].size), window)


def with_loss(source: Source, loss_rate: float, seed: int) -> Copy:
    rng = random.Random(seed)
    packets = [packet for packet in source.packets if rng.random() >= loss_rate]
    return Copy(source, f"{source.capture.name} with {loss_rate:.0%} lost, seed {seed}", packets)


def with_snaplen(source: Source, snaplen: int) -> Copy:
    return Copy(source, f"{source.capture.name} with snaplen {snaplen}", source.packets, snaplen)


def _rewrite_packet(packet: Packet, copy: int, hosts: dict[bytes, int]) -> bytes:
    """Returns the frame bytes with the copy's IP addresses and an adjusted sequence number and IP length."""
    raw = bytearray(packet.frame.data)
    ip = ETHERNET_HEADER
    if raw[12:14] == b"\x08\x00":
        tcp = ip + (raw[ip] & 15) * 4
        for offset in (ip + 12, ip + 16):
            host = hosts.setdefault(bytes(raw[offset : offset + 4]), len(hosts) + 1)
            raw[offset : offset + 4] = bytes((10, copy >> 8, copy & 255, host))
        length_offset, length_base = ip + 2, ip
    else:
        tcp = ip + 40
        for offset in (ip + 8, ip + 24):
            host = hosts.setdefault(bytes(raw[offset : offset + 16]), len(hosts) + 1)
            raw[offset : offset + 16] = b"\xfd" + bytes(11) + copy.to_bytes(2, "big") + host.to_bytes(2, "big")
        length_offset, length_base = ip + 4, tcp
    payload = tcp + (raw[tcp + 12] >> 4) * 4
    captured = raw[payload + packet.start : payload + packet.end]
    raw[tcp + 4 : tcp + 8] = packet.seq.to_bytes(4, "big")
    raw[length_offset : length_offset + 2] = (payload - length_base + packet.size).to_bytes(2, "big")
    return bytes(raw[:payload] + captured)


def write(path: Path, copies: Iterable[Copy]) -> list[Copy]:
    """Writes the copies consecutively to one pcap file and returns them with `first_number` set."""
    written: list[Copy] = []
    number, time_ns = 1, 1_700_000_000 * 10**9
    with path.open("wb") as file:
        file.write(struct.pack("<IHHiIII", 0xA1B23C4D, 2, 4, 0, 0, UNLIMITED, 1))
        for copy in copies:
            copy.first_number = number
            hosts: dict[bytes, int] = {}
            start = copy.packets[0].frame.time_ns if copy.packets else 0
            for packet in copy.packets:
                data = _rewrite_packet(packet, len(written), hosts)
                now = time_ns + packet.frame.time_ns - start
                captured = data[: copy.snaplen]
                file.write(
                    struct.pack("<IIII", now // 10**9, now % 10**9, len(captured), packet.header_size + packet.size)
                )
                file.write(captured)
                number += 1
            if copy.packets:
                time_ns += copy.packets[-1].frame.time_ns - start + GAP_NS
            written.append(copy)
    path.chmod(0o644)
    return written
