# SPDX-License-Identifier: GPL-2.0-or-later
"""Generates the table that tells the redaction which fields it may keep."""

from __future__ import annotations

from tools.schema.emit import HEADER
from tools.schema.resolve import PRIVACY_CLASSES, Schema, all_messages, walk


def table(schema: Schema) -> dict[str, int]:
    """Returns an index into PRIVACY_CLASSES for each field's path, in the order of enum kafka_path."""
    return {
        path: PRIVACY_CLASSES.index(schema.privacy.get(path, "private"))
        for message in all_messages(schema.apis, schema.data, schema.topics)
        for path, _ in walk(message.fields, message.name)
    }


def write(schema: Schema) -> str:
    rows = [f"    {number}, /* {path} */" for path, number in table(schema).items()]
    start = HEADER + '#include "wire/schema/privacy.h"\n\nconst uint8_t kafka_privacy[] = {\n    0,'
    return "\n".join([start, *rows, "};", ""])
