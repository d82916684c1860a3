# SPDX-License-Identifier: GPL-2.0-or-later
"""Scenarios for deriving incomplete captures from complete ones."""

from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass

from tests.stream.recovery.partial_captures import (
    Copy,
    Source,
    starting_at_packets,
    starting_inside_packets,
    with_loss,
    with_snaplen,
)

ETHERNET_MSS = 1448
LOSS_RATE = 0.02
SNAPLEN = 160


def _lossy_copies(source: Source, count: int, window: int, seed: int) -> Iterator[Copy]:
    """Yields enough copies to match the packet count of the other scenarios, and at least three."""
    for number in range(max(count * window // len(source.packets), 3)):
        yield with_loss(source, LOSS_RATE, seed + number)


def _truncated_copies(source: Source, _count: int, _window: int, _seed: int) -> Iterator[Copy]:
    yield with_snaplen(source, SNAPLEN)


@dataclass(frozen=True)
class Scenario:
    title: str
    make: Callable[[Source, int, int, int], Iterable[Copy]]
    segment: int | None  # maximum segment size, or None to keep the original segments
    contiguous: bool  # no gaps after the first captured byte

    def copies(self, source: Source, count: int, window: int, seed: int) -> Iterable[Copy]:
        """Returns up to `count` copies of up to `window` packets, or full-length copies for loss and truncation."""
        return self.make(source, count, window, seed)


SCENARIOS = {
    "packets": Scenario("starts at a packet", starting_at_packets, None, True),
    "packets-1448": Scenario("starts at a packet, 1448-byte segments", starting_at_packets, ETHERNET_MSS, True),
    "bytes": Scenario("starts inside a packet", starting_inside_packets, None, True),
    "bytes-1448": Scenario("starts inside a packet, 1448-byte segments", starting_inside_packets, ETHERNET_MSS, True),
    "loss": Scenario("2% packet loss", _lossy_copies, None, False),
    "loss-1448": Scenario("2% packet loss, 1448-byte segments", _lossy_copies, ETHERNET_MSS, False),
    "snaplen": Scenario("160-byte snapshot length", _truncated_copies, None, False),
}
