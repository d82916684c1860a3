# SPDX-License-Identifier: GPL-2.0-or-later
"""Skipped offsets, unread partitions, and groups that left with a lag."""

from pathlib import Path

import pytest

from tests.common.cases import case
from tests.common.messages import FETCH, int16, int32
from tests.common.records import Batch, Record
from tests.common.tables import pick, table, table_with_warnings
from tests.common.traffic import Client, Traffic, join
from tests.common.tshark import scratch_dir

OUT_OF_RANGE, NOT_LEADER = 1, 6
TRANSACTIONAL, CONTROL = 0x10, 0x20


@pytest.fixture
def t() -> Traffic:
    return Traffic()


def rows(source: Traffic | Path, name: str, *options: str) -> list[dict]:
    path = source if isinstance(source, Path) else source.write(scratch_dir() / "traffic.pcap")
    return table(path, name, options, check_stderr=False)


def line(source: Traffic | Path, section: str) -> dict:
    return next(row for row in rows(source, "measurements") if row["section"] == section)


def outcome(source: Traffic | Path) -> tuple[int | None, int]:
    """Returns the skipped offsets, on which all tables must agree, and those in findings."""
    total = line(source, "reads")["values"]["skipped"]
    for arguments in ["topics"], ["consumers"], ["consumers", "-2"], ["summary"]:
        counts = [row["skipped"] for row in rows(source, *arguments)]
        assert sum(count or 0 for count in counts) == (total or 0), arguments
        assert all(count is None for count in counts) == (total is None), arguments
    return total, sum(row["count"] for row in rows(source, "findings,merge=no") if row["kind"] == "offset-reset")


def start(t: Traffic, generation: int, offset: int, *others: str, commit: int = -1, name: str = "app") -> Client:
    """Starts a member that reads 30 records. The `others` are outside the capture."""
    client = Client(t, name, member=f"member-{generation}")
    join(client, generation, roster=[client.member, *others])
    client.resume(commit)
    client.fetch(offset, t.batch(30, offset), 200)
    return client


def stop(client: Client) -> None:
    client.leave()
    client.tcp.close()
    client.traffic.wait(20000)


@pytest.mark.parametrize(
    ("name", "count"),
    [
        ("incidents/restart-skips-records", 40),
        ("incidents/offset-reset", 903),
        ("staged/offset-reset", 287),
        ("incidents/crash-skips-records-848", 236),
        ("incidents/static-crash-skips-records", 62),
        ("incidents/static-restart-skips-records-848", 64),
        ("drills/random-group-id", 119),
        ("drills/never-commits-latest-sarama", 73),
    ],
)
def test_recorded(name: str, count: int) -> None:
    assert outcome(case(name)) == (count, count)


def test_skipped_offsets_are_those_that_were_not_delivered() -> None:
    """The 4 offsets that were fetched but not committed do not count."""
    path = case("drills/seek-to-end-on-assignment")
    fetched = [row for row in rows(path, "topics") if row["skipped"]]
    assert sum(row["last_offset"] + 1 - row["first_offset"] - row["records"] for row in fetched) == 316
    assert outcome(path) == (316, 316)


def test_missing_commits_are_no_hang() -> None:
    [row] = rows(case("incidents/restart-skips-records"), "findings")
    assert row["cause"].startswith("The group had no committed offset") and "thread dump" not in str(row)


@pytest.mark.parametrize("name", ["app", "renamed"])
def test_restart_without_a_commit(t: Traffic, name: str) -> None:
    stop(start(t, 1, 50))
    assert outcome(t) == (0, 0)
    start(t, 3, 100, name=name)
    assert outcome(t) == (20, 20)


def test_restart_of_a_member_that_joined_before_the_capture(t: Traffic) -> None:
    old = Client(t)
    old.heartbeat()
    old.fetch(50, t.batch(30, 50))
    stop(old)
    start(t, 3, 100)
    assert outcome(t) == (20, 20)


def test_restart_beside_a_group_with_the_same_client_id(t: Traffic) -> None:
    """The group of the first fetches is unknown, because the client has two."""
    Client(t, group="other").heartbeat()
    old = Client(t)
    old.heartbeat()
    old.fetch(50, t.batch(30, 50))
    stop(old)
    start(t, 3, 100)
    assert outcome(t) == (20, 20)


