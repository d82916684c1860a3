# SPDX-License-Identifier: GPL-2.0-or-later
"""The numbers of kafka,producers and kafka,consumers, on generated traffic."""

import subprocess
from dataclasses import replace
from pathlib import Path

import pytest

from tests.common.cases import case
from tests.common.messages import FETCH, compact, int32
from tests.common.records import Batch
from tests.common.tables import pick, table
from tests.common.traffic import METADATA, Client, Topic, Traffic, structs

NOT_LEADER = 6
TRANSACTIONAL = 0x10


@pytest.fixture
def traffic() -> Traffic:
    return Traffic()


def rows(traffic: Traffic, scratch: Path, name: str, *columns: str, snaplen: int = 0) -> list[tuple]:
    """Returns the columns of a table, which must be the same with one pass and with two."""
    path = traffic.write(scratch / "traffic.pcap")
    if snaplen:
        subprocess.run(["editcap", "-s", str(snaplen), path, path := scratch / "truncated.pcap"], check=True)
    found = table(path, name, check_stderr=False)
    assert found == table(path, name, ["-2"], check_stderr=False)
    return [pick(row, *columns) for row in found]


def aged(traffic: Traffic, age: int, count: int = 1, offset: int = 0, span: int = 0) -> Batch:
    """Returns a batch whose first record is `age` milliseconds old."""
    first = traffic.time_ns // 10**6 - age
    return traffic.batch(count, offset, base_timestamp=first, max_timestamp=first + span)


def look_up(client: Client) -> None:
    client.exchange(METADATA, 9, structs(compact(client.topic.name)) + bytes(3), None)


def test_outcomes_of_writes(traffic: Traffic, scratch: Path) -> None:
    client = Client(traffic)
    first = traffic.batch(3, producer_id=7, producer_epoch=0, base_sequence=0)
    client.produce(first, error=NOT_LEADER, delay=30)
    client.produce(first, 0, delay=20)
    client.produce(traffic.batch(1, producer_id=7, producer_epoch=0, base_sequence=0), 0, partition=1, delay=10)
    client.produce(traffic.batch(5, producer_id=7, producer_epoch=0, base_sequence=3), None)
    columns = ("records", "failed", "retried", "unanswered", "requests", "per_request", "top_share", "errors")
    assert rows(traffic, scratch, "producers", *columns) == [(4, 3, 3, 5, 4, 3, 75, ["NOT_LEADER_OR_FOLLOWER 1"])]
    assert rows(traffic, scratch, "producers", "time_p50", "time_max") == [(pytest.approx(0.02, rel=0.02), 0.03)]


def test_many_requests_in_flight(traffic: Traffic, scratch: Path) -> None:
    client = Client(traffic)
    for start in range(0, 200, 20):
        with client.late_responses():
            for offset in range(start, start + 20):
                client.produce(traffic.batch(), offset, error=NOT_LEADER * (offset % 10 == 0))
    assert rows(traffic, scratch, "producers", "records", "failed", "unanswered") == [(180, 20, 0)]


def test_a_setting_that_varies_is_null(traffic: Traffic, scratch: Path) -> None:
    client = Client(traffic)
    client.produce(traffic.batch(), 0, acks=1)
    client.produce(traffic.batch(producer_id=1, producer_epoch=0, base_sequence=0), 1, acks=-1)
    assert rows(traffic, scratch, "producers", "acks", "idempotent", "transactional") == [(None, None, False)]


def test_ages_are_weighted_by_records(traffic: Traffic, scratch: Path) -> None:
    client = Client(traffic)
    for offset, (age, count) in enumerate([(50, 1), (40, 1), (4000, 3), (9000, 1)]):
        client.produce(aged(traffic, age, count), 10 * offset)
        client.fetch(10 * offset, aged(traffic, age, count, 10 * offset))
    for name in ("producers", "consumers"):
        assert rows(traffic, scratch, name, "age_p50", "age_max") == [(pytest.approx(4, rel=0.02), 9)]


