# SPDX-License-Identifier: GPL-2.0-or-later
"""Messages that end in a tiny segment, as when a broker sends the tagged fields after the records separately.

If such a tail starts the capture or follows a gap, TCP reassembles it with the first segment of the next message.
"""

from pathlib import Path

import pytest

from tests.common.marks import PASSES, sweeps
from tests.common.messages import int32, int64, metadata_request, metadata_response, produce_request
from tests.common.pcap_writer import CLIENT, SERVER, Capture, Connection
from tests.common.tshark import Tshark

MAX_SEGMENT_SIZE = 60_000
EXCHANGES = 8
HEAD_SIZE = 75
TAILS = [bytes(1), bytes(2), bytes(3), bytes(7), b"\0\0\1", b"\7\0\0", b"abc"]


def legacy_record(size: int) -> bytes:
    """Builds a magic 0 record with a value of `size` bytes."""
    body = int32(0) + b"\0\0" + int32(-1) + int32(size) + size * b"v"
    return int64(0) + int32(len(body)) + body


def send(connection: Connection, side: str, message: bytes, tail: int) -> None:
    """Sends the head, bulk and tail of a message in separate segments, as brokers do."""
    end = len(message) - tail
    connection.send(side, message[:HEAD_SIZE])
    for start in range(HEAD_SIZE, end, MAX_SEGMENT_SIZE):
        connection.send(side, message[start : min(start + MAX_SEGMENT_SIZE, end)])
    connection.send(side, message[end:])


def correlation_ids(tshark: Tshark, path: Path, passes: tuple[str, ...], side: str) -> dict[int, list[int]]:
    """Maps each client port to the correlation IDs of the messages sent by `side`."""
    port = "tcp.dstport" if side == SERVER else "tcp.srcport"
    rows = tshark.fields(path, [port, "kafka.correlation_id"], [*passes, "-Y", f"kafka && {port} >= 50000"])
    found: dict[int, list[int]] = {}
    for row in rows:
        found.setdefault(int(row[port][0]), []).extend(map(int, row["kafka.correlation_id"]))
    return found


@PASSES
@pytest.mark.parametrize("topics", sweeps([30, 300, 5000], quick=2), ids=["short", "long", "many-segments"])
def test_responses(tshark: Tshark, scratch: Path, passes: tuple[str, ...], topics: int) -> None:
    capture = Capture()
    for port, tail in enumerate(TAILS, 50000):
        connection = Connection(capture, client_port=port)
        connection.send(SERVER, tail)
        for number in range(1, EXCHANGES + 1):
            connection.request(metadata_request(number, []))
            response = metadata_response(number, [f"topic-{i}" for i in range(topics)])
            send(connection, SERVER, response, len(tail))
    found = correlation_ids(tshark, capture.write(scratch / "tails.pcap"), passes, SERVER)
    assert found == {port: list(range(1, EXCHANGES + 1)) for port, _ in enumerate(TAILS, 50000)}


@PASSES
@pytest.mark.parametrize("size", sweeps([1_000, 30_000, 300_000], quick=2))
def test_requests(tshark: Tshark, scratch: Path, passes: tuple[str, ...], size: int) -> None:
    capture = Capture()
    for port, tail in enumerate(TAILS, 50000):
        connection = Connection(capture, client_port=port)
        connection.send(CLIENT, tail)
        for number in range(1, EXCHANGES + 1):
            send(connection, CLIENT, produce_request(number, legacy_record(size)), len(tail))
    found = correlation_ids(tshark, capture.write(scratch / "tails.pcap"), passes, CLIENT)
    assert found == {port: list(range(1, EXCHANGES + 1)) for port, _ in enumerate(TAILS, 50000)}
