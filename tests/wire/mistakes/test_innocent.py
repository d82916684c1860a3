# SPDX-License-Identifier: GPL-2.0-or-later
"""A sender is not blamed for the capture, for extensions of the protocol, or for speaking another protocol."""

from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.common.dissection import dissect
from tests.common.messages import (
    api_versions_request,
    api_versions_response,
    compact,
    framed,
    heartbeat_request,
    heartbeat_response,
    int32,
    metadata_request,
    metadata_response,
    produce_request,
    produce_response,
    request,
    response,
    uvarint,
)
from tests.common.pcap_writer import CLIENT, SERVER, Capture, Connection
from tests.common.records import Batch, Record
from tests.common.tshark import Tshark
from tests.wire.mistakes.traffic import OPENING, Talk, faults, retried

# The value of the large record resembles traffic, so that a search after a gap finds messages in it.
DECOYS = (heartbeat_request(3) + heartbeat_response(3)) * 10
HEALTHY: Talk = [
    (CLIENT, request(18, 0, 1, bytes(4))),  # librdkafka before 1.0 appends these zeros
    (SERVER, api_versions_response(1)),
    (CLIENT, produce_request(2, bytes(Batch()), acks=0)),
    (CLIENT, produce_request(3, bytes(Batch([Record(value=DECOYS)])))),
    (SERVER, produce_response(3)),
    (CLIENT, metadata_request(4, ["a"]) + heartbeat_request(5)),
    (SERVER, metadata_response(4, [f"topic-{number}" for number in range(12)]) + heartbeat_response(5)),
    (CLIENT, heartbeat_request(6)),
    (SERVER, heartbeat_response(6)),
]


def healthy_frames(port: int, size: int) -> list[bytes]:
    connection = Connection(Capture(), client_port=port).open()
    for side, payload in HEALTHY:
        connection.send(side, payload, size)
    connection.close()
    return [frame for _, frame in connection.capture.frames]


def impairments(count: int) -> Iterator[list[int]]:
    """Yields the indexes of the captured frames, in the order of capture."""
    every = list(range(count))
    for index in every:
        before, after = every[:index], every[index + 1 :]
        yield before  # the capture ends
        yield [index, *after]  # it starts late
        yield before + after  # a frame is dropped
        yield [*before, index, index, *after]
        for delay in (1, 2, 5):
            yield [*before, *after[:delay], index, *after[delay:]]


@pytest.mark.parametrize("size", [20, 200, 1448])
def test_every_single_impairment(scratch: Path, size: int) -> None:
    capture = Capture()
    for port, indexes in enumerate(impairments(len(healthy_frames(1, size))), 20000):
        frames = healthy_frames(port, size)
        for index in indexes:
            capture.add(frames[index])
    assert faults(capture.write(scratch / "impaired.pcap")) == []


@pytest.mark.parametrize("snaplen", [56, 60, 64, 70, 80, 100, 200])
def test_truncation(scratch: Path, snaplen: int) -> None:
    capture = Capture(snaplen)
    for frame in healthy_frames(50000, 1448):
        capture.add(frame)
    assert faults(capture.write(scratch / "truncated.pcap")) == []


@pytest.mark.parametrize("size", range(1, 9))
def test_tiny_segments(tshark: Tshark, scratch: Path, size: int) -> None:
    dissection = dissect(tshark, retried(HEALTHY, CLIENT, size, attempts=1), scratch)
    assert faults(dissection.path) == []
    assert [expert for expert in dissection.kafka_experts if expert.severity == "error"] == []


def test_capture_ends_before_the_trailing_bytes_of_a_request(scratch: Path) -> None:
    connection = Connection(Capture()).open()
    connection.request(HEALTHY[0][1][:-4])
    assert faults(connection.capture.write(scratch / "sending.pcap")) == []


def api_versions_with_tag(tag: int, data: bytes) -> bytes:
    tags = b"\1" + uvarint(tag) + uvarint(len(data)) + data
    return request(18, 3, 1, compact("test") + compact("1.0") + tags, tags=b"\0")


def fetch_with_partition_tag(data: bytes) -> bytes:
    """Builds Fetch v12. Tag 0 of a partition is a UUID from version 17."""
    partition = bytes(32) + b"\1\0" + uvarint(len(data)) + data
    topics = b"\2" + compact("orders") + b"\2" + partition + b"\0"
    return request(1, 12, 1, int32(-1) + bytes(21) + topics + b"\1\1\0", tags=b"\0")


VALID: dict[str, Talk] = {
    "vendor API": [*OPENING, (CLIENT, request(10_000, 0, 1, b"\xff" * 3000)), (SERVER, response(1, b"\xff" * 3000))],
    "vendor API without client ID": [*OPENING, (CLIENT, request(10_000, 0, 1, b"\xff" * 3000, None))],
    "vendor tag": [(CLIENT, api_versions_with_tag(10_000, b"vendor"))],
    "vendor tag with a low number": [*OPENING, (CLIENT, fetch_with_partition_tag(b"vendor"))],
    "newer version": [
        *OPENING,
        (CLIENT, request(3, 40, 1, b"\xff" * 9, tags=b"\0")),
        (SERVER, response(1, b"\xff" * 9)),
    ],
    "rejected ApiVersions": [(CLIENT, api_versions_request(1, 3)), (SERVER, api_versions_response(1, error=35))],
    "request above the limit": [*OPENING, (CLIENT, int32(200 << 20) + produce_request(1, bytes(99))[4:-50])],
    "GSSAPI token as the first bytes": [
        (CLIENT, framed(bytes.fromhex("6082010006092a864886f7120102020100") + bytes(243))),
        (SERVER, framed(b"")),
        *OPENING,
    ],
    "HTTP server": [OPENING[0], (SERVER, b"HTTP/1.1 400 Bad Request\r\n\r\n")],
    "HTTP client": [(CLIENT, b"GET / HTTP/1.1\r\n\r\n")],
    "TLS server": [OPENING[0], (SERVER, bytes.fromhex("15030300020250"))],
    "HTTP/2 server": [OPENING[0], (SERVER, bytes.fromhex("000006040000000000000500004000"))],
    "Thrift server": [OPENING[0], (SERVER, framed(bytes.fromhex("800100030000000470696e6700000001000000")))],
    "MySQL server": [(SERVER, b"\x4a\0\0\0\x0a8.0.36\0" + bytes(60)), OPENING[0]],
    "binary client": [(CLIENT, b"\xff" * 40)],
}


@pytest.mark.parametrize("name", VALID)
def test_not_a_violation(scratch: Path, name: str) -> None:
    assert faults(retried(VALID[name], SERVER).write(scratch / "valid.pcap")) == []


def test_tag_with_the_value_of_a_later_field_is_one(scratch: Path) -> None:
    """The counterpart of the vendor tag with a low number."""
    (finding,) = faults(retried([(CLIENT, fetch_with_partition_tag(bytes(16)))], SERVER).write(scratch / "tag.pcap"))
    assert "ReplicaDirectoryId" in finding["cause"]


def test_unmatched_response_after_a_late_start(tshark: Tshark, scratch: Path) -> None:
    connection = Connection(Capture())
    for side, payload in [*OPENING, (CLIENT, heartbeat_request(2)), (SERVER, heartbeat_response(1))]:
        connection.send(side, payload)
    dissection = dissect(tshark, connection.capture, scratch, ["-2"])
    assert faults(dissection.path) == []
    assert [expert for expert in dissection.kafka_experts if expert.severity == "error"] == []
