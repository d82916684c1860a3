# SPDX-License-Identifier: GPL-2.0-or-later
"""Transport scenarios: segmentation, encapsulation, TCP anomalies, proxies and TLS.

A scenario's name seeds its random number generator.
"""

import ssl
from collections import defaultdict, deque
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass, field, replace
from functools import partial
from itertools import pairwise, zip_longest
from random import Random

from tests.stream.transport.packets import ACK, FIN, LINKS, PSH, RST, SYN, URG, Address, Encapsulation, Segment

Size = Callable[[Random], int]
Transform = Callable[[Random, Iterable[Segment]], Iterable[Segment]]
Endpoints = tuple[Address, Address]  # client, server

KAFKA_PORT, OTHER_PORT = 9092, 31337


@dataclass(frozen=True)
class Scenario:
    size: Size = lambda rng: 1448  # returns the size of the next segment
    coalesced: bool = False  # merge consecutive writes in the same direction
    sequential: bool = False  # start each connection after the previous one has ended
    transforms: tuple[Transform, ...] = ()
    syn: bool = True
    end: int | None = None  # extra flags on the last data segment; None closes with a FIN from each side
    ack_every: int = 1
    syn_data: int = 0  # payload bytes carried by the SYN
    endpoints: Callable[[int, Endpoints], Endpoints] = lambda connection, endpoints: endpoints
    preamble: Callable[[Endpoints], Iterator[tuple[bool, bytes]]] | None = None  # proxy handshake or header
    coalesce_preamble: bool = False
    tls: dict | None = None  # arguments for tests.common.tls.Tls
    encapsulation: Encapsulation = field(default_factory=Encapsulation)
    options: tuple[str, ...] = ()
    # Why no dissector could decode everything. If set, messages and fields may be missing, but those that are shown
    # must match the original.
    limitation: str = ""


def fixed(size: int) -> Size:
    return lambda rng: size


def any_of(*sizes: int) -> Size:
    return lambda rng: rng.choice(sizes)


ANY_SIZE = any_of(2, 3, 5, 20, 100, 500, 1448, 5000, 20000)


def runs(segments: list[Segment]) -> list[list[int]]:
    """Returns the segment indexes of each run of consecutive data segments in one direction of a connection."""
    open_runs: dict[int, list[int]] = {}
    result = []
    for index, segment in enumerate(segments):
        run = open_runs.get(segment.connection)
        special = segment.flags & (SYN | FIN | RST)
        if special or (segment.data and run and segments[run[0]].is_client != segment.is_client):
            open_runs.pop(segment.connection, None)
            run = None
        if segment.data and not special:
            if run is None:
                run = open_runs[segment.connection] = []
                result.append(run)
            run.append(index)
    return result


def reorder(max_distance: int) -> Transform:
    """Delays random segments by up to `max_distance` positions."""

    def transform(rng: Random, segments: Iterable[Segment]) -> Iterable[Segment]:
        changed = list(segments)
        for run in runs(changed):
            for first in range(len(run) - 1):
                if rng.random() < 0.1:
                    moved = run[first : min(len(run) - 1, first + rng.randint(1, max_distance)) + 1]
                    originals = [changed[index] for index in moved]
                    for index, segment in zip(moved, [*originals[1:], originals[0]], strict=True):
                        changed[index] = replace(segment, time_ns=changed[index].time_ns)
        return changed

    return transform


def retransmit(delay: int) -> Transform:
    """Retransmits random segments `delay` packets later."""

    def transform(rng: Random, segments: Iterable[Segment]) -> Iterator[Segment]:
        pending: deque[tuple[int, Segment]] = deque()
        for index, segment in enumerate(segments):
            yield segment
            if segment.data and rng.random() < 0.2:
                pending.append((index + delay, segment))
            while pending and pending[0][0] <= index:
                yield pending.popleft()[1]
        yield from (segment for _, segment in pending)

    return transform


