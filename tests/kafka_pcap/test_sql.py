# SPDX-License-Identifier: GPL-2.0-or-later
"""Merging, named queries, output formats and the commands in docs/sql.md."""

import re
import shutil
from pathlib import Path

import duckdb
import pytest

from kafka_pcap.cli import main
from kafka_pcap.sql import QUERIES, WARNING_COLUMNS, summary
from tests.analyzer.findings.test_shared_names import STARTS, connect, migration
from tests.common.fetch import fetch_request, fetch_response, offset_commit
from tests.common.messages import array, int32, request, string
from tests.common.pcap_writer import Capture, Connection
from tests.common.records import Batch, sample_batch
from tests.common.tshark import REPO, scratch_dir
from tests.project.docs.example_capture import ORDERS, produce_request, produce_response

pytestmark = pytest.mark.usefixtures("worker_threads")

PAGE = (REPO / "docs" / "sql.md").read_text(encoding="utf-8")
BATCH = bytes(Batch(ORDERS, producer_id=7, producer_epoch=0, base_sequence=0))


def traffic(delay: int) -> Capture:
    """A Produce that fails after `delay` seconds, its retry, a Fetch of 2 of 50 records and an unanswered request."""
    capture = Capture()
    client = Connection(capture).open()
    client.request(produce_request(1, {"orders": BATCH}))
    capture.time_ns += delay * 10**9
    client.response(produce_response(1, {"orders": (7, -1)}))
    client.request(produce_request(2, {"orders": BATCH}))
    client.response(produce_response(2, {"orders": (0, 0)}))
    client.request(fetch_request(3, 0, -1, [("orders", [0])]))
    capture.time_ns += 10**6
    client.response(fetch_response(3, 0, [("orders", [(0, 50, BATCH)])]))
    client.request(request(9, 0, 4, string("billing") + array([string("orders") + array([int32(0)])]), "legacy"))
    return capture


@pytest.fixture(scope="module")
def tables(installed) -> Path:
    """The same traffic as seen on two hosts."""
    folder = scratch_dir()
    paths = [traffic(3).write(folder / "application.pcapng"), traffic(2).write(folder / "broker.pcapng")]
    assert main(["ingest", *map(str, paths), "--records", "-o", str(folder / "out")]) == 0
    return folder / "out"


@pytest.fixture
def sql(tables, capsys):
    def run(query: str, output: str = "csv", directory: Path = tables) -> list[str]:
        assert main(["sql", str(directory), "--format", output, query]) == 0
        return capsys.readouterr().out.splitlines()

    return run


EXPECTED = {
    "errors": ("api, error, client_id, responses", ["Produce,REQUEST_TIMED_OUT,shop,1"]),
    "fetch-lag": ("topic, partition, max_fetch_lag, last_fetch_lag", ["orders,0,48,48"]),
    "findings": ("count(*)", ["0"]),
    "lag": ("count(*)", ["0"]),
    "latency": ("api, responses, p50::INT, p99::INT", ["Fetch,1,0,0", "Produce,2,0,2"]),
    "old-versions": ("client_id, api, api_version, min_version, requests", ["legacy,OffsetFetch,0,1,1"]),
    "retries": ("topic, producer_id, base_sequence, attempts", ["orders,7,0,2"]),
    "slow": ("first(latency)::INT, parse_filename(first(file)), first(frame)", ["2,broker.pcapng,5"]),
    "timeline": ("count(*)", ["0"]),
    "top-consumers": ("topic, records, bytes", [f"orders,2,{len(BATCH)}"]),
    "top-producers": ("client_id, topic, records, bytes", [f"shop,orders,4,{2 * len(BATCH)}"]),
    "warnings": ("DISTINCT severity", ["note"]),
    "windows": ("file, duration::INT, whole", ["application.pcapng,3,true", "broker.pcapng,2,true"]),
}


@pytest.mark.parametrize("name", QUERIES)
def test_named_query(sql, name: str) -> None:
    columns, rows = EXPECTED[name]
    assert sql(f"SELECT {columns} FROM ({QUERIES[name].read_text()})")[1:] == rows
    assert f"| `{name}` | {summary(name)} |" in PAGE


