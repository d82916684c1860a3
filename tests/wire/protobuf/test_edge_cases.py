# SPDX-License-Identifier: GPL-2.0-or-later
"""Schemas and values that the comparison with protoc does not produce, including hostile ones."""

from functools import reduce

import pytest

from tests.wire.protobuf.dump import dump, wrap


def decode(schema: str, data: bytes = b"", *imports: str) -> str:
    return dump([("M", data, [text.encode() for text in (schema, *imports)])])[0]


def proto3(fields: str) -> str:
    return f"syntax = 'proto3'; message M {{ {fields} }}"


@pytest.mark.parametrize(
    ("kind", "data", "expected"),
    [
        ("repeated int32", "0801 0a020203 0804", "[1,2,3,4]"),
        ("int32", "08ffffffff0f", "-1"),
        ("enum E { Z = 0; } E", "0805", "5"),
        ("missing.Type", "0a026869", '"hi"'),
        ("map<string, int32>", "0a00 0a05 1002 0a016b", '{"":0,"k":2}'),
        ("map<bool, int32>", "0a0408021001 0a0408011002", '{"true":2}'),
        ("message E { option map_entry = true; int32 key = 1; bool value = 2; } repeated E", "0a00", '{"0":false}'),
        ("message E { option map_entry = true; } repeated E", "0a00", "[{}]"),
        ("google.protobuf.Timestamp", "0a00", '"1970-01-01T00:00:00Z"'),
        ("google.protobuf.Timestamp", "0a06 108094ebdc03", '{"seconds":0,"nanos":1000000000}'),
        ("google.protobuf.Duration", "0a0b 10ffffffffffffffffff01", '"-0.000000001s"'),
        ("google.protobuf.Int32Value", "0a04 0801 1002", '{"value":1,"2":2}'),
        ("google.type.Date", "0a07 08e80f 1002 181d", '"2024-02-29"'),
        ("google.type.Date", "0a04 1002 181d", '{"year":0,"month":2,"day":29}'),
        ("google.type.TimeOfDay", "0a06 0817 1001 1802", '"23:01:02"'),
        ("google.type.DayOfWeek", "0802", '"TUESDAY"'),
        (
            "google.type.PhoneNumber",
            "0a05 1203 120137",
            '{"short_code":{"region_code":"","number":"7"},"extension":""}',
        ),
        ("google.protobuf.Field.Kind", "0809", '"TYPE_STRING"'),
        (
            "google.protobuf.EnumValueDescriptorProto",
            "0a06 1001 1a020801",
            '{"number":1,"options":{"deprecated":true,"uninterpreted_option":[]}}',
        ),
        ("confluent.type.Variant", "0a03 120100", '{"metadata":"","value":"AA=="}'),
        ("confluent.type.Decimal", "0a06 0a02fb1e 1802", '"-12.50"'),
    ],
)
def test_values(kind: str, data: str, expected: str) -> None:
    assert decode(proto3(kind + " a = 1;"), bytes.fromhex(data)) == f'{{"a":{expected}}}'


@pytest.mark.parametrize(
    ("kind", "data", "expected"),
    [
        ("string", "0801", "field 1 (a) has unexpected wire type 0"),
        ("string", "0a01ff", "field a is not valid UTF-8"),
        ("map<string, bool>", "0a030a01ff", "a map key is not valid UTF-8"),
        ("repeated float", "0a03000000", "malformed element in field a"),
        *(
            ("bytes", data, "malformed or truncated field in M")
            for data in ("00", "0a808080808020", "14", "131c", "17")
        ),
    ],
)
def test_mismatches(kind: str, data: str, expected: str) -> None:
    assert decode(proto3(kind + " a = 1;"), bytes.fromhex(data)) == expected


@pytest.mark.parametrize(
    ("schema", "expected"),
    [
        ("message M {\nint32 a = 1\n}", "line 3: expected ;"),
        ("message M {} /*", "line 1: expected a definition"),
        ("message M {} message M {}", "M is defined twice"),
        (proto3("bool a = 1; bool b = 1;"), "field number 1 is used twice in M"),
        (proto3("bool a = 0;"), "field a has an invalid number"),
        (proto3("bool a = 4294967297;"), "line 1: expected a 32-bit number"),
        ("message M { required bool a = 1; }", "required field a is missing"),
        (proto3("bool message = 1 [(x) = { field_presence: 1, a: ['];\\''] }];"), '{"message":false}'),
        ("\ufeffservice S { rpc A(M) returns (M) { option (a) = {}; } } export message M {};", "{}"),
    ],
)
def test_schemas(schema: str, expected: str) -> None:
    assert decode(schema) == expected


