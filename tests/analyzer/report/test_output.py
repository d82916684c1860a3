# SPDX-License-Identifier: GPL-2.0-or-later
"""Behavior that all tables share: formats, escaping, option errors and write errors."""

import csv
import io
import json
import re
import select
import subprocess
from pathlib import Path

import pytest

from tests.common.cases import case
from tests.common.manifest import capture
from tests.common.messages import metadata_request, metadata_response, produce_request
from tests.common.pcap_writer import Capture, Connection
from tests.common.records import TIME, Batch, Record
from tests.common.tables import TABLES, run_table, table, to_hex, z_option
from tests.common.tshark import Tshark, scratch_dir

SAMPLE = capture("java-4.4-transactions").path
VALUES = [None, b"", b"-", b'a,"b"\\\n', b"\xff\0", "é\u009b\u202e".encode()]


@pytest.fixture(scope="module")
def values() -> Path:
    pcap = Capture()
    batch = Batch([Record(i, None, value) for i, value in enumerate(VALUES)])
    Connection(pcap).open().request(produce_request(1, bytes(batch)))
    return pcap.write(scratch_dir() / "values.pcap")


@pytest.mark.parametrize("name", TABLES)
def test_csv_matches_json(name: str) -> None:
    samples = {"changes": "java-4.4-admin", "unanswered": "broker-0.11.0-kcat", "findings": "raw-4.4-slow-responses"}
    samples["warnings"] = "hard-snaplen200"
    path = capture(samples.get(name, SAMPLE.stem)).path
    rows = table(path, name)
    assert rows
    for fields, row in zip(csv.DictReader(io.StringIO(run_table(path, name, [], "csv").text)), rows, strict=True):
        assert set(row) <= set(fields)
        for column, field in fields.items():
            value = row.get(column)
            assert (field if isinstance(value, str) else json.loads(field or "null")) == value


@pytest.mark.parametrize("name", sorted(set(TABLES) - {"batches", "timeline"}))
def test_text_fits_a_wide_terminal(name: str) -> None:
    lines = run_table(capture("java-4.4-produce-fetch-gzip").path, name, [], "text").text.splitlines()
    assert max(map(len, lines)) <= (155 if name == "records" else 145)


@pytest.mark.parametrize(
    ("name", "incident"),
    [
        ("slow", "offset-reset"),
        ("groups", "healthy-rolling-restart"),
        ("errors", "broker-killed"),
        ("clients", "healthy-rolling-restart"),
        ("latency", "throttled"),
        ("topics", "offset-reset"),
        ("producers", "broker-killed"),
        ("consumers", "healthy-rolling-restart"),
    ],
)
def test_text_of_incidents_fits(name: str, incident: str) -> None:
    result = run_table(case(f"incidents/{incident}"), name, [], "text", check_stderr=False)
    limit = {"topics": 171, "errors": 156}.get(name, 145)  # These have no column that may be omitted.
    assert 100 < max(map(len, result.text.splitlines())) <= limit


def test_text_shows_optional_columns_only_with_values() -> None:
    assert "mechanism" not in run_table(SAMPLE, "clients", [], "text").text
    sasl = capture("java-4.4-sasl-scram256")
    assert "mechanism" in run_table(sasl.path, "clients", sasl.options, "text").text


def test_null_empty_and_binary_values_differ(values: Path) -> None:
    assert [to_hex(row, "payload") for row in table(values, "records")] == [None, *(v.hex() for v in VALUES[1:])]
    lines = run_table(values, "records", [], "csv").text.split("\r\n")
    assert ",ts,age,key,key_base64,payload,payload_base64,headers," in lines[0]
    fields = [re.split(rf"{TIME},[-\d.]*,,,", line)[1].split(',"[]"')[0] for line in lines[1:-1]]
    assert fields == [",", '"",', '"-",', '"a,""b""\\\n",', ',"/wA="', ',"w6nCm+KArg=="']
    cells = [line.split()[-1] for line in run_table(values, "records", [], "text").text.splitlines()]
    assert cells == ["payload", "-", '""', '"-"', r'a,"b"\\n', "base64:/wA=", r"é\u009b\u202e"]


def test_only_text_shortens_lists(scratch: Path) -> None:
    topics = [f"topic-{i}" for i in range(50)]
    pcap = Capture()
    connection = Connection(pcap).open()
    connection.request(metadata_request(1, topics))
    connection.response(metadata_response(1, topics))
    path = pcap.write(scratch / "list.pcap")
    assert table(path, "slow")[0]["topics"] == topics
    assert "topic-1 and 48 more" in run_table(path, "slow", [], "text").text


@pytest.mark.parametrize("output_format", ["text", "csv", "json"])
def test_hostile_names_are_escaped(tshark: Tshark, output_format: str) -> None:
    options = [word for name in TABLES for word in z_option(name, output_format)]
    text = tshark.read(case("hostile-names"), ["-q", *options]).stdout.decode()
    assert r"\u009b" in text and r"\u202e" in text
    assert not re.search("[\0-\x08\x0e-\x1f\x7f-\x9f\u202a-\u202e]", text)


def test_topic_that_is_not_utf8_has_one_row() -> None:
    topics = [row["topic"] for row in table(case("hostile-names"), "topics")]
    assert topics == sorted({row["topic"] for row in table(case("hostile-names"), "records")})
    assert any("\ufffd" in topic for topic in topics)


