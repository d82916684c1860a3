# SPDX-License-Identifier: GPL-2.0-or-later
"""Tests the assignment of filter names, types, meanings and labels."""

from collections.abc import Callable
from pathlib import Path

import pytest

from tools.schema import labels
from tools.schema.model import Resolved, SchemaError
from tools.schema.resolve import Schema, resolve, walk

MakeSchema = Callable[..., Path]


def by_path(schema: Schema) -> dict[str, Resolved]:
    return {
        path: schema.fields[id(field)]
        for api in schema.apis
        for message in api.messages.values()
        for path, field in walk(message.fields, message.name)
    }


@pytest.mark.parametrize(
    ("name", "expected"),
    [
        ("ThrottleTimeMs", "throttle_time_ms"),
        ("HWMark", "hw_mark"),
        ("V3AndBelowTopics", "v3_and_below_topics"),
        ("isKRaftController", "is_k_raft_controller"),
        ("timeoutMs", "timeout_ms"),
        ("Isr", "isr"),
    ],
)
def test_snake_case(name: str, expected: str) -> None:
    assert labels.snake_case(name) == expected


@pytest.mark.parametrize(
    ("name", "expected"),
    [
        ("ThrottleTimeMs", "Throttle Time"),
        ("TopicId", "Topic ID"),
        ("isKRaftController", "Is KRaft Controller"),
        ("GroupIds", "Group IDs"),
        ("LastOffsetOfTheBatch", "Last Offset of the Batch"),
    ],
)
def test_labels(name: str, expected: str) -> None:
    assert labels.field_label(name) == expected


@pytest.mark.parametrize(
    ("many", "one"),
    [
        ("Topics", "Topic"),
        ("Entries", "Entry"),
        ("State Batches", "State Batch"),
        ("Topic Data", "Topic"),
        ("Status", "Status"),
        ("API Keys", "API Key"),
    ],
)
def test_singular(many: str, one: str) -> None:
    assert labels.singular(many) == one


API_WITH_STRUCTURES = """api 0 Example

request ExampleRequest 0 flexible none
  Tasks []Task 0
    Count int32 0
    Name string 0
  Slots []Slot 0
    Partition int32 0
  Sums []Sum 0
    Slots []Slot 0
      Partition int32 0
  Leader Leader 0
    Partition int32 0

response ExampleResponse 0 flexible none
  ErrorCode int16 0
"""


def test_heading_filter_names(make_schema: MakeSchema, meaning_header: Path) -> None:
    """A heading is named after the meaning of its key if headings.tsv lists it for arrays, else after its label."""
    tables = {"meanings": "*.Partition\tpartition\n", "headings": "partition\tkafka.slot\tint32\n"}
    schema = resolve(make_schema(API_WITH_STRUCTURES, **tables), meaning_header)
    fields = by_path(schema)
    found = [fields[f"ExampleRequest.{name}"].filter for name in ("Tasks", "Slots", "Sums", "Leader")]
    assert found == ["kafka.task", "kafka.slot", "kafka.sum", "kafka.leader"]
    assert [schema.displays[name].type for name in found] == ["string", "int32", "string", "string"]
    assert schema.headings == set(found)


def test_heading_cannot_share_a_filter_with_a_field(make_schema: MakeSchema, meaning_header: Path) -> None:
    with pytest.raises(SchemaError, match=r"kafka\.item"):
        resolve(make_schema(names="*.Size\tkafka.item\tstring\n"), meaning_header)


@pytest.mark.parametrize(
    ("label", "element", "expected"),
    [
        ("Partition Data", "Partition", "Partitions"),
        ("Responses", "Topic", "Topics"),
        ("Results", "Log Directory", "Log Directories"),
        ("Owned Partitions", "Topic", "Owned Topics"),
        ("Assigned Topic Partitions", "Topic", "Assigned Topics"),
        ("Record Errors", "Record Error", "Record Errors"),
        ("Live Brokers", "Broker", "Live Brokers"),
    ],
)
def test_count_label(label: str, element: str, expected: str) -> None:
    assert labels.count_label(label, element) == expected


