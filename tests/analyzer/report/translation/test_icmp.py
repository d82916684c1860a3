# SPDX-License-Identifier: GPL-2.0-or-later
"""ICMP errors that quote a Kafka connection are evidence, and are not messages."""

import struct
from pathlib import Path

import pytest

from tests.analyzer.report.translation.results import CAPTURES
from tests.common.cases import case
from tests.common.pcap_reader import frames
from tests.common.pcap_writer import SYN, Capture
from tests.common.tables import pick, table, table_with_warnings
from tests.common.translation import read_packets
from tests.common.tshark import Tshark

ICMP, QUOTE = 14 + 20, 14 + 20 + 8


def findings(path: Path) -> list[dict]:
    return table(path, "findings", check_stderr=False)


def is_icmp(data: bytes) -> bool:
    return data[12:14] == b"\x08\0" and data[14 + 9] == 1


@pytest.mark.parametrize(
    ("name", "kind", "has_cause", "text"),
    [
        ("icmp-prohibited", "connection-failing", True, "10.1.0.1 sent ICMP administratively prohibited"),
        ("icmp6-prohibited", "connection-failing", True, "fd01::1 sent ICMP administratively prohibited"),
        ("icmp-unreachable", "broker-down", False, "10.1.0.1 sent ICMP host unreachable"),
        (
            "icmp-fragmentation-ignored",
            "mtu-black-hole",
            True,
            "10.1.0.1 sent ICMP fragmentation needed (MTU 1280)",
        ),
    ],
)
def test_real_error(tshark: Tshark, name: str, kind: str, has_cause: bool, text: str) -> None:
    path = CAPTURES / f"{name}.pcap.gz"
    (row,) = (row for row in findings(path) if row["kind"] != "retry-duplicates")
    assert (row["kind"], bool(row["cause"])) == (kind, has_cause)
    assert text in row["observed"]
    assert tshark.fields(path, ["frame.number"], ["-2", "-Y", f'(icmp || icmpv6) && kafka.finding == "{kind}"'])


@pytest.mark.parametrize("name", ["icmp-fragmentation", "icmp6-fragmentation"])
def test_client_that_adapts_to_the_mtu(tshark: Tshark, name: str) -> None:
    path, options = CAPTURES / f"{name}.pcap.gz", ["-o", "tcp.reassemble_out_of_order:TRUE"]
    assert findings(path) == []
    assert [row["records"] for row in table(path, "topics", options)] == [45] * 4
    assert tshark.fields(path, ["frame.number"], ["-Y", "(icmp || icmpv6) && kafka"]) == []


def test_firewall_is_not_a_broker_outage() -> None:
    path = case("setups/firewall-reject")
    (row,) = findings(path)
    assert pick(row, "kind", "count", "broker", "effect_kinds") == ("connection-dropped", 5, 2, ["connection-failing"])
    assert "10.88.4.52 sent ICMP administratively prohibited" in row["observed"]
    assert row["cause"] == "A packet filter rejects the packets."
    assert "broker-lost" not in {event["event"] for event in table(path, "timeline", check_stderr=False)}
    reasons = [row["reason"] for row in table(path, "unanswered", check_stderr=False) if row["broker"] == 2]
    assert reasons == ["10.88.4.52 sent ICMP administratively prohibited"] * 4


def test_clients_own_firewall(scratch: Path) -> None:
    """The SYNs never reach an interface."""
    packets = [(time, data) for time, data in read_packets(CAPTURES / "icmp-prohibited.pcap.gz") if is_icmp(data)]
    (row,) = findings(Capture(frames=packets).write(scratch / "local.pcap"))
    assert pick(row, "kind", "count") == ("connection-failing", len(packets))


def test_clients_own_firewall_blocks_established_connections(scratch: Path) -> None:
    """The rejected packets never reach an interface."""
    packets = read_packets(case("setups/firewall-reject"))
    errors = [data for _, data in packets if is_icmp(data)]
    syn_ports = {data[QUOTE + 20 : QUOTE + 22] for data in errors if data[QUOTE + 33] & SYN}
    first = next(index for index, (_, data) in enumerate(packets) if is_icmp(data)) - 1
    later = [
        (time, data)
        for time, data in packets[first:]
        if is_icmp(data) and data[QUOTE + 20 : QUOTE + 22] not in syn_ports
    ]
    (row,) = findings(Capture(frames=packets[:first] + later).write(scratch / "local.pcap"))
    assert row["kind"] == "connection-dropped"
    assert row["title"].endswith("were blocked")
    assert "10.88.4.52 sent ICMP administratively prohibited" in row["observed"]


def test_single_rejection(scratch: Path) -> None:
    packets = read_packets(CAPTURES / "icmp-prohibited.pcap.gz")[:2]
    (row,), warnings = table_with_warnings(Capture(frames=packets).write(scratch / "one.pcap"), "findings")
    assert (pick(row, "kind", "severity", "count"), warnings) == (("connection-failing", "warning", 1), [])


def test_shortest_quote(scratch: Path) -> None:
    def shorten(data: bytes) -> bytes:
        return data[:16] + struct.pack(">H", 56) + data[18 : QUOTE + 28] if is_icmp(data) else data

    packets = [(time, shorten(data)) for time, data in read_packets(CAPTURES / "icmp-prohibited.pcap.gz")]
    (row,) = findings(Capture(frames=packets).write(scratch / "short.pcap"))
    assert "sent ICMP administratively prohibited" in row["observed"]


@pytest.mark.parametrize("offset", [ICMP, QUOTE + 24], ids=["other type", "other sequence number"])
def test_unrelated_message_is_ignored(scratch: Path, offset: int) -> None:
    def alter(data: bytes) -> bytes:
        return data[:offset] + bytes([data[offset] ^ 8]) + data[offset + 1 :] if is_icmp(data) else data

    packets = [(frame.time_ns, alter(frame.data)) for frame in frames(case("setups/firewall-reject"))]
    rows, _ = table_with_warnings(Capture(frames=packets).write(scratch / "other.pcap"), "findings")
    assert rows
    assert "ICMP" not in str(rows)
