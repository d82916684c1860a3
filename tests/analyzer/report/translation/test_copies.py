# SPDX-License-Identifier: GPL-2.0-or-later
"""A connection that was captured before and after address translation counts once, as the client saw it."""

import random
from pathlib import Path

import pytest

from tests.analyzer.report.translation.results import CAPTURES, NOTE, record_counts, results
from tests.common.cases import CASES, case
from tests.common.marks import PASSES
from tests.common.messages import produce_request, produce_response
from tests.common.pcap_writer import ACK, CLIENT, RST, SERVER, Capture, Connection
from tests.common.records import Batch
from tests.common.tables import pick, run_table, table, table_with_warnings
from tests.common.traffic import Client, Traffic
from tests.common.translation import add_broker_leg, read_packets
from tests.common.tshark import Tshark

KEYS = ("-o", f"tls.keylog_file:{CAPTURES / 'dnat-tls.keys'}")
# The records that each producer delivered, according to its own count.
RECORDED = {
    "masquerade": 45,
    "dnat": 45,
    "dnat-tls": 12,
    "dnat-masquerade": 45,
    "dnat-masquerade-mid-stream": 36,
    "dnat-masquerade-frozen": 45,
    "dnat-masquerade-dropped": 45,
}
TRANSLATIONS = [{"client": True}, {"client": False, "broker": True}, {"client": True, "broker": True}]
UNSUITABLE = {
    "advertised-localhost",  # It already has both legs.
    "new-group-on-new-pod",  # add_broker_leg() needs IPv4.
    "one-balancer-for-two-clusters",  # The filters in its warnings also list the addresses of the copies.
}
INCIDENTS = sorted(
    f"{folder}/{path.name.split('.')[0]}"
    for folder in ("incidents", "staged", "drills")
    for path in (CASES / folder).glob("*.pcap*")
    if path.name.split(".")[0] not in UNSUITABLE
)
QUICK_INCIDENTS = {
    "incidents/broker-killed",
    "staged/retry-duplicates",
    "drills/certificate-not-trusted",
    "drills/healthy-burst",
}


@PASSES
@pytest.mark.parametrize("name", RECORDED)
def test_real_translation_equals_the_clients_leg(name: str, passes: tuple[str, ...]) -> None:
    both, leg = (results(CAPTURES / f"{name}.{kind}.pcap.gz", [*passes, *KEYS]) for kind in ("any", "client"))
    assert both.tables == leg.tables
    assert both.warnings == leg.warnings | {NOTE} != leg.warnings
    assert record_counts(both)["Produce", 0, "10.1.0.2"] == RECORDED[name]


def test_tls_without_keys() -> None:
    both, leg = (results(CAPTURES / f"dnat-tls.{kind}.pcap.gz") for kind in ("any", "client"))
    assert NOTE in both.warnings
    assert any("TLS connections to port 19093 were not decrypted; if this is Kafka" in line for line in both.warnings)
    assert both.tables["findings"] == leg.tables["findings"]


@PASSES
def test_real_redirect_equals_the_clients_view(passes: tuple[str, ...]) -> None:
    halves, view = (results(CAPTURES / f"redirect.{kind}.pcap.gz", passes) for kind in ("any", "client"))
    assert halves == view
    assert [row["records"] for row in halves.tables["topics"]] == [45] * 4


@pytest.mark.parametrize("name", ["both-sides-of-nat", "redirect-halves"])
def test_without_tcp_timestamps(name: str) -> None:
    found = results(case(f"setups/{name}"))
    assert record_counts(found) == {("Produce", 0, "10.0.0.1"): 20}
    assert {pick(row, "status", "broker_address") for row in found.tables["messages"]} == {
        ("answered", "10.0.0.2:9092")
    }
    assert found.tables["findings"] == []


@PASSES
@pytest.mark.parametrize("name", ["both-sides-of-nat", "redirect-halves"])
@pytest.mark.parametrize("first_is_request", [True, False])
def test_mid_stream(scratch: Path, name: str, first_is_request: bool, passes: tuple[str, ...]) -> None:
    packets = read_packets(case(f"setups/{name}"))
    start = next(
        i for i, (_, data) in enumerate(packets) if b"orders" in data and (len(data) > 200) == first_is_request
    )
    found = results(Capture(frames=packets[start:]).write(scratch / "late.pcap"), passes)
    assert record_counts(found) == {("Produce", 0, "10.0.0.1"): 20}
    assert {row["broker_address"] for row in found.tables["messages"]} == {"10.0.0.2:9092"}
    assert [row["address"] for row in found.tables["summary"] if row["section"] == "broker"] == ["10.0.0.2:9092"]


