# SPDX-License-Identifier: GPL-2.0-or-later
"""Commits, groups and transactions in captures that show only part of what a client did."""

from pathlib import Path

import pytest

from tests.common.cases import case
from tests.common.fetch import fetch_request, fetch_response
from tests.common.messages import (
    array,
    compact,
    compact_array,
    heartbeat_request,
    int16,
    int32,
    int64,
    request,
    response,
    string,
)
from tests.common.pcap_writer import Capture, Connection
from tests.common.records import sample_batch
from tests.common.tables import pick, table, table_with_warnings
from tests.common.traffic import Client, Traffic
from tests.common.tshark import Tshark

OFFSET_COMMIT, END_TXN, TXN_OFFSET_COMMIT = 8, 26, 28
PRODUCER = int64(7) + int16(0)


def host(pcap: Capture, number: int) -> Connection:
    return Connection(pcap, client_address=f"10.0.1.{number}").open()


def fetch(connection: Connection, topic: str) -> None:
    connection.request(fetch_request(1, 0, -1, [(topic, [0])]))
    connection.response(fetch_response(1, 0, [(topic, [(0, 10, sample_batch(0, 3))])]))


def commit(connection: Connection, group: str, topic: str, offset: int, api: int = OFFSET_COMMIT) -> None:
    offsets = array([string(topic) + array([int32(0) + int64(offset) + string("")])])
    if api == OFFSET_COMMIT:
        connection.request(request(api, 5, 2, string(group) + int32(1) + string("member") + offsets))
    else:
        connection.request(request(api, 0, 2, string("tx") + string(group) + PRODUCER + offsets))
    connection.response(response(2, int32(0) + array([string(topic) + array([int32(0) + int16(0)])])))


def end_transaction(connection: Connection) -> None:
    connection.request(request(END_TXN, 0, 3, string("tx") + PRODUCER + b"\1"))
    connection.response(response(3, int32(0) + int16(0)))


ROWS = [("a", "Fetch", ["ga"], 3, 9), ("a", "OffsetCommit", ["slow"], None, 6), ("b", "Fetch", ["gb"], 3, 8)]


@pytest.mark.parametrize(
    ("options", "expected"),
    [("", ROWS), (",topic=a", ROWS[:2]), (",group=gb", ROWS[2:]), (",topic=a,group=slow", ROWS[1:2])],
)
def test_groups_and_selection(scratch: Path, options: str, expected: list) -> None:
    pcap = Capture()
    shared = host(pcap, 1)
    for offset, topic in enumerate("ab", 1):
        fetch(shared, topic)
        commit(shared, f"g{topic}", topic, offset)
    commit(host(pcap, 2), "slow", "a", 4)
    rows = table(pcap.write(scratch / "groups.pcap"), f"topics{options}")
    assert [pick(row, "topic", "api", "group", "records", "lag") for row in rows] == expected


def test_groups_that_share_a_partition_stay_ambiguous() -> None:
    (row,) = table(case("two-groups-one-client-id"), "topics,group=mail")
    assert pick(row, "group", "lag", "refetched") == (["mail", "search"], None, None)


def test_selection_reports_unknown_names(scratch: Path) -> None:
    rows, warnings = table_with_warnings(case("topic-only-by-id"), "topics,topic=orders")
    assert rows == [] and "1 row of topics known only by ID" in warnings[0]
    assert table(case("topic-only-by-id"), "topics,topic=AQIDBAUGBwgJCgsMDQ4PEA")[0]["records"] == 2
    pcap = Capture()
    fetch(host(pcap, 1), "a")
    rows, warnings = table_with_warnings(pcap.write(scratch / "no-group.pcap"), "topics,group=g")
    assert rows == [] and "1 row of consumers whose group is unknown" in warnings[0]


def test_transactions_in_progress(tshark: Tshark, scratch: Path) -> None:
    pcap = Capture()
    consumer, producer = host(pcap, 1), host(pcap, 2)
    fetch(consumer, "a")
    consumer.request(heartbeat_request(2, "busy"))
    for group in "busy", "idle":
        commit(producer, group, "a", 3, TXN_OFFSET_COMMIT)
        end_transaction(producer)
    path = pcap.write(scratch / "transactions.pcap")
    assert [pick(row, "partial", "duration") for row in table(path, "transactions")] == [(True, None), (False, 0.003)]
    assert tshark.read(path, ["-V"]).text.count(" or more]") == 1
    rows = [pick(row, "api", "group", "lag") for row in table(path, "topics")]
    assert rows == [("Fetch", ["busy"], 7), ("TxnOffsetCommit", ["idle"], 7)]


def fetch_by_id(connection: Connection, topic_id: bytes, offset: int) -> None:
    """Fetches the last 10 records of partition 0 with Fetch v13."""

    def topics(partition: bytes) -> bytes:
        return compact_array([topic_id + compact_array([int32(0) + partition + b"\0"]) + b"\0"])

    wanted = topics(int32(0) + int64(offset) + int32(-1) + int64(-1) + int32(1000))
    body = int32(-1) + bytes(17) + int32(-1) + wanted + compact_array([]) + compact("") + b"\0"
    connection.request(request(1, 13, 1, body, tags=b"\0"))
    found = topics(int16(0) + int64(offset + 10) * 2 + int64(0) + b"\0" + int32(-1) + compact(sample_batch(offset, 10)))
    connection.response(response(1, bytes(10) + found + b"\0", b"\0"))


IDS = [b"\1" * 16, b"\2" * 16]
SAME_NAME = [word for topic_id in IDS for word in ("-o", f'uat:kafka_topic_ids:"{topic_id.hex()}","a"')]


@pytest.mark.parametrize(("other_id", "lag"), [(IDS[0], 1000), (IDS[1], None)])
def test_lag_does_not_mix_clusters(tshark: Tshark, scratch: Path, other_id: bytes, lag: int | None) -> None:
    pcap = Capture()
    consumer = host(pcap, 1)
    fetch_by_id(consumer, IDS[0], 0)
    fetch_by_id(host(pcap, 2), other_id, 1000)
    commit(consumer, "g", "a", 10)
    path = pcap.write(scratch / "clusters.pcap")
    assert pick(table(path, "topics", SAME_NAME)[0], "group", "lag", "end_lag") == (["g"], lag, lag)
    assert any(row["kafka.commit_lag"] for row in tshark.fields(path, ["kafka.commit_lag"], SAME_NAME)) == bool(lag)


@pytest.mark.parametrize(("second_id", "refetched"), [(IDS[0], 10), (IDS[1], 0)])
def test_recreated_topic_is_not_refetched(scratch: Path, second_id: bytes, refetched: int) -> None:
    consumer = host(Capture(), 1)
    for topic_id in IDS[0], second_id:
        fetch_by_id(consumer, topic_id, 0)
    (row,) = table(consumer.capture.write(scratch / "recreated.pcap"), "topics", SAME_NAME)
    assert pick(row, "records", "refetched") == (20, refetched)


def test_the_filter_selects_the_cluster_for_the_lag(scratch: Path) -> None:
    """Without topic IDs, nothing else separates the high watermarks of two topics with one name."""
    traffic = Traffic()
    consumer = Client(traffic)
    consumer.fetch(0, traffic.batch(5), 20)
    Client(traffic, broker=2, address="10.0.0.7").fetch(0, traffic.batch(5), 900)
    consumer.commit(5)
    (row,) = table(traffic.write(scratch / "clusters.pcap"), "topics,ip.addr == 10.0.0.1")
    assert pick(row, "lag", "end_lag") == (15, 15)
