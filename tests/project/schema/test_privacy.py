# SPDX-License-Identifier: GPL-2.0-or-later
"""Tests the classification of fields for redaction."""

from collections.abc import Callable
from pathlib import Path

import pytest

from tools.schema import privacy
from tools.schema.model import SchemaError
from tools.schema.resolve import PRIVACY_CLASSES, SIZED_TYPES, all_messages, resolve, walk

MakeSchema = Callable[..., Path]


def test_every_field_is_classified(schema_dir: Path, meaning_header: Path) -> None:
    schema = resolve(schema_dir, meaning_header)
    messages = all_messages(schema.apis, schema.data, schema.topics)
    fields = [row for message in messages for row in walk(message.fields, message.name) if row[1].type in SIZED_TYPES]
    assert len(fields) > 500
    assert [path for path, _ in fields if path not in schema.privacy] == [], "add these to schema/privacy.tsv"
    for path, field in fields:
        meaning = schema.fields[id(field)].meaning
        if meaning in ("secret", "sasl_bytes", "error_message", "records") or meaning.endswith("config_value"):
            assert schema.privacy[path] != "safe", path


def test_an_unclassified_field_is_private(make_schema: MakeSchema, meaning_header: Path) -> None:
    table = privacy.table(resolve(make_schema(privacy="*.Items.Name\tsafe\n"), meaning_header))
    assert PRIVACY_CLASSES[table["ExampleRequest.Items.Name"]] == "safe"
    assert PRIVACY_CLASSES[table["ExampleRequest.Name"]] == "private"


def test_an_unknown_class_is_rejected(make_schema: MakeSchema, meaning_header: Path) -> None:
    with pytest.raises(SchemaError, match="unknown class public"):
        resolve(make_schema(privacy="*.Name\tpublic\n"), meaning_header)
