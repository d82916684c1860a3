# SPDX-License-Identifier: GPL-2.0-or-later
"""Generates the C enums for API keys, error codes and field paths."""

from __future__ import annotations

import re

from tools.schema.emit import HEADER, c_path
from tools.schema.errors import Error
from tools.schema.resolve import Schema, all_messages, walk


def c_name(name: str) -> str:
    """Converts FindCoordinator to FIND_COORDINATOR."""
    return re.sub(r"(?<=[a-z0-9])(?=[A-Z])", "_", name).upper()


def write(schema: Schema, errors: list[Error]) -> str:
    apis = [f"    KAFKA_API_{c_name(api.name)} = {api.key}," for api in schema.apis]
    codes = [f"    KAFKA_ERROR_{error.name} = {error.code}," for error in errors]
    messages = all_messages(schema.apis, schema.data, schema.topics)
    paths = dict.fromkeys(c_path(path) for message in messages for path, _ in walk(message.fields, message.name))
    return "\n".join(
        [
            HEADER + "#ifndef KAFKA_SCHEMA_KEYS_H",
            "#define KAFKA_SCHEMA_KEYS_H",
            "",
            "enum kafka_api_key {",
            *apis,
            "};",
            "",
            "enum kafka_error_code {",
            *codes,
            "};",
            "",
            "enum kafka_path {",
            "    KAFKA_PATH_NONE,",
            *(f"    {path}," for path in paths),
            "    KAFKA_PATH_COUNT,",
            "};",
            "",
            "#endif",
            "",
        ]
    )
