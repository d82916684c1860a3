# SPDX-License-Identifier: GPL-2.0-or-later
"""The measurements at the end of kafka,findings, and the findings that are derived from the same numbers."""

import re
import subprocess
from pathlib import Path

import pytest

from tests.analyzer.findings.sides import absent, expect, found
from tests.analyzer.measure.test_rows import NOT_LEADER, aged
from tests.common import tables
from tests.common.cases import case
from tests.common.manifest import capture
from tests.common.messages import FETCH, compact, int16, int32, int64
from tests.common.tables import run_table, table
from tests.common.traffic import Client, Topic, Traffic, structs
from tests.common.tshark import Tshark

LABELS = ["connections", "requests", "writes", "reads", "groups", "path"]
MERGED = ["connections", "requests", "writes", "reads", "path"]  # if both reads and groups are unknown


def text_of(path: Path, spec: str = "findings") -> str:
    return run_table(path, spec, output_format="text", check_stderr=False).text


def measured(path: Path, labels: list[str] = LABELS) -> dict[str, str]:
    block = text_of(path).split("\nMeasured in ")[1]
    assert max(map(len, block.splitlines())) <= 100
    lines = dict(line.split(maxsplit=1) for line in re.sub(r"\n {15}", " ", block).splitlines()[1:])
    assert list(lines) == labels
    return lines


@pytest.mark.parametrize(
    ("name", "label", "text"),
    [
        ("measured/all-writes-fail", "writes", "140 records sent, none acknowledged (app)"),
        ("measured/min-bytes", "reads", "median age up to 4.5 s (door-controller)"),
        ("measured/scale-up", "reads", "117 redelivered (log-shippers)"),
        ("measured/inside-names", "requests", "web-orders looked up 54 times but not seen in use (my-app)"),
        ("incidents/no-coordinator", "requests", "219 answered, 91 retriable errors (welcome-mail)"),
        ("measured/hot-key", "reads", "98 % in one partition (enricher-a)"),
        ("measured/range-assignor", "groups", "2 without partitions (assay-results)"),
        ("measured/dead-thread", "reads", "no Fetch seen (location-in-0)"),
        ("measured/leaked-reader", "groups", "1 of 3 members committed in the last 42.2 s (tracking)"),
        ("measured/unrevoked", "reads", "no Fetch in the last 55.5 s (kyc-check-a)"),
    ],
)
def test_recorded_harm_is_visible(name: str, label: str, text: str) -> None:
    assert text in measured(case(name))[label]


def test_a_saturated_uplink_shows_in_the_age_of_records() -> None:
    """Without the option, the version of Wireshark determines which requests are reassembled."""
    lines = tables.measured(case("setups/saturated-uplink"), ["-o", "tcp.reassemble_out_of_order:TRUE"])
    assert lines["writes"].endswith("median age up to 22.3 s (session-router)")


@pytest.mark.parametrize(
    ("name", "kind", "text"),
    [
        ("min-bytes", "request-stalled", "It asks the broker to wait up to 9.0 s for 10000 bytes"),
        ("hot-key", "consumer-stalled", "867 of the 883 records fetched are in partition 0"),
        ("range-assignor", "lag-growing", "assay-reader-1 at 10.88.4.115 has 4 partitions, and no other member"),
        ("leaked-reader", "consumer-stalled", "Only 1 of its 3 members committed"),
    ],
)
def test_findings_give_the_explanation(name: str, kind: str, text: str) -> None:
    (row,) = table(case(f"measured/{name}"), "findings")
    assert row["kind"] == kind and text in tables.text_of(row)


@pytest.mark.parametrize("name", ["scale-up", "leaked-reader", "three-libraries"])
def test_the_lines_agree_with_the_tables(name: str) -> None:
    path = case(f"measured/{name}")
    consumers = table(path, "consumers")
    totals = [sum(row[column] or 0 for row in consumers) for column in ("records", "redelivered")]
    acknowledged = sum(row["records"] for row in table(path, "producers") if row["acks"] != 0)
    lines = measured(path)
    assert lines["reads"].startswith("{} consumed, {} redelivered".format(*totals))
    assert lines["writes"].startswith(f"{acknowledged} records acknowledged")


def test_all_formats_have_the_same_lines() -> None:
    path = case("measured/scale-up")
    lines = [f"{label}: {text}" for label, text in measured(path).items()]
    assert re.findall(r"kafka,findings: note: measured (.*)", run_table(path, "findings").stderr) == lines
    assert table(path, "summary")[0]["measured"] == lines
    assert text_of(path, "summary").endswith(text_of(path)[text_of(path).index("\nMeasured in ") :])


def test_a_filter_does_not_apply() -> None:
    assert "Measured in 55.3 s, without the filter\n" in text_of(case("measured/scale-up"), "findings,frame.number<200")


