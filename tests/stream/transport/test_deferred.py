# SPDX-License-Identifier: GPL-2.0-or-later
"""A connection is tracked only once it may be a broker's, and then gives the results that it would have given."""

import ssl
import struct
from collections.abc import Callable
from pathlib import Path

import pytest

from tests.common import bystanders, other_protocols
from tests.common.cases import case
from tests.common.pcap_writer import ACK, CLIENT, RST, SERVER, Capture, Connection
from tests.common.resolver import Resolver
from tests.common.resource_usage import USES_ASAN, measure_tshark
from tests.common.tables import pick, table, table_with_warnings
from tests.common.tls import Tls
from tests.common.traffic import Client, Traffic
from tests.common.translation import IP, add_broker_leg, read_packets
from tests.common.tshark import Tshark
from tests.common.work_counters import count_tcp_work
from tests.stream.heuristics.kafka_conversation import KAFKA

PORT = 7301  # No dissector has it, and brokers do not use it by convention.
OTHER_PORT = 7302
REVEALING_BROKER = "198.51.100.2"

Packets = list[tuple[int, bytes]]


@pytest.mark.parametrize("generate", [bystanders.syn_flood, bystanders.http_requests, bystanders.tls_requests])
@pytest.mark.parametrize("options", [(), ("-2", "-V"), ("-q", "-z", "kafka,findings")])
def test_other_traffic_is_not_tracked(scratch: Path, generate: Callable[[int], Capture], options: tuple) -> None:
    tracked, stored = count_tcp_work(generate(20).write(scratch / "other.pcap"), *options)
    assert tracked == 0
    assert stored >= 20


def test_other_traffic_beside_kafka(scratch: Path) -> None:
    pcap = bystanders.tls_requests(20)
    other_protocols.add_connection(pcap, KAFKA, 9092)
    other_protocols.add_connection(pcap, KAFKA, PORT)
    assert count_tcp_work(pcap.write(scratch / "both.pcap"))[0] == 2


@pytest.mark.skipif(USES_ASAN, reason="AddressSanitizer pads each allocation")
def test_memory_of_a_syn(tshark: Tshark, builtin: Tshark, scratch: Path) -> None:
    count = 40_000
    path = bystanders.syn_flood(count).write(scratch / "flood.pcap")

    def growth(program: Tshark) -> int:
        options = "-q", "-z", "io,phs"
        first = measure_tshark(program, path, "-c", "1", *options)
        return measure_tshark(program, path, *options).memory - first.memory

    assert (growth(tshark) - growth(builtin)) / count < 500


@pytest.mark.parametrize("options", [("--disable-protocol", "kafka"), ("-o", "kafka.use_builtin:TRUE")])
def test_nothing_is_tracked_without_kafka(scratch: Path, options: tuple[str, str]) -> None:
    pcap = bystanders.syn_flood(3)
    other_protocols.add_connection(pcap, KAFKA, 9092)
    path = pcap.write(scratch / "disabled.pcap")
    assert count_tcp_work(path) == (1, 3)
    assert count_tcp_work(path, *options) == (0, 0)


def keeps_storing(scratch: Path, opening: list[tuple[bool, bytes]]) -> bool:
    """Returns whether the segments that follow a connection's opening are stored."""
    pcap = Capture()
    other_protocols.add_connection(pcap, opening + [(True, b"more"), (False, b"more")] * 50, PORT)
    tracked, stored = count_tcp_work(pcap.write(scratch / "long.pcap"))
    assert tracked == 0
    return stored > 100


@pytest.mark.parametrize(
    ("opening", "may_be_kafka"),
    [
        ([(True, bystanders.REQUEST), (False, bystanders.RESPONSE)], False),
        ([(False, b"SSH-2.0-server\r\n"), (True, b"SSH-2.0-client\r\n")], False),
        ([(True, b"CONNECT broker:7400 HTTP/1.1\r\n\r\n"), (False, b"HTTP/1.1 200 OK\r\n\r\n")], True),
        ([(True, b"\5\1\0"), (False, b"\5\0")], True),
        ([(True, b"PROXY TCP4 10.0.0.7 10.0.0.2 40000 7400\r\n"), (False, b"ready")], True),
    ],
    ids=["http", "ssh", "http-tunnel", "socks", "proxy-header"],
)
def test_other_protocols_are_ignored(scratch: Path, opening: list[tuple[bool, bytes]], may_be_kafka: bool) -> None:
    assert keeps_storing(scratch, opening) == may_be_kafka


