# SPDX-License-Identifier: GPL-2.0-or-later
"""Findings about brokers that are unavailable, reject clients or slow them down, and their harmless look-alikes."""

from pathlib import Path

import pytest

from tests.common import messages
from tests.common.cases import case
from tests.common.manifest import capture
from tests.common.marks import sweeps
from tests.common.messages import array, int16, int32, request, response, string
from tests.common.pcap_writer import ACK, CLIENT, FIN, RST, SERVER, SYN, Capture, Connection
from tests.common.tables import pick, run_table, table, text_of
from tests.common.tshark import Tshark, scratch_dir

FIRST, SECOND = "10.0.1.1", "10.0.1.2"
RUNNING = "The broker is running, but the client cannot reach its advertised address."


def findings(path: Path, spec: str = "findings") -> list[dict]:
    return table(path, spec, check_stderr=False)


class Cluster:
    """A client that is connected to broker 0. Broker 1 is at SECOND."""

    def __init__(self, directory: Path):
        self.path = directory / "cluster.pcap"
        self.pcap = Capture()
        self.first = self.connection(FIRST).open()

    def connection(self, address: str) -> Connection:
        return Connection(self.pcap, client_port=50000 + len(self.pcap.frames), server_address=address)

    def wait(self, seconds: float) -> None:
        self.pcap.time_ns += int(seconds * 1e9)

    def metadata(self, connection: Connection, hosts=(FIRST, SECOND), leader=1, cluster_id="a", partitions=1) -> None:
        number = len(self.pcap.frames)
        brokers = array([int32(node) + string(host) + int32(9092) + string(None) for node, host in enumerate(hosts)])
        led = [int16(0) + int32(i) + int32(leader) + array([]) + array([]) for i in range(partitions)]
        topics = array([int16(0) + string("topic") + b"\0" + array(led)])
        connection.request(request(3, 2, number, array([string("topic")])))
        connection.response(response(number, brokers + string(cluster_id) + int32(0) + topics))

    def produce(self, error: int = 0, throttle_ms: int = 0, topic: str = "topic") -> None:
        number = len(self.pcap.frames)
        self.first.request(messages.produce_request(number, b"", topic=topic))
        self.first.response(messages.produce_response(number, topic, error)[:-4] + int32(throttle_ms))

    def fail_to_connect(self, attempts: int, is_refused: bool = True, address: str = SECOND) -> None:
        for _ in range(attempts):
            connection = self.connection(address)
            connection.flags(CLIENT, SYN)
            if is_refused:
                connection.flags(SERVER, RST | ACK)
            self.wait(1)

    def found(self, *columns: str) -> list[tuple]:
        return [pick(row, "kind", *columns) for row in findings(self.pcap.write(self.path))]


@pytest.fixture
def cluster(tmp_path: Path) -> Cluster:
    return Cluster(tmp_path)


@pytest.mark.parametrize("is_refused", [True, False])
@pytest.mark.parametrize(("attempts", "leader", "is_down"), [(3, 1, True), (2, 1, False), (20, 0, False)])
def test_a_broker_is_down_only_while_it_leads(cluster, is_refused, attempts, leader, is_down):
    cluster.metadata(cluster.connection(SECOND).open())
    cluster.fail_to_connect(attempts, is_refused)
    cluster.metadata(cluster.first, leader=leader)
    expected = [("broker-down", 1, attempts)] * is_down
    assert cluster.found("broker", "count") == expected
    cluster.metadata(cluster.connection(SECOND).open())
    assert cluster.found("broker", "count") == expected


@pytest.mark.parametrize("leader", [0, 1])
def test_a_broker_with_a_host_name_is_down(cluster, leader):
    hosts = ("one.example", "two.example")
    cluster.metadata(cluster.first, hosts)
    second = cluster.connection(SECOND).open()
    second.request(messages.produce_request(1, b""))
    second.response(messages.produce_response(1))
    cluster.fail_to_connect(3)
    cluster.metadata(cluster.first, hosts, leader)
    assert cluster.found("broker") == ([("broker-down", 1)] if leader == 1 else [])


@pytest.mark.parametrize(("idle", "kind"), [(0, "broker-down"), (400, "connection-dropped")])
def test_a_broker_vanishes_without_a_reset(cluster, idle, kind):
    second = cluster.connection(SECOND).open()
    cluster.metadata(second)
    cluster.wait(idle)
    offset = second.sent[CLIENT]
    for pause in (1, 2, 4, 0):
        second.segment(CLIENT, offset, messages.heartbeat_request(99))
        cluster.wait(pause)
    cluster.metadata(cluster.first)
    assert cluster.found("broker", "cause") == [(kind, 1, None)]


