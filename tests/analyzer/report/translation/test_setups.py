# SPDX-License-Identifier: GPL-2.0-or-later
"""Mirrors, tunnels, ports and filters that hide traffic. In each case, a producer writes 10 batches of 2 records."""

from pathlib import Path

import pytest

from tests.common.cases import case
from tests.common.marks import PASSES
from tests.common.pcap_writer import Capture
from tests.common.tables import measured, table, table_with_warnings
from tests.common.traffic import Client, Traffic
from tests.common.translation import read_packets, tunneled_writes
from tests.common.tshark import Tshark

VXLAN_OVERHEAD = 14 + 20 + 8 + 8


@PASSES
def test_mirror_truncates_frames(tshark: Tshark, passes: tuple[str, ...]) -> None:
    path = case("setups/mirror-truncates-jumbo-frames")
    assert len(tshark.fields(path, ["frame.number"], [*passes, "-Y", "kafka.request_key == 0"])) == 10
    rows, warnings = table_with_warnings(path, "topics", passes)
    assert [row["records"] for row in rows] == [20]
    assert "10 packets were truncated before the capture" in warnings[-1]
    assert "tcpdump" not in str(warnings)


@pytest.mark.parametrize(
    ("name", "rule"), [("vxlan-on-port-14789", "udp.port==14789,vxlan"), ("broker-on-irc-port", "tcp.port==6667,kafka")]
)
def test_advice_works(name: str, rule: str) -> None:
    rows, (warning,) = table_with_warnings(case(f"setups/{name}"), "topics")
    assert (rows, warning.partition("; use ")[2]) == ([], f"-d {rule}")
    assert [row["records"] for row in table(case(f"setups/{name}"), "topics", ["-d", rule])] == [20]


@pytest.mark.parametrize(
    ("name", "advice"), [("vxlan-on-port-14789", "14789,vxlan"), ("broker-on-irc-port", "6667,kafka")]
)
def test_hidden_traffic_beside_readable_traffic(scratch: Path, name: str, advice: str) -> None:
    traffic = Traffic()
    Client(traffic).heartbeat()
    traffic.frames += read_packets(case(f"setups/{name}"))[7:]
    rows, warnings = table_with_warnings(traffic.write(scratch / "mixed.pcap"), "clients")
    assert len(rows) == 1
    assert [line for line in warnings if line.endswith(advice)]


def test_tunnel_whose_traffic_is_also_captured_outside(scratch: Path) -> None:
    packets = read_packets(case("setups/vxlan-on-port-14789"))
    both = [(time, frame) for time, data in packets for frame in (data, data[VXLAN_OVERHEAD:])]
    assert [row["records"] for row in table(Capture(frames=both).write(scratch / "node.pcap"), "topics")] == [20]


@pytest.mark.parametrize("ports", [(24789, 4789), (24789, 14789, 24789, 4789)], ids=str)
def test_advice_covers_every_unread_tunnel(scratch: Path, ports: tuple[int, ...]) -> None:
    path = tunneled_writes(*ports).write(scratch / "tunnels.pcap")
    rows, (warning,) = table_with_warnings(path, "topics")
    assert (len(rows), warning.count(" -d ")) == (1, len(set(ports)) - 1)
    assert len(table(path, "topics", warning.partition("; use ")[2].split())) == len(ports)


def test_tunnel_with_only_its_last_connection_captured_outside(scratch: Path) -> None:
    traffic = tunneled_writes(24789, 24789)
    traffic.frames += [(time, data[VXLAN_OVERHEAD:]) for time, data in traffic.frames[len(traffic.frames) // 2 :]]
    _, (warning,) = table_with_warnings(traffic.write(scratch / "node.pcap"), "topics")
    assert warning.endswith("; use -d udp.port==24789,vxlan")


def test_one_direction(scratch: Path) -> None:
    lines = measured(case("setups/requests-only"))
    assert lines["requests"] == "12 sent, 0 answered; no responses captured"
    assert lines["writes"] == "20 records sent, outcome unknown (client); median age up to 5.1 s (client)"
    responses = [
        packet for packet in read_packets(case("setups/redirect-halves")) if packet[1][34:36] == (9092).to_bytes(2)
    ]
    for path, gap in [
        (Capture(frames=responses).write(scratch / "responses.pcap"), "no requests captured"),
        (case("setups/broker-on-irc-port"), "no messages read"),
    ]:
        lines = measured(path)
        assert lines["requests"] == f"unknown, as are writes, reads and groups; {gap}"
        assert not {"writes", "reads", "groups"} & set(lines)