@pytest.mark.parametrize(
    ("protocols", "may_be_kafka"), [(["h2", "http/1.1"], False), (["http/1.1"], False), (["istio"], True), ([], True)]
)
def test_https_is_ignored(scratch: Path, protocols: list[str], may_be_kafka: bool) -> None:
    tls = Tls(scratch / "keys", ssl.TLSVersion.TLSv1_3)
    tls.client.set_alpn_protocols(protocols)
    send = tls.connection("shop.example")
    assert keeps_storing(scratch, send(True, bytes(100)) + send(False, bytes(100))) == may_be_kafka


@pytest.mark.parametrize("has_copies", [False, True])
def test_unread_tls_is_counted(scratch: Path, has_copies: bool) -> None:
    pcap = bystanders.tls_requests(7)
    if has_copies:
        pcap = add_broker_leg(pcap.frames, broker=True)
    (warning,) = table(pcap.write(scratch / "tls.pcap"), "warnings", check_stderr=False)
    assert pick(warning, "kind", "count", "port") == ("only-tls", 7, 443)


def test_failed_handshake_is_mentioned(scratch: Path) -> None:
    path = Capture(frames=move_brokers(read_packets(case("tls-unknown-ca")))).write(scratch / "failed.pcap")
    _, warnings = table_with_warnings(path, "errors")
    assert any(f"1 failed TLS handshake was not listed; if a port such as {PORT}" in line for line in warnings)


@pytest.mark.parametrize("host", ["10.0.1.2", "broker-2.example"])
def test_attempts_at_a_broker_that_is_named_later(scratch: Path, host: str) -> None:
    traffic = Traffic()
    client = Client(traffic)
    client.metadata({1: "10.0.1.1", 2: "broker-2.example"})  # DNS is read only for the names of brokers.
    Resolver(traffic).ask("broker-2.example", "10.0.1.2")
    for port in range(40000, 40010):
        attempt = Connection(traffic, port, PORT, client.address, "10.0.1.2", {CLIENT: port * 9973, SERVER: 0})
        attempt.send_syn()
        attempt.flags(SERVER, RST | ACK)
        traffic.wait(1000)
    assert count_tcp_work(traffic.write(scratch / "unnamed.pcap")) == (1, 20)
    client.metadata({1: "10.0.1.1", 2: host}, ports={2: PORT})
    path = traffic.write(scratch / "named.pcap")
    assert count_tcp_work(path) == (11, 20)
    findings = table(path, "findings")
    assert [pick(each, "kind", "broker", "count") for each in findings] == [("advertised-unreachable", 2, 10)]


def assert_same_as_configured(path: Path, name: str) -> list[dict]:
    """Returns a table, which must not depend on whether PORT is configured."""
    rows = table(path, name, check_stderr=False)
    assert rows == table(path, name, ["-o", f"kafka.tcp.ports:9092,{PORT}"])
    return rows


def test_reused_ports_are_replayed_in_order(scratch: Path) -> None:
    """The second connection is tracked first, because its first request is captured out of order."""
    pcap = Capture()
    refused = Connection(pcap, server_port=PORT)
    refused.send_syn()
    refused.flags(SERVER, RST | ACK)
    retry = Connection(pcap, server_port=PORT, first_seq={CLIENT: 2_000_000_000, SERVER: 900_000}).open()
    request = KAFKA[0][1]
    retry.segment(CLIENT, 18, request[18:])
    retry.segment(CLIENT, 0, request[:18])
    other_protocols.send_all(retry, KAFKA[1:])
    rows = assert_same_as_configured(pcap.write(scratch / "reused.pcap"), "connections")
    assert [row["bytes_sent"] for row in rows] == [0, sum(len(message) for is_request, message in KAFKA if is_request)]


def test_rejected_offer_of_http(scratch: Path) -> None:
    tls = Tls(scratch / "keys", ssl.TLSVersion.TLSv1_3)
    tls.client.set_alpn_protocols(["h2"])
    hello = tls.connection("broker.example")(True, bytes(100))[0]
    pcap = Capture()
    other_protocols.add_connection(pcap, [hello, (False, b"\x15\3\3\0\2\2\x78")], PORT, client_port=40000)
    other_protocols.add_connection(pcap, KAFKA, PORT)
    rows = assert_same_as_configured(pcap.write(scratch / "rejected.pcap"), "connections")
    assert "TLS_NO_APPLICATION_PROTOCOL" in rows[0].values()


