# SPDX-License-Identifier: GPL-2.0-or-later
"""Tables with names that appear late, and responses whose request was not captured."""

from pathlib import Path

import pytest

from tests.common.fetch import fetch_request, fetch_response
from tests.common.messages import METADATA, PRODUCE, compact, compact_array, int16, int32, int64, request, response
from tests.common.pcap_writer import Capture, Connection
from tests.common.records import Batch
from tests.common.tables import pick, run_table, table
from tests.common.tshark import scratch_dir

TOPIC_ID = bytes(range(1, 17))
HOST = "10.0.0.2"
NOT_LEADER = 6


def rejected_produce(connection: Connection, number: int, by_id: bool) -> None:
    topic = TOPIC_ID if by_id else compact("orders")

    def topics(partition: bytes) -> bytes:
        return compact_array([topic + compact_array([int32(0) + partition + b"\0"]) + b"\0"])

    body = compact(None) + int16(1) + int32(1000) + topics(compact(bytes(Batch()))) + b"\0"
    connection.request(request(PRODUCE, 13 if by_id else 12, number, body, tags=b"\0"))
    body = topics(int16(NOT_LEADER) + int64(-1) * 3 + b"\1\0") + int32(0) + b"\0"
    connection.response(response(number, body, tags=b"\0"))


@pytest.fixture(scope="module")
def late_metadata() -> Path:
    """Three Produce exchanges. Frames 3 and 4, after the first one, name the topic and the broker."""
    pcap = Capture()
    connection = Connection(pcap)
    rejected_produce(connection, 1, by_id=True)
    connection.request(request(METADATA, 12, 2, bytes(4), tags=b"\0"))
    brokers = compact_array([int32(7) + compact(HOST) + int32(9092) + b"\0\0"])
    topics = compact_array([int16(0) + compact("orders") + TOPIC_ID + b"\0\1" + int32(0) + b"\0"])
    connection.response(response(2, int32(0) + brokers + b"\0" + int32(7) + topics + b"\0", tags=b"\0"))
    rejected_produce(connection, 3, by_id=False)
    rejected_produce(connection, 4, by_id=True)
    return pcap.write(scratch_dir() / "late.pcap")


@pytest.mark.parametrize("options", [[], ["-2"]])
def test_late_names_apply_to_all_rows(late_metadata: Path, options: list[str]) -> None:
    def rows(spec: str, *columns: str) -> list[tuple]:
        found = table(late_metadata, f"{spec},kafka.api_key == 0", options)
        return [pick(row, *columns) for row in found]

    assert rows("errors", "topic", "topic_id", "broker", "broker_address") == [("orders", None, 7, f"{HOST}:9092")] * 3
    assert rows("slow", "topics", "broker") == [(["orders"], 7)] * 3
    assert rows("latency,by=topic", "topic", "requests") == [("orders", 3)]
    assert rows("latency,by=broker", "broker", "requests") == [(7, 3)]
    assert rows("clients", "connections", "requests") == [(1, 3)]


def test_unknown_names_are_null(late_metadata: Path) -> None:
    (row,) = table(late_metadata, "errors", ["-c", "2"])
    assert pick(row, "topic", "topic_id", "broker") == (None, "AQIDBAUGBwgJCgsMDQ4PEA", None)
    text = run_table(late_metadata, "errors", ["-c", "2"], "text").text
    assert row["topic_id"] in text and f"{HOST}:9092" in text


def test_topic_names_survive_resets(late_metadata: Path) -> None:
    rows = table(late_metadata, "errors", ["-M", "2"], check_stderr=False)
    assert [pick(row, "period_first_frame", "topic") for row in rows] == [(1, None), (5, "orders"), (7, "orders")]


def test_assumed_responses_are_included(scratch: Path) -> None:
    pcap = Capture()
    connection = Connection(pcap).open()
    connection.request(fetch_request(1, 0, -1, [("orders", [0])]))
    for number in (1, 2):
        batch = bytes(Batch(base_offset=number))
        connection.response(fetch_response(number, 0, [("orders", [(0, 9, batch)])], error=NOT_LEADER))
    path = pcap.write(scratch / "assumed.pcap")
    for name in ("records", "batches", "errors"):
        rows = [pick(row, "api", "client_id", "assumed") for row in table(path, name)]
        assert rows == [("Fetch", "client", False), ("Fetch", None, True)]
    assert sum(row["batches"] for row in table(path, "topics")) == 2
