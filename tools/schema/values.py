# SPDX-License-Identifier: GPL-2.0-or-later
"""Generates the C tables that name enumerated values."""

from __future__ import annotations

import re
from pathlib import Path

from tools.schema.emit import HEADER, c_string
from tools.schema.model import SchemaError
from tools.schema.rules import Rules


def read(directory: Path, meanings: list[str]) -> dict[str, dict[int, str]]:
    """Reads values.tsv as the names by meaning and value."""
    enumerations: dict[str, dict[int, str]] = {}
    for row in Rules.read(directory / "values.tsv", 2).rules:
        value, name = row.columns[0], row.column(1)
        if row.pattern not in meanings:
            raise SchemaError(f"{row.location}: unknown meaning {row.pattern}")
        if name is None or not re.fullmatch(r"-?\d+", value):
            raise SchemaError(f"{row.location}: expected an integer and a name")
        names = enumerations.setdefault(row.pattern, {})
        if int(value) in names:
            raise SchemaError(f"{row.location}: {value} already has a name")
        names[int(value)] = name
    return enumerations


def write(enumerations: dict[str, dict[int, str]]) -> str:
    output = [HEADER + '#include "host/value_names.h"', ""]
    for meaning, names in enumerations.items():
        output += [
            f"static const value_string {meaning}_names[] = {{",
            *(f"    {{(uint32_t){value}, {c_string(name)}}}," for value, name in names.items()),
            "    {0, NULL},",
            "};",
            "",
        ]
    output += [
        "const value_string *const kafka_enumerations[KAFKA_MEANING_COUNT] = {",
        *(f"    [KAFKA_MEANING_{meaning.upper()}] = {meaning}_names," for meaning in enumerations),
        "};",
        "",
    ]
    return "\n".join(output)
