# SPDX-License-Identifier: GPL-2.0-or-later
"""
The model and its events on real captures of each group protocol, read through dump_model. The captures are split by
the framing oracle, and their consumers ran until they had caught up. Scripted traffic covers the rest.
"""

import json
import os
import struct
import subprocess
from collections.abc import Callable, Iterable
from pathlib import Path

import pytest

from tests.common.manifest import capture
from tests.common.messages import compact, compact_array, int16, int32
from tests.common.splitter import REQUEST, split
from tests.common.tables import table
from tests.common.traffic import Client, Traffic, structs
from tests.common.tshark import REPO

PROGRAM = Path(os.environ.get("KAFKA_BUILD_DIR", REPO / "build")) / "tests" / "dump_model"
CLASSIC, CONSUMER, SHARE, STREAMS = 1, 2, 3, 4
REBALANCE_IN_PROGRESS, GROUP_ID_NOT_FOUND = 27, 69


def dump(path: Path, ports: Iterable[int], last_frame: int = 2**32) -> list[dict]:
    pdus = sorted(split(path, ports), key=lambda pdu: pdu.frame)
    stream = b"".join(
        struct.pack(">IIQ?I", pdu.stream, pdu.frame, pdu.time_ns, pdu.direction == REQUEST, pdu.length) + pdu.data
        for pdu in pdus
        if pdu.kind == "message" and pdu.complete and pdu.frame <= last_frame
    )
    output = subprocess.run([PROGRAM], input=stream, capture_output=True, check=True).stdout
    return [json.loads(line) for line in output.splitlines()]


def dump_sample(name: str, last_frame: int = 2**32) -> list[dict]:
    return dump(capture(name).path, capture(name).ports, last_frame)


def of_kind(lines: list[dict], kind: str) -> list[dict]:
    return [line for line in lines if line["kind"] == kind]


def work(lines: list[dict], group_type: int) -> dict[tuple[str, int], dict]:
    rows = [
        row for row in of_kind(lines, "work") if row["type"] == group_type and ("committed" in row or row["acquired"])
    ]
    return {(row["topic"], row["partition"]): row for row in rows}


@pytest.mark.parametrize(
    ("name", "group_type", "last_frame"),
    [
        ("java-4.4-classic-two-members", CLASSIC, 2**32),
        ("java-4.4-classic-cooperative", CLASSIC, 2**32),
        ("java-4.4-kip848-two-members", CONSUMER, 231),
        ("java-4.4-streams-kip1071", STREAMS, 450),
    ],
)
def test_two_members_share_four_partitions(name: str, group_type: int, last_frame: int) -> None:
    """`last_frame` precedes the first leave."""
    rows = work(dump_sample(name, last_frame), group_type).values()
    owners = sorted(row["owner"] for row in rows)
    assert len(rows) == 4
    assert owners[0] == owners[1] != owners[2] == owners[3]
    assert {row["members"] for row in rows} == {2}
    for row in work(dump_sample(name), group_type).values():
        assert 0 < row["committed"] == row["log_end"]


def test_members_that_left_own_nothing() -> None:
    rows = work(dump_sample("java-4.4-kip848-two-members"), CONSUMER).values()
    assert [(row["members"], row.get("owner")) for row in rows] == [(0, None)] * 4


def test_share_group_counts_acquired_and_released_records() -> None:
    sample = capture("java-4.4-share-group")
    rows = work(dump_sample(sample.name), SHARE)
    delivered = {(row["topic"], row["partition"]): row for row in table(sample.path, "topics", sample.options)}
    assert len(rows) == 2
    for key, row in rows.items():
        assert row["acquired"] == delivered[key]["records"]
        assert row["released"] == delivered[key]["refetched"] > 0


