# SPDX-License-Identifier: GPL-2.0-or-later
"""
kafka,connections, and the round trip as a part of the response time.

The captures in tests/cases/delayed/ are of librdkafka and Kafka 4.1 on a link that delays frames, taken at both ends.
Ping measured the round trip in their names. The lossy link drops 2 % in each direction. The proxy is beside the client.
"""

import re
import statistics
import struct
from collections import Counter
from pathlib import Path

import pytest

from tests.common.cases import CASES, case
from tests.common.pcap_writer import ACK, CLIENT, FIN, RST, SERVER, SYN, Connection
from tests.common.tables import measured, pick, run_table, table, table_with_warnings
from tests.common.traffic import Client, Traffic
from tests.common.tshark import Tshark

KEYS = "-o", f"tls.keylog_file:{CASES / 'delayed/keys.txt'}"
LINKS = {"20-ms": 0.02, "80-ms-tls-1-2": 0.08, "80-ms-lossy-tls-1-3": 0.08}
at_each_end = pytest.mark.parametrize("end", ["client", "broker"])
on_each_link = pytest.mark.parametrize("link", LINKS)


def connections(path: Path, options: tuple = ()) -> list[dict]:
    return table(path, "connections", options, check_stderr=False)


def cells(traffic: Traffic, scratch: Path, *names: str) -> list[tuple]:
    return [pick(row, *names) for row in connections(traffic.write(scratch / "connections.pcap"))]


def record(size: int) -> bytes:
    """Returns a TLS data record of this size, with its header."""
    return b"\x17\x03\x03" + struct.pack(">H", size - 5) + bytes(size - 5)


def connect(traffic: Traffic, to_broker: float, to_client: float = 0, address: str = "10.0.0.1") -> Connection:
    """Opens a connection with these round trips from the capture point, in milliseconds."""
    tcp = traffic.connection(address=address)
    tcp.send_syn()
    traffic.wait(to_broker)
    tcp._frame(SERVER, -1, SYN | ACK)
    traffic.wait(to_client)
    tcp.flags(CLIENT, ACK)
    return tcp


@at_each_end
@on_each_link
def test_round_trip_of_a_real_link(link: str, end: str) -> None:
    rows = connections(case(f"delayed/{link}-at-{end}"))
    assert len(rows) >= 3
    for row in rows:
        assert row["rtt"] == pytest.approx(LINKS[link], rel=0.1)
        assert row["broker_rtt"] == pytest.approx(LINKS[link] * (end == "client"), abs=0.001)


@at_each_end
@on_each_link
def test_round_trip_without_the_handshake(link: str, end: str, tshark: Tshark, scratch: Path) -> None:
    period = "frame.time_relative > 7 && frame.time_relative < 19"
    tshark.run(["-r", case(f"delayed/{link}-at-{end}"), "-Y", period, "-w", scratch / "part.pcapng"])
    times = [row["rtt"] for row in connections(scratch / "part.pcapng") if row["rtt"]]
    assert times and times == pytest.approx([LINKS[link]] * len(times), rel=0.1)


def test_the_round_trip_ends_at_a_proxy() -> None:
    assert max(row["rtt"] for row in connections(case("delayed/80-ms-behind-proxy-at-client"))) < 0.001
    assert "base round trip 80 ms (10.72.1.40 to" in measured(case("delayed/80-ms-behind-proxy-at-broker"))["path"]


@at_each_end
@pytest.mark.parametrize("link, version", [("80-ms-tls-1-2", "1.2"), ("80-ms-lossy-tls-1-3", "1.3")])
def test_keys_change_only_the_names(link: str, version: str, end: str) -> None:
    encrypted, decrypted = (connections(case(f"delayed/{link}-at-{end}"), options) for options in ((), KEYS))
    assert {pick(row, "encrypted", "tls_version") for row in encrypted} == {(True, version)}
    assert all(row["server_name"] for row in encrypted) and sum(bool(row["client_id"]) for row in decrypted) >= 3
    names = encrypted[0].keys() - {"encrypted", "client_id", "broker"}
    assert [pick(row, *names) for row in encrypted] == [pick(row, *names) for row in decrypted]


@at_each_end
def test_bytes_and_retransmissions_match_the_tcp_dissector(end: str, tshark: Tshark) -> None:
    path = case(f"delayed/80-ms-lossy-tls-1-3-at-{end}")
    fields = "tcp.srcport tcp.dstport tcp.seq tcp.len tcp.analysis.retransmission tcp.analysis.out_of_order".split()
    sizes, repeats = Counter[tuple[int, int]](), Counter[int]()
    for line in tshark.read(
        path, ["-Y", "tcp.len > 0", "-T", "fields", *(f"-e{each}" for each in fields)]
    ).text.splitlines():
        source, target, sequence, length, *marks = line.split("\t")
        ports = int(source), int(target)
        sizes[ports] = max(sizes[ports], int(sequence) + int(length) - 1)
        repeats[max(ports)] += any(marks)
    assert repeats.total() > 5
    assert {
        row["client_port"]: pick(row, "bytes_sent", "bytes_received", "retransmissions") for row in connections(path)
    } == {port: (sizes[port, 9093], sizes[9093, port], count) for port, count in repeats.items()}


