# SPDX-License-Identifier: GPL-2.0-or-later
"""Avro's unions and its own framings: single-object encoding and containers."""

import gzip
import json
import struct
import zlib
from pathlib import Path

import pytest

from tests.common.record_capture import RecordCapture
from tests.common.records import Batch, Record, varint, varint_bytes
from tests.common.tables import pick, table
from tests.common.tshark import Tshark, scratch_dir
from tests.common.work_counters import count_work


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


# Written by fastavro; see tests/wire/avro/regenerate.py.
ORACLE = json.loads(gzip.decompress(Path(__file__).with_name("avro-framings.json.gz").read_bytes()))
(READING, UNION), (FINGERPRINT, UNION_FINGERPRINT) = ORACLE["schemas"], ORACLE["fingerprints"]
READINGS = ORACLE["readings"]
CONTAINERS = {codec: bytes.fromhex(data) for codec, data in ORACLE["containers"].items()}
BODY = varint_bytes(b"s-0") + struct.pack("<d", 20.5)
SINGLE = b"\xc3\1" + bytes.fromhex(FINGERPRINT) + BODY
RULE = ["-o", 'uat:kafka_payload_rules:"*","value","avro","reading.avsc",""']
SYNC = bytes(range(16))


def container(schema: object, *blocks: tuple[int, bytes], codec: bytes = b"null") -> bytes:
    metadata = map(varint_bytes, [b"avro.schema", json.dumps(schema).encode(), b"avro.codec", codec])
    header = b"Obj\1\4" + b"".join(metadata) + b"\0" + SYNC
    return header + b"".join(varint(count) + varint_bytes(data) + SYNC for count, data in blocks)


@pytest.mark.parametrize(
    ("files", "rules"),
    [
        ({"reading.avsc": READING}, []),
        ({"reading.avsc": READING}, RULE),
        ({"7.avsc": READING, "8.avsc": READING | {"doc": "same form"}, "9.avsc": "Undefined"}, []),
        ({"all.json": [{"id": 1, "subject": "s", "version": 1, "schema": json.dumps(READING)}]}, []),
    ],
)
def test_single_object(files: dict, rules: list[str]) -> None:
    columns = "payload", "value_type", "value_schema_guid", "decode_note", "decode_error"
    rows = decode(produce(SINGLE), [*folder(files), *rules], *columns)
    assert rows == [(READINGS[0], "plant.Reading", FINGERPRINT, None, None)]


def test_fingerprints() -> None:
    path = produce(SINGLE, b"\xc3\1" + bytes.fromhex(UNION_FINGERPRINT) + b"\0", b"\xc3\1" + bytes(8), SINGLE[:-1])
    options = folder({"reading.avsc": READING, "union.avsc": UNION})
    assert {pick(row, "framing", "schema_guid", "problem") for row in table(path, "schemas", options)} == {
        ("avro-single-object", guid, problem)
        for guid, problem in [
            (FINGERPRINT, None),
            (UNION_FINGERPRINT, None),
            ("00" * 8, "unknown_id"),
            (FINGERPRINT, "mismatch"),
        ]
    }
    assert f"Schema Fingerprint: {FINGERPRINT}\n" in Tshark().read(path, [*options, "-V"]).text


def test_schemas_are_fingerprinted_once() -> None:
    options = [*folder({f"{i}.avsc": record(f"R{i}", a="Undefined") for i in range(50)}), "-Y", "kafka.schema_id"]
    one, many = (count_work(produce(*[SINGLE] * count), *options)["payload_units"] for count in (1, 101))
    assert many - one < 500


@pytest.mark.parametrize("rules", [[], RULE])
def test_containers(rules: list[str]) -> None:
    path = produce(*CONTAINERS.values(), container(READING), container(EVENTS, (1, b"\2\2")))
    options = [*folder({"reading.avsc": READING}), *rules]
    *rows, unsupported, empty, union = decode(path, options, "payload", "value_type", "decode_error")
    assert rows == [(READINGS, "plant.Reading", None)] * 4
    assert "codec of the Avro container is not supported" in unsupported[2]
    assert (empty[0], union[0]) == ([], [{"shop.Deleted": {"id": 1}}])
    assert {row["problem"] for row in table(path, "schemas", options, check_stderr=False)} == {None, "limit"}


def test_container_in_the_tree() -> None:
    packet = list(Tshark().kafka(produce(container(READING, (1, BODY)), CONTAINERS["deflate"])))[-1]
    shown = [(item.text, item.value) for item in packet.named("kafka.decoded") if item.text.startswith("sensor")]
    assert shown == [(f"sensor: s-{i}", b"\6s-".hex() + f"3{i}") for i in (0, 0, 1, 2)]


@pytest.mark.parametrize(
    ("value", "error"),
    [
        (CONTAINERS["null"][:40], "header"),
        (CONTAINERS["null"][:-1] + b"x", "block"),
        (CONTAINERS["snappy"][:-17] + b"x" + SYNC, "checksum"),
        (container(READING, (-1, BODY)), "block"),
        (container(READING, (2, BODY)), "unexpected end"),
        (container("Undefined"), "undefined type"),
        (container("null", (2**31 - 1, b"")), "too much"),
        (container("null", (1, zlib.compress(bytes(2 << 20))[2:]), codec=b"deflate"), "exceeds the limit"),
    ],
    ids=lambda value: value if isinstance(value, str) else "",
)
def test_bad_container_costs_only_itself(value: bytes, error: str) -> None:
    path = produce(CONTAINERS["null"], value, CONTAINERS["deflate"])
    first, bad, last = decode(path, ["-o", "kafka.max_decompressed_batch:1000000"], "decode_error")
    assert first == last == (None,)
    assert error in bad[0]
