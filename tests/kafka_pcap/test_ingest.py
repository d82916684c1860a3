# SPDX-License-Identifier: GPL-2.0-or-later
"""Options, errors and reruns of kafka-pcap ingest."""

import gzip
import os
import re
import shlex
import shutil
from pathlib import Path

import duckdb
import filelock
import pytest

from kafka_pcap import convert, memory, plugin, workers
from kafka_pcap import ingest as ingest_module
from kafka_pcap.captures import Span
from kafka_pcap.chunks import Chunk
from kafka_pcap.cli import main
from tests.common.cases import CASES
from tests.common.records import sample_batch
from tests.common.tshark import REPO

CAPTURE = REPO / "captures" / "java-4.4-produce-fetch-gzip.pcapng"
TLS = REPO / "captures" / "go-franz-4.4-tls13.pcapng"


@pytest.fixture
def out(scratch: Path) -> Path:
    return scratch / 'it\'s, "ü" [1]' / "api=x"


@pytest.fixture
def ingest(installed, out, capsys):
    def run(*arguments: str | Path, status: int = 0) -> str:
        result = main(["ingest", "-o", str(out), "--workers=1", *map(str, arguments)])
        stderr = capsys.readouterr().err
        assert result == status, stderr
        return stderr

    return run


@pytest.fixture
def query(out, capsys):
    def run(text: str) -> str:
        assert main(["sql", "--format=csv", str(out), text]) == 0
        return capsys.readouterr().out.splitlines()[1]

    return run


@pytest.mark.slow
@pytest.mark.parametrize("name", ["broker-on-irc-port", "vxlan-on-port-14789"])
def test_advice_about_hidden_traffic_works(ingest, query, name: str) -> None:
    capture = CASES / "setups" / f"{name}.pcap.gz"
    ingest(capture, *re.search(r"; use (--\w+) (\S+)", ingest(capture)).groups())
    assert query("SELECT sum(records) FROM batches") == "20"


@pytest.mark.slow
def test_reruns_follow_the_inputs_and_options(ingest, query, scratch, out) -> None:
    capture = Path(shutil.copy(CAPTURE, scratch))
    assert "reusing" not in ingest(capture, "--records")
    assert query("SELECT count(*) FROM records WHERE api = 'Produce'") == "40"
    assert "reusing" not in ingest(capture)
    assert not list(out.rglob("records*"))
    (report,) = out.rglob("chunk.json")
    written = report.stat().st_mtime_ns
    assert "reusing 1 of 1 parts" in ingest(capture)
    assert report.stat().st_mtime_ns == written

    capture.write_bytes(CAPTURE.read_bytes()[:-10])
    garbage = scratch / "garbage.pcap"
    garbage.write_bytes(b"not a capture" * 100)
    for done in 0, 1:
        stderr = ingest(capture, garbage, status=1)
        assert ("reusing 1 of 2 parts" in stderr) == done
        assert f"warning: {capture}: truncated after frame" in stderr
        assert f"error: {garbage}: not read" in stderr
    assert query("SELECT sum(records) FROM batches WHERE api = 'Produce'") == "40"


def test_tls(ingest, query, out, capsys) -> None:
    assert ingest(TLS).count("--keylog FILE") == 1
    assert query("SELECT count(*) FROM messages") == "0"
    assert main(["sql", str(out), "findings"]) == 0
    assert re.search(r"measured requests: unknown, as are .*; \d+ connections? encrypted", capsys.readouterr().err)
    stderr = ingest(TLS, "--keylog", TLS.with_suffix(".keylog"), "--window-size=10K")
    assert "processed whole despite --window-size" in stderr
    assert "not decrypted" not in stderr
    assert query("SELECT count(*) FROM messages") == "27"


def test_log_file_beside_a_capture(ingest, query, scratch) -> None:
    log = scratch / f"{0:020}.log"
    log.write_bytes(sample_batch(0, 3) + sample_batch(3, 2))
    assert f"named individually, as in {scratch.resolve()}/*.log" in ingest(scratch, status=1)
    ingest(log)
    assert query("SELECT sum(records), (SELECT count(*) FROM messages) FROM batches") == "5,0"
    ingest(log, REPO / "captures/java-4.4-produce-fetch-gzip.pcapng")
    assert query("SELECT sum(records) FROM batches") == "85"


@pytest.mark.slow
def test_log_file_has_its_topic_and_outcomes(ingest, query, scratch) -> None:
    folder = Path(shutil.copytree(CASES / "transactions-in-files" / "payments-0", scratch / "payments-0"))
    aborted = "SELECT count(*) FROM records WHERE topic = 'payments' AND partition = 0 AND status = 'aborted'"
    for _ in "with indexes", "without":
        stderr = ingest(folder / f"{0:020}.log", "--records")
        assert "reusing" not in stderr and "warning" not in stderr
        assert query(aborted) == "3"
        for index in folder.glob("*index"):
            index.unlink()


def test_files_without_rows_are_named_by_both_commands(ingest, scratch, out, capsys) -> None:
    folder = scratch / "hosts"
    folder.mkdir()
    files = {"empty.pcap": b"", "header.pcap": plugin.EMPTY_PCAP, "notes.txt": b"text"}
    for name, data in {**files, os.fsdecode(b"\xff'\"\\[*\n.pcap"): CAPTURE.read_bytes()}.items():
        (folder / name).write_bytes(data)
    stderr = ingest(folder)
    assert main(["sql", str(out), "FROM messages"]) == 0
    (line,) = capsys.readouterr().err.splitlines()
    assert f"had {stderr.count('warning: ')} warnings; see: kafka-pcap sql " in line
    assert main(shlex.split(line.partition("see: kafka-pcap")[2])) == 0
    for text in stderr, capsys.readouterr().out:
        assert all(re.search(f"warning.*{name}", text) for name in files)


