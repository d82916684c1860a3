# SPDX-License-Identifier: GPL-2.0-or-later
"""TCP packets that can be altered and written again, and what their headers show about a capture."""

from collections import defaultdict
from collections.abc import Container, Iterable
from dataclasses import dataclass, replace
from itertools import groupby
from pathlib import Path

from tests.common.pcap_reader import frames, segments
from tests.common.pcap_writer import ACK, FIN, RST, SYN, Capture


@dataclass(frozen=True, slots=True)
class Packet:
    origin: int  # frame number in the original capture; copies and pieces keep it
    time_ns: int
    connection: tuple
    is_from_client: bool
    seq: int
    ack: int
    flags: int
    headers: bytes
    payload: bytes
    is_damaged: bool = False

    def piece(self, start: int, end: int) -> "Packet":
        """Returns a segment with a part of the payload. Checksums are not updated."""
        headers = bytearray(self.headers)
        is_ipv4 = headers[12:14] == b"\x08\0"
        length_at, tcp_at = (16, 14 + (headers[14] & 15) * 4) if is_ipv4 else (18, 54)
        length = int.from_bytes(headers[length_at : length_at + 2]) - len(self.payload) + end - start
        seq = (self.seq + start) % 2**32
        flags = self.flags if end == len(self.payload) else self.flags & ~FIN
        headers[length_at : length_at + 2] = length.to_bytes(2)
        headers[tcp_at + 4 : tcp_at + 8] = seq.to_bytes(4)
        headers[tcp_at + 13] = flags
        return replace(self, seq=seq, flags=flags, headers=bytes(headers), payload=self.payload[start:end])


def read(path: Path, ports: Container[int]) -> list[Packet]:
    """Returns the packets from and to the brokers' ports."""
    data = {frame.number: frame.data for frame in frames(path)}
    packets = []
    for s in segments(path):
        is_from_client = s.target[1] in ports
        if is_from_client or s.source[1] in ports:
            connection = (s.source, s.target) if is_from_client else (s.target, s.source)
            frame = data[s.frame]
            headers = frame[: frame.rindex(s.payload)]
            packets.append(
                Packet(s.frame, s.time_ns, connection, is_from_client, s.seq, s.ack, s.flags, headers, s.payload)
            )
    return packets


def write(packets: Iterable[Packet], path: Path) -> Path:
    return Capture(frames=[(p.time_ns, p.headers + p.payload) for p in packets]).write(path)


def by_connection(packets: Iterable[Packet]) -> list[list[Packet]]:
    connections = defaultdict(list)
    for packet in packets:
        connections[packet.connection].append(packet)
    return list(connections.values())


def has_gap(packets: Iterable[Packet]) -> bool:
    """Whether a sequence or acknowledgment number is beyond the bytes that precede it in the capture."""
    ends: dict[tuple, int] = {}

    def is_beyond(number: int, stream: tuple) -> bool:
        return 0 < (number - ends.get(stream, number)) % 2**32 < 2**31

    for p in packets:
        stream = p.connection, p.is_from_client
        if is_beyond(p.seq, stream) or (p.flags & ACK and is_beyond(p.ack, (p.connection, not p.is_from_client))):
            return True
        end = p.seq + len(p.payload) + bool(p.flags & (SYN | FIN))
        if stream not in ends or is_beyond(end, stream):
            ends[stream] = end
    return False


def _ends_within_response(connection: Iterable[Packet]) -> bool:
    """Follows the broker's length prefixes, or the lengths of its TLS records."""
    stream = b"".join({p.seq: p.payload for p in connection if not p.is_from_client}.values())
    length_at, header_size = (3, 5) if stream.startswith(b"\x16\x03") else (0, 4)
    offset = 0
    while offset < len(stream):
        offset += header_size + int.from_bytes(stream[offset + length_at : offset + header_size])
    return offset > len(stream)


def edges(packets: Iterable[Packet]) -> set[int]:
    """
    Returns the origins of the packets in exchanges that the capture's start or end may have cut.

    These are the first exchange of a connection without a SYN, and the last one of a connection without a FIN or RST.
    If that ends within a response, the exchange before it is included, because requests may be pipelined.
    """
    found = []
    for connection in by_connection(packets):
        data = [p for p in connection if p.payload]
        turns = [list(turn) for _, turn in groupby(data, lambda p: p.is_from_client)]
        if turns and not any(p.flags & SYN for p in connection):
            found += turns[: 2 if data[0].is_from_client else 3]
        if turns and not any(p.flags & (FIN | RST) for p in connection):
            count = 1 if data[-1].is_from_client else 2
            found += turns[-count - 2 * _ends_within_response(data) :]
    return {p.origin for turn in found for p in turn}
