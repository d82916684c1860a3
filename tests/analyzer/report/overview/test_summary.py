# SPDX-License-Identifier: GPL-2.0-or-later
"""kafka,summary presents the numbers of the other tables."""

from collections import Counter
from pathlib import Path

import pytest

from tests.common.cases import case
from tests.common.marks import PASSES, sweeps
from tests.common.messages import FETCH
from tests.common.tables import pick, run_table, table
from tests.common.traffic import Client, Topic, Traffic


def section(rows: list[dict], name: str, *columns: str) -> list[tuple]:
    return [pick(row, *columns) for row in rows if row["section"] == name]


@PASSES
@pytest.mark.parametrize(
    "name", sweeps(["incidents/broker-killed", "drills/slow-consumer-long", "drills/healthy-connect"], quick=1)
)
def test_totals_equal_those_of_the_tables(name: str, passes: tuple[str, ...]) -> None:
    summary, clients, topics, findings = (
        table(case(name), spec, passes, check_stderr=False) for spec in ("summary", "clients", "topics", "findings")
    )
    columns = "address", "client_id", "software"
    active = {*section(summary, "producer", *columns), *section(summary, "consumer", *columns)}
    assert active <= {pick(row, *columns) for row in clients}
    assert Counter(section(summary, "client", *columns, "requests")) == Counter(
        pick(row, *columns, "requests") for row in clients if pick(row, *columns) not in active
    )
    for role, count in ("producer", "produced"), ("consumer", "consumed"):
        columns = "address", "client_id", "topic", "topic_id", "age_p50"
        rows = table(case(name), f"{role}s", passes, check_stderr=False)
        assert [row for row in section(summary, role, *columns, count) if row[-1]] == [
            pick(row, *columns, "records") for row in rows if row["records"]
        ]
    assert sum(count for (count,) in section(summary, "broker", "requests")) == summary[0]["requests"]
    assert summary[0]["requests"] == sum(row["requests"] for row in clients)
    for api, column in ("Produce", "produced"), ("Fetch", "consumed"):
        expected = Counter()
        for row in topics:
            expected[row["topic"] or row["topic_id"]] += row["records"] if row["api"] == api else 0
        found = section(summary, "topic", "topic", "topic_id", column)
        assert {topic or topic_id: count or 0 for topic, topic_id, count in found} == expected
    for group, lag in section(summary, "group", "group", "end_lag"):
        lags = {pick(row, "topic", "topic_id", "partition", "end_lag") for row in topics if row["group"] == [group]}
        assert (lag or 0) == sum(row[-1] or 0 for row in lags)
    assert section(summary, "finding", "kind", "title") == [pick(row, "kind", "title") for row in findings]


def test_rates_and_lag(scratch: Path) -> None:
    traffic = Traffic()
    Client(traffic, "writer").produce(traffic.batch(25), 0)
    for name in "ab":  # the second member takes the partition over
        reader = Client(traffic, name, member=name)
        reader.fetch(0, traffic.batch(5), watermark=25)
        reader.commit(5, 0)
    traffic.wait(10000)
    reader.heartbeat()
    rows = table(traffic.write(scratch / "rates.pcap"), "summary")
    assert pick(rows[0], "duration", "requests", "request_rate") == (10, 6, 0.6)
    assert section(rows, "topic", "produced", "produce_rate", "consumed", "consume_rate") == [(25, 2.5, 10, 1)]
    assert section(rows, "group", "group", "partitions", "end_lag", "lag_unknown") == [("group", 2, 20, 1)]


def test_consumer_outside_the_group_with_the_client_id_of_a_member() -> None:
    rows = table(case("member-and-groupless-consumer"), "summary", check_stderr=False)
    assert section(rows, "group", "partitions", "consumed", "end_lag", "lag_unknown") == [(3, 179, 2, 0)]


def test_partitions_known_by_id_and_by_name_are_not_counted_twice() -> None:
    rows = table(case("fetch-by-id-commit-by-name"), "summary", check_stderr=False)
    (delivered,) = {count for (count,) in section(rows, "topic", "consumed")} - {None}
    assert section(rows, "group", "partitions", "consumed") == [(3, delivered)]


def test_commits_by_name_may_repeat_the_partitions_of_an_id(scratch: Path) -> None:
    reader = Client(Traffic(), by_id={FETCH})
    reader.fetch(0, reader.traffic.batch(5))
    reader.commit(3)
    rows = table(reader.traffic.write(scratch / "forms.pcap"), "summary", check_stderr=False)
    assert section(rows, "group", "partitions", "consumed", "lag_unknown") == [(None, 5, None)]


