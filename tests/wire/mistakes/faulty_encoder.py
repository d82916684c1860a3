# SPDX-License-Identifier: GPL-2.0-or-later
"""Decodes a real message with its schema, and encodes it again with one mistake. It shares no code with the plugin."""

from collections.abc import Callable, Iterator
from dataclasses import dataclass, field, replace
from functools import partial

from tests.common.messages import uvarint
from tests.common.records import varint
from tools.schema.model import Field, Message

SIZES = {"bool": 1, "int8": 1, "int16": 2, "uint16": 2, "int32": 4, "uint32": 4, "int64": 8, "float64": 8, "uuid": 16}

OMITTED, WIDTH, LENGTH = "omitted field", "integer of another width", "another length encoding"
SWAPPED, ZIGZAG, DUPLICATED, BYTE_ORDER = "swapped fields", "zigzag length", "duplicated field", "little-endian length"
KNOWN_FAMILIES = (OMITTED, WIDTH, LENGTH)
FAMILIES = (*KNOWN_FAMILIES, SWAPPED, ZIGZAG, DUPLICATED, BYTE_ORDER)

FieldPath = tuple[str, ...]


@dataclass(frozen=True)
class Value:
    """A field, an element of an array, or the body. Its bytes are the prefix, the children, and then `data`."""

    path: FieldPath
    kind: str  # a scalar type, "array" or "struct"
    prefix: bytes = b""
    length: int | None = None  # what the prefix means, if it is a length or count
    children: tuple["Value", ...] = ()
    data: bytes = b""  # of a structure: its tag section

    def __bytes__(self) -> bytes:
        return self.prefix + b"".join(map(bytes, self.children)) + self.data

    def descendants(self) -> Iterator["Value"]:
        yield self
        for child in self.children:
            yield from child.descendants()


@dataclass
class Decoder:
    data: bytes
    version: int
    is_flexible: bool
    offset: int = 0

    def take(self, size: int) -> bytes:
        if self.offset + size > len(self.data):
            raise ValueError("the message is too short")
        self.offset += size
        return self.data[self.offset - size : self.offset]

    def uvarint(self) -> int:
        (byte,) = self.take(1)
        return byte if byte < 0x80 else byte - 0x80 + (self.uvarint() << 7)

    def length(self, size: int) -> tuple[bytes, int]:
        start = self.offset
        length = self.uvarint() - 1 if self.is_flexible else int.from_bytes(self.take(size), "big", signed=True)
        return self.data[start : self.offset], length

    def tags(self) -> bytes:
        start = self.offset
        for _ in range(self.uvarint() if self.is_flexible else 0):
            self.uvarint()
            self.take(self.uvarint())
        return self.data[start : self.offset]

    def structure(self, path: FieldPath, fields: list[Field]) -> Value:
        present = [each for each in fields if self.version in each.versions and self.version not in each.tagged]
        children = tuple(self.member((*path, each.name), each) for each in present)
        return Value(path, "struct", children=children, data=self.tags())

    def single(self, path: FieldPath, schema: Field) -> Value:
        if schema.members is not None:
            return self.structure(path, schema.members)
        if schema.type in SIZES:
            return Value(path, schema.type, data=self.take(SIZES[schema.type]))
        prefix, length = self.length(2 if schema.type == "string" else 4)
        return Value(path, schema.type, prefix, length, data=self.take(max(length, 0)))

    def member(self, path: FieldPath, schema: Field) -> Value:
        if schema.is_array:
            prefix, count = self.length(4)
            return Value(path, "array", prefix, count, tuple(self.single(path, schema) for _ in range(count)))
        if schema.members is None or self.version not in schema.nullable:
            return self.single(path, schema)
        presence = self.take(1)
        return replace(self.single(path, schema) if presence == b"\1" else Value(path, "struct"), prefix=presence)


def decode(message: Message, version: int, body: bytes) -> Value:
    """Raises ValueError unless the body is exactly one message."""
    value = Decoder(body, version, version in message.flexible).structure((), message.fields)
    if bytes(value) != body:
        raise ValueError("trailing bytes")
    return value


Members = tuple[Value, ...]


def change_members(value: Value, change: Callable[[Members], Members]) -> Value:
    children = tuple(change_members(child, change) for child in value.children)
    return replace(value, children=change(children) if value.kind == "struct" else children)


def change_field(body: Value, path: FieldPath, change: Callable[[Value], Members]) -> bytes:
    """Replaces every instance of a field, as a bug in an encoder does."""

    def change_instance(members: Members) -> Members:
        return tuple(new for old in members for new in (change(old) if old.path == path else [old]))

    return bytes(change_members(body, change_instance))


def swap_with_next(body: Value, path: FieldPath) -> bytes:
    def swap(members: Members) -> Members:
        for index, member in enumerate(members[:-1]):
            if member.path == path:
                return (*members[:index], members[index + 1], member, *members[index + 2 :])
        return members

    return bytes(change_members(body, swap))


