# SPDX-License-Identifier: GPL-2.0-or-later
"""The tables do not depend on how the traffic is divided into hosts, files and chunks."""

import re
from pathlib import Path

import duckdb
import pytest

from kafka_pcap.cli import main
from tests.common import messages
from tests.common.cases import CASES, case
from tests.common.marks import sweeps
from tests.common.pcap_writer import CLIENT, SERVER, Capture, Connection
from tests.common.records import sample_batch
from tests.common.tables import pick
from tests.common.tables import table as run_table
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


def check_parts(row: dict, expected: dict) -> None:
    """Checks and removes the parts of the latency that differ because each chunk measures its own round trip."""
    difference = abs(float(row.pop("round_trip") or 0) - float(expected.pop("round_trip") or 0))
    for name in "queued", "throttled", "waiting", "processing", "network":
        if row[name] is not None and expected[name] is not None:
            assert float(row.pop(name)) == pytest.approx(float(expected.pop(name)), abs=difference + 2e-6)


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
    path = REPO / "tests/analyzer/report/translation/captures/dnat-masquerade.any.pcap.gz"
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
            if table == "messages":
                check_parts(row, expected)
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


@pytest.mark.parametrize(("drops", "skew"), sweeps([(0, 4), (1, 0), (0, 0), (3, 4), (3, -4)], quick=2))
def test_late_segments_across_chunks(scratch, capsys, drops, skew):
    """A gap is open at the end of each chunk, and each late segment is sent once more after the overlap has passed."""
    tcp = Connection(Capture()).open()
    late = []
    for number in range(24):
        late.append(tcp.request(messages.produce_request(number, sample_batch(0, 2)), [50, 50, 1000])[number % 3])
        tcp.response(messages.produce_response(number))
    order = []
    for number, (_, frame) in enumerate(tcp.capture.frames, 1):
        delays = [] if number in late[6::6][:drops] else [8.5, 40] if number in late[2::2] + late[3::6] else [0]
        from_broker = frame[34:36] < frame[36:38]
        order += [(number + delay + skew * (from_broker and number > 12), frame) for delay in delays]
    capture = Capture()
    for _, frame in sorted(order):
        capture.add(frame)
    db = ingest(capture.write(scratch / "a.pcap"), "--chunk-size=36K", "--overlap=28K")
    assert count_chunks(db) > 2
    for key, lost in ("request_key", range(6, 24, 6)[:drops]), ("response_key", ()):
        db.execute(f"SELECT correlation_id FROM messages WHERE {key} IS NOT NULL")
        assert sorted(number for (number,) in db.fetchall()) == [number for number in range(24) if number not in lost]
    assert db.execute("SELECT count(*) FROM batches").fetchone() == (24 - drops,)
    unread = re.findall(r"at least (\d+) messages? \w+ not read because (\w+ \w+)", capsys.readouterr().err)
    assert unread == ([(str(drops), "TCP segments")] if drops else [])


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


def test_connections_span_the_chunks() -> None:
    path = case("incidents/flush-each-record-tls")
    db = ingest(path, "--chunk-size=500K", "--overlap=100K")
    names = "first_frame", "client_port", "bytes_sent", "bytes_received", "rtt", "turns"
    rows = db.execute(f"SELECT {', '.join(names)} FROM connections ORDER BY 1").fetchall()
    assert len(rows) == 12 and rows == [pick(row, *names) for row in run_table(path, "connections", check_stderr=False)]
