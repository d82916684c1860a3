# SPDX-License-Identifier: GPL-2.0-or-later
"""Values that resemble handshakes or batches, a gap that decryption could pass, ICMP errors, and the summary."""

import ssl
from pathlib import Path
from struct import pack

import pytest

from kafka_pcap.redact import proxies, tls
from kafka_pcap.redact.capture import Capture as Redaction
from tests.common.messages import metadata_request, metadata_response, produce_request, produce_response
from tests.common.pcap_writer import ACK, CLIENT, SERVER, SYN, Capture, Connection
from tests.common.records import Batch, Record
from tests.common.tls import Tls
from tests.common.tshark import Tshark, scratch_dir
from tests.kafka_pcap.redact.running import redact
from tests.stream.transport.packets import checksum, ethernet, ip4, ip6

pytestmark = pytest.mark.usefixtures("installed")

SECRET = b"SECRET-4111111111111111-"
CONNECT, ESTABLISHED = b"CONNECT %s:443 HTTP/1.1\r\n\r\n", b"HTTP/1.1 200 OK\r\n\r\n"
SOCKS_REPLY = b"\5\0\5\0\0\1" + bytes(6)
LOOKALIKES = [
    b"\5\0\5\0\0\3\xf0" + SECRET * 12,
    CONNECT % SECRET,
    b"PROXY TCP4 4111111111111111 1 1 1\r\n",
    proxies.PROXY_SIGNATURE + b"\x21\x21\0\x30" + SECRET * 2,
    b"\x16\3\1\x04\x3e\1\0\x04\x3a\3\3" + SECRET * 45,
    b"\x16\3\1\x04\x3e\1\0\x04\x3a\3\3" + bytes(33) + SECRET * 45,
    b"\x16\3\1\x04\x3e\2\0\x04\x3a\3\3" + bytes(33) + SECRET * 45,
]


def write(capture: Capture) -> Path:
    return capture.write(scratch_dir() / "original.pcap")


def read(capture: Capture) -> Redaction:
    redaction = Redaction()
    redaction.read(write(capture), lambda *_: None)
    return redaction


def test_a_value_is_not_taken_for_a_handshake() -> None:
    """The capture starts at the value. The other side starts with a response, or with the same value, or another."""
    capture, port = Capture(), 30000
    for value in LOOKALIKES:
        for answer in produce_response(1), value, ESTABLISHED if value[0] == 5 else SOCKS_REPLY:
            if answer[0] != 5 or value[0] != 5:
                connection = Connection(capture, port := port + 1)
                connection.request(value)
                connection.response(answer)
    assert b"11111111" not in redact(write(capture))[0].read_bytes()


@pytest.mark.parametrize("talk", [(CONNECT % b"broker", ESTABLISHED), (b"\5\1\0\5\1\0\3\6broker\0\1", SOCKS_REPLY)])
def test_an_answered_proxy_request_remains_without_the_syn(talk: tuple[bytes, bytes]) -> None:
    connection = Connection(capture := Capture())
    connection.request(talk[0])
    connection.response(talk[1])
    proxies.redact(connection := read(capture).connections.all[0])
    assert b"broker" in connection.flows[0].stream.redacted(0, len(talk[0]))
    assert [flow.stream.start for flow in connection.flows] == [len(data) for data in talk]


def test_an_answered_hello_remains_without_the_syn(scratch: Path) -> None:
    connection = Connection(capture := Capture())
    talk = Tls(scratch / "keys").connection()(True, metadata_request(1, []))
    for is_client, data in talk:
        connection.send(CLIENT if is_client else SERVER, data)
    sessions = tls.Sessions(b"")
    sessions.decrypt(connection := read(capture).connections.all[0])
    for flow, (_, hello) in zip(connection.flows, talk, strict=False):
        assert tls.keep_framing(flow.stream, sessions.all[connection])
        assert flow.stream.redacted(0, len(hello)) == hello


def test_decryption_stops_at_a_gap_that_ends_with_a_key_update(scratch: Path) -> None:
    """Otherwise the value after the gap would complete the topic name before it."""
    send = Tls(scratch / "keys", ssl.TLSVersion.TLSv1_3, update=3).connection()
    connection = Connection(capture := Capture(), server_port=9093).open()
    start = metadata_request(1, ["t" * 200])[:-200]
    for is_client, data in send(True, start):
        connection.send(CLIENT if is_client else SERVER, data)
    ((_, lost),), ((_, data),) = send(True, b"t" * 200), send(True, SECRET * 20)
    key_update_size = 5 + int.from_bytes(data[3:5])
    assert key_update_size < len(data)
    connection.skip(CLIENT, len(lost) + key_update_size)
    connection.request(data[key_update_size:])
    sessions = tls.Sessions((scratch / "keys").read_bytes())
    sessions.decrypt(connection := read(capture).connections.all[0])
    client = sessions.all[connection].sides[0]
    assert (client.plain.original(0, 1000), client.is_complete) == (start, False)


def test_a_batch_in_a_value_loses_its_header_names() -> None:
    """The length of the outer batch is too short, or ends exactly at the value."""
    value = bytes(Batch([Record(0, None, b"v", [(SECRET, b"v")])])) * 2
    outer = [Record(0, None, value)]
    connection = Connection(capture := Capture()).open()
    for number, length in enumerate([60, bytes(Batch(outer)).index(value) - 12]):
        before = bytes(Batch([Record(0, None, b"v", [(b"trace-id", b"v")])]))
        connection.request(produce_request(number, before + bytes(Batch(outer, length=length))))
        connection.response(produce_response(number))
    data = redact(write(capture))[0].read_bytes()
    assert (data.count(b"SECRET"), data.count(b"trace-id")) == (0, 2)


