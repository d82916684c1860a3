# SPDX-License-Identifier: GPL-2.0-or-later
"""Reads the hand-written tables in schema/ whose rows select fields by a pattern for Message.Path.Field."""

from __future__ import annotations

import re
from dataclasses import dataclass
from pathlib import Path

from tools.schema.model import SchemaError


@dataclass
class Rule:
    """A table row. `used` is set once the row has been the winning match for a field."""

    location: str
    pattern: str
    columns: list[str]
    regex: re.Pattern[str]
    used: bool = False

    def column(self, index: int) -> str | None:
        """Returns a column, counting from 0 after the pattern, or None if it is empty or missing."""
        return (self.columns[index] or None) if index < len(self.columns) else None


class Rules:
    def __init__(self, rules: list[Rule]) -> None:
        self.rules = rules

    @staticmethod
    def read(path: Path, columns: int) -> Rules:
        """Reads a table with 1 to `columns` columns after the pattern. Lines starting with "#" are comments."""
        rules = []
        for number, line in enumerate(path.read_text(encoding="utf-8").splitlines(), 1):
            if not line.strip() or line.startswith("#"):
                continue
            location = f"{path.name}:{number}"
            pattern, *rest = [column.strip() for column in line.split("\t")]
            if not rest or not rest[0] or len(rest) > columns:
                raise SchemaError(f"{location}: expected a pattern and 1 to {columns} more tab-separated columns")
            if not re.fullmatch(r"[\w.*]+", pattern):
                raise SchemaError(f"{location}: {pattern} is not a valid pattern")
            rules.append(Rule(location, pattern, rest, re.compile(pattern.replace(".", r"\.").replace("*", ".*"))))
        return Rules(rules)

    def find(self, path: str) -> Rule | None:
        """Returns the last matching row and marks it as used."""
        for rule in reversed(self.rules):
            if rule.regex.fullmatch(path):
                rule.used = True
                return rule
        return None

    def check_all_used(self) -> None:
        """Rejects unused rows: the field was removed, the pattern is wrong, or later rows shadow it."""
        unused = [f"{rule.location}: {rule.pattern} applies to no field" for rule in self.rules if not rule.used]
        if unused:
            raise SchemaError("\n".join(unused))