def overlapping(rng: Random, segments: Iterable[Segment]) -> Iterator[Segment]:
    """Prefixes random segments with the last bytes of the previous segment."""
    previous: dict[tuple[int, bool], bytes] = defaultdict(bytes)
    for segment in segments:
        if segment.data:
            side = segment.connection, segment.is_client
            overlap = previous[side][-rng.randint(1, 30) :] if rng.random() < 0.3 else b""
            previous[side] = segment.data
            segment = replace(segment, offset=segment.offset - len(overlap), data=overlap + segment.data)
        yield segment


def repacketize(rng: Random, segments: Iterable[Segment]) -> list[Segment]:
    """Retransmits random segments merged with their successor."""
    changed = list(segments)
    for run in runs(changed):
        for current, following in pairwise(run):
            if rng.random() < 0.2 and changed[current].end == changed[following].offset:
                data = changed[current].data + changed[following].data
                changed[following] = replace(changed[following], offset=changed[current].offset, data=data)
    return changed


def keep_alives(data: bytes) -> Transform:
    """Follows random segments with a keep-alive, which carries `data` at the last sequence number, and its ACK."""

    def transform(rng: Random, segments: Iterable[Segment]) -> Iterator[Segment]:
        for segment in segments:
            yield segment
            if segment.data and not segment.flags & (FIN | RST) and rng.random() < 0.3:
                yield replace(segment, offset=segment.end - 1, data=data, flags=ACK)
                yield ack_for(segment, acknowledged=segment.end)

    return transform


def ack_for(segment: Segment, acknowledged: int, window: int = 65535) -> Segment:
    return replace(
        segment,
        is_client=not segment.is_client,
        offset=segment.acknowledged,
        acknowledged=acknowledged,
        data=b"",
        flags=ACK,
        window=window,
    )


def zero_window_probes(rng: Random, segments: Iterable[Segment]) -> Iterator[Segment]:
    """Precedes random segments with a zero window and a one-byte probe that the receiver does not accept."""
    for segment in segments:
        if len(segment.data) > 1 and rng.random() < 0.3:
            full = ack_for(segment, acknowledged=segment.offset, window=0)
            yield full
            yield replace(segment, data=segment.data[:1], flags=ACK)
            yield full
            yield replace(full, window=65535)
        yield segment


def urgent(rng: Random, segments: Iterable[Segment]) -> Iterator[Segment]:
    for segment in segments:
        if segment.data and rng.random() < 0.3:
            segment = replace(segment, flags=segment.flags | URG, urgent=min(len(segment.data), 65535))
        yield segment


def one_direction(is_client: bool) -> Transform:
    return lambda rng, segments: (segment for segment in segments if segment.is_client == is_client)


def midstream(rng: Random, segments: Iterable[Segment]) -> Iterator[Segment]:
    """Drops the first eight packets of each connection."""
    seen: dict[int, int] = defaultdict(int)
    for segment in segments:
        seen[segment.connection] += 1
        if seen[segment.connection] > 8:
            yield segment


def interleaved(rng: Random, segments: Iterable[Segment]) -> Iterator[Segment]:
    """Interleaves the segments of concurrent connections round-robin."""
    all_segments = list(segments)
    for start in range(0, len(all_segments), 40):
        queues: dict[int, list[Segment]] = defaultdict(list)
        for segment in all_segments[start : start + 40]:
            queues[segment.connection].append(segment)
        for turn in zip_longest(*queues.values()):
            yield from (segment for segment in turn if segment is not None)


def server_at(port: int) -> Callable[[int, Endpoints], Endpoints]:
    return lambda connection, endpoints: (endpoints[0], (endpoints[1][0], port))


def both_at(client: int, server: int) -> Callable[[int, Endpoints], Endpoints]:
    """Uses fixed client and server ports, with a unique client host per connection."""
    return lambda connection, endpoints: ((0x8000 + connection, client), (endpoints[1][0], server))


