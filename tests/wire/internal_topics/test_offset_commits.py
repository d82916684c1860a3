# SPDX-License-Identifier: GPL-2.0-or-later
"""Decoding of offset commit records fetched from __consumer_offsets."""

from pathlib import Path

import pytest

from tests.common.internal_topics import (
    OFFSETS,
    batch,
    dissect_records,
    fetch_capture,
    offset_commit_key,
    offset_commit_value,
)
from tests.common.messages import int16
from tests.common.records import GZIP, LegacyRecord, Record, compressed_batch
from tests.common.tshark import Tshark

KEY = offset_commit_key("billing", "orders", 3)


@pytest.mark.parametrize("version", range(4))
def test_every_version(tshark: Tshark, scratch: Path, version: int) -> None:
    (_, response) = dissect_records(
        tshark, scratch, (OFFSETS, batch([(KEY, offset_commit_value(version, 4711, "note"))]))
    ).pdus
    (record,) = response.item.all("kafka.record")
    key, value = record.first("kafka.message_key"), record.first("kafka.message_value")
    assert key is not None and value is not None
    assert key.display_values("kafka.record_type") == ["OffsetCommit"]
    assert key.display_values("kafka.consumer_group") == ["billing"]
    assert key.display_values("kafka.topic_name") == ["orders"]
    assert key.display_values("kafka.partition_id") == ["3"]
    assert value.display_values("kafka.record_version") == [str(version)]
    assert value.display_values("kafka.committed_offset") == ["4711"]
    assert value.display_values("kafka.metadata") == ["note"]
    assert value.display_values("kafka.leader_epoch") == (["7"] if version == 3 else [])
    # The key field still has the raw bytes as its value.
    assert bytes.fromhex(key.show.replace(":", "")) == KEY


def test_compressed_and_legacy_records(tshark: Tshark, scratch: Path) -> None:
    value = offset_commit_value(1, 4711)
    record_sets = [
        bytes(compressed_batch([Record(0, KEY, value)], GZIP)),
        bytes(LegacyRecord(0, 1, key=KEY, value=value)),
    ]
    path = fetch_capture([(OFFSETS, records) for records in record_sets]).write(scratch / "made.pcap")
    rows = tshark.fields(path, ["kafka.consumer_group", "kafka.committed_offset"], ["-Y", "kafka.committed_offset"])
    assert [row["kafka.committed_offset"] for row in rows] == [["4711"]] * 2
    assert all("billing" in row["kafka.consumer_group"] for row in rows)


def test_malformed_or_unknown_records(tshark: Tshark, scratch: Path) -> None:
    """Each kind of undecodable record gets the appropriate expert info."""
    cases = {
        "kafka.record_type.unknown": (int16(99) + b"?", b"\0\0"),
        "kafka.record_type.bad": (b"\0", b"\0\0"),
        "kafka.unsupported_api_version": (KEY, int16(5) + offset_commit_value(3, 1)[2:]),
        "kafka.message_short": (KEY[:-2], offset_commit_value(3, 1)),
        "kafka.pdu_length_mismatch": (KEY + b"?", offset_commit_value(3, 1)),
    }
    dissection = dissect_records(tshark, scratch, *[(OFFSETS, batch([pair])) for pair in cases.values()])
    found = [{e.name for e in dissection.kafka_experts if e.frame == pdu.frame} for pdu in dissection.pdus[1::2]]
    assert [name in names for name, names in zip(cases, found, strict=True)] == [True] * len(cases), found


def test_tombstones(tshark: Tshark, scratch: Path) -> None:
    (_, response) = dissect_records(tshark, scratch, (OFFSETS, batch([(KEY, None)]))).pdus
    assert response.item.display_values("kafka.consumer_group") == ["billing"]
    assert response.item.display_values("kafka.record_version") == []


def test_other_topics_are_not_decoded(tshark: Tshark, scratch: Path) -> None:
    (_, response) = dissect_records(tshark, scratch, ("offsets", batch([(KEY, offset_commit_value(3, 1))]))).pdus
    assert response.item.display_values("kafka.record_type") == []
