# SPDX-License-Identifier: GPL-2.0-or-later
"""Assertions that compare decoded batches and records with the output of kafka-dump-log."""

from collections.abc import Iterable

import pytest

from tests.common.kafka_dump import Dump, Line
from tests.common.record_tree import Row, child, headers, number
from tests.common.records import CONTROL, DELETE_HORIZON, LOG_APPEND_TIME, TRANSACTIONAL
from tests.common.tshark import Item

# enum kafka_batch_problem
COUNT_AND_LAST_DELTA_DIFFER = 1 << 2
LAST_DELTA_TOO_HIGH = 1 << 11
CODECS = {"nocompressioncodec": "none"}  # spelling used by Kafka 0.8 and 0.9
# Log compaction and old clients or brokers trigger these expert infos on valid data.
EXPECTED_EXPERTS = {"kafka.batch_compacted", "kafka.decompression.note"}
# Timestamps and broker addresses in the records are unrelated to the capture that carries them.
EXPECTED_EXPERTS |= {"kafka.record_age.negative", "kafka.loopback_host"}
CONTROL_NAMES = (
    "Abort",
    "Commit",
    "Leader Change",
    "Snapshot Header",
    "Snapshot Footer",
    "KRaft Version",
    "KRaft Voters",
)


def from_hex(text: str | None) -> bytes | None:
    return None if text is None else bytes.fromhex(text)


def check_batch(line: Line, row: Row) -> None:
    assert row["base_offset"] == line.number("baseoffset")
    assert row["last_offset"] == line.number("lastoffset")
    assert row["count"] == line.number("count")
    assert row["base_sequence"] == line.number("basesequence")
    assert row["last_sequence"] == line.number("lastsequence")
    assert row["producer_id"] == line.number("producerid")
    assert row["producer_epoch"] == line.number("producerepoch")
    assert row["leader_epoch"] == line.number("partitionleaderepoch")
    assert row["position"] == line.number("position")
    assert row["size"] == line.number("size")
    assert row["magic"] == line.number("magic")
    assert row["crc"] == line.number("crc")
    assert row["codec"] == line.fields["compresscodec"].lower()
    assert row["crc_good"] == (line.fields["isvalid"] == "true")
    flags = row["attributes"]
    assert bool(flags & TRANSACTIONAL) == (line.fields["istransactional"] == "true")
    assert bool(flags & CONTROL) == (line.fields["iscontrol"] == "true")
    horizon = line.fields.get("deletehorizonms", "OptionalLong.empty")
    assert bool(flags & DELETE_HORIZON) == (horizon != "OptionalLong.empty")
    if flags & DELETE_HORIZON:
        assert horizon == f"OptionalLong[{row['base_timestamp']}]"
    kind = "logappendtime" if flags & LOG_APPEND_TIME else "createtime"
    assert line.time == (kind, row["max_timestamp"])
    # The only acceptable anomaly is an offset gap left by log compaction.
    assert row["problems"] & ~COUNT_AND_LAST_DELTA_DIFFER == 0


def check_text(text: str | None, data: bytes | None) -> None:
    """Compares printable ASCII only, because kafka-dump-log does not print other bytes verbatim."""
    if text is not None and data is not None and data.isascii() and data.decode().isprintable():
        assert text.rstrip("\n") == data.decode()