@pytest.mark.parametrize(
    ("name", "expected"),
    [("drills/share-lock-expires", ("render-farm-eu", 1)), ("incidents/poll-interval-java", ("pdf", 2))],
)
def test_partitions_of_a_group_in_a_capture_that_starts_late(name: str, expected: tuple[str, int]) -> None:
    assert expected in section(table(case(name), "summary", check_stderr=False), "group", "group", "partitions")


def test_client_of_two_groups_leaves_their_sums_unknown() -> None:
    rows = table(case("two-groups-one-client-id"), "summary", check_stderr=False)
    assert section(rows, "group", "consumed") == [(None,), (None,)]


def test_clusters_with_equal_broker_ids(scratch: Path) -> None:
    traffic = Traffic()
    east, west = Client(traffic, broker=1), Client(traffic, broker=5)
    east.metadata({1: "10.0.1.1", 2: "10.0.1.2", 3: "east-3"}, cluster_id="east")
    east.metadata({1: "10.0.1.1", 2: "10.0.1.2"}, cluster_id="east")
    west.metadata({1: "10.0.1.5"}, cluster_id="west")
    rows = table(traffic.write(scratch / "clusters.pcap"), "summary")
    assert sorted(section(rows, "cluster", "cluster_id", "brokers")) == [("east", 3), ("west", 1)]
    assert section(rows, "broker", "cluster_id", "broker", "address", "rack", "requests", "not_in_metadata") == [
        ("east", 3, "east-3:9092", "r3", 0, True),
        ("east", 1, "10.0.1.1:9092", "r1", 2, False),
        ("west", 1, "10.0.1.5:9092", "r1", 1, False),
        ("east", 2, "10.0.1.2:9092", "r2", 0, False),
    ]


def test_broker_is_back_on_all_its_listeners(scratch: Path) -> None:
    client = Client(Traffic())
    for brokers in {1: "in-1", 2: "in-2"}, {1: "in-1"}, {1: "out-1", 2: "out-2"}:
        client.metadata(brokers)
    Client(client.traffic, broker=2).metadata({1: "10.0.1.1", 2: "10.0.1.2"})
    client.metadata({1: "10.0.1.1"})
    client.metadata({1: "out-1", 2: "out-2"})
    rows = table(client.traffic.write(scratch / "listeners.pcap"), "summary")
    assert (2, "10.0.1.2:9092", False) in section(rows, "broker", "broker", "address", "not_in_metadata")


def test_text_fits_a_screen_and_json_is_complete(scratch: Path) -> None:
    traffic = Traffic()
    for number in range(1, 201):
        client = Client(traffic, f"client-{number}", number, topic=Topic(f"topic-{number}"), group=f"group-{number}")
        client.produce(traffic.batch(number), 0)
        client.commit(0)
        if number == 1:
            client.produce(traffic.batch(), error=10)
    path = traffic.write(scratch / "many.pcap")
    assert Counter(row["section"] for row in table(path, "summary")) == {
        "capture": 1,
        "finding": 1,
        **dict.fromkeys(["broker", "producer", "consumer", "topic", "group", "path"], 200),
    }
    lines = run_table(path, "summary", output_format="text").text.splitlines()
    assert len(lines) <= 51
    assert [line for line in lines if line.startswith("and ")] == [
        "and 194 more; see format=json",
        "and 197 more (1 with errors); see kafka,producers",
        "and 197 more; see kafka,consumers",
        "and 197 more (1 with errors); see format=json",
        "and 197 more; see format=json",
    ]
    clients = [line.split()[0] for line in lines if line.startswith("client-")]
    assert clients == [f"client-{number}" for number in (200, 199, 198, 1, 10, 100)]


def test_encrypted_capture_does_not_look_healthy() -> None:
    text = run_table(case("drills/healthy-tls-long-polls"), "summary", output_format="text", check_stderr=False).text
    assert "encrypted connection" in text and "No Kafka messages could be read" in text
    assert "No findings" not in text and "no gaps" not in text
    rows = table(case("drills/healthy-tls-rolling-restart"), "summary", check_stderr=False)
    brokers, clients = (section(rows, name, "encrypted", "requests") for name in ("broker", "client"))
    assert len(brokers) == 3 and {requests for _, requests in brokers + clients} == {None}
    assert sum(count for count, _ in brokers) == sum(count for count, _ in clients) == 15
