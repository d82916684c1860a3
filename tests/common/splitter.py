# SPDX-License-Identifier: GPL-2.0-or-later
"""
Framing oracle: splits the TCP connections in a capture into Kafka PDUs, independently of any dissector.

It handles TCP sequence numbers, retransmissions and gaps. Its knowledge of Kafka is limited to the following:
- the 4-byte length prefix and the leading header fields;
- Produce with acks=0 has no response;
- raw SASL tokens follow SaslHandshake v0;
- Kafka 0.9 clients may open a connection with raw GSSAPI tokens.
"""

import struct
from collections import defaultdict, deque
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, field
from itertools import takewhile
from pathlib import Path

from tests.common.pcap_reader import ACK, SYN, Segment, segments

PRODUCE, SASL_HANDSHAKE, CONTROLLED_SHUTDOWN = 0, 17, 7
MAX_API_KEY, MAX_API_VERSION = 94, 20
MAX_REQUEST_SIZE, MAX_RESPONSE_SIZE = 104857600, 1 << 30
REQUEST, RESPONSE = "request", "response"
MIN_PDU_SIZE = {REQUEST: 4 + 10, RESPONSE: 4 + 6}  # header with an empty client ID; header plus an error code

# Number of raw tokens that each side sends after SaslHandshake v0, by mechanism.
TOKENS = {b"PLAIN": 1, b"SCRAM-SHA-256": 2, b"SCRAM-SHA-512": 2}


@dataclass(slots=True)
class Pdu:
    stream: int  # matches Wireshark's tcp.stream
    direction: str
    offset: int  # stream offset; 0 is the first byte after the SYN
    length: int  # value of the length field
    first_frame: int
    frame: int  # frame that completes the PDU
    time_ns: int  # timestamp of the completing frame
    data: bytes  # excludes the length prefix; shorter than `length` if truncated
    kind: str = "message"  # or "token" (raw SASL), "bad length", "foreign" (the rest of the stream is not Kafka)
    complete: bool = True  # all bytes were captured
    truncated: bool = False  # the snapshot length truncated one of the PDU's frames
    resynchronized: bool = False  # located by a boundary search rather than from the start of the connection
    api_key: int | None = None
    api_version: int | None = None
    correlation_id: int | None = None
    client_id: bytes | None = None
    pair: "Pdu | None" = None  # the matching response or request

    @property
    def expects_response(self) -> bool:
        return self.api_key != PRODUCE or produce_acks(self) != 0

    @property
    def api_key_known(self) -> bool:
        """Whether the API key is in the known range. A response inherits the key of its request."""
        return self.api_key is not None and 0 <= self.api_key <= MAX_API_KEY


@dataclass(slots=True)
class Chunk:
    """A contiguous stream range and the frame that first delivered it."""

    start: int
    end: int
    frame: int
    time_ns: int
    data: bytes  # shorter than end - start if the frame is truncated

    @property
    def captured_end(self) -> int:
        return self.start + len(self.data)


@dataclass
class Flow:
    """One direction of a connection."""

    base: int | None = None  # sequence number of the first byte
    from_start: bool = False  # a SYN was seen
    pieces: list[Chunk] = field(default_factory=list)

    def add(self, segment: Segment) -> None:
        if not segment.wire_length:
            return
        if self.base is None:
            self.base = segment.seq
        start = sequence_difference(segment.seq, self.base)
        self._insert(Chunk(start, start + segment.wire_length, segment.frame, segment.time_ns, segment.payload))

    def _insert(self, new: Chunk) -> None:
        """Inserts the parts of `new` that do not overlap earlier data."""
        if not self.pieces or new.start >= self.pieces[-1].end:
            self.pieces.append(new)
            return
        runs = [new]
        for old in self.pieces:
            remaining: list[Chunk] = []
            for run in runs:
                if run.end <= old.start or run.start >= old.end:
                    remaining.append(run)
                    continue
                if run.start < old.start:
                    remaining.append(_slice(run, run.start, old.start))
                if run.end > old.end:
                    remaining.append(_slice(run, old.end, run.end))
            runs = remaining
        self.pieces = sorted([*self.pieces, *runs], key=lambda chunk: chunk.start)

    def runs(self) -> Iterator[list[Chunk]]:
        """Yields the runs of contiguous chunks between gaps."""
        run: list[Chunk] = []
        for chunk in self.pieces:
            if run and chunk.start > run[-1].end:
                yield run
                run = []
            run.append(chunk)
        if run:
            yield run


