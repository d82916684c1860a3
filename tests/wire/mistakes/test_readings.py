# SPDX-License-Identifier: GPL-2.0-or-later
"""A reading that fits is a hypothesis: only a single one is stated as the cause."""

import re
from pathlib import Path

import pytest

from tests.common.cases import case
from tests.common.dissection import Dissection
from tests.common.marks import PASSES
from tests.common.messages import array, framed, int16, int32, int64, request, response, string
from tests.common.pcap_writer import CLIENT, SERVER, Capture, Connection
from tests.common.tables import table, text_of
from tests.common.tshark import Tshark
from tests.wire.mistakes.traffic import OPENING, Talk, faults, findings, retried

HEARTBEAT = request(12, 0, 1, string("g") + int32(1) + string("m"))

# capture → the frame of its first invalid message, and the readings
AMBIGUOUS = {
    "produce-without-transactional-id": (10, ["with header version 1 instead of 2", "without TransactionalId"]),
    # As version 4, the message fits too, but its assignment is invalid.
    "bytes-length-int16": (
        46,
        ["without ErrorCode", "with an int16 length of Assignment", "with ThrottleTimeMs as int16"],
    ),
    "base-offset-int32": (
        21,
        ["without Index", *(f"with {name} as int32" for name in ("BaseOffset", "LogAppendTimeMs", "LogStartOffset"))],
    ),
    "mechanism-as-client-id": (4, ["with header version 0 instead of 1", "without Mechanism"]),
}


def problem_labels(tshark: Tshark, path: Path, frame: int) -> list[str]:
    tree = tshark.read(path, ["-O", "kafka", "-Y", f"frame.number == {frame}"]).text
    return re.findall(r"(?m)^ +Problem: (.*)", tree)


def fault_in(talk: Talk, scratch: Path) -> dict:
    (finding,) = faults(retried(OPENING + talk, CLIENT, attempts=1).write(scratch / "fault.pcap"))
    return finding


@PASSES
@pytest.mark.parametrize("name", AMBIGUOUS)
def test_several_readings_are_possibilities(name: str, passes: tuple[str, ...]) -> None:
    _, readings = AMBIGUOUS[name]
    (finding,) = faults(case(f"peers/{name}"), passes)
    assert finding["cause"] is None
    assert finding["possible_causes"] == [f"Sent {reading}." for reading in readings]


@pytest.mark.parametrize("name", AMBIGUOUS)
def test_tree_and_info_have_the_possibilities(tshark: Tshark, name: str) -> None:
    frame, readings = AMBIGUOUS[name]
    path = case(f"peers/{name}")
    assert set(problem_labels(tshark, path, frame)) == {"Possibly sent " + ", or sent ".join(readings)}
    ((*_, info),) = tshark.columns(path, ["-Y", f"frame.number == {frame}"])
    assert f", possibly sent {readings[0]} (1 of {len(readings)} possibilities)" in info
    # A change to a single field is never used to decode the message.
    assumed = {expert.message for expert in Dissection(tshark, path).experts if expert.name == "kafka.assumed"}
    assert assumed == ({f"Decoded {readings[0]} (assumed)"} if "header" in readings[0] else set())


@pytest.mark.parametrize(
    ("name", "frame", "label"),
    [
        ("response-header-v0", 7, "Sent with header version 0 instead of 1"),
        ("sync-group-without-assignment", 57, "Sent without Assignment"),
        ("metadata-lacks-two-fields", 9, "Topics is null, which version 13 does not allow"),
    ],
)
def test_red_item_says_what_is_wrong(tshark: Tshark, name: str, frame: int, label: str) -> None:
    assert problem_labels(tshark, case(f"peers/{name}"), frame) == [label]


def test_without_a_reading_the_mark_is_where_parsing_failed(tshark: Tshark) -> None:
    path = case("peers/metadata-lacks-two-fields")
    (finding,) = faults(path)
    assert finding["cause"] is None
    assert "ThrottleTimeMs has the implausible value 33554432" in finding["observed"]
    assert "marks where parsing failed" in finding["observed"]
    assert not re.search("(invalid|wrong) bytes", str(finding))
    (null,) = [expert for expert in Dissection(tshark, path).experts if expert.name == "kafka.unexpected_null"]
    assert null.message.endswith("does not allow; parsing failed here, but the cause may be earlier")