def test_both_ends_agree_on_the_processing_time_and_the_wait() -> None:
    def processing(end: str) -> float:
        rows = table(case(f"delayed/20-ms-at-{end}"), "messages", check_stderr=False)
        return statistics.median(row["processing"] for row in rows if row["api"] == "Produce")

    def wait(end: str) -> float:
        return max(connections(case(f"delayed/80-ms-tls-1-2-at-{end}")), key=lambda row: row["bytes_sent"])["turn_wait"]

    assert processing("client") == pytest.approx(processing("broker"), abs=0.001)
    assert wait("client") == pytest.approx(wait("broker"), rel=0.05)


@pytest.mark.parametrize("ack, reply", [(40, 500), (200, 500), (None, 20)])
def test_a_delayed_ack_or_a_reply_is_only_an_upper_bound(ack: int | None, reply: int, scratch: Path) -> None:
    traffic = Traffic()
    tcp = traffic.connection()
    for _ in range(20):
        tcp.request(record(100))
        if ack:
            traffic.wait(ack)
            tcp.flags(SERVER, ACK)
        traffic.wait(reply)
        tcp.response(record(100))
    assert cells(traffic, scratch, "rtt", "rtt_at_most", "broker_rtt") == [(None, (ack or reply) / 1000, None)]


def test_a_repeated_syn_gives_no_round_trip(scratch: Path) -> None:
    traffic = Traffic()
    tcp = traffic.connection()
    tcp.send_syn()
    traffic.wait(500)
    tcp.open()
    assert cells(traffic, scratch, "rtt") == [(None,)]


def test_an_ack_before_its_data_gives_no_round_trip(scratch: Path) -> None:
    traffic = Traffic()
    tcp = connect(traffic, 30)
    tcp.skip(SERVER, 100)
    tcp.flags(CLIENT, ACK)
    traffic.wait(30)
    tcp.segment(SERVER, 0, record(100))
    assert cells(traffic, scratch, "rtt", "rtt_at_most", "retransmissions") == [(None, None, 0)]


@pytest.mark.parametrize("delay, count", [(0.1, 0), (200, 1)], ids=["reordered", "lost"])
def test_a_segment_that_fills_a_gap(delay: float, count: int, scratch: Path) -> None:
    traffic = Traffic()
    tcp = connect(traffic, 0)
    tcp.segment(CLIENT, 100, record(100))
    traffic.wait(delay)
    tcp.segment(CLIENT, 0, record(100))
    assert cells(traffic, scratch, "bytes_sent", "retransmissions") == [(200, count)]


def test_packets_that_were_captured_twice_are_not_retransmissions(scratch: Path) -> None:
    traffic = Traffic()
    tcp = connect(traffic, 10)
    tcp.request(record(100) * 5, 100)
    traffic.wait(200)
    tcp.segment(CLIENT, 0, record(100))
    traffic.frames = [frame for frame in traffic.frames for _ in range(2)]
    assert cells(traffic, scratch, "bytes_sent", "rtt", "retransmissions") == [(500, 0.01, 1)]


def test_turns(scratch: Path) -> None:
    traffic = Traffic()
    tcp = connect(traffic, 10, 30)
    for _ in range(3):
        tcp.request(record(100) * 2, 100)
        traffic.wait(15)
        tcp.response(record(3000))
        traffic.wait(1000)
    tcp.request(record(100))
    assert cells(traffic, scratch, "turns", "turn_sent", "turn_received", "turn_wait") == [(3, 200, 3000, 0.045)]


def test_ends(scratch: Path) -> None:
    traffic = Traffic()
    for side, flags in (CLIENT, FIN), (SERVER, RST), (SERVER, 0):
        tcp = connect(traffic, 1)
        traffic.wait(999)
        tcp.flags(side, flags | ACK)
    (refused := traffic.connection()).send_syn()
    refused.flags(SERVER, RST | ACK)
    (unanswered := traffic.connection()).send_syn()
    traffic.wait(1000)
    unanswered.send_syn()
    assert cells(traffic, scratch, "ended", "ended_by", "duration") == [
        ("closed", "client", 1),
        ("reset", "broker", 1),
        (None, None, 1),
        ("refused", "broker", 0),
        ("unanswered", None, 1),
    ]


def test_a_zero_window_is_listed_under_its_sender(scratch: Path) -> None:
    traffic = Traffic()
    client = Client(traffic)
    client.heartbeat()
    for window in 0, 1000:
        client.tcp.advertise_window(SERVER, window)
        traffic.wait(2000)
    assert cells(traffic, scratch, "zero_windows", "turns") == [(1, None)]
    assert measured(scratch / "connections.pcap")["path"].endswith("1 zero window, up to 2.0 s (broker 10.0.1.1:9092)")