@pytest.mark.parametrize(
    ("argument", "message"),
    [
        ("records:topic=x", "expected a comma"),
        ("records topic=x", "expected a comma"),
        ("errorsX", "expected a comma"),
        ("records,topic=a,topic=b", 'repeated option "topic"'),
        ('records,topic="abc', "badly quoted"),
        ('records,topic="a"b', "badly quoted"),
        ("records,topic=", "missing"),
        ("records,offset=5", "[,offsets=N[-M]]"),
        ("errors,flavor=x", 'unknown option "flavor"'),
        ("records,offsets=9-2", "invalid offsets"),
        ("records,offsets=-", "invalid offsets"),
        ("records,offsets=99999999999999999999", "invalid offsets"),
        ("records,partition=1x", "invalid partition"),
        ("records,from=10:00", "invalid from"),
        ("records,from=2026", "invalid from"),
        ("records,from=1700000000000", "invalid from"),
        ("records,to=1700000000,from=1700000001", "contradicts"),
        ("slow,limit=0", "expected 1 to 1000"),
        ("latency,by=group", "expected broker|client|topic"),
        ("errors,format=xml", "expected text|csv|json"),
        ("errors,kafka.nothing==1", "kafka.nothing"),
        ("errors,kafka,format=json", "is invalid"),
    ],
)
def test_invalid_arguments(tshark: Tshark, values: Path, argument: str, message: str) -> None:
    result = tshark.read(values, ["-q", "-z", f"kafka,{argument}"], check_status=False, check_stderr=False)
    assert (result.returncode, result.text) == (1, "")
    assert message in result.stderr
    assert result.stderr.endswith(",help\n")


@pytest.mark.parametrize("name", ["records", "errors"])
def test_write_error(tshark: Tshark, values: Path, name: str) -> None:
    with Path("/dev/full").open("wb") as full:
        command = tshark.command(["-r", values, "-q", "-z", f"kafka,{name}"])
        result = subprocess.run(command, stdout=full, stderr=subprocess.PIPE, check=False, timeout=120)
    assert result.returncode == 2
    assert b"cannot write the output: No space left" in result.stderr


@pytest.mark.parametrize("name", ["records", "batches"])
def test_rows_are_flushed_and_a_closed_pipe_ends_the_run(tshark: Tshark, scratch: Path, name: str) -> None:
    pcap = Capture()
    connection = Connection(pcap).open()
    connection.request(produce_request(1, bytes(Batch())))
    first = pcap.write(scratch / "first.pcap").read_bytes()
    connection.request(produce_request(2, bytes(Batch())))
    second = pcap.write(scratch / "both.pcap").read_bytes()[len(first) :]
    command = tshark.command(["-l", "-r", "-", "-q", *z_option(name)])
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0) as process:
        process.stdin.write(first)
        assert select.select([process.stdout], [], [], 60)[0]
        assert json.loads(process.stdout.readline())["frame"] == 4
        process.stdout.close()
        process.stdin.write(second)
        assert process.wait(60) != 0


def test_table_does_not_apply_to_log_files(scratch: Path) -> None:
    log = scratch / "00000000000000000000.log"
    log.write_bytes(bytes(Batch()) + bytes(Batch(base_offset=100)))
    result = run_table(log, "latency", [], "csv", check_stderr=False)
    assert result.text == ""
    assert result.stderr.startswith("kafka,latency: this table does not apply to log files")
    for name in "srt", "tree":
        assert (
            "do not apply to log files" in Tshark().read(log, ["-q", "-z", f"kafka,{name}"], check_stderr=False).stderr
        )
    assert [row["position"] for row in table(log, "batches")] == [0, len(bytes(Batch()))]


def test_tables_go_to_separate_files(tshark: Tshark, scratch: Path) -> None:
    paths = {name: scratch / rf"{name}, \é.csv" for name in ("messages", "topic_ids")}
    options = [word for name, path in paths.items() for word in z_option(f'{name},output="{path}"', "csv")]
    assert tshark.read(SAMPLE, ["-q", *options]).text == ""
    for name, path in paths.items():
        assert path.read_bytes() == run_table(SAMPLE, name, [], "csv").stdout


def test_files_are_private(tshark: Tshark, scratch: Path) -> None:
    for options in z_option(f"records,output={scratch}/records"), ["--export-objects", f"kafka,{scratch}/values"]:
        command = tshark.command(["-q", "-r", SAMPLE, *options])
        subprocess.run(command, umask=0, capture_output=True, timeout=120, check=True)
    assert list(scratch.glob("values/*"))
    assert {path.stat().st_mode & 0o777 for path in scratch.rglob("*")} == {0o600, 0o700}


def test_output_never_replaces_a_file(values: Path, scratch: Path) -> None:
    before = values.read_bytes()
    shared = scratch / "shared.json"
    for path, options in ((values, []), (shared, z_option(f"errors,output={shared}")), (scratch / "no" / "dir", [])):
        result = run_table(values, f"messages,output={path}", options, check_status=False, check_stderr=False)
        assert result.returncode == 2
        assert f"cannot create {path}: " in result.stderr
    assert values.read_bytes() == before


@pytest.mark.parametrize(("sample", "name", "width"), [("streams-classic", "schemas", 150), ("admin", "changes", 165)])
def test_long_names_are_shortened(sample: str, name: str, width: int) -> None:
    text = run_table(capture(f"java-4.4-{sample}").path, name, [], "text").text
    assert max(map(len, text.splitlines())) <= width
