# SPDX-License-Identifier: GPL-2.0-or-later
"""Compares decoded internal topic logs from Kafka 0.8.2 to 4.4 with kafka-dump-log output."""

import json
from collections import defaultdict
from collections.abc import Iterator

import pytest

from tests.common import field_names
from tests.common.internal_topics import fetch_capture
from tests.common.kafka_dump import SEGMENTS, Dump, Line, dumps
from tests.common.tshark import Item, Tshark, scratch_dir

# Fields that kafka-dump-log formats differently: byte arrays, group protocol payloads and enums.
SKIPPED_FIELDS = {"subscription", "assignment", "transactionStatus", "salt", "storedKey", "serverKey"}
DECODE_ERRORS = {
    "kafka.record_type.bad",
    "kafka.record_type.unknown",
    "kafka.message_short",
    "kafka.pdu_length_mismatch",
}


def without_no_ops(dump: Dump) -> Dump:
    """Drops the single-record NoOpRecord batches that make up most of the cluster metadata log."""
    batches: list[list[Line]] = []
    for line in dump.lines:
        if line.is_batch:
            batches.append([])
        batches[-1].append(line)
    retained = [lines for lines in batches if not (len(lines) == 2 and "NO_OP_RECORD" in lines[1].content)]
    data = b""
    for lines in retained:
        start = int(lines[0].fields["position"])
        data += dump.data[start : start + int(lines[0].fields["size"])]
    return Dump(dump.name, data, [line for lines in retained for line in lines])


@pytest.fixture(scope="module")
def logs(tshark: Tshark) -> list[tuple[Dump, Item]]:
    """Dissects all logs in one capture, with one Fetch response per log."""
    found = [dump for path in sorted(SEGMENTS.glob("*.tar.xz")) for dump in dumps(path) if dump.is_internal]
    found = [without_no_ops(dump) if "__cluster_metadata" in dump.name else dump for dump in found]
    sets = [(dump.name.split("/")[1].rsplit("-", 1)[0], dump.data) for dump in found]
    path = fetch_capture(sets).write(scratch_dir() / "logs.pcap")
    options = ["-Y", "kafka.response_key", "-J", "kafka", "-o", "kafka.max_items:10000000"]
    options += ["-o", "kafka.max_records:1000000", "-o", "gui.max_tree_items:10000000"]
    shown = [packet.named("kafka")[-1] for packet in tshark.pdml(path, options, timeout=300)]
    return list(zip(found, shown, strict=True))


def scalars(path: str, value: object) -> Iterator[tuple[str, object]]:
    if isinstance(value, dict):
        for name, inner in value.items():
            if name not in SKIPPED_FIELDS:
                yield from scalars(f"{path}.{name[0].upper()}{name[1:]}", inner)
    elif isinstance(value, list):
        for inner in value:
            yield from scalars(path, inner)
    else:
        yield path, value


def expected_values(message: str, data: object) -> dict[str, list[str]]:
    """Returns the directly comparable values in order, keyed by filter name."""
    found = defaultdict(list)
    for path, value in scalars(message, data):
        shown = field_names.field(path, "string")
        if shown.meaning not in ("timestamp", "timestamp_ms", "topic_id", "directory_id") and type(value) in (str, int):
            found[shown.filter].append(str(value))
    return found


def missing(item: Item, message: str, data: object) -> Iterator[str]:
    for name, values in expected_values(message, data).items():
        # Kafka's base64 form of a UUID is a child of the UUID field.
        shown = [(found.display_values("kafka.uuid") or [found.show])[0] for found in item.all(name)]
        rest = iter(shown)
        if not all(value in rest for value in values):
            yield f"{message}: {name} {values}, shown {shown}"


def parse_json(text: str) -> dict | None:
    """Parses the JSON format of recent kafka-dump-log releases. Returns None for any other format."""
    try:
        found = json.loads(text)
    except ValueError:
        return None
    return found if isinstance(found, dict) and "data" in found else None


def test_values(logs: list[tuple[Dump, Item]]) -> None:
    problems = []
    compared = 0
    for dump, shown in logs:
        items = shown.all("kafka.record")
        lines = [line for line in dump.lines if not line.is_batch]
        if len(items) != len(lines):  # inner records of legacy wrappers
            continue
        for line, item in zip(lines, items, strict=True):
            key, _, value = line.content.partition(" payload: ")
            parts = [("Key", key.removeprefix("key: ")), ("Value", value or line.content.removeprefix("payload: "))]
            for part, text in parts:
                found = parse_json(text)
                kind = item.display_values("kafka.record_type")
                if found is not None and kind:
                    message = kind[0] + (part if "_" not in found.get("type", "") else "Record")
                    problems += missing(item, message, found["data"])
                    compared += 1
    assert problems == []
    assert compared > 2000


def test_records_from_every_release_are_decoded(logs: list[tuple[Dump, Item]]) -> None:
    errors = {
        f"{dump.name}: {item.name}" for dump, shown in logs for item in shown.walk() if item.name in DECODE_ERRORS
    }
    assert errors == set()
    assert {dump.name.split("/")[0] for dump, shown in logs if shown.all("kafka.committed_offset")} >= {
        "broker-0.8.2",
        "broker-0.9",
        "broker-0.10.2",
        "broker-0.11.0",
        "broker-2.3",
        "broker-3.4",
        "broker-3.9",
    }
