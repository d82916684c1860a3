# SPDX-License-Identifier: GPL-2.0-or-later
"""The same order in Avro, Protobuf and JSON, and helpers for reading captures of such values."""

import json
from functools import cache
from pathlib import Path

from tests.common.internal_topics import batch, fetch_capture
from tests.common.messages import int32
from tests.common.records import varint, varint_bytes
from tests.common.tshark import Tshark, scratch_dir

ITEM = {"type": "record", "name": "Item", "fields": [{"name": "sku", "type": "string"}]}
AVRO_SCHEMA = {
    "type": "record",
    "name": "shop.Order",
    "fields": [{"name": "amount", "type": "long"}, {"name": "items", "type": {"type": "array", "items": ITEM}}],
}
PROTOBUF_SCHEMA = """
    syntax = "proto3";
    package shop;
    message Order { int64 amount = 1; repeated Item items = 2; }
    message Item { string sku = 1; }
"""


def framed(schema_id: int, body: bytes) -> bytes:
    return b"\0" + int32(schema_id) + body


AVRO = framed(1, varint(150) + varint(2) + varint_bytes(b"A1") + varint_bytes(b"B2") + b"\0")
PROTOBUF = framed(2, b"\0\x08\x96\x01\x12\x04\x0a\x02A1\x12\x04\x0a\x02B2")
JSON = b'{"amount":150,"items":[{"sku":"A1"},{"sku":"B2"}]}'


@cache
def schemas() -> tuple[str, str]:
    """Returns the options that supply the schemas."""
    folder = scratch_dir()
    (folder / "1.avsc").write_text(json.dumps(AVRO_SCHEMA))
    (folder / "2.proto").write_text(PROTOBUF_SCHEMA)
    return "-o", f"kafka.schema_path:{folder}"


def write(record_set: bytes) -> Path:
    return fetch_capture([("orders", record_set)]).write(scratch_dir() / "orders.pcap")


def capture(*payloads: bytes) -> Path:
    return write(batch([(None, payload) for payload in payloads]))


def values(path: Path, field: str, *options: str) -> list[str]:
    return [value for row in Tshark().fields(path, [field], [*schemas(), *options]) for value in row[field]]


def output(path: Path, *options: str) -> str:
    return Tshark().read(path, [*schemas(), *options]).text


def matches(path: Path, display_filter: str, *options: str) -> bool:
    return output(path, *options, "-Y", display_filter) != ""