def test_offsets_count_once_if_each_restart_skips_them(t: Traffic) -> None:
    for generation, offset in (1, 100), (3, 150):
        client = Client(t, member=f"member-{generation}")
        join(client, generation, roster=[client.member])
        client.resume(10)
        client.fetch(offset, t.batch(30, offset), 200, log_start=20)
        stop(client)
    assert outcome(t) == (90 + 20, 90 + 20)


def test_reset_without_an_error_counts_once(t: Traffic) -> None:
    for _ in range(2):
        client = Client(t)
        client.resume(19)
        client.fetch(50, log_start=20)
        assert outcome(t) == (31, 31)


def test_seeks_are_no_resets(t: Traffic) -> None:
    client = Client(t)
    client.resume(20)
    client.fetch(50, log_start=20)
    client.fetch(0, error=OUT_OF_RANGE, log_start=20)
    client.fetch(20, log_start=20)
    assert rows(t, "findings") == []


@pytest.mark.parametrize("continues_at", [40, 45])
def test_rewind_with_a_shared_client_id(t: Traffic, continues_at: int) -> None:
    healthy = Client(t)
    healthy.fetch(40, log_start=20)
    Client(t).fetch(60, error=OUT_OF_RANGE, log_start=20)
    healthy.fetch(continues_at, log_start=20)
    assert rows(t, "findings") == []
    Client(t).fetch(20, log_start=20)
    assert [row["count"] for row in rows(t, "findings")] == [40]


def start_group(t: Traffic, group: str, offset: int, *others: str, name: str = "app", **options) -> Client:
    """Starts the first member of a group without a commit, and reads 30 records."""
    client = Client(t, name, group=group, **options)
    join(client, 1, roster=[client.member, *others])
    client.resume(-1)
    client.fetch(offset, t.batch(30, offset), offset + 30)
    return client


def skips(t: Traffic) -> tuple[int | None, int]:
    """Like outcome(), for the findings that say "skipped"."""
    found = rows(t, "findings,merge=no")
    return outcome(t)[0], sum(row["count"] for row in found if " skipped " in row["title"])


@pytest.mark.parametrize(
    ("name", "address", "count"), [("app", "10.0.0.1", 20), ("app", "10.0.0.2", 20), ("rdkafka", "10.0.0.1", 0)]
)
def test_new_group_id(t: Traffic, name: str, address: str, count: int) -> None:
    old = start_group(t, "old", 50, name=name)
    old.commit(80)
    stop(old)
    start_group(t, "new", 100, name=name, address=address)
    assert skips(t) == (count, count)
    assert [row["severity"] for row in rows(t, "findings")] == ["warning" if count else "note"]


@pytest.mark.parametrize("is_late", [False, True])
def test_new_group_id_before_the_name_of_the_topic(t: Traffic, is_late: bool) -> None:
    if not is_late:
        Client(t).metadata([1], [[1]], has_id=True)
    old = start_group(t, "old", 50, by_id={FETCH})
    old.commit(75)
    stop(old)
    start_group(t, "new", 100, by_id={FETCH}).metadata([1], [[1]], has_id=True)
    found, warnings = table_with_warnings(t.write(scratch_dir() / "traffic.pcap"), "findings")
    assert [row["count"] for row in found] == ([] if is_late else [20])
    assert ("arrived too late" in str(warnings)) == is_late


@pytest.mark.parametrize(("then", "expected"), [(None, (490, 490)), ("commit", (0, 0)), ("rebalance", (None, 0))])
def test_slow_start_at_a_deleted_offset(t: Traffic, then: str | None, expected: tuple) -> None:
    client = Client(t)
    join(client, 1, roster=[client.member])
    client.resume(10)
    for _ in range(4):
        t.wait(3000)
        client.heartbeat()
    if then == "commit":
        client.commit(500)
    if then == "rebalance":
        join(client, 2, roster=[client.member, "far"])
        t.wait(11000)
    client.fetch(500, t.batch(30, 500), 530, log_start=500)
    assert outcome(t) == expected


def test_chain_of_new_group_ids(t: Traffic) -> None:
    """Only the first group lives long enough to commit."""
    for number, offset in enumerate([50, 100, 150, 200]):
        client = start_group(t, f"group-{number}", offset)
        if number == 0:
            client.commit(80)
        client.tcp.close()
        t.wait(1000)
    assert skips(t) == (60, 60)


