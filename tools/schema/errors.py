# SPDX-License-Identifier: GPL-2.0-or-later
"""Combines the generated error codes (errors.tsv) with the hand-written tables about them."""

from __future__ import annotations

from collections import Counter
from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path

from tools.schema.emit import HEADER, c_string
from tools.schema.model import SchemaError
from tools.schema.rules import Rules

SEVERITIES = ("chat", "note", "warning")


@dataclass
class Error:
    code: int
    name: str
    retriable: bool
    description: str


def read_table(path: Path, columns: int) -> dict[int, list[str]]:
    """Returns the rows of a table, keyed by the error code in the first column."""
    rows: dict[int, list[str]] = {}
    for number, line in enumerate(path.read_text(encoding="utf-8").splitlines(), 1):
        if line and not line.startswith("#"):
            code, *rest = line.split("\t")
            if len(rest) != columns - 1 or not all(rest) or int(code) in rows:
                raise SchemaError(f"{path.name}:{number}: expected {columns} columns and a unique code")
            rows[int(code)] = rest
    return rows


def read(directory: Path) -> list[Error]:
    names = read_table(directory / "errors.tsv", 3)
    descriptions = read_table(directory / "error-descriptions.tsv", 2)
    if names.keys() != descriptions.keys():
        different = ", ".join(str(code) for code in sorted(names.keys() ^ descriptions.keys()))
        raise SchemaError(f"errors.tsv and error-descriptions.tsv list different codes: {different}")
    return [Error(code, names[code][0], names[code][1] == "retriable", descriptions[code][0]) for code in sorted(names)]


def severities(directory: Path, errors: list[Error], apis: Mapping[int, str]) -> dict[int, dict[int, str]]:
    """Returns severities indexed by error code, then by API key. `apis` maps API keys to names."""
    rules = Rules.read(directory / "error-severities.tsv", 1)
    for rule in rules.rules:
        if rule.columns[0] not in SEVERITIES:
            raise SchemaError(f"{rule.location}: {rule.columns[0]} is not one of {', '.join(SEVERITIES)}")
    found: dict[int, dict[int, str]] = {}
    for error in errors:
        matches = {key: rules.find(f"{name}.{error.name}") for key, name in apis.items()}
        default = "note" if error.retriable else "warning"
        found[error.code] = {key: rule.columns[0] if rule else default for key, rule in matches.items()}
    rules.check_all_used()
    return found


def causes(directory: Path, errors: list[Error], apis: Mapping[int, str]) -> list[tuple[int, int, str]]:
    """Returns (API key, error code, explanation) for every match in error-causes.tsv."""
    rules = Rules.read(directory / "error-causes.tsv", 1)
    found = [
        (key, error.code, rule.columns[0])
        for error in errors
        for key, name in apis.items()
        if (rule := rules.find(f"{name}.{error.name}"))
    ]
    rules.check_all_used()
    return found


def write(
    errors: list[Error],
    by_api: Mapping[int, Mapping[int, str]],
    api_causes: list[tuple[int, int, str]],
) -> str:
    """Returns the C error tables, given the results of severities() and causes().

    Each error stores its most common severity. APIs with a different one go into a table of exceptions.
    """
    rows, exceptions = [], []
    for error in errors:
        (default, _), *_ = Counter(by_api[error.code].values()).most_common(1)
        values = [str(error.code), c_string(error.name), _severity(default), c_string(error.description)]
        values.append(str(error.retriable).lower())
        rows.append(f"    {{{', '.join(values)}}},")
        exceptions += [
            f"    {{{error.code}, {key}, {_severity(severity)}}},"
            for key, severity in sorted(by_api[error.code].items())
            if severity != default
        ]
    return "\n".join(
        [
            HEADER + '#include "wire/schema/errors.h"',
            "",
            "const struct kafka_error kafka_errors[] = {",
            *rows,
            "};",
            f"const size_t kafka_error_count = {len(rows)};",
            "",
            "const struct kafka_error_exception kafka_error_exceptions[] = {",
            *exceptions,
            "};",
            f"const size_t kafka_error_exception_count = {len(exceptions)};",
            "",
            "const struct kafka_error_cause kafka_error_causes[] = {",
            *(f"    {{{key}, {code}, {c_string(text)}}}," for key, code, text in api_causes),
            "};",
            f"const size_t kafka_error_cause_count = {len(api_causes)};",
            "",
        ]
    )


def _severity(name: str) -> str:
    return f"KAFKA_SEVERITY_{name.upper()}"
