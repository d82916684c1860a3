# SPDX-License-Identifier: GPL-2.0-or-later
"""
Checks group protocol payloads and principals serialized by Kafka, in every message that can carry them.

corpus.jsonl contains the bytes and the expected fields; regenerate.sh rebuilds it.
"""

import json
from functools import cache
from pathlib import Path
from typing import NamedTuple

import pytest

from tests.common.dissection import Dissection, dissect
from tests.common.nested_messages import describe_groups, envelope, join_group, sync_group
from tests.common.pcap_writer import Capture, Connection
from tests.common.pdus import STRUCT_FIELDS
from tests.common.tshark import Item, Tshark, scratch_dir

CORPUS = Path(__file__).resolve().parent / "corpus.jsonl"


class Case(NamedTuple):
    title: str
    kind: str
    type: str
    name: str
    data: bytes
    fields: list[tuple[str, str]]


def cases() -> list[Case]:
    found = []
    for line in CORPUS.read_text(encoding="utf-8").splitlines():
        row = json.loads(line)
        fields = [(name, value) for name, value in row["fields"]]
        found.append(Case(row["title"], row["kind"], row["type"], row["name"], bytes.fromhex(row["bytes"]), fields))
    return found


CASES = cases()
GROUPS = [case for case in CASES if case.kind != "principal"]
PRINCIPALS = [case for case in CASES if case.kind == "principal"]


@cache
def dissect_corpus(tshark: Tshark) -> Dissection:
    """Dissects all cases in one capture, with one connection per case."""
    capture = Capture()
    for number, case in enumerate(CASES):
        connection = Connection(capture, client_port=30000 + number).open()
        if case.kind == "principal":
            envelope(connection, case.data)
            continue
        metadata, assignment = (case.data, b"") if case.kind == "metadata" else (b"", case.data)
        join_group(connection, case.type, case.name, metadata)
        sync_group(connection, 5, case.type, case.name, assignment)
        # SyncGroup v0 carries neither the protocol type nor the protocol name.
        sync_group(connection, 0, case.type, case.name, assignment)
        describe_groups(connection, case.type, case.name, metadata, assignment)
        connection.close()
    return dissect(tshark, capture, scratch_dir())


AUXILIARY_FIELDS = {"kafka.bytes_length", "kafka.timestamp"}


def decoded_fields(item: Item) -> list[tuple[str, str]]:
    """Returns (name, value) for an item's descendants in wire order, except lengths, headings and generated fields."""
    return [
        (descendant.name, descendant.show)
        for child in item.children
        for descendant in child.walk()
        if descendant.name.startswith("kafka.")
        and not descendant.hidden
        and descendant.name not in AUXILIARY_FIELDS | STRUCT_FIELDS
    ]


def payload_items(found: Dissection, case: Case, filters: tuple[str, ...]) -> list[Item]:
    """Returns the non-empty bytes fields with the given filter names on a case's connection."""
    port = str(30000 + CASES.index(case))
    items = []
    for packet in found.packets:
        tcp = next(proto for proto in packet.protos if proto.name == "tcp")
        if port in (tcp.display_values("tcp.srcport") + tcp.display_values("tcp.dstport")):
            items += [item for proto in packet.named("kafka") for name in filters for item in proto.all(name)]
    return [item for item in items if item.show]


@pytest.mark.parametrize("case", [case for case in GROUPS if case.kind == "metadata"], ids=lambda case: case.title)
def test_metadata(tshark: Tshark, case: Case) -> None:
    """Member metadata is decoded in JoinGroup requests and responses, and in DescribeGroups responses."""
    items = payload_items(dissect_corpus(tshark), case, ("kafka.protocol_metadata", "kafka.member_metadata"))
    assert [item.name for item in items] == [
        "kafka.protocol_metadata",
        "kafka.member_metadata",
        "kafka.member_metadata",
    ]
    for item in items:
        assert item.show == case.data.hex(":")
        assert decoded_fields(item) == case.fields


@pytest.mark.parametrize("case", [case for case in GROUPS if case.kind == "assignment"], ids=lambda case: case.title)
def test_assignment(tshark: Tshark, case: Case) -> None:
    """Assignments are decoded in SyncGroup, with or without an explicit protocol type, and in DescribeGroups."""
    items = payload_items(dissect_corpus(tshark), case, ("kafka.member_assignment",))
    assert len(items) == 5
    for item in items:
        assert item.show == case.data.hex(":")
        assert decoded_fields(item) == case.fields


@pytest.mark.parametrize("case", PRINCIPALS, ids=lambda case: case.title)
def test_principal(tshark: Tshark, case: Case) -> None:
    (item,) = payload_items(dissect_corpus(tshark), case, ("kafka.request_principal",))
    assert decoded_fields(item) == case.fields


def test_no_expert_infos(tshark: Tshark) -> None:
    found = dissect_corpus(tshark)
    assert found.malformed == []
    assert [expert for expert in found.kafka_experts if expert.severity in ("note", "warning", "error")] == []


def test_every_byte_is_shown(tshark: Tshark) -> None:
    """The decoded fields cover every byte of the payload."""
    for case in GROUPS:
        filters = ("kafka.protocol_metadata", "kafka.member_assignment")
        for item in payload_items(dissect_corpus(tshark), case, filters):
            covered = bytearray(item.size)
            for descendant in item.walk():
                if descendant is not item and descendant.name.startswith("kafka."):
                    start = descendant.pos - item.pos
                    covered[start : start + descendant.size] = b"\1" * descendant.size
            # Skip any length prefix.
            prefix = item.size - len(case.data)
            assert all(covered[prefix:]), case.title
