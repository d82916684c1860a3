# SPDX-License-Identifier: GPL-2.0-or-later
"""Assigns a description to every filter name: its row in descriptions.tsv, or a default derived from the schema."""

from __future__ import annotations

from collections import defaultdict
from pathlib import Path

from tools.schema.labels import filter_label
from tools.schema.resolve import Schema, all_messages, walk
from tools.schema.rules import Rules

MAX_LISTED_MESSAGES = 3


def list_messages(names: list[str]) -> str:
    """Formats the distinct names as "A", "A and B" or "A, B and 5 other messages"."""
    names = list(dict.fromkeys(names))
    if len(names) > MAX_LISTED_MESSAGES:
        listed = MAX_LISTED_MESSAGES - 1
        names[listed:] = [f"{len(names) - listed} other messages"]
    return names[0] if len(names) == 1 else f"{', '.join(names[:-1])} and {names[-1]}"


def defaults(schema: Schema) -> dict[str, str]:
    """Returns, for every filter name, a description that names the messages containing the field."""
    subjects = {name: filter_label(name) for name in schema.displays}
    subjects |= {name: f"{filter_label(name)} heading" for name in schema.headings}
    messages: dict[str, list[str]] = defaultdict(list)
    for message in all_messages(schema.apis, schema.data, schema.topics):
        for _, field in walk(message.fields, message.name):
            resolved = schema.fields[id(field)]
            assert resolved.filter
            if resolved.count_filter:
                subjects[resolved.count_filter] = f"Length of the {resolved.label} array"
            for name in filter(None, (resolved.filter, resolved.count_filter, schema.displays[resolved.filter].alias)):
                messages[name].append(message.name)
    return {name: f"{subject} in {list_messages(messages[name])}" for name, subject in subjects.items()}


def read(directory: Path, schema: Schema) -> dict[str, str]:
    """Returns the descriptions by filter name. Raises SchemaError for duplicate rows and unknown filter names."""
    rules = Rules.read(directory / "descriptions.tsv", 1)
    descriptions = defaults(schema)
    for name in descriptions:
        if rule := rules.find(name):
            descriptions[name] = rule.columns[0]
    rules.check_all_used()
    return descriptions