def sequence_difference(seq: int, base: int) -> int:
    return (seq - base + (1 << 31)) % (1 << 32) - (1 << 31)


def _slice(chunk: Chunk, start: int, end: int) -> Chunk:
    return Chunk(start, end, chunk.frame, chunk.time_ns, chunk.data[start - chunk.start : end - chunk.start])


@dataclass
class Connection:
    stream: int
    client: tuple[str, int]
    server: tuple[str, int]
    sides: dict[tuple[str, int], Flow] = field(default_factory=lambda: defaultdict(Flow))
    syn: int | None = None
    frames: list[int] = field(default_factory=list)


def connections(path: Path, ports: Iterable[int]) -> list[Connection]:
    """Reassembles both directions of every TCP connection that uses one of the given ports."""
    ports = set(ports)
    known: dict[frozenset, Connection] = {}
    found: list[Connection] = []
    count = 0
    for segment in segments(path):
        ends = frozenset((segment.source, segment.target))
        connection = known.get(ends)
        opens = segment.flags & SYN and not segment.flags & ACK
        if connection is None or (opens and connection.syn is not None and connection.syn != segment.seq):
            client, server = segment.source, segment.target
            if (segment.flags & SYN and segment.flags & ACK) or (not opens and client[1] in ports):
                client, server = server, client
            connection = known[ends] = Connection(count, client, server)
            count += 1
            if server[1] in ports or client[1] in ports:
                found.append(connection)
        if opens:
            connection.syn = segment.seq
        connection.frames.append(segment.frame)
        side = connection.sides[segment.source]
        if segment.flags & SYN:
            side.base, side.from_start = (segment.seq + 1) % (1 << 32), True
        side.add(segment)
    return found


class _Run:
    """Byte access to a run of contiguous chunks, some of which may be truncated."""

    def __init__(self, pieces: list[Chunk]) -> None:
        self.pieces = pieces
        self.start, self.end = pieces[0].start, pieces[-1].end

    def captured(self, start: int, end: int) -> bytes:
        """Returns the bytes in [start, end), stopping at the first one that was not captured."""
        parts: list[bytes] = []
        pos = start
        for chunk in self.pieces:
            if chunk.end <= pos:
                continue
            if chunk.start > pos or pos >= end:
                break
            part = chunk.data[pos - chunk.start : end - chunk.start]
            parts.append(part)
            pos += len(part)
            if pos < min(end, chunk.end):  # truncated by the capture
                break
        return b"".join(parts)

    def overlapping(self, start: int, end: int) -> list[Chunk]:
        return [chunk for chunk in self.pieces if chunk.start < end and chunk.end > start]


def _limit(direction: str) -> int:
    return MAX_REQUEST_SIZE if direction == REQUEST else MAX_RESPONSE_SIZE


