# SPDX-License-Identifier: GPL-2.0-or-later
"""Reassembles TCP streams. Each has a redacted copy, from which all packets get their payload, even retransmissions."""

from bisect import bisect_right
from collections.abc import Iterator
from dataclasses import dataclass, field
from operator import itemgetter

from kafka_pcap.packets import ACK, FILLER, RST, SYN, Endpoint, Segment, port_of

# A segment without its retransmitted bytes: its stream offset, its end on the wire, its frame, and the captured bytes.
Piece = tuple[int, int, int, bytes]
_offset = itemgetter(0)


def distance(sequence: int, origin: int) -> int:
    """Returns the signed difference of two sequence numbers."""
    return (sequence - origin + (1 << 31)) % (1 << 32) - (1 << 31)


class Stream:
    """The bytes that one side has sent, which may have gaps. Offsets do not wrap, and can be negative."""

    def __init__(self) -> None:
        self.pieces: list[Piece] = []  # By offset.
        self.start: int | None = None  # The offset of the first byte, if the start of the stream was captured.
        self.kept = 0  # The number of bytes that the redacted copy has from the original.
        self.decoded = 0  # The number of bytes that were written to it.
        self._starts: list[int] = []  # Of each run of consecutive captured bytes.
        self._runs: list[bytearray] = []

    def add(self, offset: int, size: int, frame: int, data: bytes) -> None:
        """Adds the parts of a segment that are new. `size` includes the bytes that were not captured."""
        pieces, end = self.pieces, offset + size
        if not pieces or offset >= pieces[-1][1]:
            pieces.append((offset, end, frame, data))
            return
        index = bisect_right(pieces, offset, key=_offset)
        position = max(offset, pieces[index - 1][1]) if index else offset
        while position < offset + len(data):  # This bounds the work by the captured bytes.
            limit = min(pieces[index][0], end) if index < len(pieces) else end
            if position < limit:
                pieces.insert(index, (position, limit, frame, data[position - offset : limit - offset]))
            position = pieces[index][1] if index < len(pieces) else end
            index += 1

    def original(self, offset: int, size: int) -> bytes:
        """Returns up to `size` captured bytes, as far as they are consecutive."""
        index, parts = bisect_right(self.pieces, offset, key=_offset) - 1, []
        while size > 0 and 0 <= index < len(self.pieces) and self.pieces[index][0] <= offset:
            start, _, _, data = self.pieces[index]
            parts.append(part := data[offset - start : offset - start + size])
            offset, size, index = offset + len(part), size - len(part), index + 1
        return b"".join(parts)

    def piece_after(self, offset: int) -> Piece | None:
        index = bisect_right(self.pieces, offset, key=_offset)
        return self.pieces[index] if index < len(self.pieces) else None

    def piece_at(self, offset: int) -> Piece | None:
        index = bisect_right(self.pieces, offset, key=_offset) - 1
        return self.pieces[index] if index >= 0 and offset < self.pieces[index][1] else None

    @property
    def captured(self) -> int:
        return sum(len(piece[3]) for piece in self.pieces)

    def _create_copy(self) -> None:
        """Creates the redacted copy, as filler. No more segments may be added afterward."""
        for offset, _, _, data in self.pieces:
            if not self._runs or offset != self._starts[-1] + len(self._runs[-1]):
                self._starts.append(offset)
                self._runs.append(bytearray())
            self._runs[-1] += FILLER * len(data)

    def _overlaps(self, offset: int, size: int) -> Iterator[tuple[bytearray, slice, slice]]:
        """Yields each run that overlaps a range, with the overlap's position in the run and in the range."""
        index = max(bisect_right(self._starts, offset) - 1, 0)
        while index < len(self._runs) and (start := self._starts[index]) < offset + size:
            first, last = max(offset, start), min(offset + size, start + len(self._runs[index]))
            if first < last:
                yield self._runs[index], slice(first - start, last - start), slice(first - offset, last - offset)
            index += 1

    def write(self, offset: int, data: bytes, kept: int) -> None:
        """Puts redacted bytes into the copy. `kept` of them are from the original."""
        if not self._runs:
            self._create_copy()
        self.kept += kept
        self.decoded += len(data)
        for run, in_run, in_data in self._overlaps(offset, len(data)):
            run[in_run] = data[in_data]

    def redacted(self, offset: int, size: int) -> bytearray:
        data = bytearray(FILLER * size)
        for run, in_run, in_data in self._overlaps(offset, size):
            data[in_data] = run[in_run]
        return data


@dataclass(eq=False)
class Flow:
    """One direction of a connection."""

    source: Endpoint
    destination: Endpoint
    stream: Stream = field(default_factory=Stream)
    origin: int | None = None  # The sequence number of offset 0.
    latest: int = 0  # The offset of the latest segment.
    syn_frame: int | None = None
    is_client: bool = False  # It has sent a SYN without an ACK.
    proxy_size: int = 0  # Of a proxy's handshake at the start of the stream.
    has_messages: bool = False  # Of plaintext Kafka.
    is_kafka: bool = False  # More than the framing of a message was understood, with or without TLS.
    is_tls: bool = False


@dataclass(eq=False)
class Connection:
    flows: tuple[Flow, Flow]  # The first one sent the first packet.

    @property
    def server_ports(self) -> list[int]:
        """The server's port if the handshake was captured. Otherwise both ports, the lower one first."""
        targets = [flow.destination for flow in self.flows if flow.is_client] or [f.destination for f in self.flows]
        return sorted(map(port_of, targets))


class Connections:
    def __init__(self) -> None:
        self.all: list[Connection] = []
        self.reset_bytes = 0  # The payload of RST segments.
        self._latest: dict[tuple[bytes, bytes], Flow] = {}

    def _open(self, source: bytes, destination: bytes) -> Flow:
        flows = Flow(source, destination), Flow(destination, source)
        self.all.append(Connection(flows))
        self._latest[destination, source], self._latest[source, destination] = flows[::-1]
        return flows[0]

    def add(self, segment: Segment, frame: int) -> tuple[Stream, int]:
        """Returns the stream of a segment, and the offset of its payload."""
        source, destination, sequence, flags, _, payload, size = segment
        flow = self._latest.get((source, destination))
        is_syn = bool(flags & SYN)
        sequence += is_syn
        if flow is None or (is_syn and flow.origin not in (None, sequence) and (flow.stream.pieces or not flags & ACK)):
            flow = self._open(source, destination)
        if flags & RST:  # Its sequence number can be anything, and its payload is not part of the stream.
            self.reset_bytes += len(payload)
            return Stream(), 0
        if flow.origin is None or (is_syn and not flow.stream.pieces):
            flow.origin, flow.latest = sequence, 0
        if is_syn and flow.syn_frame is None:
            flow.syn_frame, flow.stream.start, flow.is_client = frame, 0, not flags & ACK
        flow.latest += distance(sequence, flow.origin + flow.latest)
        if size:
            flow.stream.add(flow.latest, size, frame, payload)
        return flow.stream, flow.latest
