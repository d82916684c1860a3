# SPDX-License-Identifier: GPL-2.0-or-later
"""Messages with a single defect: an expert info marks the offending bytes, and the next PDU is still decoded."""

import struct
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

import pytest

from tests.common import expert_names as names
from tests.common.dissection import Dissection, dissect
from tests.common.marks import PASSES
from tests.common.messages import (
    API_VERSIONS,
    METADATA,
    api_versions_request,
    api_versions_response,
    array,
    compact,
    compact_array,
    framed,
    heartbeat_request,
    heartbeat_response,
    int16,
    int32,
    int64,
    metadata_request,
    request,
    response,
    string,
    uvarint,
)
from tests.common.pcap_writer import CLIENT, SERVER, Capture, Connection
from tests.common.tshark import Tshark, experts, scratch_dir

HEADERS = 14 + 20 + 20  # Ethernet, IPv4, TCP
SEGMENT_SIZE = 60000  # large enough for any test message
BODY = 4 + 8 + 2 + len("client")  # body offset with request header v1
FLEXIBLE_BODY = BODY + 1
SHOW_SECRETS = ("-o", "kafka.show_passwords:TRUE")  # masked items would have no byte range


@dataclass(frozen=True)
class Case:
    """A malformed message, the expected expert info, and its byte range relative to the start of the PDU."""

    name: str
    message: bytes
    expert: str
    offset: int
    length: int
    before: bytes = b""  # the preceding request, if the message is a response
    severity: str = "error"

    @property
    def is_response(self) -> bool:
        return bool(self.before)


def shortened(message: bytes, by: int) -> bytes:
    """Removes the last `by` bytes and adjusts the length prefix."""
    return framed(message[4:-by])


def produce_3(records: bytes) -> bytes:
    """Builds a single-partition Produce v3 request. `records` must include its length prefix."""
    return request(0, 3, 2, string(None) + int16(1) + int32(9) + array([string("t") + array([int32(0) + records])]))


TWO_BILLION = int32(2_000_000_000)
ONE_TOPIC = metadata_request(2, ["topic"])
FLEXIBLE_METADATA = (METADATA, 9, 2)