def test_brief_failures_are_only_measured(scratch: Path) -> None:
    traffic = Traffic()
    Client(traffic, "healthy").produce(aged(traffic, 5, 10), 0)
    for name in ("checkout", "checkout", "cart"):
        Client(traffic, name).produce(aged(traffic, 0, 2), error=NOT_LEADER, delay=1000)
    path = traffic.write(scratch / "brief.pcap")
    assert text_of(path).startswith("No findings")
    assert measured(path) == {
        "connections": "4 seen, 4 new",
        "requests": "4 sent, 4 answered, 3 errors (checkout: 2); processing time up to 1.0 s (Produce from checkout)",
        "writes": "10 records acknowledged, 6 failed (checkout: 4); none acknowledged for orders (checkout); "
        "median age up to 5 ms (healthy)",
        "reads": "no consumer seen",
        "groups": "no members seen",
        "path": "base round trip 0 ms; 201 B/s sent, 76 B/s received; 0 retransmissions",
    }


def test_what_cannot_be_read_is_unknown() -> None:
    lines = measured(case("tls-without-keys"), ["connections", "requests", "encrypted", "path"])
    assert lines["requests"] == "unknown, as are writes, reads and groups; 1 connection encrypted"
    assert "outcome unknown" in measured(case("setups/requests-only"), MERGED)["writes"]


def test_a_stray_tls_packet_is_mentioned_once() -> None:
    headline, block = text_of(case("measured/stray-tls-packet")).split("Measured in")
    assert headline.count("1 encrypted connection") == 1
    assert re.findall(r".*encrypted", block) == ["  encrypted"]
    rows = table(case("measured/stray-tls-packet"), "measurements", check_stderr=False)
    assert all(row["partial"] for row in rows if row["section"] in ("requests", "writes", "reads", "groups"))


def test_tls_on_an_unusual_port_names_the_option() -> None:
    path = case("measured/tls-on-port-443")
    assert text_of(path) == "No Kafka messages could be read\n"
    assert text_of(path, "measurements") == "" and "Measured in" not in text_of(path, "summary")
    (warning,) = table(path, "warnings", check_stderr=False)
    assert (warning["kind"], warning["option"]) == ("only-tls", "-o kafka.tcp.ports:443")
    assert "to 10.40.2.80:443" in tables.measured(path, warning["option"].split())["encrypted"]


def test_tls_on_a_measured_port_needs_only_keys() -> None:
    for path in case("tls-without-keys"), capture("go-franz-4.4-tls13").path:
        assert "keylog" in table(path, "warnings", check_stderr=False)[0]["option"]


@pytest.mark.parametrize(
    ("name", "client", "topic"),
    [
        ("measured/lookup-creates-topic", "tracking-mail", "shipment.updates"),
        ("measured/lookup-creates-topic-java", "invoice-mailer", "invoice.events"),
        ("measured/lookup-creates-topic-kafkajs", "welcome-sender", "customer-singups"),
        ("drills/healthy-consumer-creates-topic", None, None),
        ("drills/healthy-producer-creates-topic", None, None),
    ],
)
def test_a_consumer_creates_a_misspelled_topic(name: str, client: str | None, topic: str | None) -> None:
    (reads,) = (row for row in table(case(name), "measurements", check_stderr=False) if row["section"] == "reads")
    said = re.findall(r"(\S+) created topic (\S+) by looking it up and received nothing", reads["text"])
    assert said == ([(client, topic)] if client else [])
    assert reads["standouts"].get("empty_created_topics") == ({"name": client, "value": 1} if client else None)


def test_failed_connections_name_the_host() -> None:
    assert re.search(r"\d+ failed \(10\.", measured(case("setups/firewall-reject"))["connections"])


@pytest.mark.parametrize(("large", "status"), [(False, 0), (True, 21)])
def test_most_messages_are_truncated(scratch: Path, large: bool, status: int) -> None:
    """Each request is truncated. They are half of the messages, or all of them with acks=0."""
    traffic = Traffic()
    client = Client(traffic)
    for offset in range(10):
        client.produce(aged(traffic, 0, 30), None if large else 30 * offset, acks=0 if large else 1)
    path = scratch / "truncated.pcap"
    subprocess.run(["editcap", "-s", "200", traffic.write(scratch / "whole.pcap"), path], check=True)
    command = Tshark().command(["-r", path, "-q", "-z", "kafka,findings,fail=note"])
    assert subprocess.run(command, capture_output=True, check=False).returncode == status
    lines = measured(path, MERGED)
    assert lines["requests"].endswith("; 10 messages truncated") and str(lines).count("truncated") == 1


