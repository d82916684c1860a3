# SPDX-License-Identifier: GPL-2.0-or-later
"""State tracked from internal topic records: previous values, topic names, broker addresses and producers."""

import os
from pathlib import Path

import pytest

from tests.common.internal_topics import (
    METADATA,
    OFFSETS,
    TRANSACTIONS,
    batch,
    fetch_capture,
    metadata_record,
    offset_commit_key,
    partition_change,
    transaction_value,
)
from tests.common.messages import compact, compact_array, int16, int32, int64, request, response, string
from tests.common.pcap_writer import Connection
from tests.common.record_capture import TOPIC_ID, RecordCapture
from tests.common.tshark import Tshark

EMPTY = b"\1"
PASSES = pytest.mark.parametrize("passes", [[], ["-2"]], ids=["one-pass", "two-pass"])


def partition(leader: int) -> bytes:
    """Builds a PartitionRecord for partition 1 of TOPIC_ID."""
    replicas = compact_array([int32(2), int32(3)])
    tail = int32(leader) + int32(0) + int32(0) + b"\0"
    return metadata_record(3, 0, int32(1) + TOPIC_ID + replicas + replicas + EMPTY + EMPTY + tail)


def registration(broker: int, host: str, port: int) -> bytes:
    endpoint = compact("PLAIN") + compact(host) + int16(port) + int16(0) + b"\0"
    return metadata_record(0, 0, int32(broker) + TOPIC_ID + int64(1) + compact_array([endpoint]) + EMPTY + b"\0\0\0")


def state(number: int) -> tuple[bytes, bytes]:
    return int16(0) + string("tx-1"), transaction_value(number)


@PASSES
def test_state_transitions(tshark: Tshark, scratch: Path, passes: list[str]) -> None:
    """Transitions are also shown when a second follower fetches the same records, but not across an offset gap."""
    states = batch([state(1), state(1), state(2)])
    topic = metadata_record(2, 0, compact("orders") + TOPIC_ID + b"\0")
    leaders = [topic, partition(2), partition_change((1, int32(3))), partition_change((1, int32(-1)))]
    sets = [
        (TRANSACTIONS, states),
        (TRANSACTIONS, states),
        (TRANSACTIONS, batch([state(4)], base_offset=3)),
        (TRANSACTIONS, batch([state(1)], base_offset=5)),
        (METADATA, batch([(None, value) for value in leaders])),
    ]
    path = fetch_capture(sets).write(scratch / "made.pcap")
    text = tshark.read(path, [*passes, "-V", "-O", "kafka"]).text
    found = [line.split(", ", 1)[1] for line in text.splitlines() if " Record: offset" in line]
    repeated = ["tx-1: ongoing", "tx-1: ongoing", "tx-1: ongoing → prepare commit"]
    assert found == [
        *repeated,
        *repeated,
        "tx-1: prepare commit → complete commit",
        "tx-1: ongoing",
        "topic orders",
        "partition orders 1: leader 2",
        "partition orders 1: leader 2 → 3",
        "partition orders 1: leader 3 → none",
    ]


@pytest.mark.skipif("LD_PRELOAD" in os.environ.get("KAFKA_TSHARK_ENV", ""), reason="mergecap hangs under sanitizers")
def test_snapshot_before_a_log(tshark: Tshark, scratch: Path) -> None:
    """Snapshot offsets also start at 0, but must not supply previous values for the log, whatever the file name."""
    directory = scratch / f"{METADATA}-0"
    directory.mkdir()
    directory.chmod(0o755)
    header = batch([(int16(0) + int16(3), int16(0) + int64(1) + b"\0")], attributes=0x20)
    snapshots = ["00000000000000000009-0000000001.checkpoint", "00000000000000000009.log", "anything"]
    paths = [directory / name for name in [*snapshots, "00000000000000000000.log"]]
    for path in paths[:-1]:
        path.write_bytes(header + batch([(None, partition(2))], base_offset=1))
    paths[-1].write_bytes(batch([(None, partition(3)), (None, partition(4))], base_offset=2))
    merged = scratch / "merged.pcapng"
    Tshark().run(["-a", "-w", merged, *paths], program="mergecap")
    rows = tshark.fields(merged, ["_ws.col.Info"])
    leaders = [[text.split(",")[0] for text in row["_ws.col.Info"][0].split(": leader ")[1:]] for row in rows]
    assert leaders == [[], ["2"]] * 3 + [["3", "3 → 4"]]


def test_internal_topic_resolved_by_id(tshark: Tshark, scratch: Path) -> None:
    """Followers fetch by topic ID, so internal topics are recognized through the cluster metadata."""
    frames = RecordCapture()
    topic_record = metadata_record(2, 0, compact(OFFSETS) + TOPIC_ID + b"\0")
    frames.fetch_snapshot(0, 1000, batch([(None, topic_record)]))
    frames.fetch(13, batch([(offset_commit_key("billing", "orders", 3), None)]))
    path = frames.capture.write(scratch / "made.pcap")
    (row,) = tshark.fields(path, ["kafka.consumer_group"], ["-Y", "kafka.record_type == OffsetCommit"])
    assert row["kafka.consumer_group"] == ["billing"]


def test_broker_identified_from_registration(tshark: Tshark, scratch: Path) -> None:
    capture = fetch_capture([(METADATA, batch([(None, registration(7, "10.0.0.2", 9092))]))])
    path = capture.write(scratch / "made.pcap")
    rows = tshark.fields(path, ["kafka.broker"], ["-2", "-Y", "kafka.api_key"])
    assert [row["kafka.broker"] for row in rows] == [["7"]] * 2


def producer_ids(broker: int, epoch: int, next_id: int) -> tuple[None, bytes]:
    return None, metadata_record(15, 0, int32(broker) + int64(epoch) + int64(next_id) + b"\0")


def test_producer_identity(tshark: Tshark, scratch: Path) -> None:
    """A producer ID resolves to its transactional ID and broker. Snapshots omit the owner of the last ID block."""
    blocks = [producer_ids(3, 9, 1000), producer_ids(-1, -1, 2000), producer_ids(5, 12, 3000)]
    producers = [7, 1500, 2999, 3000]
    capture = fetch_capture(
        [
            (TRANSACTIONS, batch([state(1)])),
            (METADATA, batch(blocks)),
            ("orders", b"".join(batch([(None, b"x")], producer_id=each, base_sequence=0) for each in producers)),
        ]
    )
    connection = Connection(capture, client_port=50001).open()
    topic = compact("orders") + compact_array([int32(0)]) + b"\0"
    connection.request(request(61, 0, 9, compact_array([topic]) + b"\0", tags=b"\0"))
    active = [int64(each) + int32(0) + int32(0) + int64(-1) + int32(0) + int64(-1) + b"\0" for each in producers]
    partition = int32(0) + int16(0) + b"\0" + compact_array(active) + b"\0"
    body = int32(0) + compact_array([compact("orders") + compact_array([partition]) + b"\0"]) + b"\0"
    connection.response(response(9, body, tags=b"\0"))
    path = capture.write(scratch / "made.pcap")
    names = ["kafka.producer_id", "kafka.transaction.id", "kafka.producer.broker"]
    rows = tshark.fields(path, names, ["-Y", "kafka.producer_id == 3000"])
    expected = [[str(each) for each in producers], ["tx-1"], ["3", "5"]]
    assert [[row[name] for name in names] for row in rows] == [expected] * 2
