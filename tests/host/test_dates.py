# SPDX-License-Identifier: GPL-2.0-or-later
"""The plugin formats the dates that Wireshark cannot format on every system."""

from tests.common.manifest import capture
from tests.common.tshark import Tshark


def test_largest_timestamp(tshark: Tshark) -> None:
    text = tshark.read(capture("java-4.4-streams-classic").path, ["-O", "kafka", "-Y", "kafka.timestamp"]).text
    assert "Timestamp: +292278994-08-17T07:12:55.807Z" in text
