# SPDX-License-Identifier: GPL-2.0-or-later
"""Exact Info column text for one example of each kind of message summary."""

import struct
from pathlib import Path

import pytest

from tests.common.manifest import capture
from tests.common.messages import (
    array,
    compact,
    compact_array,
    int8,
    int16,
    int32,
    int64,
    request,
    response,
    string,
    uvarint,
)
from tests.common.pcap_writer import Capture, Connection
from tests.common.tshark import Tshark

INFOS = {
    "java-4.4-classic-two-members": {
        # Broker address; coordinator for a key.
        10: "Metadata v13 Response, broker 1 at 127.0.0.1:9092, two-a [0, 1, 2, 3]",
        42: "FindCoordinator v6 Response, key two-classictwo-a, broker 1 at 127.0.0.1:9092",
        # Protocols, group instance ID and assignment.
        51: "JoinGroup v9 Request, group two-classictwo-a, instance static-0, protocol range, sticky",
        140: "SyncGroup v5 Response, protocol range, two-a [0, 1]",
        # The frame that triggered the rebalance.
        130: "Heartbeat v4 Response, REBALANCE_IN_PROGRESS, see frame 127",
        # Per-partition offsets.
        145: "OffsetFetch v9 Response, group two-classictwo-a, two-a [3 (at 7), 2 (at 7)]",
    },
    "java-4.4-transactions": {
        # Control records are listed separately from data records.
        189: "Fetch v18 Response, tx-a [1 (2 batches, 1 record and commit marker 9–10, lz4, 304 bytes)]",
    },
    "broker-0.10.2-java-gzip": {
        66: "Fetch v3 Response, t-gzip [0 (1 compressed message up to 29, gzip, 760 bytes)]",
    },
    "connect-4.4-two-workers": {
        # The reason for leaving; an empty assignment.
        1990: "LeaveGroup v5 Request, group connect-mini-sink, member connector-consumer-mini-…18b56c3e, "
        'reason "the consumer is being closed"',
        241: "SyncGroup v5 Response, protocol sessioned, nothing assigned",
        84: "ListOffsets v11 Request, connect-offsets [0 (Latest), 1 (Latest)]",
        247: "Produce v13 Response, connect-configs [0 (at 0)]",
        444: "CreateTopics v7 Response, connect-offsets (TOPIC_ALREADY_EXISTS)",
    },
    "java-4.4-admin": {
        # New config values; errors next to the affected resource.
        18: 'CreateTopics v7 Request, adm-a (3 partitions, 1 replica), cleanup.policy="compact,delete", '
        "retention.ms=3600000, adm-b [0, 1], bad/name (1 partition, 1 replica)",
        19: "CreateTopics v7 Response, adm-a, adm-b, bad/name (INVALID_TOPIC_EXCEPTION)",
        46: "DescribeConfigs v4 Request, broker 1",
        54: "CreatePartitions v3 Request, adm-a (4 partitions)",
        142: "AlterReplicaLogDirs v2 Request, /nope, adm-a [0]",
        50: "IncrementalAlterConfigs v1 Request, adm-a, retention.ms=7200000, cleanup.policy-=compact, "
        "segment.bytes (DELETE)",
        73: "ConsumerGroupDescribe v1 Response, group no-such-group (GROUP_ID_NOT_FOUND), group g-jp-none (same)",
    },
    "java-4.4-streams-classic": {
        # Member IDs of one application, which differ only in their suffix.
        131: "JoinGroup v9 Response, member wc-classic-1a869889-8ea2…ceddc055, MEMBER_ID_REQUIRED",
        132: "JoinGroup v9 Response, member wc-classic-1a869889-8ea2…59188858, MEMBER_ID_REQUIRED",
    },
    "java-4.4-fetch-sessions": {
        # Partitions removed from a fetch session are distinguished from requested ones.
        201: "Fetch v18 Request, stops fetching fs-b [2, 1, 0], fs-c [2, 1, 0], fs-lat [0]",
    },
    "java-4.4-consumer-kip848": {
        # KIP-848 members join and leave through heartbeats.
        21: "ConsumerGroupHeartbeat v1 Request, group g848, member Yq53dAWESDesaaB2Su97tw, joins, jp-zstd",
        54: "ConsumerGroupHeartbeat v1 Request, group g848, member Yq53dAWESDesaaB2Su97tw, leaves",
    },
    "java-4.4-streams-kip1071": {
        158: "StreamsGroupHeartbeat v1 Response, member dO3ULjavTayyUzNPv0tOOQ, ASSIGNMENT_DELAYED, "
        "MISSING_INTERNAL_TOPICS",
    },
    "kcat-4.4": {
        84: "FindCoordinator v2 Response, broker 1 at 127.0.0.1:9092",
    },
    "cluster-4.4-add-voter-snapshot": {
        712: "AddRaftVoter v1 Request, broker 4, 1 listener",
        1145: "RemoveRaftVoter v0 Request, broker 4",
    },
    "cluster-4.4-startup": {
        308: "BrokerRegistration v4 Request, broker 2, 1 listener, 7 features",
        394: "BrokerHeartbeat v2 Request, broker 2",
    },
}


