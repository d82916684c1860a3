# SPDX-License-Identifier: GPL-2.0-or-later
"""Writes the corpus of test_protoc.py with protoc and Google's runtime: pip install grpcio-tools protobuf."""

import argparse
import gzip
import json
import math
import tempfile
from base64 import b64encode
from pathlib import Path
from random import Random
from typing import Any

from google.protobuf import descriptor_pb2, descriptor_pool, json_format, message_factory
from grpc_tools import protoc

from tests.wire.protobuf.random_schema import Generator


def random_scalar(random: Random, field: Any) -> Any:
    if field.enum_type:
        return random.choice(field.enum_type.values).number
    if field.type == field.TYPE_BYTES:
        return random.randbytes(random.randrange(4))
    return random.choice(
        {
            field.CPPTYPE_INT32: [0, -1, 2**31 - 1, -(2**31), random.getrandbits(20)],
            field.CPPTYPE_INT64: [0, -1, 2**63 - 1, -(2**63), random.getrandbits(50)],
            field.CPPTYPE_UINT32: [0, 2**32 - 1, random.getrandbits(20)],
            field.CPPTYPE_UINT64: [0, 2**64 - 1, random.getrandbits(50)],
            field.CPPTYPE_FLOAT: [0.0, math.inf, random.randint(-999, 999) / 8],
            field.CPPTYPE_DOUBLE: [0.0, math.nan, -1e300, random.random()],
            field.CPPTYPE_BOOL: [False, True],
            field.CPPTYPE_STRING: ["", "a", "ab", 'é\0"\U0001f600'],
        }[field.cpp_type]
    )


def is_map(field: Any) -> bool:
    return bool(field.message_type and field.message_type.GetOptions().map_entry)


def fill(random: Random, message: Any, depth: int) -> None:
    kind = message.DESCRIPTOR
    message.SetInParent()
    if kind.name in ("Timestamp", "Duration"):
        message.seconds = random.randint(-(10**10) if kind.name == "Timestamp" else 0, 10**11)
        message.nanos = random.randrange(1000) * random.choice([0, 1, 1000, 10**6])
        return
    if kind.name == "Value":
        json_format.ParseDict(random.choice([None, 1.5, "a", False, [], [None, {}], {"k": [True]}]), message)
        return
    for extension in kind.extensions:
        message.Extensions[extension].extend([-5] * random.randrange(2))
    for field in kind.fields:
        if random.random() < 0.3 + depth / 4:
            continue
        value = getattr(message, field.name)
        for _ in range(random.randint(1, 3)):
            if is_map(field):
                key, element = field.message_type.fields
                if element.message_type:
                    fill(random, value[random_scalar(random, key)], depth + 1)
                else:
                    value[random_scalar(random, key)] = random_scalar(random, element)
            elif field.message_type:
                fill(random, value.add() if field.is_repeated else value, depth + 1)
            elif field.is_repeated:
                value.append(random_scalar(random, field))
            else:
                setattr(message, field.name, random_scalar(random, field))


def random_value(random: Random, factory: Any) -> dict[str, Any]:
    """Concatenates messages, which splits arrays and submessages, and overwrites scalars, oneofs and map keys."""
    data = b""
    for _ in range(random.randint(1, 3)):
        message = factory()
        fill(random, message, 0)
        data += message.SerializeToString(deterministic=True)
    value = json_format.MessageToDict(
        factory.FromString(data), always_print_fields_with_no_presence=True, preserving_proto_field_name=True
    )
    return {"type": factory.DESCRIPTOR.full_name, "data": data.hex(), "json": value}


def random_case(random: Random, folder: Path) -> dict[str, Any]:
    generator = Generator(random)
    common = generator.file("org.common", [])
    text = generator.file("org.shop", ["common.proto"])
    (folder / "common.proto").write_text(common)
    (folder / "main.proto").write_text(text)
    includes = Path(protoc.__file__).with_name("_proto")
    if protoc.main(["protoc", f"-I{folder}", f"-I{includes}", "--include_imports", f"-o{folder}/set", "main.proto"]):
        raise RuntimeError(f"protoc rejects:\n{common}\n{text}")
    files = descriptor_pb2.FileDescriptorSet.FromString((folder / "set").read_bytes()).file
    pool = descriptor_pool.DescriptorPool()
    for file in files:
        pool.Add(file)
    types = map(pool.FindMessageTypeByName, random.choices(generator.messages, k=5))
    return {
        "text": [text, common],
        "base64": [b64encode(files[i].SerializeToString()).decode() for i in (-1, -2)],
        "values": [random_value(random, message_factory.GetMessageClass(kind)) for kind in types],
    }


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--count", type=int, default=24, help="number of schemas")
    parser.add_argument("--output", type=Path, default=Path(__file__).with_name("corpus.json.gz"))
    arguments = parser.parse_args()
    random = Random(arguments.seed)
    with tempfile.TemporaryDirectory() as folder:
        cases = [random_case(random, Path(folder)) for _ in range(arguments.count)]
    arguments.output.write_bytes(gzip.compress(json.dumps(cases, sort_keys=True).encode(), mtime=0))


if __name__ == "__main__":
    main()
