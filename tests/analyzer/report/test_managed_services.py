# SPDX-License-Identifier: GPL-2.0-or-later
"""Healthy traffic that Apache Kafka's brokers would not have."""

import shlex
from pathlib import Path

from tests.common.tables import table, table_with_warnings
from tests.common.traffic import Client, Traffic
from tests.common.tshark import Tshark


def test_vendor_api(scratch: Path) -> None:
    traffic = Traffic()
    client = Client(traffic)
    client.heartbeat()
    client.exchange(10003, 2, b"", bytes(6))
    _, warnings = table_with_warnings(traffic.write(scratch / "case.pcap"), "findings")
    assert any("vendor's API" in warning for warning in warnings)


def test_a_leader_for_each_client_is_no_change(scratch: Path) -> None:
    traffic = Traffic()
    clients = [Client(traffic, f"app-{node}", node) for node in (1, 2, 3)]
    for offset, client in enumerate(clients * 3):
        client.metadata([client.broker], [[client.broker]], epoch=0)
        client.produce(traffic.batch(), offset)
        traffic.wait(2000)
    assert table(traffic.write(scratch / "same.pcap"), "timeline") == []
    clients[0].metadata([1], [[1]], epoch=1)
    assert "leader-changed" in [row["event"] for row in table(traffic.write(scratch / "next.pcap"), "timeline")]


def test_a_note_points_to_the_proxy_headers(scratch: Path) -> None:
    traffic = Traffic()
    client = Client(traffic)
    client.tcp.request(b"PROXY TCP4 10.7.0.1 10.0.5.1 40000 9092\r\n")
    client.heartbeat()
    path = traffic.write(scratch / "case.pcap")
    (note,) = [row for row in table(path, "warnings", check_stderr=False) if row["kind"] == "proxy-header"]
    assert b"10.7.0.1" in Tshark().read(path, ["-V", *shlex.split(note["option"])]).stdout
