# SPDX-License-Identifier: GPL-2.0-or-later
"""Intact messages are recovered after garbage and after incorrect length prefixes."""

from pathlib import Path

import pytest

from tests.common.apis import APIS, request_header_version
from tests.common.marks import PASSES
from tests.common.messages import heartbeat_request, heartbeat_response, int16, int32, int64, request, string
from tests.common.pcap_writer import CLIENT, SERVER, Capture, Connection
from tests.common.tshark import Tshark
from tests.stream.recovery.corruption import CorruptCapture, build_corrupt_capture, count_recovered

MIN_RATE = 0.99


@pytest.fixture(scope="module")
def corrupt() -> CorruptCapture:
    return build_corrupt_capture()


@pytest.mark.slow
@PASSES
def test_intact_messages_are_recovered(
    tshark: Tshark, scratch: Path, corrupt: CorruptCapture, passes: tuple[str, ...]
) -> None:
    found = count_recovered(tshark, corrupt, scratch / "corrupt.pcap", passes)
    assert {
        name: f"{seen} of {complete}" for name, (seen, complete) in found.items() if seen < MIN_RATE * complete
    } == {}


@PASSES
def test_sasl_handshake_in_garbage_is_ignored(tshark: Tshark, scratch: Path, passes: tuple[str, ...]) -> None:
    """Raw SASL tokens may have any length, so garbage that resembles a handshake must not enable token framing."""
    handshake = int16(17) + int16(0) + int32(7) + string("") + string("")
    # This resembles the start of a large Fetch response.
    records = int32(1) + string("t") + int32(1) + int32(0) + int16(0) + int64(0) + int32(999_000)
    capture = Capture()
    connection = Connection(capture).open()
    for number in range(1, 21):
        connection.request(heartbeat_request(number))
        connection.response(heartbeat_response(number))
        if number == 5:
            connection.send(CLIENT, bytes([255] * 9) + int32(len(handshake)) + handshake)
            connection.send(SERVER, int32(1_000_000) + int32(99) + records + bytes(60))
    path = capture.write(scratch / "handshake.pcap")
    found = tshark.fields(path, ["kafka.correlation_id"], [*passes, "-Y", "kafka && tcp.srcport == 9092"])
    assert {int(value) for row in found for value in row["kafka.correlation_id"]} >= set(range(1, 21))


@PASSES
def test_wrong_length_with_future_version(tshark: Tshark, scratch: Path, passes: tuple[str, ...]) -> None:
    """No schema can confirm the length of an unknown version, so it must not consume the start of the next message."""
    capture = Capture()
    expected = set()
    for key, api in APIS.items():
        connection = Connection(capture, client_port=40000 + key).open()
        connection.request(heartbeat_request(1))
        connection.response(heartbeat_response(1))
        tags = b"\0" if request_header_version(key, api.highest + 1) == 2 else b""
        sent = request(key, api.highest + 1, 2, bytes(range(1, 41)), tags=tags)
        connection.request(int32(len(sent) - 4 + 7) + sent[4:])
        expected.add(str(connection.request(heartbeat_request(3))[-1]))
        connection.response(heartbeat_response(3))
    rows = tshark.fields(
        capture.write(scratch / "later.pcap"), ["frame.number"], [*passes, "-Y", "kafka.correlation_id == 3"]
    )
    assert expected - {row["frame.number"][0] for row in rows} == set()