def reuse_ports(connection: int, endpoints: Endpoints) -> Endpoints:
    """Gives all connections between a client host and a broker the same 4-tuple."""
    return (endpoints[0][0], 40000), endpoints[1]


def http_connect(endpoints: Endpoints, port: int = KAFKA_PORT) -> Iterator[tuple[bool, bytes]]:
    yield True, b"CONNECT broker:%d HTTP/1.1\r\nHost: broker:%d\r\n\r\n" % (port, port)
    yield False, b"HTTP/1.1 200 Connection established\r\n\r\n"


def socks(endpoints: Endpoints) -> Iterator[tuple[bool, bytes]]:
    target = b"\0\1\x0a\0" + endpoints[1][0].to_bytes(2, "big") + KAFKA_PORT.to_bytes(2, "big")
    yield True, b"\5\1\0"
    yield False, b"\5\0"
    yield True, b"\5\1" + target
    yield False, b"\5\0" + target


def proxy_v1(endpoints: Endpoints) -> Iterator[tuple[bool, bytes]]:
    yield True, b"PROXY TCP4 10.0.0.1 10.0.0.2 %d %d\r\n" % (endpoints[0][1], endpoints[1][1])


def proxy_v2(endpoints: Endpoints) -> Iterator[tuple[bool, bytes]]:
    ports = endpoints[0][1].to_bytes(2, "big") + endpoints[1][1].to_bytes(2, "big")
    yield True, b"\r\n\r\n\0\r\nQUIT\n\x21\x11\0\x0c" + bytes((10, 0, 0, 1, 10, 0, 0, 2)) + ports


OUT_OF_ORDER = ("-o", "tcp.reassemble_out_of_order:TRUE")
SYN_OPTIONS = bytes.fromhex("020405b40402080a000000010000000001030307")
TIMESTAMP_OPTION = bytes.fromhex("0101080a0000000200000001")

INCOMPLETE = "the capture is incomplete"

# The baselines that scenarios are compared with. As on loopback, segments are large enough for a complete message.
ORIGINAL = "original"
COALESCED = "coalesced"
SEQUENTIAL = "sequential connections"
REFERENCES = {
    ORIGINAL: Scenario(fixed(60000)),
    COALESCED: Scenario(fixed(60000), coalesced=True),
    SEQUENTIAL: Scenario(fixed(60000), sequential=True),
}

SCENARIOS: dict[str, Scenario] = {}
for _size in (7, 100, 536, 1448, 8948):
    SCENARIOS[f"segments of {_size}"] = Scenario(fixed(_size))
    SCENARIOS[f"coalesced, segments of {_size}"] = Scenario(fixed(_size), coalesced=True)
SCENARIOS["segments of any size"] = Scenario(ANY_SIZE)
SCENARIOS["coalesced, segments of any size"] = Scenario(ANY_SIZE, coalesced=True)
for _link in LINKS:
    SCENARIOS[f"{_link}, IPv4"] = Scenario(encapsulation=Encapsulation(_link))
    SCENARIOS[f"{_link}, IPv6"] = Scenario(encapsulation=Encapsulation(_link, ipv6=True))
