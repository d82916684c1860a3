# SPDX-License-Identifier: GPL-2.0-or-later
"""Writes the resolved schema as C tables."""

from __future__ import annotations

import json

from tools.schema import headings
from tools.schema.labels import filter_label
from tools.schema.model import OPEN_END, Api, Field, Message, Topic, Versions
from tools.schema.resolve import Schema

MASK_BITS = 32  # width of a version bitmask; all versions are below this

HEADER = """/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Generated from schema/ by tools/schema/compile.py. Do not edit. */
"""


def c_string(text: str | None) -> str:
    """Returns a C string literal or NULL. JSON escapes are valid C for all characters used in the schema."""
    return "NULL" if text is None else json.dumps(text, ensure_ascii=False)


def c_path(path: str) -> str:
    """Returns the constant for a field's dotted path, which starts with the name of its message."""
    return "KAFKA_PATH_" + path.replace(".", "_")


def c_versions(versions: Versions) -> str:
    last = "INT16_MAX" if versions.last == OPEN_END else str(versions.last)
    return f"{{{versions.first}, {last}}}"


def boundaries(fields: list[Field]) -> set[int]:
    """Returns the versions in which any field, at any depth, changes its presence, nullability or tagging."""
    found: set[int] = set()
    for field in fields:
        for versions in (field.versions, field.nullable, field.tagged):
            if versions:
                found |= {versions.first, versions.last + 1}
        if field.members is not None:
            found |= boundaries(field.members)
    return found


def layout_changes(message: Message) -> int:
    """Returns a bitmask in which bit n is set if version n is the first or its layout differs from version n - 1."""
    found = {message.versions.first} | boundaries(message.fields)
    if message.flexible:
        found |= {message.flexible.first, message.flexible.last + 1}
    if message.variant is not None:
        found |= {message.variant.versions.first, message.variant.versions.last + 1}
    mask = sum(1 << version for version in found if version in message.versions and version < MASK_BITS)
    return mask if message.variant is None else mask | layout_changes(message.variant)