def with_width(size: int, value: Value) -> Members:
    if value.kind == "array":
        return (replace(value, children=tuple(with_width(size, each)[0] for each in value.children)),)
    number = int.from_bytes(value.data, "big", signed=value.kind.startswith("int"))
    return (replace(value, data=(number % (1 << 8 * size)).to_bytes(size, "big")),)


LENGTH_ENCODINGS: dict[str, Callable[[int], bytes]] = {
    "int16": lambda length: length.to_bytes(2, "big", signed=True),
    "int32": lambda length: length.to_bytes(4, "big", signed=True),
    "compact": lambda length: uvarint(length + 1),
    "N": lambda length: uvarint(max(length, 0)),
}


def with_length(encode: Callable[[int], bytes], value: Value) -> Members:
    assert value.length is not None
    return (replace(value, prefix=encode(value.length)),)


def with_all_lengths(value: Value, encodings: dict[str, str]) -> Value:
    """Changes every length of some kinds of values."""
    value = replace(value, children=tuple(with_all_lengths(child, encodings) for child in value.children))
    return with_length(LENGTH_ENCODINGS[encodings[value.kind]], value)[0] if value.kind in encodings else value


def every_kind(string: str, others: str) -> dict[str, str]:
    return {"string": string, "array": others, "bytes": others, "records": others}


# A statement about all lengths is also true of a message in which it changes only one.
GENERAL_STATEMENTS = {
    "with int16 instead of compact string lengths": {"string": "int16"},
    "with int32 instead of compact array lengths": {"array": "int32"},
    "with fixed-size instead of compact lengths": every_kind("int16", "int32"),
    "with compact string lengths of N instead of N + 1": {"string": "N"},
    "with compact array lengths of N instead of N + 1": {"array": "N"},
    "with compact lengths of N instead of N + 1": every_kind("N", "N"),
    "with compact instead of int16 string lengths": {"string": "compact"},
    "with compact instead of int32 array lengths": {"array": "compact"},
    "with compact instead of fixed-size lengths": every_kind("compact", "compact"),
    "with int32 instead of int16 string lengths": {"string": "int32"},
    "with int16 instead of int32 array lengths": {"array": "int16"},
}


@dataclass
class Mistake:
    family: str
    path: FieldPath
    body: bytes
    statements: list[str] = field(default_factory=list)  # each describes it, and follows "sent"


def length_mistakes(body: Value, value: Value, is_flexible: bool) -> Iterator[Mistake]:
    path, name = value.path, value.path[-1]
    statements = {
        "int16": f"with an int16 length of {name}",
        "int32": f"with an int32 length of {name}",
        "compact": f"with a compact length of {name}",
    }
    if is_flexible:
        statements["N"] = f"with a compact length of N instead of N + 1 for {name}"
        yield Mistake(ZIGZAG, path, change_field(body, path, partial(with_length, lambda length: varint(length + 1))))
    else:
        yield Mistake(BYTE_ORDER, path, change_field(body, path, lambda old: (replace(old, prefix=old.prefix[::-1]),)))
    for encoding, statement in statements.items():
        changed = change_field(body, path, partial(with_length, LENGTH_ENCODINGS[encoding]))
        yield Mistake(LENGTH, path, changed, [statement])


def field_mistakes(body: Value, value: Value, is_flexible: bool) -> Iterator[Mistake]:
    path, name = value.path, value.path[-1]
    yield Mistake(OMITTED, path, change_field(body, path, lambda _: ()), [f"without {name}"])
    yield Mistake(DUPLICATED, path, change_field(body, path, lambda old: (old, old)))
    yield Mistake(SWAPPED, path, swap_with_next(body, path))
    element = value.children[0] if value.kind == "array" and value.children else value
    for size in (1, 2, 4, 8) if "int" in element.kind else ():
        yield Mistake(
            WIDTH, path, change_field(body, path, partial(with_width, size)), [f"with {name} as int{8 * size}"]
        )
    if value.length is not None:
        yield from length_mistakes(body, value, is_flexible)


def fields_of(body: Value) -> dict[FieldPath, list[Value]]:
    """Returns the instances of each field."""
    found: dict[FieldPath, list[Value]] = {}
    for structure in body.descendants():
        for member in structure.children if structure.kind == "struct" else ():
            found.setdefault(member.path, []).append(member)
    return found


def mistakes_of(body: Value, is_flexible: bool) -> Iterator[Mistake]:
    """Yields each mistake in each field, unless it leaves the bytes as they are."""
    original = bytes(body)
    general = {text: bytes(with_all_lengths(body, encodings)) for text, encodings in GENERAL_STATEMENTS.items()}
    for instances in fields_of(body).values():
        for mistake in field_mistakes(body, instances[0], is_flexible):
            if mistake.body != original:
                mistake.statements += [text for text, changed in general.items() if changed == mistake.body]
                yield mistake
