# SPDX-License-Identifier: GPL-2.0-or-later
"""Builders for internal topic records and for captures that fetch them."""

from collections.abc import Sequence
from pathlib import Path

from tests.common.dissection import Dissection, dissect
from tests.common.fetch import fetch_request, fetch_response
from tests.common.messages import int8, int16, int32, int64, string, uvarint
from tests.common.pcap_writer import Capture, Connection
from tests.common.record_capture import TOPIC_ID
from tests.common.records import Batch, Record
from tests.common.tshark import Tshark

OFFSETS, TRANSACTIONS, METADATA = "__consumer_offsets", "__transaction_state", "__cluster_metadata"
KeyValue = tuple[bytes | None, bytes | None]


def offset_commit_key(group: str, topic: str, partition: int) -> bytes:
    return int16(1) + string(group) + string(topic) + int32(partition)


def offset_commit_value(version: int, offset: int, metadata: str = "", epoch: int = 7, time: int = 0) -> bytes:
    value = int16(version) + int64(offset) + (int32(epoch) if version >= 3 else b"")
    return value + string(metadata) + int64(time) + (int64(time) if version == 1 else b"")


def metadata_record(kind: int, version: int, body: bytes) -> bytes:
    """Builds the value of a __cluster_metadata record."""
    return uvarint(1) + uvarint(kind) + uvarint(version) + body


def batch(pairs: Sequence[KeyValue], **fields) -> bytes:
    return bytes(Batch([Record(i, key, value) for i, (key, value) in enumerate(pairs)], **fields))


def fetch_capture(records: Sequence[tuple[str, bytes]]) -> Capture:
    """Builds a capture with one Fetch exchange on partition 0 for each (topic, record set) pair."""
    capture = Capture()
    connection = Connection(capture).open()
    for number, (topic, record_set) in enumerate(records, 1):
        connection.request(fetch_request(number, 0, -1, [(topic, [0])]))
        connection.response(fetch_response(number, 0, [(topic, [(0, 100, record_set)])]))
    return capture


def dissect_records(
    tshark: Tshark, folder: Path, *records: tuple[str, bytes], options: Sequence[str] = ()
) -> Dissection:
    return dissect(tshark, fetch_capture(records), folder, options)


def transaction_value(state: int) -> bytes:
    return int16(0) + int64(7) + int16(0) + int32(60000) + int8(state) + int32(-1) + int64(0) + int64(0)


def partition_change(*changes: tuple[int, bytes]) -> bytes:
    """Builds a PartitionChangeRecord for partition 1 from (tag, encoded value) pairs."""
    tags = b"".join(uvarint(tag) + uvarint(len(data)) + data for tag, data in changes)
    return metadata_record(5, 0, int32(1) + TOPIC_ID + uvarint(len(changes)) + tags)
