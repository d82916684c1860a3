# SPDX-License-Identifier: GPL-2.0-or-later
"""Produced records get their log offsets from the response, so the offsets appear only after the first pass."""

from collections.abc import Sequence
from pathlib import Path

from tests.common.messages import PRODUCE, array, int16, int32, int64, request, response, string
from tests.common.pcap_writer import Capture, Connection
from tests.common.records import Batch, LegacyRecord, Record, gzip_stream
from tests.common.tshark import Tshark

THREE = bytes(Batch([Record(n, key=f"key-{n}".encode()) for n in range(3)]))
COMPRESSED = bytes(
    Batch(payload=gzip_stream(b"".join(bytes(Record(n)) for n in range(2))), attributes=1, count=2, last_offset_delta=1)
)
INNER = b"".join(bytes(LegacyRecord(0)) for _ in range(3))  # some clients set every inner offset to 0
WRAPPER = bytes(LegacyRecord(0, attributes=1, value=gzip_stream(INNER)))

# (version, record sets by partition, response rows, acks, expected offsets).
# A response row is (partition, error, base offset, log append time).
CASES: list[tuple[int, dict[int, bytes], list[tuple[int, int, int, int]], int, list[int]]] = [
    (3, {0: THREE}, [(0, 0, 40, -1)], 1, [40, 41, 42]),
    (3, {0: COMPRESSED, 1: THREE}, [(1, 0, 7, -1), (0, 0, 50, -1)], -1, [50, 51, 7, 8, 9]),
    (3, {0: THREE, 1: THREE}, [(0, 6, -1, -1), (1, 0, 100, -1)], -1, [100, 101, 102]),
    (3, {0: THREE}, [], 0, []),
    (2, {0: bytes(LegacyRecord(0)) + bytes(LegacyRecord(0))}, [(0, 0, 60, 1_700_000_000_123)], 1, [60, 61]),
    (2, {0: WRAPPER}, [(0, 0, 70, -1)], 1, [70, 71, 72]),
]


def produce_request(version: int, correlation_id: int, sets: dict[int, bytes], acks: int) -> bytes:
    partitions = [int32(number) + int32(len(records)) + records for number, records in sets.items()]
    head = string(None) if version >= 3 else b""
    body = head + int16(acks) + int32(1500) + array([string("orders") + array(partitions)])
    return request(PRODUCE, version, correlation_id, body)


def produce_response(correlation_id: int, results: Sequence[tuple[int, int, int, int]]) -> bytes:
    partitions = [int32(number) + int16(error) + int64(base) + int64(time) for number, error, base, time in results]
    return response(correlation_id, array([string("orders") + array(partitions)]) + int32(0))


def test_produced_offsets(tshark: Tshark, scratch: Path) -> None:
    capture = Capture()
    frames = []
    for index, (version, sets, results, acks, _) in enumerate(CASES):
        connection = Connection(capture, client_port=50000 + index).open()
        frames.append(connection.request(produce_request(version, 1, sets, acks), 60000)[0])
        if results:
            connection.response(produce_response(1, results))
    path = capture.write(scratch / "made.pcap")
    names = ["frame.number", "kafka.offset", "kafka.log_append_time"]
    shown = {int(row[names[0]][0]): row for row in tshark.fields(path, names, ["-2", "-Y", "kafka.request_key"])}
    for frame, (_, _, results, _, offsets) in zip(frames, CASES, strict=True):
        actual = sorted({int(value) for value in shown[frame]["kafka.offset"]})
        assert actual == sorted(offsets), frame
        assert len(shown[frame]["kafka.log_append_time"]) == sum(time >= 0 for *_, time in results)
    assert tshark.columns(path, ["-Y", "kafka.request_key && kafka.offset"]) == []
    found = tshark.columns(path, ["-2", "-Y", "kafka.offset == 8 || kafka.offset == 71"])
    assert [frame for frame, *_ in found] == [frames[1], frames[5]]
    as_text = tshark.read(path, ["-2", "-V", "-O", "kafka", "-Y", f"frame.number == {frames[0]}"]).stdout.decode()
    assert "3 records, offsets 40 to 42" in as_text and "Record: offset 41, key key-1" in as_text
