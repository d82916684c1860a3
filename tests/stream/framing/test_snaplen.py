# SPDX-License-Identifier: GPL-2.0-or-later
"""A PDU truncated by the snapshot length is decoded as far as it was captured, and flagged as truncated."""

from pathlib import Path

import pytest

from tests.common.cases import case
from tests.common.dissection import dissect
from tests.common.expert_names import TRUNCATED
from tests.common.marks import PASSES
from tests.common.messages import heartbeat_request, heartbeat_response, metadata_request, metadata_response
from tests.common.pcap_writer import CLIENT, Capture, Connection
from tests.common.splitter import REQUEST, RESPONSE
from tests.common.tshark import Tshark

HEADERS = 14 + 20 + 20


@PASSES
@pytest.mark.parametrize("captured", [20, 31, 60, 100, 150])
def test_truncated_request(tshark: Tshark, scratch: Path, captured: int, passes: tuple[str, ...]) -> None:
    capture = Capture(snaplen=HEADERS + captured)
    connection = Connection(capture).open()
    topics = [f"topic-{number:02}" for number in range(20)]
    (truncated,) = connection.request(metadata_request(1, topics))
    (response_frame,) = connection.response(metadata_response(1, []))
    (after,) = connection.request(heartbeat_request(2))
    dissection = dissect(tshark, capture, scratch, passes)
    request = dissection.pdus[0]
    assert (request.frame, request.direction, request.api_key, request.correlation_id) == (truncated, REQUEST, 3, 1)
    # Each topic is 10 bytes. They follow a header of 4 + 8 + 8 bytes and a 4-byte count.
    complete_topics = max(0, (captured - 24) // 10)
    assert request.item.display_values("kafka.topic_name") == topics[:complete_topics]
    assert [e.frame for e in dissection.experts if e.name == TRUNCATED][:1] == [truncated]
    assert [e for e in dissection.experts if e.frame == truncated and e.severity == "error"] == []
    assert [pdu.correlation_id for pdu in dissection.pdus] == [1, 1, 2]
    assert (dissection.pdus[1].frame, dissection.pdus[1].number("kafka.request_frame")) == (response_frame, truncated)
    assert dissection.pdus[2].frame == after
    assert dissection.malformed == []


@PASSES
def test_truncated_multi_segment_pdu(tshark: Tshark, scratch: Path, passes: tuple[str, ...]) -> None:
    """Every segment is truncated, so the next PDU is located from the length prefix."""
    capture = Capture(snaplen=HEADERS + 100)
    connection = Connection(capture).open()
    for i in (1, 2, 3):
        connection.request(metadata_request(i, ["t" * 200] * 5), 400)
        connection.response(heartbeat_response(i))
    dissection = dissect(tshark, capture, scratch, passes)
    assert [pdu.correlation_id for pdu in dissection.pdus if pdu.direction == REQUEST] == [1, 2, 3]
    assert dissection.malformed == []


@PASSES
@pytest.mark.parametrize("truncated_before", [True, False], ids=["truncated-before", "first-truncation"])
def test_header_in_separate_segment(
    tshark: Tshark, scratch: Path, truncated_before: bool, passes: tuple[str, ...]
) -> None:
    """Brokers send a Fetch response's header separately, so it is captured in full while the records are truncated."""
    capture = Capture(snaplen=HEADERS + 100)
    connection = Connection(capture).open()
    if truncated_before:
        connection.request(metadata_request(1, []))
        connection.response(metadata_response(1, ["t" * 200]))
    (request_frame,) = connection.request(metadata_request(2, []))
    _header, rest, _tail = connection.response(metadata_response(2, ["first", "t" * 800]), [60, 700, 1448])
    (last,) = connection.request(heartbeat_request(3))
    (response_frame,) = connection.response(heartbeat_response(3))
    pdus = {
        (pdu.frame, pdu.direction): pdu
        for pdu in dissect(tshark, capture, scratch, passes).pdus
        if pdu.frame >= request_frame
    }
    assert list(pdus) == [
        (request_frame, REQUEST),
        (rest, RESPONSE),
        (last, REQUEST),
        (response_frame, RESPONSE),
    ]
    assert pdus[request_frame, REQUEST].number("kafka.response_frame") == (rest if passes else None)
    assert pdus[request_frame, REQUEST].item.first("kafka.no_response") is None
    assert pdus[rest, RESPONSE].number("kafka.request_frame") == request_frame
    assert pdus[rest, RESPONSE].item.display_values("kafka.topic_name") == ["first"]


@PASSES
def test_one_truncated_packet(tshark: Tshark, passes: tuple[str, ...]) -> None:
    """With receive offload, only some packets exceed the snapshot length. Later messages are still reassembled."""
    options = [*passes, "-Y", "kafka.message_value", "-Tfields", "-eframe.number"]
    assert tshark.read(case("framing/one-truncated-packet"), options).text.split() == ["10", "16"]


@PASSES
def test_late_start_of_a_message_that_ends_in_a_truncated_packet(
    tshark: Tshark, scratch: Path, passes: tuple[str, ...]
) -> None:
    """The packet is truncated inside the next header, so it has no message of its own."""
    capture = Capture(snaplen=HEADERS + 100)
    connection = Connection(capture).open()
    first, second = metadata_request(1, ["a" * 122]), metadata_request(2, ["b" * 200])
    connection.segment(CLIENT, 50, first[50:] + second)
    connection.segment(CLIENT, 0, first[:50])
    pdus = dissect(tshark, capture, scratch, passes).pdus
    assert [pdu.item.display_values("kafka.topic_name") for pdu in pdus] == [["a" * 122]]


def test_truncated_response_without_a_request(tshark: Tshark, scratch: Path) -> None:
    capture = Capture(snaplen=HEADERS + 100)
    connection = Connection(capture).open()
    connection.request(heartbeat_request(1))
    connection.response(heartbeat_response(1))
    connection.skip(CLIENT, 50)
    (frame,) = connection.response(metadata_response(2, ["t" * 200]))
    assert [e.frame for e in dissect(tshark, capture, scratch).experts if e.name == TRUNCATED] == [frame]