SCENARIOS |= {
    "IP fragments": Scenario(encapsulation=Encapsulation(fragment=512)),
    "duplicate packets": Scenario(encapsulation=Encapsulation(duplicate=True)),
    "duplicate packets, small": Scenario(fixed(100), coalesced=True, encapsulation=Encapsulation(duplicate=True)),
    "duplicate packets, out-of-order reassembly": Scenario(
        fixed(536), encapsulation=Encapsulation(duplicate=True), options=OUT_OF_ORDER
    ),
    "retransmitted": Scenario(fixed(536), transforms=(retransmit(3),)),
    "retransmitted later": Scenario(fixed(536), transforms=(retransmit(40),)),
    "retransmitted, out-of-order reassembly": Scenario(fixed(536), transforms=(retransmit(3),), options=OUT_OF_ORDER),
    "repacketized": Scenario(fixed(100), transforms=(repacketize,)),
    "repacketized, out-of-order reassembly": Scenario(fixed(100), transforms=(repacketize,), options=OUT_OF_ORDER),
    "overlaps": Scenario(fixed(536), transforms=(overlapping,)),
    "overlaps, coalesced": Scenario(fixed(100), coalesced=True, transforms=(overlapping,)),
    "overlaps, out-of-order reassembly": Scenario(fixed(536), transforms=(overlapping,), options=OUT_OF_ORDER),
    "late by 1": Scenario(fixed(536), transforms=(reorder(1),)),
    "late by 3": Scenario(fixed(100), transforms=(reorder(3),)),
    "late by 3, out-of-order reassembly": Scenario(fixed(100), transforms=(reorder(3),), options=OUT_OF_ORDER),
    "late by 3, coalesced, out-of-order reassembly": Scenario(
        fixed(100), coalesced=True, transforms=(reorder(3),), options=OUT_OF_ORDER
    ),
    "delayed ACKs": Scenario(fixed(536), ack_every=10),
    "no ACKs": Scenario(fixed(536), ack_every=0),
    "keep-alives": Scenario(transforms=(keep_alives(b""),)),
    "keep-alives, zero byte": Scenario(transforms=(keep_alives(b"\0"),)),
    "keep-alives, nonzero byte": Scenario(transforms=(keep_alives(b"\x55"),)),
    "keep-alives inside messages": Scenario(fixed(100), transforms=(keep_alives(b"\0"),)),
    "keep-alives inside messages, out-of-order reassembly": Scenario(
        fixed(100), transforms=(keep_alives(b"\x55"),), options=OUT_OF_ORDER
    ),
    "window probes": Scenario(transforms=(zero_window_probes,)),
    "window probes inside messages": Scenario(fixed(100), transforms=(zero_window_probes,)),
    "sequence numbers wrap": Scenario(
        fixed(536), encapsulation=Encapsulation(initial_seq=lambda number, _: 2**32 - 300 * (number % 7 + 1))
    ),
    "sequence numbers wrap immediately": Scenario(
        fixed(536), encapsulation=Encapsulation(initial_seq=lambda number, _: 2**32 - 1 - number % 3)
    ),
    "absolute sequence numbers": Scenario(fixed(536), options=("-o", "tcp.relative_sequence_numbers:FALSE")),
    "no sequence analysis": Scenario(fixed(536), options=("-o", "tcp.analyze_sequence_numbers:FALSE")),
    "urgent": Scenario(transforms=(urgent,)),
    "TCP options": Scenario(encapsulation=Encapsulation(handshake_options=SYN_OPTIONS, options=TIMESTAMP_OPTION)),
    "wrong checksums": Scenario(encapsulation=Encapsulation(wrong_checksum=True)),
    "no IP length": Scenario(fixed(60000), encapsulation=Encapsulation(no_length=True)),
    "no SYN": Scenario(syn=False),
    "data with the SYN": Scenario(syn_data=1400),
    "FIN with data": Scenario(end=FIN),
    "no FIN": Scenario(end=PSH),
    "port reuse": Scenario(
        sequential=True,
        endpoints=reuse_ports,
        encapsulation=Encapsulation(initial_seq=lambda number, _: 1000 + 900000 * number),
    ),
    "port reuse, no FIN": Scenario(
        sequential=True,
        endpoints=reuse_ports,
        end=PSH,
        encapsulation=Encapsulation(initial_seq=lambda number, _: 1000 + 900000 * number),
    ),
    "port reuse, lower sequence numbers": Scenario(
        sequential=True,
        endpoints=reuse_ports,
        encapsulation=Encapsulation(initial_seq=lambda number, _: 2**31 - 900000 * number),
    ),
    "interleaved": Scenario(fixed(100), transforms=(interleaved,)),
    "another port": Scenario(endpoints=server_at(OTHER_PORT)),
    "client on Kafka port": Scenario(endpoints=both_at(KAFKA_PORT, OTHER_PORT)),
    "both on Kafka port": Scenario(endpoints=both_at(KAFKA_PORT, KAFKA_PORT)),
    "both on another port": Scenario(endpoints=both_at(OTHER_PORT, OTHER_PORT)),
    "HTTP CONNECT, port 3128": Scenario(preamble=http_connect, endpoints=server_at(3128)),
    "HTTP CONNECT, port 3128, small segments": Scenario(fixed(100), preamble=http_connect, endpoints=server_at(3128)),
    "HTTP CONNECT, port 8080": Scenario(preamble=http_connect, endpoints=server_at(8080)),
    "HTTP CONNECT, Kafka port": Scenario(preamble=partial(http_connect, port=OTHER_PORT)),
    "HTTP CONNECT, Kafka port to itself": Scenario(
        preamble=http_connect,
        limitation="the HTTP dissector calls no subdissector if the tunnel's target port is the proxy's port",
    ),
    "HTTP CONNECT, late by 3": Scenario(
        fixed(100), transforms=(reorder(3),), preamble=http_connect, endpoints=server_at(3128)
    ),
    "SOCKS 5, late by 3": Scenario(fixed(100), transforms=(reorder(3),), preamble=socks, endpoints=server_at(1080)),
    "PROXY 1, late by 3": Scenario(fixed(100), transforms=(reorder(3),), preamble=proxy_v1),
    "PROXY 2, late by 3": Scenario(fixed(100), transforms=(reorder(3),), preamble=proxy_v2),
    "SOCKS 5": Scenario(preamble=socks, endpoints=server_at(1080)),
    "SOCKS 5, small segments": Scenario(fixed(100), preamble=socks, endpoints=server_at(1080)),
    "no reassembly": Scenario(
        options=("-o", "tcp.desegment_tcp_streams:FALSE"),
        limitation="only the first segment of each message is decoded",
    ),
    "midstream": Scenario(transforms=(midstream,), limitation=INCOMPLETE),
    "midstream, client on Kafka port": Scenario(
        transforms=(midstream,), endpoints=both_at(KAFKA_PORT, OTHER_PORT), limitation=INCOMPLETE
    ),
    "midstream, both on Kafka port": Scenario(
        transforms=(midstream,), endpoints=both_at(KAFKA_PORT, KAFKA_PORT), limitation=INCOMPLETE
    ),
    "midstream, another port": Scenario(
        transforms=(midstream,), endpoints=server_at(OTHER_PORT), limitation=INCOMPLETE
    ),
    "only requests": Scenario(transforms=(one_direction(True),), limitation=INCOMPLETE),
    "only responses": Scenario(transforms=(one_direction(False),), limitation=INCOMPLETE),
}
for _name, _proxy in (("PROXY 1", proxy_v1), ("PROXY 2", proxy_v2)):
    SCENARIOS |= {
        _name: Scenario(preamble=_proxy),
        f"{_name}, another port": Scenario(preamble=_proxy, endpoints=server_at(OTHER_PORT)),
        f"{_name}, with the request": Scenario(preamble=_proxy, coalesce_preamble=True, coalesced=True),
        f"{_name}, with the request, small segments": Scenario(
            fixed(20), preamble=_proxy, coalesce_preamble=True, coalesced=True
        ),
        f"{_name}, with the request, another port": Scenario(
            preamble=_proxy, coalesce_preamble=True, coalesced=True, endpoints=server_at(OTHER_PORT)
        ),
    }