@pytest.mark.slow
def test_what_is_routine_is_a_note(ingest, query, scratch, out, capsys) -> None:
    path = REPO / "captures" / "findings" / "lost-records.pcap.gz"
    stderr = ingest(path)
    assert "warning" not in stderr and "null" not in stderr
    assert query("SELECT DISTINCT severity, count(*) OVER () FROM warnings") == f"note,{stderr.count('note: ')}"
    assert main(["sql", str(out), "slow"]) == 0
    assert capsys.readouterr().err == ""
    assert main(["report", str(path), "-o", str(scratch / "report.html")]) == 0
    assert not re.search("warning|note|responses", capsys.readouterr().err)


def test_everything_is_private(ingest, query, scratch, out, monkeypatch) -> None:
    def exposed() -> list[Path]:
        paths = [out, *out.rglob("*"), *scratch.glob("*.csv")]
        return [path for path in paths if path.stat().st_mode & 0o077]

    def merge(*arguments):
        assert list(out.glob("scratch/*/*.zst")) and exposed() == []
        return original(*arguments)

    original = ingest_module.merge
    monkeypatch.setattr(ingest_module, "merge", merge)
    (scratch / "a.gz").write_bytes(gzip.compress(CAPTURE.read_bytes()))
    umask = os.umask(0)
    try:
        ingest(scratch / "a.gz", "--chunk-size=20K", "--keylog", os.devnull)
        query(f"COPY messages TO '{scratch}/rows.csv'; SELECT 1")
    finally:
        os.umask(umask)
    assert exposed() == []


@pytest.mark.parametrize("name", [os.fsdecode(b"\xff"), "[x]\\"], ids=["not-utf-8", "backslash-in-pattern"])
def test_unusable_output_paths(installed, scratch, capsys, name) -> None:
    for command in ["ingest", str(CAPTURE), "-o", str(scratch / name)], ["sql", str(scratch / name), "slow"]:
        assert main(command) == 1
        assert "use another folder" in capsys.readouterr().err
    assert not list(scratch.iterdir())


def test_setup_errors(ingest, builtin, scratch, out) -> None:
    plain = scratch / "plain"
    plain.write_text(f'#!/bin/sh\nexec {shlex.join(builtin.command([]))} "$@"\n')
    plain.chmod(0o755)
    assert "plugin is missing" in ingest(CAPTURE, "--tshark", plain, status=1)
    assert "no-tshark was not found" in ingest(CAPTURE, "--tshark=no-tshark", status=1)
    assert "kafka.tcp.ports:many" in ingest(CAPTURE, "--pref=kafka.tcp.ports:many", status=1)
    assert "absent.keys" in ingest(CAPTURE, "--keylog=absent.keys", status=1)
    assert "absent.pcap" in ingest("absent.pcap", status=1)
    assert "no captures" in ingest(scratch, status=1)
    (scratch / "loop").symlink_to("loop")
    assert "symbolic links" in ingest(scratch / "loop", status=1)
    assert not out.exists()


def test_leaves_foreign_and_busy_folders_alone(ingest, out) -> None:
    (out / "scratch").mkdir(parents=True)
    assert "contains other files" in ingest(CAPTURE, status=1)
    (out / ".kafka-pcap").touch()
    with filelock.FileLock(out / ".lock"):
        assert "another ingest" in ingest(CAPTURE, status=1)
    assert (out / "scratch").exists()


def test_values_survive_the_conversion(scratch) -> None:
    large = "a\r\nb\nc\r\\," * 500_000
    source = scratch / "records.csv"
    source.write_bytes(
        b'frame,request_frame,time,text\r\n2,1,1.0,"overlap"\r\n3,2,1795993488.579241,""\r\n4,,,\r\n'
        + f'5,5,{1 << 60}.0,"{large}"""\r\n'.encode()
    )
    kinds = {"frame": "integer", "request_frame": "integer", "time": "time", "text": "string"}
    chunk = Chunk((Span(Path("a"), (0, 0), first_frame=8, packets=2),), (Span(Path("b"), (0, 0)),), False, True)
    convert.to_parquet(source, [plugin.Column(name, kind) for name, kind in kinds.items()], chunk)
    rows = duckdb.sql(f"SELECT * REPLACE epoch_us(time) AS time FROM '{scratch}/records.parquet' ORDER BY frame")
    assert rows.fetchall() == [
        ("b", 1, "a", 9, 1795993488579241, ""),
        ("b", 2, None, None, None, None),
        ("b", 3, "b", 3, None, large + '"'),
    ]


def test_default_workers_fit_in_memory(scratch: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("os.sched_getaffinity", lambda _: range(8), raising=False)
    monkeypatch.setattr(workers, "BASE_MEMORY", 0)
    monkeypatch.setattr(memory, "CONTAINERS", [(scratch, "memory.max", ())])
    for limit, cost, expected in ("max", 1000, 8), ("3500", 1000, 3), ("max", 1 << 60, 1):
        (scratch / "memory.max").write_text(limit + "\n")
        assert workers.default_count(cost) == expected
