# SPDX-License-Identifier: GPL-2.0-or-later
"""Tests explicit and default field descriptions."""

from collections.abc import Callable
from pathlib import Path

import pytest

from tools.schema import descriptions
from tools.schema.model import SchemaError
from tools.schema.resolve import resolve


def test_rows_override_defaults(make_schema: Callable[..., Path], meaning_header: Path) -> None:
    directory = make_schema(names="*.Size\tkafka.size\t\tkafka.length\n", descriptions="kafka.size\tSize in bytes\n")
    assert descriptions.read(directory, resolve(directory, meaning_header)) == {
        "kafka.error_code": "Error Code in ExampleResponse",
        "kafka.item": "Item heading in ExampleRequest",
        "kafka.items_count": "Length of the Items array in ExampleRequest",
        "kafka.length": "Length in ExampleRequest",
        "kafka.name": "Name in ExampleRequest",
        "kafka.size": "Size in bytes",
    }


@pytest.mark.parametrize("table", ["kafka.unknown\tText\n", "kafka.size\tOne\nkafka.size\tTwo\n", "kafka.size\t\n"])
def test_invalid_rows_are_rejected(make_schema: Callable[..., Path], meaning_header: Path, table: str) -> None:
    directory = make_schema(descriptions=table)
    with pytest.raises(SchemaError, match=r"descriptions\.tsv:1"):
        descriptions.read(directory, resolve(directory, meaning_header))


def test_long_message_lists_are_abbreviated() -> None:
    assert descriptions.list_messages(["A", "B", "A", "C"]) == "A, B and C"
    assert descriptions.list_messages(["A", "B", "C", "D"]) == "A, B and 2 other messages"