def test_lag_is_the_committed_lag(sql, scratch: Path) -> None:
    """The consumer has prefetched everything. The high watermark of partition 2 is stale."""
    capture = Capture()
    client = Connection(capture).open()
    client.request(fetch_request(1, 0, -1, [("orders", [0, 1, 2])]))
    client.response(fetch_response(1, 0, [("orders", [(n, 900, sample_batch(898, 2)) for n in range(3)])]))
    client.request(offset_commit(2, ("orders", 0, 5), ("orders", 1, 5), ("orders", 2, 5)))
    client.request(offset_commit(3, ("orders", 0, 209), ("orders", 1, 100), ("orders", 2, 901)))
    assert main(["ingest", str(capture.write(scratch / "made.pcap")), "-o", str(scratch / "out")]) == 0
    assert sql("lag", directory=scratch / "out")[-1].split(",")[1:] == ["g", "orders", "1491", "800", "3", "1"]


def test_two_clusters_give_no_false_lag_or_retry(sql, scratch: Path) -> None:
    traffic = migration()
    for cluster in STARTS:
        connect(traffic, cluster).produce(traffic.batch(producer_id=7, producer_epoch=0, base_sequence=0), 10**6)
    out = scratch / "out"
    assert main(["ingest", str(traffic.write(scratch / "made.pcap")), "-o", str(out)]) == 0
    for query in "retries", "findings", "timeline", "FROM partitions WHERE lag <> 5":
        assert sql(query, directory=out)[1:] == []


def test_old_versions_match_the_schema() -> None:
    removed = re.findall(r"^(\d+)\t(?:\d+-)?(\d+)\t", (REPO / "schema" / "removed.tsv").read_text(), re.M)
    listed = re.findall(r"\((\d+), (\d+)\)", QUERIES["old-versions"].read_text())
    assert dict(listed) == {key: str(int(version) + 1) for key, version in removed}


def test_a_request_is_joined_to_its_response_in_another_chunk(sql, scratch, capsys) -> None:
    capture = Capture()
    slow, other = Connection(capture).open(), Connection(capture, client_port=50001).open()
    slow.request(produce_request(1, {"orders": BATCH}))
    for number in range(10):
        other.request(produce_request(number, {"orders": BATCH}))
        other.response(produce_response(number, {"orders": (0, 0)}))
    slow.response(produce_response(1, {"orders": (0, 5)}))
    slow.request(produce_request(2, {"orders": BATCH}))
    path, out = capture.write(scratch / "slow.pcapng"), scratch / "out"
    assert main(["ingest", str(path), "-o", str(out), "--chunk-size=20K", "--overlap=4K"]) == 0
    query = "SELECT status, client_id, request_frame, frame FROM messages WHERE latency IS NULL ORDER BY frame"
    assert sql(query, directory=out)[1:] == ["answered,shop,7,28", "unanswered,shop,29,29"]
    assert any(re.search(r'precedes the overlap.*: 1"$', line) for line in sql("warnings", directory=out))


@pytest.mark.parametrize(
    ("output", "lines"),
    [
        ("text", [" n  a  b  c", r'10  -     ",\x1b\x9b']),
        ("csv", ["n,a,b,c", '10,,"",""",\x1b\x9b"']),
        ("json", [r'{"n":10,"a":null,"b":"","c":"\",\u001b\u009b"}']),
    ],
)
def test_formats(sql, output: str, lines: list[str]) -> None:
    assert sql("""SELECT 10 n, NULL a, '' b, '",' || chr(27) || chr(155) c""", output) == lines


def test_errors(tables, tmp_path, capsys) -> None:
    for directory, query, message in [
        (tmp_path, "lag", "has no tables"),
        (tables, "lags", "one of errors, fetch-lag, findings, lag,"),
        (tables, "SELECT (chr(27) || 'x')::INT", r"\x1bx"),
    ]:
        assert main(["sql", str(directory), query]) == 1
        assert message in capsys.readouterr().err


def test_outdated_tables_are_reported(tables, scratch, capsys) -> None:
    out, empty = str(shutil.copytree(tables, scratch / "out")), scratch / "empty.pcap"
    empty.touch()
    assert main(["sql", out, "lag"]) == 0
    assert "has not finished" not in capsys.readouterr().err
    assert main(["ingest", str(empty), "-o", out]) == 1
    assert main(["sql", out, "lag"]) == 0
    assert "has not finished" in capsys.readouterr().err


def test_documented_columns(tables) -> None:
    sections = {text.split()[0]: re.findall(r"^\| `(\w+)`", text, re.M) for text in PAGE.split("\n### ")[1:]}
    assert sections.pop("warnings") == list(WARNING_COLUMNS)
    assert sections == {path.stem: duckdb.read_parquet(str(path)).columns for path in tables.glob("tables/*.parquet")}
