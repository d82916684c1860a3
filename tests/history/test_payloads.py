# SPDX-License-Identifier: GPL-2.0-or-later
"""How keys and values are resolved: framings, message types, rules and poison pills."""

import json
import struct
import uuid
import zlib

import pytest

from tests.common.cases import case
from tests.common.messages import int32, int64
from tests.common.record_capture import RecordCapture
from tests.common.records import Batch, Record, varint
from tests.common.tables import pick, run_table, table
from tests.common.tshark import scratch_dir

GUID = uuid.UUID("11111111-2222-4333-8444-555555555555")
PROTO_GUID = uuid.UUID(int=9)
FIELDS = {"note": ["null", "string"], "id": "long", "item": "string"}
AVSC = json.dumps({"type": "record", "name": "Order", "fields": [{"name": k, "type": v} for k, v in FIELDS.items()]})
PROTO = """syntax = "proto3";
message Z { map<string, int32> m = 1; message Text { string s = 1; } message Number { int32 n = 1; } }
message A { int32 n = 1; }
message B { int32 n = 1; message Inner { string s = 1; } }"""
SCHEMAS = {
    "7.avsc": AVSC,
    f"{GUID}.avsc": AVSC,
    "9.proto": PROTO,
    f"{PROTO_GUID}.proto": PROTO,
    "12.proto": 'syntax = "proto3"; message E { google.protobuf.Any a = 1; }',
    "10.avsc": '{"type": "array", "items": "null"}',
    "11.avsc": '"nonsense"',
}
ORDER = {"note": None, "id": 1, "item": "book"}
TIME = 1_700_000_000_000
ISO_TIME = "2023-11-14T22:13:20Z"
UNFRAMED = "value: no schema ID, unlike other records of the topic"


def order(number=1):
    return b"\0" + varint(number) + b"\x08book"


def framed(schema_id, body):
    return b"\0" + int32(schema_id) + body


def rule(*columns):
    return ["-o", "uat:kafka_payload_rules:" + ",".join(f'"{text}"' for text in [*columns, "", ""][:5])]


def schema_path():
    folder = scratch_dir()
    for name, text in SCHEMAS.items():
        (folder / name).write_text(text, encoding="utf-8")
    return ["-o", f"kafka.schema_path:{folder}"]


def records(path, options=()):
    rows = table(path, "records,decode=yes", options, check_stderr=False)
    return [row for row in rows if row["topic"] != "_schemas"]


def decode(values, options=(), headers=()):
    builder = RecordCapture()
    builder.produce(7, bytes(Batch([Record(i, None, value, headers) for i, value in enumerate(values)])))
    path = scratch_dir() / "values.pcap"
    builder.capture.write(path)
    return records(path, [*schema_path(), *options])


def test_ids_without_schemas_are_inferred():
    rows = [row for row in records(case("schema-ids")) if row["value_schema_id"] is not None]
    assert {row["value_schema_id"] for row in rows} >= {17, 18}
    assert {pick(row, "decode_error", "decode_note") for row in rows if row["topic"] == "orders"} == {
        ("value: the schema is unknown", "value: the schema ID is inferred")
    }


@pytest.mark.parametrize("options", [[], ["-2"], ["-2", "-Y", "kafka.schema_id || frame"]])
def test_poison_pills(options):
    rows = records(case("poison-pills"), options)
    assert [row["value_schema_id"] for row in rows] == [7, 7, 7, None, None, 8, 99, None]
    assert rows[2]["payload"] == {"note": "gift", "id": 3, "item": "book"}
    errors = [row["decode_error"] for row in rows]
    assert "left over" in errors.pop(5)
    assert errors == [None] * 3 + [UNFRAMED] * 2 + ["value: the schema is unknown, unlike others of the topic", None]


def test_framings_and_long_keys():
    rows = records(case("framings-and-long-keys"), schema_path())
    gift = ORDER | {"note": "gift"}
    assert [row["payload"] for row in rows[3:]] == [gift, gift, ORDER, ORDER, ORDER]
    assert [row["key_schema_id"] for row in rows] == [None] * 8
    assert [pick(row, "value_schema_id", "value_schema_guid") for row in rows] == [(7, None)] * 6 + [
        (None, str(GUID))
    ] * 2


def test_faulty_message_indexes_are_named():
    rows = records(case("protobuf-indexes"))
    assert [row["payload"] for row in rows] == [{"item": "book", "count": 2}] * 4
    assert [pick(row, "value_type", "decode_note") for row in rows] == [
        ("shop.Order", None),
        ("shop.Return", None),
        ("shop.Order", "value: message indexes are missing"),
        ("shop.Return", "value: message indexes are not zigzag-encoded"),
    ]


@pytest.mark.parametrize(
    ("value", "name", "payload", "is_guess"),
    [
        (framed(9, b"\4\0\2\x08\5"), "Z.Number", {"n": 5}, True),  # [0, 1] without map entries
        (framed(9, b"\4\0\2\x0a\1x"), "Z.Text", {"s": "x"}, True),  # [0, 1] with map entries
        (framed(9, b"\4\0\4\x08\5"), "Z.Number", {"n": 5}, False),
        (framed(9, b"\2\x7e\x08\5"), None, None, False),
        (b"\0" + int64(9) + b"\3\x0a\1B\x08\5", "B", {"n": 5}, False),
        (b"\3\0" + PROTO_GUID.bytes + b"\2\x0a\1x", "B.Inner", {"s": "x"}, False),
        (framed(9, b"\4\0\4\x0a\1x"), "B.Inner", {"s": "x"}, True),  # reversed
    ],
)
def test_message_types(value, name, payload, is_guess):
    (row,) = decode([value])
    assert (row["value_type"], row.get("payload"), row["decode_note"] is not None) == (name, payload, is_guess)


