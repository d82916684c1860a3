# SPDX-License-Identifier: GPL-2.0-or-later
"""Cached results of running the reference splitter and tshark on a sample capture."""

from functools import cached_property

from tests.common.manifest import SampleCapture
from tests.common.pdus import PROTOCOLS, DissectedPdu, by_frame
from tests.common.splitter import Pdu, split
from tests.common.tshark import Item, Packet, Tshark


def is_masked(item: Item) -> bool:
    return item.show == "********" or item.showname.endswith("masked)")


class View:
    def __init__(self, capture: SampleCapture, tshark: Tshark) -> None:
        self.capture, self.tshark = capture, tshark
        self.options = list(capture.options)

    @cached_property
    def expected(self) -> list[Pdu]:
        return split(self.capture.path, self.capture.ports)

    def packets(self, *passes: str) -> list[Packet]:
        """Returns the packets that contain Kafka or are malformed."""
        options = [*self.options, *passes, "-Y", "kafka or _ws.malformed", "-J", PROTOCOLS]
        return list(self.tshark.pdml(self.capture.path, options, timeout=300))

    @cached_property
    def one_pass(self) -> list[Packet]:
        return self.packets()

    @cached_property
    def two_pass(self) -> list[Packet]:
        return self.packets("-2")

    @cached_property
    def shown(self) -> dict[int, list[DissectedPdu]]:
        return by_frame(self.one_pass)

    @cached_property
    def shown_with_passwords(self) -> dict[int, list[DissectedPdu]]:
        if not any(is_masked(item) for found in self.shown.values() for shown in found for item in shown.item.walk()):
            return self.shown
        return by_frame(self.packets("-o", "kafka.show_passwords:TRUE"))

    @cached_property
    def shown_two_pass(self) -> dict[int, list[DissectedPdu]]:
        return by_frame(self.two_pass)

    @cached_property
    def columns(self) -> list[tuple[int, str, str]]:
        return self.tshark.columns(self.capture.path, [*self.options, "-Y", "kafka"])
