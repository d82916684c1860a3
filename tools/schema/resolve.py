# SPDX-License-Identifier: GPL-2.0-or-later
"""Applies the tables in schema/ to assign each field its filter name, field type, meaning and labels."""

from __future__ import annotations

import re
from collections.abc import Iterator
from dataclasses import dataclass
from dataclasses import field as dataclass_field
from pathlib import Path

from tools.schema import headings, labels, notation
from tools.schema.model import Api, Field, Message, Resolved, SchemaError, Topic
from tools.schema.rules import Rules

# Maps Kafka types to Wireshark field types (docs/display.md).
DISPLAY_TYPES = {
    "bool": "boolean",
    "int8": "int8",
    "int16": "int16",
    "int32": "int32",
    "int64": "int64",
    "uint16": "uint16",
    "uint32": "uint32",
    "float64": "double",
    "uuid": "guid",
    "string": "string",
    "bytes": "bytes",
    "records": "int32",
}
TYPES_BY_MEANING = {"timestamp": "time", "text_bytes": "string"}  # overrides DISPLAY_TYPES
ALL_DISPLAY_TYPES = set(DISPLAY_TYPES.values()) | {"uint8", "uint64", "time"}
NO_MEANING = "none"
# The meanings that apply to structure arrays. Patterns intended for scalars also match such arrays and are ignored.
STRUCTURE_MEANINGS = {"action", "brokers", "forgotten", "null_for_all", "revoked"}

# Maps specialized meanings to the general meaning with which they may share a filter name.
GENERAL_MEANINGS = {
    "list_offsets_timestamp": "timestamp_ms",
    "described_config_value": "config_value",
    "position": "offset",
    "subject_broker": "broker_id",
    "in_sync_replica": "broker_id",
    "updated_feature": "feature_name",
}
PRIVACY_CLASSES = ("private", "safe", "structured")  # in the order of enum kafka_privacy
SIZED_TYPES = {"string", "bytes", "records"}
FILTER = re.compile(r"kafka(\.[a-z][a-z0-9_]*)+")


@dataclass
class Display:
    """A Wireshark field, shared by all schema fields with the same filter name."""

    filter: str
    type: str
    meaning: str
    first_path: str
    alias: str | None = None


def read_meanings(header: Path) -> list[str]:
    """Returns the meanings declared in plugin/wire/schema/meaning.h, in lower case."""
    names = re.findall(r"\bX\((\w+)\)\s", header.read_text(encoding="utf-8"))
    return [name.lower() for name in names if name.isupper()]


def walk(fields: list[Field], path: str) -> Iterator[tuple[str, Field]]:
    for field in fields:
        field_path = f"{path}.{field.name}"
        yield field_path, field
        yield from walk(field.members or [], field_path)


def all_messages(apis: list[Api], data: list[Message], topics: list[Topic]) -> Iterator[Message]:
    """Yields every message and variant."""
    types = apis + [record for topic in topics for record in topic.types]
    for message in [message for api in types for message in api.messages.values()] + data:
        yield message
        if message.variant is not None:
            yield message.variant


@dataclass
class Schema:
    """The whole schema, resolved."""

    apis: list[Api]
    data: list[Message]
    topics: list[Topic]
    displays: dict[str, Display] = dataclass_field(default_factory=dict)
    # Keyed by id(field), because a variant can have a different field with the same path.
    fields: dict[int, Resolved] = dataclass_field(default_factory=dict)
    headings: set[str] = dataclass_field(default_factory=set)  # filter names of headings
    privacy: dict[str, str] = dataclass_field(default_factory=dict)  # the class of each classified path

    def add_display(self, new: Display) -> None:
        """Registers a filter name. All its uses must agree on the field type, meaning and alias."""
        known = self.displays.setdefault(new.filter, new)
        for attribute in ("type", "meaning", "alias"):
            if getattr(known, attribute) != getattr(new, attribute):
                raise SchemaError(
                    f"{new.filter} has {attribute} {getattr(known, attribute)} for {known.first_path}, "
                    f"but {getattr(new, attribute)} for {new.first_path}"
                )


def resolve_field(schema: Schema, path: str, field: Field, names: Rules, meanings: Rules, elements: Rules) -> Resolved:
    label = labels.field_label(field.name)
    resolved = Resolved(NO_MEANING, label)
    if field.is_array:
        resolved.count_filter = f"kafka.{labels.snake_case(field.name)}_count"
        schema.add_display(Display(resolved.count_filter, "int32", NO_MEANING, path))
    if field.members is not None:
        if field.is_array:
            rule = elements.find(path)
            resolved.element_label = rule.columns[0] if rule else labels.singular(label)
            resolved.count_label = labels.count_label(label, resolved.element_label)
        rule = meanings.find(path)
        if rule and rule.columns[0] in STRUCTURE_MEANINGS:
            resolved.meaning = rule.columns[0]
        return resolved
    rule = meanings.find(path)
    resolved.meaning = rule.columns[0] if rule else NO_MEANING
    rule = names.find(path)
    resolved.filter = rule.columns[0] if rule else f"kafka.{labels.snake_case(field.name)}"
    kind = TYPES_BY_MEANING.get(resolved.meaning, DISPLAY_TYPES[field.type])
    alias = None
    if rule:
        kind = rule.column(1) or kind
        alias = rule.column(2)
    meaning = GENERAL_MEANINGS.get(resolved.meaning, resolved.meaning)
    schema.add_display(Display(resolved.filter, kind, meaning, path, alias))
    if alias:
        schema.add_display(Display(alias, kind, meaning, path))
    return resolved


