# SPDX-License-Identifier: GPL-2.0-or-later
"""Decoded keys and values in the tree, in filters and in expert infos."""

import json

import pytest

from tests.common.records import GZIP, Batch, LegacyRecord, Record, compressed_batch, legacy_wrapper
from tests.common.tshark import Tshark
from tests.common.work_counters import count_work
from tests.view.payload.orders import AVRO, JSON, PROTOBUF, capture, framed, matches, output, schemas, values, write

LEAVES = ["value.amount=150", "value.items.sku=A1", "value.items.sku=B2"]
all_formats = pytest.mark.parametrize(
    "value", [AVRO, PROTOBUF, JSON, framed(3, JSON)], ids=["avro", "protobuf", "json", "framed-json"]
)


def custom(name: str, path: str, kind: str) -> list[str]:
    return ["-o", f'uat:kafka_fields:"{name}","{path}","{kind}"']


@all_formats
def test_paths_and_summary(value: bytes) -> None:
    path = capture(value)
    assert values(path, "kafka.decoded") == LEAVES
    assert matches(path, 'kafka.decoded == "value.items.sku=B2"')
    assert matches(path, 'kafka.decoded.path == "value.items"')
    assert not matches(path, 'kafka.decoded.path == "value.sku"')
    assert f"Record: offset 0, value {JSON.decode()}\n" in output(path, "-V")


@pytest.mark.parametrize(
    "entry",
    [
        LegacyRecord(key=None, value=AVRO),
        legacy_wrapper([LegacyRecord(key=None, value=AVRO)]),
        compressed_batch([Record(0, None, AVRO)], GZIP),
    ],
)
def test_record_formats(entry: Batch | LegacyRecord) -> None:
    path = write(bytes(entry))
    assert values(path, "kafka.decoded") == LEAVES
    assert f"offset 0, value {JSON.decode()}\n" in output(path, "-V")


def test_keys_headers_and_nul() -> None:
    path = write(bytes(Batch([Record(0, b"k", rb'{"a":"x\u0000y"}', [(b"origin", b"web")])])))
    assert values(path, "kafka.decoded") == ["key=k", "value.a=x\u2400y", "header.origin=web"]


def test_items_cover_their_bytes(tshark: Tshark) -> None:
    packet = list(tshark.kafka(capture(AVRO), schemas()))[-1]
    shown = [(item.text, item.value) for name in ("kafka.schema_id", "kafka.decoded") for item in packet.named(name)]
    assert shown == [
        ("Schema ID: 1", "00000001"),
        ("amount: 150", "ac02"),
        ("sku: A1", "044131"),
        ("sku: B2", "044232"),
    ]
    assert ("items (2)", AVRO[7:].hex()) in [(item.text, item.value) for item in packet.named("kafka.decoded.path")]
    assert packet.named("kafka.payload.type")[0].show == "shop.Order"
    assert packet.named("kafka.schema_source")[0].show.endswith("1.avsc")


def test_text_after_an_inferred_id() -> None:
    path = capture(framed(3, JSON))
    assert matches(path, 'kafka.message_value.text contains "B2"')
    assert matches(path, "kafka.schema_id == 3 && kafka.schema_inferred")
    assert not matches(capture(AVRO), "kafka.schema_inferred")


def test_connect_envelope() -> None:
    day = {"field": "day", "type": "int32", "name": "org.apache.kafka.connect.data.Date"}
    envelope = {"schema": {"type": "struct", "fields": [day]}, "payload": {"day": 1}}
    tree = output(capture(json.dumps(envelope).encode()), "-V")
    assert 'Record: offset 0, value {"day":"1970-01-02"}' in tree
    assert "day: 1970-01-02" in tree


@all_formats
def test_custom_fields(value: bytes) -> None:
    path = capture(value)
    options = custom("amount", "amount", "integer") + custom("sku", "value.items.sku", "string")
    assert matches(path, "kafka.field.amount > 100", *options)
    assert not matches(path, "kafka.field.amount > 150", *options)
    assert values(path, "kafka.field.sku", *options) == ["A1", "B2"]
    assert output(path, *options, "-o", 'gui.column.format:"A","%Cus:kafka.field.amount"').split() == ["150"]
    assert " 300 |" in output(
        capture(value, value), *options, "-q", "-z", "io,stat,0,SUM(kafka.field.amount)kafka.field.amount"
    )


def test_proto3_default() -> None:
    path = capture(framed(2, b"\0\x12\x04\x0a\x02A1"))
    assert matches(path, "kafka.field.amount == 0", *custom("amount", "amount", "integer"))
    assert "[amount: 0 (default)]" in output(path, "-V")