def _split(connection: Connection, side: Flow, direction: str, known_ids: set[int]) -> list[Pdu]:
    pdus: list[Pdu] = []
    pos: int | None = 0 if side.from_start else None  # next PDU boundary, if known
    for pieces in side.runs():
        run = _Run(pieces)
        if pos is not None and pos < run.start:
            pos = None  # the next length prefix was lost in a gap
        found = pos is None
        if pos is None:
            pos = _find_boundary(run, direction, known_ids)
        while pos is not None and pos < run.end:
            prefix = run.captured(pos, pos + 4)
            if len(prefix) < 4:
                pos = _skip_truncated(run, pos)
                continue
            length = struct.unpack(">i", prefix)[0]
            end = pos + 4 + length
            bad = not 0 <= length <= _limit(direction)
            pdu_chunks = run.overlapping(pos, run.end if bad else end)
            # A PDU is complete when its last segment arrives, even if an earlier PDU is not.
            late = max(run.overlapping(pos, pos + 4) if bad else pdu_chunks, key=lambda chunk: chunk.frame)
            pdu = Pdu(
                stream=connection.stream,
                direction=direction,
                offset=pos,
                length=length,
                first_frame=pdu_chunks[0].frame,
                frame=late.frame,
                time_ns=late.time_ns,
                data=run.captured(pos + 4, end) if not bad else run.captured(pos, run.end),
                resynchronized=found,
            )
            pdus.append(pdu)
            if bad:
                pdu.kind = "foreign" if all(32 <= byte < 127 for byte in prefix) else "bad length"
                return pdus
            pdu.truncated = any(chunk.captured_end < chunk.end for chunk in pdu_chunks)
            pdu.complete = len(pdu.data) == length
            pos = end
    return pdus


def _skip_truncated(run: _Run, pos: int) -> int | None:
    """Recovers from a truncated length prefix by assuming that the next frame starts a PDU."""
    return next((chunk.start for chunk in run.pieces if chunk.start > pos), None)


def _find_boundary(run: _Run, direction: str, known_ids: set[int]) -> int | None:
    """Returns the first stream offset from which plausible PDUs chain to the end of the run, or None."""
    data = run.captured(run.start, run.end)
    if direction == RESPONSE and _chains_to_known_id(data, known_ids):
        return run.start
    for offset in range(len(data) - MIN_PDU_SIZE[direction] + 1):
        if _is_plausible(data, offset, direction, known_ids) and _is_valid_chain(data, offset, direction, known_ids):
            return run.start + offset
    return None


def _chains_to_known_id(data: bytes, known_ids: set[int]) -> bool:
    """Whether responses to uncaptured requests chain from byte 0 to a known correlation ID or to the end."""
    offset = 0
    while offset + MIN_PDU_SIZE[RESPONSE] <= len(data):
        length, correlation_id = struct.unpack_from(">ii", data, offset)
        if not MIN_PDU_SIZE[RESPONSE] - 4 <= length <= 1 << 24:
            return False
        if correlation_id in known_ids:
            return _is_valid_chain(data, offset, RESPONSE, known_ids)
        offset += 4 + length
    return offset == len(data)


def _is_plausible(data: bytes, offset: int, direction: str, known_ids: set[int]) -> bool:
    length = struct.unpack_from(">i", data, offset)[0]
    if not MIN_PDU_SIZE[direction] - 4 <= length <= _limit(direction) or offset + MIN_PDU_SIZE[direction] > len(data):
        return False
    if direction == RESPONSE:
        return struct.unpack_from(">i", data, offset + 4)[0] in known_ids
    key, version, correlation_id = struct.unpack_from(">hhi", data, offset + 4)
    if not (0 <= key <= MAX_API_KEY and 0 <= version <= MAX_API_VERSION and correlation_id >= 0):
        return False
    size = int.from_bytes(data[offset + 12 : offset + 14], "big", signed=True)
    client = data[offset + 14 : offset + 14 + max(size, 0)]
    return 0 < size <= length - 10 and all(32 <= byte < 127 for byte in client)


def _is_valid_chain(data: bytes, offset: int, direction: str, known_ids: set[int]) -> bool:
    count = 0
    while offset + MIN_PDU_SIZE[direction] <= len(data):
        if not _is_plausible(data, offset, direction, known_ids):
            return False
        offset += 4 + struct.unpack_from(">i", data, offset)[0]
        count += 1
    return count > 1 or offset == len(data) or direction == REQUEST


def _read_request_header(pdu: Pdu) -> None:
    if len(pdu.data) < 8:
        return
    pdu.api_key, pdu.api_version, pdu.correlation_id = struct.unpack_from(">hhi", pdu.data)
    if (pdu.api_key, pdu.api_version) == (CONTROLLED_SHUTDOWN, 0) or len(pdu.data) < 10:
        return
    size = struct.unpack_from(">h", pdu.data, 8)[0]
    pdu.client_id = None if size < 0 else pdu.data[10 : 10 + size]


