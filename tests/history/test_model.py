# SPDX-License-Identifier: GPL-2.0-or-later
"""
The model and its events on real captures of each group protocol, read through dump_model. The captures are split by
the framing oracle, and their consumers ran until they had caught up.
"""

import json
import os
import struct
import subprocess
from collections.abc import Iterable
from pathlib import Path

import pytest

from tests.common.manifest import capture
from tests.common.splitter import REQUEST, split
from tests.common.tables import table
from tests.common.tshark import REPO

PROGRAM = Path(os.environ.get("KAFKA_BUILD_DIR", REPO / "build")) / "tests" / "dump_model"
CLASSIC, CONSUMER, SHARE, STREAMS = 1, 2, 3, 4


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
    rows = [row for row in of_kind(lines, "work") if row["type"] == group_type and "committed" in row]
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
        assert 0 < row["committed"] == row["position"] == row["log_end"]


def test_members_that_left_own_nothing() -> None:
    rows = work(dump_sample("java-4.4-kip848-two-members"), CONSUMER).values()
    assert [(row["members"], row.get("owner")) for row in rows] == [(0, None)] * 4


def test_share_group_settles_what_it_acquired() -> None:
    sample = capture("java-4.4-share-group")
    rows = work(dump_sample(sample.name), SHARE)
    delivered = {(row["topic"], row["partition"]): row for row in table(sample.path, "topics", sample.options)}
    assert len(rows) == 2
    for key, row in rows.items():
        assert row["acquired"] == row["accepted"] + row["released"] + row["rejected"] == delivered[key]["records"]
        assert row["released"] == delivered[key]["refetched"] > 0
        assert row["position"] == row["committed"] == delivered[key]["last_offset"] + 1


@pytest.mark.parametrize(
    ("name", "expected"),
    [
        ("java-4.4-classic-two-members", [(56, "join", 0), (140, "join", 1)]),
        ("java-4.4-kip848-two-members", [(52, "join", 0), (140, "join", 1), (253, "leave", 1)]),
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
    join, end = (next(pdu for pdu in pdus if pdu.frame == frame) for frame in (122, 140))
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