@pytest.mark.parametrize(
    ("name", "expected"),
    [
        ("java-4.4-classic-two-members", [(56, "join", 0), (140, "join", 1)]),
        ("java-4.4-kip848-two-members", [(52, "join", 0), (143, "join", 1), (253, "leave", 1)]),
        ("java-4.4-share-group", [(45, "join", 0), (69, None, None)]),
        ("java-4.4-streams-kip1071", [(158, "join", 0), (177, None, None), (537, "join", 2)]),
        ("hard-midstream-small", []),
    ],
)
def test_rebalances(name: str, expected: list[tuple]) -> None:
    """Each is its frame, its cause, and the number of the member that caused it, in order of joining."""
    lines = dump_sample(name)
    members = list(dict.fromkeys(event["member"] for event in of_kind(lines, "joined")))
    events = of_kind(lines, "rebalanced")
    causes = [members.index(event["cause_member"]) if "cause" in event else None for event in events]
    assert [
        (event["frame"], event.get("cause"), cause) for event, cause in zip(events, causes, strict=True)
    ] == expected
    assert [event["duration"] > 0 for event in events] == [cause is not None for cause in causes]


def test_rebalance_lasts_from_the_request_to_the_last_member() -> None:
    sample = capture("java-4.4-kip848-two-members")
    pdus = split(sample.path, sample.ports)
    join, end = (next(pdu for pdu in pdus if pdu.frame == frame) for frame in (122, 143))
    assert of_kind(dump_sample(sample.name), "rebalanced")[1]["duration"] == end.time_ns - join.pair.time_ns


def test_acknowledged_writes_and_leader_change() -> None:
    sample = capture("cluster-4.4-leader-change")
    lines = dump_sample(sample.name)
    produced = [row for row in table(sample.path, "topics", sample.options) if row["api"] == "Produce"]
    assert (
        sum(event["end"] - event["first"] for event in of_kind(lines, "write"))
        == sum(row["records"] for row in produced)
        > 0
    )
    changes = [event for event in of_kind(lines, "leader") if event["topic"] == "clt"]
    assert [(event["partition"], event["from"], event["to"]) for event in changes] == [(2, 2, 3)]
    assert sorted(event["partition"] for event in of_kind(lines, "isr") if event["topic"] == "clt") == [0, 1, 2]


class Member(Client):
    """A group member whose methods take the generations or epochs and the partitions."""

    def __init__(self, traffic: Traffic, name: str) -> None:
        super().__init__(traffic, name, member=name)

    def _request(self, generation: int) -> bytes:
        return compact(self.group) + int32(generation) + compact(self.member) + compact(None)

    def rejoin(self, generation: int) -> None:
        body = compact(self.group) + int32(45000) + int32(300000) + compact(self.member) + compact(None)
        body += compact("consumer") + structs(compact("range") + compact(""))
        answer = bytes(6) + int32(generation) + compact("range") + compact("") + compact(self.member) + structs()
        self.exchange(11, 6, body, answer)

    def sync(self, generation: int, is_answered: bool = True) -> None:
        self.exchange(14, 4, self._request(generation) + structs(), bytes(6) + compact("") if is_answered else None)

    def classic_beat(self, generation: int, error: int = 0) -> None:
        self.exchange(12, 4, self._request(generation), int32(0) + int16(error))

    def beat(self, epoch: int, new_epoch: int, partitions: list[int] | None = None) -> None:
        body = compact(self.group) + compact(self.member) + int32(epoch) + bytes(2) + int32(10000) + bytes(4)
        topics = structs(self.topic.id + compact_array([int32(index) for index in partitions or []]))
        assignment = b"\xff" if partitions is None else b"\1" + topics + b"\0"
        self.exchange(68, 1, body, bytes(7) + compact(self.member) + int32(new_epoch) + int32(5000) + assignment)


def dump_traffic(traffic: Traffic, directory: Path) -> list[dict]:
    traffic.write(directory / "model.pcap")
    return dump(directory / "model.pcap", [9092])