def test_unknown_fields() -> None:
    assert decode(proto3("bool a = 2;"), bytes.fromhex("0801 1a01ff 0802")) == '{"1":[1,2],"a":false,"3":"/w=="}'


def test_proto2_string_may_be_binary() -> None:
    assert decode("message M { optional string a = 1; }", wrap(b"\xff")) == '{"a":"/w=="}'


def test_repeated_and_cyclic_imports() -> None:
    main, other = proto3("N n = 1;"), "message N { optional M m = 1; }"
    assert decode(main, wrap(wrap(b"")), other, main, other) == '{"n":{"m":{}}}'


def test_package_does_not_hide_a_full_name() -> None:
    schema = proto3("confluent.type.Decimal a = 1;") + "package io.confluent.examples;"
    assert decode(schema, wrap(wrap(b"\7"))) == '{"a":"7"}'


ANY = proto3("google.protobuf.Any a = 1;") + "message N { int32 n = 1; }"


def pack(url: str, value: bytes) -> bytes:
    return wrap(wrap(url.encode()) + b"\x12" + wrap(value)[1:])


@pytest.mark.parametrize(
    ("url", "value", "expected"),
    [
        ("type.googleapis.com/N", b"\x08\3", '{"n":3}'),
        ("a/b/N", b"", '{"n":0}'),
        ("/M", pack("/N", b"\x08\3"), '{"a":{"type_url":"/N","value":{"n":3}}}'),
        ("/M", pack("/N", b"\x08"), '{"a":{"type_url":"/N","value":"CA=="}}'),
        ("/google.protobuf.Duration", b"\x08\3", '"3s"'),
        ("/N", b"\x0a\0", '"CgA="'),
        ("/Unknown", b"\x08\3", '"CAM="'),
        ("/google.type.Month", b"\x08\3", '"CAM="'),
        ("N", b"\x08\3", '"CAM="'),
    ],
)
def test_any(url: str, value: bytes, expected: str) -> None:
    assert decode(ANY, pack(url, value)) == f'{{"a":{{"type_url":"{url}","value":{expected}}}}}'


def test_nested_any_is_not_exponential() -> None:
    assert decode(ANY, reduce(lambda body, _: pack("/M", body), range(30), b"")).count("type_url") == 30
    assert decode(ANY, reduce(lambda body, _: pack("/M", body), range(500), b"")) == "nested too deeply"


def test_hostile_schemas() -> None:
    assert decode("message M {" * 200_000) == "types are nested too deeply"
    assert decode("extend M { group G = 1 {" * 100_000) == "types are nested too deeply"
    assert decode("option a = " + "{" * 1_000_000) == "line 1: expected ;"
    assert decode("package a" + ".a" * 500_000) == "a name is longer than 512 bytes"
    assert decode("".join(f"message M{i} {{}}" for i in range(100_000))) == "the schema is too large"
    assert decode("message M {" * 39 + "".join(f"X f{i} = {i};" for i in range(1, 40_000)) + "}" * 39) == "{}"


def test_hostile_values() -> None:
    deep = reduce(lambda body, _: wrap(body), range(5000), b"")
    assert decode(proto3("M a = 1;"), deep) == "nested too deeply"
    assert decode(proto3("M a = 1;"), b"\x0b" * 100_000) == "groups nested too deeply in M"
    assert decode(proto3("bool a = 1;"), b"\x08\x01" * 1_100_000) == "too many fields"
    endless = "package google.protobuf; message Struct { Struct a = 1; } message M { Struct a = 1; }"
    assert decode(endless, wrap(b"")) == "nested too deeply"
    wide = proto3("repeated M a = 1;" + "".join(f"M f{i} = {i};" for i in range(2, 18_000)))
    assert decode(wide, wrap(b"") * 500_000) == "too much data to decode"
