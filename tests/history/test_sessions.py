# SPDX-License-Identifier: GPL-2.0-or-later
"""Tracking the partitions and epochs of fetch sessions and share sessions."""

from pathlib import Path

import pytest

from tests.common.dissection import Dissection, dissect
from tests.common.fetch import fetch_request, fetch_response
from tests.common.manifest import capture
from tests.common.marks import PASSES
from tests.common.pcap_writer import Capture, Connection
from tests.common.pdus import DissectedPdu
from tests.common.splitter import REQUEST
from tests.common.tshark import Tshark

EPOCH_GAP, LOST, NOT_HELD = "kafka.session.epoch_gap", "kafka.session.lost", "kafka.session.not_held"
NOT_FOUND, INVALID_EPOCH = 70, 71

TopicPartitions = list[tuple[str, list[int]]]


def session_partitions(pdu: DissectedPdu) -> TopicPartitions | None:
    """Returns the partitions listed in the PDU's session subtree, or None if it has no session."""
    session = pdu.item.first("kafka.session")
    if session is None:
        return None
    topics = session.all("kafka.session.topic_name")
    found = [(topic.show, [int(n) for n in topic.display_values("kafka.session.partition")]) for topic in topics]
    count = str(sum(len(numbers) for _, numbers in found))
    assert session.display_values("kafka.session.partition_count") == (
        [] if "at least" in session.showname else [count]
    )
    return found


def first_frames(dissection: Dissection) -> set[str]:
    return {frame for pdu in dissection.pdus for frame in pdu.item.display_values("kafka.session.first_frame")}


def session_experts(dissection: Dissection) -> list[tuple[int, str, str]]:
    return [(e.frame, e.name, e.severity) for e in dissection.experts if e.name.startswith("kafka.session")]


@PASSES
def test_real_session(tshark: Tshark, passes: tuple[str, ...]) -> None:
    """The partition list follows the requests as partitions are removed, added back, and removed one by one."""
    dissection = Dissection(tshark, capture("java-4.4-fetch-sessions").path, passes)
    all_partitions = [("fs-a", [2, 1, 0]), ("fs-b", [2, 1, 0]), ("fs-c", [2, 1, 0]), ("fs-lat", [0])]
    by_frame = {pdu.frame: pdu for pdu in dissection.pdus if pdu.api_key == 1}
    assert session_partitions(by_frame[159]) is None, "only the response establishes the session"
    for frame in (183, 184, 186, 187, 196, 200):
        assert session_partitions(by_frame[frame]) == all_partitions
    for frame in (201, 205, 279):
        assert session_partitions(by_frame[frame]) == all_partitions[:1]
    assert session_partitions(by_frame[281]) == all_partitions
    assert session_partitions(by_frame[304]) == [("fs-b", [2, 1]), ("fs-c", [2, 1, 0]), ("fs-lat", [0])]
    assert first_frames(dissection) == {"159"}
    assert session_experts(dissection) == []
    text = by_frame[187].item.first("kafka.session").showname
    assert text == "Fetch session 197413655, 10 partitions"


@PASSES
def test_real_share_session(tshark: Tshark, passes: tuple[str, ...]) -> None:
    dissection = Dissection(tshark, capture("java-4.4-share-group").path, passes)
    sessions = [session_partitions(pdu) for pdu in dissection.pdus if pdu.api_key in (78, 79)]
    assert sessions[0] is None
    assert len(sessions) > 50
    assert {str(found) for found in sessions[1:]} == {"[('jp-lz4', [0, 1])]"}
    assert first_frames(dissection) == {"79"}
    assert session_experts(dissection) == []


def test_filters(tshark: Tshark) -> None:
    """Filters match a session's partitions without a visible tree."""
    path = capture("java-4.4-fetch-sessions").path
    matches = tshark.read(path, ["-Y", 'kafka.session.topic_name == "fs-c"', "-T", "fields", "-e", "frame.number"])
    frames = matches.text.split()
    assert {"184", "187", "300"} < set(frames)
    assert not {"201", "205", "249"} & set(frames)
    counts = tshark.read(path, ["-Y", "kafka.session.partition_count == 3", "-T", "fields", "-e", "frame.number"])
    assert counts.text.split()[:2] == ["201", "205"]


class Session:
    """Builds Fetch exchanges on one connection. The broker responds with session ID 9 by default."""

    def __init__(self) -> None:
        self.capture = Capture()
        self.connection = Connection(self.capture).open()
        self.correlation_id = 0

    def fetch(self, session: int, epoch: int, *lists, response_session: int | None = 9, error: int = 0) -> int:
        """Adds a Fetch exchange and returns the request frame. With response_session=None there is no response."""
        self.correlation_id += 1
        *_, frame = self.connection.request(fetch_request(self.correlation_id, session, epoch, *lists))
        if response_session is not None:
            self.connection.response(fetch_response(self.correlation_id, response_session, error=error))
        return frame


