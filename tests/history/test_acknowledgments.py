# SPDX-License-Identifier: GPL-2.0-or-later
"""Info names the offsets that a share consumer does not accept."""

from pathlib import Path

import pytest

from tests.common.cases import case
from tests.common.messages import compact, compact_array, int8, int32, int64, request
from tests.common.pcap_writer import Capture, Connection
from tests.common.tshark import Tshark

SHARE_ACKNOWLEDGE = 79
ACCEPT, RELEASE, REJECT = 1, 2, 3


def test_real_consumer(tshark: Tshark) -> None:
    infos = [info for *_, info in tshark.columns(case("share-group-one-record-again")) if "releases" in info]
    assert [info.split("jobs ")[-1] for info in infos] == ["[0 (releases 3, rejects 6)]", *["[0 (releases 3)]"] * 4]


@pytest.mark.parametrize(
    ("types", "ending"),
    [
        ([ACCEPT], "[0]"),
        ([RELEASE], "[0 (releases 10\u201314)]"),
        ([RELEASE, RELEASE, -1, REJECT, REJECT], "[0 (releases 10\u201311, rejects 13\u201314)]"),
        ([RELEASE, REJECT] * 50, "), …"),
    ],
)
def test_ranges(tshark: Tshark, scratch: Path, types: list[int], ending: str) -> None:
    batch = int64(10) + int64(14) + compact_array([int8(value) for value in types]) + b"\0"
    topic = b"\7" * 16 + compact_array([int32(0) + compact_array([batch]) + b"\0"]) + b"\0"
    body = compact("g") + compact("m") + int32(1) + compact_array([topic]) + b"\0"
    pcap = Capture()
    Connection(pcap).open().request(request(SHARE_ACKNOWLEDGE, 1, 1, body, tags=b"\0"))
    assert tshark.columns(pcap.write(scratch / "acknowledge.pcap"))[-1][2].endswith(ending)
