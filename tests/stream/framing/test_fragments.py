# SPDX-License-Identifier: GPL-2.0-or-later
"""How a reassembled message is shown and exported, and what reassembly does with hostile segments."""

from itertools import permutations
from pathlib import Path

import pytest

from tests.common.cases import case
from tests.common.coverage import OUT_OF_ORDER, omissions
from tests.common.dissection import dissect
from tests.common.gui import wireshark
from tests.common.marks import PASSES
from tests.common.messages import heartbeat_request, heartbeat_response, metadata_request, produce_request
from tests.common.pcap_writer import CLIENT, Capture, Connection
from tests.common.records import Batch, Record
from tests.common.tshark import Tshark

SEGMENT = 500
FIRST_FRAME = 6
ORDERS = list(permutations(range(3)))


def produce(value: bytes) -> bytes:
    return produce_request(2, bytes(Batch([Record(0, None, value)])))


MESSAGE = produce(b"v" * 1200)


def opened() -> Connection:
    connection = Connection(Capture()).open()
    connection.request(heartbeat_request(1))
    connection.response(heartbeat_response(1))
    return connection


def sent_in_order(order: tuple[int, ...], message: bytes = MESSAGE) -> Capture:
    """Sends the segments with the given indexes, starting in FIRST_FRAME."""
    connection = opened()
    start = connection.sent[CLIENT]
    for index in order:
        connection.segment(CLIENT, start + index * SEGMENT, message[index * SEGMENT :][:SEGMENT])
    return connection.capture


@PASSES
@pytest.mark.parametrize("options", [(), OUT_OF_ORDER], ids=["default", "out-of-order"])
@pytest.mark.parametrize("order", ORDERS, ids=str)
def test_links(
    tshark: Tshark, scratch: Path, order: tuple[int, ...], options: tuple[str, ...], passes: tuple[str, ...]
) -> None:
    path = sent_in_order(order).write(scratch / "message.pcap")
    names = ["kafka.fragment", "kafka.fragment.count", "kafka.reassembled.length", "kafka.reassembled_in"]
    *earlier, last = tshark.fields(path, names, [*options, *passes])[FIRST_FRAME - 1 :]
    frames = [str(FIRST_FRAME + order.index(index)) for index in range(3)]
    assert [last[name] for name in names] == [frames, ["3"], [str(len(MESSAGE))], []]
    assert [row["kafka.reassembled_in"] for row in earlier] == [["8"] if passes else []] * 2


def test_filled_gap_leaves_ordinary_segments(tshark: Tshark, scratch: Path) -> None:
    path = sent_in_order((2, 1, 0)).write(scratch / "message.pcap")
    assert tshark.read(path, ["-2", "-Y", "kafka", "-Tfields", "-eframe.number"]).text.split() == ["4", "5", "8"]
    assert tshark.read(path, ["-2", "-Y", "kafka.reassembled_in == 8"]).text.count("[Kafka fragment]") == 2
    assert f"Reassembled Kafka ({len(MESSAGE)} bytes):" in tshark.read(path, ["-x"]).text
    assert omissions(tshark, path) == {}


@pytest.mark.parametrize("order", ORDERS, ids=str)
def test_export_keeps_all_segments(tshark: Tshark, scratch: Path, order: tuple[int, ...]) -> None:
    path, copy = sent_in_order(order).write(scratch / "message.pcap"), scratch / "copy.pcapng"
    options = ["-2", "-Y", "kafka.correlation_id == 2", "-w", str(copy)]
    Tshark(plugin=False).read(sent_in_order((0, 1, 2)).write(scratch / "ordered.pcap"), options)
    if len(tshark.fields(copy, ["frame.number"])) == 1:
        pytest.skip("this tshark omits the other segments even if TCP reassembles them")
    tshark.read(path, options)
    assert [row["kafka.fragment.count"] for row in tshark.fields(copy, ["kafka.fragment.count"])] == [[], [], ["3"]]


def test_filter_while_the_gui_loads(scratch: Path) -> None:
    path = sent_in_order((2, 1, 0)).write(scratch / "message.pcap")
    assert wireshark(0).read(path, ["-Y", "kafka", "-Tfields", "-eframe.number"]).text.split() == ["4", "5", "8"]