def test_a_filter_cannot_exclude_encrypted_connections(scratch: Path) -> None:
    traffic = Traffic()
    for name in "ab":
        Client(traffic, name).heartbeat()
    connect(traffic, 1).request(record(100))
    rows, warnings = table_with_warnings(traffic.write(scratch / "filter.pcap"), 'connections,kafka.client_id == "b"')
    assert [row["client_id"] for row in rows] == ["b", None]
    assert "the filter was not applied to 1 connection " in str(warnings)


@pytest.mark.parametrize("is_known", [True, False])
def test_the_round_trip_is_not_processing_time(is_known: bool, scratch: Path) -> None:
    traffic = Traffic()
    client = Client(traffic)
    client.tcp = connect(traffic, 600) if is_known else traffic.connection()
    for _ in range(2):
        client.commit(1, delay=603)
    path = traffic.write(scratch / "distant.pcap")
    assert pick(table(path, "messages")[-1], "round_trip", "processing") == (
        (0.6, 0.003) if is_known else (None, 0.603)
    )
    assert ("processing time up to 3 ms" if is_known else "broker and network time up to 603 ms") in measured(path)[
        "requests"
    ]
    assert (table(path, "slow")[0]["reason"] == "600 ms network (round trip)") == is_known


def test_a_distant_consumer() -> None:
    lines = measured(case("incidents/no-window-scaling"))
    assert "processing time up to 13 ms" in lines["requests"]
    assert lines["path"].startswith("base round trip 200 ms (10.64.8.106 to broker")


@pytest.mark.parametrize("name", ["findings", "summary"])
def test_a_producer_that_waits_after_each_record(name: str) -> None:
    text = run_table(case("incidents/flush-each-record-tls"), name, [], "text", check_stderr=False).text
    assert text.count("unknown") == 1 and "base round trip 70 ms (10.64.8.121" in text
    assert re.search(r"10.64.8.121 to \S+ \d+ turns, median 242 B sent, 74 ms wait,\s+99 B received", text)


def test_the_paths_that_stand_out(scratch: Path) -> None:
    traffic = Traffic()
    for host, (turns, size, delay) in enumerate([(3, 100, 1), (2, 100, 90), (2, 9000, 1), (9, 100, 1)]):
        tcp = connect(traffic, delay, address=f"10.0.2.{host}")
        for _ in range(turns):
            tcp.request(record(size))
            traffic.wait(delay)
            tcp.response(record(50))
    lines = measured(traffic.write(scratch / "hosts.pcap"))
    assert [item.split()[0] for item in lines["encrypted"].split("; ")] == ["10.0.2.2", "10.0.2.3", "10.0.2.1"]
    assert lines["encrypted"].endswith(", and 1 more path")
    assert lines["path"] == (
        "base round trip 90 ms (10.0.2.1 to 10.0.1.1:9092); 19.4 kB sent (10.0.2.2: 92 %), 800 B received "
        "(10.0.2.3: 56 %); 0 retransmissions"
    )


def test_a_sender_without_turns_is_listed(scratch: Path) -> None:
    traffic = Traffic()
    connect(traffic, 1).request(record(1000) * 500, 1000)
    assert measured(traffic.write(scratch / "acks.pcap"))["encrypted"].endswith(": 500 kB sent, 0 B received")


def test_one_packet_changes_neither_the_round_trip_nor_the_bytes(scratch: Path) -> None:
    traffic = Traffic()
    tcp = connect(traffic, 70)
    tcp.request(record(100))  # A retransmission; the original was not captured.
    traffic.wait(2)
    tcp.response(record(50))
    tcp._frame(SERVER, 10**9, ACK)
    assert cells(traffic, scratch, "rtt", "bytes_received") == [(0.07, 50)]


def test_a_slow_ack_is_not_processing_time(scratch: Path) -> None:
    traffic = Traffic()
    client = Client(traffic)
    with client.late_responses():
        client.commit(1, delay=150)
        client.tcp.flags(SERVER, ACK)
    path = traffic.write(scratch / "congested.pcap")
    assert "broker and network time up to 150 ms" in measured(path)["requests"]
    assert table(path, "slow")[0]["reason"] == "150 ms broker or network"


def test_connections_from_one_host_share_the_round_trip(scratch: Path) -> None:
    traffic = Traffic()
    connect(traffic, 80)
    for address in "10.0.0.1", "10.0.0.9":
        tcp = traffic.connection(address=address)
        tcp.request(record(100))
        traffic.wait(90)
        tcp.response(record(100))
    assert cells(traffic, scratch, "broker_rtt", "turn_wait") == [(0.08, None), (0.08, None), (None, None)]


def test_jitter_without_loss() -> None:
    """The client's kernel counted 2 retransmissions on all its connections."""
    (row,) = connections(case("delayed/reordered-at-broker"))
    assert row["retransmissions"] <= 2 and 0.04 <= row["rtt"] <= 0.06
