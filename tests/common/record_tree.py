# SPDX-License-Identifier: GPL-2.0-or-later
"""Extracts batches, records and legacy records from tshark's tree as rows in the record corpus format."""

import re
from collections.abc import Iterator
from dataclasses import dataclass
from datetime import UTC, datetime
from typing import Any

from tests.common.pdus import DissectedPdu, pdus
from tests.common.splitter import RESPONSE
from tests.common.tshark import Expert, Item, Packet, experts

Row = dict[str, Any]

CODECS = ("none", "gzip", "snappy", "lz4", "zstd")
CRC_STATUS = {"0": "bad", "1": "good", "2": "unverified"}
MONTHS = ("Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec")
TIME = re.compile(r"(\w{3}) +(\d+), (-?\d+) (\d+):(\d+):(\d+)\.(\d+) UTC")
ISO_TIME = re.compile(r"([+-]?\d+)-(\d+)-(\d+)T(\d+):(\d+):(\d+)(?:\.(\d+))?Z")


def child(item: Item, name: str) -> Item | None:
    return next((node for node in item.children if node.name == name), None)


def show(item: Item, name: str) -> str:
    found = child(item, name)
    assert found is not None, f"no {name} below {item.show!r}"
    return found.show


def number(item: Item, name: str) -> int:
    return int(show(item, name), 0)


def crc_status(item: Item, name: str) -> str:
    """Returns the checksum status, whether its field is a sibling or a child of the checksum."""
    found = item.first(name)
    assert found is not None, f"no {name} below {item.show!r}"
    return CRC_STATUS.get(found.show, found.show.lower())


def milliseconds(item: Item) -> int:
    """Parses a timestamp label into milliseconds since the epoch, or -1 for no timestamp."""
    if item.showname.endswith("-1 (none)"):
        return -1
    if match := TIME.search(item.showname):
        month, day, year, hour, minute, second, fraction = match.groups()
        month_number = MONTHS.index(month) + 1
    elif match := ISO_TIME.search(item.showname):
        year, month, day, hour, minute, second, fraction = match.groups("0")
        month_number = int(month)
    else:
        raise AssertionError(f"not a timestamp: {item.showname}")
    # datetime stops at year 9999, so use the 400-year cycle of the Gregorian calendar.
    cycles, rest = divmod(int(year) - 1970, 400)
    base = datetime(1970 + rest, month_number, int(day), int(hour), int(minute), int(second), tzinfo=UTC)
    seconds = int(base.timestamp()) + cycles * 146_097 * 86_400
    return seconds * 1000 + int(fraction[:3])


def payload(parent: Item, name: str) -> bytes | None:
    """Returns a key or value (None if null), checking that its item covers exactly the bytes after the length."""
    index = next(index for index, node in enumerate(parent.children) if node.name == name)
    item, length = parent.children[index], parent.children[index - 1]
    assert length.name == "kafka.bytes_length" and length.pos + length.size == item.pos
    text = parent.children[index + 1]
    if text.name == f"{name}.text" and child(text, "kafka.null") is not None:
        assert (text.show, item.show, item.size, length.show) == ("[ Null ]", "", 0, "-1")
        return None
    shown = bytes.fromhex(item.show.replace(":", ""))
    assert bytes.fromhex(item.value) == shown
    assert length.show == str(len(shown))
    return shown


def offset(item: Item) -> int:
    """Returns an entry's log offset if known, otherwise the offset that the producer sent."""
    return number(item, "kafka.sent_offset" if child(item, "kafka.offset") is None else "kafka.offset")


def record_offset(record: Item, base: int = 0) -> int:
    """Returns a record's log offset if known, otherwise `base` plus its offset delta."""
    found = child(record, "kafka.offset")
    return base + number(record, "kafka.record_offset_delta") if found is None else int(found.show)


