# SPDX-License-Identifier: GPL-2.0-or-later
"""The messages, partitions and topic_ids tables, and the keys that identify a message across captures."""

from collections import Counter
from pathlib import Path

import pytest

from tests.common.cases import case
from tests.common.manifest import capture
from tests.common.marks import PASSES
from tests.common.messages import metadata_request, metadata_response, produce_request
from tests.common.pcap_writer import CLIENT, SERVER, Capture, Connection
from tests.common.records import Batch
from tests.common.tables import pick, table
from tests.common.tshark import Tshark

GZIP = capture("java-4.4-produce-fetch-gzip").path
COMPONENTS = ("queued", "throttled", "waiting", "processing", "network", "transfer", "round_trip")
SAMPLES = pytest.mark.parametrize(
    "name", ["java-4.4-transactions", "raw-4.4-slow-responses", "go-franz-4.4-tls13-dsb", "broker-0.11.0-kcat"]
)


@SAMPLES
def test_messages_match_the_tree(tshark: Tshark, name: str) -> None:
    sample = capture(name)
    rows = table(sample.path, "messages", sample.options)

    def values(field: str) -> list[float]:
        text = tshark.read(sample.path, [*sample.options, "-T", "fields", "-e", field]).text
        return [float(value) for value in text.replace(",", " ").split()]

    sizes = [size - 4 for row in rows for size in pick(row, "request_bytes", "response_bytes") if size]
    assert sorted(sizes) == sorted(values("kafka.len"))
    latencies = [row["latency"] for row in rows if row["latency"] is not None]
    assert latencies == pytest.approx(values("kafka.time"), abs=1e-6)
    attributed = [row for row in rows if row["processing"] is not None]
    assert len(attributed) > len(rows) / 2
    for row in attributed:
        assert sum(pick(row, *COMPONENTS)) == pytest.approx(row["latency"], abs=4e-6)


@SAMPLES
def test_keys_are_unique_and_join_the_tables(name: str) -> None:
    sample = capture(name)
    messages = table(sample.path, "messages", ["-2", *sample.options])
    keys = [key for row in messages for key in pick(row, "request_key", "response_key") if key]
    assert len(keys) == len(set(keys))
    totals = []
    for spec in ("partitions", "batches", "records,followers=yes,source=yes"):
        rows = table(sample.path, spec, sample.options)
        assert len({pick(row, "message_key", "message_index") for row in rows}) == len(rows)
        assert {row["message_key"] for row in rows} <= set(keys)
        total = Counter()
        for row in rows:
            if not row.get("control"):
                total[pick(row, "message_key", "topic", "partition", "follower")] += row.get("records", 1) or 0
        totals.append(total)
    assert totals[0] == totals[1] == totals[2] != Counter()


@PASSES
def test_statuses(scratch: Path, passes: tuple[str, ...]) -> None:
    pcap = Capture()
    connection = Connection(pcap).open()
    connection.request(metadata_request(1, []))
    connection.response(metadata_response(1, []))
    connection.response(metadata_response(2, []))
    connection.request(produce_request(3, bytes(Batch()), acks=0))
    connection.request(metadata_request(4, []) + metadata_request(5, []))
    connection.response(metadata_response(4, [])[:-1])
    rows = table(pcap.write(scratch / "statuses.pcap"), "messages", passes, check_stderr=False)
    assert [pick(row, "correlation_id", "frame", "status", "latency") for row in rows] == [
        (1, 5, "answered", 0.001),
        (2, 6, "request_missing", None),
        (3, 7, "no_response_expected", None),
        (4, 8, "response_incomplete", None),
        (5, 8, "unanswered", None),
    ]


