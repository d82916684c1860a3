# SPDX-License-Identifier: GPL-2.0-or-later
"""A broker that stalls requests and then leaves the cluster, as seen at another broker."""

from pathlib import Path

import pytest

from tests.common.tables import table
from tests.common.traffic import Client, Traffic


def play(path: Path, stall: int = 8000, follower: str | None = None, leaves: bool = True, noise: int = 0) -> list[dict]:
    """`follower` says how broker 3 resumes, if its replication is captured. `noise` counts earlier, shorter delays."""
    traffic = Traffic()
    writer = Client(traffic, "writer")
    replica = Client(traffic, "fetcher", address="10.0.1.3") if follower else None
    writer.metadata([1, 2, 3], [[1, 3]])
    for offset in range(noise):
        writer.produce(traffic.batch(), offset, acks=-1, delay=2000)
    if replica:
        replica.fetch(noise, watermark=noise, replica=3)
    writer.produce(traffic.batch(), noise, acks=-1, delay=stall)
    writer.metadata([1, 2] if leaves else [1, 2, 3], [[1]])
    traffic.wait(20000 - stall)
    if replica:
        replica = replica if follower == "continues" else Client(traffic, "fetcher", address="10.0.1.3")
        replica.fetch(noise, watermark=noise + 1, replica=3)
    writer.metadata([1, 2, 3], [[1, 3]])
    return table(traffic.write(path / "case.pcap"), "findings", check_stderr=False)


@pytest.mark.parametrize(
    ("follower", "kind", "title"),
    [
        (None, "broker-down", "Broker 3 dropped out of the cluster"),
        ("restarts", "broker-down", "Broker 3 dropped out of the cluster"),
        ("continues", "broker-frozen", "Broker 3 was frozen for 20.0 s and dropped out of the cluster"),
    ],
)
def test_the_broker_is_named(scratch: Path, follower: str | None, kind: str, title: str) -> None:
    row = play(scratch, follower=follower)[0]
    assert (row["kind"], row["severity"], row["broker"], row["title"]) == (kind, "error", 3, title)
    assert round(row["last_time"] - row["first_time"]) == 20
    assert "8.0 s" in row["effects"][0]


def test_a_controlled_shutdown_stalls_nothing(scratch: Path) -> None:
    assert play(scratch, stall=4900) == []


def test_a_stall_alone_does_not_blame_a_broker(scratch: Path) -> None:
    assert {row["broker"] for row in play(scratch, leaves=False)} == {1}


def test_earlier_delays_are_not_an_effect(scratch: Path) -> None:
    outage, delays = play(scratch, noise=20)
    assert (outage["broker"], outage["effects"][0][:17]) == (3, "1 Produce request")
    assert (delays["kind"], delays["count"]) == ("request-stalled", 20)
    assert delays["first_time"] < outage["first_time"] - 30
