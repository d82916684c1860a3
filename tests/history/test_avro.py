# SPDX-License-Identifier: GPL-2.0-or-later
"""Avro's unions and its own framings: single-object encoding and containers."""

import json
from pathlib import Path

from tests.common.record_capture import RecordCapture
from tests.common.records import Batch, Record
from tests.common.tables import pick, table
from tests.common.tshark import Tshark, scratch_dir


def record(name: str, **fields: object) -> dict:
    return {"type": "record", "name": name, "fields": [{"name": key, "type": kind} for key, kind in fields.items()]}


def folder(files: dict[str, object]) -> list[str]:
    root = scratch_dir()
    for name, content in files.items():
        (root / name).write_text(json.dumps(content))
    return ["-o", f"kafka.schema_path:{root}"]


def produce(*values: bytes) -> Path:
    capture = RecordCapture()
    capture.produce(9, bytes(Batch([Record(i, None, value) for i, value in enumerate(values)])))
    return capture.capture.write(scratch_dir() / "avro.pcap")


def decode(path: Path, options: list[str], *columns: str) -> list[tuple]:
    return [tuple(map(row.get, columns)) for row in table(path, "records,decode=yes", options, check_stderr=False)]


EVENTS = [record("shop.Created", id="int"), record("shop.Deleted", id="int")]
PREFIX = b"\0\0\0\0\1"


def test_union_at_the_root() -> None:
    path, options = produce(PREFIX + b"\0\2", PREFIX + b"\2\2", PREFIX + b"\2\2\2"), folder({"1.avsc": EVENTS})
    types = ["shop.Created", "shop.Deleted", "union"]
    assert decode(path, options, "value_type", "payload")[:2] == [(name, {"id": 1}) for name in types[:2]]
    assert [pick(row, "type", "count") for row in table(path, "schemas", options)] == [(name, 1) for name in types]
    assert "[Type: shop.Deleted]" in Tshark().read(path, [*options, "-V"]).text


def test_definitions_that_select_different_branches() -> None:
    options = folder({"1.avsc": EVENTS, "1.json": {"schema": json.dumps(EVENTS[::-1])}})
    assert "conflicting" in decode(produce(PREFIX + b"\0\2"), options, "decode_note")[0][0]


def test_nested_unions() -> None:
    options = folder({"1.avsc": record("Envelope", event=EVENTS, tag=["int", "string"], note=["null", "int"])})
    path = produce(PREFIX + b"\2\2" + b"\2\2x" + b"\2\4")
    assert decode(path, options, "payload") == [({"event": {"shop.Deleted": {"id": 1}}, "tag": "x", "note": 2},)]
    lines = {line.strip() for line in Tshark().read(path, [*options, "-V"]).text.splitlines()}
    assert lines >= {"event: shop.Deleted", "tag: x (string)", "note: 2"}
    assert Tshark().read(path, [*options, "-Y", 'kafka.decoded == "value.event.shop.Deleted.id=1"']).text
