# SPDX-License-Identifier: GPL-2.0-or-later
"""Compares the merged schema with one release, ignoring the differences listed in schema/differences.tsv."""

from __future__ import annotations

from pathlib import Path

from tools.schema.definitions import Definition
from tools.schema.model import Layout, Message, SchemaError, layout


class KnownDifferences:
    """The rows of differences.tsv as (kind, path, older) tuples. Tracks which rows were used."""

    KINDS = ("renamed", "tag", "layout")

    def __init__(self, rows: set[tuple[str, str, str]]) -> None:
        self.rows = rows
        self.used: set[tuple[str, str, str]] = set()

    @staticmethod
    def read(path: Path) -> KnownDifferences:
        rows = set()
        for number, line in enumerate(path.read_text(encoding="utf-8").splitlines(), 1):
            if line and not line.startswith("#"):
                columns = line.split("\t")
                if len(columns) < 3 or columns[0] not in KnownDifferences.KINDS:
                    raise SchemaError(f"{path}:{number}: expected the columns kind, path, older")
                rows.add((columns[0], columns[1], columns[2]))
        return KnownDifferences(rows)

    def has(self, kind: str, path: str, older: str) -> bool:
        row = (kind, path, older)
        self.used.add(row)
        return row in self.rows

    def check_all_used(self) -> None:
        unused = sorted(self.rows - self.used)
        if unused:
            raise SchemaError("unused rows in differences.tsv: " + "; ".join(" ".join(row) for row in unused))


def compare_layouts(merged: Layout, released: Layout, path: str, known: KnownDifferences) -> list[str]:
    problems = []
    rest = list(released)
    for field in merged:
        field_path = f"{path}.{field.name}"
        if not rest or rest[0][1:5] != field[1:5]:
            if field.tag is None or not known.has("tag", field_path, "-"):
                problems.append(f"{field_path}: {field[:5]} and {rest[0][:5] if rest else None}")
            continue
        other = rest.pop(0)
        if other.name != field.name and not known.has("renamed", field_path, other.name):
            problems.append(f"{field_path} is called {other.name}")
        problems += compare_layouts(field.members or (), other.members or (), field_path, known)
    return problems + [f"{path}.{field.name}: missing" for field in rest]


def compare(message: Message, definition: Definition, version: int, known: KnownDifferences) -> list[str]:
    """Returns one line per difference. The definition may match either the message or its variant."""
    released = layout(definition.fields, version)
    flexible = version in definition.flexible
    variant = message.variant
    if variant is not None and version in variant.versions and released == layout(variant.fields, version):
        return [] if flexible == (version in variant.flexible) else [f"flexible: {flexible}"]
    if version not in message.versions:
        return ["not in the schema"]
    if flexible != (version in message.flexible):
        return [f"flexible: {flexible}"]
    problems = compare_layouts(layout(message.fields, version), released, message.name, known)
    if problems and known.has("layout", message.name, str(version)):
        return []
    return problems
