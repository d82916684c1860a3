# SPDX-License-Identifier: GPL-2.0-or-later
"""Framing over TCP: split and coalesced PDUs, and retransmitted, overlapping, reordered and lost segments."""

from pathlib import Path

import pytest

from tests.common.dissection import Dissection, dissect, warnings_and_errors
from tests.common.marks import PASSES
from tests.common.messages import (
    heartbeat_request,
    heartbeat_response,
    int32,
    metadata_request,
    metadata_response,
    produce_request,
    produce_response,
)
from tests.common.pcap_writer import CLIENT, SERVER, Capture, Connection, split_payload
from tests.common.splitter import REQUEST, RESPONSE
from tests.common.tshark import Tshark

OUT_OF_ORDER = ("-o", "tcp.reassemble_out_of_order:TRUE")


def assert_clean(dissection: Dissection) -> None:
    assert (warnings_and_errors(dissection.experts), dissection.malformed) == ([], [])


@PASSES
def test_one_pdu_in_a_thousand_segments(tshark: Tshark, scratch: Path, passes: tuple[str, ...]) -> None:
    capture = Capture()
    connection = Connection(capture).open()
    topics = [f"topic-{number:04}" for number in range(1000)]
    request = metadata_request(1, topics)
    frames = connection.request(request, len(request) // 1000)
    response_frames = connection.response(metadata_response(1, topics[:3]))
    dissection = dissect(tshark, capture, scratch, passes)
    assert len(frames) >= 1000
    assert dissection.headers == [(frames[-1], REQUEST, 3, 1), (response_frames[0], RESPONSE, 3, 1)]
    assert dissection.pdus[0].item.display_values("kafka.topic_name") == topics
    assert_clean(dissection)


@PASSES
def test_a_thousand_pdus_in_one_segment(tshark: Tshark, scratch: Path, passes: tuple[str, ...]) -> None:
    capture = Capture()
    connection = Connection(capture).open()
    ids = list(range(1, 1001))
    (frame,) = connection.request(b"".join(heartbeat_request(i) for i in ids), 65000)
    (response_frame,) = connection.response(b"".join(heartbeat_response(i) for i in ids), 65000)
    dissection = dissect(tshark, capture, scratch, passes)
    expected = [(frame, REQUEST, 12, i) for i in ids] + [(response_frame, RESPONSE, 12, i) for i in ids]
    assert dissection.headers == expected
    assert {pdu.number("kafka.request_frame") for pdu in dissection.pdus if pdu.direction == RESPONSE} == {frame}
    assert_clean(dissection)


@PASSES
@pytest.mark.parametrize("first", [1, 2, 3, 4, 5, 7, 9, 11, 12, 13, 14])
def test_split_in_length_or_header(tshark: Tshark, scratch: Path, first: int, passes: tuple[str, ...]) -> None:
    """A segment contains one complete PDU followed by the first few bytes of the next."""
    capture = Capture()
    connection = Connection(capture).open()
    complete = heartbeat_request(1)
    frames = connection.request(complete + heartbeat_request(2) + heartbeat_request(3), [len(complete) + first, 1448])
    response = heartbeat_response(1)
    rest = min(first, len(response) - 1)
    response_frames = connection.response(
        response + heartbeat_response(2) + heartbeat_response(3), [len(response) + rest, 1448]
    )
    dissection = dissect(tshark, capture, scratch, passes)
    assert dissection.headers == [
        (frames[0], REQUEST, 12, 1),
        (frames[1], REQUEST, 12, 2),
        (frames[1], REQUEST, 12, 3),
        (response_frames[0], RESPONSE, 12, 1),
        (response_frames[1], RESPONSE, 12, 2),
        (response_frames[1], RESPONSE, 12, 3),
    ]
    assert_clean(dissection)


@PASSES
@pytest.mark.parametrize(
    "name", ["\n", "\x00\x01", "x" * 5000, "", None], ids=["control", "binary", "long", "empty", "null"]
)
def test_unusual_client_ids(tshark: Tshark, scratch: Path, name: str | None, passes: tuple[str, ...]) -> None:
    """Any client ID is legal, so the request is accepted even if only a few bytes of the next one follow it."""
    splits = range(1, 16)
    capture = Capture()
    for first in splits:
        connection = Connection(capture, 40000 + first).open()
        unusual = metadata_request(2, ["a"], name)
        complete = metadata_request(1, ["a"]) + unusual
        connection.request(complete + metadata_request(3, ["topic"] * 30, None) + unusual, [len(complete) + first, 100])
    dissection = dissect(tshark, capture, scratch, passes)
    assert [pdu.correlation_id for pdu in dissection.pdus] == [1, 2, 3, 2] * len(splits)
    assert_clean(dissection)


@PASSES
@pytest.mark.parametrize("size", [1, 2, 3, 5, 7])
def test_tiny_segments(tshark: Tshark, scratch: Path, size: int, passes: tuple[str, ...]) -> None:
    capture = Capture()
    connection = Connection(capture).open()
    ends: list[int] = []
    for i in (1, 2, 3):
        ends.append(connection.request(metadata_request(i, ["a", "b"]), size)[-1])
        ends.append(connection.response(metadata_response(i, ["a", "b"]), size)[-1])
    dissection = dissect(tshark, capture, scratch, passes)
    assert [(pdu.frame, pdu.correlation_id) for pdu in dissection.pdus] == list(
        zip(ends, (1, 1, 2, 2, 3, 3), strict=True)
    )
    assert_clean(dissection)


@PASSES
@pytest.mark.parametrize("options", [(), OUT_OF_ORDER], ids=["default", "out-of-order"])
def test_retransmitted(tshark: Tshark, scratch: Path, options: tuple[str, ...], passes: tuple[str, ...]) -> None:
    """Every segment is sent twice, but each PDU is shown once."""
    capture = Capture()
    connection = Connection(capture).open()
    for i in range(1, 6):
        for side, message in ((CLIENT, metadata_request(i, ["t" * 50])), (SERVER, metadata_response(i, ["t" * 50]))):
            start = connection.sent[side]
            for number, segment in enumerate(split_payload(message, 40)):
                for _ in range(2):
                    connection.segment(side, start + number * 40, segment)
    dissection = dissect(tshark, capture, scratch, [*options, *passes])
    assert dissection.correlation_ids == [1, 1, 2, 2, 3, 3, 4, 4, 5, 5]
    assert [e for e in warnings_and_errors(dissection.experts) if e.name.startswith("kafka")] == []
    assert dissection.malformed == []


@PASSES
@pytest.mark.parametrize("options", [(), OUT_OF_ORDER], ids=["default", "out-of-order"])
def test_overlapping(tshark: Tshark, scratch: Path, options: tuple[str, ...], passes: tuple[str, ...]) -> None:
    """Each segment overlaps the previous one, as after repacketization.

    By default, the TCP dissector treats these segments as retransmissions and does not deliver them.
    """
    capture = Capture()
    connection = Connection(capture).open()
    stream = b"".join(metadata_request(i, ["topic-one", "topic-two"]) for i in range(1, 21))
    offset = 0
    while offset < len(stream):
        connection.segment(CLIENT, max(offset - 9, 0), stream[max(offset - 9, 0) : offset + 64])
        offset += 64
    dissection = dissect(tshark, capture, scratch, [*options, *passes])
    ids = [i for i in dissection.correlation_ids if i is not None]
    assert ids == list(range(1, 21)) if options else set(ids) <= set(range(1, 21))
    for pdu in dissection.pdus:
        assert pdu.item.display_values("kafka.topic_name") == ["topic-one", "topic-two"] or not options
    assert [e for e in warnings_and_errors(dissection.experts) if e.name.startswith("kafka")] == []


def capture_with_swapped_segments(every: int) -> tuple[Capture, list[int]]:
    """Returns a capture of multi-segment requests and their correlation IDs.

    One in `every` segments is swapped with its successor.
    """
    capture = Capture()
    connection = Connection(capture).open()
    ids = list(range(1, 41))
    stream = b"".join(metadata_request(i, ["t" * 90, f"topic-{i}"]) for i in ids)
    segments = [(number * 64, segment) for number, segment in enumerate(split_payload(stream, 64))]
    for number in range(every, len(segments) - 1, every):
        segments[number], segments[number + 1] = segments[number + 1], segments[number]
    for offset, segment in segments:
        connection.segment(CLIENT, offset, segment)
    return capture, ids


@PASSES
@pytest.mark.parametrize("every", [3, 5, 11])
@pytest.mark.parametrize("options", [(), OUT_OF_ORDER], ids=["default", "out-of-order"])
def test_reordered(
    tshark: Tshark, scratch: Path, every: int, options: tuple[str, ...], passes: tuple[str, ...]
) -> None:
    capture, ids = capture_with_swapped_segments(every)
    dissection = dissect(tshark, capture, scratch, [*options, *passes])
    assert sorted((pdu.correlation_id, pdu.item.display_values("kafka.topic_name")) for pdu in dissection.pdus) == [
        (i, ["t" * 90, f"topic-{i}"]) for i in ids
    ]
    assert [e for e in warnings_and_errors(dissection.experts) if e.name.startswith("kafka")] == []


BEFORE, LATE, AFTER = 4, 6, 7


def capture_with_late_segment(first: int, last: int) -> Capture:
    """Builds four requests in frames BEFORE, 5, LATE and AFTER. Bytes [first, last) of the second arrive late."""
    capture = Capture()
    connection = Connection(capture).open()
    one, two, three, four = (metadata_request(i, ["t" * 50, f"topic-{i}"]) for i in (1, 2, 3, 4))
    stream = one + two + three + four
    gap_start, gap_end, rest = len(one) + first, len(one) + last, len(one + two) + 10
    assert connection.segment(CLIENT, 0, stream[:gap_start]) == BEFORE
    connection.segment(CLIENT, gap_end, stream[gap_end:rest])
    assert connection.segment(CLIENT, gap_start, stream[gap_start:gap_end]) == LATE
    assert connection.segment(CLIENT, rest, stream[rest:]) == AFTER
    for i in (1, 2, 3, 4):
        connection.response(metadata_response(i, [f"topic-{i}"]))
    return capture


def requests(dissection: Dissection) -> dict[int | None, int]:
    """Maps correlation IDs to request frames, checking that no request is duplicated or marked as unanswered."""
    pdus = [pdu for pdu in dissection.pdus if pdu.direction == REQUEST]
    found = {pdu.correlation_id: pdu.frame for pdu in pdus}
    assert len(found) == len(pdus)
    assert [pdu for pdu in pdus if pdu.item.first("kafka.no_response")] == []
    assert dissection.malformed == []
    return found


def request_frames(dissection: Dissection) -> list[int | None]:
    return [pdu.number("kafka.request_frame") for pdu in dissection.pdus if pdu.direction == RESPONSE]


@PASSES
@pytest.mark.parametrize(("first", "last"), [(4, 60), (20, 40), (30, 31), (1, 40), (3, 70), (1, 87), (20, 90), (0, 40)])
def test_late_segment(tshark: Tshark, scratch: Path, first: int, last: int, passes: tuple[str, ...]) -> None:
    dissection = dissect(tshark, capture_with_late_segment(first, last), scratch, passes)
    assert requests(dissection) == {1: BEFORE, 2: LATE, 3: AFTER, 4: AFTER}
    assert request_frames(dissection) == [BEFORE, LATE, AFTER, AFTER]
    assert [pdu.item.display_values("kafka.topic_name")[1] for pdu in dissection.pdus[:4]] == [
        f"topic-{i}" for i in (1, 2, 3, 4)
    ]
    assert warnings_and_errors(dissection.kafka_experts) == []


@PASSES
def test_lost_segment_between_pdus(tshark: Tshark, scratch: Path, passes: tuple[str, ...]) -> None:
    """The lost segment contained exactly one PDU."""
    capture = Capture()
    connection = Connection(capture).open()
    connection.request(metadata_request(1, ["a"]))
    connection.skip(CLIENT, len(metadata_request(2, ["b"])))
    for i in (3, 4, 5):
        connection.request(metadata_request(i, ["c"]))
    dissection = dissect(tshark, capture, scratch, passes)
    assert dissection.correlation_ids == [1, 3, 4, 5]
    assert dissection.malformed == []


@PASSES
def test_lost_segment_inside_pdu(tshark: Tshark, scratch: Path, passes: tuple[str, ...]) -> None:
    """The PDU with the gap is incomplete, but the following PDUs are decoded."""
    capture = Capture()
    connection = Connection(capture).open()
    connection.request(metadata_request(1, ["a"]))
    long = metadata_request(2, ["x" * 100, "y" * 100, "z" * 100])
    connection.segment(CLIENT, connection.sent[CLIENT], long[:100])
    connection.skip(CLIENT, 100)
    connection.segment(CLIENT, connection.sent[CLIENT], long[200:])
    for i in range(3, 12):
        connection.request(metadata_request(i, ["c" * 60, f"d{i}"]))
    dissection = dissect(tshark, capture, scratch, passes)
    ids = [i for i in dissection.correlation_ids if i != 2]
    assert ids[0] == 1
    assert ids[1:] == list(range(12 - len(ids[1:]), 12)), "no PDU may be missed after resynchronization"
    assert len(ids) >= 7
    for pdu in dissection.pdus:
        if pdu.correlation_id not in (1, 2):
            assert pdu.item.display_values("kafka.topic_name") == ["c" * 60, f"d{pdu.correlation_id}"]
    assert dissection.malformed == []


def test_lost_segment_inside_response(tshark: Tshark, scratch: Path) -> None:
    """A partial response is paired with its request even though it is never completed."""
    capture = Capture()
    connection = Connection(capture).open()
    (request_frame,) = connection.request(metadata_request(1, ["a"]))
    response = metadata_response(1, ["t" * 100] * 10)
    (response_frame,) = connection.response(response[:100])
    connection.skip(SERVER, 100)
    connection.response(response[200:], 100)
    for i in (2, 3):
        connection.request(heartbeat_request(i))
        connection.response(heartbeat_response(i))
    dissection = dissect(tshark, capture, scratch, ["-2"])
    assert dissection.correlation_ids == [1, 2, 2, 3, 3]
    assert (dissection.pdus[0].frame, dissection.pdus[0].number("kafka.response_frame")) == (
        request_frame,
        response_frame,
    )
    assert dissection.pdus[0].item.first("kafka.no_response") is None


@PASSES
def test_midstream_start(tshark: Tshark, scratch: Path, passes: tuple[str, ...]) -> None:
    """There is no SYN, and the first segment starts inside a PDU."""
    capture = Capture()
    connection = Connection(capture)
    first = metadata_request(1, ["a" * 200])
    connection.request(first[90:] + metadata_request(2, ["b"]))
    for i in (3, 4, 5):
        connection.request(metadata_request(i, [f"c{i}"]))
        connection.response(metadata_response(i, [f"c{i}"]))
    dissection = dissect(tshark, capture, scratch, passes)
    ids = [pdu.correlation_id for pdu in dissection.pdus if pdu.direction == REQUEST]
    assert ids in ([2, 3, 4, 5], [3, 4, 5])
    assert [pdu.correlation_id for pdu in dissection.pdus if pdu.direction == RESPONSE] == [3, 4, 5]
    assert dissection.malformed == []


def test_malformed_first_message(tshark: Tshark, scratch: Path) -> None:
    """A body that is too long or too short is shown even without a SYN, because its length matches the segment."""
    found = []
    for is_open in (True, False):
        capture = Capture()
        for delta in (-3, -1, 1, 4, 30):
            connection = Connection(capture, client_port=50100 + delta)
            if is_open:
                connection.open()
            for side, message in ((CLIENT, metadata_request(1, ["a"])), (SERVER, metadata_response(1, ["a"]))):
                body = message[4:delta] if delta < 0 else message[4:] + bytes(delta)
                connection.send(side, int32(len(body)) + body)
        pdus = dissect(tshark, capture, scratch, []).pdus
        found.append([(pdu.direction, pdu.correlation_id, pdu.item.display_values("kafka.topic_name")) for pdu in pdus])
    assert found[1] == found[0]
    assert len(found[0]) == 10


@PASSES
def test_without_desegmentation(tshark: Tshark, scratch: Path, passes: tuple[str, ...]) -> None:
    """With tcp.desegment_tcp_streams off, each PDU is shown in its first segment."""
    capture = Capture()
    connection = Connection(capture).open()
    frames = []
    for i in (1, 2, 3):
        frames.append(connection.request(metadata_request(i, ["a" * 150, "b" * 150]), 100)[0])
        frames.append(connection.response(metadata_response(i, ["a" * 20]), 1448)[0])
    dissection = dissect(tshark, capture, scratch, ["-o", "tcp.desegment_tcp_streams:FALSE", *passes])
    assert [(pdu.frame, pdu.correlation_id) for pdu in dissection.pdus] == list(
        zip(frames, (1, 1, 2, 2, 3, 3), strict=True)
    )
    for pdu in dissection.pdus:
        if pdu.direction == RESPONSE:
            assert pdu.item.display_values("kafka.topic_name") == ["a" * 20]


@PASSES
def test_large_produce_over_many_segments(tshark: Tshark, scratch: Path, passes: tuple[str, ...]) -> None:
    """300 kB of records span 1448-byte segments, and a small request follows in the last one."""
    capture = Capture()
    connection = Connection(capture).open()
    batch = bytes(300_000)
    frames = connection.request(produce_request(1, batch) + heartbeat_request(2))
    response_frames = connection.response(produce_response(1) + heartbeat_response(2))
    dissection = dissect(tshark, capture, scratch, passes)
    assert dissection.headers == [
        (frames[-1], REQUEST, 0, 1),
        (frames[-1], REQUEST, 12, 2),
        (response_frames[0], RESPONSE, 0, 1),
        (response_frames[0], RESPONSE, 12, 2),
    ]
    assert dissection.pdus[0].item.display_values("kafka.records_size") == ["300000"]


@PASSES
def test_sequence_numbers_wrap(tshark: Tshark, scratch: Path, passes: tuple[str, ...]) -> None:
    capture = Capture()
    connection = Connection(capture, first_seq={CLIENT: (1 << 32) - 300, SERVER: (1 << 32) - 100}).open()
    for i in range(1, 31):
        connection.request(metadata_request(i, ["topic"]), 13)
        connection.response(metadata_response(i, ["topic"]), 29)
    dissection = dissect(tshark, capture, scratch, passes)
    assert [pdu.correlation_id for pdu in dissection.pdus] == [i for i in range(1, 31) for _ in range(2)]
    assert_clean(dissection)


@PASSES
def test_keep_alive(tshark: Tshark, scratch: Path, passes: tuple[str, ...]) -> None:
    """A keep-alive carries a garbage byte at the last sequence number sent."""
    capture = Capture()
    connection = Connection(capture).open()
    connection.request(heartbeat_request(1))
    connection.response(heartbeat_response(1))
    connection.segment(CLIENT, connection.sent[CLIENT] - 1, b"\0")
    connection.request(heartbeat_request(2))
    connection.response(heartbeat_response(2))
    dissection = dissect(tshark, capture, scratch, passes)
    assert dissection.correlation_ids == [1, 1, 2, 2]
    assert dissection.malformed == []


@PASSES
def test_a_late_first_byte_without_a_handshake(tshark: Tshark, scratch: Path, passes: tuple[str, ...]) -> None:
    capture, request = Capture(), heartbeat_request(1)
    connection = Connection(capture)
    start = connection.sent[CLIENT]
    connection.skip(CLIENT, 1)
    connection.request(request[1:] + heartbeat_request(2))
    connection.response(heartbeat_response(2))
    connection.segment(CLIENT, start, request[:1])
    assert dissect(tshark, capture, scratch, passes).correlation_ids == [2, 2, 1]
