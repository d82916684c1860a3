# SPDX-License-Identifier: GPL-2.0-or-later
"""The tables agree with Kafka's Java classes. For incomplete captures they may omit data but never invent any."""

import base64
import functools
import json
import re
from collections import Counter
from dataclasses import dataclass, field
from pathlib import Path

import pytest

from tests.analyzer.report.oracle import expected as oracle
from tests.common.manifest import capture
from tests.common.pcap_reader import frames
from tests.common.pcap_writer import Capture
from tests.common.tables import to_hex, z_option
from tests.common.tshark import Tshark, scratch_dir

PLUGIN = Tshark()
# Identifies the table of a row by a column that none of the tables after it has.
TABLE_BY_COLUMN = {
    "peak_rate": "clients",
    "resources": "changes",
    "p99": "latency",
    "end_frame": "transactions",
    "event": "groups",
    "batches": "topics",
    "age": "unanswered",
    "error": "errors",
}


@dataclass
class Report:
    """The parsed output of all tables from one tshark run."""

    records: Counter[oracle.Row] = field(default_factory=Counter)
    batches: Counter[str] = field(default_factory=Counter)
    tables: dict[str, list[dict]] = field(default_factory=dict)


def header(value: str | dict | None) -> str | None:
    if isinstance(value, dict):
        return base64.b64decode(value["base64"]).hex()
    return None if value is None else value.encode().hex()


def record_row(record: dict) -> oracle.Row:
    headers = record.get("headers", [])
    return (
        *(record.get(name) for name in ("frame", "api", "client_id")),
        record["topic"] or record["topic_id"],
        *(record.get(name) for name in ("partition", "offset", "ts")),
        *(to_hex(record, name) for name in ("key", "payload")),
        tuple(header(value) if number % 2 else value for number, value in enumerate(headers)),
        record["codec"],
    )


def run_tables(path: Path, options: list[str]) -> Report:
    extras = {"topics": ",decompress=yes,followers=yes", "records": ",followers=yes", "unanswered": ",polls=yes"}
    specs = [name + extras.get(name, "") for name in ("records", *TABLE_BY_COLUMN.values())]
    tables = ["-z", "kafka,batches", *(word for spec in specs for word in z_option(spec))]
    actual = Report(tables={name: [] for name in TABLE_BY_COLUMN.values()})
    for line in PLUGIN.read(path, ["-2", "-q", *options, *tables], check_stderr=False).text.splitlines():
        if line.startswith(("topic: ", "topicId: ")):
            actual.batches[line.removesuffix(" assumed: true")] += 1
        elif "tstype" in (row := json.loads(line)):
            actual.records[record_row(row)] += 1
        else:
            actual.tables[next(name for column, name in TABLE_BY_COLUMN.items() if column in row)].append(row)
    return actual


def errors_of(actual: Report) -> Counter[oracle.Row]:
    return Counter((row["frame"], row["error"]) for row in actual.tables["errors"])


@functools.cache
def report_and_oracle(name: str) -> tuple[Report, oracle.Oracle]:
    return run_tables(capture(name).path, capture(name).options), oracle.Oracle(name)


@pytest.mark.parametrize("name", oracle.names())
def test_records_and_batches(name: str) -> None:
    actual, expected = report_and_oracle(name)
    assert expected.records()
    assert actual.records == expected.records()
    assert actual.batches == expected.batches()
    assert errors_of(actual) == expected.errors()


@pytest.mark.parametrize("name", oracle.names())
def test_responses(name: str) -> None:
    """Checks the response count per API and the list of unanswered requests."""
    actual, expected = report_and_oracle(name)
    calls: Counter[str] = Counter()
    for row in actual.tables["latency"]:
        calls[row["api"]] += row["requests"]
    keys = Counter(m["api_key"] for m in expected.messages if not m["is_request"])
    assert sorted(calls.values()) == sorted(keys.values())
    complete = {m["frame"] for m in expected.messages if not m["is_request"]}
    unanswered = Counter(
        m["frame"]
        for m in expected.messages
        if m["is_request"] and m["expects_response"] and m["response_frame"] not in complete
    )
    assert Counter(row["frame"] for row in actual.tables["unanswered"]) == unanswered


@pytest.mark.parametrize("name", oracle.names())
def test_changes(name: str) -> None:
    """Ignores OffsetCommit, which ordinary consumers also send, and topics auto-created by Metadata requests."""
    actual, expected = report_and_oracle(name)
    errors = {
        row["frame"]: row["error"] for row in actual.tables["changes"] if row["api"] not in ("Metadata", "OffsetCommit")
    }
    changes = expected.changes()
    assert set(errors) == set(changes)
    assert all(errors[frame] in (reference or {None}) for frame, reference in changes.items())


def transactions_of(actual: Report) -> list[oracle.Row]:
    return [
        (
            row["frame"],
            row["transactional_id"],
            row["outcome"],
            row["records"],
            set(row["partitions"]),
            set(row["offsets"]),
        )
        for row in actual.tables["transactions"]
    ]