@expect(
    "request-stalled",
    found().having("wait up to 2.0 s for 5000 bytes", severity="note", client_id="app", topic="orders"),
    absent(min_bytes=1),
    absent(min_bytes=30),  # The responses are much larger.
    absent(age=900),
    absent(wait=900),
    absent(responses=2),
)
def test_minimum_bytes(traffic: Traffic, min_bytes: int = 5000, age: int = 1100, wait: int = 2000, responses: int = 3):
    client = Client(traffic)
    for offset in range(responses):
        wanted = int32(0) + int32(-1) + int64(offset) + int32(-1) + int64(-1) + int32(10**6)
        body = int32(-1) + int32(2000) + int32(min_bytes) + int32(10**6) + bytes(5) + int32(-1)
        body += structs(compact("orders") + structs(wanted)) + structs() + compact("")
        found = int32(0) + int16(0) + 2 * int64(offset + 1) + int64(0) + structs() + int32(-1)
        found += compact(bytes(aged(traffic, age - wait, offset=offset)))
        client.exchange(FETCH, 12, body, bytes(10) + structs(compact("orders") + structs(found)), wait)


@expect(
    "late-writes",
    found().having("2.0 s late. That is the median age", severity="note"),
    absent(span=900),  # The newest record has waited too, or the clock is behind.
    absent(age=900, span=900),
    absent(batches=3),
    absent(pause=10),  # The timestamps are those of events.
)
def test_linger(traffic: Traffic, age: int = 2000, span: int = 1900, batches: int = 4, pause: int = 2000) -> None:
    client = Client(traffic)
    for index in range(batches):
        traffic.wait(pause)
        client.produce(aged(traffic, age, 2, span=span), 2 * index)


@pytest.mark.parametrize(("step", "is_explained"), [(1, True), (2, False)])
def test_lag_with_a_commit_for_each_record(scratch: Path, step: int, is_explained: bool) -> None:
    traffic = Traffic()
    client = Client(traffic)
    for second in range(40):
        client.fetch(second * step, aged(traffic, 0, step, second * step), watermark=20 * (second + 1))
        client.commit((second + 1) * step)
        traffic.wait(1000)
    (row,) = table(traffic.write(scratch / "lag.pcap"), "findings")
    assert row["kind"] == "lag-growing"
    assert ("39 of its 40 commits were for a single record" in tables.text_of(row)) == is_explained


def test_a_gap_does_not_hide_a_stalled_consumer(scratch: Path) -> None:
    traffic = Traffic()
    client = Client(traffic)
    client.fetch(0, watermark=5000)
    client.commit(0)
    traffic.wait(8000)
    client.heartbeat()
    Client(traffic, "writer", topic=Topic("other")).produce(traffic.batch(30), 0)
    path = scratch / "truncated.pcap"
    subprocess.run(["editcap", "-s", "200", traffic.write(scratch / "whole.pcap"), path], check=True)
    lines = measured(path)
    assert lines["reads"] == (
        "deliveries unknown; committed lag of at least 5000 (group); no Fetch in the last 8.0 s (app)"
    )
    assert lines["requests"].endswith("; 1 message truncated")


def test_hosts_that_share_a_client_id(scratch: Path) -> None:
    traffic = Traffic()
    Client(traffic, "rdkafka").produce(aged(traffic, 0), 0)
    Client(traffic, "rdkafka", address="10.0.0.2").produce(aged(traffic, 0), error=NOT_LEADER)
    assert "1 failed (rdkafka at 10.0.0.2)" in measured(traffic.write(scratch / "shared.pcap"))["writes"]


@pytest.mark.parametrize("partitions", [1, 2])
def test_a_hot_partition_that_changes_owners(scratch: Path, partitions: int) -> None:
    traffic = Traffic()
    clients = [Client(traffic, name, member=name) for name in ("old", "new")]
    clients[1].fetch(0, watermark=0, partition=partitions - 1)
    for second in range(40):
        client = clients[second >= 35]
        client.fetch(10 * second, aged(traffic, 0, 10, 10 * second), watermark=50 * (second + 1))
        client.commit(10 * (second + 1))
        traffic.wait(1000)
    (row,) = table(traffic.write(scratch / "lag.pcap"), "findings")
    assert re.findall(r"\d+ of the \d+ records", tables.text_of(row)) == ["400 of the 400 records"] * (partitions - 1)


@expect("persistent-error", found().having("No success followed"), absent(rebalances=True))
def test_failed_fetches_before_a_rebalance(traffic: Traffic, rebalances: bool = False) -> None:
    client = Client(traffic)
    client.heartbeat()
    for _ in range(3):
        traffic.wait(3000)
        client.fetch(0, error=NOT_LEADER)
    if rebalances:
        client.join()


@pytest.mark.parametrize("count", [4, 5])
def test_routine_errors_are_shown_if_they_recur(scratch: Path, count: int) -> None:
    client = Client(Traffic())
    for _ in range(count):
        client.heartbeat(error=14)  # COORDINATOR_LOAD_IN_PROGRESS
    line = measured(client.traffic.write(scratch / "a.pcap"))["requests"]
    assert (f"{count} retriable errors (app)" in line) == (count == 5)


def test_quota_from_before_the_capture_is_not_processing() -> None:
    assert re.search(r"up to \d+ ms", measured(case("incidents/throttled-mid-stream"))["requests"])
