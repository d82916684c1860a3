# SPDX-License-Identifier: GPL-2.0-or-later
"""kafka-pcap compare.

These captures are of one application, which was deployed again for each, with new addresses and pod names. Two
librdkafka producers, "checkout", write 50 records per second each with linger.ms=5 and no codec. Two Java
members of "billing" and one librdkafka member of "audit" read them. The expected values are from the clients' logs.
"""

import re
import subprocess
from collections.abc import Callable
from pathlib import Path

import pytest

from kafka_pcap import memory
from kafka_pcap.compare.subjects import pattern
from tests.analyzer.findings.test_independent import outage_and_errors
from tests.analyzer.measure.test_connections import connect, record
from tests.common.cases import CASES, case
from tests.common.messages import API_VERSIONS, PRODUCE, compact, compact_array, int16, int32, request, response
from tests.common.records import Batch
from tests.common.tables import table
from tests.common.traffic import Client, Topic, Traffic
from tests.common.tshark import REPO
from tests.kafka_pcap.command import Outcome, kafka_pcap

pytestmark = pytest.mark.usefixtures("installed")

BEFORE, AFTER = (REPO / f"captures/deployment/{name}.pcap.xz" for name in ("before", "after"))
NOT_LEADER = 6
Step = Callable[[Client, int], None]


def compare_shop(name: str, *options: str) -> Outcome:
    result = kafka_pcap("compare", BEFORE, CASES / f"deployments/shop-{name}.pcap.xz", *options)
    assert result.status == 0
    return result


def lines(result: Outcome) -> list[str]:
    return result.stdout.partition("\n\n")[0].splitlines()


def test_unchanged_application() -> None:
    result = compare_shop("redeployed")
    assert result.stdout == (
        "No clear differences\n\nCompared 24.0 s of before.pcap.xz with 19.0 s of shop-redeployed.pcap.xz\n"
    )
    assert result.stderr == ""


def test_capture_that_starts_later_lacks_libraries_and_a_topic_name() -> None:
    """It also lacks the routine errors of the start."""
    assert {row["routine"] for row in table(case("deployments/shop-redeployed"), "errors")} == {True}
    result = compare_shop("midstream")
    assert lines(result) == ["No clear differences"]
    assert "not compared, because a capture does not show it: library of 5 clients" in result.stderr


def test_linger_and_codec() -> None:
    """linger.ms is 200, and the codec zstd."""
    codec, *rest = kafka_pcap("compare", BEFORE, AFTER, "--format=json").rows
    assert codec == {
        "category": "setting",
        "subject": "producer checkout-* (orders)",
        "change": "codec",
        "before": ["none"],
        "after": ["zstd"],
        "unit": None,
    }
    first = {row["change"]: (row["before"], row["after"]) for row in rest[:3] if row["subject"] == codec["subject"]}
    assert first.keys() == {"records per request", "bytes per record", "median age"}
    assert first["median age"] == pytest.approx((0.005, 0.2), rel=0.05)


def test_library() -> None:
    assert lines(compare_shop("java-producer"))[:2] == [
        "client checkout-*: library confluent-kafka-python 2.16.2-rdkafka-2.16.0 → apache-kafka-java 4.1.0",
        "client checkout-*: Produce version 10 → 13",
    ]


def test_slower_network() -> None:
    """Every packet that the broker sends is delayed by 80 ms."""
    found = lines(compare_shop("slow-broker"))
    assert re.fullmatch(r"path from .*: round trip 0\.\d+ ms → 80 ms", found[0])
    assert not [line for line in found if "processing" in line]
    assert re.fullmatch(r"producer checkout-\* \(orders\): median response time 0\.\d+ ms → 8\d ms", found[1])


