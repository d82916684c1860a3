# SPDX-License-Identifier: GPL-2.0-or-later
"""With tshark -M, tables are written at each reset, with the period that they cover."""

import csv
import json
import re
from pathlib import Path

import pytest

from tests.common.manifest import capture
from tests.common.messages import FETCH, heartbeat_request, heartbeat_response, produce_request
from tests.common.pcap_writer import Capture, Connection
from tests.common.records import Batch
from tests.common.tables import TABLES, pick, run_table, table, z_option
from tests.common.traffic import Client, Topic, Traffic
from tests.common.tshark import Tshark, scratch_dir

PERIOD = ["period_first_frame", "period_last_frame", "period_start", "period_end"]
STREAMING = {"batches", "messages", "partitions", "records"}


@pytest.fixture(scope="module")
def corrupt() -> Path:
    """Ten frames, each a Produce request without a response, whose batch has a bad checksum."""
    connection = Connection(Capture())
    for number in range(10):
        connection.request(produce_request(number, bytes(Batch())[:-2] + b"\xff\0"))
    return connection.capture.write(scratch_dir() / "corrupt.pcap")


def test_csv_has_one_header_and_the_periods(tshark: Tshark, corrupt: Path, scratch: Path) -> None:
    times = tshark.read(corrupt, ["-T", "fields", "-e", "frame.time_epoch"]).text.split()
    run_table(corrupt, f"clients,output={scratch / 'out.csv'}", ["-M", "4"], "csv", check_stderr=False)
    header, *rows = csv.reader((scratch / "out.csv").read_text().splitlines())
    assert header[-4:] == PERIOD
    assert [(int(row[header.index("requests")]), *map(float, row[-4:])) for row in rows] == [
        (last - first + 1, first, last, float(times[first - 1]), float(times[last - 1]))
        for first, last in [(1, 4), (5, 8), (9, 10)]
    ]
    # No reset follows the last packet.
    assert run_table(corrupt, "clients", ["-M", "10"], "csv").text.splitlines()[0].split(",") == header[:-4]


def test_only_a_reset_explains_a_missing_response(scratch: Path) -> None:
    connection = Connection(Capture())
    for number in range(4):
        connection.request(heartbeat_request(number))
        if number % 2 == 0:
            connection.response(heartbeat_response(number))
    rows = table(connection.capture.write(scratch / "pending.pcap"), "unanswered", ["-M", "3"], check_stderr=False)
    assert [pick(row, "period_first_frame", "frame", "reason") for row in rows] == [
        (1, 3, "in flight at a state reset (-M)"),
        (4, 3, None),
    ]


def test_warnings_are_not_repeated(corrupt: Path) -> None:
    result = run_table(corrupt, "topics", ["-M", "2"], check_stderr=False)
    first, omitted, resets = (line for line in result.stderr.splitlines() if line.startswith("kafka,"))
    assert first.startswith("kafka,topics: 2 corrupt batches") and first.endswith("(in frames 1 to 2)")
    assert omitted == "kafka,topics: omitted 4 similar warnings about later periods"
    assert resets.startswith("kafka,topics: tshark reset its state 4 times")
    assert result.stderr.index(first) < result.stderr.rindex("resetting session")


def test_warnings_about_different_names_are_kept(scratch: Path) -> None:
    traffic = Traffic()
    for name in "orders-1", "orders-2":
        client = Client(traffic, topic=Topic(name), by_id=[FETCH])
        batch = traffic.batch()
        client.produce(batch, 0)
        client.fetch(0, batch, 1)
    period = str(len(traffic.frames) // 2)
    result = run_table(traffic.write(scratch / "inferred.pcap"), "topics", ["-M", period], check_stderr=False)
    assert "orders-1" in result.stderr and "orders-2" in result.stderr


def test_an_idle_period_is_no_cause_for_advice(scratch: Path) -> None:
    connection = Connection(Capture())
    connection.request(heartbeat_request(0))
    connection.response(heartbeat_response(0))
    connection.close()
    result = run_table(connection.capture.write(scratch / "idle.pcap"), "clients", ["-M", "2"], check_stderr=False)
    assert "reset its state" in result.stderr and "no Kafka messages" not in result.stderr


def test_text_names_each_period(scratch: Path) -> None:
    connection = Connection(Capture()).open()
    for number in range(4):
        connection.request(produce_request(number, bytes(Batch()), 0))
    path = connection.capture.write(scratch / "healthy.pcap")
    text = run_table(path, "findings", ["-M", "3"], "text", check_stderr=False).text
    assert re.findall(r"(?m)^  (?:writes +|requests +(?=unknown))([^;\n]*)", text) == [
        "unknown, as are writes, reads and groups",
        "3 records sent with acks=0",
        "1 record sent with acks=0",
    ]
    text = re.sub(r"\nMeasured in .*\n(  .*\n)*", "", text)
    assert re.sub(r"\d{4}-\d\d-\d\d [\d:.]+ UTC", "T", text).splitlines() == [
        "== kafka,findings: frames 1 to 3, T to T",
        "No Kafka messages could be read for frames 1 to 3",
        "",
        "== kafka,findings: frames 4 to 6 (numbered from 1 below), T to T",
        "No findings for frames 4 to 6 (examined: 3 messages, 3 record batches)",
        "",
        "== kafka,findings: frames 7 to 7 (numbered from 1 below), T to T",
        "No findings for frames 7 to 7 (examined: 1 message, 1 record batch)",
    ]


@pytest.mark.parametrize("name", ["java-4.4-transactions", "java-4.4-admin", "java-4.4-classic-two-members"])
def test_all_tables(tshark: Tshark, scratch: Path, name: str) -> None:
    options = [word for spec in TABLES for word in z_option(f"{spec},output={scratch / spec}")]
    result = tshark.read(capture(name).path, ["-q", "-M", "7", *options], check_stderr=False)
    assert result.stderr.count("reset its state") == len(TABLES) - 1
    assert b'"state-resets"' in (scratch / "warnings").read_bytes()
    for spec in set(TABLES) - {"warnings"}:
        for row in map(json.loads, (scratch / spec).read_text().splitlines()):
            assert [key for key in row if key in PERIOD] == ([] if spec in STREAMING else PERIOD)
