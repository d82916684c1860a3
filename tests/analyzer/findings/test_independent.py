# SPDX-License-Identifier: GPL-2.0-or-later
"""Unrelated traffic or an unrelated fault does not hide a failure."""

from pathlib import Path

import pytest

from tests.common.pcap_writer import ACK, CLIENT, FIN, RST, SERVER
from tests.common.tables import pick, table, table_with_warnings
from tests.common.traffic import Client, Topic, Traffic

NOT_LEADER = 6


def connect(traffic: Traffic, *arguments, **options) -> Client:
    traffic.wait(5)  # Simultaneous connections with equal sequence numbers would be copies.
    return Client(traffic, *arguments, **options)


def outage_and_errors(
    seconds: int, cluster: str = "A", topics: tuple[str, ...] = ("payments",), is_listed: bool = True
) -> Traffic:
    """Broker 2 of cluster A is down for 20 s. After its return, writes to `cluster` fail for `seconds`.

    Unless `is_listed`, Metadata omits the broker after 10 s and never lists it again.
    """
    traffic = Traffic()
    observer, victim, writer = connect(traffic, "a", 1), connect(traffic, "a", 2), connect(traffic, "b", 7, "10.9.0.1")
    writer.on(Topic("payments")).metadata([7], [[7]], cluster)
    victim.produce(traffic.batch(), 0, delay=2)
    victim.tcp.flags(SERVER, RST | ACK)
    for second in range(20):
        traffic.wait(1000)
        attempt = traffic.connection(2)
        attempt.send_syn()
        attempt.flags(SERVER, RST | ACK)
        brokers = [2, 1] if is_listed or second < 10 else [1]
        observer.metadata(brokers, [brokers], "A")
    connect(traffic, "a", 2).produce(traffic.batch(), 1, delay=2)
    for _ in range(seconds):
        traffic.wait(1000)
        for topic in topics:
            writer.on(Topic(topic)).produce(traffic.batch(), error=NOT_LEADER)
    return traffic


@pytest.mark.parametrize("is_listed", [True, False])
@pytest.mark.parametrize(("seconds", "cluster", "is_effect"), [(50, "A", True), (70, "A", False), (50, "B", False)])
def test_errors_after_an_outage(scratch: Path, seconds: int, cluster: str, is_effect: bool, is_listed: bool) -> None:
    outage, *others = table(
        outage_and_errors(seconds, cluster, is_listed=is_listed).write(scratch / "a.pcap"), "findings"
    )
    assert pick(outage, "kind", "effect_kinds") == ("broker-down", ["persistent-error"] * is_effect)
    assert "not seen to return" not in outage["observed"]
    assert [pick(row, "client_id", "count") for row in others] == [("b", seconds)] * (not is_effect)


@pytest.mark.parametrize("is_acknowledged", [True, False], ids=["late responses", "fetched"])
@pytest.mark.parametrize("count", [2, 20])
def test_duplicates_of_records_that_go_to_several_topics(scratch: Path, count: int, is_acknowledged: bool) -> None:
    traffic, topics = Traffic(), [Topic(f"topic-{number}") for number in range(count)]
    batch, client = traffic.batch(3), connect(traffic)
    with client.late_responses():
        for number, topic in enumerate(topics):
            client.on(topic).produce(batch, 100 * number if is_acknowledged else None)
        traffic.wait(1000)
        client.tcp.flags(CLIENT, FIN | ACK)
    client = connect(traffic)
    for number, topic in enumerate(topics):
        client.on(topic).produce(batch, 100 * number + 3, delay=2)
    for number, topic in enumerate([] if is_acknowledged else topics):
        for batch.base_offset in 100 * number, 100 * number + 3:
            client.on(topic).fetch(batch.base_offset, batch)
    rows = table(traffic.write(scratch / "a.pcap"), "findings,merge=no")
    duplicates = {row["topic"]: row["count"] for row in rows if row["kind"] == "retry-duplicates"}
    assert duplicates == {topic.name: 3 for topic in topics}


def test_duplicates_of_records_that_go_to_two_clusters(scratch: Path) -> None:
    traffic = Traffic()
    batch, clients = traffic.batch(3), [connect(traffic, f"to-{broker}", broker) for broker in (1, 2)]
    for client in clients:
        client.metadata([client.broker], [[client.broker]], client.name)
    with clients[0].late_responses():
        for client in clients:
            client.produce(batch, 100 * client.broker, delay=500)
        clients[0].tcp.flags(CLIENT, FIN | ACK)
    connect(traffic, "to-1").produce(batch, 103)
    rows, warnings = table_with_warnings(traffic.write(scratch / "a.pcap"), "findings")
    assert ["shares topics or groups" in line for line in warnings] == [True, True]
    assert [pick(row, "kind", "count") for row in rows] == [("retry-duplicates", 3)]
