# SPDX-License-Identifier: GPL-2.0-or-later
"""
Checks every field of every internal topic record type and version against Kafka's serializers.

The randomly generated keys and values are wrapped in Fetch responses.
"""

import itertools
from collections.abc import Iterator, Sequence
from pathlib import Path

import pytest

from tests.common.internal_topics import batch, fetch_capture
from tests.common.tshark import Item, Tshark
from tests.wire.conformance import expected, pdml
from tests.wire.conformance.compare import MAX_REPORTED, Comparison
from tests.wire.conformance.expected import Part, Record

(RECORDS_FILE,) = expected.DIRECTORY.glob("records-*.jsonl.gz")
# Number of (record type, version) pairs in Kafka 4.4.0.
PAIRS = 76
# Items that precede the message fields in a key or value.
PREFIX_ITEMS = {"kafka.record_type", "kafka.record_version", "kafka.record_frame_version", "_ws.expert"}


def differences(tshark: Tshark, record: Record, part: Part | None, shown: Item | None) -> Iterator[str]:
    if part is None or shown is None:
        return
    items = [item for item in shown.children if item.name not in PREFIX_ITEMS]
    yield from Comparison(record, shown, part.message, False, tshark.version()).message_differences(part.fields, items)


def shown_records(tshark: Tshark, directory: Path, records: Sequence[Record]) -> Iterator[tuple[Record, Item]]:
    """Pairs each record with its tree item, using one Fetch response per topic."""
    topics = itertools.groupby(records, lambda record: record.topic)
    sets = [(topic, [(r.key.data if r.key else None, r.value.data) for r in group]) for topic, group in topics]
    path = fetch_capture([(topic, batch(pairs)) for topic, pairs in sets]).write(directory / "made.pcap")
    items = [item for _, root in pdml.kafka_items(tshark, path) for item in root.walk() if item.name == "kafka.record"]
    yield from zip(records, items, strict=True)


def test_every_field_is_shown(tshark: Tshark, scratch: Path) -> None:
    found = []
    for record, item in shown_records(tshark, scratch, expected.read_records(RECORDS_FILE)):
        types = item.display_values("kafka.record_type")
        if len(types) != 1 or not record.value.message.startswith(types[0]):
            found.append(f"{record}: type {types}")
        found += differences(tshark, record, record.key, item.first("kafka.message_key"))
        found += differences(tshark, record, record.value, item.first("kafka.message_value"))
    if found:
        lines = "\n  ".join(found[:MAX_REPORTED])
        pytest.fail(f"{len(found)} differences\n  {lines}", pytrace=False)


def test_corpus_has_every_type_and_version() -> None:
    records = expected.read_records(RECORDS_FILE)
    assert len({(record.topic, record.type, record.version) for record in records}) == PAIRS