def headers(record: Item) -> list[tuple[bytes, bytes | None]]:
    header_count = child(record, "kafka.record_header_count")
    assert header_count is not None
    found = []
    for header in header_count.children:
        key, value = child(header, "kafka.header_key"), child(header, "kafka.header_value")
        assert key is not None and value is not None
        assert bytes.fromhex(key.value) == key.show.encode()
        found.append((key.show.encode(), payload(header, "kafka.header_value")))
    assert int(header_count.show) == len(found)
    return found


def is_batch(item: Item) -> bool:
    return item.text.startswith("Record batch")


def is_record(item: Item) -> bool:
    return item.text.startswith("Record:")


def is_legacy_record(item: Item) -> bool:
    kinds = ("", "kafka.record", "kafka.sent_record", "kafka.compressed_message")
    return item.name in kinds and item.text.startswith("Message")


def batch_row(batch: Item) -> Row:
    """Returns all fields of a batch header."""
    item = child(batch, "kafka.batch_header")
    if item is None or child(item, "kafka.batch_attributes") is None:
        return {"what": "malformed batch"}
    assert (item.pos, item.size) == (batch.pos, 61)
    attributes = number(item, "kafka.batch_attributes")
    bits = child(item, "kafka.batch_attributes")
    assert bits is not None
    assert number(bits, "kafka.batch_codec") == attributes & 7
    row: Row = {
        "what": "batch",
        "size": number(item, "kafka.message_size") + 12,
        "magic": number(item, "kafka.message_magic"),
        "crc": number(item, "kafka.batch_crc"),
        "crc_status": crc_status(item, "kafka.batch_crc.status"),
        "codec": CODECS[attributes & 7] if attributes & 7 < len(CODECS) else "unknown",
        "last_offset": offset(item) + number(item, "kafka.batch_last_offset_delta"),
        "base_offset": offset(item),
        "count": number(item, "kafka.batch_size"),
        "leader_epoch": number(item, "kafka.leader_epoch"),
        "producer_id": number(item, "kafka.producer_id"),
        "producer_epoch": number(item, "kafka.producer_epoch"),
        "base_sequence": number(item, "kafka.batch_base_sequence"),
        "last_offset_delta": number(item, "kafka.batch_last_offset_delta"),
    }
    last_sequence = child(item, "kafka.batch_last_sequence")
    row["last_sequence"] = -1 if last_sequence is None else int(last_sequence.show)
    for name, bit in (
        ("timestamp_type", 0x08),
        ("transactional", 0x10),
        ("control_batch", 0x20),
        ("delete_horizon", 0x40),
    ):
        assert number(bits, f"kafka.batch_{name}") == bool(attributes & bit), name
    first, last = child(item, "kafka.batch_first_timestamp"), child(item, "kafka.batch_last_timestamp")
    assert first is not None and last is not None
    row["first_timestamp"], row["max_timestamp"] = milliseconds(first), milliseconds(last)
    assert first.showname.endswith("(delete horizon)") == bool(attributes & 0x40)
    row["log_append_time"] = bool(attributes & 0x08)
    row["transactional"] = bool(attributes & 0x10)
    row["control"] = bool(attributes & 0x20)
    row["delete_horizon"] = row["first_timestamp"] if attributes & 0x40 else None
    for name in ("compressed_size", "uncompressed_size"):
        found = child(batch, f"kafka.{name}")
        row[name] = None if found is None else int(found.show)
    return row


def record_row(item: Item, base: int) -> Row:
    time = child(item, "kafka.message_timestamp")
    sequence = child(item, "kafka.record_sequence")
    key, value = child(item, "kafka.message_key"), child(item, "kafka.message_value")
    header_count = child(item, "kafka.record_header_count")
    if time is None or key is None or value is None or header_count is None:
        return {"what": "malformed record"}
    if item.first("kafka.bad_record_length") is not None or int(header_count.show) != len(header_count.children):
        return {"what": "malformed record"}
    return {
        "what": "record",
        "offset": record_offset(item, base),
        "timestamp": milliseconds(time),
        "sequence": -1 if sequence is None else int(sequence.show),
        "key": payload(item, key.name),
        "value": payload(item, value.name),
        "headers": headers(item),
    }