REQUESTS = [
    Case("ends in a string", shortened(ONE_TOPIC, 2), names.BAD_STRING_LENGTH, BODY + 4, 2),
    Case("ends in a string's length", framed(ONE_TOPIC[4:-6]), names.SHORT, BODY + 4, 1),
    Case("ends before the body", framed(ONE_TOPIC[4:BODY]), names.SHORT, BODY, 0),
    Case("ends in a count", framed(ONE_TOPIC[4 : BODY + 3]), names.SHORT, BODY, 3),
    Case("ends in the client ID", framed(ONE_TOPIC[4 : BODY - 3]), names.BAD_STRING_LENGTH, 12, 2),
    Case(
        "count of two billion",
        request(METADATA, 1, 2, TWO_BILLION + string("topic")),
        names.BAD_ARRAY_LENGTH,
        BODY,
        4,
    ),
    Case(
        "negative count",
        request(METADATA, 1, 2, int32(-2) + string("topic")),
        names.BAD_ARRAY_LENGTH,
        BODY,
        4,
    ),
    Case(
        "negative string length",
        request(METADATA, 1, 2, array([int16(-7) + b"topic"])),
        names.BAD_STRING_LENGTH,
        BODY + 4,
        2,
    ),
    Case(
        "string longer than the message",
        request(METADATA, 1, 2, array([int16(32767) + b"topic"])),
        names.BAD_STRING_LENGTH,
        BODY + 4,
        2,
    ),
    Case(
        "string longer than Kafka allows",
        request(API_VERSIONS, 3, 2, compact("a" * 32768) + compact("1.0") + b"\0", tags=b"\0"),
        names.BAD_STRING_LENGTH,
        FLEXIBLE_BODY,
        3,
    ),
    Case(
        "null where none is allowed",
        request(METADATA, 1, 2, array([string(None)])),
        names.UNEXPECTED_NULL,
        BODY + 4,
        2,
        severity="warning",
    ),
    Case(
        "negative length of records",
        produce_3(int32(-5)),
        names.BAD_BYTES_LENGTH,
        BODY + 2 + 2 + 4 + 4 + 3 + 4 + 4,
        4,
    ),
    Case(
        "records longer than the message",
        produce_3(int32(99) + bytes(9)),
        names.BAD_BYTES_LENGTH,
        BODY + 2 + 2 + 4 + 4 + 3 + 4 + 4,
        4,
    ),
    Case(
        "negative length of bytes",
        request(14, 0, 2, string("g") + int32(1) + string("m") + array([string("m") + int32(-3)])),
        names.BAD_BYTES_LENGTH,
        BODY + 3 + 4 + 3 + 4 + 3,
        4,
    ),
    Case(
        "varint of ten bytes as a count",
        request(*FLEXIBLE_METADATA, b"\xff" * 9 + b"\x7f" + b"\1\1\1\0", tags=b"\0"),
        names.BAD_VARINT,
        FLEXIBLE_BODY,
        5,
    ),
    Case(
        "varint of ten bytes as a string length",
        request(*FLEXIBLE_METADATA, b"\2" + b"\xff" * 10 + b"\0\1\1\1\0", tags=b"\0"),
        names.BAD_VARINT,
        FLEXIBLE_BODY + 1,
        5,
    ),
    Case(
        "compact count of two billion",
        request(*FLEXIBLE_METADATA, uvarint(2_000_000_001) + compact("topic") + b"\0\1\1\1\0", tags=b"\0"),
        names.BAD_ARRAY_LENGTH,
        FLEXIBLE_BODY,
        5,
    ),
    Case(
        "boolean of 7",
        request(METADATA, 4, 2, array([string("topic")]) + b"\7"),
        names.BAD_BOOLEAN,
        BODY + 4 + 7,
        1,
        severity="warning",
    ),
    Case(
        "string that is not UTF-8",
        request(METADATA, 1, 2, array([string(b"to\xffpic")])),
        names.BAD_UTF8,
        BODY + 4,
        8,
        severity="warning",
    ),
    Case(
        "client ID that is not UTF-8",
        request(METADATA, 1, 2, array([string("topic")]), client_id=b"cli\xffnt"),
        names.BAD_UTF8,
        12,
        8,
        severity="warning",
    ),
    Case(
        "NUL in a string",
        request(METADATA, 1, 2, array([string(b"to\0pic")])),
        names.NUL_IN_STRING,
        BODY + 4,
        8,
        severity="note",
    ),
    Case(
        "trailing bytes",
        request(METADATA, 1, 2, array([string("topic")]) + b"\1\2\3"),
        names.TRAILING_BYTES,
        BODY + 4 + 7,
        3,
        severity="warning",
    ),
    Case(
        "tags out of order",
        request(*FLEXIBLE_METADATA, compact_array([]) + b"\1\0\0" + b"\2\5\1x\4\1y", tags=b"\0"),
        names.BAD_TAG_ORDER,
        FLEXIBLE_BODY + 1 + 3 + 1 + 3,
        1,
        severity="warning",
    ),
    Case(
        "tagged field longer than the message",
        request(*FLEXIBLE_METADATA, compact_array([]) + b"\1\0\0" + b"\1\5\x63x", tags=b"\0"),
        names.BAD_TAG_SIZE,
        FLEXIBLE_BODY + 1 + 3 + 2,
        1,
    ),
    Case(
        "two billion tags",
        request(*FLEXIBLE_METADATA, compact_array([]) + b"\1\0\0" + uvarint(2_000_000_000) + b"\5\1x", tags=b"\0"),
        names.BAD_ARRAY_LENGTH,
        FLEXIBLE_BODY + 1 + 3,
        5,
    ),
    Case("unknown API key", request(1234, 0, 2, b"whatever"), names.UNKNOWN_API_KEY, 4, 2, severity="warning"),
    Case("negative API key", request(-2, 0, 2, b"whatever"), names.UNKNOWN_API_KEY, 4, 2, severity="warning"),
    Case(
        "newer version than any known",
        request(METADATA, 19, 2, compact_array([]) + b"\1\0\0" + b"new", tags=b"\0"),
        names.UNSUPPORTED_VERSION,
        6,
        2,
        severity="note",
    ),
    Case(
        "negative version",
        request(METADATA, -1, 2, array([])),
        names.UNSUPPORTED_VERSION,
        6,
        2,
        severity="note",
    ),
    Case(
        "invalid presence byte",
        # StreamsGroupHeartbeat v0: group, member, epoch, endpoint epoch, instance ID, rack, timeout, topology
        request(
            88,
            0,
            2,
            compact("g") + compact("m") + int32(1) + int32(1) + b"\0\0" + int32(-1) + b"\5" + bytes(8),
            tags=b"\0",
        ),
        names.BAD_PRESENCE,
        FLEXIBLE_BODY + 2 + 2 + 4 + 4 + 2 + 4,
        1,
        severity="warning",
    ),
]