@pytest.mark.parametrize(
    ("kind", "text", "expected"),
    [
        ("integer", "9007199254740993", "9007199254740993"),
        ("integer", '"12.00"', "12"),
        ("integer", "1.5", None),
        ("unsigned", "18446744073709551615", "18446744073709551615"),
        ("unsigned", "-1", None),
        ("number", '"12.50"', "12.5"),
        ("number", '"NaN"', None),
        ("boolean", "false", "0"),
        ("time", '"2024-01-02T04:04:05+01:00"', '"2024-01-02T03:04:05Z"'),
        ("time", "86400000", '"1970-01-02T00:00:00Z"'),
    ],
)
def test_conversion(kind: str, text: str, expected: str | None) -> None:
    wanted = f"kafka.field.x == {expected}" if expected else "kafka.payload.conversion && !kafka.field.x"
    assert matches(capture(f'{{"x":{text}}}'.encode()), wanted, *custom("x", "x", kind))


def test_rows_with_one_name_share_a_type() -> None:
    options = custom("x", "a", "integer") + custom("x", "b", "number")
    assert values(capture(b'{"a":1,"b":2.0}', b'{"a":null}'), "kafka.field.x", *options) == ["1", "2"]


@pytest.mark.parametrize(
    ("name", "pill"), [("unframed", JSON), ("unknown_id", framed(9, AVRO[5:])), ("mismatch", AVRO[:-2])]
)
def test_poison_pill(name: str, pill: bytes) -> None:
    path = capture(*[AVRO] * 10, pill, AVRO)
    assert len(values(path, f"kafka.payload.{name}")) == 1
    assert values(path, "kafka.decoded")[-3:] == LEAVES
    assert output(path, "-q", "-z", "expert").count("Value in orders [0] at 10: ") == 1


@pytest.mark.parametrize("options", ["-V", "-Tjson", "-Tfields -e _ws.expert.message", "-q -z expert"])
def test_two_passes_find_a_leading_poison_pill(options: str) -> None:
    assert "no schema ID, unlike" in output(capture(JSON, AVRO), *options.split(), "-2")


def test_two_passes_filter_a_leading_poison_pill() -> None:
    path = capture(framed(9, AVRO[5:]), AVRO)
    assert "Fetch" in output(path, "-2", "-Y", "kafka.payload.unknown_id")
    assert len(values(path, "kafka.payload.unknown_id", "-2")) == 1


@pytest.mark.parametrize(
    ("display_filter", "count"), [("kafka", 0), ("kafka.message_value.text", 0), ("kafka.schema_id", 2), ("json", 2)]
)
def test_decodes_only_on_demand(display_filter: str, count: int) -> None:
    options = [*schemas(), *custom("amount", "amount", "integer"), "-Y", display_filter]
    assert count_work(capture(AVRO, JSON), *options)["payloads"] == count


def test_contents_leave_room_for_records() -> None:
    large = framed(1, b"\0\x64" + b"\x02x" * 50 + b"\0")
    tree = output(capture(*[large] * 30), "-V", "-o", "kafka.max_items:2000")
    assert "Some decoded fields omitted" in tree
    assert tree.count("Record: offset") == 30


DECODING_OFF = ["-o", "kafka.decode_payloads:FALSE", *custom("amount", "value.amount", "integer")]


@pytest.mark.parametrize("mode", ["-V", "-Tjson", "-Tpdml"])
def test_decoding_can_be_turned_off(mode: str) -> None:
    path = capture(AVRO, PROTOBUF, JSON)
    assert count_work(path, *schemas(), *DECODING_OFF, mode)["payloads"] == 0
    assert output(path, *DECODING_OFF, mode).count("Record: offset") == output(path, mode).count("Record: offset")


@pytest.mark.parametrize(
    "options",
    [
        "-q -z kafka,schemas -z kafka,records,decode=yes -z kafka,findings -z expert",
        "-Tfields -e kafka.decoded -e kafka.field.amount -e json.value.string -e kafka.payload.unframed",
        "-Tfields -e kafka.decoded -e kafka.field.amount -e _ws.expert.message",
        "--disable-protocol dns -Tjson -e kafka.decoded",
    ],
)
def test_requested_results_ignore_the_preference(options: str) -> None:
    path = capture(AVRO, AVRO[:-2], PROTOBUF, JSON)
    texts = [
        Tshark().read(path, [*schemas(), *preferences, *options.split()], check_stderr=False).text
        for preferences in (DECODING_OFF, DECODING_OFF[2:])
    ]
    assert texts[0] == texts[1]
    assert "A1" in texts[0]


@pytest.mark.parametrize("test", ['kafka.decoded == "value.amount=150"', "kafka.field.amount", "json.value.string"])
def test_filters_ignore_the_preference(test: str) -> None:
    assert matches(capture(JSON), test, *DECODING_OFF, "-V")