def partitions_by_request(dissection: Dissection) -> list[TopicPartitions | None]:
    return [session_partitions(pdu) for pdu in dissection.pdus if pdu.direction == REQUEST]


@PASSES
def test_added_and_forgotten_partitions(tshark: Tshark, scratch: Path, passes: tuple[str, ...]) -> None:
    client = Session()
    client.fetch(0, 0, [("a", [0, 1]), ("b", [7])])
    client.fetch(9, 1)
    client.fetch(9, 2, [("a", [1, 2])], [("b", [7]), ("a", [0])])
    client.fetch(9, 3, [("b", [7])], [("nothing", [3])])
    client.fetch(9, -1)
    dissection = dissect(tshark, client.capture, scratch, passes)
    assert partitions_by_request(dissection) == [
        None,
        [("a", [0, 1]), ("b", [7])],
        [("a", [1, 2])],
        [("a", [1, 2]), ("b", [7])],
        [("a", [1, 2]), ("b", [7])],
    ]
    assert session_experts(dissection) == []


def response_partitions(pdu: DissectedPdu) -> list[tuple[str, str | None]]:
    """Returns (partition, frame of the request that added it to the session) for each partition in a response."""
    found: list[tuple[str, str | None]] = []
    for item in pdu.item.walk():
        if item.name == "kafka.partition_id":
            found.append((item.show, None))
        elif item.name == "kafka.session.since_frame":
            found[-1] = (found[-1][0], item.show)
    return found


@PASSES
def test_response_partitions(tshark: Tshark, scratch: Path, passes: tuple[str, ...]) -> None:
    """Each partition links to the request that added it, or is flagged as not being in the session."""
    pcap = Capture()
    connection = Connection(pcap).open()
    frames, responses = [], []
    all_partitions = [("a", [(0, 9, None), (1, 9, None), (2, 9, None)])]
    lists = [([("a", [0, 1])],), ([("a", [2])], [("a", [0])]), ([("a", [0, 1])],), ()]
    for epoch, listed in enumerate(lists):
        frames += connection.request(fetch_request(epoch, 9 if epoch else 0, epoch, *listed))
        responses += connection.response(fetch_response(epoch, 9, all_partitions))
    connection.request(fetch_request(7, 9, -1, [("a", [0])]))
    connection.response(fetch_response(7, 0, [("a", [(0, 9, None), (5, 9, None)])]))
    dissection = dissect(tshark, pcap, scratch, passes)
    one, two, three = (str(frame) for frame in frames[:3])
    found = [response_partitions(pdu) for pdu in dissection.pdus if pdu.value("kafka.time") is not None]
    assert found == [
        [("0", one), ("1", one), ("2", None)],
        [("0", None), ("1", one), ("2", two)],
        [("0", three), ("1", one), ("2", two)],
        [("0", three), ("1", one), ("2", two)],
        [("0", three), ("5", None)],
    ]
    assert session_experts(dissection) == [(responses[0], NOT_HELD, "note"), (responses[1], NOT_HELD, "note")]
    matches = tshark.read(
        dissection.path, [*passes, "-Y", "kafka.session.not_held", "-T", "fields", "-e", "frame.number"]
    )
    assert matches.text.split() == [str(frame) for frame in responses[:2]]


@PASSES
def test_real_response_partitions(tshark: Tshark, passes: tuple[str, ...]) -> None:
    """Partitions are also matched by topic ID, in both fetch and share sessions."""
    for name, first in (("java-4.4-fetch-sessions", 159), ("java-4.4-share-group", 79)):
        dissection = Dissection(tshark, capture(name).path, passes)
        responses = [
            pdu for pdu in dissection.pdus if pdu.value("kafka.request_frame") and pdu.item.first("kafka.session")
        ]
        since = [frame for pdu in responses for _, frame in response_partitions(pdu)]
        assert str(first) in since
        assert None not in since
        assert session_experts(dissection) == []


@PASSES
def test_no_session(tshark: Tshark, scratch: Path, passes: tuple[str, ...]) -> None:
    """No session is shown if the client does not request one or the broker declines to create one."""
    client = Session()
    for _ in range(2):
        client.fetch(0, -1, [("a", [0])], response_session=0)
        client.fetch(0, 0, [("a", [0])], response_session=0)
    dissection = dissect(tshark, client.capture, scratch, passes)
    assert [session_partitions(pdu) for pdu in dissection.pdus] == [None] * 8
    assert session_experts(dissection) == []


@PASSES
def test_session_predates_capture(tshark: Tshark, scratch: Path, passes: tuple[str, ...]) -> None:
    client = Session()
    frame = client.fetch(9, 41, [("a", [0])])
    client.fetch(9, 42)
    dissection = dissect(tshark, client.capture, scratch, passes)
    assert partitions_by_request(dissection) == [[("a", [0])], [("a", [0])]]
    assert first_frames(dissection) == {str(frame)}
    texts = {pdu.item.first("kafka.session").showname for pdu in dissection.pdus}
    assert texts == {"Fetch session 9, at least 1 partition"}
    assert session_experts(dissection) == []


