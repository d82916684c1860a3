# SPDX-License-Identifier: GPL-2.0-or-later
"""Selects the field that identifies a structure. Its value appears in the structure's heading."""

from __future__ import annotations

from dataclasses import dataclass
from pathlib import Path

from tools.schema.model import Field, Resolved

# Potential secrets and long texts never appear in headings.
EXCLUDED = {"secret", "config_value", "described_config_value", "error_message", "sasl_bytes"}
IDENTIFYING = {"partition", "broker_id"}  # numeric identifiers


@dataclass
class Heading:
    """The filter name and field type of a heading."""

    filter: str
    type: str


def read(directory: Path) -> dict[str, Heading]:
    """Reads headings.tsv, keyed by the meaning of the identifying field."""
    text = (directory / "headings.tsv").read_text(encoding="utf-8")
    rows = (line.split("\t") for line in text.splitlines() if line and not line.startswith("#"))
    return {meaning: Heading(name, kind) for meaning, name, kind in rows}


def rank(field: Field, meaning: str) -> int:
    """Rates how well a field identifies its structure: 1 is best, higher is worse, and 0 means unusable."""
    if meaning in EXCLUDED or field.type == "records":
        return 0
    if field.is_array:
        return 3
    if field.type == "string" or meaning in IDENTIFYING or meaning == "text_bytes":
        return 1
    if field.type == "uuid":
        return 2
    if field.type in ("bytes", "float64"):
        return 0
    return 4 if meaning == "error_code" else 3


def keys(fields: list[Field], resolved: dict[int, Resolved]) -> list[Field]:
    """Returns the identifying fields, best first. The later ones are fallbacks for versions that lack the first."""
    ranks = {id(field): rank(field, resolved[id(field)].meaning) for field in fields}
    return sorted((field for field in fields if ranks[id(field)] > 0), key=lambda field: ranks[id(field)])