@pytest.mark.parametrize(
    ("hosts", "expected"),
    [
        ((FIRST, SECOND), [("advertised-unreachable", 1, RUNNING)]),
        (("one.example", "two.example"), [("advertised-unreachable", None, None)]),
        ((FIRST, "10.0.1.3"), [("connection-failing", None, None)]),
    ],
)
def test_only_advertised_addresses_count_as_unreachable(cluster, hosts, expected):
    cluster.metadata(cluster.first, hosts)
    cluster.fail_to_connect(21)
    cluster.metadata(cluster.first, hosts)
    assert cluster.found("broker", "cause") == expected


@pytest.mark.parametrize(("hosts", "is_mismatch"), [((FIRST, SECOND), True), ((FIRST,), False)])
def test_clusters_conflict_only_if_they_share_a_listener(cluster, hosts, is_mismatch):
    cluster.metadata(cluster.first, hosts)
    cluster.metadata(cluster.connection(SECOND).open(), (SECOND,), cluster_id="b")
    assert cluster.found() == [("cluster-mismatch",)] * is_mismatch


@pytest.mark.parametrize(
    ("error", "count", "pause", "kind"),
    [
        (29, 1, 0, "persistent-error"),  # TOPIC_AUTHORIZATION_FAILED
        (47, 1, 0, "persistent-error"),  # INVALID_PRODUCER_EPOCH
        (32, 1, 0, "persistent-error"),  # INVALID_TIMESTAMP
        (87, 1, 0, "persistent-error"),  # INVALID_RECORD
        (56, 3, 3, "persistent-error"),  # KAFKA_STORAGE_ERROR
        (56, 2, 6, "persistent-error"),
        (56, 3, 2, None),
        (6, 16, 1, "persistent-error"),  # NOT_LEADER_OR_FOLLOWER
        (6, 5, 1, None),
        (6, 6, 7, "persistent-error"),
        (6, 7, 7, "persistent-error"),
        (51, 30, 1, "persistent-error"),  # CONCURRENT_TRANSACTIONS
        (19, 9, 1, "not-enough-replicas"),
        (20, 1, 0, "not-enough-replicas"),
    ],
)
def test_error_thresholds(cluster, error, count, pause, kind):
    for _ in range(count):
        cluster.produce(error)
        cluster.wait(pause)
    assert cluster.found("topic", "partition", "count") == ([(kind, "topic", 0, count)] if kind else [])


@pytest.mark.parametrize(("attempts", "is_down"), [(7, True), (4, False)])
def test_the_capture_starts_during_an_outage(cluster, attempts, is_down):
    cluster.pcap.frames.clear()  # the connection to broker 0
    cluster.fail_to_connect(attempts)
    expected = [("broker-down", None, attempts)] * is_down
    assert cluster.found("cause", "count") == expected
    cluster.metadata(cluster.connection(SECOND).open(), (SECOND,), leader=0)
    assert cluster.found("cause", "count") == expected


def test_a_stale_bootstrap_address_is_no_outage(cluster):
    cluster.fail_to_connect(20)
    assert cluster.found("severity") == [("connection-failing", "note")]
    cluster.metadata(cluster.first, (FIRST,), leader=0)
    assert cluster.found("severity") == [("connection-failing", "note")]


@pytest.mark.parametrize(
    ("count", "pause", "closer", "is_found"),
    [(3, 0.3, SERVER, True), (2, 1, SERVER, False), (5, 0.01, SERVER, False), (5, 1, CLIENT, False)],
)
def test_a_client_omits_sasl(cluster, count, pause, closer, is_found):
    for _ in range(count):
        connection = cluster.connection(FIRST).open()
        connection.request(messages.api_versions_request(1))
        connection.response(messages.api_versions_response(1))
        connection.request(messages.metadata_request(2, ["topic"]))
        connection.flags(closer, FIN | ACK)
        cluster.wait(pause)
    assert cluster.found("cause", "count") == [("authentication-failing", None, count)] * is_found
    cluster.first.request(messages.api_versions_request(1))
    cluster.first.response(messages.api_versions_response(1))
    cluster.metadata(cluster.first, (FIRST,), leader=0)
    assert cluster.found() == [("connection-dropped",)] * is_found


def test_an_unreachable_broker_may_have_just_died(cluster):
    cluster.metadata(cluster.first)
    cluster.fail_to_connect(18)
    cluster.metadata(cluster.first)
    ((kind, cause, possible_causes),) = cluster.found("cause", "possible_causes")
    assert (kind, cause) == ("advertised-unreachable", None)
    assert possible_causes[1].startswith("The broker is down")
    cluster.metadata(cluster.first, (FIRST,), leader=0)
    assert cluster.found() == [("broker-down",)]