def test_without_keys(scratch: Path) -> None:
    def encrypted(delay: int) -> Path:
        traffic = Traffic()
        tcp = connect(traffic, delay)
        for _ in range(10000 // delay):
            tcp.request(record(1000))
            traffic.wait(delay)
            tcp.response(record(50))
        return traffic.write(scratch / f"{delay}.pcap")

    assert lines(kafka_pcap("compare", encrypted(10), encrypted(100))) == [
        f"path from 10.0.0.1 to 10.0.1.1:9092: {change}"
        for change in (
            "round trip 10 ms → 100 ms",
            "turns/s 100 → 9.9",
            "median wait in a turn 10 ms → 100 ms",
            "bytes/s sent 99,900 → 9,901",
        )
    ] + ["and 1 more; see --format json"]
    ends = (case(f"delayed/80-ms-tls-1-2-at-{end}") for end in ("client", "broker"))
    assert not [line for line in lines(kafka_pcap("compare", *ends)) if "path" in line]


def test_an_unknown_round_trip_is_no_slower_broker(scratch: Path) -> None:
    def distant(has_handshake: bool) -> Path:
        traffic = Traffic()
        client = Client(traffic)
        client.tcp = connect(traffic, 200) if has_handshake else traffic.connection()
        for offset in range(20):
            client.commit(offset, delay=203)
        return traffic.write(scratch / f"{has_handshake}.pcap")

    assert lines(kafka_pcap("compare", distant(True), distant(False))) == ["No clear differences"]


def test_omitted_lines_are_counted(compare) -> None:
    clients = [({"name": name}, produce) for name in "abcdefghijklmnopqrst"]
    assert compare(clients[:1], clients)[15:] == ["and 4 more; see --format json"]


@pytest.mark.parametrize(
    ("one", "other"),
    [
        ("checkout-96b5f84857-hzmgn", "checkout-bd458bf6f6-fsc4q"),
        ("consumer-billing-1", "consumer-billing-12"),
        ("audit-f8b76e58-61ae-4e69-a4ff-0872fc932bfe", "audit-ac75843d-44f8-4226-9070-6d0ebaa8aaa6"),
        ("app@3f2a9c1be0d4 (github.com/segmentio/kafka-go)", "app@aa0b7c55e1f9 (github.com/segmentio/kafka-go)"),
        ("agent-x2k4q-StreamThread-1-producer", "agent-bqbsz-StreamThread-2-producer"),
        ("payments-4a8e-0", "payments-0085-1"),
        ("job_c01fe", "job_9ab3d"),
        ("job-fcadebba", "job-19c0ffe2"),
        ("console-12345-1", "console-24567-1"),
        ("worker-ip-10-0-1-17", "worker-ip-10-0-22-3"),
    ],
)
def test_client_ids_across_a_deployment(one: str, other: str) -> None:
    assert pattern(one) == pattern(other) != pattern("other" + other)


def test_words_in_client_ids_stay() -> None:
    for name in "orders-facade", "billing-retry", "decade-sync-worker":
        assert pattern(name) == name


@pytest.mark.parametrize(("one", "other"), [("b2b-api", "b2c-api"), ("a-feed-4a8e", "a-face-4a8e"), ("ec2", "db2")])
def test_different_names_stay_different(one: str, other: str) -> None:
    assert pattern(one) != pattern(other)


def test_constant_key() -> None:
    found = lines(kafka_pcap("compare", *(case(f"incidents/constant-key-{name}") for name in ("before", "after"))))
    assert "producer checkout (sa.orders): busiest partition's share 22 % → 100 %" in found
    assert "group sa.payments: idle members 0 → 1" in found
    assert not re.search("client ID|sa.clicks", str(found))


def batch(client: Client, count: int, offset: int = 0) -> Batch:
    now = client.traffic.time_ns // 10**6
    return client.traffic.batch(count, offset, base_timestamp=now, max_timestamp=now)


def produce(client: Client, second: int, count: int = 5, **options) -> None:
    client.produce(batch(client, count), second * count, **options)


def consume(client: Client, second: int, lag: int = 0) -> None:
    client.fetch(second * 5, batch(client, 5, second * 5), second * 5 + 5 + lag)
    client.commit(second * 5 + 5)


def capture(path: Path, seconds: int, *clients: tuple[dict, Step]) -> Path:
    """Each client, given by its settings, takes its step once per second."""
    traffic = Traffic()
    running = [(Client(traffic, **settings), step) for settings, step in clients]
    for second in range(seconds):
        for client, step in running:
            step(client, second)
        traffic.wait(1000)
    return traffic.write(path)


@pytest.fixture
def compare(scratch: Path) -> Callable[[list, list], list[str]]:
    def run(before: list, after: list) -> list[str]:
        return lines(kafka_pcap("compare", capture(scratch / "a", 61, *before), capture(scratch / "b", 31, *after)))

    return run


def test_what_appears_and_vanishes(compare) -> None:
    steady = {"name": "web-1"}, produce
    assert compare(
        [steady, ({"name": "old", "topic": Topic("legacy")}, produce)],
        [steady, ({"name": "reader", "group": "audit"}, consume)],
    ) == ["new consumer reader (orders)", "new group audit", "gone producer old (legacy)", "gone topic legacy"]


def test_default_client_id_of_another_library(compare) -> None:
    after = {"name": "producer-1", "address": "10.0.0.9"}, lambda *step: produce(*step, acks=-1)
    assert compare([({"name": "rdkafka"}, produce)], [after]) == [
        "client producer-1: client ID rdkafka → producer-1",
        "producer producer-1 (orders): acks 1 → all",
    ]


def test_library_comes_before_other_settings(compare) -> None:
    def producer(version: str, acks: int) -> list:
        def step(client: Client, second: int) -> None:
            if second == 0:
                client.tcp.request(request(API_VERSIONS, 3, 0, compact("lib") + compact(version) + b"\0", "app", b"\0"))
                client.tcp.response(response(0, int16(0) + compact_array([]) + int32(0) + b"\0"))
            produce(client, second, acks=acks)

        return [({}, step)]

    assert compare(producer("1.0", 1), producer("2.0", -1)) == [
        "client app: library lib 1.0 → lib 2.0",
        "producer app (orders): acks 1 → all",
    ]


def test_rates_and_instances(compare) -> None:
    after = [({"name": f"web-{number}", "address": f"10.0.0.{number}"}, produce) for number in (7, 8, 9)]
    assert compare([({"name": "web-1"}, produce)], after)[:2] == [
        "client web-*: instances 1 → 3",
        "producer web-* (orders): records/s 5.1 → 16",
    ]


def test_few_large_batches_are_no_change_in_rate(compare) -> None:
    def every(period: int) -> list:
        return [
            ({}, lambda client, second: produce(client, second, 500) if second % period == 0 else client.metadata())
        ]

    assert compare(every(40), every(15)) == ["No clear differences"]


def test_single_new_error(compare) -> None:
    def step(client: Client, second: int) -> None:
        produce(client, second, error=NOT_LEADER * (second == 3))

    assert compare([({}, lambda client, second: step(client, second + 4))], [({}, step)]) == [
        "error NOT_LEADER_OR_FOLLOWER (Produce): errors/s 0 → 0.033"
    ]


def test_nothing_falls_to_zero_under_tls(compare) -> None:
    def plain(client: Client, second: int) -> None:
        consume(client, second)
        client.heartbeat(error=16 * (second == 3))

    def encrypted(client: Client, second: int) -> None:
        client.fetch(0, b"", 0)
        if second == 0:
            tcp = client.traffic.connection(2)
            for send in [tcp.request, tcp.response] * 3:
                send(b"\x17\3\3" + int16(100) + bytes(100))

    found = compare([({}, plain)], [({}, encrypted)])
    assert "not seen: error NOT_COORDINATOR (Heartbeat)" in found
    assert not [line for line in found if line.endswith("→ 0")]


def test_rare_requests_must_be_much_slower(compare) -> None:
    def commits(delay: int) -> list:
        return [({}, lambda client, second: client.commit(second, delay=delay))]

    assert compare(commits(3), commits(50)) == ["No clear differences"]
    assert compare(commits(3), commits(200))[0].endswith("median processing time of OffsetCommit 3 ms → 200 ms")


def test_unmatched_broker_is_counted(scratch: Path) -> None:
    paths = (capture(scratch / str(broker), 20, ({"broker": broker}, produce)) for broker in (1, 2))
    assert "processing time of 1 broker" in kafka_pcap("compare", *paths).stderr


def test_lag(compare) -> None:
    def consumer(lag: int) -> list:
        return [({}, lambda *step: consume(*step, lag))]

    assert compare(consumer(0), consumer(40)) == ["No clear differences"]
    assert compare(consumer(10), consumer(9000)) == ["consumer app (orders): committed lag at the end 10 → 9,000"]


def test_topic_name_from_the_other_capture(compare) -> None:
    def named(client: Client, second: int) -> None:
        client.metadata([1], [[1]], has_id=True) if second == 0 else produce(client, second)

    assert compare([({"by_id": [PRODUCE]}, named)], [({"by_id": [PRODUCE]}, produce)]) == ["No clear differences"]


def test_findings_come_first() -> None:
    healthy, incident = BEFORE, case("drills/record-too-large")
    assert re.fullmatch(r"new error: .* \[[\w-]+\]", lines(kafka_pcap("compare", healthy, incident))[0])
    assert lines(kafka_pcap("compare", incident, healthy))[0].startswith("gone error: ")
    assert kafka_pcap("compare", incident, incident, "--format=json").rows == []


@pytest.mark.parametrize("topics", [(), ("payments",)], ids=["first of its kind", "another subject"])
def test_new_effect_of_an_old_finding(scratch: Path, topics: tuple[str, ...]) -> None:
    old = outage_and_errors(50, topics=topics).write(scratch / "old.pcap")
    new = outage_and_errors(50, topics=(*topics, "refunds")).write(scratch / "new.pcap")
    for change, pair in ("new", (old, new)), ("gone", (new, old)):
        (line,) = (line for line in lines(kafka_pcap("compare", *pair)) if "broker-down" in line)
        assert re.fullmatch(rf"{change} effect of broker-down: .* \[persistent-error\]", line)
    assert kafka_pcap("compare", new, new, "--format=json").rows == []


def test_group_that_only_one_capture_shows(scratch: Path) -> None:
    member = capture(scratch / "a", 20, ({}, consume))
    reader = capture(scratch / "b", 20, ({}, lambda client, n: client.fetch(n * 5, batch(client, 5, n * 5), n * 5 + 5)))
    for pair in (member, reader), (reader, member):
        result = kafka_pcap("compare", *pair)
        assert result.status == 0 and "committed lag at the end of 1 client" in result.stderr


def test_truncation_adds_and_removes_nothing(scratch: Path) -> None:
    whole, truncated = case("deployments/shop-redeployed"), scratch / "truncated.pcapng"
    subprocess.run(["editcap", "-s", "128", whole, truncated], check=True)
    gaps, *rest = lines(kafka_pcap("compare", whole, truncated))
    assert re.match(r"capture: gaps none → \d+ truncated packets", gaps)
    assert rest and all(line.startswith("not seen: ") for line in rest)
    assert lines(kafka_pcap("compare", truncated, whole))[1:] == [line.replace("not", "newly", 1) for line in rest]


def test_response_without_its_request_is_no_client() -> None:
    path = case("measured/leaked-reader")
    assert lines(kafka_pcap("compare", path, path)) == ["No clear differences"]


def test_hostile_names_are_escaped() -> None:
    result = kafka_pcap("compare", BEFORE, case("hostile-names"))
    assert result.status == 0 and "\\x1b" in result.stdout and result.stdout.replace("\n", "").isprintable()


def test_unusable_captures(scratch: Path, monkeypatch) -> None:
    shop = BEFORE
    result = kafka_pcap("compare", shop, Traffic().write(scratch / "empty.pcap"))
    assert (result.status, result.stdout) == (1, "") and "empty.pcap has too little readable" in result.stderr
    assert "is a folder" in kafka_pcap("compare", shop, scratch).stderr
    monkeypatch.setattr(memory, "available", lambda: 1 << 20)
    assert "compare needs a capture that fits in memory" in kafka_pcap("compare", shop, shop).stderr