def legacy_record_row(item: Item) -> Row:
    """Returns the fields of a legacy record (magic 0 or 1). A wrapper has inner records instead of a value."""
    if child(item, "kafka.message_key") is None:
        status = item.first("kafka.message_crc.status")
        return {"what": "malformed message", "crc_status": CRC_STATUS[status.show] if status else None}
    attributes = number(item, "kafka.message_attributes")
    time = child(item, "kafka.message_timestamp")
    key, value = child(item, "kafka.message_key"), child(item, "kafka.message_value")
    assert key is not None
    row: Row = {
        "what": "message" if attributes & 7 == 0 else "wrapper",
        "offset": offset(item),
        "size": number(item, "kafka.message_size") + 12,
        "magic": number(item, "kafka.message_magic"),
        "crc": number(item, "kafka.message_crc"),
        "crc_status": crc_status(item, "kafka.message_crc.status"),
        "codec": CODECS[attributes & 7] if attributes & 7 < len(CODECS) else "unknown",
        "log_append_time": bool(attributes & 0x08),
        "timestamp": -1 if time is None else milliseconds(time),
        "key": payload(item, key.name),
    }
    assert (time is None) == (row["magic"] == 0)
    if value is not None:
        row["value"] = payload(item, value.name)
    return row


def flattened_children(parent: Item) -> Iterator[Item]:
    """Yields an item's children, undoing the grouping by thousands that long lists get on Wireshark up to 4.0."""
    for node in parent.children:
        yield from node.children if node.name == "kafka.more_records" else [node]


def rows(records: Item) -> Iterator[tuple[Row, Item]]:
    """
    Yields (row, item) for each batch, record and legacy record under a "kafka.records" item, in tree order.

    An incompletely decoded item yields a stub row whose "what" starts with "malformed".
    """
    start = records.pos + records.size
    size = child(records, "kafka.records_size")
    if size is not None:
        start = size.pos + size.size
    for item in flattened_children(records):
        if is_batch(item):
            batch = batch_row(item)
            yield batch | {"position": item.pos - start}, item
            for node in flattened_children(item):
                if is_record(node):
                    yield record_row(node, batch.get("base_offset", 0)), node
        elif is_legacy_record(item):
            yield legacy_record_row(item) | {"position": item.pos - start}, item
            for node in flattened_children(item):
                if is_legacy_record(node):
                    row = legacy_record_row(node)
                    yield row | {"what": row["what"] if "malformed" in row["what"] else "inner"}, node
        elif item.name == "kafka.truncated_content":
            yield {"what": "partial", "size": len(bytes.fromhex(item.show.replace(":", "")))}, item


@dataclass(slots=True)
class Message:
    """A PDU that carries record sets."""

    pdu: DissectedPdu
    packet: Packet

    @property
    def sets(self) -> list[Item]:
        return self.pdu.item.all("kafka.records")

    @property
    def experts(self) -> list[Expert]:
        """The expert infos of this PDU, excluding other PDUs in the packet."""
        return experts(Packet(self.packet.number, [self.pdu.item]))

    @property
    def names(self) -> set[str]:
        return {expert.name for expert in self.experts}


def messages(packets: Iterator[Packet]) -> dict[int, Message]:
    """Indexes responses and record-carrying requests by correlation ID."""
    found: dict[int, Message] = {}
    for packet in packets:
        assert not packet.malformed, packet.number
        for shown in pdus(packet):
            if not shown.is_message or shown.correlation_id is None:
                continue
            if shown.direction == RESPONSE or shown.item.first("kafka.records") is not None:
                found[shown.correlation_id] = Message(shown, packet)
    return found
