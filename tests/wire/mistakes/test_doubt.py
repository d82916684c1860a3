# SPDX-License-Identifier: GPL-2.0-or-later
"""No sender is blamed if bytes may be missing or wrong, and a lost response does not shift the pairing of others."""

from itertools import permutations
from pathlib import Path

import pytest

from tests.common.cases import case
from tests.common.dissection import Dissection, dissect
from tests.common.marks import PASSES
from tests.common.messages import (
    heartbeat_request,
    heartbeat_response,
    metadata_request,
    metadata_response,
    produce_request,
    request,
    string,
)
from tests.common.pcap_writer import CLIENT, SERVER, Capture, Connection
from tests.common.records import Batch, Record
from tests.common.tables import table_with_warnings
from tests.common.tshark import Tshark
from tests.wire.mistakes.traffic import OPENING, faults, findings, retried

VALID = [
    "valid-reauthentication-two-drops",
    "valid-constant-id-one-drop",
    "valid-newer-produce",
    "valid-damaged-then-retransmitted",
    "valid-length-equals-id",
]

PRODUCE = produce_request(1, bytes(Batch([Record(value=b"v" * 200)])))
DAMAGED = PRODUCE[:-20] + b"x" + PRODUCE[-19:]
MALFORMED = request(12, 0, 1, string("group") + string("member"))


@PASSES
@pytest.mark.parametrize("name", VALID)
def test_valid_traffic(tshark: Tshark, name: str, passes: tuple[str, ...]) -> None:
    dissection = Dissection(tshark, case(f"peers/{name}"), passes)
    assert findings(dissection.path, passes) == []
    errors = [expert.message for expert in dissection.kafka_experts if expert.severity == "error"]
    assert [text for text in errors if not text.startswith("Bad CRC")] == []


def opened() -> Connection:
    connection = Connection(Capture()).open()
    for side, payload in OPENING:
        connection.send(side, payload)
    return connection


@pytest.mark.parametrize("order", list(permutations(range(3))))
@pytest.mark.parametrize(("copy", "kinds"), [(PRODUCE, []), (DAMAGED, ["corrupt-batch"])], ids=["other", "same"])
def test_copy_in_pieces(scratch: Path, order: tuple[int, ...], copy: bytes, kinds: list[str]) -> None:
    connection = opened()
    start = connection.sent[CLIENT]
    connection.request(DAMAGED)
    for index in order:
        offset = 100 * index
        connection.segment(CLIENT, start + offset, copy[offset : offset + 140])
    rows, warnings = table_with_warnings(connection.capture.write(scratch / "copies.pcap"), "findings")
    assert [row["kind"] for row in rows] == kinds
    assert any("different copies" in line for line in warnings) == (copy != DAMAGED)


def test_later_damage_does_not_excuse_a_violation(scratch: Path) -> None:
    connection = opened()
    connection.request(MALFORMED)
    start = connection.sent[CLIENT]
    connection.request(DAMAGED)
    connection.segment(CLIENT, start, PRODUCE)
    assert [row["kind"] for row in faults(connection.capture.write(scratch / "later.pcap"))] == ["protocol-violation"]


def test_second_pass_does_not_accuse_either(tshark: Tshark, scratch: Path) -> None:
    connection = opened()
    connection.request(heartbeat_request(1))
    start = connection.sent[SERVER]
    connection.response(heartbeat_response(65))
    connection.segment(SERVER, start, heartbeat_response(1))
    experts = dissect(tshark, connection.capture, scratch, ["-2"]).kafka_experts
    assert [expert.name for expert in experts] == ["kafka.assumed"]


@pytest.mark.parametrize(("missing", "count"), [(0, 1), (30, 0)])
def test_malformed_request_after_a_late_start(scratch: Path, missing: int, count: int) -> None:
    """What preceded the capture cannot make a body invalid, but a gap ends all blame on its connection."""
    connection = Connection(Capture())
    connection.request(heartbeat_request(5))
    connection.skip(CLIENT, missing)
    connection.request(heartbeat_request(6) + heartbeat_request(7))
    connection.request(MALFORMED)
    assert len(faults(connection.capture.write(scratch / "late.pcap"))) == count


@pytest.mark.parametrize("size", range(1, 22))
def test_split_header_of_a_vendor(tshark: Tshark, scratch: Path, size: int) -> None:
    connection = opened()
    connection.request(request(10_000, 0, 1, b"\xff" * 300), [size, 1448])
    dissection = dissect(tshark, connection.capture, scratch)
    assert faults(dissection.path) == []
    assert dissection.correlation_ids[2:] == [1]


def test_unknown_request_may_need_no_response(scratch: Path) -> None:
    talk = [*OPENING, (CLIENT, request(0, 40, 1, b"\xff" * 9, tags=b"\0") + heartbeat_request(2))]
    assert faults(retried([*talk, (SERVER, heartbeat_response(2))], CLIENT).write(scratch / "unknown.pcap")) == []


