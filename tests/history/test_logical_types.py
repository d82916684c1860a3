# SPDX-License-Identifier: GPL-2.0-or-later
"""The logical types of Connect and Debezium give the same values whichever converter wrote them."""

import json
from base64 import b64encode

import pytest

from tests.common.record_capture import RecordCapture
from tests.common.records import Batch, Record, varint, varint_bytes
from tests.common.tables import table
from tests.common.tshark import Tshark, scratch_dir

CONNECT, TIME = "org.apache.kafka.connect.data.", "io.debezium.time."
VARIABLE = "io.debezium.data.VariableScaleDecimal"
SCALE = {"scale": "2"}
# Name, the value that the connector has, and the result.
TYPES = [
    (CONNECT + "Date", 19675, "2023-11-14"),
    (CONNECT + "Time", 3_600_001, "01:00:00.001"),
    (CONNECT + "Timestamp", -1, "1969-12-31T23:59:59.999Z"),
    (TIME + "Date", -1, "1969-12-31"),
    (TIME + "Time", 1, "00:00:00.001"),
    (TIME + "MicroTime", -838 * 3600 * 10**6, "-838:00:00"),  # MySQL's TIME is a duration
    (TIME + "NanoTime", 1, "00:00:00.000000001"),
    (TIME + "Timestamp", 1, "1970-01-01T00:00:00.001"),
    (TIME + "MicroTimestamp", 1, "1970-01-01T00:00:00.000001"),
    (TIME + "NanoTimestamp", 1, "1970-01-01T00:00:00.000000001"),
    (CONNECT + "Decimal", b"\x07\xcf", "19.99"),
    (CONNECT + "Decimal", (10**300).to_bytes(130, "big"), f"{10**298}.00"),
    (VARIABLE, {"scale": 1, "value": b"\xff"}, "-0.1"),
]
NAMES = {f"f{i}": name for i, (name, _, _) in enumerate(TYPES)}
VALUES = {f"f{i}": value for i, (_, value, _) in enumerate(TYPES)}
EXPECTED = {f"f{i}": result for i, (_, _, result) in enumerate(TYPES)}
PREFIX = b"\0\0\0\0\1"


def dumps(value: object) -> bytes:
    return json.dumps(value, default=lambda data: b64encode(data).decode()).encode()


def avro() -> tuple[str, bytes, bytes]:
    fields, data = [], PREFIX
    for key, value in VALUES.items():
        if isinstance(value, dict):
            members = [{"name": "scale", "type": "int"}, {"name": "value", "type": "bytes"}]
            kind = {"type": "record", "name": VARIABLE, "fields": members}
            encoded = varint(value["scale"]) + varint_bytes(value["value"])
        elif isinstance(value, bytes):
            kind, encoded = {"type": "bytes", "connect.parameters": SCALE}, varint_bytes(value)
        else:
            kind, encoded = {"type": "long"}, varint(value)
        fields.append({"name": key, "type": ["null", kind | {"connect.name": NAMES[key]}]})
        data += b"\2" + encoded
    return "1.avsc", dumps({"type": "record", "name": "Value", "fields": fields}), data


def envelope() -> tuple[str, bytes, bytes]:
    fields = [{"field": key, "name": name, "parameters": SCALE} for key, name in NAMES.items()]
    return "unused", b"", dumps({"schema": {"type": "struct", "fields": fields}, "payload": VALUES})


def json_schema() -> tuple[str, bytes, bytes]:
    properties = {
        key: {"oneOf": [{"type": "null"}, {"title": name, "connect.parameters": SCALE}]} for key, name in NAMES.items()
    }
    return "1.json", dumps({"type": "object", "properties": properties}), PREFIX + dumps(VALUES)


def decode(name: str, schema: bytes, value: bytes) -> tuple[object, str]:
    """Returns the exported value and the tree."""
    folder, capture = scratch_dir(), RecordCapture()
    (folder / name).write_bytes(schema)
    capture.produce(9, bytes(Batch([Record(0, None, value)])))
    path, options = capture.capture.write(folder / "connect.pcap"), ["-o", f"kafka.schema_path:{folder}"]
    return table(path, "records,decode=yes", options)[0]["payload"], Tshark().read(path, [*options, "-V"]).text


@pytest.mark.parametrize("converter", [avro, envelope, json_schema])
def test_converters_agree(converter) -> None:
    payload, tree = decode(*converter())
    assert payload == EXPECTED
    assert "f0: 2023-11-14\n" in tree


def test_json_schema_collections() -> None:
    date = {"title": CONNECT + "Date"}
    schema = {"type": "object", "properties": {"a": {"items": date}, "m": {"additionalProperties": date}}}
    payload, _ = decode("1.json", dumps(schema), PREFIX + dumps({"a": [0], "m": {"k": 1}, "n": 2}))
    assert payload == {"a": ["1970-01-01"], "m": {"k": "1970-01-02"}, "n": 2}


def test_protobuf() -> None:
    schema = b"""syntax = "proto3"; message Value { VariableScaleDecimal a = 1; confluent.type.Decimal b = 2;
        message VariableScaleDecimal { int32 scale = 1; bytes value = 2; } }"""
    payload, _ = decode("1.proto", schema, PREFIX + bytes.fromhex("00 0a05 0801 1201ff 1206 0a0207cf 1802"))
    assert payload == {"a": "-0.1", "b": "19.99"}