for _snaplen in (96, 128, 256, 1500):
    SCENARIOS[f"snaplen {_snaplen}"] = Scenario(
        fixed(8948), encapsulation=Encapsulation(snaplen=_snaplen), limitation=INCOMPLETE
    )

for _tls, _version in (("TLS 1.2", ssl.TLSVersion.TLSv1_2), ("TLS 1.3", ssl.TLSVersion.TLSv1_3)):

    def _tls_settings(_version: ssl.TLSVersion = _version, **settings) -> dict:
        return {"version": _version, **settings}

    for _size in (100, 1400, 9000, 16384):
        SCENARIOS[f"{_tls}, records of {_size}"] = Scenario(tls=_tls_settings(record=fixed(_size)))
    SCENARIOS |= {
        f"{_tls}, records of any size": Scenario(
            ANY_SIZE, tls=_tls_settings(record=any_of(20, 100, 500, 1448, 5000, 16384))
        ),
        f"{_tls}, coalesced": Scenario(fixed(60000), coalesced=True, tls=_tls_settings(record=fixed(1400))),
        f"{_tls}, coalesced, small segments": Scenario(
            fixed(100), coalesced=True, tls=_tls_settings(record=fixed(1400))
        ),
        f"{_tls}, coalesced, configured port": Scenario(
            fixed(60000),
            coalesced=True,
            tls=_tls_settings(record=fixed(1400)),
            endpoints=server_at(9093),
            options=("-d", "tls.port==9093,kafka", "-d", "tcp.port==9093,tls"),
        ),
        f"{_tls}, long ClientHello": Scenario(tls=_tls_settings(hello=1400)),
        f"{_tls}, long ClientHello, another port": Scenario(
            tls=_tls_settings(hello=1400), endpoints=server_at(OTHER_PORT)
        ),
        f"{_tls}, session resumption": Scenario(tls=_tls_settings(resume=True)),
        f"{_tls}, another port": Scenario(tls=_tls_settings(), endpoints=server_at(OTHER_PORT)),
        f"{_tls}, SOCKS 5": Scenario(tls=_tls_settings(), preamble=socks, endpoints=server_at(1080)),
        f"{_tls}, HTTP CONNECT": Scenario(tls=_tls_settings(), preamble=http_connect, endpoints=server_at(3128)),
        f"{_tls}, PROXY 1": Scenario(tls=_tls_settings(), preamble=proxy_v1),
        f"{_tls}, PROXY 1, long ClientHello": Scenario(tls=_tls_settings(hello=1400), preamble=proxy_v1),
        f"{_tls}, PROXY 2": Scenario(tls=_tls_settings(), preamble=proxy_v2),
        f"{_tls}, PROXY 2 with the ClientHello": Scenario(
            tls=_tls_settings(), preamble=proxy_v2, coalesce_preamble=True, coalesced=True
        ),
        f"{_tls}, PROXY 2 with a long ClientHello": Scenario(
            tls=_tls_settings(hello=1400), preamble=proxy_v2, coalesce_preamble=True, coalesced=True
        ),
        f"{_tls}, duplicate packets": Scenario(tls=_tls_settings(), encapsulation=Encapsulation(duplicate=True)),
        f"{_tls}, retransmitted": Scenario(fixed(536), tls=_tls_settings(), transforms=(retransmit(3),)),
        f"{_tls}, late, out-of-order reassembly": Scenario(
            fixed(100), tls=_tls_settings(record=fixed(1400)), transforms=(reorder(3),), options=OUT_OF_ORDER
        ),
        f"{_tls}, late": Scenario(fixed(536), tls=_tls_settings(record=fixed(1400)), transforms=(reorder(3),)),
        f"{_tls}, late, PROXY 2": Scenario(
            fixed(2000), tls=_tls_settings(), preamble=proxy_v2, transforms=(reorder(3),)
        ),
        f"{_tls}, repacketized": Scenario(fixed(536), tls=_tls_settings(), transforms=(repacketize,)),
        f"{_tls}, overlaps": Scenario(fixed(536), tls=_tls_settings(), transforms=(overlapping,)),
        f"{_tls}, keep-alives": Scenario(tls=_tls_settings(), transforms=(keep_alives(b"\0"),)),
    }
SCENARIOS["TLS 1.3, key update"] = Scenario(tls={"version": ssl.TLSVersion.TLSv1_3, "record": fixed(1400), "update": 3})