def classic_pair(t: Traffic, a: Member, b: Member) -> None:
    with a.late_responses():
        a.rejoin(1)
        b.rejoin(1)
    a.classic_beat(1)
    a.sync(1)
    b.sync(1)
    t.wait(1000)


def classic_leave(t: Traffic, a: Member, b: Member, _: Member) -> list[tuple]:
    b.leave()
    t.wait(3000)
    a.classic_beat(1, REBALANCE_IN_PROGRESS)
    a.rejoin(2)
    t.wait(10)
    a.sync(2)
    return [("leave", "B", 3010, 1)]


def classic_slow_rolling_restart(t: Traffic, a: Member, b: Member, c: Member) -> list[tuple]:
    b.leave()
    t.wait(1000)
    a.classic_beat(1, REBALANCE_IN_PROGRESS)
    with a.late_responses(), c.late_responses():
        c.rejoin(2)
        a.rejoin(2)
        t.wait(100000)
    a.sync(2)
    return [("leave", "B", 101000, 2)]


def classic_crash(t: Traffic, a: Member, *_: Member) -> list[tuple]:
    t.wait(45000)
    a.classic_beat(1, REBALANCE_IN_PROGRESS)
    a.rejoin(2)
    t.wait(10)
    a.sync(2)
    return [(None, None, 10, 1)]


def classic_requests_without_effect(t: Traffic, a: Member, b: Member, c: Member) -> list[tuple]:
    b.rejoin(1)
    b.sync(1)
    c.leave(error=25)
    t.wait(1000)
    a.rejoin(2)
    t.wait(10)
    a.sync(2)
    return [("join", "A", 10, 1)]


def classic_restart_of_all(t: Traffic, a: Member, b: Member, c: Member) -> list[tuple]:
    b.leave()
    a.classic_beat(1, REBALANCE_IN_PROGRESS)
    a.leave()
    t.wait(20000)
    c.rejoin(3)
    t.wait(10)
    c.sync(3)
    return [("join", "C", 10, 1)]


def classic_missing_sync_response(t: Traffic, a: Member, b: Member, c: Member) -> list[tuple]:
    b.leave()
    a.rejoin(2)
    a.sync(2, is_answered=False)
    a.classic_beat(2)
    t.wait(20000)
    c.rejoin(3)
    t.wait(10)
    c.sync(3)
    return [("join", "C", 10, 1)]


def consumer_overlapping_joins(t: Traffic, a: Member, b: Member, c: Member) -> list[tuple]:
    b.beat(0, 2, [])
    t.wait(3000)
    c.beat(0, 3, [])
    b.beat(2, 3)
    a.beat(1, 1, [0])
    t.wait(200)
    a.beat(1, 3)
    b.beat(3, 3, [1])
    t.wait(4000)
    c.beat(3, 3, [2])
    return [("join", "B", 7200, 3)]


def consumer_new_owner_is_not_captured(t: Traffic, a: Member, b: Member, _: Member) -> list[tuple]:
    b.beat(0, 2, [])
    a.beat(1, 1, [0])
    t.wait(200)
    a.beat(1, 2)
    t.wait(4000)
    b.beat(2, 2)
    return [("join", "B", 200, 2)]


def consumer_joiner_is_not_captured(_: Traffic, a: Member, *__: Member) -> list[tuple]:
    a.beat(1, 1, [0])
    a.beat(1, 2)
    return [(None, None, None, 1)]


def consumer_crash(t: Traffic, _: Member, b: Member, __: Member) -> list[tuple]:
    t.wait(40000)
    b.beat(0, 2, [])
    t.wait(5000)
    b.beat(2, 3, [0, 1, 2])
    t.wait(20000)
    b.beat(3, 3)
    return [("join", "B", 5000, 1)]


def consumer_static_restart(t: Traffic, a: Member, b: Member, c: Member) -> list[tuple]:
    b.beat(1, 1, [])
    b.beat(-2, -2)
    c.beat(0, 1, [])
    t.wait(1000)
    c.beat(-1, -1)
    t.wait(2000)
    a.beat(1, 2)
    return [("leave", "C", 2000, 1)]


