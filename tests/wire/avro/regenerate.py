# SPDX-License-Identifier: GPL-2.0-or-later
"""Writes values with fastavro, and records what it reads back. Needs `pip install fastavro[snappy,zstandard]`."""

import argparse
import base64
import datetime
import decimal
import gzip
import io
import json
import math
import random
import struct
import uuid
from collections.abc import Callable
from pathlib import Path
from typing import Any

import fastavro

# A schema, and a function that returns a random value of it.
Type = tuple[Any, Callable[[], Any]]
NOT_STRINGS = ("null", "boolean", "record")

FRAMED = Path(__file__).parents[2] / "history" / "avro-framings.json.gz"
FIELDS = [{"name": "sensor", "type": "string", "doc": "not in the canonical form"}, {"name": "value", "type": "double"}]
READING = {"type": "record", "name": "Reading", "namespace": "plant", "fields": FIELDS}
READINGS = [{"sensor": f"s-{i}", "value": 20.5 + i} for i in range(3)]


def integer(bits: int) -> int:
    limit = 1 << random.choice([bits - 1, random.randrange(bits)])
    return random.choice([-limit, limit - 1, random.randrange(-limit, limit)])


def real(code: str) -> float:
    arbitrary = struct.unpack_from(code, random.randbytes(8))[0]
    short = integer(50) / 10 ** random.randrange(18)
    return random.choice([arbitrary, short, random.random(), random.choice([0.0, math.inf, -math.inf, math.nan])])


def text() -> str:
    return "".join(random.choices('abc "\\\n\0\x7fé€\u2028😀', k=random.randrange(8)))


def time_type(base: str, name: str, low: int, high: int) -> Type:
    return {"type": base, "logicalType": name}, lambda: random.randrange(low, high)


SCALARS: list[Type] = [
    ("boolean", lambda: random.random() < 0.5),
    ("int", lambda: integer(32)),
    ("long", lambda: integer(64)),
    ("float", lambda: real("<f")),
    ("double", lambda: real("<d")),
    ("string", text),
    ("bytes", lambda: random.randbytes(random.randrange(8))),
    ({"type": "long", "logicalType": "unknown"}, lambda: integer(64)),
    ({"type": "string", "logicalType": "uuid"}, lambda: uuid.UUID(bytes=random.randbytes(16))),
    time_type("int", "date", -719162, 2932897),
    time_type("int", "time-millis", 0, 86400 * 10**3),
    time_type("long", "time-micros", 0, 86400 * 10**6),
    time_type("long", "timestamp-millis", -(10**13), 10**14),
    time_type("long", "timestamp-micros", -(10**16), 10**17),
    time_type("long", "local-timestamp-millis", -(10**13), 10**14),
    time_type("long", "local-timestamp-micros", -(10**16), 10**17),
]


def decimal_type(base: dict[str, Any]) -> Type:
    scale = random.randrange(20)
    schema = {**base, "logicalType": "decimal", "precision": 38, "scale": scale}
    return schema, lambda: decimal.Decimal(f"{integer(120)}E-{scale}")


class Generator:
    """Generates types that may refer to the named types generated earlier."""

    def __init__(self) -> None:
        self.defined: list[Type] = []
        self.names = 0

    def any(self, space: str, depth: int) -> Type:
        kind = random.choice(["scalar"] * 6 + ["decimal", "name"] + ["named", "array", "map", "union"] * depth)
        if kind == "name" and self.defined:
            name, make = random.choice(self.defined)
            return name.removeprefix(f"{space}."), make
        if kind == "named":
            return self.named(space, depth)
        if kind == "union":
            return self.union(space, depth)
        if kind == "array":
            items, make = self.any(space, depth - 1)
            return {"type": kind, "items": items}, lambda: [make() for _ in range(random.randrange(4))]
        if kind == "map":
            values, make = self.any(space, depth - 1)
            return {"type": kind, "values": values}, lambda: {text(): make() for _ in range(random.randrange(4))}
        return decimal_type({"type": "bytes"}) if kind == "decimal" else random.choice(SCALARS)

    def union(self, space: str, depth: int) -> Type:
        schema, make = self.named(space, depth)
        name = self.defined[-1][0]
        scalar, make_scalar = random.choice(SCALARS[:7])
        branches = random.sample(["null", scalar, schema], 3)
        return branches, lambda: random.choice([("null", None), (scalar, make_scalar()), (name, make())])

    def named(self, space: str, depth: int) -> Type:
        self.names += 1
        name, other = f"T{self.names}", random.choice(["shop", "com.example"])
        naming = {"name": name}
        if not space or random.random() < 0.5:
            naming = random.choice([{"name": name, "namespace": other}, {"name": f"{other}.{name}"}])
            space = other
        leaves = [
            ({"type": "enum", "symbols": list("ABC")}, lambda: random.choice("ABC")),
            ({"type": "fixed", "size": 5}, lambda: random.randbytes(5)),
            decimal_type({"type": "fixed", "size": 16}),
        ]
        schema, make = self.record(name, space, depth) if random.random() < 0.7 else random.choice(leaves)
        self.defined.append((f"{space}.{name}", make))
        return naming | schema, make

    def record(self, name: str, space: str, depth: int) -> Type:
        fields = {f"f{i}": self.any(space, depth - 1) for i in range(random.randrange(7))}

        def make() -> dict[str, Any]:
            return {key: field[1]() for key, field in fields.items()}

        if random.random() < 0.2:
            fields["next"] = ["null", name], lambda: (f"{space}.{name}", make()) if random.random() < 0.3 else None
        return {"type": "record", "fields": [{"name": key, "type": field[0]} for key, field in fields.items()]}, make