RESPONSES = [
    Case(
        "response ends early",
        framed(heartbeat_response(2)[4:-1]),
        names.SHORT,
        8,
        1,
        before=heartbeat_request(2),
    ),
    Case(
        "response with trailing bytes",
        response(2, int16(0) + b"\0\0\1"),
        names.TRAILING_BYTES,
        10,
        3,
        before=heartbeat_request(2),
        severity="warning",
    ),
    Case(
        "response with an unknown error code",
        heartbeat_response(2, 9999),
        names.ERROR_UNKNOWN,
        8,
        2,
        before=heartbeat_request(2),
        severity="warning",
    ),
    Case(
        "response with a non-retriable error",
        heartbeat_response(2, 30),
        names.error("GROUP_AUTHORIZATION_FAILED"),
        8,
        2,
        before=heartbeat_request(2),
        severity="warning",
    ),
    Case(
        "response with a retriable error",
        heartbeat_response(2, 15),
        names.error("COORDINATOR_NOT_AVAILABLE"),
        8,
        2,
        before=heartbeat_request(2),
        severity="note",
    ),
    Case(
        "v0 response to a newer ApiVersions",
        bytes.fromhex("0000001000000002002300000001001200000004"),
        names.OTHER_BODY_VERSION,
        8,
        12,
        before=api_versions_request(2, 4),
        severity="note",
    ),
    Case(
        "response without throttle time to ApiVersions 1",
        api_versions_response(2),
        names.OTHER_BODY_VERSION,
        8,
        12,
        before=api_versions_request(2, 1),
        severity="note",
    ),
]


def conversation(case: Case) -> tuple[Capture, int]:
    """Surrounds the malformed message with valid exchanges. Returns the capture and the message's frame number."""
    capture = Capture()
    connection = Connection(capture).open()
    connection.request(heartbeat_request(1))
    connection.response(heartbeat_response(1))
    if case.is_response:
        connection.request(case.before + heartbeat_request(3))
        (frame,) = connection.response(case.message + heartbeat_response(3), SEGMENT_SIZE)
    else:
        (frame,) = connection.request(case.message + heartbeat_request(3), SEGMENT_SIZE)
    connection.request(heartbeat_request(4))
    connection.response(heartbeat_response(4))
    return capture, frame


@PASSES
@pytest.mark.parametrize("case", REQUESTS + RESPONSES, ids=lambda case: case.name)
def test_bad_message(tshark: Tshark, scratch: Path, case: Case, passes: tuple[str, ...]) -> None:
    capture, frame = conversation(case)
    dissection = dissect(tshark, capture, scratch, (*SHOW_SECRETS, *passes))
    found = [e for e in dissection.experts if e.frame == frame and e.name == case.expert]
    locations = [(e.pos - HEADERS, e.size, e.severity) for e in found]
    assert (case.offset, case.length, case.severity) in locations, dissection.kafka_experts
    # An unknown version is flagged both on the version field and where the layout diverges.
    assert len(locations) == (2 if case.name == "newer version than any known" else 1)
    assert_next_pdu_decoded(dissection, frame)


@pytest.fixture(scope="module")
def all_cases(tshark: Tshark) -> tuple[Path, dict[str, set[int]]]:
    """Returns a capture with all cases, and the frames in which each expert info appears in a visible tree."""
    capture = Capture()
    for port, case in enumerate(REQUESTS + RESPONSES, start=40_000):
        connection = Connection(capture, client_port=port).open()
        connection.request(heartbeat_request(1))
        if case.is_response:
            connection.request(case.before)
            connection.response(case.message)
        else:
            connection.request(case.message)
    path = capture.write(scratch_dir() / "all.pcap")
    frames: dict[str, set[int]] = {}
    for packet in tshark.kafka(path):
        for expert in experts(packet):
            frames.setdefault(expert.name, set()).add(packet.number)
    return path, frames


def matching_frames(tshark: Tshark, path: Path, expression: str) -> set[int]:
    """Returns the matching frame numbers. Avoids `-T fields`, which forces a visible tree on Wireshark 4.0."""
    return {int(line.split()[0]) for line in tshark.read(path, ["-Y", expression]).text.splitlines()}