@PASSES
@pytest.mark.parametrize("translation", TRANSLATIONS, ids=str)
def test_capture_that_starts_with_records_from_the_broker(scratch: Path, translation: dict, passes: tuple) -> None:
    traffic = Traffic()
    consumer = Client(traffic)
    for offset in range(0, 12, 3):
        traffic.wait(100)
        consumer.fetch(offset, traffic.batch(3, offset), watermark=offset + 3)
    packets = traffic.frames[4:]
    both = results(add_broker_leg(packets, **translation).write(scratch / "both.pcap"), passes)
    leg = results(Capture(frames=packets).write(scratch / "leg.pcap"), passes)
    assert sum(row["records"] for row in both.tables["topics"]) == 12
    if not passes:  # The first row is written before the second leg appears.
        del both.tables["messages"][0], leg.tables["messages"][0]
    assert both.tables == leg.tables


@pytest.mark.parametrize(
    "name", [pytest.param(name, marks=() if name in QUICK_INCIDENTS else pytest.mark.sweep) for name in INCIDENTS]
)
def test_copies_of_recorded_incident(scratch: Path, name: str) -> None:
    packets = read_packets(case(name))
    translation = TRANSLATIONS[INCIDENTS.index(name) % len(TRANSLATIONS)]
    original = results(Capture(frames=packets).write(scratch / "leg.pcap"), ["-2"], exact_times=True)
    both = results(add_broker_leg(packets, **translation).write(scratch / "both.pcap"), ["-2"], exact_times=True)
    assert not [line for line in original.warnings if line == NOTE or "relay" in line]
    assert both.tables == original.tables
    assert both.warnings == original.warnings | {NOTE}


@PASSES
@pytest.mark.parametrize("start", [0, 8], ids=["from the SYN", "from a response"])
def test_leg_with_only_responses_is_the_copy(scratch: Path, start: int, passes: tuple[str, ...]) -> None:
    """A bridge that translates addresses shows the responses to a process on its host once more."""
    both = read_packets(case("setups/both-sides-of-nat"))[start:]
    packets = [(time, data) for time, data in both if data[26:30] != bytes([10, 0, 0, 1])]
    found = results(Capture(frames=packets).write(scratch / "bridge.pcap"), passes)
    assert record_counts(found) == {("Produce", 0, "192.168.0.9"): 20}


@PASSES
def test_capture_that_starts_between_the_legs(scratch: Path, passes: tuple[str, ...]) -> None:
    packets = read_packets(case("setups/both-sides-of-nat"))[7:]
    found = results(Capture(frames=packets).write(scratch / "between.pcap"), passes)
    assert record_counts(found) == {("Produce", 0, "10.0.0.1"): 20}


@pytest.mark.parametrize(("translation", "rounds"), list(zip(TRANSLATIONS, (1, 2, 3), strict=True)), ids=str)
def test_clients_leg_that_ends_early(tshark: Tshark, scratch: Path, translation: dict, rounds: int) -> None:
    """Three connections make 20 writes each, and the last 15 fail. A fourth one has no copy."""
    traffic, clients = Traffic(), []
    for broker in 1, 1, 2:
        clients.append(Client(traffic, broker=broker))
        traffic.wait(5)
    end = traffic.time_ns + rounds * 900 * 10**6
    for number in range(60):
        clients[number % 3].produce(traffic.batch(), number, error=29 * (number >= 15), delay=2)
        traffic.wait(298)
    missing = {frame for frame in traffic.frames if frame[0] >= end}
    traffic.frames = [frame for frame in add_broker_leg(traffic.frames, **translation).frames if frame not in missing]
    Client(traffic).heartbeat()
    path, leg = traffic.write(scratch / "short.pcap"), scratch / "leg.pcapng"

    _, (warning,) = table_with_warnings(path, "topics")
    assert f" {120 - 6 * rounds} messages were not read because one leg" in warning
    assert run_table(path, "findings,fail=warning", check_status=False, check_stderr=False).returncode == 21
    tshark.read(path, ["-w", leg, "-Y", warning.split("'")[1]])
    assert len(table(leg, "messages")) == 61
    assert [pick(row, "kind", "count") for row in table(leg, "findings")] == [("persistent-error", 45)]


def test_capture_that_ends_between_the_legs(scratch: Path) -> None:
    traffic = Traffic()
    Client(traffic).heartbeat()
    both = Capture(frames=add_broker_leg(traffic.frames).frames[:-1])
    assert table_with_warnings(both.write(scratch / "between.pcap"), "topics")[1] == []


