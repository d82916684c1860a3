# SPDX-License-Identifier: GPL-2.0-or-later
"""Algorithmic complexity attacks: small captures crafted to make naive storage or lookups use excessive resources."""

import struct
from collections.abc import Callable
from pathlib import Path

import pytest

from tests.common.messages import (
    FETCH,
    METADATA,
    PRODUCE,
    array,
    compact,
    compact_array,
    int8,
    int16,
    int32,
    int64,
    produce_request,
    request,
    response,
    string,
    uvarint,
)
from tests.common.pcap_writer import Capture, Connection
from tests.common.records import Batch
from tests.common.resource_usage import cpu_limit, measure_tshark
from tests.common.tables import TABLES
from tests.common.tshark import Tshark

SEGMENT = 60000
LONG = 32000  # name length in bytes; Kafka allows up to 32,767
OFFSET_COMMIT, JOIN_GROUP, LEAVE_GROUP = 8, 11, 13
UNKNOWN_MEMBER_ID = 25


def long_group_name(connection: Connection) -> None:
    """The group name must be stored once, not once per member."""
    members = [compact("m") + b"\0\0"] * 60000
    body = compact("g" * LONG) + compact_array(members) + b"\0"
    connection.request(request(LEAVE_GROUP, 4, 1, body, tags=b"\0"), SEGMENT)


def many_leave_group_errors(connection: Connection) -> None:
    """Every error in the response has to be matched to a member in the request."""
    ids = [compact(f"member-{i}") + b"\0" for i in range(60000)]
    body = compact("group") + compact_array([member + b"\0" for member in ids]) + b"\0"
    connection.request(request(LEAVE_GROUP, 4, 1, body, tags=b"\0"), SEGMENT)
    rejected = [member + int16(UNKNOWN_MEMBER_ID) + b"\0" for member in ids]
    connection.response(response(1, int32(0) + int16(0) + compact_array(rejected) + b"\0", tags=b"\0"), SEGMENT)


def many_malformed_tags(connection: Connection) -> None:
    """Parsing continues after each bad tag, and each one could trigger another search for a matching version."""
    fixed = int32(-1) + int32(500) + int32(1) + int32(1 << 20) + int8(0) + int32(0) + int32(-1)
    tags = uvarint(20000) + b"\0\1\x64" * 20000
    connection.request(request(FETCH, 12, 1, fixed + b"\1\1\1" + tags, tags=b"\0"), SEGMENT)


def colliding_topic_ids(connection: Connection) -> None:
    """These topic IDs collide under a hash that XORs their 32-bit words."""
    topics = [
        int16(0) + compact(f"t{i}") + struct.pack(">4I", i, i, 0, 1) + b"\0" + b"\1" + int32(0) + b"\0"
        for i in range(100000)
    ]
    connection.request(request(METADATA, 12, 1, b"\0" + b"\0" * 3, tags=b"\0"))
    body = int32(0) + b"\1" + b"\0" + int32(1) + compact_array(topics) + b"\0"
    connection.response(response(1, body, tags=b"\0"), SEGMENT)


def colliding_producer_ids(connection: Connection) -> None:
    """These producer IDs collide under Fibonacci hashing or under a hash that XORs their halves."""
    inverse = pow(11400714819323198485, -1, 1 << 64)
    ids = [i * inverse % (1 << 64) for i in range(1, 100000)] + [i << 32 | i for i in range(50000)]
    batches = [bytes(Batch(producer_id=i, producer_epoch=0, base_sequence=0, crc=0)) for i in ids if i < 1 << 63]
    connection.request(produce_request(1, b"".join(batches)), SEGMENT)


def long_topic_name(connection: Connection) -> None:
    """Every batch has a bad CRC and is reported along with the long topic name."""
    topic, batch = string("t" * LONG), bytes(Batch(crc=0))
    sets = [int32(i) + int32(len(batch)) + batch for i in range(30000)]
    body = string(None) + int16(1) + int32(500) + array([topic + array(sets)])
    connection.request(request(PRODUCE, 3, 1, body), SEGMENT)


def partition_with_many_followers(connection: Connection) -> None:
    """Every occurrence of the partition in the response triggers a search for the slowest follower."""
    for replica in range(10000):
        partition = int32(0) + int64(replica) + int32(1 << 20)
        body = int32(replica) + int32(500) + int32(1) + array([string("topic") + array([partition])])
        connection.request(request(FETCH, 2, replica, body))
    connection.request(produce_request(1 << 20, b"", acks=-1))
    result = int32(0) + int16(0) + int64(0) + int64(-1)
    connection.response(response(1 << 20, array([string("topic") + array([result] * 100000)]) + int32(0)), SEGMENT)


def repeated_error(connection: Connection) -> None:
    """All partitions in the response share one explanation for UNKNOWN_MEMBER_ID."""
    group = string("g" * LONG)
    for i in range(50):
        connection.request(request(JOIN_GROUP, 0, i, group + int32(6000) + string("") + string("consumer") + array([])))
    connection.request(request(OFFSET_COMMIT, 2, 1000, group + int32(1) + string("m") + int64(-1) + array([])))
    partitions = array([int32(0) + int16(UNKNOWN_MEMBER_ID)] * 40000)
    connection.response(response(1000, array([string("topic") + partitions])), SEGMENT)


@pytest.mark.slow
@pytest.mark.parametrize(
    "send",
    [
        long_group_name,
        many_leave_group_errors,
        many_malformed_tags,
        colliding_topic_ids,
        colliding_producer_ids,
        long_topic_name,
        partition_with_many_followers,
        repeated_error,
    ],
)
def test_time_and_memory_are_bounded(tshark: Tshark, scratch: Path, send: Callable[[Connection], None]) -> None:
    capture = Capture()
    send(Connection(capture).open())
    path = capture.write(scratch / "made.pcap")
    tables = ["-q", *(word for table in TABLES for word in ("-z", f"kafka,{table}"))]
    # Under the sanitizers, kafka,tree needs the slow stack unwinder for every allocation in its process.
    for runs in [["-2"]], [["-q", "-z", "expert"]], [tables, ["-q", "-z", "kafka,tree"]]:
        usages = [measure_tshark(tshark, path, *options) for options in runs]
        assert sum(usage.seconds for usage in usages) < cpu_limit(tshark)
        assert max(usage.memory for usage in usages) < 1 << 30