def consumer_joined_by_classic_member(_: Traffic, __: Member, b: Member, ___: Member) -> list[tuple]:
    b.rejoin(2)
    b.sync(2)
    return [("join", "B", 0, 2)]


@pytest.mark.parametrize(
    "script",
    [
        classic_leave,
        classic_slow_rolling_restart,
        classic_crash,
        classic_requests_without_effect,
        classic_restart_of_all,
        classic_missing_sync_response,
        consumer_overlapping_joins,
        consumer_new_owner_is_not_captured,
        consumer_joiner_is_not_captured,
        consumer_crash,
        consumer_static_restart,
        consumer_joined_by_classic_member,
    ],
)
def test_scripted_rebalances(script: Callable[..., list[tuple]], tmp_path: Path) -> None:
    """A script continues a stable group. It returns each cause, its member, the milliseconds and the group's size."""
    traffic = Traffic()
    a, b, c = (Member(traffic, name) for name in "ABC")
    if script.__name__.startswith("classic"):
        classic_pair(traffic, a, b)
    else:
        a.beat(0, 1, [0, 1, 2])
    expected = script(traffic, a, b, c)
    first, *events = of_kind(dump_traffic(traffic, tmp_path), "rebalanced")
    assert (first["epoch"], first["cause_member"]) == (1, "A")
    assert [
        (e.get("cause"), e.get("cause_member"), e["duration"] / 10**6 if e["duration"] >= 0 else None, e["members"])
        for e in events
    ] == expected


def test_revocation_of_an_assignment_from_before_the_capture(tmp_path: Path) -> None:
    traffic = Traffic()
    a, b = Member(traffic, "A"), Member(traffic, "B")
    a.beat(7, 7)
    b.beat(0, 8, [])
    a.beat(7, 7, [0])
    a.beat(7, 8)
    traffic.wait(4000)
    b.beat(8, 8, [1])
    events = of_kind(dump_traffic(traffic, tmp_path), "rebalanced")
    assert [(event["frame"], event["duration"]) for event in events] == [(len(traffic.frames), 4 * 10**9)]


def test_rejected_requests_keep_the_group_type(tmp_path: Path) -> None:
    traffic = Traffic()
    member, stranger = Member(traffic, "A"), Member(traffic, "S")
    member.classic_beat(1)
    member.commit(3)
    names, error = compact("group") + compact("S") + int32(0), int32(0) + int16(GROUP_ID_NOT_FOUND) + compact(None)
    stranger.exchange(76, 1, names + bytes(2), error + compact(None) + bytes(8) + b"\xff")
    stranger.exchange(79, 1, names + structs(), error + structs() + structs())
    assert [row["type"] for row in of_kind(dump_traffic(traffic, tmp_path), "work")] == [CLASSIC]


@pytest.mark.parametrize("tasks", [700, 5000])
def test_partitions_of_streams_tasks_are_bounded(tasks: int, tmp_path: Path) -> None:
    traffic = Traffic()
    subtopology = compact("0") + compact_array([compact(f"t{i}") for i in range(64)]) + b"\1" * 5
    body = compact("group") + compact("A") + bytes(10) + int32(1000) + b"\1" + int32(0) + structs(subtopology)
    body += b"\0\1\1\1\0\xff" + bytes(4)
    active = structs(compact("0") + compact_array([int32(i) for i in range(tasks)]))
    answer = bytes(7) + compact("A") + int32(1) + bytes(12) + b"\1" + active + b"\1\1" + bytes(5)
    Client(traffic).exchange(88, 0, body, answer)
    budget = 50000 + 16 * len(traffic.frames)
    assert of_kind(dump_traffic(traffic, tmp_path), "dropped")[0]["count"] == max(63 * tasks - budget, 0)