@pytest.mark.parametrize("name", oracle.names())
def test_transactions(name: str) -> None:
    actual, expected = report_and_oracle(name)
    assert transactions_of(actual) == expected.transactions()


def memberships_of(actual: Report) -> list[oracle.Row]:
    return [
        (row["frame"], row["event"], row["generation"], row["member"], set(row["partitions"] or ()))
        for row in actual.tables["groups"]
        if row["event"] in ("joined", "synced", "epoch", "left")
    ]


@pytest.mark.parametrize("name", oracle.names())
def test_groups(name: str) -> None:
    actual, expected = report_and_oracle(name)
    assert memberships_of(actual) == expected.memberships()


def versions(first: int, last: int) -> str:
    return f"{first}-{last}" if first != last else str(first)


@pytest.mark.parametrize("name", oracle.names())
def test_clients(name: str) -> None:
    actual, expected = report_and_oracle(name)
    rows = {row["client_id"]: row for row in actual.tables["clients"]}
    clients = expected.clients()
    assert set(rows) == {client or None for client in clients}
    for client, reference in clients.items():
        row = rows[client or None]
        numbers = (
            reference["requests"],
            reference["bytes"],
            len(reference["connections"]),
            max(reference["requests_by_second"].values()),
        )
        assert tuple(row[column] for column in ("requests", "bytes", "connections", "peak_rate")) == numbers
        used = {key: versions(min(used), max(used)) for key, used in reference["used"].items()}
        supported = {
            key: f" of {versions(*reference['range'][key])}" if key in reference["range"] else "" for key in used
        }
        assert [api.partition(" ")[2] for api in row["apis"]] == [used[key] + supported[key] for key in sorted(used)]


def flow_of(row: dict) -> dict:
    """The oracle knows only what was on the wire; test_applications.py checks the split by status."""
    others = sum(
        row[name] or 0 for name in "aborted before_fetch_offset not_acquired duplicate failed unacknowledged".split()
    )
    numbers = ["batches", "bytes", "uncompressed_bytes", "fetch_lag"]
    if not others:
        numbers += ["first_offset", "last_offset"] + ([] if row["refetched"] is None else ["refetched"])
    return {name: row[name] for name in numbers} | {
        "records": None if row["records"] is None else row["records"] + others,
        "codecs": set(row["codec"]),
        "errors": Counter({name: int(count) for name, count in map(str.split, row["errors"])}),
        "age": None if row["age"] is None else round(row["age"] * 1000),
    }


def flows_of(actual: Report) -> dict[oracle.Row, dict]:
    return {
        (
            row["topic"] or row["topic_id"],
            row["partition"],
            row["api"],
            row["client_id"],
        ): flow_of(row)
        for row in actual.tables["topics"]
        if not row["api"].endswith("OffsetCommit")
    }


@pytest.mark.parametrize("name", oracle.names())
def test_topics(name: str) -> None:
    actual, expected = report_and_oracle(name)
    rows, flows = flows_of(actual), expected.flows()
    for key, flow in flows.items():
        if key in rows:
            assert rows[key] == {name: flow[name] for name in rows[key]}, key
        else:  # a partition without batches or errors may be omitted
            assert not flow["batches"] and not flow["errors"], key
    assert set(rows) <= set(flows)


LOST = bytes(12) + b"\x88\xb5" + bytes(46)  # placeholder for a dropped frame; preserves frame numbers


def lossy(name: str) -> Path:
    pcap = Capture()
    for frame in frames(capture(name).path):
        pcap.add(LOST if frame.number % 29 == 7 else frame.data)
    return pcap.write(scratch_dir() / "lossy.pcap")


def truncated(name: str) -> Path:
    pcap = Capture(snaplen=400)
    for frame in frames(capture(name).path):
        pcap.add(frame.data)
    return pcap.write(scratch_dir() / "truncated.pcap")