def test_two_listeners_and_many_partitions_are_one_outage(cluster):
    addresses = (SECOND, "10.0.2.2")
    for address in addresses:
        cluster.metadata(cluster.connection(address).open(), (FIRST, address))
    for address in addresses * 3:
        cluster.fail_to_connect(1, address=address)
        cluster.metadata(cluster.first, (FIRST, address), partitions=50)
    cluster.metadata(cluster.connection(SECOND).open())
    ((*row, observed),) = cluster.found("broker", "topic", "effects", "similar", "observed")
    assert row == ["broker-down", 1, "topic", [], []]
    assert "topic-0, topic-1, topic-2 and 47 more." in observed


def test_many_topics_do_not_bury_another_error(cluster):
    for number in [*range(300), 250]:
        cluster.produce(29, topic=f"t{number}")
    cluster.produce(76)
    assert [(rank, len(similar)) for _, rank, similar in cluster.found("rank", "similar")] == [(1, 299), (2, 0)]
    assert [row["rank"] for row in findings(cluster.path, "findings,merge=no")] == list(range(1, 302))
    text = run_table(cluster.path, "findings", [], "text").text
    lines = text.partition("\nMeasured in ")[0].splitlines()
    assert len(text.splitlines()) < len(lines) + 12
    assert len(lines) < 30 and " for t250-0 " in lines[0] and "UNSUPPORTED_COMPRESSION_TYPE" in text
    assert "(and 299 similar)" in text and "- 296 more; merge=no lists them all" in text


def test_a_filter_selects_beyond_the_listed_frames(cluster):
    frames = []
    for error, topic in [(29, "a"), (29, "b")] * 12 + [(0, "a")]:
        cluster.produce(error, topic=topic)
        frames.append(len(cluster.pcap.frames))
    path = cluster.pcap.write(cluster.path)
    for index, topics in [(18, ["a"]), (19, ["b"]), (24, [])]:
        assert len(findings(path, f"findings,frame.number == {frames[index]}")) == len(topics)
        rows = findings(path, f"findings,merge=no,frame.number == {frames[index]}")
        assert [row["topic"] for row in rows] == topics
        assert not any(frames[index] in row["frames"] for row in rows)


def test_throttling_must_add_up_to_half_a_second(cluster):
    cluster.produce(throttle_ms=499)
    assert cluster.found() == []
    cluster.produce(throttle_ms=1)
    assert cluster.found("topic", "count") == [("throttled", "topic", 2)]


@pytest.mark.parametrize(
    ("name", "kind", "text"),
    [
        ("two-cluster-ids", "cluster-mismatch", "198.51.100.8:9092. It belongs to cluster"),
        ("incidents/broker-killed", "broker-down", "orders-1"),
        ("tls-unknown-ca", "authentication-failing", "TLS_UNKNOWN_CA"),
    ],
)
def test_cases(name, kind, text):
    (row,) = findings(case(name))
    assert row["kind"] == kind
    assert text in text_of(row)


def test_the_first_scram_round_trip_is_no_success():
    rows = findings(capture("java-4.4-sasl-failure").path, "findings,merge=no")
    assert {row["kind"] for row in rows} == {"authentication-failing"}
    assert not any("accepted" in text_of(row) for row in rows)


@pytest.mark.parametrize(
    ("incident", "packets", "kinds"),
    sweeps(
        [
            ("authentication-failing", "frame.time_relative < 8", ["authentication-failing"]),
            ("broker-killed", "ip.addr == 10.20.0.11", ["broker-down"]),
            ("broker-killed", "frame.time_relative < 13", ["broker-down"]),
            ("broker-killed", "frame.time_relative < 7", []),
            ("broker-killed", "frame.time_relative > 9", ["broker-down"]),
            ("broker-killed", "ip.addr == 10.20.0.21", ["broker-down"]),
            ("advertised-unreachable", "frame.time_relative < 12", ["advertised-unreachable"]),
            ("duplicates-after-frozen-follower", "ip.addr == 10.20.0.12", ["follower-stalled"]),
            ("duplicates-after-frozen-follower", "ip.addr == 10.20.0.13", ["broker-frozen"]),
            ("not-enough-replicas", "ip.addr == 10.20.0.11 && frame.time_relative > 15", ["not-enough-replicas"]),
        ],
        quick=2,
    ),
)
def test_part_of_an_incident(incident, packets, kinds):
    part = scratch_dir() / "cluster-part.pcapng"
    part.touch()
    part.chmod(0o666)
    Tshark().read(case(f"incidents/{incident}"), ["--disable-protocol", "tcp", "-Y", packets, "-w", str(part)])
    assert [row["kind"] for row in findings(part)] == kinds
