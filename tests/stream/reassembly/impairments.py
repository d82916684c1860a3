# SPDX-License-Identifier: GPL-2.0-or-later
"""
Rewrites traffic as a bad network or capture point would deliver it. The last three IMPAIRMENTS remove bytes.

To write the capture of a failed test:

    python3 -m tests.stream.reassembly.impairments TRAFFIC IMPAIRMENT[+IMPAIRMENT...] SEED FILE
"""

import functools
import sys
from collections.abc import Callable
from dataclasses import dataclass, replace
from itertools import groupby
from pathlib import Path
from random import Random

from tests.common import manifest, splitter
from tests.common.fetch import fetch_request, fetch_response
from tests.common.messages import heartbeat_request, heartbeat_response, produce_request, produce_response
from tests.common.pcap_writer import ACK, CLIENT, FIN, SERVER, START_NS, SYN, Capture, Connection
from tests.common.records import Batch, Record
from tests.common.tshark import scratch_dir
from tests.stream.reassembly.oracle import PORT

PEER = {CLIENT: SERVER, SERVER: CLIENT}
MSS = 1448
HEADERS = 14 + 20 + 20


@dataclass(frozen=True, slots=True)
class Packet:
    side: str
    offset: int  # in the sender's stream; -1 for a SYN
    acknowledged: int  # bytes of the peer's stream
    payload: bytes = b""
    flags: int = ACK
    pause_ns: int = 20_000  # since the previous packet of the connection


HANDSHAKE = [Packet(CLIENT, -1, 0, flags=SYN), Packet(SERVER, -1, 0, flags=SYN | ACK), Packet(CLIENT, 0, 0)]


def _pipelined() -> Capture:
    """Returns a producer, a consumer and a stream of tiny messages, each with up to five requests in flight."""
    rng, capture = Random(0), Capture()

    def batch(**fields: int) -> bytes:
        size = rng.randint(1, rng.choice([100, 100, 900, 900, 9000]))
        return bytes(Batch([Record(value=rng.randbytes(size))], **fields))

    def produce(i: int) -> tuple[bytes, bytes]:
        records = batch(producer_id=7, producer_epoch=0, base_sequence=i)
        return produce_request(i, records, acks=-1), produce_response(i, base_offset=i)

    def fetch(i: int) -> tuple[bytes, bytes]:
        partitions = [(0, i + 1, batch(base_offset=i))]
        return fetch_request(i, 0, -1, [("orders", [0])]), fetch_response(i, 0, [("orders", partitions)])

    def heartbeat(i: int) -> tuple[bytes, bytes]:
        return heartbeat_request(i), heartbeat_response(i)

    for port, exchange in enumerate([produce, fetch, heartbeat], 50000):
        connection, pending = Connection(capture, port).open(), []
        for i in range(80):
            request, response = exchange(i)
            connection.request(request)
            pending.append(response)
            while len(pending) > rng.choice([0, 4, 4]):
                connection.response(pending.pop(0))
        connection.response(b"".join(pending))
    return capture


@functools.cache
def original(traffic: str) -> Path:
    """Returns the intact capture for "pipelined" or for the name of a sample capture."""
    if traffic == "pipelined":
        return _pipelined().write(scratch_dir() / "pipelined.pcap")
    return manifest.capture(traffic).path


def _packets(connection: splitter.Connection) -> list[Packet]:
    ends = {CLIENT: connection.client, SERVER: connection.server}
    pieces = [(piece.frame, side, piece.data) for side, end in ends.items() for piece in connection.sides[end].pieces]
    packets, sent = list(HANDSHAKE), {CLIENT: 0, SERVER: 0}
    for _, side, data in sorted(pieces):
        packets += _split(Packet(side, sent[side], sent[PEER[side]], data), lambda: MSS)
        sent[side] += len(data)
    return packets + [Packet(side, sent[side], sent[PEER[side]], flags=FIN | ACK) for side in ends]