def midstream(name: str) -> Path:
    all_frames = list(frames(capture(name).path))
    pcap = Capture()
    for frame in all_frames:
        pcap.add(LOST if frame.number < len(all_frames) // 3 else frame.data)
    return pcap.write(scratch_dir() / "late.pcap")


def matches_partially(actual: oracle.Row, expected: oracle.Row) -> bool:
    return len(actual) == len(expected) and all(
        value in (None, reference) for value, reference in zip(actual, expected, strict=True)
    )


def spurious_rows(actual: Counter[oracle.Row], expected: Counter[oracle.Row]) -> list[oracle.Row]:
    """Returns the rows that match no expected row. A missing value matches anything."""
    missing = list((expected - actual).elements())
    found = []
    for row in (actual - expected).elements():
        same = next((index for index, reference in enumerate(missing) if matches_partially(row, reference)), None)
        if same is None:
            found.append(row)
        else:
            del missing[same]
    return found


def with_names(rows: Counter[oracle.Row], topics: dict[str, str]) -> Counter[oracle.Row]:
    """Replaces topic IDs that the incomplete capture could not resolve with their names."""
    return Counter({tuple(topics.get(str(value), value) for value in row): count for row, count in rows.items()})


def batch_rows(lines: Counter[str]) -> Counter[oracle.Row]:
    """Parses batch lines into value tuples. Truncated batches have no "isvalid" value."""
    with_header = (line.removesuffix(" problem: truncated") for line in lines.elements() if "magic: " in line)
    complete = (line if "isvalid: " in line else f"{line} isvalid: -" for line in with_header)
    return Counter(tuple(None if value == "-" else value for value in line.split(" ")[1::2]) for line in complete)


def is_partial_transaction(actual: oracle.Row, complete: oracle.Row) -> bool:
    frame, name, outcome, records, partitions, offsets = actual
    return (
        frame >= complete[0]
        and name == complete[1]
        and outcome in (None, complete[2], f"{complete[2]}_REQUESTED")
        and records <= complete[3]
        and partitions <= complete[4]
        and offsets <= complete[5]
    )


@pytest.mark.parametrize(
    "name",
    [
        "broker-0.9-kafka-python",
        "broker-2.3-kcat",
        "go-franz-4.4",
        "java-4.4-share-group",
        "java-4.4-streams-classic",
        "java-4.4-transactions",
    ],
)
def test_incomplete_captures_report_a_subset(name: str) -> None:
    expected = oracle.Oracle(name)
    for degrade in (lossy, truncated, midstream):
        actual = run_tables(degrade(name), capture(name).options)
        assert actual.batches or degrade is truncated, degrade
        records, batches = actual.records, actual.batches
        if degrade is truncated:
            # A truncated message is shown in its first truncated packet, which need not be its last.
            records = Counter((None, *row[1:]) for row in records.elements())
            batches = Counter(re.sub(r"frame: \d+", "frame: -", line) for line in batches.elements())
        assert not spurious_rows(with_names(records, expected.topics), expected.records()), degrade
        assert not spurious_rows(with_names(batch_rows(batches), expected.topics), batch_rows(expected.batches()))
        assert not errors_of(actual) - expected.errors(), degrade
        for (topic, *key), flow in flows_of(actual).items():
            if key[-1] is None:  # the client of an assumed response is unknown
                continue
            complete = expected.flows()[expected.topics.get(topic, topic), *key]
            for column in ("batches", "records", "bytes", "uncompressed_bytes", "refetched", "last_offset", "age"):
                assert flow.get(column) is None or flow[column] <= complete[column], (degrade, topic, column)
            assert flow.get("first_offset") is None or flow["first_offset"] >= complete["first_offset"], degrade
            assert not flow["errors"] - complete["errors"], degrade
        for row in transactions_of(actual):
            assert any(is_partial_transaction(row, complete) for complete in expected.transactions()), (degrade, row)
        reference = expected.memberships()
        for frame, event, generation, member, partitions in memberships_of(actual):
            same = [(event, number, member, where) for at, event, number, member, where in reference if at == frame]
            # The first captured heartbeat is reported as an epoch event even if the epoch did not change.
            if same or event != "epoch":
                assert generation in (None, same[0][1]), degrade
                assert (event, member, partitions) == (same[0][0], *same[0][2:]), degrade


SELECTED_CAPTURES = [
    "broker-0.8.2-oldproducer-gzip",
    "java-4.4-share-group",
    "java-4.4-streams-classic",
    "java-4.4-transactions",
]


@pytest.mark.parametrize("name", SELECTED_CAPTURES)
def test_response_times(name: str) -> None:
    """Checks the count, minimum, maximum and sum in Wireshark's service response time table."""
    sample, (_, expected) = capture(name), report_and_oracle(name)
    text = PLUGIN.read(sample.path, ["-q", *sample.options, "-z", "kafka,srt"]).text
    actual = {
        int(words[0]): words[2:]
        for words in map(str.split, text.splitlines())
        if len(words) == 7 and words[0].isdecimal()
    }
    times: dict[int, list[float]] = {}
    for message in expected.messages:
        if not message["is_request"]:
            times.setdefault(message["api_key"], []).append((message["time"] - message["request_time"]) / 10**9)
    assert set(actual) == set(times)
    for api, durations in times.items():
        calls, minimum, maximum, _, total = map(float, actual[api])
        assert (calls, minimum, maximum) == (
            len(durations),
            pytest.approx(min(durations), abs=1e-6),
            pytest.approx(max(durations), abs=1e-6),
        )
        assert total == pytest.approx(sum(durations), abs=1e-6)


@pytest.mark.parametrize("name", SELECTED_CAPTURES)
def test_exported_values(name: str) -> None:
    """Each record value is exported unchanged to a file named <topic>-<partition>-<offset>."""
    sample, (_, expected) = capture(name), report_and_oracle(name)
    directory = scratch_dir() / "objects"
    directory.mkdir(mode=0o777)
    directory.chmod(0o777)
    PLUGIN.read(sample.path, ["-2", "-q", *sample.options, "--export-objects", f"kafka,{directory}"])
    values = {
        (topic, partition, offset): value
        for _, _, _, topic, partition, offset, _, _, value, *_ in expected.records()
        if value is not None
    }
    found = {path.name: path.read_bytes().hex() for path in directory.iterdir()}
    assert values
    for (topic, partition, offset), value in values.items():
        assert found[f"{topic}-{partition}-{offset}"] == value