def test_both_copies_are_decoded_and_linked(tshark: Tshark) -> None:
    fields = ["frame.number", "ip.addr", "kafka.copy", "kafka.copy_of", "kafka.correlation_id", "kafka.topic_name"]
    rows = tshark.fields(CAPTURES / "dnat-masquerade.any.pcap.gz", [*fields, "_ws.col.Info"], ["-2", "-Y", "kafka"])
    by_frame = {row["frame.number"][0]: row for row in rows}
    copies = [row for row in rows if row["kafka.copy"]]
    assert 2 * len(copies) == len(rows) > 300
    for copy in copies:
        original = by_frame[copy["kafka.copy_of"][0]]
        assert "10.1.0.2" in set(original["ip.addr"]) - set(copy["ip.addr"])
        assert [copy[name] for name in fields[4:]] == [original[name] for name in fields[4:]]
        assert copy["_ws.col.Info"][0].startswith("[Copy] ")


def test_copies_add_no_other_expert_infos(tshark: Tshark) -> None:
    rows = tshark.fields(CAPTURES / "dnat.any.pcap.gz", ["kafka.copy", "_ws.expert.message"], ["-2", "-Y", "kafka"])
    copies, originals = (
        {m for row in rows if bool(row["kafka.copy"]) == c for m in row["_ws.expert.message"]} for c in (1, 0)
    )
    assert copies <= originals


def test_broker_is_known_by_either_address(scratch: Path) -> None:
    """Metadata has only the address behind the translation."""
    traffic = Traffic()
    client = Client(traffic)
    client.metadata({7: "172.0.1.1"})
    client.heartbeat()
    capture = add_broker_leg(traffic.frames, client=False, broker=True)
    capture.frames = [
        (time, data.replace((9092).to_bytes(4), (9092 ^ 0x200).to_bytes(4))) for time, data in capture.frames
    ]
    rows, _ = table_with_warnings(capture.write(scratch / "both.pcap"), "messages")
    assert pick(rows[-1], "api", "broker", "broker_address") == ("Heartbeat", 7, "10.0.1.1:9092")


def test_clients_port_that_belongs_to_another_protocol(scratch: Path) -> None:
    capture = Capture()
    connection = Connection(capture, server_port=9092).open()
    connection.request(produce_request(1, bytes(Batch())))
    connection.response(produce_response(1))
    both = add_broker_leg(capture.frames, client=False, broker=True)
    irc, translated = (6667).to_bytes(2), (9092 ^ 0x200).to_bytes(2)
    both.frames = [
        (
            time,
            data[:34]
            + data[34:38].replace((9092).to_bytes(2), irc).replace(translated, (9092).to_bytes(2))
            + data[38:],
        )
        for time, data in both.frames
    ]
    rows, _ = table_with_warnings(both.write(scratch / "both.pcap"), "messages")
    assert [pick(row, "status", "broker_address") for row in rows] == [("answered", "10.0.0.2:6667")]


def test_failed_attempts_count_once(scratch: Path) -> None:
    capture = Capture()
    for number in range(8):
        connection = Connection(capture, 50000 + number, first_seq={CLIENT: 1000 * number, SERVER: 0})
        connection.send_syn()
        connection.flags(SERVER, RST | ACK)
        capture.time_ns += 10**9
    rows, _ = table_with_warnings(add_broker_leg(capture.frames).write(scratch / "both.pcap"), "findings")
    assert [row["count"] for row in rows] == [8]


@pytest.mark.parametrize("brokers", [1, 3])
def test_replicas_that_start_together(scratch: Path, brokers: int) -> None:
    """They have one client ID, and exchange equal messages in the same instant. Each broker leads one partition."""
    traffic, numbers = Traffic(), random.Random(1)
    replicas = []
    for index in range(50):
        first_seq = {CLIENT: numbers.getrandbits(32), SERVER: numbers.getrandbits(32)}
        replicas.append(Connection(traffic, 40000, 9092, f"10.0.0.{index + 1}", f"10.0.1.{index % brokers}", first_seq))
        replicas[-1].send_syn()
    for replica in replicas:
        replica.complete_handshake()
    for number in range(5):
        batch = bytes(traffic.batch(2))
        for index, replica in enumerate(replicas):
            replica.request(produce_request(number, batch, topic=f"topic-{index % brokers}"))
        for index, replica in reversed(list(enumerate(replicas))):
            replica.response(produce_response(number, f"topic-{index % brokers}"))
    rows = table(traffic.write(scratch / "replicas.pcap"), "topics")
    assert [row["records"] for row in rows] == [10] * 50