@pytest.mark.parametrize("options", [(), ("-2",), OUT_OF_ORDER], ids=["one-pass", "two-pass", "out-of-order"])
def test_many_fields_after_the_list(tshark: Tshark, scratch: Path, options: tuple[str, ...]) -> None:
    """Wireshark 4.6 reports a dissector bug after 50,000 items that start before the last listed segment."""
    message = produce_request(2, bytes(Batch([Record(i) for i in range(20_000)])))
    *earlier, late, last = range(-(-len(message) // SEGMENT))
    path = sent_in_order((*earlier, last, late), message).write(scratch / "records.pcap")
    names = ["kafka.fragment", "kafka.record_length", "kafka.message_key", "kafka.message_value"]
    row = tshark.fields(path, names, options)[-1]
    assert [len(row[name]) for name in names[1:]] == [20_000] * 3
    assert len(row["kafka.fragment"]) > len(earlier)


def test_many_fields_in_one_value(tshark: Tshark, scratch: Path) -> None:
    """The members of a JSON value all have the same offset, which Wireshark 4.6 must not take for a loop."""
    connection = opened()
    connection.request(produce(str(list(range(60_000))).encode()))
    row = tshark.fields(connection.capture.write(scratch / "json.pcap"), ["kafka.decoded"])[-1]
    assert row["kafka.decoded"] == [f"value={i}" for i in range(60_000)]


def test_info_of_a_late_first_segment(tshark: Tshark, scratch: Path) -> None:
    lines = tshark.read(sent_in_order((2, 0, 1)).write(scratch / "message.pcap"), []).text.splitlines()
    assert "] Start of Produce" in lines[FIRST_FRAME]


def test_read_filter_keeps_the_message(tshark: Tshark, scratch: Path) -> None:
    dissection = dissect(tshark, sent_in_order((2, 0, 1)), scratch, ["-2", "-R", "kafka.correlation_id == 2"])
    assert (dissection.correlation_ids, dissection.malformed) == ([2], [])


@PASSES
def test_tcp_analysis_is_unchanged(tshark: Tshark, scratch: Path, passes: tuple[str, ...]) -> None:
    path = sent_in_order((2, 0, 0, 1, 2)).write(scratch / "message.pcap")
    kinds = ("lost_segment", "out_of_order", "retransmission", "spurious_retransmission", "bytes_in_flight")
    names = ["tcp.seq", *(f"tcp.analysis.{kind}" for kind in kinds)]
    rows = tshark.fields(path, names, passes)
    assert rows == tshark.fields(path, names, [*passes, "-d", "ip.proto==6,tcp", "--disable-protocol", "kafka"])
    assert any(row["tcp.analysis.lost_segment"] for row in rows)


@PASSES
def test_reassembly_can_be_turned_off(tshark: Tshark, scratch: Path, passes: tuple[str, ...]) -> None:
    path = sent_in_order((0, 2, 1)).write(scratch / "message.pcap")
    options = [*passes, "-o", "tcp.desegment_tcp_streams:FALSE"]
    assert tshark.read(path, [*options, "-Y", "kafka.fragment || kafka.reassembled_in"]).text == ""
    assert omissions(tshark, path, options) == {"no reassembly": 1}


@PASSES
def test_first_of_conflicting_segments_wins(tshark: Tshark, scratch: Path, passes: tuple[str, ...]) -> None:
    connection = opened()
    start = connection.sent[CLIENT]
    connection.segment(CLIENT, start + 30, metadata_request(2, ["a" * 60])[30:])
    connection.segment(CLIENT, start, metadata_request(2, ["a" * 30 + "b" * 30]))
    (pdu,) = dissect(tshark, connection.capture, scratch, passes).pdus[2:]
    assert pdu.item.display_values("kafka.topic_name") == ["a" * 60]


@PASSES
@pytest.mark.parametrize("order", ORDERS, ids=str)
def test_value_that_resembles_a_request(
    tshark: Tshark, scratch: Path, order: tuple[int, ...], passes: tuple[str, ...]
) -> None:
    """Before the real header has been captured, nothing shows that the value is not a request."""
    message = produce(b"v" * 1000 + heartbeat_request(77) + b"v" * 100)
    dissection = dissect(tshark, sent_in_order(order, message), scratch, passes)
    assert dissection.correlation_ids[2:] == ([2] if order.index(0) < order.index(2) else [77, 2])
    assert dissection.pdus[-1].frame == 8


def test_limit_is_reported(tshark: Tshark, scratch: Path) -> None:
    connection = opened()
    connection.request(produce(b"v" * 100_000) + heartbeat_request(3))
    options = ["-o", "kafka.max_reassembly_size:50000"]
    assert dissect(tshark, connection.capture, scratch, options).correlation_ids == [1, 1, 3]
    path = connection.capture.write(scratch / "large.pcap")
    assert (omissions(tshark, path), omissions(tshark, path, options)) == ({}, {"limit": 1})


def test_limit_is_not_blamed_for_other_bytes(tshark: Tshark, scratch: Path) -> None:
    """More than 1,024 gaps make reassembly give up the oldest, which does not explain garbage elsewhere."""
    connection = opened()
    for correlation_id in range(2, 1200):
        connection.skip(CLIENT, 30)
        connection.request(heartbeat_request(correlation_id))
    connection.request(b"\xee" * 100)
    connection.request(heartbeat_request(1200))
    assert omissions(tshark, connection.capture.write(scratch / "gaps.pcap")) == {"lost": 1198, "skipped": 100}


@pytest.mark.parametrize("name", ["framing/retransmission", "unanswered-delete", "drills/acks-0-rejected"])
def test_protocol_hierarchy(tshark: Tshark, name: str) -> None:
    """Neither fragments nor findings are listed as protocols."""
    lines = tshark.read(case(name), ["-2", "-q", "-z", "io,phs"]).text.splitlines()
    rows = [line.split()[0] for line in lines if "frames:" in line]
    assert rows[rows.index("tcp") + 1 :] == ["kafka"]