@pytest.mark.parametrize(("fields", "age"), [({"base_timestamp": -1, "max_timestamp": -1}, None), ({}, -2)])
def test_a_missing_timestamp_and_a_clock_that_is_ahead(traffic: Traffic, scratch: Path, fields: dict, age: int) -> None:
    Client(traffic).fetch(0, traffic.batch(**fields) if fields else aged(traffic, -2000))
    assert rows(traffic, scratch, "consumers", "records", "age_p50", "age_max") == [(1, age, age)]


@pytest.mark.parametrize("by_id", [(), (FETCH,)])
@pytest.mark.parametrize(("group", "redelivered"), [("group", 4), ("other", 0)])
def test_redelivery_is_counted_for_the_group(
    traffic: Traffic, scratch: Path, by_id: tuple, group: str, redelivered: int
) -> None:
    old = Client(traffic, "old", member="a", by_id=by_id)
    new = Client(traffic, "new", member="b", group=group, by_id=by_id)
    old.fetch(0, traffic.batch(10))
    old.heartbeat()  # Its group becomes known after its last records.
    new.heartbeat()
    new.fetch(6, traffic.batch(8, 4))
    assert rows(traffic, scratch, "consumers", "client_id", "group", "records", "redelivered") == [
        ("old", "group", 10, 0),
        ("new", group, 6, redelivered),
    ]


def test_redelivery_after_the_topic_has_been_named(traffic: Traffic, scratch: Path) -> None:
    old, new = (Client(traffic, name, member=name, by_id=[FETCH]) for name in ("old", "new"))
    batch = aged(traffic, 0, 10)
    old.heartbeat()
    old.fetch(0, batch)
    for offset in range(10, 15):  # These writes reveal the name of the ID.
        written = aged(traffic, 0, 1, offset)
        Client(traffic, "writer").produce(written, offset, partition=1)
        new.fetch(offset, written, partition=1)
    new.heartbeat()
    new.fetch(0, batch)
    assert rows(traffic, scratch, "consumers", "client_id", "topic", "redelivered", "left") == [
        ("new", "orders", 10, False),
        ("old", "orders", 0, False),
    ]


def test_a_log_that_starts_again_is_not_redelivered(traffic: Traffic, scratch: Path) -> None:
    client = Client(traffic)
    client.fetch(0, traffic.batch(10), watermark=10)
    client.fetch(0, traffic.batch(3), watermark=3)
    assert rows(traffic, scratch, "consumers", "records", "redelivered") == [(13, 0)]


def test_one_client_id_in_two_groups(traffic: Traffic, scratch: Path) -> None:
    for group, topic in [("a", "only-a"), ("a", "both"), ("b", "both")]:
        client = Client(traffic, group=group, topic=Topic(topic))
        client.commit(0)
        client.fetch(0, traffic.batch(5))
    assert rows(traffic, scratch, "consumers", "topic", "group", "records", "redelivered") == [
        ("both", None, 10, None),
        ("only-a", "a", 5, 0),
    ]


def test_a_consumer_without_a_group_shares_the_client_id_of_a_member(traffic: Traffic, scratch: Path) -> None:
    member = Client(traffic)
    member.fetch(0, traffic.batch(2))
    member.commit(2)
    Client(traffic, topic=Topic("other")).fetch(0, traffic.batch())
    assert rows(traffic, scratch, "consumers", "topic", "group") == [("orders", "group"), ("other", None)]


def test_progress(traffic: Traffic, scratch: Path) -> None:
    client = Client(traffic)
    client.heartbeat()
    client.resume(2)
    client.fetch(2, traffic.batch(3, 2), watermark=10)
    client.fetch(0, watermark=0, partition=1)
    traffic.wait(1000)
    client.commit(5)
    traffic.wait(2000)
    Client(traffic, "writer").produce(traffic.batch(20), 10)
    columns = ("start_lag", "end_lag", "lag_unknown", "fetch_lag", "fetches", "empty_fetches", "commits")
    assert rows(traffic, scratch, "consumers", *columns) == [(8, 25, 1, 5, 2, 1, 1)]
    assert rows(traffic, scratch, "consumers", "since_fetch", "since_commit") == [(3, 2)]


