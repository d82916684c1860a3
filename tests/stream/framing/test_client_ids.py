# SPDX-License-Identifier: GPL-2.0-or-later
"""Brokers accept any client ID, so it need not be short or printable at a known message boundary."""

from pathlib import Path

import pytest

from tests.common.messages import (
    array,
    compact,
    framed,
    int16,
    metadata_request,
    metadata_response,
    request,
    response,
    string,
)
from tests.common.pcap_writer import CLIENT, Capture, Connection
from tests.common.sasl import HANDSHAKE, PLAIN, send_raw_tokens
from tests.common.tshark import Tshark

CLIENT_IDS = pytest.mark.parametrize(
    "client_id",
    ["a\nb", "a\tb", "\x1b[31m", "x" * 600, "x" * 32767],
    ids=["newline", "tab", "escape", "long", "longest"],
)


def request_keys(tshark: Tshark, scratch: Path, capture: Capture) -> list[str]:
    rows = tshark.fields(capture.write(scratch / "ids.pcap"), ["kafka.request_key", "kafka.client_id"])
    return [key for row in rows if row["kafka.client_id"] for key in row["kafka.request_key"]]


@CLIENT_IDS
@pytest.mark.parametrize("segment_size", [1400, 20])
def test_stream_start(tshark: Tshark, scratch: Path, client_id: str, segment_size: int) -> None:
    connection = Connection(Capture()).open()
    for number in 1, 2:
        connection.send(CLIENT, metadata_request(number, ["orders"], client_id), segment_size)
        connection.response(metadata_response(number, ["orders"]))
    assert request_keys(tshark, scratch, connection.capture) == ["3", "3"]


@CLIENT_IDS
def test_after_raw_tokens_and_in_an_envelope(tshark: Tshark, scratch: Path, client_id: str) -> None:
    connection = Connection(Capture()).open()
    connection.request(request(HANDSHAKE, 0, 1, string("PLAIN"), client_id))
    connection.response(response(1, int16(0) + array([string("PLAIN")])))
    send_raw_tokens(connection, PLAIN, b"")
    body = compact(metadata_request(1, [], client_id)[4:]) + compact(None) + compact(bytes(4)) + b"\0"
    connection.request(request(58, 0, 2, body, client_id, tags=b"\0"))
    assert request_keys(tshark, scratch, connection.capture) == ["17", "58", "3"]


def test_postgresql_is_not_kafka(tshark: Tshark, scratch: Path) -> None:
    """Its startup message reads as the header of a Metadata request with a binary client ID."""
    startup = b"\0\3\0\0user\0alice\0application_name\0" + b"x" * 100 + b"\0\0"
    connection = Connection(Capture()).open()
    connection.request(framed(startup))
    assert not tshark.read(connection.capture.write(scratch / "other.pcap"), ["-Y", "kafka"]).text
