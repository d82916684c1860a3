# SPDX-License-Identifier: GPL-2.0-or-later
"""Findings about waste, and the healthy traffic that resembles it."""

from pathlib import Path

import pytest

from tests.common import messages as m
from tests.common.cases import case
from tests.common.pcap_writer import ACK, CLIENT, FIN, RST, SERVER, Capture, Connection
from tests.common.records import Batch, Record, sample_batch
from tests.common.tables import pick, table


def produce(n: int, records: int) -> tuple[bytes, bytes]:
    ack = m.int32(0) + m.int16(0) + m.int64(n * records) + m.int64(-1)
    body = m.array([m.string("topic") + m.array([ack])]) + m.int32(0)
    return m.produce_request(n, sample_batch(0, records)), m.response(n, body)


def commit(n: int, step: int) -> tuple[bytes, bytes]:
    def topics(rest: bytes) -> bytes:
        return m.array([m.string("topic") + m.array([m.int32(0) + rest])])

    body = m.string("g") + m.int32(1) + m.string("m") + m.int64(-1) + topics(m.int64(n * step) + m.string(None))
    return m.request(8, 2, n, body), m.response(n, topics(m.int16(0)))


def metadata(n: int, _: int) -> tuple[bytes, bytes]:
    return m.metadata_request(n, ["topic"]), m.metadata_response(n, ["topic"])


@pytest.mark.parametrize(
    ("build", "size", "pause_ms", "kinds"),
    [
        (produce, 1, 0, ["unbatched"]),
        (produce, 1, 15, []),
        (produce, 5, 0, []),
        (commit, 1, 0, ["commit-per-record"]),
        (commit, 1, 30, []),
        (commit, 5, 0, []),
        (metadata, 1, 50, ["metadata-storm"]),
        (metadata, 1, 0, []),
        (metadata, 1, 500, []),
    ],
)
def test_runs(scratch: Path, build, size: int, pause_ms: int, kinds: list[str]) -> None:
    pcap = Capture()
    connection = Connection(pcap).open()
    connection.request(m.heartbeat_request(999))  # the client is past bootstrapping
    connection.response(m.heartbeat_response(999))
    for n in range(300):
        request, response = build(n, size)
        connection.request(request)
        pcap.time_ns += 8_000_000
        connection.response(response)
        pcap.time_ns += pause_ms * 1_000_000
    assert [row["kind"] for row in table(pcap.write(scratch / "run.pcap"), "findings")] == kinds


def test_cross_rack_fetch() -> None:
    (row,) = table(case("rack-without-effect"), "findings")
    assert pick(row, "kind", "topic", "client_id") == ("cross-rack-fetch", "orders", "report")


TOPIC_ID = bytes(range(1, 17))


def structs(elements: list[bytes]) -> bytes:
    return m.compact_array([element + b"\0" for element in elements])


def describe(connection: Connection, replicas: list[list[int]]) -> None:
    """Exchanges Metadata v12 with broker 1. `replicas` has each partition's ISR, leader first. Broker n is in rn."""
    hosts = [connection.server_address] + [f"10.9.0.{n}" for n in range(2, 13)]
    brokers = [m.int32(n) + m.compact(host) + m.int32(9092) + m.compact(f"r{n}") for n, host in enumerate(hosts, 1)]
    partitions = [
        m.int16(0) + m.int32(n) + m.int32(isr[0]) + m.int32(0) + 2 * m.compact_array(list(map(m.int32, isr))) + b"\1"
        for n, isr in enumerate(replicas)
    ]
    topic = m.int16(0) + m.compact("topic") + TOPIC_ID + b"\0" + structs(partitions) + m.int32(0)
    body = m.int32(0) + structs(brokers) + m.compact("cluster") + m.int32(1) + structs([topic]) + b"\0"
    connection.request(m.request(m.METADATA, 12, 1000, bytes(4), tags=b"\0"))
    connection.response(m.response(1000, body, b"\0"))


SKEWED = ([0] * 6 + [1]) * 32