def test_the_lag_belongs_to_the_last_reader(traffic: Traffic, scratch: Path) -> None:
    for name, offset in [("old", 0), ("new", 4)]:
        client = Client(traffic, name, member=name)
        client.fetch(offset, traffic.batch(4, offset), watermark=20)
        client.commit(offset + 4)
    assert rows(traffic, scratch, "consumers", "client_id", "end_lag") == [("new", 12), ("old", None)]


def test_a_member_that_never_fetches(traffic: Traffic, scratch: Path) -> None:
    Client(traffic).heartbeat()
    columns = ("topic", "group", "members", "assigned", "records", "fetches", "since_fetch", "age_p50", "end_lag")
    assert rows(traffic, scratch, "consumers", *columns) == [(None, "group", 1, None, 0, 0, None, None, None)]


def test_a_member_that_fetches_outside_the_capture(traffic: Traffic, scratch: Path) -> None:
    client = Client(traffic)
    client.commit(1)
    client.commit(2)
    assert rows(traffic, scratch, "consumers", "commits", "records", "fetches") == [(2, None, None)]


def test_a_topic_that_is_only_looked_up(traffic: Traffic, scratch: Path) -> None:
    look_up(Client(traffic, "unknown"))
    writer = Client(traffic, "writer")
    look_up(writer)
    writer.on(Topic("used")).produce(traffic.batch(), 0)
    look_up(writer)
    Client(traffic, "admin").metadata([1], [[1]])  # It asks for all topics.
    columns = ("client_id", "topic", "records", "lookups")
    idle = ("unknown", "orders", 0, 1)
    assert rows(traffic, scratch, "producers", *columns) == [("writer", "used", 1, 1), idle, ("writer", "orders", 0, 1)]
    assert rows(traffic, scratch, "consumers", *columns) == [idle]


def test_a_session_that_began_before_the_capture(traffic: Traffic, scratch: Path) -> None:
    body = (
        int32(-1) + int32(500) + int32(64) + int32(10**6) + b"\0" + int32(9) + int32(40) + structs() * 2 + compact("")
    )
    Client(traffic).exchange(FETCH, 12, body, bytes(6) + int32(9) + structs())
    columns = ("topic", "records", "fetches", "empty_fetches", "min_bytes")
    assert rows(traffic, scratch, "consumers", *columns) == [(None, 0, 1, 1, 64)]


def test_followers_are_not_consumers(traffic: Traffic, scratch: Path) -> None:
    Client(traffic).fetch(0, traffic.batch(), replica=2)
    assert rows(traffic, scratch, "consumers", "client_id") == []


@pytest.mark.parametrize(("batches", "records"), [(1, 30), (2, None)])
def test_records_are_unknown_if_truncation_may_hide_a_batch(
    traffic: Traffic, scratch: Path, batches: int, records: int | None
) -> None:
    client = Client(traffic)
    client.fetch(0, b"".join(bytes(traffic.batch(30, 30 * i)) for i in range(batches)))
    client.produce(traffic.batch(30), 0, partition=range(batches))
    for name in ("producers", "consumers"):
        assert rows(traffic, scratch, name, "records", snaplen=256) == [(records,)]


def test_requests_without_responses() -> None:
    (row,) = table(case("setups/requests-only"), "producers", check_stderr=False)
    assert pick(row, "records", "failed", "time_p50") == (None, None, None) and row["unanswered"] > 0


def test_the_age_in_topics_includes_aborted_batches(traffic: Traffic, scratch: Path) -> None:
    batch = replace(aged(traffic, 3000), attributes=TRANSACTIONAL, producer_id=7, producer_epoch=0, base_sequence=0)
    Client(traffic).fetch(0, batch, stable=1, aborted=[(7, 0)])
    assert rows(traffic, scratch, "topics", "aborted", "age") == [(1, 3)]
    assert rows(traffic, scratch, "consumers", "records", "age_max") == [(0, None)]
