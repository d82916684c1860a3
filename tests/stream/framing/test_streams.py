# SPDX-License-Identifier: GPL-2.0-or-later
"""Sequence number discontinuities, and input that could cause repeated TCP reassembly."""

from pathlib import Path

import pytest

from tests.common.dissection import dissect
from tests.common.marks import PASSES
from tests.common.messages import (
    heartbeat_request,
    heartbeat_response,
    int16,
    int32,
    metadata_request,
    metadata_response,
    string,
)
from tests.common.pcap_writer import CLIENT, SERVER, Capture, Connection
from tests.common.tshark import Tshark

RELATIVE = pytest.mark.parametrize("relative", ["TRUE", "FALSE"])


def exchange(connection: Connection) -> None:
    for i in (1, 2):
        connection.request(heartbeat_request(i))
        connection.response(heartbeat_response(i))
    connection.request(metadata_request(3, ["a"]))
    connection.response(metadata_response(3, ["a"]))


@PASSES
@RELATIVE
@pytest.mark.parametrize("opened", [True, False], ids=["from the start", "from the middle"])
def test_port_reuse(tshark: Tshark, scratch: Path, opened: bool, relative: str, passes: tuple[str, ...]) -> None:
    """The second SYN is missing, so Wireshark continues the old conversation with new sequence numbers."""
    capture = Capture()
    first = Connection(capture)
    if opened:
        first.open()
    else:
        first.skip(CLIENT, 50000)
        first.skip(SERVER, 60000)
    exchange(first)
    second = Connection(capture, first_seq={CLIENT: 500000, SERVER: 900000})
    second.complete_handshake()
    exchange(second)
    dissection = dissect(tshark, capture, scratch, [*passes, "-o", f"tcp.relative_sequence_numbers:{relative}"])
    assert [pdu.correlation_id for pdu in dissection.pdus] == [1, 1, 2, 2, 3, 3] * 2
    assert dissection.malformed == []


@pytest.mark.slow
def test_oversized_header(tshark: Tshark, scratch: Path) -> None:
    """A huge tagged field in the header must not trigger reassembly for every segment.

    That would take quadratic time: about two minutes for this capture, against a timeout of one minute.
    """
    capture = Capture()
    connection = Connection(capture)
    connection.skip(CLIENT, 5000)
    connection.request(int32(10) + int16(18) + int16(0) + int32(1) + string(""))
    header = int16(18) + int16(3) + int32(2) + string("cl") + b"\x01\x05\x80\x80\x80\x20"
    connection.request(int32(70_000_000) + header + bytes(15_000_000))
    (last,) = connection.request(metadata_request(3, ["a"]))
    path = capture.write(scratch / "endless.pcap")
    assert tshark.fields(path, ["frame.number"], ["-Y", f"frame.number == {last}"], timeout=60)