def test_default_names(make_schema: MakeSchema, meaning_header: Path) -> None:
    schema = resolve(make_schema(), meaning_header)
    fields = by_path(schema)
    assert fields["ExampleRequest.Items"].count_filter == "kafka.items_count"
    assert fields["ExampleRequest.Items"].filter == "kafka.item"
    assert fields["ExampleRequest.Items"].element_label == "Item"
    assert fields["ExampleRequest.Items.Size"].filter == "kafka.size"
    assert schema.displays["kafka.size"].type == "int32"


def test_last_matching_row_wins(make_schema: MakeSchema, meaning_header: Path) -> None:
    directory = make_schema(
        names="# comment\n*.Name\tkafka.any_name\nExample*.Items.*\tkafka.item\tstring\n"
        "Example*.Size\tkafka.item_size\n",
        meanings="*Name\tgroup_id\n*.Items.Name\ttopic_name\n",
        elements="*.Items\tThing\n",
    )
    schema = resolve(directory, meaning_header)
    fields = by_path(schema)
    assert fields["ExampleRequest.Name"].filter == "kafka.any_name"
    assert fields["ExampleRequest.Items.Name"].filter == "kafka.item"
    assert fields["ExampleRequest.Items.Size"].filter == "kafka.item_size"
    assert fields["ExampleRequest.Name"].meaning == "group_id"
    assert fields["ExampleRequest.Items.Name"].meaning == "topic_name"
    assert fields["ExampleRequest.Items"].element_label == "Thing"


def test_type_and_alias(make_schema: MakeSchema, meaning_header: Path) -> None:
    schema = resolve(make_schema(names="*.Size\tkafka.size\tuint64\tkafka.other_size\tnote\n"), meaning_header)
    assert schema.displays["kafka.size"].alias == "kafka.other_size"
    assert schema.displays["kafka.other_size"].type == "uint64"
    assert schema.displays["kafka.other_size"].alias is None


def test_a_timestamp_is_a_time(make_schema: MakeSchema, meaning_header: Path) -> None:
    api = "api 0 A\nrequest ARequest 0 flexible none\n  At int64 0+\nresponse AResponse 0 flexible none\n"
    schema = resolve(make_schema(api, meanings="*.At\ttimestamp\n"), meaning_header)
    assert schema.displays["kafka.at"].type == "time"


@pytest.mark.parametrize(
    ("tables", "message"),
    [
        ({"names": "*.Size\tkafka.name\n"}, "kafka.name has type"),
        ({"meanings": "*.Items.Name\ttopic_name\n"}, "kafka.name has meaning"),
        ({"names": "*.Size\tkafka.size\t\tkafka.name\n"}, "kafka.name has type"),
        ({"names": "*.Color\tkafka.color\n"}, "applies to no field"),
        ({"names": "*.Size\tkafka.a\n*ExampleRequest*Size\tkafka.b\n"}, "names.tsv:1: .* applies to no field"),
        ({"meanings": "*.Size\tcolor\n"}, "unknown meaning color"),
        ({"names": "*.Size\tkafka.size\tint\n"}, "unknown field type int"),
        ({"names": "*.Size\tSize\n"}, "not a valid filter name"),
        ({"names": "*.Size kafka.size\n"}, "names.tsv:1"),
        ({"elements": "*.Item\tThing\n"}, "applies to no field"),
        ({"builtin": "kafka.size\tint64\t4.0\n"}, "kafka.size is int32 .* int64 in the built-in"),
    ],
)
def test_bad_tables_are_rejected(make_schema: MakeSchema, meaning_header: Path, tables: dict, message: str) -> None:
    with pytest.raises(SchemaError, match=message):
        resolve(make_schema(**tables), meaning_header)


def test_a_variant_may_have_another_field_of_the_same_name(make_schema: MakeSchema, meaning_header: Path) -> None:
    api = (
        "api 0 A\nrequest ARequest 0-1 flexible none\n  Things []string 0+\nvariant ARequest 0 flexible none\n"
        "  Things string 0\nresponse AResponse 0-1 flexible none\n"
    )
    schema = resolve(make_schema(api), meaning_header)
    request = schema.apis[0].messages["request"]
    assert request.variant is not None
    assert schema.fields[id(request.fields[0])].count_filter == "kafka.things_count"
    assert schema.fields[id(request.variant.fields[0])].count_filter is None