@pytest.mark.parametrize("name", INFOS)
def test_info(tshark: Tshark, name: str) -> None:
    sample = capture(name)
    display_filter = f"frame.number in {{{', '.join(map(str, INFOS[name]))}}}"
    shown = {number: info for number, _, info in tshark.columns(sample.path, [*sample.options, "-Y", display_filter])}
    assert shown == INFOS[name]


def test_info_of_synthetic_admin_messages(tshark: Tshark, scratch: Path) -> None:
    """Quotas, features, users and log directories: Info shows each change, and each error next to its resource."""
    pcap = Capture()
    connection = Connection(pcap).open()
    infos = []

    def exchange(
        key: int,
        version: int,
        body: bytes,
        response_body: bytes,
        request_info: str,
        response_info: str,
        flexible: bool = False,
    ) -> None:
        tags = b"\0" if flexible else b""
        connection.request(request(key, version, len(infos), body + tags, tags=tags))
        connection.response(response(len(infos), response_body + tags, tags))
        infos.extend([request_info, response_info])

    def quota(key: str, value: float, removed: bool) -> bytes:
        return string(key) + struct.pack(">d", value) + int8(removed)

    alice, default_user = (array([string("user") + string(name)]) for name in ("alice", None))
    quotas = [
        alice + array([quota("producer_byte_rate", 1048576, False)]),
        default_user + array([quota("request_percentage", 0, True)]),
    ]
    exchange(
        49,
        0,
        array(quotas) + int8(0),
        int32(0) + array([int16(0) + string(None) + alice, int16(42) + string(None) + default_user]),
        "2 entries, user alice, producer_byte_rate=1048576, user <default>, request_percentage (DELETE)",
        "2 entries, user alice, user <default> (INVALID_REQUEST)",
    )
    exchange(
        57,
        0,
        int32(1000) + compact_array([compact("metadata.version") + int16(25) + int8(0) + b"\0"]),
        int32(0) + int16(0) + b"\0" + compact_array([compact("metadata.version") + int16(95) + b"\0\0"]),
        "metadata.version=25",
        "metadata.version (INVALID_UPDATE_VERSION)",
        flexible=True,
    )
    exchange(
        50,
        0,
        compact_array([compact("alice") + b"\0", compact("bob") + b"\0"]),
        int32(0)
        + int16(0)
        + b"\0"
        + compact_array([compact(name) + int16(error) + b"\0\1\0" for name, error in (("alice", 0), ("bob", 91))]),
        "alice, bob",
        "alice, bob (RESOURCE_NOT_FOUND)",
        flexible=True,
    )
    exchange(
        51,
        0,
        compact_array([compact("alice") + int8(1) + b"\0"])
        + compact_array([compact("bob") + int8(1) + int32(4096) + compact("s") * 2 + b"\0"]),
        int32(0) + compact_array([compact(name) + int16(0) + b"\0\0" for name in ("alice", "bob")]),
        "1 deletion, alice, 1 upsertion, bob",
        "alice, bob",
        flexible=True,
    )
    exchange(
        35,
        1,
        int32(-1),
        int32(0) + array([int16(error) + string(name) + array([]) for error, name in ((0, "/a"), (56, "/b"))]),
        "all topics",
        "/a, /b (KAFKA_STORAGE_ERROR)",
    )
    # The last partition that fits still includes its offset.
    partitions = [int32(p) + int16(0) + int64(-1) + int64(10**12) for p in range(4)]
    exchange(
        2,
        1,
        int32(-1) + array([]),
        array([string("t" * 60) + array(partitions)]),
        "",
        f"{'t' * 60} [0 (at {10**12}), 1 (at {10**12}), 2 (at {10**12}), …",
    )
    path = pcap.write(scratch / "infos.pcap")
    shown = [info.partition(" Re")[2].partition(", ")[2] for *_, info in tshark.columns(path, ["-Y", "kafka"])]
    assert shown == infos


def test_info_omits_values_decoded_with_the_wrong_version(tshark: Tshark, scratch: Path) -> None:
    """A response encoded in a different version than requested decodes to garbage, which must not reach Info."""
    pcap = Capture()
    connection = Connection(pcap).open()
    partition = int16(0) + int32(0) + int32(7) + array([int32(7)]) * 2
    topics = array([int16(0) + string("orders") + int8(0) + array([partition])])
    older = array([int32(7) + string("10.0.0.2") + int32(9092) + string(None)]) + string("cluster") + int32(7) + topics
    connection.request(request(3, 3, 1, array([string("orders")])))
    connection.response(response(1, older))
    # A version mismatch in a forwarded request does not invalidate the enclosing Envelope.
    forwarded = int16(3) + int16(1) + int32(7) + string("client") + array([string("orders")]) + int8(1)
    body = uvarint(len(forwarded) + 1) + forwarded + compact(None) + compact(b"\x0a\0\0\1") + b"\0"
    connection.request(request(58, 0, 2, body, tags=b"\0"))
    path = pcap.write(scratch / "older.pcap")
    infos = [info for *_, info in tshark.columns(path, ["-Y", "kafka"])]
    assert infos[1] == "Metadata v3 Response, sent as version 2 (without ThrottleTimeMs)"
    assert infos[2] == "Envelope v0 Request, Metadata v1 Request, orders"