def resolve_heading(schema: Schema, path: str, field: Field, names: Rules, table: dict[str, headings.Heading]) -> None:
    """Assigns the filter name of a structure's heading. Its members must already be resolved."""
    resolved = schema.fields[id(field)]
    keys = headings.keys(field.members or [], schema.fields)
    meaning = schema.fields[id(keys[0])].meaning if keys else NO_MEANING
    heading = table.get(meaning) if field.is_array else None
    if heading is None:
        rule = None if field.is_array else names.find(path)
        label = resolved.element_label or resolved.label
        heading = headings.Heading(rule.columns[0] if rule else f"kafka.{labels.filter_word(label)}", "string")
    resolved.filter = heading.filter
    schema.headings.add(heading.filter)
    schema.add_display(Display(heading.filter, heading.type, NO_MEANING if heading.type == "string" else meaning, path))


def check_tables(names: Rules, meanings: Rules, known_meanings: list[str]) -> None:
    for rule in meanings.rules:
        if rule.columns[0] not in known_meanings:
            raise SchemaError(f"{rule.location}: unknown meaning {rule.columns[0]}")
    for rule in names.rules:
        for name in (rule.columns[0], rule.column(2)):
            if name is not None and not FILTER.fullmatch(name):
                raise SchemaError(f"{rule.location}: {name} is not a valid filter name")
        if rule.column(1) is not None and rule.column(1) not in ALL_DISPLAY_TYPES:
            raise SchemaError(f"{rule.location}: unknown field type {rule.column(1)}")


def classify(schema: Schema, fields: list[tuple[str, Field]], privacy: Rules) -> None:
    for path, field in fields:
        if field.type in SIZED_TYPES and (rule := privacy.find(path)):
            if rule.columns[0] not in PRIVACY_CLASSES:
                raise SchemaError(f"{rule.location}: unknown class {rule.columns[0]}")
            schema.privacy[path] = rule.columns[0]


def check_builtin(schema: Schema, path: Path) -> None:
    """Rejects field types that conflict with the built-in dissector."""
    problems = []
    for line in path.read_text(encoding="utf-8").splitlines():
        if line and not line.startswith("#"):
            name, kind = line.split("\t")[:2]
            display = schema.displays.get(name)
            if display is not None and display.type != kind:
                problems.append(
                    f"{name} is {display.type} for {display.first_path}, but {kind} in the built-in dissector"
                )
    if problems:
        raise SchemaError("\n".join(problems))


def resolve(directory: Path, meaning_header: Path) -> Schema:
    """Reads and resolves a schema directory. Raises SchemaError if it is inconsistent."""
    apis, data = notation.read_directory(directory / "messages")
    data = sorted(data + notation.read_nested(directory / "nested"), key=lambda message: message.name)
    schema = Schema(apis, data, notation.read_topics(directory / "records"))
    names = Rules.read(directory / "names.tsv", 4)
    meanings = Rules.read(directory / "meanings.tsv", 2)
    elements = Rules.read(directory / "elements.tsv", 1)
    check_tables(names, meanings, read_meanings(meaning_header))
    fields = [
        row
        for message in all_messages(schema.apis, schema.data, schema.topics)
        for row in walk(message.fields, message.name)
    ]
    problems: list[str] = []
    for path, field in fields:
        try:
            schema.fields[id(field)] = resolve_field(schema, path, field, names, meanings, elements)
        except SchemaError as error:
            if str(error).split()[0] not in [problem.split()[0] for problem in problems]:
                problems.append(str(error))
    if problems:
        raise SchemaError("\n".join(problems))
    used = set(schema.displays)
    table = headings.read(directory)
    for path, field in fields:
        if field.members is not None:
            resolve_heading(schema, path, field, names, table)
    if used & schema.headings:
        raise SchemaError(f"{', '.join(sorted(used & schema.headings))}: used for both a heading and a field")
    privacy = Rules.read(directory / "privacy.tsv", 2)
    classify(schema, fields, privacy)
    for rules in (names, meanings, elements, privacy):
        rules.check_all_used()
    check_builtin(schema, directory / "builtin.tsv")
    return schema