@pytest.mark.parametrize(("name", "note"), [(b"X", "is not in the schema"), (b"E", "does not fit its type")])
def test_raw_any_is_noted_but_no_poison_pill(name, note):
    (row,) = decode([framed(12, b"\0\x0a\7\x0a\2/" + name + b"\x12\1\xff")])
    assert pick(row, "payload", "decode_error") == ({"a": {"type_url": f"/{name.decode()}", "value": "/w=="}}, None)
    assert note in row["decode_note"]


def test_last_guid_header_wins():
    headers = [(b"__value_schema_id", value) for value in (b"\1" + GUID.bytes, b"\1" + PROTO_GUID.bytes + b"\2\2")]
    (row,) = decode([b"\x08\5"], headers=[*headers, (b"__key_schema_id", b"\1" + GUID.bytes)])
    assert pick(row, "value_schema_guid", "value_type", "payload") == (str(PROTO_GUID), "A", {"n": 5})


def test_a_flood_of_poison_pills_does_not_become_the_norm():
    rows = decode([framed(7, order(i)) for i in range(3)] + [b"[%d]" % i for i in range(100)])
    assert [row["decode_error"] for row in rows] == [None] * 3 + [UNFRAMED] * 100


def test_one_framed_record_does_not_condemn_a_json_topic():
    assert [row["decode_error"] for row in decode([b"[1]", b"[2]", framed(7, order()), b"[3]"])] == [None] * 4


def test_no_id_is_inferred_in_a_binary_topic():
    values = [bytes([byte]) * 16 for byte in (250, 251, 252)] + [framed(5, bytes(11))]
    assert [row["value_schema_id"] for row in decode(values)] == [None] * 4


def test_binary_poison_pill_without_a_schema():
    values = [framed(5, bytes([byte]) * 16) for byte in (250, 251, 252)] + [b"\xff" * 16]
    assert "no schema ID" in decode(values)[-1]["decode_error"]


def test_bad_values_cost_only_themselves():
    glue = b"\3\5" + GUID.bytes
    bad = [framed(10, varint(100_000) * 1000 + b"\0")] * 20
    bad += [framed(11, order()), glue + zlib.compress(bytes(9 << 20)), glue + b"junk"]
    *rows, last = decode([*bad, framed(7, order())])
    assert [bool(row["decode_error"]) for row in rows] == [True] * len(bad)
    assert last["payload"] == ORDER


def test_rules_for_windows_and_headers():
    options = rule("counts", "key", "time-window") + rule("*-changelog", "Key", "window-changelog")
    options += rule("*count?*", "value", "long") + rule("counts", "value", "double")
    options += rule("*", "header:kafka_dlt-original-offset", "long")
    rows = records(case("streams-mirror-dead-letters"), options)
    key = {"key": "alice", "window_start": ISO_TIME}
    assert [pick(row, "key", "payload") for row in rows[:2]] == [(key, 3), (key | {"sequence": 0}, 3)]
    assert rows[2]["value_format"] is None
    assert rows[-1]["headers"][3:6] == [{"base64": "AAAAAg=="}, "kafka_dlt-original-offset", 4711]


@pytest.mark.parametrize(
    ("columns", "value", "expected"),
    [
        (["boolean"], b"\1", True),
        (["short"], b"\xff\xfe", -2),
        (["integer"], int32(-3), -3),
        (["long"], int64(-(2**63)), -(2**63)),
        (["float"], struct.pack(">f", 0.1), 0.1),
        (["double"], struct.pack(">d", -2.5), -2.5),
        (["string"], b"a\0b", "a\0b"),
        (["json"], b"12", 12),
        (["avro", "7.avsc"], order(), ORDER),
        (["avro", "7.avsc"], framed(99, order()), ORDER),
        (["protobuf", "9.proto", "A"], b"\x08\5", {"n": 5}),
        (["time-window"], framed(7, order()) + int64(TIME), {"key": ORDER, "window_start": ISO_TIME}),
        (
            ["session-window", "", "integer"],
            int32(4) + int64(TIME) + int64(-1),
            {"key": 4, "window_start": "1969-12-31T23:59:59.999Z", "window_end": ISO_TIME},
        ),
    ],
)
def test_rule_formats(columns, value, expected):
    good, bad = decode([value, b"\xff" * 3], rule("topic", "value", *columns))
    assert pick(good, "payload", "decode_error") == (expected, None)
    assert bad["payload_base64"] == "////"
    assert bad["decode_error"]


@pytest.mark.parametrize(
    ("part", "name", "message"),
    [("valu", "long", "The part"), ("key", "lng", "The format must"), ("key", "avro", "schema file")],
)
def test_invalid_rules_are_refused(part, name, message):
    result = run_table(case("schema-ids"), "records", rule("*", part, name), check_stderr=False, check_status=False)
    assert result.returncode != 0
    assert message in result.stderr
