# SPDX-License-Identifier: GPL-2.0-or-later
"""Invalid length prefixes are flagged, do not stall reassembly, and do not hide later PDUs."""

from pathlib import Path

import pytest

from tests.common.dissection import dissect
from tests.common.expert_names import BAD_LENGTH, WRONG_LENGTH
from tests.common.marks import PASSES
from tests.common.messages import (
    heartbeat_request,
    heartbeat_response,
    int32,
    metadata_request,
    metadata_response,
    produce_request,
    produce_response,
    request,
    response,
)
from tests.common.pcap_writer import CLIENT, SERVER, Capture, Connection
from tests.common.tshark import Tshark

ETHERNET_IP_TCP = 14 + 20 + 20
DEFAULT_REQUEST_LIMIT, DEFAULT_RESPONSE_LIMIT = 104857600, 1 << 30


@PASSES
@pytest.mark.parametrize("length", [-1, -2, -(1 << 31), DEFAULT_REQUEST_LIMIT + 1, (1 << 31) - 1])
def test_bad_request_length(tshark: Tshark, scratch: Path, length: int, passes: tuple[str, ...]) -> None:
    capture = Capture()
    connection = Connection(capture).open()
    connection.request(heartbeat_request(1))
    connection.response(heartbeat_response(1))
    (bad,) = connection.request(int32(length) + b"\x00\x0c\x00\x00\x00\x00\x00\x02\x00\x06client" + bytes(20))
    for i in (3, 4):
        connection.request(metadata_request(i, [f"topic-{i}"]))
        connection.response(metadata_response(i, [f"topic-{i}"]))
    dissection = dissect(tshark, capture, scratch, passes)
    errors = [e for e in dissection.experts if e.name == BAD_LENGTH]
    assert [(e.frame, e.severity, e.pos, e.size) for e in errors] == [(bad, "error", ETHERNET_IP_TCP, 4)]
    assert str(length) in errors[0].message
    assert [pdu.correlation_id for pdu in dissection.pdus if pdu.frame != bad] == [1, 1, 3, 3, 4, 4]
    assert dissection.malformed == []


@PASSES
@pytest.mark.parametrize("length", [-1, -(1 << 31), DEFAULT_RESPONSE_LIMIT + 1])
def test_bad_response_length(tshark: Tshark, scratch: Path, length: int, passes: tuple[str, ...]) -> None:
    capture = Capture()
    connection = Connection(capture).open()
    for i in (1, 2):
        connection.request(heartbeat_request(i))
    connection.response(heartbeat_response(1))
    (bad,) = connection.response(int32(length) + int32(2) + bytes(30))
    for i in (3, 4):
        connection.request(metadata_request(i, [f"topic-{i}"]))
        connection.response(metadata_response(i, [f"topic-{i}"]))
    dissection = dissect(tshark, capture, scratch, passes)
    errors = [e for e in dissection.experts if e.name == BAD_LENGTH]
    assert [(e.frame, e.severity, e.pos, e.size) for e in errors] == [(bad, "error", ETHERNET_IP_TCP, 4)]
    assert [pdu.correlation_id for pdu in dissection.pdus if pdu.frame != bad] == [1, 2, 1, 3, 3, 4, 4]


def test_response_may_be_larger_than_a_request(tshark: Tshark, scratch: Path) -> None:
    """A 200 MiB response is legal, so its first segment must not be flagged."""
    capture = Capture()
    connection = Connection(capture).open()
    connection.request(metadata_request(1, ["a"]))
    connection.response(int32(200 << 20) + int32(1) + bytes(60))
    dissection = dissect(tshark, capture, scratch)
    assert [e for e in dissection.experts if e.name == BAD_LENGTH] == []


@pytest.mark.parametrize("side", [CLIENT, SERVER])
def test_limits_are_preferences(tshark: Tshark, scratch: Path, side: str) -> None:
    capture = Capture()
    connection = Connection(capture).open()
    topics = ["t" * 100] * 30
    connection.request(metadata_request(1, topics))
    connection.response(metadata_response(1, topics))
    name = "max_request_size" if side == CLIENT else "max_response_size"
    dissection = dissect(tshark, capture, scratch, ["-o", f"kafka.{name}:2000"])
    assert len([e for e in dissection.experts if e.name == BAD_LENGTH]) == 1
    other = "max_response_size" if side == CLIENT else "max_request_size"
    # With both limits raised, neither direction is flagged.
    dissection = dissect(tshark, capture, scratch, ["-o", f"kafka.{name}:200000", "-o", f"kafka.{other}:200000"])
    assert [e for e in dissection.experts if e.name == BAD_LENGTH] == []


