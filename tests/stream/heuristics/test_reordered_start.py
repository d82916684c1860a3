# SPDX-License-Identifier: GPL-2.0-or-later
"""Segments that are reordered before their connection is recognized as Kafka."""

from dataclasses import dataclass
from itertools import accumulate, permutations
from pathlib import Path

import pytest

from tests.common.coverage import OUT_OF_ORDER, omissions
from tests.common.messages import heartbeat_request, heartbeat_response, produce_request, produce_response
from tests.common.pcap_writer import CLIENT, SERVER, Capture, Connection
from tests.common.records import Batch, Record
from tests.common.tshark import Tshark

OTHER_PORT = 39092
PROXY = b"PROXY TCP4 192.0.2.1 192.0.2.2 40001 9092\r\n"
SOCKS = (b"\5\1\0", b"\5\0", b"\5\1\0\1\x0a\0\0\2\x23\x84", b"\5\0\0\1\x0a\0\0\2\x23\x84")


def http_connect(port: int) -> tuple[bytes, ...]:
    return b"CONNECT broker:%d HTTP/1.1\r\n\r\n" % port, b"HTTP/1.1 200 OK\r\n\r\n"


def pieces(middle: bytes = b"middle") -> list[bytes]:
    """Returns a request in three segments, of which the second starts with `middle`."""
    request = produce_request(1, bytes(Batch([Record(0, None, b"v" * 600 + middle + b"v" * 900)])))
    start = request.index(middle)
    return [request[:start], request[start:-300], request[-300:]]


@dataclass
class Start:
    segments: list[bytes]
    server_port: int = 9092
    client_port: int = 50000
    handshake: tuple[bytes, ...] = ()  # with a proxy; the sides take turns

    def send(self, capture: Capture, order: tuple[int, ...], host: int = 1) -> Connection:
        connection = Connection(capture, self.client_port, self.server_port, f"10.1.0.{host}", f"10.2.0.{host}").open()
        for turn, data in enumerate(self.handshake):
            connection.send(SERVER if turn % 2 else CLIENT, data)
        offsets = list(accumulate(map(len, self.segments), initial=connection.sent[CLIENT]))
        for index in order:
            connection.segment(CLIENT, offsets[index], self.segments[index])
        connection.response(produce_response(1))
        connection.request(heartbeat_request(2))
        connection.response(heartbeat_response(2))
        return connection


STARTS = {
    "client on another protocol's port": Start(pieces(), client_port=44818),
    "HTTP tunnel": Start(pieces(), 3128, handshake=http_connect(9092)),
    "SOCKS tunnel": Start(pieces(), 1080, handshake=SOCKS),
    "another port": Start(pieces(), OTHER_PORT),
}
for _port in (9092, OTHER_PORT):
    STARTS |= {
        f"PROXY, {_port}": Start([PROXY, *pieces()], _port),
        f"PROXY with the request, {_port}": Start([PROXY + pieces()[0], *pieces()[1:]], _port),
        f"like TLS data, {_port}": Start(pieces(b"\x17\3\3\0\x20"), _port),
        f"like long TLS data, {_port}": Start(pieces(b"\x17\3\3\3\x90"), _port),
        f"like a TLS handshake, {_port}": Start(pieces(b"\x16\3\3\x20\0"), _port),
    }


def rows(tshark: Tshark, path: Path, options: tuple[str, ...], *fields: str) -> list[list[str]]:
    text = tshark.read(path, [*options, "-Tfields", *(f"-e{field}" for field in fields)]).text
    return [line.split("\t") for line in text.splitlines()]


@pytest.mark.parametrize("name", STARTS)
def test_every_order(tshark: Tshark, scratch: Path, name: str) -> None:
    start, capture = STARTS[name], Capture()
    expected = []
    for host, order in enumerate(permutations(range(len(start.segments))), 1):
        start.send(capture, order, host)
        expected += [[f"10.{side}.0.{host}", number] for number in "12" for side in "12"]
    path = capture.write(scratch / "start.pcap")
    for options in ((), ("-2",), OUT_OF_ORDER):
        shown = rows(tshark, path, (*options, "-Ykafka.correlation_id"), "ip.src", "kafka.correlation_id")
        assert shown == expected, options
        assert omissions(tshark, path, options) == {}


@pytest.mark.parametrize("name", ["another port", "like TLS data, 9092", f"like TLS data, {OTHER_PORT}"])
def test_early_segments_lead_to_their_message(tshark: Tshark, scratch: Path, name: str) -> None:
    path = STARTS[name].send(Capture(), (1, 2, 0)).capture.write(scratch / "start.pcap")
    shown = rows(tshark, path, ("-2",), "kafka.reassembled_in", "data.len", "tls.record.length")
    assert shown[3:5] == [["6", "", ""]] * 2


@pytest.mark.parametrize("name", ["HTTP tunnel", "SOCKS tunnel"])
def test_order_does_not_change_the_broker(tshark: Tshark, scratch: Path, name: str) -> None:
    brokers = []
    for order in ((0, 1, 2), (1, 2, 0)):
        path = STARTS[name].send(Capture(), order).capture.write(scratch / "start.pcap")
        table = tshark.read(path, ["-q", "-zkafka,latency"], check_stderr=False).text
        brokers.append([word for word in table.split() if word.endswith((":9092", f":{STARTS[name].server_port}"))])
    assert brokers[0] == brokers[1] != []


UNREAD = {
    "too far ahead": Start(pieces(b"m" * 64200), OTHER_PORT),
    "first segment too short": Start([pieces()[0][:6], pieces()[0][6:], b"".join(pieces()[1:])], OTHER_PORT),
    "tunnel to another port": Start(pieces(), 3128, handshake=http_connect(OTHER_PORT)),
}


@pytest.mark.parametrize("name", UNREAD)
def test_the_rest_is_counted_until_the_port_is_set(tshark: Tshark, scratch: Path, name: str) -> None:
    path = UNREAD[name].send(Capture(), (1, 2, 0)).capture.write(scratch / "start.pcap")
    assert omissions(tshark, path)["skipped"] >= sum(map(len, UNREAD[name].segments))
    assert "kafka.tcp.ports" in tshark.read(path, ["-q", "-zkafka,latency"], check_stderr=False).stderr
    assert omissions(tshark, path, ["-o", f"kafka.tcp.ports:{OTHER_PORT}"]) == {}


def test_another_protocol_keeps_its_connection(tshark: Tshark, scratch: Path) -> None:
    """Only a request at the start of the stream takes a connection away from TLS."""
    record = b"\x17\3\3\0\x20" + bytes(32)
    start = Start([record, heartbeat_request(1), record], OTHER_PORT)
    path = start.send(Capture(), (2, 1, 0)).capture.write(scratch / "start.pcap")
    for options in ((), ("-2",)):
        assert rows(tshark, path, (*options, "-Ykafka"), "frame.number") == []


def test_reordered_text_is_dissected_as_without_the_plugin(tshark: Tshark, scratch: Path) -> None:
    capture, line = Capture(), b"a line of some unknown text protocol\r\n"
    connection = Connection(capture, server_port=OTHER_PORT).open()
    start = connection.sent[CLIENT]
    for index in 0, 2, 1, 3:
        connection.segment(CLIENT, start + index * len(line), line)
    path = capture.write(scratch / "text.pcap")
    assert tshark.read(path, []).text == Tshark(plugin=False).read(path, []).text
