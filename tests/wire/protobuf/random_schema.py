# SPDX-License-Identifier: GPL-2.0-or-later
"""Generates random .proto files."""

from itertools import count
from random import Random

KEYS = [kind + bits for kind in ("int", "uint", "sint", "fixed", "sfixed") for bits in ("32", "64")] + [
    "bool",
    "string",
]
SCALARS = [*KEYS, "bytes", "float", "double"]
WELL_KNOWN = ["Timestamp", "Duration", "Int64Value", "StringValue", "FloatValue", "Struct", "Value"]
IMPORTS = [f"google/protobuf/{name}.proto" for name in ("timestamp", "duration", "wrappers", "struct")]
HEADERS = {
    "proto2": 'syntax = "proto2";',
    "proto3": "syntax = 'proto3';",
    "explicit": 'edition = "2023";',
    "implicit": 'edition = "2023"; option features.field_presence = IMPLICIT;',
}


class Generator:
    def __init__(self, random: Random) -> None:
        self.random = random
        self.syntax = random.choice(list(HEADERS))
        self.ids = count()
        self.messages: list[str] = []
        self.types = [f"google.protobuf.{name}" for name in random.sample(WELL_KNOWN, 3)]

    def field(self, number: int, in_oneof: bool = False) -> str:
        choice = self.random.choice
        kind = choice(choice([SCALARS, self.types]))
        name = f"f{next(self.ids)} = {choice([str(number), hex(number), f'0{number:o}'])}"
        shape = choice(["plain", "plain", "optional", "repeated", "map", "group"])
        is_edition = not self.syntax.startswith("proto")
        label = "optional" if self.syntax == "proto2" and not in_oneof else ""
        if shape == "group" and self.syntax == "proto2":
            return f"{label} group G{name} {{ {self.field(1)} }}"
        if shape == "group" and is_edition and kind[1:] in self.messages:
            return f"{kind} {name} [features.message_encoding = DELIMITED];"
        if in_oneof or shape in ("plain", "group"):
            return f"{label} {kind} /* ; */ {name} [deprecated = true];"
        if shape == "map":
            return f"map<{choice(KEYS)}, {kind}> {name};"
        if shape == "optional" and is_edition:
            return f"{kind} {name} [features = {{ field_presence: EXPLICIT }}];"
        return f"{shape} {kind} {name}; // }}\n"

    def enum(self) -> str:
        name = f"V{next(self.ids)}"
        return (
            f"enum E {{ option allow_alias = true; {name}_Z = 0; {name}_N = -2147483648; {name}_P = 7; {name}_A = 7; }}"
        )

    def message(self, scope: str, name: str, depth: int) -> str:
        random = self.random
        full_name = f"{scope}.{name}"
        self.messages.append(full_name)
        self.types.append("." + full_name)
        numbers = random.sample([*range(1, 20), 2047, 2048, 2**29 - 1], 14)
        parts = [self.message(full_name, f"M{i}", depth + 1) for i in range(random.randrange(3 - depth))]
        parts += [self.field(numbers.pop()) for _ in range(random.randrange(8))]
        for i in range(random.randrange(3)):
            parts.append(f"oneof o{i} {{ {' '.join(self.field(numbers.pop(), True) for _ in range(3))} }}")
        parts.append(random.choice([self.enum(), "reserved 30 to 40;"]))
        if self.syntax != "proto3":
            parts.append(f"extensions 100 to 110; extend .{full_name} {{ repeated sint32 extra = 100; }}")
        random.shuffle(parts)
        return f"message {name} {{ {' '.join(parts)} }}"

    def file(self, package: str, imports: list[str]) -> str:
        # Inner scopes reuse these names.
        self.types += ["E", "M0", package.split(".")[-1] + ".E"]
        parts = [f"package {package};", self.enum(), self.message(package, "M0", 0)]
        self.random.shuffle(parts)
        return "\n".join([HEADERS[self.syntax], *(f'import public "{name}";' for name in IMPORTS + imports), *parts])