@pytest.mark.parametrize("version", [ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3])
def test_kafka_client_that_offers_http(scratch: Path, version: ssl.TLSVersion) -> None:
    tls = Tls(scratch / "keys", version)
    tls.client.set_alpn_protocols(["h2", "http/1.1"])
    send = tls.connection("broker.example")
    encrypted = [piece for is_request, message in KAFKA for piece in send(is_request, message)]
    pcap = Capture()
    other_protocols.add_connection(pcap, encrypted, PORT)
    (row,) = table(pcap.write(scratch / "offer.pcap"), "connections", ["-o", f"tls.keylog_file:{scratch / 'keys'}"])
    assert row["client_id"] == "client"
    assert row["bytes_sent"] == sum(len(piece) for is_client, piece in encrypted if is_client)


def move_brokers(packets: Packets) -> Packets:
    """Replaces the conventional ports of TCP over IPv4 with PORT."""
    moved = []
    for time, data in packets:
        copy = bytearray(data)
        tcp = IP + (data[IP] & 15) * 4
        is_tcp = data[12:14] == b"\x08\0" and data[IP + 9] == 6
        for offset in (tcp, tcp + 2) if is_tcp else ():
            (port,) = struct.unpack_from(">H", data, offset)
            if port < 30000 and 9092 <= port % 10000 <= 9099:
                struct.pack_into(">H", copy, offset, PORT)
        moved.append((time, bytes(copy)))
    return moved


def between_exchanges(packets: Packets, first_port: int, last_port: int, snaplen: int) -> Capture:
    """Surrounds the packets with two Kafka connections to another host, each of which makes its port a broker's."""

    def exchange(time: int, port: int) -> Packets:
        pcap = Traffic(time_ns=time)
        connection = Connection(pcap, 50000, port, "198.51.100.1", REVEALING_BROKER, {CLIENT: port << 16, SERVER: port})
        other_protocols.send_all(connection.open(), KAFKA)
        return pcap.frames

    return Capture(snaplen, exchange(packets[0][0], first_port) + packets + exchange(packets[-1][0], last_port))


def swap_neighbors(packets: Packets) -> Packets:
    """Exchanges every seventh packet with the next one."""
    data = [each for _, each in packets]
    for index in range(4, len(data) - 1, 7):
        data[index], data[index + 1] = data[index + 1], data[index]
    return [(time, each) for (time, _), each in zip(packets, data, strict=True)]


IMPAIRMENTS: dict[str, Callable[[Packets], Packets]] = {
    "intact": lambda packets: packets,
    "truncated": lambda packets: packets,
    "reordered": swap_neighbors,
    "lossy": lambda packets: [each for index, each in enumerate(packets) if index % 11 != 10],
    "mid-stream": lambda packets: packets[len(packets) // 3 :],
    "translated": lambda packets: add_broker_leg(packets, broker=True).frames,
}


def assert_replay_is_exact(scratch: Path, source: Path, impairment: str) -> int:
    """Compares the results when the port is known first and last. Returns the segments that were replayed."""
    packets = IMPAIRMENTS[impairment](move_brokers(read_packets(source)))
    snaplen = 400 if impairment == "truncated" else 262144
    early = between_exchanges(packets, PORT, OTHER_PORT, snaplen).write(scratch / "early.pcap")
    late = between_exchanges(packets, OTHER_PORT, PORT, snaplen).write(scratch / "late.pcap")

    def connections(path: Path) -> list[dict]:
        rows = table(path, "connections", check_stderr=False)
        return [row for row in rows if REVEALING_BROKER not in str(row)]

    def findings(path: Path) -> list[tuple]:
        return [pick(row, "kind", "title", "observed") for row in table(path, "findings", check_stderr=False)]

    expected = connections(early)
    assert expected
    assert connections(late) == expected
    assert findings(late) == findings(early)
    return count_tcp_work(late)[1] - count_tcp_work(early)[1]


@pytest.mark.parametrize("impairment", IMPAIRMENTS)
@pytest.mark.parametrize("name", ["tls-without-keys", "drills/healthy-tls-rolling-restart"])
def test_replay_is_exact(scratch: Path, name: str, impairment: str) -> None:
    assert assert_replay_is_exact(scratch, case(name), impairment) > 10
