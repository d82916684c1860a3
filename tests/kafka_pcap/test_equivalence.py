# SPDX-License-Identifier: GPL-2.0-or-later
"""The tables do not depend on how the traffic is divided into hosts, files and chunks."""

from pathlib import Path

import duckdb
import pytest

from kafka_pcap.cli import main
from tests.common import messages
from tests.common.cases import CASES, case
from tests.common.marks import sweeps
from tests.common.pcap_writer import CLIENT, SERVER, Capture, Connection
from tests.common.records import sample_batch
from tests.common.tshark import REPO, scratch_dir

pytestmark = pytest.mark.usefixtures("installed", "worker_threads")

# A chunk may lack the history for these columns.
HISTORY = {"queued", "throttled", "waiting", "processing", "network", "transfer", "fetch_offset", "fetch_lag", "lag"}


def ingest(path: Path, *options: str) -> duckdb.DuckDBPyConnection:
    out, db = scratch_dir(), duckdb.connect()
    assert main(["ingest", str(path), "-o", str(out), "--workers=2", *options]) == 0
    db.execute(f"CREATE VIEW chunks AS FROM glob('{out}/chunks/*/messages.parquet')")
    for table in out.glob("tables/*.parquet"):
        db.execute(f"CREATE VIEW {table.stem} AS FROM '{table}'")
    return db


def count_chunks(db: duckdb.DuckDBPyConnection) -> int:
    return db.execute("SELECT count(*) FROM chunks").fetchone()[0]


def rows(db: duckdb.DuckDBPyConnection, table: str) -> list[dict[str, str | None]]:
    key = "response_key, request_key" if table == "messages" else "message_key, message_index"
    db.execute(f"SELECT COLUMNS(*)::VARCHAR FROM {table} ORDER BY file, frame, {key}")
    names = [column[0] for column in db.description]
    return [dict(zip(names, row, strict=True)) for row in db.fetchall()]


@pytest.mark.slow
def test_rings_of_four_hosts_count_each_record_once(capsys):
    """Three brokers and a client each ran tcpdump -C 1. The client produced 600 records and fetched 11 twice."""
    db = ingest(CASES / "incidents" / "ring", "--chunk-size=12M", "--overlap=2M")
    assert count_chunks(db) == 7
    assert "not read" not in capsys.readouterr().err
    for table in "batches", "partitions":
        db.execute(
            f"SELECT api, sum(records) FROM {table} WHERE topic = 'documents' AND NOT follower AND records > 0 "
            "GROUP BY api, partition ORDER BY api, partition"
        )
        assert db.fetchall() == [("Fetch", n) for n in (181, 223, 207)] + [("Produce", n) for n in (178, 223, 199)]


def test_translated_connections_count_once(capsys):
    path = REPO / "tests/report/translation/captures/dnat-masquerade.any.pcap.gz"
    db = ingest(path, "--chunk-size=400K", "--overlap=150K")
    stderr = capsys.readouterr().err
    assert count_chunks(db) > 1
    assert stderr.count("note: connections were captured before and after address translation") == 1
    db.execute("SELECT api, client_address, broker_address, sum(records) FROM batches GROUP BY ALL ORDER BY api")
    assert db.fetchall() == [(api, "10.1.0.2", "10.96.0.10:9092", 90) for api in ("Fetch", "Produce")]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("name", "size", "overlap"),
    sweeps([("hard-loss2pct", "150K", "60K"), ("incidents/not-enough-replicas", "2M", "1M")], quick=1),
)
def test_many_chunks_equal_one(name, size, overlap):
    path = case(name) if "/" in name else REPO / "captures" / f"{name}.pcapng"
    divided = ingest(path, "--records", f"--chunk-size={size}", f"--overlap={overlap}")
    assert count_chunks(divided) > 1
    whole = ingest(path, "--records")
    for table in "messages", "partitions", "batches", "records":
        found = rows(divided, table)
        assert found
        for row, expected in zip(found, rows(whole, table), strict=True):
            nullable = HISTORY | {"topic"} if expected.get("topic_id") else HISTORY  # The name was inferred.
            if row.get("status_inferred") == "true":
                expected["status_inferred"] = "true"
            if row.get("unconfirmed") == "true":
                expected["unconfirmed"] = "true"
            assert row == expected | {name: None for name in nullable & row.keys() if row[name] is None}


@pytest.mark.slow
@pytest.mark.parametrize("one_file", [True, False])
def test_messages_with_equal_keys_are_kept(scratch, capsys, one_file):
    """A second connection reaches the sequence number and correlation ID of the first one's request."""
    captures = [Capture()] * 2 if one_file else [Capture(), Capture()]
    heartbeat = messages.heartbeat_request(0)
    first = Connection(captures[0], first_seq={CLIENT: 1000 + len(heartbeat), SERVER: 5000}).open()
    first.request(messages.produce_request(1, sample_batch(0, 2), acks=0))
    first.close()
    second = Connection(captures[1], first_seq={CLIENT: 1000, SERVER: 9000}).open()
    second.request(heartbeat)
    second.request(messages.produce_request(1, sample_batch(0, 2 if one_file else 3), acks=0))
    for name, capture in zip("a" if one_file else "ab", captures, strict=False):
        capture.write(scratch / f"{name}.pcap")
    db = ingest(scratch, "--records")
    assert "joins mix them: 1\n" in capsys.readouterr().err
    for table in "messages", "partitions", "batches", "records":
        assert len({(row["file"], row["frame"]) for row in rows(db, table) if row["api"] == "Produce"}) == 2


def test_what_exceeds_the_overlap_is_counted(scratch, capsys):
    capture = Capture()
    slow, large = Connection(capture, 50000).open(), Connection(capture, 50001).open()
    slow.request(messages.heartbeat_request(1))
    large.request(messages.produce_request(1, b"x" * 50_000, acks=0))
    large.request(messages.heartbeat_request(2))
    slow.response(messages.heartbeat_response(1))
    db = ingest(capture.write(scratch / "a.pcap"), "--chunk-size=60K", "--overlap=10K")
    db.execute("SELECT client_port, api, status, latency FROM messages ORDER BY ALL")
    assert db.fetchall() == [(50000, "Heartbeat", "answered", None), (50001, "Heartbeat", "unanswered", None)]
    stderr = capsys.readouterr().err
    assert "at least 1 message was not read because the overlap" in stderr
    assert "request precedes the overlap" in stderr


def test_partitions_that_need_an_old_request_are_counted(scratch, capsys):
    capture = Capture()
    slow, other = Connection(capture, 50000).open(), Connection(capture, 50001).open()
    topic = messages.int32(1) + messages.string("orders") + messages.int32(1) + messages.int32(0)
    slow.request(messages.request(24, 0, 1, messages.string("txn") + bytes(10) + topic))
    for number in range(15):
        other.request(messages.heartbeat_request(number))
        other.response(messages.heartbeat_response(number))
    slow.response(messages.response(1, messages.int32(0) + topic + messages.int16(27)))
    slow.request(messages.heartbeat_request(2))
    slow.response(messages.heartbeat_response(2))
    db = ingest(capture.write(scratch / "a.pcap"), "--chunk-size=30K", "--overlap=4K")
    db.execute("SELECT api, status, errors FROM messages WHERE client_port = 50000 AND correlation_id = 1")
    assert db.fetchall() == [("AddPartitionsToTxn", "answered", None)]
    assert db.execute("FROM partitions").fetchall() == []
    assert "partitions, batches and errors may be missing: 1\n" in capsys.readouterr().err