def _after_client_id(pdu: Pdu) -> int:
    return 10 + len(pdu.client_id or b"")


def produce_acks(pdu: Pdu) -> int:
    pos = _after_client_id(pdu)
    if pdu.api_version >= 9:  # assumes an empty header tag section; the transactional ID is a compact string
        pos += 1 + max(pdu.data[pos + 1], 1)
    elif pdu.api_version >= 3:
        pos += 2 + max(struct.unpack_from(">h", pdu.data, pos)[0], 0)
    return struct.unpack_from(">h", pdu.data, pos)[0]


def _sasl_tokens(pdu: Pdu) -> int:
    if (pdu.api_key, pdu.api_version) != (SASL_HANDSHAKE, 0):
        return 0
    return TOKENS.get(pdu.data[_after_client_id(pdu) + 2 :], 0)


def _is_gssapi(pdu: Pdu) -> bool:
    """Whether the PDU is a GSSAPI initial context token (RFC 2743) or a Kerberos wrap token (RFC 4121)."""
    return pdu.data[:1] == b"\x60" or pdu.data[:2] == b"\x05\x04"


def _read_headers(requests: list[Pdu], responses: list[Pdu]) -> None:
    """Parses the headers, identifies raw SASL tokens and matches responses to requests."""
    in_flight: dict[int, deque[Pdu]] = defaultdict(deque)
    if requests and requests[0].data[:1] == b"\x60":
        for pdu in [*takewhile(_is_gssapi, requests), *takewhile(_is_gssapi, responses)]:
            pdu.kind = "token"
    response_pdus = deque(pdu for pdu in responses if pdu.kind == "message")
    for pdu in response_pdus:
        if len(pdu.data) >= 4:
            pdu.correlation_id = struct.unpack_from(">i", pdu.data)[0]
    tokens = 0
    for pdu in requests:
        if pdu.kind != "message":
            continue
        if tokens:
            tokens -= 1
            pdu.kind = "token"
            continue
        _read_request_header(pdu)
        if pdu.api_key is None:
            continue
        if pdu.expects_response:
            in_flight[pdu.correlation_id].append(pdu)
        if token_count := _sasl_tokens(pdu):
            after = [response for response in response_pdus if response.frame > pdu.frame]
            if after and after[0].data[4:6] == b"\0\0":
                tokens = token_count
                for response in after[1 : 1 + token_count]:
                    response.kind, response.correlation_id = "token", None
    for pdu in response_pdus:
        if pdu.kind != "message" or pdu.correlation_id is None:
            continue
        waiting = in_flight[pdu.correlation_id]
        # A response can only match an earlier request.
        if waiting and (waiting[0].frame < pdu.frame or waiting[0].first_frame < pdu.first_frame):
            request = waiting.popleft()
            pdu.pair, request.pair = request, pdu
            pdu.api_key, pdu.api_version = request.api_key, request.api_version


def split(path: Path, ports: Iterable[int]) -> list[Pdu]:
    """Returns all PDUs in a capture, grouped by connection, with requests before responses."""
    return split_connections(connections(path, ports))


def split_connections(found_connections: Iterable[Connection]) -> list[Pdu]:
    found: list[Pdu] = []
    for connection in found_connections:
        requests = _split(connection, connection.sides[connection.client], REQUEST, set())
        for pdu in requests:
            if pdu.kind == "message" and len(pdu.data) >= 8:
                pdu.correlation_id = struct.unpack_from(">i", pdu.data, 4)[0]
        known_ids = {pdu.correlation_id for pdu in requests if pdu.correlation_id is not None}
        responses = _split(connection, connection.sides[connection.server], RESPONSE, known_ids)
        for pdu in requests:
            pdu.correlation_id = None
        _read_headers(requests, responses)
        found += requests + responses
    return found
