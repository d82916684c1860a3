# SPDX-License-Identifier: GPL-2.0-or-later
"""Unrelated traffic or an unrelated fault does not hide a failure."""

from pathlib import Path

import pytest

from tests.common.pcap_writer import ACK, RST, SERVER
from tests.common.tables import pick, table
from tests.common.traffic import Client, Topic, Traffic

NOT_LEADER = 6


def connect(traffic: Traffic, *arguments, **options) -> Client:
    traffic.wait(5)  # Simultaneous connections with equal sequence numbers would be copies.
    return Client(traffic, *arguments, **options)


def outage_and_errors(seconds: int, cluster: str = "A", topics: tuple[str, ...] = ("payments",)) -> Traffic:
    """Broker 2 of cluster A is down for 20 s. After its return, writes to `cluster` fail for `seconds`."""
    traffic = Traffic()
    observer, victim, writer = connect(traffic, "a", 1), connect(traffic, "a", 2), connect(traffic, "b", 7, "10.9.0.1")
    writer.on(Topic("payments")).metadata([7], [[7]], cluster)
    victim.produce(traffic.batch(), 0, delay=2)
    victim.tcp.flags(SERVER, RST | ACK)
    for _ in range(20):
        traffic.wait(1000)
        attempt = traffic.connection(2)
        attempt.send_syn()
        attempt.flags(SERVER, RST | ACK)
        observer.metadata([1, 2], [[2, 1]], "A")
    connect(traffic, "a", 2).metadata([1, 2], [[2, 1]], "A")
    for _ in range(seconds):
        traffic.wait(1000)
        for topic in topics:
            writer.on(Topic(topic)).produce(traffic.batch(), error=NOT_LEADER)
    return traffic


@pytest.mark.parametrize(("seconds", "cluster", "is_effect"), [(50, "A", True), (70, "A", False), (50, "B", False)])
def test_errors_after_an_outage(scratch: Path, seconds: int, cluster: str, is_effect: bool) -> None:
    outage, *others = table(outage_and_errors(seconds, cluster).write(scratch / "a.pcap"), "findings")
    assert pick(outage, "kind", "effect_kinds") == ("broker-down", ["persistent-error"] * is_effect)
    assert [pick(row, "client_id", "count") for row in others] == [("b", seconds)] * (not is_effect)
