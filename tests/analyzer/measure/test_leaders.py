# SPDX-License-Identifier: GPL-2.0-or-later
"""The measurement of a leader that a producer does not contact. Times are in milliseconds."""

from pathlib import Path

import pytest

from tests.analyzer.findings.test_network_thresholds import tls_record
from tests.analyzer.measure.test_values import sections
from tests.common.cases import case
from tests.common.pcap_writer import CLIENT, SYN
from tests.common.traffic import Client, Traffic
from tests.common.tshark import Tshark

NAMES = {node: f"kafka-{node}.example" for node in (1, 2, 3)}


def play(t: Traffic, length=10000, lookups=range(11), elected=0, captured=(1, 3), leader=2, other="") -> None:
    """Writes in 11 steps. `other` is a further connection, in the middle."""
    ports = {2: 31002} if other == "unusual port" else None
    Client(t, broker=9).metadata(NAMES, ports=ports)
    clients = [Client(t, broker=node) for node in captured]
    for step in range(11):
        current = leader if step >= elected else 1
        if step in lookups:
            clients[0].metadata(NAMES, [[1], [current], [3], [current]], names_topic=True, ports=ports)
        for client in clients:
            client.produce(t.batch(), step, client.broker - 1)
        if step == 5 and other:
            connect(t, other)
        t.wait(length / 10)


def connect(t: Traffic, how: str) -> None:
    if how == "unidentified":
        Client(t, broker=2).metadata(NAMES)
    elif how == "encrypted":
        t.connection(2).open().request(tls_record())
    elif how == "another host":
        Client(t, "other", 2, "10.0.0.2").produce(t.batch(), 0, 1)
    else:
        attempt = t.connection(2)
        attempt.server_port = 9092 if how == "attempt" else 31002
        attempt.flags(CLIENT, SYN)


@pytest.mark.parametrize(
    ("arguments", "partitions"),
    [
        ({}, 2),
        ({"length": 9999}, None),
        ({"elected": 1}, None),
        ({"leader": -1}, None),
        ({"captured": (1, 2, 3)}, None),
        ({"captured": (1,)}, None),
        # A healthy producer, with a capture filter
        ({"lookups": (0, 5, 10)}, None),
        ({"lookups": range(5)}, None),
        ({"length": 3000000}, None),
        ({"lookups": (0, 1, 2, 5)}, 2),
        ({"other": "another host"}, 2),
        ({"other": "unrelated port"}, 2),
        *(({"other": how}, None) for how in ("unidentified", "encrypted", "attempt", "unusual port")),
    ],
    ids=str,
)
def test_thresholds(scratch: Path, arguments: dict, partitions: int | None) -> None:
    traffic = Traffic()
    play(traffic, **arguments)
    writes = sections(traffic.write(scratch / "leaders.pcap"))["writes"]
    assert writes["values"]["uncontacted_partitions"] == partitions
    assert ("no connection seen to broker 2, leader of orders-1 (app)" in writes["text"]) == bool(partitions)


@pytest.mark.parametrize(
    ("packets", "is_measured"),
    [
        ("ip", True),
        ("ip.addr == 10.72.1.22", True),
        ("frame.time_relative > 15", True),
        ("frame.time_relative < 9", False),
        ("ip.addr == 10.72.2.25", False),
    ],
)
def test_a_name_that_does_not_resolve(scratch: Path, packets: str, is_measured: bool) -> None:
    """A Java producer cannot resolve the name of broker 2. The capture has no DNS."""
    part = scratch / "part.pcapng"
    part.touch()
    part.chmod(0o666)
    Tshark().read(case("measured/leader-not-contacted"), ["--disable-protocol", "tcp", "-Y", packets, "-w", str(part)])
    writes = sections(part)["writes"]
    assert (writes["values"]["uncontacted_partitions"] is not None) == is_measured
    assert ("no connection seen to broker 2, leader of orders925-" in writes["text"]) == is_measured
