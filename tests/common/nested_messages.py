# SPDX-License-Identifier: GPL-2.0-or-later
"""Builders for messages that embed other messages: group protocol payloads and Envelopes."""

from tests.common.messages import (
    array,
    compact,
    compact_array,
    framed,
    int16,
    int32,
    int64,
    metadata_request,
    metadata_response,
    request,
    response,
    string,
    uvarint,
)
from tests.common.pcap_writer import Connection

JOIN_GROUP, SYNC_GROUP, DESCRIBE_GROUPS, ENVELOPE = 11, 14, 15, 58
GROUP = "group"


def join_group(
    connection: Connection, kind: str | None, name: str, metadata: bytes, correlation_id: int = 1, group: str = GROUP
) -> None:
    """Sends a JoinGroup v2 exchange. The response has the protocol name but not the protocol type."""
    body = string(group) + int32(30000) + int32(60000) + string("") + string(kind)
    connection.request(request(JOIN_GROUP, 2, correlation_id, body + array([string(name) + framed(metadata)])))
    body = int32(0) + int16(0) + int32(1) + string(name) + string("leader") + string("member")
    connection.response(response(correlation_id, body + array([string("member") + framed(metadata)])))


def sync_group(
    connection: Connection,
    version: int,
    kind: str | None,
    name: str | None,
    assignment: bytes,
    correlation_id: int = 2,
    group: str = GROUP,
) -> None:
    """Sends a SyncGroup v0 or v5 exchange. Only v5 carries the protocol type and name, in both directions."""
    if version == 0:
        body = string(group) + int32(1) + string("member") + array([string("member") + framed(assignment)])
        connection.request(request(SYNC_GROUP, 0, correlation_id, body))
        connection.response(response(correlation_id, int16(0) + framed(assignment)))
        return
    member = compact("member") + uvarint(len(assignment) + 1) + assignment + b"\0"
    body = compact(group) + int32(1) + compact("member") + compact(None) + compact(kind) + compact(name)
    connection.request(request(SYNC_GROUP, version, correlation_id, body + compact_array([member]) + b"\0", tags=b"\0"))
    body = int32(0) + int16(0) + compact(kind) + compact(name) + uvarint(len(assignment) + 1) + assignment + b"\0"
    connection.response(response(correlation_id, body, tags=b"\0"))


def describe_groups(
    connection: Connection, kind: str, name: str, metadata: bytes, assignment: bytes, correlation_id: int = 3
) -> None:
    """Sends a DescribeGroups v0 exchange."""
    connection.request(request(DESCRIBE_GROUPS, 0, correlation_id, array([string(GROUP)])))
    member = string("member") + string("client") + string("/10.0.0.1") + framed(metadata) + framed(assignment)
    group = int16(0) + string(GROUP) + string("Stable") + string(kind) + string(name) + array([member])
    connection.response(response(correlation_id, array([group])))


def envelope_request(inner: bytes, principal: bytes | None, address: bytes, correlation_id: int = 4) -> bytes:
    encoded = b"\0" if principal is None else uvarint(len(principal) + 1) + principal
    body = uvarint(len(inner) + 1) + inner + encoded + uvarint(len(address) + 1) + address + b"\0"
    return request(ENVELOPE, 0, correlation_id, body, tags=b"\0")


def envelope_response(inner: bytes | None, error: int = 0, correlation_id: int = 4) -> bytes:
    encoded = b"\0" if inner is None else uvarint(len(inner) + 1) + inner
    return response(correlation_id, encoded + int16(error) + b"\0", tags=b"\0")


def unframed(message: bytes) -> bytes:
    """Strips the length prefix."""
    return message[4:]


def envelope(connection: Connection, principal: bytes) -> None:
    """Sends an Envelope exchange that forwards a Metadata v1 request."""
    inner = unframed(metadata_request(77, ["orders"]))
    connection.request(envelope_request(inner, principal, bytes([10, 0, 0, 1])))
    connection.response(envelope_response(unframed(metadata_response(77, ["orders"]))))


def subscription(version: int, topics: list[str], rest: bytes = b"") -> bytes:
    """Builds a consumer subscription with null user data. `rest` supplies the fields added after version 0."""
    return int16(version) + array([string(topic) for topic in topics]) + int32(-1) + rest


def connect_worker(url: str, offset: int) -> bytes:
    """Builds version 0 of a Kafka Connect worker's member metadata."""
    return int16(0) + string(url) + int64(offset)