@pytest.mark.parametrize("expert", sorted({case.expert for case in REQUESTS + RESPONSES}))
def test_expert_filter_without_visible_tree(
    tshark: Tshark, all_cases: tuple[Path, dict[str, set[int]]], expert: str
) -> None:
    """An expert info filter matches even though it references none of the affected fields."""
    path, frames = all_cases
    assert frames[expert]
    assert matching_frames(tshark, path, expert) == frames[expert]


def test_expert_report_is_complete(tshark: Tshark, all_cases: tuple[Path, dict[str, set[int]]]) -> None:
    path, frames = all_cases
    assert matching_frames(tshark, path, "_ws.expert") >= set().union(*frames.values())
    report = tshark.read(path, ["-q", "-z", "expert"]).text
    assert "UTF-8" in report and "U+2400" in report


@pytest.fixture(scope="module")
def flooded_capture() -> Path:
    """A segment with thousands of requests that each trigger an expert info, between two valid exchanges."""
    capture = Capture()
    connection = Connection(capture).open()
    connection.request(heartbeat_request(1))
    connection.response(heartbeat_response(1))
    unknown_requests = (int16(999) + int16(0) + int32(number) + string("a") for number in range(10, 4310))
    connection.segment(CLIENT, connection.sent[CLIENT], b"".join(int32(len(pdu)) + pdu for pdu in unknown_requests))
    connection.request(heartbeat_request(2))
    connection.response(heartbeat_response(2))
    return capture.write(scratch_dir() / "many.pcap")


def test_expert_infos_per_packet_are_limited(tshark: Tshark, flooded_capture: Path) -> None:
    """Exceeding Wireshark's limit would print a warning to stderr, which fails the test."""
    report = tshark.read(flooded_capture, ["-q", "-z", "expert"]).text
    assert "Further expert infos for this packet omitted" in report
    (packet,) = (p for p in tshark.kafka(flooded_capture) if p.number == 6)
    found = [e.name for e in experts(packet)]
    assert 1000 < len(found) < 5000
    assert found.count("kafka.experts_omitted") == 1


@pytest.mark.parametrize("limit", [2000, 5000])
@PASSES
def test_items_per_packet_are_limited(
    tshark: Tshark, flooded_capture: Path, limit: int, passes: tuple[str, ...]
) -> None:
    packets = list(tshark.kafka(flooded_capture, ["-o", f"gui.max_tree_items:{limit}", *passes]))
    assert not any(packet.malformed for packet in packets)
    (packet,) = (p for p in packets if p.number == 6)
    assert 200 < sum(1 for proto in packet.protos for _ in proto.walk()) < limit
    assert [e.name for e in experts(packet)].count("kafka.items_omitted") == 1
    assert [p.number for p in packets][-2:] == [7, 8]


def assert_next_pdu_decoded(dissection: Dissection, frame: int) -> None:
    in_frame = [pdu for pdu in dissection.pdus if pdu.frame == frame]
    assert [pdu.correlation_id for pdu in in_frame] == [2, 3]
    assert in_frame[1].api_key == 12
    assert [s.correlation_id for s in dissection.pdus][-2:] == [4, 4]
    good = [s.frame for s in dissection.pdus if s.correlation_id in (1, 4)]
    assert [e for e in dissection.kafka_experts if e.frame in good] == []
    assert dissection.malformed == []


def dissect_messages(
    tshark: Tshark, scratch: Path, *sent: tuple[str, bytes], options: Sequence[str] = ()
) -> Dissection:
    capture = Capture()
    connection = Connection(capture).open()
    for side, message in sent:
        connection.send(side, message)
    return dissect(tshark, capture, scratch, options)


def test_unknown_api_body_is_shown_as_bytes(tshark: Tshark, scratch: Path) -> None:
    sent = (CLIENT, request(1234, 0, 2, b"whatever")), (SERVER, response(2, b"some body"))
    dissection = dissect_messages(tshark, scratch, *sent, options=SHOW_SECRETS)
    for pdu, start, size in zip(dissection.pdus, (BODY, 8), (8, 9), strict=True):
        assert pdu.correlation_id == 2
        (body,) = [i for i in pdu.item.children if i.name in ("kafka.body", "kafka.undecoded")]
        assert (body.pos - HEADERS, body.size) == (start, size)
    assert dissection.malformed == []


