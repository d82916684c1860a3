# SPDX-License-Identifier: GPL-2.0-or-later
"""Recovery from a false boundary: bytes that resemble the start of a large response to an uncaptured request."""

from pathlib import Path

import pytest

from tests.common.dissection import dissect
from tests.common.marks import PASSES
from tests.common.messages import heartbeat_request, heartbeat_response, int32
from tests.common.pcap_writer import Capture, Connection
from tests.common.tshark import Tshark

LENGTH, CORRELATION_ID = 2_687_744, 458_752


@PASSES
@pytest.mark.parametrize("size", [3_000, 10_000, 40_000])
@pytest.mark.parametrize("segment", [1448, 65_000])
def test_next_response_is_not_delayed(
    tshark: Tshark, scratch: Path, segment: int, size: int, passes: tuple[str, ...]
) -> None:
    """The real response arrives in small segments, and no data follows it."""
    pcap = Capture()
    connection = Connection(pcap)
    connection.skip("client", 1000)
    connection.skip("server", 1000)
    connection.response(int32(LENGTH) + int32(CORRELATION_ID) + bytes(3) + int32(1) + b"\0\4rk-t" + int32(1))
    connection.response(bytes(size), segment)
    connection.request(heartbeat_request(7))
    *_, last = connection.response(heartbeat_response(7), 4)
    dissection = dissect(tshark, pcap, scratch, passes)
    assert [(pdu.api_key, pdu.correlation_id) for pdu in dissection.pdus] == [(12, 7), (12, 7)]
    assert dissection.pdus[1].frame == last
    assert dissection.malformed == []