@pytest.mark.parametrize("doubt", ["still-running", "other-member", "leader-change", "gap"])
def test_old_group_may_have_read_further(t: Traffic, doubt: str) -> None:
    Client(t).metadata([1, 2], [[1, 2]])
    old = start_group(t, "old", 50, *["far"] * (doubt == "other-member"))
    old.commit(80)
    seen = len(t.frames)
    if doubt == "leader-change":
        old.metadata([1, 2], [[2, 1]])
    if doubt != "still-running":
        stop(old)
    if doubt == "gap":
        del t.frames[seen:]
    start_group(t, "new", 100)
    assert skips(t) == (0, 0)


def test_skip_after_the_log_became_shorter(t: Traffic) -> None:
    client = start(t, 1, 150)
    client.fetch(180, error=OUT_OF_RANGE)
    client.fetch(0, t.batch(5))
    client.fetch(5, error=OUT_OF_RANGE, log_start=25)
    client.fetch(25, t.batch(1, 25), log_start=25)
    assert outcome(t)[0] == 20
    titles = [row["title"] for row in rows(t, "findings,merge=no")]
    assert sorted(titles) == [f"Group group {each} offsets in orders-0" for each in ("skipped 20", "went back 180")]


def test_only_proven_skips_are_called_skipped(t: Traffic) -> None:
    """A member outside the capture may have read these offsets without a commit."""
    start(t, 3, 100, commit=60)
    assert line(t, "reads")["values"]["skipped"] is None
    assert [row["title"] for row in rows(t, "findings")] == [
        "Group group started 40 offsets after its commit in orders-0"
    ]


def test_restart_at_the_beginning(t: Traffic) -> None:
    stop(start(t, 1, 0))
    client = start(t, 3, 0)
    for offset in range(30, 60):
        t.wait(3000)
        client.heartbeat()
        client.fetch(offset, t.batch(1, offset), 200)
    assert pick(line(t, "reads")["values"], "redelivered", "skipped") == (30, 0)
    [row] = rows(t, "findings")
    assert pick(row, "kind", "count") == ("records-reread", 30) and "thread dump" not in str(row)


@pytest.mark.parametrize("commit", [-1, 100])
@pytest.mark.parametrize(("before", "generation", "after"), [(["far"], 3, []), ([], 3, ["far"]), ([], 5, [])])
def test_member_on_another_host(t: Traffic, before: list, generation: int, after: list, commit: int) -> None:
    stop(start(t, 1, 50, *before))
    start(t, generation, 100, *after, commit=commit)
    assert outcome(t) == (None if commit < 0 else 0, 0)


@pytest.mark.parametrize("commit", [-1, 100])
def test_partition_moves_away_and_returns(t: Traffic, commit: int) -> None:
    client = start(t, 1, 50)
    join(client, 2, assigned=[], roster=[client.member, "far"])
    join(client, 3, roster=[client.member])
    client.resume(commit)
    client.fetch(100)
    assert outcome(t) == (None if commit < 0 else 0, 0)


@pytest.mark.parametrize(("epoch", "waits", "count"), [(3, False, 20), (5, False, 0), (3, True, 0)])
def test_consumer_protocol(t: Traffic, epoch: int, waits: bool, count: int) -> None:
    """A new member waits for a partition that another one holds."""
    for granted, offset in (1, 50), (epoch, 100):
        client = Client(t, member=f"member-{granted}")
        client.metadata([1], [[1]], has_id=True)
        client.consumer_heartbeat(0, granted, is_assigned=not waits)
        client.consumer_heartbeat(granted)
        client.resume(-1)
        client.fetch(offset, t.batch(30, offset))
        client.consumer_heartbeat(-1)
        client.tcp.close()
    assert outcome(t) == (count or None, count)


@pytest.mark.parametrize("jump", [0, 1])
@pytest.mark.parametrize("is_compacted", [False, True])
def test_offsets_without_delivered_records(t: Traffic, is_compacted: bool, jump: int) -> None:
    client = start(t, 1, 50)
    if is_compacted:
        client.fetch(80, t.batch(2, 90, last_offset_delta=9))
    else:
        marker = Batch(
            [Record(0, bytes(4), int16(0) + int32(0))],
            base_offset=99,
            attributes=TRANSACTIONAL | CONTROL,
            producer_id=7,
        )
        aborted = t.batch(19, 80, attributes=TRANSACTIONAL, producer_id=7)
        client.fetch(80, bytes(aborted) + bytes(marker), stable=200, aborted=[(7, 80)])
    stop(client)
    start(t, 3, 100 + jump)
    assert outcome(t) == (jump, jump)