@pytest.mark.parametrize(
    "name", ["incidents/not-enough-replicas", "drills/retry-on-same-connection", "drills/request-exceeds-socket-limit"]
)
def test_rows_add_up_to_the_summary(name: str) -> None:
    messages, partitions, (total, *_), errors = (
        table(case(name), spec, check_stderr=False) for spec in ("messages", "partitions", "summary", "errors")
    )
    assert sum(bool(row["request_key"]) and not row["interrupted"] for row in messages) == total["requests"]
    counted, routine = Counter(), Counter()
    for row in messages:
        for counter, column in (counted, "error_codes"), (routine, "routine_codes"):
            counter.update({code: int(count) for code, count in map(str.split, row[column] or [])})
    assert counted.total() == total["errors"]
    assert counted + routine == Counter(row["error"] for row in errors)
    requests = {pick(row, "client_port", "response_key"): row["request_key"] for row in messages}
    sets = {pick(row, "client_port", "message_key", "topic", "partition"): row["counted"] for row in partitions}
    records = Counter()
    for row in partitions:
        if row["status"]:
            request = requests[pick(row, "client_port", "message_key")]
            records[row["status"]] += sets[row["client_port"], request, row["topic"], row["partition"]]
        elif row["api"] == "Fetch" and not row["follower"]:
            records["consumed"] += row["counted"]
    assert [records[each] for each in ("acknowledged", "failed", "consumed")] == [
        total[column] or 0 for column in ("produced", "failed", "consumed")
    ]


def test_filter_does_not_make_requests_unanswered() -> None:
    assert table(GZIP, "messages,tcp.dstport == 9092") == []


@pytest.mark.parametrize("segment", [7, 30, 1448])
def test_keys_ignore_segmentation_and_differ_after_port_reuse(scratch: Path, segment: int) -> None:
    pcap = Capture()
    for first in (100, 900_000):
        connection = Connection(pcap, first_seq={CLIENT: first, SERVER: first}).open()
        connection.request(metadata_request(1, ["orders" * 9]), segment)
        connection.response(metadata_response(1, ["orders" * 9]), segment)
        connection.close()
    rows = table(pcap.write(scratch / "reuse.pcap"), "messages")
    keys = [pick(row, "request_key", "response_key") for row in rows]
    assert keys == [("q1:101", "r1:101"), ("q1:900001", "r1:900001")]


def test_late_start_only_loses_values(scratch: Path) -> None:
    pcap = Capture()
    connection = Connection(pcap).open()
    for number in range(3):
        connection.request(metadata_request(number, ["orders"]))
        connection.response(metadata_response(number, ["orders"]))
    whole = table(pcap.write(scratch / "whole.pcap"), "messages")
    del pcap.frames[:5]
    late = table(pcap.write(scratch / "late.pcap"), "messages")
    same = ("client_address", "client_port", "broker_address", "request_key", "response_key", "time", "latency")
    assert [pick(row, *same) for row in late] == [pick(row, *same) for row in whole[1:]]
    assert [pick(row, "round_trip", "processing") for row in whole + late] == [(0.001, 0)] * 3 + [
        (None, None),
        (None, 0.001),
    ]


def test_partition_offsets() -> None:
    rows = [row for row in table(GZIP, "partitions") if row["partition"] == 0]
    assert [row["base_offset"] for row in rows if row["base_offset"] is not None] == [0, 13]
    fetch = next(row for row in rows if row["api"] == "Fetch")
    assert pick(fetch, "records", "bytes", "fetch_offset", "high_watermark", "fetch_lag") == (25, 1046, 0, 25, 0)
    assert pick(rows[-1], "group_id", "topic", "committed_offset", "lag") == ("g-jp-gzip", "jp-gzip", 25, 0)


@pytest.mark.parametrize("spec", ["partitions", "batches", "records,source=yes"])
def test_follower_is_unknown_without_the_request(tshark: Tshark, scratch: Path, spec: str) -> None:
    path = scratch / "responses.pcapng"
    tshark.read(GZIP, ["-Y", "tcp.srcport == 9092", "-w", path])
    assert {row["follower"] for row in table(path, spec, check_stderr=False) if row["api"] == "Fetch"} == {None}


def test_errors_match_the_errors_table() -> None:
    path = capture("java-4.4-errors").path
    errors = table(path, "errors")
    columns = ("frame", "topic", "partition", "error")
    expected = [pick(row, *columns) for row in errors if row["partition"] is not None]
    assert [pick(row, *columns) for row in table(path, "partitions") if row["error"]] == expected != []
    counts = {row["frame"]: row["errors"] for row in table(path, "messages") if row["error"]}
    assert counts == Counter(row["frame"] for row in errors)


def test_topic_ids() -> None:
    (row,) = table(GZIP, "topic_ids")
    assert row == {"frame": 10, "topic_id": "VybGCcv0Quqq9wkvX3ThWg", "topic": "jp-gzip", "inferred": False}