def test_newer_version_is_decoded_best_effort(tshark: Tshark, scratch: Path) -> None:
    """The newest known layout is used, and the remainder is shown as bytes without a warning."""
    body = compact_array([bytes(16) + compact("topic") + b"\0"]) + b"\1\0" + b"\0" + b"from the future"
    dissection = dissect_messages(tshark, scratch, (CLIENT, request(METADATA, 19, 2, body, tags=b"\0")))
    (pdu,) = dissection.pdus
    assert pdu.item.display_values("kafka.topic_name") == ["topic"]
    assert len(pdu.item.all("kafka.undecoded")) == 1
    assert {(e.name, e.severity) for e in dissection.kafka_experts} == {(names.UNSUPPORTED_VERSION, "note")}


def test_response_without_its_request(tshark: Tshark, scratch: Path) -> None:
    dissection = dissect_messages(
        tshark,
        scratch,
        (CLIENT, heartbeat_request(1)),
        (SERVER, heartbeat_response(1)),
        (SERVER, heartbeat_response(77)),
        (CLIENT, heartbeat_request(2)),
        (SERVER, heartbeat_response(2)),
    )
    assert [s.correlation_id for s in dissection.pdus] == [1, 1, 77, 2, 2]
    (missing,) = [e for e in dissection.experts if e.name == names.REQUEST_MISSING]
    assert missing.frame == dissection.pdus[2].frame
    assert dissection.pdus[2].api_key is None


def test_repeated_correlation_ids_pair_in_order(tshark: Tshark, scratch: Path) -> None:
    dissection = dissect_messages(
        tshark,
        scratch,
        (CLIENT, heartbeat_request(5)),
        (CLIENT, metadata_request(5, ["a"])),
        (SERVER, heartbeat_response(5)),
        (SERVER, response(5, array([]) + int32(1) + array([]))),
    )
    frames = [s.frame for s in dissection.pdus]
    assert [s.number("kafka.request_frame") for s in dissection.pdus[2:]] == frames[:2]
    assert [s.api_key for s in dissection.pdus] == [12, 3, 12, 3]
    assert [e for e in dissection.kafka_experts if e.severity in ("warning", "error")] == []


def test_responses_out_of_order(tshark: Tshark, scratch: Path) -> None:
    dissection = dissect_messages(
        tshark,
        scratch,
        (CLIENT, heartbeat_request(1)),
        (CLIENT, metadata_request(2, ["a"])),
        (SERVER, response(2, array([]) + int32(1) + array([]))),
        (SERVER, heartbeat_response(1)),
    )
    frames = [s.frame for s in dissection.pdus]
    assert [s.number("kafka.request_frame") for s in dissection.pdus[2:]] == [frames[1], frames[0]]


def test_correlation_ids_wrap(tshark: Tshark, scratch: Path) -> None:
    last = (1 << 31) - 1
    sent: list[tuple[str, bytes]] = []
    for i in (last - 1, last, 0, 1):
        sent += [(CLIENT, heartbeat_request(i)), (SERVER, heartbeat_response(i))]
    dissection = dissect_messages(tshark, scratch, *sent)
    assert [s.number("kafka.request_frame") for s in dissection.pdus[1::2]] == [s.frame for s in dissection.pdus[::2]]


def test_api_versions_fallback_to_v0(tshark: Tshark, scratch: Path) -> None:
    """A v0 UNSUPPORTED_VERSION response to a v4 request is fully decoded."""
    dissection = dissect_messages(
        tshark,
        scratch,
        (CLIENT, api_versions_request(7, 4)),
        (SERVER, bytes.fromhex("0000001000000007002300000001001200000004")),
        (CLIENT, api_versions_request(8, 0)),
        (SERVER, api_versions_response(8)),
    )
    fallback = dissection.pdus[1]
    assert fallback.item.display_values("kafka.error") == ["35"]
    assert fallback.item.display_values("kafka.api_versions.api_key") == ["18"]
    assert fallback.item.display_values("kafka.api_versions.max_version") == ["4"]
    assert fallback.number("kafka.header_version") == 0
    assert {e.name for e in dissection.kafka_experts} == {names.OTHER_BODY_VERSION, names.error("UNSUPPORTED_VERSION")}
    assert [s.correlation_id for s in dissection.pdus] == [7, 7, 8, 8]


