# SPDX-License-Identifier: GPL-2.0-or-later
"""Values that resemble Kafka messages, which random markers never do, and proxies with credentials."""

import re
from collections.abc import Callable

import pytest

from tests.common.messages import (
    framed,
    int16,
    int32,
    int64,
    metadata_request,
    metadata_response,
    produce_request,
    produce_response,
    string,
)
from tests.common.pcap_writer import CLIENT, Capture, Connection
from tests.common.records import Batch, LegacyRecord, Record
from tests.common.tshark import Tshark, scratch_dir
from tests.kafka_pcap.redact.running import redact
from tests.view.masking.scenarios import TOKEN_DELIVERIES, UNIT, tokens_as_client_id

pytestmark = pytest.mark.usefixtures("installed")

SECRET = b"SECRET-4111111111111111"
# Java's DataOutputStream writes the first two. Their small IDs equal correlation IDs.
VALUES: list[Callable[[int], bytes]] = [
    lambda number: int64(number) + string(SECRET) + int64(5),
    lambda number: framed(int64(number) + string(SECRET) + int16(1) + int32(1000) + int32(0)),
    lambda number: metadata_request(number, [SECRET.decode()]),
    lambda number: metadata_request(number, [SECRET.decode()]) * 2,
]
SEGMENT_SIZE = 1448


def topics(tshark: Tshark, capture: Capture) -> tuple[list[str], list[str], bytes]:
    """Returns the topic names in the original and in the redacted copy, and the bytes of the copy."""
    path = capture.write(scratch_dir() / "original.pcap")
    output, _ = redact(path)
    original, redacted = (
        [name for row in tshark.fields(each, ["kafka.topic_name"]) for name in row["kafka.topic_name"]]
        for each in (path, output)
    )
    return original, redacted, output.read_bytes()


@pytest.mark.slow
@pytest.mark.parametrize("has_start", [False, True], ids=["midstream", "loss"])
def test_a_value_is_not_taken_for_a_message(tshark: Tshark, has_start: bool) -> None:
    capture, port = Capture(), 30000
    for value in VALUES:
        batch = bytes(Batch([Record(i, None, value(i)) for i in range(80)]))
        legacy = b"".join(bytes(LegacyRecord(i, key=None, value=value(i))) for i in range(80))
        for records in batch, legacy:
            for lost in range(SEGMENT_SIZE, SEGMENT_SIZE + 90):
                connection = Connection(capture, port := port + 1)
                if has_start:
                    connection.open().skip(CLIENT, lost)
                connection.request(produce_request(50, records)[lost:])
                connection.response(produce_response(50))
                connection.request(metadata_request(100, ["after"]))
                connection.response(metadata_response(100, ["after"]))
    original, redacted, data = topics(tshark, capture)
    assert SECRET.decode() in original
    assert re.findall(rb"SECRET|1{8}", data) == []
    assert redacted.count("after") >= original.count("after") > 0


def test_a_value_does_not_end_a_truncated_message(tshark: Tshark) -> None:
    capture = Capture(snaplen=1000)
    for port, value in enumerate(VALUES, 30000):
        connection = Connection(capture, port)
        for number in range(100, 105):
            connection.request(
                produce_request(number, bytes(Batch([Record(i, None, value(i)) for i in range(80)]))), 9000
            )
            connection.response(produce_response(number))
    _, redacted, data = topics(tshark, capture)
    assert "topic" in redacted
    assert re.findall(rb"SECRET|1{8}", data) == []


def test_an_unanswered_request_after_the_end_of_another_remains(tshark: Tshark) -> None:
    connection = Connection(capture := Capture())
    connection.request(produce_request(1, bytes(Batch([Record(0, None, SECRET * 50)])))[-700:])
    connection.request(metadata_request(2, ["orders"]))
    original, redacted, _ = topics(tshark, capture)
    assert original == redacted == ["orders"]


def socks(user: bytes, password: bytes) -> list[bytes]:
    address = b"\0\1\x0a\0\0\3" + int16(9092)
    login = b"\1" + bytes([len(user)]) + user + bytes([len(password)]) + password
    return [b"\5\1\2", b"\5\2", login, b"\1\0", b"\5\1" + address, b"\5\0" + address]


HANDSHAKES = {
    "SOCKS": (1080, socks(b"a user", SECRET * 2 + "ä".encode())),
    "CONNECT with a retry": (
        3128,
        [
            b"CONNECT broker:9092 HTTP/1.1\r\nHost: broker\r\n\r\n",
            b"HTTP/1.1 407 Login required\r\nContent-Length: %d\r\n\r\n%s" % (len(SECRET), SECRET),
            b"CONNECT broker:9092 HTTP/1.1\r\nProxy-Authorization: Basic %s\r\n\r\n" % SECRET,
            b"HTTP/1.1 200 OK\r\n\r\n",
        ],
    ),
}


@pytest.mark.parametrize("name", HANDSHAKES)
def test_kafka_is_decoded_behind_a_proxy_with_a_login(tshark: Tshark, name: str) -> None:
    port, handshake = HANDSHAKES[name]
    connection = Connection(capture := Capture(), server_port=port).open()
    for index, data in enumerate([*handshake, metadata_request(1, ["orders"]), metadata_response(1, ["orders"])]):
        (connection.response if index % 2 else connection.request)(data)
    original, redacted, data = topics(tshark, capture)
    assert original == redacted == ["orders", "orders"]
    assert re.findall(rb"SECRET|1{8}|a user", data) == []


@pytest.mark.parametrize("delivery", TOKEN_DELIVERIES)
def test_token_as_client_id(delivery: str) -> None:
    output, _ = redact(tokens_as_client_id(delivery).write(scratch_dir() / "token.pcap"))
    assert UNIT.encode() not in output.read_bytes()