def paired_frames(tshark: Tshark, capture: Capture, scratch: Path) -> dict[int, int | None]:
    responses = [pdu for pdu in dissect(tshark, capture, scratch).pdus if pdu.direction == "response"]
    return {
        pdu.frame: pdu.number("kafka.request_frame") if pdu.value("kafka.request_frame") else None for pdu in responses
    }


@pytest.mark.parametrize("lost", [{2}, {3}, {2, 3}, {2, 4}, {0}])
@pytest.mark.parametrize("in_flight", [1, 3])
@pytest.mark.parametrize("apis", [1, 2])
def test_lost_response_with_a_constant_id(
    tshark: Tshark, scratch: Path, lost: set[int], in_flight: int, apis: int
) -> None:
    kinds = [(heartbeat_request(0), heartbeat_response(0)), (metadata_request(0, ["a"]), metadata_response(0, ["a"]))]
    connection = Connection(Capture()).open()
    requests: list[int] = []
    expected = {}
    for number in range(9):
        while len(requests) < number + in_flight:
            requests += connection.request(kinds[len(requests) % apis][0])
        answer = kinds[number % apis][1]
        if number in lost:
            connection.skip(SERVER, len(answer))
        else:
            expected[connection.response(answer)[0]] = requests[number]
    if lost == {0} and apis == 2:
        del expected[min(expected)]  # No boundary is known yet, and it does not fit the oldest request.
    assert paired_frames(tshark, connection.capture, scratch) == expected


def test_reordered_responses_with_a_constant_id(tshark: Tshark, scratch: Path) -> None:
    connection = Connection(Capture()).open()
    requests = [connection.request(heartbeat_request(0))[0] for _ in range(4)]
    answer = heartbeat_response(0)
    expected = {connection.segment(SERVER, index * len(answer), answer): requests[index] for index in (0, 2, 1, 3)}
    assert paired_frames(tshark, connection.capture, scratch) == expected


def test_response_with_a_gap_and_a_constant_id(tshark: Tshark, scratch: Path) -> None:
    answer = metadata_response(0, [f"orders-{number}" for number in range(100)])
    connection = Connection(Capture()).open()
    expected = {}
    for number in range(4):
        (frame,) = connection.request(metadata_request(0, ["a"]))
        if number == 1:
            connection.response(answer[:1000])
            connection.skip(SERVER, 1000)
            connection.response(answer[2000:])
        else:
            expected[connection.response(answer)[-1]] = frame
    assert paired_frames(tshark, connection.capture, scratch) == expected


@pytest.mark.parametrize("ids", ["00000000", "01010101", "01230123", "00123456"])
@pytest.mark.parametrize("in_flight", [2, 4])
@pytest.mark.parametrize("side", [CLIENT, SERVER])
@pytest.mark.parametrize("late", [2, 4])
def test_swapped_segments_with_repeated_ids(
    tshark: Tshark, scratch: Path, ids: str, in_flight: int, side: str, late: int
) -> None:
    """The messages `late` and `late` + 1 of one side change places in the capture."""
    connection = Connection(Capture()).open()
    frames: dict[str, list[int]] = {CLIENT: [], SERVER: []}
    for first in range(0, len(ids), in_flight):
        numbers = [(int(ids[index]), index % 3 == 0) for index in range(first, first + in_flight)]
        for number, is_metadata in numbers:
            frames[CLIENT] += connection.request(
                metadata_request(number, ["a"]) if is_metadata else heartbeat_request(number)
            )
        for number, is_metadata in numbers:
            frames[SERVER] += connection.response(
                metadata_response(number, ["a"]) if is_metadata else heartbeat_response(number)
            )
    all_frames = connection.capture.frames
    one, other = frames[side][late : late + 2]
    (one_time, one_data), (other_time, other_data) = all_frames[one - 1], all_frames[other - 1]
    all_frames[one - 1], all_frames[other - 1] = (one_time, other_data), (other_time, one_data)
    frames[side][late : late + 2] = other, one
    assert paired_frames(tshark, connection.capture, scratch) == dict(zip(frames[SERVER], frames[CLIENT], strict=True))


def test_gap_after_a_single_repeated_id(tshark: Tshark, scratch: Path) -> None:
    connection = Connection(Capture()).open()
    expected = {}
    for index, number in enumerate([0, 0, 1, 2, 3]):
        (frame,) = connection.request(heartbeat_request(number))
        if index == 2:
            connection.skip(SERVER, len(heartbeat_response(number)))
        else:
            expected[connection.response(heartbeat_response(number))[0]] = frame
    assert paired_frames(tshark, connection.capture, scratch) == expected


def test_keep_alive_is_no_other_copy(scratch: Path) -> None:
    connection = opened()
    start = connection.sent[CLIENT]
    connection.request(DAMAGED)
    connection.segment(CLIENT, start + len(DAMAGED) - 1, b"?")
    connection.segment(CLIENT, start, DAMAGED[:-1])
    assert [row["kind"] for row in faults(connection.capture.write(scratch / "alive.pcap"))] == ["corrupt-batch"]
