# SPDX-License-Identifier: GPL-2.0-or-later
"""
The tables and the tree agree with what real Java and librdkafka applications logged (see applications/scenarios.py).

The captures are complete, so any output on stderr fails a test.
"""

import json
from collections import Counter, defaultdict
from collections.abc import Iterable

import pytest

from tests.analyzer.report.applications.logs import ERRORS, Record, capture_path, logged_records
from tests.analyzer.report.applications.scenarios import RECORDINGS
from tests.common.tshark import Tshark

PLUGIN = Tshark()
STATUS_COLUMNS = ("aborted", "before_fetch_offset", "not_acquired", "duplicate", "failed", "unacknowledged")
each_recording = pytest.mark.parametrize("name", RECORDINGS)


def table(name: str, specification: str, *options: str) -> list[dict]:
    output = PLUGIN.read(capture_path(name), [*options, "-q", "-z", f"kafka,{specification}"])
    return [json.loads(line) for line in output.text.splitlines()]


def to_record(row: dict) -> Record:
    row = {"offset": None, **row}
    return Record(*(row[field] for field in Record._fields))


def by_flow(records: Iterable[Record]) -> dict[tuple, list[Record]]:
    """Groups records like the rows of kafka,topics, preserving their order."""
    flows = defaultdict(list)
    for record in records:
        flows[record.topic, record.partition, record.api, record.client_id].append(record)
    return dict(flows)


@each_recording
def test_records(name: str) -> None:
    rows = table(name, "records", "-2")
    assert by_flow(map(to_record, rows)) == by_flow(logged_records(name))
    assert all(row["status_inferred"] is False for row in rows)


@each_recording
def test_records_in_one_pass(name: str) -> None:
    expected = [
        record._replace(status=None, error=None, offset=None) if record.api == "Produce" else record
        for record in logged_records(name)
    ]
    assert by_flow(map(to_record, table(name, "records"))) == by_flow(expected)


@each_recording
@pytest.mark.sweep
def test_status_option(name: str) -> None:
    for status in sorted({record.status for record in logged_records(name)}):
        selected = map(to_record, table(name, f"records,status={status}", "-2"))
        assert by_flow(selected) == by_flow(record for record in logged_records(name) if record.status == status)


def expected_counts(records: list[Record]) -> Counter[str]:
    # All unacknowledged records in these logs were sent with acks=0, so they count as ordinary records.
    ordinary = ("delivered", "acknowledged", "unacknowledged")
    counts = Counter("records" if record.status in ordinary else record.status for record in records)
    delivered = [record.offset for record in records if record.status == "delivered"]
    counts["refetched"] = len(delivered) - len(set(delivered))
    return +counts


@each_recording
@pytest.mark.parametrize("options", [[], ["-2"]], ids=["one-pass", "two-pass"])
def test_topics(name: str, options: list[str]) -> None:
    rows = table(name, "topics,format=json", *options)
    # Columns that do not apply to an API may be null.
    counts = {
        (row["topic"], row["partition"], row["api"], row["client_id"]): {
            column: row[column] for column in ("records", *STATUS_COLUMNS, "refetched") if row[column]
        }
        for row in rows
    }
    assert counts == {flow: expected_counts(records) for flow, records in by_flow(logged_records(name)).items()}
    assert len(rows) == len(counts)


@each_recording
@pytest.mark.sweep
def test_tree(name: str) -> None:
    """The tree has the records of the table in the same order, each with the logged status."""
    packets = PLUGIN.fields(capture_path(name), ["kafka.record_status"], ["-2"])
    statuses = [status for packet in packets for status in packet["kafka.record_status"]]
    shown = [
        to_record(row | {"status": status, "error": None, "delivery_count": None})
        for row, status in zip(table(name, "records", "-2"), statuses, strict=True)
    ]
    expected = [record._replace(error=None, delivery_count=None) for record in logged_records(name)]
    assert by_flow(shown) == by_flow(expected)


# Display filters that the captures of each scenario must match, in case a new recording misses its situation.
SITUATIONS = {
    "aborts": [
        "count(kafka.aborted_transaction) > 2",
        # The two batches of an aborted transaction (offsets 22-24 and 30-32) arrive in different responses.
        "kafka.first_offset == 22 && kafka.batch_last_offset == 32 && !(kafka.batch_last_offset == 24)",
    ],
    "seeks": [f"kafka.batch_codec == {codec} && kafka.batch_size == 8" for codec in range(5)],
    "compaction": ["kafka.batch_compacted"],
    "lost-responses": ["kafka.producer.duplicate"],
    "leader-change": ["kafka.api_key == Produce && kafka.error == 6"],
    "rejections": [f"kafka.api_key == Produce && kafka.error == {code}" for code in ERRORS],
    "acks": ["kafka.required_acks == 0"],
    "partial-batches": [f'kafka.partial_batch && kafka.client_id == "limit-{limit}"' for limit in (310, 340, 550)],
    "share-groups": ["kafka.delivery_count == 3", "kafka.delivery_count == 2 && count(kafka.acquired_record) > 1"],
}


@each_recording
@pytest.mark.sweep
def test_capture_contains_situation(name: str) -> None:
    for display_filter in SITUATIONS[name.partition("-")[2]]:
        assert PLUGIN.fields(capture_path(name), ["frame.number"], ["-2", "-Y", display_filter]), display_filter
