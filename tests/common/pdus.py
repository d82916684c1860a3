# SPDX-License-Identifier: GPL-2.0-or-later
"""Accessors for the Kafka PDUs in tshark's output."""

from collections import defaultdict
from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from decimal import Decimal

from tests.common.splitter import REQUEST, RESPONSE
from tests.common.tshark import REPO, Item, Packet
from tools.schema.resolve import resolve

# The protocols that tests request in PDML output (-J).
PROTOCOLS = "frame kafka _ws.malformed _ws.short"
# Filter names of the headings, i.e. the subtree items that represent structures.
STRUCT_FIELDS = resolve(REPO / "schema", REPO / "plugin" / "wire" / "schema" / "meaning.h").headings


@dataclass(slots=True)
class DissectedPdu:
    """One "kafka" protocol item."""

    frame: int
    time_ns: int
    item: Item

    def value(self, name: str) -> str | None:
        """Returns the value of a header field, i.e. a direct child of the protocol item, or None."""
        return next((child.show for child in self.item.children if child.name == name), None)

    def number(self, name: str) -> int | None:
        value = self.value(name)
        return None if value is None else int(value, 0)

    @property
    def is_message(self) -> bool:
        """False for continuation data and for data without a valid length prefix."""
        return self.length is not None and not self.item.first("kafka.continuation")

    @property
    def is_assumed(self) -> bool:
        """Whether this is an unmatched response whose API and version were inferred from its contents."""
        return self.value("kafka.response.assumed") is not None

    @property
    def direction(self) -> str | None:
        if self.value("kafka.request_key") is not None:
            return REQUEST
        return RESPONSE if self.value("kafka.correlation_id") is not None else None

    @property
    def length(self) -> int | None:
        return self.number("kafka.len")

    @property
    def api_key(self) -> int | None:
        return self.number("kafka.api_key")

    @property
    def api_version(self) -> int | None:
        return self.number("kafka.api_version" if self.direction == REQUEST else "kafka.response.version")

    @property
    def correlation_id(self) -> int | None:
        return self.number("kafka.correlation_id")

    @property
    def text(self) -> str:
        return self.item.showname

    def elapsed_ns(self) -> int | None:
        value = self.value("kafka.time")
        return None if value is None else int(Decimal(value) * 10**9)


def pdus(packet: Packet) -> list[DissectedPdu]:
    """Returns a packet's top-level PDUs in tree order, excluding those nested in an Envelope."""
    frame = next(proto for proto in packet.protos if proto.name == "frame")
    epoch = frame.first("frame.time_epoch")
    time_ns = int(Decimal(epoch.show) * 10**9) if epoch and "T" not in epoch.show else 0
    return [DissectedPdu(packet.number, time_ns, proto) for proto in packet.protos if proto.name == "kafka"]


def by_frame(packets: Iterable[Packet]) -> dict[int, list[DissectedPdu]]:
    found: dict[int, list[DissectedPdu]] = defaultdict(list)
    for packet in packets:
        found[packet.number] += pdus(packet)
    return found


def labels(item: Item, depth: int = 0) -> Iterator[tuple[int, str, str, str, int, int]]:
    """Flattens a tree, including expert infos, to (depth, filter, value, text, position, size) rows."""
    yield depth, item.name, item.show, item.showname, item.pos, item.size
    for child in item.children:
        yield from labels(child, depth + 1)