@PASSES
def test_stray_bytes_inside_api_versions(tshark: Tshark, scratch: Path, passes: tuple[str, ...]) -> None:
    """Old librdkafka releases send an empty array (four zero bytes) in ApiVersions v0, which has no fields."""
    capture = Capture()
    connection = Connection(capture).open()
    (frame,) = connection.request(request(API_VERSIONS, 0, 1, bytes(4)))
    connection.response(api_versions_response(1))
    connection.request(metadata_request(2, ["topic"]))
    dissection = dissect(tshark, capture, scratch, passes)
    (stray,) = [e for e in dissection.experts if e.name == names.STRAY_BYTES]
    assert (stray.frame, stray.pos - HEADERS, stray.size, stray.severity) == (frame, BODY, 4, "note")
    assert [s.correlation_id for s in dissection.pdus] == [1, 1, 2]
    assert [e for e in dissection.kafka_experts if e.severity in ("warning", "error")] == []
    assert dissection.malformed == []


@PASSES
def test_stray_bytes_after_api_versions(tshark: Tshark, scratch: Path, passes: tuple[str, ...]) -> None:
    """Four zero bytes after the request form an empty PDU and do not affect other messages."""
    capture = Capture()
    connection = Connection(capture).open()
    connection.request(api_versions_request(1) + bytes(4))
    connection.response(api_versions_response(1))
    connection.request(metadata_request(2, ["topic"]))
    dissection = dissect(tshark, capture, scratch, passes)
    assert [s.correlation_id for s in dissection.pdus if s.correlation_id is not None] == [1, 1, 2]
    assert {e.size for e in dissection.kafka_experts if e.severity in ("warning", "error")} <= {4}
    assert dissection.malformed == []


def test_produce_and_fetch_v0_samples(tshark: Tshark, scratch: Path) -> None:
    """Decodes hex dumps of a Produce v0 request and a Fetch v0 response."""
    produce = bytes.fromhex(
        "00000049000000000000000400000000000005dc0000000100076d79746f7069630000000100000000000000200000000000000000"
        "000000148dc795a20000ffffffff0000000648656c6c6f21"
    )
    fetch = bytes.fromhex(
        "0000006e000000000000000100076d79746f70696300000001000000000000000000000000000200000047000000000000000000000014"
        "8dc795a20000ffffffff0000000648656c6c6f2100000000000000010000001b989feb390000ffffffff0000000d48656c6c6f2c20576f"
        "726c6421"
    )
    partition = int32(0) + int64(0) + int32(1000)
    topics = array([string("mytopic") + array([partition])])
    fetch_request = request(1, 0, 0, int32(-1) + int32(1) + int32(1) + topics)
    dissection = dissect_messages(tshark, scratch, (CLIENT, produce), (CLIENT, fetch_request), (SERVER, fetch))
    assert [s.item.display_values("kafka.topic_name") for s in dissection.pdus] == [["mytopic"]] * 3
    assert dissection.pdus[0].item.display_values("kafka.required_acks") == ["0"]
    assert dissection.pdus[2].item.display_values("kafka.records_size") == ["71"]
    assert dissection.malformed == []


def test_strings_with_control_characters(tshark: Tshark, scratch: Path) -> None:
    dissection = dissect_messages(tshark, scratch, (CLIENT, metadata_request(1, ["a\0b", "", "tab\there", "ü€𝄞"])))
    topics = dissection.pdus[0].item.display_values("kafka.topic_name")
    assert topics[0] == "a\u2400b"
    assert topics[1] == ""
    assert topics[3] == "ü€𝄞"
    assert [e.name for e in dissection.kafka_experts] == [names.NUL_IN_STRING]


def test_null_is_distinguished_from_empty(tshark: Tshark, scratch: Path) -> None:
    sent = [(CLIENT, metadata_request(1, [], client_id=None)), (CLIENT, metadata_request(2, [], client_id=""))]
    dissection = dissect_messages(tshark, scratch, *sent)
    null, empty = (pdu.item.first("kafka.client_id") for pdu in dissection.pdus)
    assert (null.show, empty.show) == ("[ Null ]", "")
    assert [len(item.all("kafka.null")) for item in (null, empty)] == [1, 0]
    assert (null.size, empty.size) == (2, 2)


@pytest.mark.slow
def test_array_of_a_million_empty_elements(tshark: Tshark, scratch: Path) -> None:
    """A huge but valid array stays within the item limit and the timeout."""
    count = 1_000_000
    body = struct.pack(">i", count) + int16(0) * count
    capture = Capture()
    connection = Connection(capture).open()
    connection.request(request(METADATA, 1, 1, body) + heartbeat_request(2), 60000)
    path = capture.write(scratch / "million.pcap")
    text = tshark.read(path, ["-V"], timeout=120).text
    assert "Dissector bug" not in text
    assert "Heartbeat" in text
