# SPDX-License-Identifier: GPL-2.0-or-later
"""Whichever packet a capture lacks, the tables warn if and only if it carried data."""

import pytest

from tests.common.coverage import OUT_OF_ORDER, omissions
from tests.common.manifest import capture
from tests.common.tshark import Tshark, scratch_dir
from tests.stream.recovery.partial_captures import Copy, Source, write


@pytest.mark.parametrize("name", ["hard-mss1448", "broker-0.10.2-sasl-v0-scram", "kcat-4.4"])
@pytest.mark.parametrize("has_data", [False, True])
def test_each_packet_lost(tshark: Tshark, name: str, has_data: bool) -> None:
    source = Source(capture(name))
    copies = []
    for connection in source.connections:
        packets = [packet for packet in source.packets if source.stream_of[packet.segment.frame] == connection.stream]
        for lost in packets:
            if bool(lost.size) == has_data:
                copies.append(Copy(source, name, [packet for packet in packets if packet is not lost]))
    path = scratch_dir() / "copies.pcap"
    write(path, copies)
    for options in ((), OUT_OF_ORDER):
        found = omissions(tshark, path, [*source.capture.options, *options])
        if has_data:
            assert found["lost"] == len(copies)
            assert "stalled" not in found
        else:
            assert found == {}