@PASSES
def test_truncated_initial_request(tshark: Tshark, scratch: Path, passes: tuple[str, ...]) -> None:
    """The truncated part of a request may contain more partitions, so the count is a lower bound."""
    client = Session()
    client.capture.snaplen = 180
    client.fetch(0, 0, [("a", [0, 1, 2, 3, 4, 5])])
    client.fetch(9, 1)
    dissection = dissect(tshark, client.capture, scratch, passes)
    assert partitions_by_request(dissection) == [None, [("a", [0, 1, 2])]]
    assert dissection.pdus[-1].item.first("kafka.session").showname == "Fetch session 9, at least 3 partitions"


@PASSES
def test_unexpected_epochs(tshark: Tshark, scratch: Path, passes: tuple[str, ...]) -> None:
    client = Session()
    client.fetch(0, 0, [("a", [0])])
    client.fetch(9, 1)
    third = client.fetch(9, 3)
    client.fetch(9, 4)
    repeated = client.fetch(9, 4)
    client.fetch(9, 5)
    dissection = dissect(tshark, client.capture, scratch, passes)
    assert session_experts(dissection) == [(third, EPOCH_GAP, "note"), (repeated, EPOCH_GAP, "note")]
    messages = [e.message for e in dissection.experts if e.name == EPOCH_GAP]
    assert messages[0] == f"Unexpected session epoch 3 after frame {third - 2}: expected 2"


@PASSES
def test_epoch_wraparound(tshark: Tshark, scratch: Path, passes: tuple[str, ...]) -> None:
    client = Session()
    for epoch in (2**31 - 2, 2**31 - 1, 1, 2):
        client.fetch(9, epoch)
    assert session_experts(dissect(tshark, client.capture, scratch, passes)) == []


@PASSES
@pytest.mark.parametrize("error", [NOT_FOUND, INVALID_EPOCH])
def test_lost_session(tshark: Tshark, scratch: Path, error: int, passes: tuple[str, ...]) -> None:
    client = Session()
    client.fetch(0, 0, [("a", [0])])
    rejected = client.fetch(9, 1, response_session=0, error=error)
    opened = client.fetch(9, 0, [("b", [5])], response_session=10)
    client.fetch(10, 1, response_session=10)
    dissection = dissect(tshark, client.capture, scratch, passes)
    assert session_experts(dissection) == [(rejected + 1, LOST, "warning")]
    assert partitions_by_request(dissection) == [None, [("a", [0])], None, [("b", [5])]]
    assert dissection.pdus[-1].item.display_values("kafka.session.first_frame") == [str(opened)]


@PASSES
def test_sessions_are_per_connection(tshark: Tshark, scratch: Path, passes: tuple[str, ...]) -> None:
    """Different brokers may assign the same session ID."""
    pcap = Capture()
    one = Connection(pcap).open()
    other = Connection(pcap, client_port=50001, server_address="10.0.0.3").open()
    for connection, topic in ((one, "a"), (other, "b")):
        connection.request(fetch_request(1, 0, 0, [(topic, [0])]))
        connection.response(fetch_response(1, 9))
    for connection in (one, other):
        connection.request(fetch_request(2, 9, 1))
    dissection = dissect(tshark, pcap, scratch, passes)
    assert [session_partitions(pdu) for pdu in dissection.pdus[-2:]] == [[("a", [0])], [("b", [0])]]


def test_partition_list_is_capped(tshark: Tshark, scratch: Path) -> None:
    """Only the first 100 partitions are listed, unless a filter or field extraction references them."""
    client = Session()
    client.fetch(0, 0, [("a", range(150)), ("b", range(150))])
    for epoch in range(1, 4):
        client.fetch(9, epoch)
    dissection = dissect(tshark, client.capture, scratch)
    sessions = [session for pdu in dissection.pdus[1:] for session in pdu.item.all("kafka.session")]
    assert len(sessions) == 7
    for session in sessions:
        assert session.showname == "Fetch session 9, 300 partitions, of which 100 are listed"
        assert session.display_values("kafka.session.partition_count") == ["300"]
        assert session.display_values("kafka.session.partition") == [str(number) for number in range(100)]
    for name, count in (("topic_name", 2), ("partition", 300)):
        rows = tshark.fields(dissection.path, [f"kafka.session.{name}"], ["-Y", f"kafka.session.{name}"])
        assert [len(row[f"kafka.session.{name}"]) for row in rows] == [count] * 7
    found = tshark.read(dissection.path, ["-Y", 'kafka.session.topic_name == "b"', "-V"]).text
    assert found.count("[Topic: b]") == 7