@PASSES
@pytest.mark.parametrize("length", [(1 << 31) - 1, (1 << 31) - 5, (1 << 31) - 4])
def test_no_limits(tshark: Tshark, scratch: Path, length: int, passes: tuple[str, ...]) -> None:
    """With the limits and reassembly disabled, the largest lengths must not throw a Wireshark exception."""
    limits = [f"kafka.{name}:4294967295" for name in ("max_request_size", "max_response_size")]
    options = [word for limit in [*limits, "tcp.desegment_tcp_streams:FALSE"] for word in ("-o", limit)]
    capture = Capture()
    connection = Connection(capture).open()
    connection.request(heartbeat_request(1))
    connection.response(heartbeat_response(1))
    (request,) = connection.request(int32(length) + heartbeat_request(2)[4:])
    (response,) = connection.response(int32(length) + int32(2) + bytes(20))
    dissection = dissect(tshark, capture, scratch, [*passes, *options])
    assert {request, response} <= {pdu.frame for pdu in dissection.pdus}
    assert "Exception" not in tshark.read(dissection.path, [*passes, *options, "-V"]).text


@PASSES
def test_zero_length(tshark: Tshark, scratch: Path, passes: tuple[str, ...]) -> None:
    """A zero-length PDU, such as an empty SASL token, is shown and the next PDU is decoded."""
    capture = Capture()
    connection = Connection(capture).open()
    connection.request(heartbeat_request(1) + int32(0) + heartbeat_request(2))
    connection.response(heartbeat_response(1) + int32(0) + heartbeat_response(2))
    dissection = dissect(tshark, capture, scratch, passes)
    ids = [pdu.correlation_id for pdu in dissection.pdus if pdu.correlation_id is not None]
    assert ids == [1, 2, 1, 2]
    assert len(dissection.pdus) == 6
    empty = [pdu for pdu in dissection.pdus if pdu.correlation_id is None]
    assert [pdu.length for pdu in empty] == [0, 0]
    assert dissection.malformed == []


@PASSES
@pytest.mark.parametrize("length", [1, 2, 3, 5, 7])
def test_too_short_for_a_header(tshark: Tshark, scratch: Path, length: int, passes: tuple[str, ...]) -> None:
    capture = Capture()
    connection = Connection(capture).open()
    (frame,) = connection.request(heartbeat_request(1) + int32(length) + bytes(length) + heartbeat_request(2))
    dissection = dissect(tshark, capture, scratch, passes)
    assert [pdu.correlation_id for pdu in dissection.pdus if pdu.correlation_id] == [1, 2]
    assert [e.frame for e in dissection.experts if e.severity == "error" and e.name.startswith("kafka.")] == [frame]
    assert dissection.malformed == []


@PASSES
@pytest.mark.parametrize("per_segment", [1, 5])
def test_wrong_length_is_reported(tshark: Tshark, scratch: Path, per_segment: int, passes: tuple[str, ...]) -> None:
    """A plausible length that conflicts with its message or the next one is flagged, and no message is lost."""
    length_errors = {10: -1, 20: -6, 30: 1, 40: 50, 50: 3000, 60: 100_000, 70: 50_000_000}
    capture = Capture()
    connection = Connection(capture).open()
    for first in range(1, 80, per_segment):
        numbers = range(first, first + per_segment)
        for side in (CLIENT, SERVER):
            sent = b""
            for number in numbers:
                exchange = (
                    (produce_request(number, b""), produce_response(number))
                    if number % 4
                    else (metadata_request(number, ["orders"]), metadata_response(number, ["orders"]))
                )
                message = exchange[side == SERVER]
                sent += int32(len(message) - 4 + length_errors.get(number, 0)) + message[4:]
            connection.send(side, sent, 60000)
    dissection = dissect(tshark, capture, scratch, passes)
    assert sorted(pdu.correlation_id or 0 for pdu in dissection.pdus) == sorted([*range(1, first + per_segment)] * 2)
    experts = [(e.severity, e.size) for e in dissection.experts if e.name == WRONG_LENGTH]
    assert experts == [("error", 4)] * 2 * len(length_errors)
    assert [pdu.frame for pdu in dissection.pdus if pdu.item.first("kafka.continuation")] == []
    assert dissection.malformed == []


@PASSES
@pytest.mark.parametrize("opened", [True, False], ids=["from-start", "from-middle"])
def test_responses_without_body(tshark: Tshark, scratch: Path, opened: bool, passes: tuple[str, ...]) -> None:
    """A future API may have an empty response body."""
    capture = Capture()
    connection = Connection(capture)
    if opened:
        connection.open()
    for number in range(1, 10, 3):
        for unknown in (number, number + 1):
            connection.request(request(300, 0, unknown, b""))
            connection.response(response(unknown, b""))
        connection.request(heartbeat_request(number + 2))
        connection.response(heartbeat_response(number + 2))
    dissection = dissect(tshark, capture, scratch, passes)
    assert [pdu.correlation_id for pdu in dissection.pdus] == [number for number in range(1, 10) for _ in range(2)]