def _split(packet: Packet, size: Callable[[], int]) -> list[Packet]:
    parts, at = [], 0
    while at < len(packet.payload):
        parts.append(replace(packet, offset=packet.offset + at, payload=packet.payload[at : at + size()]))
        at += len(parts[-1].payload)
    return parts


def _stream(packets: list[Packet], side: str) -> bytes:
    """Returns the bytes of one direction. The packets must not overlap."""
    return b"".join(p.payload for p in sorted(packets, key=lambda p: p.offset) if p.side == side)


def _delay(packets: list[Packet], delays: list[float]) -> list[Packet]:
    """Moves each packet back by the given number of positions."""
    return [packets[i] for i in sorted(range(len(packets)), key=lambda i: i + delays[i])]


def resegment(packets: list[Packet], rng: Random) -> list[Packet]:
    """Joins consecutive segments and splits them anywhere, also inside length prefixes and headers."""
    result = []
    for (_, has_payload), group in groupby(packets, lambda p: (p.side, bool(p.payload))):
        run = list(group)
        joined = replace(run[0], payload=b"".join(p.payload for p in run))
        result += _split(joined, lambda: rng.randint(1, rng.choice([12, 200, MSS, MSS]))) if has_payload else run
    return result


def retransmit(packets: list[Packet], rng: Random) -> list[Packet]:
    """Loses segments before the capture point. Each is retransmitted before the receiver acknowledges it."""
    result = list(packets)
    for lost in [p for p in packets if p.payload and rng.random() < 0.1]:
        start = end = result.index(lost)
        del result[start]
        while end < len(result) and (result[end].side == lost.side or result[end].acknowledged <= lost.offset):
            end += 1
        # Wireshark tells fast retransmissions from others by the duplicate ACKs and the delay.
        if rng.random() < 0.5:
            peer = PEER[lost.side]
            sent = max(0, *(p.offset + len(p.payload) for p in result[:end] if p.side == peer))
            result[end:end] = [*[Packet(peer, sent, lost.offset)] * 3, lost]
        else:
            result.insert(end, replace(lost, pause_ns=200_000_000))
    return result


def overlap(packets: list[Packet], rng: Random) -> list[Packet]:
    """Adds segments with other boundaries. Their bytes may be old, new or both."""
    streams = {side: _stream(packets, side) for side in PEER}
    result, sent = [], {CLIENT: 0, SERVER: 0}
    for packet in packets:
        sent[packet.side] = max(sent[packet.side], packet.offset + len(packet.payload))
        if packet.payload and rng.random() < 0.2:
            start = rng.randrange(max(0, packet.offset - rng.choice([0, 20, MSS])), packet.offset + len(packet.payload))
            end = min(start + rng.randint(1, 2 * MSS), sent[packet.side])
            result.append(replace(packet, offset=start, payload=streams[packet.side][start:end]))
        result.append(packet)
    return result


def duplicate(packets: list[Packet], rng: Random) -> list[Packet]:
    """Repeats segments, at once or much later."""
    result = list(packets)
    for i in reversed(range(len(packets))):
        if packets[i].payload and rng.random() < 0.1:
            result.insert(i + rng.choice([1, 2, 5, 50]), packets[i])
    return result


def reorder(packets: list[Packet], rng: Random) -> list[Packet]:
    """Delays segments on the way to the capture point only, so that their ACKs and responses may come first."""
    return _delay(packets, [rng.uniform(1, 12) if p.payload and rng.random() < 0.15 else 0 for p in packets])


def reorder_start(packets: list[Packet], rng: Random) -> list[Packet]:
    """Shuffles the first packets after the handshake."""
    start = len(HANDSHAKE)
    first = packets[start : start + rng.randint(2, 8)]
    rng.shuffle(first)
    return packets[:start] + first + packets[start + len(first) :]


