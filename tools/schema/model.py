# SPDX-License-Identifier: GPL-2.0-or-later
"""Data model of the schema: version ranges, fields, messages and APIs."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass
from dataclasses import field as dataclass_field
from typing import NamedTuple

SCALARS = (
    "bool",
    "int8",
    "int16",
    "int32",
    "int64",
    "uint16",
    "uint32",
    "float64",
    "uuid",
    "string",
    "bytes",
    "records",
)
OPEN_END = 0x7FFF


class SchemaError(Exception):
    """The schema or a Kafka message definition is invalid."""


@dataclass(frozen=True)
class Versions:
    """An inclusive range of versions; `last` is OPEN_END for "12+", and below `first` for "none"."""

    first: int = 0
    last: int = -1

    @staticmethod
    def parse(text: str) -> Versions:
        text = text.strip()
        if text == "none":
            return Versions()
        if text.endswith("+"):
            return Versions(int(text[:-1]), OPEN_END)
        first, dash, last = text.partition("-")
        return Versions(int(first), int(last if dash else first))

    def __str__(self) -> str:
        if self.last < self.first:
            return "none"
        if self.last == OPEN_END:
            return f"{self.first}+"
        return str(self.first) if self.first == self.last else f"{self.first}-{self.last}"

    def __contains__(self, version: int) -> bool:
        return self.first <= version <= self.last

    def __bool__(self) -> bool:
        return self.first <= self.last

    def __iter__(self) -> Iterator[int]:
        return iter(range(self.first, self.last + 1))


NONE = Versions()


@dataclass
class Field:
    """A message field. `type` names a scalar type or a structure; a structure's fields are in `members`."""

    name: str
    type: str
    is_array: bool
    versions: Versions
    nullable: Versions = NONE
    tagged: Versions = NONE
    tag: int | None = None
    default: str | None = None
    entity: str | None = None
    members: list[Field] | None = None

    def same_field(self, other: Field) -> bool:
        """Returns whether `other` is this field in another version. Structure type names may differ."""
        return (
            self.name == other.name
            and self.is_array == other.is_array
            and (self.type == other.type or (self.members is not None and other.members is not None))
        )


@dataclass
class Message:
    """A request, response, record key, record value or standalone data message.

    `variant` is an incompatible layout that an older release used for some of the same versions.
    """

    name: str
    versions: Versions
    flexible: Versions
    fields: list[Field]
    variant: Message | None = None


@dataclass
class Api:
    """An API, or a record type of an internal topic."""

    key: int
    name: str
    messages: dict[str, Message] = dataclass_field(default_factory=dict)  # keyed by kind, such as "request"


@dataclass
class Topic:
    """An internal topic. Each of its record types has a "value" message and optionally a "key" message."""

    name: str
    types: list[Api]


def in_version(fields: list[Field], version: int) -> list[Field]:
    """Returns deep copies of the fields present in `version`, with all ranges narrowed to that version."""
    found = []
    only = Versions(version, version)
    for field in fields:
        if version not in field.versions:
            continue
        tagged = version in field.tagged
        found.append(
            Field(
                field.name,
                field.type,
                field.is_array,
                only,
                nullable=only if version in field.nullable else NONE,
                tagged=only if tagged else NONE,
                tag=field.tag if tagged else None,
                default=field.default,
                entity=field.entity,
                members=None if field.members is None else in_version(field.members, version),
            )
        )
    return found


class Entry(NamedTuple):
    """A field in one version."""

    name: str
    type: str
    is_array: bool
    is_nullable: bool
    tag: int | None
    members: Layout | None


Layout = tuple[Entry, ...]


def layout(fields: list[Field], version: int) -> Layout:
    """Returns the wire layout of a version for comparison: untagged fields in order, then tagged fields by tag."""
    present = [field for field in fields if version in field.versions]
    present.sort(key=lambda field: field.tag if version in field.tagged and field.tag is not None else -1)
    return tuple(
        Entry(
            field.name,
            "struct" if field.members is not None else field.type,
            field.is_array,
            version in field.nullable,
            field.tag if version in field.tagged else None,
            None if field.members is None else layout(field.members, version),
        )
        for field in present
    )


@dataclass
class Resolved:
    """The display properties of one field in one message."""

    meaning: str
    label: str
    filter: str | None = None
    count_filter: str | None = None
    element_label: str | None = None
    count_label: str | None = None
