# SPDX-License-Identifier: GPL-2.0-or-later
"""Valid traffic without missing packets: real captures, and synthetic connections that are unusual but correct."""

import functools
import random
from dataclasses import dataclass
from itertools import pairwise

from tests.analyzer.impaired.packets import Packet, read
from tests.common import sasl
from tests.common.cases import CASES, case
from tests.common.manifest import capture
from tests.common.messages import (
    PRODUCE,
    api_versions_request,
    api_versions_response,
    compact,
    heartbeat_request,
    heartbeat_response,
    int16,
    int32,
    int64,
    metadata_request,
    metadata_response,
    produce_request,
    produce_response,
    request,
    response,
)
from tests.common.pcap_reader import segments
from tests.common.pcap_writer import ACK, CLIENT, FIN, SERVER, Capture, Connection
from tests.common.records import sample_batch
from tests.common.traffic import structs
from tests.common.tshark import scratch_dir

SAMPLES = """
    broker-0.8.2-newproducer-codecs broker-0.8.2-oldproducer-none broker-0.9-kafka-python broker-0.9-rust-kafka-crate
    broker-0.9-sasl-gssapi broker-0.10.2-kcat broker-0.10.2-sarama broker-0.10.2-sasl-v0-sarama
    broker-0.10.2-sasl-v0-scram broker-0.11.0-java-txn broker-2.3-java-zstd broker-3.9-java-none go-franz-4.4
    go-franz-4.4-tls13 go-kafkago-4.4 hard-7byte-segments hard-midstream-small hard-mss1448
    java-4.4-acks0-acks1-pipelined java-4.4-classic-two-members java-4.4-ipv6 java-4.4-kip848-two-members
    java-4.4-produce-fetch-lz4 java-4.4-produce-fetch-none java-4.4-sasl-gssapi java-4.4-sasl-oauthbearer
    java-4.4-sasl-plain java-4.4-sasl-reauth java-4.4-sasl-scram256 java-4.4-share-group java-4.4-transactions kcat-4.4
    kcat-4.4-acks0 node-kafkajs-4.4 python-confluent-4.4 python-kafka-python-4.4 raw-4.4-pipelined
    zkcluster-3.9-two-brokers
""".split()
TLS_CASES = ["delayed/80-ms-tls-1-2-at-client"]
TLS_PACKETS = 300


@dataclass(frozen=True)
class Original:
    packets: list[Packet]
    options: list[str]  # for tshark


def _exchange(tcp: Connection, *pairs: tuple[bytes, bytes]) -> None:
    """Sends all requests, and then all responses."""
    for question, _ in pairs:
        tcp.request(question)
    for _, answer in pairs:
        tcp.response(answer)


def _pair(number: int, correlation_id: int) -> tuple[bytes, bytes]:
    """Returns a request and its response. Consecutive numbers have different APIs."""
    if number % 3 == 0:
        return metadata_request(correlation_id, ["topic"]), metadata_response(correlation_id, ["topic"])
    if number % 3 == 1:
        batch = sample_batch(0, 1 + number)
        return produce_request(correlation_id, batch), produce_response(correlation_id, base_offset=100 * number)
    return heartbeat_request(correlation_id), heartbeat_response(correlation_id)


def _api_versions(tcp: Connection, correlation_id: int = 0) -> None:
    keys = [(0, 0, 99), (3, 0, 12), (12, 0, 4), (17, 0, 1), (18, 0, 4), (36, 0, 2)]
    _exchange(tcp, (api_versions_request(correlation_id), api_versions_response(correlation_id, keys=keys)))


def constant_id(tcp: Connection) -> None:
    _api_versions(tcp)
    for number in range(12):
        _exchange(tcp, _pair(number, 0))


def constant_id_pipelined(tcp: Connection) -> None:
    _api_versions(tcp)
    for start, end in pairwise([0, 2, 5, 6, 10, 12]):
        _exchange(tcp, *(_pair(number, 0) for number in range(start, end)))


def reauthentication(tcp: Connection) -> None:
    """Java takes the IDs of each authentication from the same reserved range, and asks for ApiVersions only once."""
    reserved = 2**31 - 8
    _api_versions(tcp, reserved)
    for number in range(4):
        first = reserved + (number == 0)
        sasl.handshake(tcp, "PLAIN", correlation_id=first)
        sasl.authenticate(tcp, sasl.PLAIN, correlation_id=first + 1, lifetime=15000)
        _exchange(tcp, _pair(number, number + 1))


def length_equals_id(tcp: Connection) -> None:
    """In each round, the length of the responses is the ID of a pending request. Segments end anywhere."""
    generator = random.Random(0)
    _api_versions(tcp)
    for number in (2, 1, 0, 2):
        length = len(_pair(number, 0)[1]) - 4
        pairs = [_pair(number, correlation_id) for correlation_id in range(length - 2, length + 2)]
        tcp.request(b"".join(question for question, _ in pairs))
        sizes = [length + 4 + generator.randint(1, 7), *(generator.randint(1, length + 12) for _ in range(8))]
        tcp.response(b"".join(answer for _, answer in pairs), [*sizes, 1448])


def newer_produce(tcp: Connection) -> None:
    """A future version has a field before acks, which reads as acks=0 in the known layout."""
    _api_versions(tcp)
    for number in range(1, 12, 2):
        topics = structs(bytes(range(16)) + structs(int32(0) + compact(sample_batch(0, 2))))
        body = compact(None) + int32(0) + int16(-1) + int32(30000) + topics + b"\0"
        result = int32(0) + int16(0) + int64(number) + int64(-1) + int64(0) + structs() + compact(None)
        answer = structs(bytes(range(16)) + structs(result)) + int32(0) + b"\0"
        _exchange(tcp, (request(PRODUCE, 20, number, body, tags=b"\0"), response(number, answer, b"\0")))
        _exchange(tcp, _pair(0, number + 1))


def vendor_api(tcp: Connection) -> None:
    """Some of the vendor's requests have a header that is split between segments."""
    _api_versions(tcp)
    for number, size in enumerate([1448, 6, 9, 13, 1448, 16]):
        tcp.request(request(10000 + number % 2, 0, 2 * number + 1, compact("link") + b"\0", tags=b"\0"), [size, 1448])
        tcp.response(response(2 * number + 1, int32(0) + int16(0) + b"\0", b"\0"))
        _exchange(tcp, _pair(number, 2 * number + 2))


SYNTHETIC = {
    script.__name__.replace("_", "-"): script
    for script in (constant_id, constant_id_pipelined, reauthentication, length_equals_id, newer_produce, vendor_api)
}
NAMES = [*SAMPLES, *TLS_CASES, *SYNTHETIC]


@functools.cache
def original(name: str) -> Original:
    if name in SYNTHETIC:
        tcp = Connection(Capture()).open()
        SYNTHETIC[name](tcp)
        for side in (CLIENT, SERVER):
            tcp.flags(side, FIN | ACK)
            tcp.skip(side, 1)  # A FIN takes a sequence number.
        return Original(read(tcp.capture.write(scratch_dir() / "original.pcap"), {tcp.server_port}), [])
    if name in TLS_CASES:
        port = next(segments(case(name))).target[1]
        options = ["-d", f"tls.port=={port},kafka", "-o", f"tls.keylog_file:{CASES / 'delayed' / 'keys.txt'}"]
        return Original(read(case(name), {port})[:TLS_PACKETS], options)
    sample = capture(name)
    return Original(read(sample.path, sample.ports), sample.options)
