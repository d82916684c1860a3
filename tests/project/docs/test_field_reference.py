# SPDX-License-Identifier: GPL-2.0-or-later
"""docs/fields.md matches the plugin, and every field has a description."""

import pytest

from tests.common.tshark import Tshark
from tools.field_reference import PAGE, Field, plugin_fields, render


@pytest.fixture(scope="module")
def fields() -> list[Field]:
    return plugin_fields(Tshark())


def test_page_is_current(fields: list[Field]) -> None:
    page = PAGE.read_text(encoding="utf-8")
    assert page.splitlines() == render(fields).splitlines(), "run: python3 -m tools.field_reference"


def test_every_field_has_a_description(fields: list[Field]) -> None:
    assert [field.name for field in fields if not field.is_expert and not field.description] == []


def test_only_unused_builtin_fields_are_omitted(fields: list[Field]) -> None:
    names = {field.name for field in fields}
    assert {"kafka.len", "kafka.topic_name", "kafka.request_missing"} <= names
    assert "kafka.ei_kafka_zero_decompression_length" not in names