def to_json(value: Any) -> Any:
    if isinstance(value, bytes):
        return base64.b64encode(value).decode()
    if isinstance(value, datetime.datetime | datetime.time):
        unit = "microseconds" if value.microsecond % 1000 else "milliseconds" if value.microsecond else "seconds"
        return value.isoformat(timespec=unit).replace("+00:00", "Z")
    return format(value, "f") if isinstance(value, decimal.Decimal) else str(value)


def json_type(schema: Any, known: dict[str, Any]) -> str:
    schema = known.get(schema, schema) if isinstance(schema, str) else schema
    kind = schema if isinstance(schema, str) else schema["type"]
    return "number" if kind in ("int", "long", "float", "double") else kind if kind in NOT_STRINGS else "string"


def read(data: io.BytesIO, schema: Any, known: dict[str, Any], is_root: bool = False) -> Any:
    """Reads a value with fastavro, wrapping those whose union has another branch of the same JSON type."""
    schema = known.get(schema, schema) if isinstance(schema, str) else schema
    if isinstance(schema, list):
        branch = schema[fastavro.schemaless_reader(data, "long")]
        value = read(data, branch, known)
        if is_root or [json_type(other, known) for other in schema].count(json_type(branch, known)) == 1:
            return value
        return {branch if isinstance(branch, str) else branch["name"]: value}
    kind = schema if isinstance(schema, str) else schema["type"]
    if kind == "record":
        return {field["name"]: read(data, field["type"], known) for field in schema["fields"]}
    if kind not in ("array", "map"):
        return fastavro.schemaless_reader(data, schema)
    items = []
    while count := fastavro.schemaless_reader(data, "long"):
        for _ in range(count):
            key = [fastavro.schemaless_reader(data, "string")] if kind == "map" else []
            items.append((*key, read(data, schema.get("items", schema.get("values")), known)))
    return dict(items) if kind == "map" else [item for (item,) in items]


def inline(schema: Any, known: dict[str, Any], seen: set[str]) -> Any:
    """Defines each named type where it is first used, as the canonical form requires."""
    if isinstance(schema, list):
        return [inline(branch, known, seen) for branch in schema]
    name = schema if isinstance(schema, str) else schema.get("name")
    if name in seen or (isinstance(schema, str) and name not in known):
        return name
    if name is not None:
        seen.add(name)
        schema = known[name]
    inner = {key: inline(schema[key], known, seen) for key in ("items", "values") if key in schema}
    if "fields" in schema:
        inner["fields"] = [field | {"type": inline(field["type"], known, seen)} for field in schema["fields"]]
    return {key: value for key, value in schema.items() if not key.startswith("__")} | inner


def random_case() -> dict[str, Any]:
    generator, known, data = Generator(), {}, io.BytesIO()
    references = [generator.named("", 1)[0] for _ in range(random.randrange(3))]
    schema, make = generator.any("", 3)
    for reference in references:
        fastavro.parse_schema(reference, known)
    # A record with one field is encoded like that field, and makes fastavro retain the references.
    parsed = fastavro.parse_schema({"type": "record", "name": "Root", "fields": [{"name": "v", "type": schema}]}, known)
    fastavro.schemaless_writer(data, parsed, {"v": make()})
    value = read(io.BytesIO(data.getvalue()), parsed["fields"][0]["type"], known, is_root=True)
    random.shuffle(references)
    case = {"schemas": [schema, *references], "data": data.getvalue(), "value": value}
    canonical = fastavro.schema.to_parsing_canonical_form(inline(parsed["fields"][0]["type"], known, set()))
    case["fingerprint"] = fastavro.schema.fingerprint(canonical, "CRC-64-AVRO")
    return json.loads(json.dumps(case, default=to_json), parse_constant=str)


def framed_values() -> dict[str, Any]:
    """Returns two schemas with their fingerprints, and containers of READINGS in each codec, with two blocks."""
    duration = {"type": "fixed", "name": "D", "size": 12, "logicalType": "duration"}
    schemas = [READING, ["null", duration, {"type": "bytes", "logicalType": "big-decimal"}]]
    forms = map(fastavro.schema.to_parsing_canonical_form, schemas)
    containers = {}
    for codec in ("null", "deflate", "snappy", "zstandard", "bzip2"):
        data = io.BytesIO()
        fastavro.writer(data, READING, READINGS, codec, sync_interval=20, sync_marker=bytes(range(16)))
        containers[codec] = data.getvalue().hex()
    fingerprints = [fastavro.schema.fingerprint(form, "CRC-64-AVRO") for form in forms]
    return {"schemas": schemas, "fingerprints": fingerprints, "readings": READINGS, "containers": containers}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--count", type=int, default=400)
    parser.add_argument("--output", type=Path, default=Path(__file__).with_name("corpus.jsonl.gz"))
    options = parser.parse_args()
    random.seed(options.seed)
    lines = "".join(json.dumps(random_case()) + "\n" for _ in range(options.count))
    options.output.write_bytes(gzip.compress(lines.encode(), mtime=0))
    FRAMED.write_bytes(gzip.compress(json.dumps(framed_values()).encode(), mtime=0))


if __name__ == "__main__":
    main()