def icmp_error(version: int, kind: int, code: int, flags: int, tcp_size: int) -> bytes:
    ip, client, broker = ip4 if version == 4 else ip6, bytes((10, 0, 0, 1)), bytes((10, 0, 0, 2))
    options = b"\2\4\5\xb4\xfd\x1c\0\0" + SECRET  # The MSS, and an unknown one.
    tcp = pack("!HHIIBBHHH", 50000, 9092, 1000, 7000, 0xD0, flags, 512, 0x4111, 0) + options + SECRET * 10
    quote = ip(client, broker, 6, tcp)[: -len(tcp)] + tcp[:tcp_size]
    message = pack("!BBHI", kind, code, 0, 1280) + quote
    pseudo_header = b"" if version == 4 else ip(broker, client, 58, b"")[8:] + pack("!II", len(message), 58)
    message = message[:2] + checksum(pseudo_header + message).to_bytes(2) + message[4:]
    return ethernet(ip(broker, client, 1 if version == 4 else 58, message)) + SECRET


def test_icmp_errors_keep_all_but_the_quoted_payload(tshark: Tshark) -> None:
    capture = Capture()
    for error in (4, 3, 13, SYN), (4, 3, 4, ACK), (6, 1, 1, SYN), (6, 2, 0, ACK):
        for tcp_size in 8, 24, 52, 201:
            capture.add(icmp_error(*error, tcp_size))
    path = write(capture)
    output, _ = redact(path)
    fields = [f"{icmp}.{name}" for icmp in ("icmp", "icmpv6") for name in ("type", "code", "mtu", "checksum.status")]
    fields += ["ip.addr", "ip.len", "ipv6.addr", "ipv6.plen", "tcp.port", "tcp.seq", "tcp.seq_raw", "tcp.ack_raw"]
    fields += ["tcp.flags", "tcp.hdr_len", "tcp.options.mss_val"]
    original, redacted = (tshark.fields(each, fields) for each in (path, output))
    assert redacted == original
    assert all(row["icmp.checksum.status"] + row["icmpv6.checksum.status"] == ["1"] for row in redacted)
    assert (redacted[-1]["icmpv6.mtu"], redacted[-1]["tcp.ack_raw"]) == (["1280"], ["7000"])
    assert not any(text in output.read_bytes() for text in (b"SECRET", b"1111", b"\x41\x11"))


def test_the_summary_advises_only_on_unknown_ports_and_counts_what_remains() -> None:
    capture = Capture()
    for port in 9092, 19092, 8080:
        Connection(capture, 40000, port).request(SECRET)
    connection = Connection(capture, server_port=19092).open()
    connection.request(produce_request(1, bytes(Batch([Record(i) for i in range(3)]))))
    connection.response(produce_response(1))
    connection.request(metadata_request(2, []))
    connection.response(metadata_response(2, []))
    Connection(capture).request(SECRET + metadata_request(1, ["in a value"]) * 3 + SECRET)
    lines = [line.removeprefix("kafka-pcap: ") for line in redact(write(capture))[1].splitlines()]
    counts = "2 of 5 requests, 2 of 2 responses, 3 of 3 produced records"
    assert "3 connections to ports 9092, 19092: overwritten, because no whole Kafka message was found" in lines
    assert [line.partition(":")[0] for line in lines if "--ports" in line] == ["1 connection to port 8080"]
    assert "could be part of a record" in lines[lines.index(f"the copy has {counts}") + 1]


@pytest.mark.parametrize(
    "option", [("--ports", "49092"), ("--ports=49090-49099", "--ports=1"), ("--pref", "kafka.tcp.ports:49090-49099")]
)
def test_the_summary_does_not_advise_a_port_that_was_given(option: tuple[str, str]) -> None:
    """The capture lacks the SYN, and the client has the lower port."""
    Connection(capture := Capture(), 40000, 49092).request(SECRET)
    text = redact(write(capture), *option)[1]
    assert "1 connection to port 49092: overwritten, because no whole Kafka message was found\n" in text
    assert "--ports" not in text


def test_the_summary_reports_no_loss_if_nothing_was_lost() -> None:
    """The capture starts at a value that resembles the start of a response."""
    connection = Connection(capture := Capture())
    connection.request(metadata_request(2, ["orders"]))
    connection.response(metadata_response(7, ["in a value"])[:-3])
    connection.skip(SERVER, 50)
    connection.response(metadata_response(2, ["orders"]))
    text = redact(write(capture))[1]
    assert "the copy has 1 of 1 requests, 1 of 1 responses\n" in text
    assert "overwritten" not in text


def test_the_summary_counts_a_lost_response() -> None:
    """After a gap, the response neither starts nor ends a segment."""
    connection = Connection(capture := Capture()).open()
    connection.request(metadata_request(1, ["orders"]))
    connection.skip(SERVER, 100)
    connection.response(SECRET + metadata_response(1, ["orders"]) + b"\0")
    assert "the copy has 1 of 1 requests, 0 of 1 responses\nkafka-pcap:   after a gap" in redact(write(capture))[1]