@pytest.mark.parametrize("then", ["continues", "restarts", "restarts-in-the-gap"])
def test_gap_in_the_capture(t: Traffic, then: str) -> None:
    client = start(t, 1, 50)
    seen = len(t.frames)
    client.fetch(80, t.batch(20, 80))
    if then == "restarts-in-the-gap":
        stop(client)
    del t.frames[seen:]
    if then == "restarts":
        stop(client)
    if then == "continues":
        client.fetch(100)
    else:
        start(t, 3, 100)
    assert outcome(t) == (None, 0)


@pytest.mark.parametrize(("error", "expected"), [(0, (20, 0)), (OUT_OF_RANGE, (20, 20)), (NOT_LEADER, (None, 0))])
def test_jump_on_one_connection(t: Traffic, error: int, expected: tuple) -> None:
    client = start(t, 1, 50)
    client.fetch(80, error=error)
    client.fetch(100)
    assert outcome(t) == expected


@pytest.mark.parametrize(
    ("commit", "expected"), [(5000, (0, 0)), (-1, (None, 0)), (None, (None, 0)), (80, (4920, 4920))]
)
def test_rejection_before_a_handover(t: Traffic, commit: int | None, expected: tuple) -> None:
    client = start(t, 1, 50)
    client.fetch(80, error=OUT_OF_RANGE)
    join(client, 2, assigned=[], roster=[client.member, "far"])
    join(client, 3, roster=[client.member])
    if commit is not None:
        client.resume(commit)
    client.fetch(5000, t.batch(3, 5000), log_start=90)
    assert outcome(t) == expected


@pytest.mark.parametrize("partition", [0, 1])
def test_unexplained_jump_hides_no_skip(t: Traffic, partition: int) -> None:
    client = Client(t)
    client.fetch(50, t.batch(30, 50))
    assert outcome(t) == (0, 0)
    client.fetch(1000, t.batch(3, 1000))
    assert outcome(t) == (None, 0) and "skipped" not in line(t, "reads")["text"]
    client.fetch(1003, error=OUT_OF_RANGE, partition=partition)
    client.fetch(1010, t.batch(1, 1010), partition=partition)
    assert outcome(t) == (7, 7)


@pytest.mark.parametrize(("epochs", "count"), [([2, 3], 20), ([3], 20), ([3, 3], 0), ([2, 3, 4], 0), ([4], 0)])
def test_crash_with_the_consumer_protocol(t: Traffic, epochs: list[int], count: int) -> None:
    """The successor receives the partition in the last of its epochs."""
    for granted, offset in ([1], 50), (epochs, 100):
        t.wait(50000)
        client = Client(t, member=f"member-{offset}")
        client.metadata([1], [[1]], has_id=True)
        for step, epoch in enumerate(granted):
            client.consumer_heartbeat([0, *granted][step], epoch, is_assigned=step == len(granted) - 1)
        client.resume(-1)
        client.fetch(offset, t.batch(30, offset))
        client.tcp.close()
    assert outcome(t) == (count or None, count)


def test_static_member_replaces_itself() -> None:
    assert line(case("incidents/static-crash-skips-records"), "groups")["values"]["members"] == 1


def test_revoked_partition_adds_no_lag() -> None:
    [row] = rows(case("incidents/healthy-scale-out"), "consumers")
    assert pick(row, "assigned", "end_lag", "lag_unknown") == (2, 11, 1)


def test_a_filter_causes_no_skip(t: Traffic) -> None:
    stop(start(t, 1, 0))
    stop(start(t, 3, 30, name="hidden"))
    start(t, 5, 60)
    assert [pick(row, "records", "skipped") for row in rows(t, 'consumers,kafka.client_id == "app"')] == [(60, 0)]


def test_unread_partitions() -> None:
    reads = line(case("incidents/unread-partitions"), "reads")
    assert "seen to read 3 of 5 written partitions of bookings (confirmations)" in reads["text"]
    assert pick(reads["values"], "read_partitions", "written_partitions") == (3, 5)


@pytest.mark.parametrize(("commit", "leaves", "lag"), [(190, True, 10), (191, True, None), (190, False, None)])
def test_last_member_leaves(t: Traffic, commit: int, leaves: bool, lag: int | None) -> None:
    client = start(t, 1, 165)
    client.commit(commit)
    if leaves:
        stop(client)
    groups = line(t, "groups")
    assert groups["values"]["lag_after_leaving"] == lag
    assert ("last visible member left, lag of at least 10 (group)" in groups["text"]) == (lag is not None)