def skew(packets: list[Packet], rng: Random, side: str | None = None) -> list[Packet]:
    """Delays a whole direction, including its handshake, as a tap can."""
    late, delay = side or rng.choice(list(PEER)), rng.choice([1.5, 2.5, 6.5, 50.5])
    return _delay(packets, [delay if p.side == late else 0 for p in packets])


def drop(packets: list[Packet], rng: Random) -> list[Packet]:
    """Omits 1% of the packets. The SYNs stay, because the oracle needs them."""
    return [p for p in packets if p.flags & SYN or rng.random() >= 0.01]


def nearby_gaps(packets: list[Packet], rng: Random) -> list[Packet]:
    """Omits pairs of segments of one direction that are up to four segments apart."""
    omitted = set()
    for side in PEER:
        segments = [i for i, packet in enumerate(packets) if packet.side == side and packet.payload]
        for position in range(len(segments) - 5):
            if rng.random() < 0.02:
                omitted |= {segments[position], segments[position + rng.randint(2, 5)]}
    return [packet for i, packet in enumerate(packets) if i not in omitted]


def coalesce(packets: list[Packet], rng: Random) -> list[Packet]:
    """Joins some consecutive segments, as receive offload does. impaired() truncates those that exceed the MSS."""
    result = packets[:1]
    for packet in packets[1:]:
        last = result[-1]
        follows = last.side == packet.side and last.offset + len(last.payload) == packet.offset
        if follows and last.payload and packet.payload and rng.random() < 0.1:
            result[-1] = replace(last, payload=last.payload + packet.payload)
        else:
            result.append(packet)
    return result


# In the order in which they are applied.
IMPAIRMENTS: dict[str, Callable[[list[Packet], Random], list[Packet]]] = {
    "resegment": resegment,
    "retransmit": retransmit,
    "overlap": overlap,
    "duplicate": duplicate,
    "reorder": reorder,
    "reorder_start": reorder_start,
    "late_client": functools.partial(skew, side=CLIENT),
    "late_broker": functools.partial(skew, side=SERVER),
    "skew": skew,
    "drops": drop,
    "nearby_gaps": nearby_gaps,
    "snaplen": coalesce,
}
ALL = "resegment+retransmit+overlap+duplicate+reorder+reorder_start+skew+wrap"


def impaired(traffic: str, impairments: str, seed: int) -> Capture:
    """`impairments` joins names with "+": those in IMPAIRMENTS, "wrap" for wrapping sequence numbers, and "all"."""
    names = set(impairments.replace("all", ALL).split("+"))
    assert names <= {*IMPAIRMENTS, "wrap"}, names
    capture = Capture(snaplen=HEADERS + MSS) if "snaplen" in names else Capture()
    for connection in splitter.connections(original(traffic), [PORT]):
        rng, packets = Random(f"{traffic} {seed} {connection.stream}"), _packets(connection)
        writer = Connection(capture, connection.client[1], PORT, connection.client[0], connection.server[0])
        wrapping = {side: 2**32 - 1 - rng.randint(0, len(_stream(packets, side))) for side in PEER}
        if "wrap" in names:
            writer.first_seq = wrapping
        for name, impair in IMPAIRMENTS.items():
            if name in names:
                packets = impair(packets, rng)
        time_ns = START_NS + connection.frames[0] * 20_000
        for packet in packets:
            writer.sent = {packet.side: packet.offset, PEER[packet.side]: packet.acknowledged}
            if packet.payload:
                writer.segment(packet.side, packet.offset, packet.payload)
            else:
                writer.flags(packet.side, packet.flags)
            time_ns += packet.pause_ns
            capture.frames[-1] = time_ns, capture.frames[-1][1]
    capture.frames.sort(key=lambda frame: frame[0])
    return capture


if __name__ == "__main__":
    if len(sys.argv) != 5:
        sys.exit(__doc__)
    impaired(sys.argv[1], sys.argv[2], int(sys.argv[3])).write(Path(sys.argv[4]))
