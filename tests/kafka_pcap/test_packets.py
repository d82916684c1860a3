# SPDX-License-Identifier: GPL-2.0-or-later
"""The packet parser is strict for redact, but must not make record lose packets."""

from struct import pack

import pytest

from kafka_pcap.packets import SYN, Headers, describe
from tests.stream.transport.packets import ip4

RAW_IP = 101
CLIENT, BROKER = bytes((10, 0, 0, 1)), bytes((10, 0, 0, 2))
PACKET = ip4(CLIENT, BROKER, 6, pack("!HHIIBBH4x", 1001, 9092, 1000, 0, 0x50, SYN, 512) + b"data")
SUSPICIOUS = {
    "first fragment": PACKET[:6] + b"\x20" + PACKET[7:],
    "reserved TCP bit": PACKET[:32] + b"\x52" + PACKET[33:],
    "IP options with a wrong checksum": pack("!BxH", 0x46, len(PACKET) + 4) + PACKET[4:20] + bytes(4) + PACKET[20:],
}


def parse(frame: bytes, is_filtered: bool) -> Headers:
    return Headers(RAW_IP, frame, len(frame), is_filtered)


@pytest.mark.parametrize("frame", SUSPICIOUS.values(), ids=SUSPICIOUS)
def test_suspicious_segments_are_accepted_only_after_a_capture_filter(frame: bytes) -> None:
    assert parse(frame, is_filtered=False).segment is None
    assert parse(frame, is_filtered=True).segment.payload == b"data"


@pytest.mark.parametrize("is_filtered", [False, True])
@pytest.mark.parametrize(("size", "flags"), [(28, 0), (34, SYN), (44, SYN)])
def test_quoted_segment_is_not_part_of_a_stream(size: int, flags: int, is_filtered: bool) -> None:
    headers = parse(ip4(BROKER, CLIENT, 1, pack("!BB6x", 3, 1) + PACKET[:size]), is_filtered)
    assert headers.segment is None
    assert (describe(headers.quoted.destination), headers.quoted.flags) == ("10.0.0.2:9092", flags)
    assert b"data" not in headers.clean