class SchemaWriter:
    """Emits each structure before its first use. A variant shares the structures that it leaves unchanged."""

    def __init__(self, schema: Schema) -> None:
        self.schema = schema
        self.rows = {name: row for row, name in enumerate(sorted(schema.displays))}
        self.lines: list[str] = []
        self.names: dict[str, str] = {}  # maps a structure definition to its C name

    def row(self, filter_name: str | None) -> str:
        return "UINT16_MAX" if filter_name is None else str(self.rows[filter_name])

    def field(self, field: Field, path: str) -> str:
        resolved = self.schema.fields[id(field)]
        members = "NULL" if field.members is None else "&" + self.structure(field.type, field.members, path)
        kind = "STRUCT" if field.members is not None else field.type.upper()
        parts = [
            f".name = {c_string(field.name)}",
            f".path = {c_path(path)}",
            f".type = KAFKA_TYPE_{kind}",
            f".is_array = {str(field.is_array).lower()}",
            f".versions = {c_versions(field.versions)}",
            f".nullable = {c_versions(field.nullable)}",
            f".tagged = {c_versions(field.tagged)}",
            f".tag = {-1 if field.tag is None else field.tag}",
            f".meaning = KAFKA_MEANING_{resolved.meaning.upper()}",
            f".display = {self.row(resolved.filter)}",
            f".count_display = {self.row(resolved.count_filter)}",
            f".label = {c_string(resolved.label)}",
            f".element_label = {c_string(resolved.element_label)}",
            f".count_label = {c_string(resolved.count_label)}",
            f".members = {members}",
        ]
        return "    {" + ", ".join(parts) + "},"

    def structure(self, name: str, fields: list[Field], path: str) -> str:
        rows = [self.field(field, f"{path}.{field.name}") for field in fields]
        definition = "\n".join([name, *rows])
        if definition in self.names:
            return self.names[definition]
        c_name = path.replace(".", "_")
        while c_name in self.names.values():
            c_name += "_variant"
        self.names[definition] = c_name
        if rows:
            self.lines += [f"static const struct kafka_field {c_name}_fields[] = {{", *rows, "};"]
        array = f"{c_name}_fields" if rows else "NULL"
        keys = [str(fields.index(key)) for key in headings.keys(fields, self.schema.fields)]
        if keys:
            self.lines.append(f"static const uint8_t {c_name}_keys[] = {{{', '.join(keys)}}};")
        self.lines += [
            f"static const struct kafka_struct {c_name} = {{{array}, {len(rows)}, "
            f"{c_name + '_keys' if keys else 'NULL'}, {len(keys)}}};",
            "",
        ]
        return c_name

    def message(self, message: Message) -> str:
        """Emits the structures of a message and returns its C initializer."""
        variant = "NULL"
        if message.variant is not None:
            initializer = self.message(message.variant)
            c_name = f"{message.name}_variant_message"
            self.lines += [f"static const struct kafka_message {c_name} = {initializer};", ""]
            variant = f"&{c_name}"
        body = self.structure(message.name, message.fields, message.name)
        return (
            f"{{{c_string(message.name)}, {c_versions(message.versions)}, {c_versions(message.flexible)}, "
            f"{layout_changes(message):#x}, &{body}, {variant}, {{0}}}}"
        )

    def pair(self, api: Api, kinds: tuple[str, str]) -> str:
        """Returns the C initializer of an API or record type, with NULL for a missing message."""
        names = []
        for kind in kinds:
            message = api.messages.get(kind)
            names.append("NULL" if message is None else f"&{message.name}_message")
            if message is not None:
                initializer = self.message(message)
                self.lines += [f"static const struct kafka_message {message.name}_message = {initializer};", ""]
        return f"{{{api.key}, {c_string(api.name)}, {names[0]}, {names[1]}}}"

    def topic(self, topic: Topic) -> str:
        """Returns the C initializer of an internal topic."""
        rows = [f"    {self.pair(record, ('key', 'value'))}," for record in topic.types]
        c_name = f"records_of{topic.name}"
        self.lines += [f"static const struct kafka_record_type {c_name}[] = {{", *rows, "};", ""]
        return f"{{{c_string(topic.name)}, {c_name}, {len(rows)}}}"

    def write(self) -> str:
        api_rows = [f"    {self.pair(api, ('request', 'response'))}," for api in self.schema.apis]
        topic_rows = [f"    {self.topic(topic)}," for topic in self.schema.topics]
        data_rows = [f"    {self.message(message)}," for message in self.schema.data]
        return "\n".join(
            [
                HEADER + '#include "wire/schema/schema.h"',
                "",
                *self.lines,
                "const struct kafka_api kafka_apis[] = {",
                *api_rows,
                "};",
                f"const size_t kafka_api_count = {len(api_rows)};",
                "",
                "const struct kafka_message kafka_data_messages[] = {",
                *data_rows,
                "};",
                f"const size_t kafka_data_message_count = {len(data_rows)};",
                "",
                "const struct kafka_record_topic kafka_record_topics[] = {",
                *topic_rows,
                "};",
                f"const size_t kafka_record_topic_count = {len(topic_rows)};",
                "",
            ]
        )

    def write_displays(self, descriptions: dict[str, str]) -> str:
        """Returns the C table of Wireshark fields. `descriptions` is keyed by filter name."""
        rows = []
        for name in sorted(self.schema.displays):
            display = self.schema.displays[name]
            alias = "KAFKA_NO_ALIAS" if display.alias is None else self.row(display.alias)
            kind, meaning = f"KAFKA_DISPLAY_{display.type.upper()}", f"KAFKA_MEANING_{display.meaning.upper()}"
            is_heading = str(name in self.schema.headings).lower()
            texts = ", ".join(map(c_string, (name, filter_label(name), descriptions[name])))
            rows.append(f"    {{{texts}, {kind}, {meaning}, {alias}, {is_heading}}},")
        return "\n".join(
            [
                HEADER + '#include "view/item/display.h"',
                "",
                "const struct kafka_display kafka_displays[] = {",
                *rows,
                "};",
                f"const size_t kafka_display_count = {len(rows)};",
                "",
            ]
        )