def check_record(line: Line, row: Row, batch: Row | None, compare_text: bool) -> None:
    key, value = from_hex(row["key"]), from_hex(row["value"])
    assert row["offset"] == line.number("offset")
    assert line.key_size == (-1 if key is None else len(key))
    assert line.value_size == (-1 if value is None else len(value))
    if line.time is not None:
        assert line.time[1] == row["timestamp"]
    else:
        assert row["timestamp"] == -1
    if "sequence" in line.fields:
        assert row["sequence"] == line.number("sequence")
    if line.header_keys is not None:
        assert line.header_keys == [bytes.fromhex(header["key"]).decode() for header in row["headers"]]
    if batch is None:
        assert row["magic"] == line.number("magic")
        assert row["crc"] == line.number("crc")
        assert row["crc_good"] == (line.fields["isvalid"] == "true")
    elif "producerid" in line.fields:  # Kafka 0.11 repeats the batch fields on every record
        assert batch["producer_id"] == line.number("producerid")
        assert batch["producer_epoch"] == line.number("producerepoch")
        assert batch["position"] == line.number("position")
        assert batch["codec"] == CODECS.get(line.fields["compresscodec"].lower(), line.fields["compresscodec"].lower())
        assert batch["crc_good"] == (line.fields["isvalid"] == "true")
    if "control" in row:
        check_control(line, row)
    elif compare_text:
        shown_key, shown_value = line.key_and_payload(key is not None)
        check_text(shown_key, key)
        check_text(shown_value, value)


def check_control(line: Line, row: Row) -> None:
    """Checks the type, plus the value of a transaction marker or the version of any other control record."""
    control = row["control"]
    name = line.content.split()[0].rstrip(":")
    if name == "endTxnMarker":
        _, kind, _, epoch = line.content.split()
        assert control["name"].upper() == kind
        assert control["message"] == "EndTxnMarker"
        assert int.from_bytes(bytes.fromhex(control["body"]), signed=True) == int(epoch)
    else:
        assert control["name"].replace(" ", "") == name
        assert f'"version":{control["value_version"]}' in line.content


def to_hex(data: bytes | None) -> str | None:
    return None if data is None else data.hex()


def control_record_row(record: Item) -> Row | None:
    """Converts a record's control subtree to the dump_records format. Returns None for a data record."""
    found = next((item for item in record.children if item.name == "kafka.control_record"), None)
    if found is None:
        return None
    kind = number(found, "kafka.control_record_type")
    epoch = found.first("kafka.coordinator_epoch")
    versions = found.all("kafka.control_record_version")
    return {
        "name": CONTROL_NAMES[kind],
        "message": "EndTxnMarker" if kind < 2 else "",
        "body": "" if epoch is None else int(epoch.show).to_bytes(4, signed=True).hex(),
        "value_version": int(versions[1].show),
    }


def to_dump_row(row: Row, item: Item, position: int) -> Row:
    """Converts a tree row to the dump_records format, so that the same checks apply to both."""
    row = dict(row)
    if "position" in row:
        row["position"] += position
    if "crc_status" in row:
        row["crc_good"] = row["crc_status"] == "good"
    if row["what"] == "batch":
        row["attributes"] = number(child(item, "kafka.batch_header"), "kafka.batch_attributes")
        row["base_timestamp"] = row["first_timestamp"]
        row["problems"] = 0
        return row
    row["key"] = to_hex(row["key"])
    if "value" in row:
        row["value"] = to_hex(row["value"])
    if row["what"] == "record":
        row["headers"] = [{"key": key.hex(), "value": to_hex(value)} for key, value in headers(item)]
        control = control_record_row(item)
        if control is not None:
            row["control"] = control
    return row


def check_rows(segment: Dump, shown: Iterable[Row]) -> int:
    """Compares rows in the dump_records format with a segment's dump. Returns the number of records compared."""
    lines = iter(segment.lines)
    has_batches = any(line.is_batch for line in segment.lines)
    batch: Row | None = None
    compared = 0
    for row in shown:
        match row["what"]:
            case "batch":
                batch = row
                if has_batches:
                    line = next(lines)
                    assert line.is_batch, line
                    check_batch(line, row)
            case "record" | "message" | "inner":
                line = next(lines)
                assert not line.is_batch, line
                check_record(line, row, batch, not segment.is_internal)
                compared += 1
            case "wrapper":
                assert row["crc_good"]
            case what:
                pytest.fail(f"{what}: {row}")
    assert next(lines, None) is None, "kafka-dump-log printed more entries"
    return compared