@pytest.mark.parametrize(
    ("targets", "key", "leaders", "expected"),
    [
        pytest.param([0] * 120, b"k", [1, 1], [(600, "all captured records")], id="constant key"),
        pytest.param([0] * 120, b"k", [1], [], id="single partition"),
        pytest.param([0] * 120, b"k", [1, 2], [], id="other leader not captured"),
        pytest.param([0] * 120, None, [1, 1], [], id="sticky on one partition"),
        pytest.param(([0] * 20 + [1]) * 8, None, [1, 1], [], id="sticky with few turns"),
        pytest.param([0, 1] * 32 + [0] * 200, None, [1, 2], [], id="leader moved away"),
        pytest.param([0, 1] * 120, b"k", [1, 1], [], id="balanced"),
        pytest.param(SKEWED, b"k", [1, 1], [(960, "most records")], id="dominant key"),
        pytest.param(SKEWED, None, [1, 1], [(960, "most records")], id="no key"),
    ],
)
def test_hot_partition(scratch: Path, targets: list[int], key: bytes | None, leaders: list[int], expected) -> None:
    """Produces by topic ID, and reveals the name halfway through."""
    pcap = Capture()
    connection = Connection(pcap).open()
    for n, partition in enumerate(targets):
        if n == len(targets) // 2:
            describe(connection, [[leader] for leader in leaders])
        batch = bytes(Batch([Record(i, key, b"%d" % n) for i in range(5)]))
        topics = structs([TOPIC_ID + structs([m.int32(partition) + m.compact(batch)])])
        body = m.compact(None) + m.int16(0) + m.int32(1500) + topics + b"\0"
        connection.request(m.request(m.PRODUCE, 13, n, body, tags=b"\0"))
        pcap.time_ns += 100_000_000
    rows = table(pcap.write(scratch / "hot.pcap"), "findings")
    titles = [(count, f"topic-0 receives {share} of its topic") for count, share in expected]
    assert [pick(row, "count", "title") for row in rows] == titles
    for row in rows:
        sample = f'At least {row["count"]} of {row["count"]} records sampled from it have the key "k".'
        assert row["cause"] == (sample if key else None)


@pytest.mark.parametrize(
    ("records", "pause_ms", "closes", "counts"),
    [
        pytest.param(1, 500, [(CLIENT, FIN), (SERVER, RST)], [12], id="client closes"),
        pytest.param(1, 500, [(CLIENT, RST)], [12], id="client resets"),
        pytest.param(1, 500, [(SERVER, FIN), (CLIENT, FIN)], [], id="broker closes"),
        pytest.param(1, 500, [(SERVER, RST), (CLIENT, FIN)], [], id="broker resets"),
        pytest.param(1, 500, [], [], id="pool"),
        pytest.param(5, 500, [(CLIENT, FIN)], [], id="batches"),
        pytest.param(1, 10_000, [(CLIENT, FIN)], [], id="health check"),
    ],
)
def test_producer_per_message(scratch: Path, records: int, pause_ms: int, closes, counts: list[int]) -> None:
    pcap = Capture()
    for n in range(12):
        connection = Connection(pcap, 50000 + n).open()
        request, response = produce(n, records)
        connection.request(request)
        connection.response(response)
        for side, flag in closes:
            connection.flags(side, flag | ACK)
        pcap.time_ns += pause_ms * 1_000_000
    rows = table(pcap.write(scratch / "short.pcap"), "findings")
    assert [row["count"] for row in rows if row["remedy"] == "Create one producer, and reuse it."] == counts


@pytest.mark.parametrize(
    ("rack", "isr_sizes", "fetches", "counts"),
    [
        pytest.param("r12", [12], 4, [4], id="twelfth replica"),
        pytest.param("r2", [2], 3, [], id="follower catching up"),
        pytest.param("r3", [3, 2], 4, [], id="replica left the ISR"),
        pytest.param("r1", [3], 4, [], id="same rack"),
        pytest.param("", [3], 4, [], id="no rack"),
    ],
)
def test_replica_racks(scratch: Path, rack: str, isr_sizes: list[int], fetches: int, counts: list[int]) -> None:
    def topics(rest: bytes) -> bytes:
        return m.array([m.string("topic") + m.array([m.int32(0) + rest])])

    pcap = Capture()
    connection = Connection(pcap).open()
    for size in isr_sizes:
        describe(connection, [list(range(1, size + 1))])
    for n in range(fetches):
        limits = m.int32(-1) + m.int32(500) + m.int32(1) + m.int32(9999) + b"\0" + m.int32(0) + m.int32(-1)
        wanted = topics(m.int32(-1) + m.int64(n) + m.int64(-1) + m.int32(9999))
        connection.request(m.request(m.FETCH, 11, n, limits + wanted + m.array([]) + m.string(rack)))
        state = m.int16(0) + 2 * m.int64(n + 1) + m.int64(0) + m.array([]) + m.int32(-1)
        connection.response(m.response(n, bytes(10) + topics(state + m.framed(sample_batch(n, 1)))))
    rows = table(pcap.write(scratch / "racks.pcap"), "findings")
    assert [pick(row, "kind", "count") for row in rows] == [("cross-rack-fetch", count) for count in counts]