def fetch_v5(partitions: list[bytes]) -> Talk:
    wanted = array([string("orders") + array([int32(0) + int64(0) + int64(0) + int32(1 << 20)])])
    return [
        (CLIENT, request(1, 5, 1, int32(-1) + int32(500) + int32(1) + int32(1 << 20) + b"\0" + wanted)),
        (SERVER, response(1, int32(0) + array([string("orders") + array(partitions)]))),
    ]


def produce_v5(partitions: list[bytes]) -> Talk:
    body = array([string("orders") + array(partitions)]) + int32(0)
    return [(CLIENT, request(0, 5, 1, string(None) + int16(1) + int32(0) + array([]))), (SERVER, response(1, body))]


def test_too_many_readings_are_replaced_by_what_they_share(scratch: Path) -> None:
    """Fetch v7 starts with six int32 fields and an int8. Here, all are zero."""
    topics = array([string("orders") + array([int32(1) + int64(7) + int64(3) + int32(1 << 20)])])
    finding = fault_in([(CLIENT, request(1, 7, 1, bytes(21) + topics + array([])))], scratch)
    assert finding["cause"] == "Sent with 4 bytes too few in the body."


def test_many_widths_do_not_hide_an_omitted_field(scratch: Path) -> None:
    """An empty partition has 38 zeros."""
    *listed, shared = fault_in(fetch_v5([bytes(34)]), scratch)["possible_causes"]
    assert "Sent without Records." in listed
    assert shared == "Sent with a mistake in one field of Partitions."


def test_shared_size(scratch: Path) -> None:
    """An element of DescribeProducers has three int32 and three int64 fields. Here, all are zero."""
    producers = b"\3" + (bytes(32) + b"\0") * 2
    topics = b"\2\2t\2" + int32(0) + int16(0) + b"\0" + producers + b"\0\0"
    talk = [(CLIENT, request(61, 0, 1, b"\1\0", tags=b"\0")), (SERVER, response(1, int32(0) + topics + b"\0", b"\0"))]
    shared = fault_in(talk, scratch)["possible_causes"][-1]
    assert shared == "Sent with 4 bytes too few in each element of ActiveProducers."


def test_wide_integer_may_be_another_field(scratch: Path) -> None:
    talk = [(CLIENT, HEARTBEAT), (SERVER, response(1, int32(27)))]
    expected = ["Sent with ErrorCode as int32.", "Sent with an unknown extra field."]
    assert fault_in(talk, scratch)["possible_causes"] == expected


def test_null_competes_with_the_readings(scratch: Path) -> None:
    talk = [(CLIENT, request(18, 3, 1, b"\0\0021\0", tags=b"\0"))]
    assert "Sent with a null ClientSoftwareName." in fault_in(talk, scratch)["possible_causes"]


def test_misread_text_is_not_the_name_of_the_client(tshark: Tshark) -> None:
    path = case("peers/mechanism-as-client-id")
    (finding,) = findings(path)
    assert finding["client_id"] is None and "PLAIN" not in text_of(finding)
    for name in ("messages", "connections"):
        assert {row["client_id"] for row in table(path, name, check_stderr=False)} == {None}
    assert tshark.read(path, ["-2", "-Y", "kafka.client_id"]).text == ""


def test_client_keeps_its_earlier_name(scratch: Path) -> None:
    without_client_id = framed(int16(17) + int16(0) + int32(1) + string("PLAIN"))
    assert fault_in([(CLIENT, without_client_id)], scratch)["client_id"] == "client"


@pytest.mark.parametrize(("partitions", "count"), [(1, 1000), (20, 300), (10_000, 5)])
def test_long_series_stays_within_the_budget(scratch: Path, partitions: int, count: int) -> None:
    """Only the last field is missing, so most trials pass the whole message."""
    elements = [int32(index) + int16(0) + int64(7) + int64(-1) + int64(0) for index in range(partitions)]
    (_, asked), (_, answer) = produce_v5(elements)
    connection = Connection(Capture()).open()
    for number in range(count):
        connection.request(asked[:8] + int32(number) + asked[12:])
        connection.response(framed(int32(number) + answer[8:-4]))
    (finding,) = faults(connection.capture.write(scratch / "series.pcap"))
    assert finding["count"] == count
    assert "without ThrottleTimeMs" in text_of(finding)
