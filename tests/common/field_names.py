# SPDX-License-Identifier: GPL-2.0-or-later
"""
Derives expected filter names from the rules in docs/display.md and the hand-written tables in schema/.

This is the oracle for the schema compiler's output, so it deliberately shares no code with the compiler.
"""

import csv
import functools
import re
from collections.abc import Sequence
from dataclasses import dataclass

from tests.common.tshark import REPO

SCHEMA = REPO / "schema"

KINDS = {
    "bool": "bool",
    "float64": "double",
    "uuid": "guid",
    "string": "string",
    "bytes": "bytes",
    "records": "none",
}


@dataclass(frozen=True)
class ExpectedField:
    """The expected presentation of a field. `kind` is the Wireshark field type in lowercase, without FT_."""

    filter: str
    kind: str
    # Hidden fields that have the same value and byte range.
    aliases: tuple[str, ...] = ()
    meaning: str | None = None


def snake_case(name: str) -> str:
    out = []
    for i, letter in enumerate(name):
        before = name[i - 1] if i > 0 else ""
        after = name[i + 1] if i + 1 < len(name) else ""
        if letter.isupper() and before:
            word_starts = before.islower() or before.isdigit() or (before.isupper() and after.islower())
            if word_starts:
                out.append("_")
        out.append(letter.lower())
    return "".join(out)


def _rows(file: str) -> list[list[str]]:
    """Reads a TSV table and pads each row to five columns."""
    with open(SCHEMA / file, encoding="utf-8", newline="") as lines:
        data_lines = (line for line in lines if line.strip() and not line.startswith("#"))
        table = csv.reader(data_lines, "excel-tab", quoting=csv.QUOTE_NONE)
        return [row + [""] * (5 - len(row)) for row in table]


def _matcher(pattern: str) -> re.Pattern[str]:
    return re.compile(".*".join(re.escape(part) for part in pattern.split("*")) + r"\Z", re.DOTALL)


@functools.cache
def _table(file: str) -> list[tuple[re.Pattern[str], list[str]]]:
    return [(_matcher(row[0]), row) for row in _rows(file)]


def _last_match(file: str, path: str) -> list[str] | None:
    return next((row for pattern, row in reversed(_table(file)) if pattern.match(path)), None)


@functools.cache
def field(path: str, kafka_type: str) -> ExpectedField:
    """Returns the expected presentation of a scalar field or scalar array element."""
    row = _last_match("names.tsv", path) or ["", "", "", "", ""]
    meaning_row = _last_match("meanings.tsv", path)
    meaning = meaning_row[1] if meaning_row else None
    name = row[1] or "kafka." + snake_case(path.rsplit(".", 1)[-1])
    kind = row[2] or KINDS.get(kafka_type, kafka_type)
    if kafka_type == "records":
        name = "kafka.records"
    if meaning == "timestamp":
        kind = "time"
    return ExpectedField(name, kind, (row[3],) if row[3] else (), meaning)


def count(name: str) -> str:
    return f"kafka.{snake_case(name)}_count"


@functools.cache
def _renamed() -> dict[tuple[str, str], str]:
    """Maps (parent path, former name) to the current name for each field that Kafka has renamed."""
    return {
        (path.rpartition(".")[0], older): path.rpartition(".")[2]
        for kind, path, older, *_ in _rows("differences.tsv")
        if kind == "renamed"
    }


def newest(parent: str, name: str, siblings: Sequence[str]) -> str:
    """Translates a field name from an older Kafka release to its current name."""
    current = _renamed().get((parent, name), name)
    return name if current in siblings else current
