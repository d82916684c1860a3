# SPDX-License-Identifier: GPL-2.0-or-later
"""Equal topic names, groups and IDs in two clusters do not mix."""

from pathlib import Path

import pytest

from tests.common.messages import compact, int16, int32, int64
from tests.common.tables import pick, table
from tests.common.traffic import ID_VERSIONS, Client, Topic, Traffic
from tests.common.tshark import Tshark

STARTS = {"old": 900_000, "new": 100}
FIND_COORDINATOR, END_TXN, NOT_AUTHORIZED = 10, 26, 29


def rows(path: Path, name: str, *columns: str) -> list:
    return [pick(row, *columns) for row in table(path, name, check_stderr=False)]


def connect(traffic: Traffic, cluster: str, setup: str = "addresses", **fields) -> Client:
    """Both clusters have a broker 1. Their clients have the same host and, unless it is given, the same ID."""
    number, has_id = list(STARTS).index(cluster) + 1, setup == "topic IDs"
    traffic.wait(5)
    fields |= {"topic": Topic("orders", number), "by_id": ID_VERSIONS if has_id else (), "member": cluster}
    client = Client(traffic, broker=1 if setup == "one address" else number, **fields)
    client.metadata({1: f"10.0.1.{number}" if setup == "addresses" else f"{cluster}.example"}, [[1]], cluster, has_id)
    if setup == "bootstrap":
        answer = bytes(7) + int32(1) + compact(f"{cluster}.example") + int32(9092)
        client.exchange(FIND_COORDINATOR, 3, compact(client.group) + bytes(1), answer)
        traffic.wait(5)
        return Client(traffic, broker=10 + number, **fields)
    return client


def work(client: Client, offset: int) -> None:
    """Writes, reads and commits a record, 5 offsets behind the end of the log."""
    client.produce(client.traffic.batch(), offset + 5, acks=-1)
    client.heartbeat()
    client.fetch(offset, client.traffic.batch(1, offset), offset + 6)
    client.commit(offset + 1)
    client.traffic.wait(1000)


def migration(setup: str = "addresses", is_switch: bool = False) -> Traffic:
    traffic, clients = Traffic(), {}
    steps = [(cluster, step) for step in range(20) for cluster in STARTS]
    for cluster, step in sorted(steps, key=lambda each: is_switch and each[0] == "new"):
        if step == 0:
            clients[cluster] = connect(traffic, cluster, setup)
        work(clients[cluster], STARTS[cluster] + step)
    return traffic


def extract(tshark: Tshark, path: Path) -> dict[str, Path]:
    parts = {}
    for kind, cluster, selection in rows(path, "warnings", "kind", "detail", "filter"):
        assert kind == "several-clusters"
        parts[cluster] = path.with_name(f"{cluster}.pcapng")
        tshark.read(path, ["-w", parts[cluster], "-Y", selection])
    assert len(parts) == 2
    return parts


@pytest.mark.parametrize("is_switch", [False, True])
@pytest.mark.parametrize("setup", ["addresses", "host names", "topic IDs", "one address", "bootstrap"])
def test_migration(tshark: Tshark, scratch: Path, setup: str, is_switch: bool) -> None:
    path = migration(setup, is_switch).write(scratch / "a.pcap")
    columns = "records", "end_lag", "redelivered", "members"
    assert rows(path, "findings", "kind") == [("cluster-mismatch",)] * (setup == "one address")
    assert [event for (event,) in rows(path, "timeline", "event") if not event.startswith("finding")] == []
    assert rows(path, "consumers", *columns) == [(40, None, None, None)]
    assert tshark.fields(path, ["frame.number"], ["-Y", "kafka.commit_lag != 5"]) == []
    if setup == "bootstrap":  # Nothing shows which broker is in which cluster.
        assert rows(path, "warnings", "kind", "filter") == [("several-clusters", None)] * 2
        return
    for part in extract(tshark, path).values():
        assert [pick(row, *columns) for row in table(part, "consumers")] == [(20, 5, 0, 1)]


def test_a_table_filter_selects_one_cluster(scratch: Path) -> None:
    path = migration().write(scratch / "a.pcap")
    assert rows(path, "consumers,ip.addr == 10.0.1.2", "records", "end_lag", "redelivered") == [(20, 5, 0)]


def test_a_mirror_keeps_its_lag(scratch: Path) -> None:
    traffic = Traffic()
    source, target = connect(traffic, "new"), connect(traffic, "old")
    for offset in range(40):
        source.fetch(offset, traffic.batch(1, offset), offset + 3)
        target.produce(traffic.batch(), 5000 + offset)
        traffic.wait(1000)
        source.commit(offset + 1)
    path = traffic.write(scratch / "a.pcap")
    assert rows(path, "findings", "title") == []
    assert rows(path, "consumers", "end_lag", "redelivered") == [(2, 0)]


def test_real_faults(tshark: Tshark, scratch: Path) -> None:
    """Errors stay, and so does a reset in a topic of one cluster. One in the shared topic needs the filter."""
    traffic = migration()
    for topic in "orders", "payments":
        client = connect(traffic, "new", name=topic).on(Topic(topic))
        client.fetch(10, error=1)
        client.fetch(120, traffic.batch(1, 120), 125, log_start=120)
    for _ in range(20):
        client.on(Topic("orders")).produce(traffic.batch(), error=NOT_AUTHORIZED)
        traffic.wait(500)
    path, name = traffic.write(scratch / "a.pcap"), "findings,merge=no"
    kept = {("persistent-error", "orders"), ("offset-reset", "payments")}
    assert set(rows(path, name, "kind", "topic")) == kept
    result = tshark.read(path, ["-qz", "kafka,findings"], check_stderr=False)
    assert any("possible finding" in line for line in result.warnings)
    assert set(rows(extract(tshark, path)["new"], name, "kind", "topic")) == kept | {("offset-reset", "orders")}


def test_equal_producer_and_transactional_ids(tshark: Tshark, scratch: Path) -> None:
    traffic = Traffic()
    clients = [connect(traffic, cluster, transactional_id="billing") for cluster in STARTS]
    for step in range(3):
        for client in clients:
            batch = traffic.batch(producer_id=7, producer_epoch=0, base_sequence=step, attributes=0x10)
            client.produce(batch, 100 * client.broker + step, acks=-1, delay=5)
    for commits, client in enumerate(clients):
        client.exchange(END_TXN, 3, compact("billing") + int64(7) + int16(0) + bytes([commits]), bytes(6))
    path = traffic.write(scratch / "a.pcap")
    assert tshark.fields(path, ["frame.number"], ["-Y", "kafka.producer.duplicate"]) == []
    assert rows(path, "transactions", "outcome", "records") == [("ABORT", 3), ("COMMIT", 3)]
