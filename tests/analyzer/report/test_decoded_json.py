# SPDX-License-Identifier: GPL-2.0-or-later
"""JSON values and Connect envelopes in kafka,records,decode=yes."""

import csv
import json
from pathlib import Path

import pytest

from tests.common.record_capture import RecordCapture
from tests.common.records import Batch, Record
from tests.common.tables import pick, run_table, table, table_with_warnings
from tests.common.tshark import scratch_dir

CONNECT = "org.apache.kafka.connect.data."
DECIMAL = {"name": CONNECT + "Decimal", "parameters": {"scale": "2"}}
DATE = {"name": CONNECT + "Date"}


def produce(*values: bytes | None) -> Path:
    capture = RecordCapture()
    capture.produce(9, bytes(Batch([Record(i, None, value) for i, value in enumerate(values)])))
    return capture.capture.write(scratch_dir() / "json.pcap")


def decode(*values: bytes | None) -> list[dict]:
    return table(produce(*values), "records,decode=yes")


def test_numbers_are_not_rounded() -> None:
    exact = [
        "9223372036854775807",
        "-9223372036854775808",
        "0.30000000000000004",
        "1E3",
        "1.50000000000000000000",
        "0e0",
    ]
    inexact = ["1e999", "9223372036854775808", "1234567890123456.78", "9007199254740993.0", "1e-400", "9" * 80]
    (row,) = decode(f'[{",".join(exact + inexact)},"\\"1e-400"]'.encode())
    assert row["payload"] == [*map(json.loads, exact), *inexact, '"1e-400']


@pytest.mark.parametrize(
    "text", ["[1,,2]", "{99999999999999999999:1}", "[" * 65 + "]" * 65, "[" * 9999 + "]" * 9999], ids=len
)
def test_undecodable_json_costs_only_itself(text: str) -> None:
    rows, warnings = table_with_warnings(produce(text.encode(), b"[1]"), "records,decode=yes")
    assert [row["payload"] for row in rows] == [text, [1]]
    assert len(warnings) == text.startswith("[[")


def test_logical_types() -> None:
    cases = [
        (DECIMAL, "B88=", "19.99"),
        (DECIMAL, -19.9, "-19.90"),
        (DECIMAL, 19.999, 19.999),
        (DECIMAL, 10**19, str(10**19)),
        (DECIMAL, "B8!=", "B8!="),
        (DECIMAL, None, None),
        ({"name": CONNECT + "Time"}, 3_600_001, "01:00:00.001"),
        ({"name": CONNECT + "Timestamp"}, -1, "1969-12-31T23:59:59.999Z"),
        ({"name": "io.debezium.time.MicroTimestamp"}, 1_700_000_000_000_001, "2023-11-14T22:13:20.000001"),
        ({"name": "io.debezium.time.MicroTime"}, -5, "-00:00:00.000005"),
        ({"name": "io.debezium.data.VariableScaleDecimal"}, {"scale": 1, "value": "/w=="}, "-0.1"),
        ({"items": DATE}, [19675], ["2023-11-14"]),
        ({"keys": {}, "values": DATE}, {"a": 0}, {"a": "1970-01-01"}),
        ({"keys": DATE, "values": DECIMAL}, [[1, "AQ=="]], [["1970-01-02", "0.01"]]),
    ]
    fields = [schema | {"field": str(i)} for i, (schema, _, _) in enumerate(cases)]
    payload = {str(i): value for i, (_, value, _) in enumerate(cases)}
    (row,) = decode(json.dumps({"schema": {"type": "struct", "fields": fields[::-1]}, "payload": payload}).encode())
    assert list(row["payload"].values()) == [expected for _, _, expected in cases]


def test_other_envelopes_are_kept() -> None:
    values = [{"schema": {"type": "object"}, "payload": 1}, {"schema": {"type": "struct"}, "payload": 1, "id": 2}]
    assert [row["payload"] for row in decode(*(json.dumps(value).encode() for value in values))] == values


def test_null_empty_and_binary_values() -> None:
    tombstone, empty, binary = decode(None, b"", b"\xff")
    assert pick(tombstone, "payload", "value_format", "decode_error") == (None, None, None)
    assert pick(empty, "payload", "decode_error") == ("", None)
    assert pick(binary, "payload_base64", "decode_error") == ("/w==", "value: unknown format")


def test_csv() -> None:
    output = run_table(produce(b'{"a":\n"b,c"}'), "records,decode=yes", output_format="csv").stdout
    (row,) = csv.DictReader(output.decode().splitlines())
    assert pick(row, "payload", "payload_base64", "value_format") == ('{"a":"b,c"}', "", "json")
