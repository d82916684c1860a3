# SPDX-License-Identifier: GPL-2.0-or-later
"""One-line summaries of internal topic records, in the tree and in the Info column."""

import re
from pathlib import Path

from tests.common.internal_topics import (
    METADATA,
    OFFSETS,
    TRANSACTIONS,
    batch,
    dissect_records,
    fetch_capture,
    metadata_record,
    offset_commit_key,
    offset_commit_value,
    partition_change,
    transaction_value,
)
from tests.common.messages import compact, compact_array, int16, int32, int64, string
from tests.common.record_capture import TOPIC_ID
from tests.common.records import COMPRESSORS, GZIP, LegacyRecord, Record, compressed_batch, legacy_wrapper
from tests.common.tshark import REPO, Tshark

COMMIT = offset_commit_key("billing", "orders", 3)
GROUP = int16(2) + string("billing")


def group_value(members: int) -> bytes:
    member = string("m") + string(None) + string("client") + string("/host") + int32(1) + int32(1) + int32(0) + int32(0)
    head = int16(3) + string("consumer") + int32(5) + string("range") + string("m") + int64(0)
    return head + int32(members) + member * members


SUMMARIES = {
    OFFSETS: [
        (COMMIT, offset_commit_value(3, 4711), "group billing commits orders 3 at 4711"),
        (COMMIT, None, "group billing deletes offset of orders 3"),
        (offset_commit_key("a, b\n", "orders", 3), None, 'group "a, b\\x0a" deletes offset of orders 3'),
        (GROUP, group_value(2), "group billing: generation 5, 2 members"),
        (GROUP, group_value(1), "group billing: generation 5, 1 member"),
        (GROUP, None, "group billing is removed"),
        (int16(8) + string("g") + string("m"), None, "group g: member m, current member assignment is removed"),
        # Undecodable records fall back to hex.
        (int16(99), b"\0\0", "key 0063, value 0000"),
        (COMMIT, b"\0\x09", "value 0009"),
    ],
    TRANSACTIONS: [
        (int16(0) + string("tx-1"), transaction_value(2), "tx-1: prepare commit"),
        (int16(0) + string("tx-1"), None, "tx-1 is removed"),
    ],
    METADATA: [
        (None, metadata_record(2, 0, compact("orders") + TOPIC_ID + b"\0"), "topic orders"),
        (None, partition_change((1, int32(3))), "partition orders 1: leader 3"),
        (None, partition_change((0, compact_array([int32(3), int32(1)]))), "partition orders 1: in sync 3,1"),
        (None, metadata_record(9, 0, TOPIC_ID + b"\0"), "topic orders is removed"),
        (None, metadata_record(7, 0, int32(3) + int64(9) + b"\0"), "fence broker 3"),
        (None, metadata_record(20, 0, b"\0"), "value 01140000"),
    ],
}


def test_tree_labels(tshark: Tshark, scratch: Path) -> None:
    sets = [(topic, batch([row[:2] for row in rows])) for topic, rows in SUMMARIES.items()]
    found = [
        record.showname.split(", ", 1)[1]
        for pdu in dissect_records(tshark, scratch, *sets).pdus
        for record in pdu.item.all("kafka.record")
    ]
    expected = [line for rows in SUMMARIES.values() for _, _, line in rows]
    assert len(found) == len(expected)
    assert [line if line in text else text for line, text in zip(expected, found, strict=True)] == expected


def test_info(tshark: Tshark, scratch: Path) -> None:
    """Info lists as many summaries as fit and skips no-op records."""
    commit = (COMMIT, offset_commit_value(3, 4711))
    no_op = (None, metadata_record(20, 0, b"\0"))
    sets = [(OFFSETS, [commit]), (OFFSETS, [commit] * 9), (METADATA, [no_op])]
    legacy = (OFFSETS, bytes(LegacyRecord(7, 1, key=commit[0], value=commit[1])))
    path = fetch_capture([*((topic, batch(pairs)) for topic, pairs in sets), legacy]).write(scratch / "made.pcap")
    rows = tshark.fields(path, ["_ws.col.Info"], ["-Y", "kafka.response_key"])
    one, many, none, message = [row["_ws.col.Info"][0] for row in rows]
    assert "__consumer_offsets [0 (1 record at 0, " in one
    assert one.endswith(" bytes): group billing commits orders 3 at 4711]")
    assert many.count("commits orders 3 at 4711") == 2
    assert "…" in many
    assert none.endswith(" bytes)]")
    assert message.endswith(" bytes): group billing commits orders 3 at 4711]")


def test_info_for_compressed_records(tshark: Tshark, scratch: Path) -> None:
    """Summaries work with every codec, but large batches are not decompressed just for the Info column."""
    commit = (COMMIT, offset_commit_value(3, 4711))
    records = [Record(0, *commit), Record(1, *commit)]
    large = Record(0, COMMIT, offset_commit_value(3, 4711, metadata="x" * 20_000))
    legacy = legacy_wrapper([LegacyRecord(7, 1, key=commit[0], value=commit[1])])
    sets = [*(compressed_batch(records, codec) for codec in COMPRESSORS), legacy, compressed_batch([large], GZIP)]
    path = fetch_capture([(OFFSETS, bytes(each)) for each in sets]).write(scratch / "made.pcap")
    rows = tshark.fields(path, ["_ws.col.Info"], ["-Y", "kafka.response_key"])
    counts = [row["_ws.col.Info"][0].count("group billing commits orders 3 at 4711") for row in rows]
    assert counts == [2] * len(COMPRESSORS) + [1, 0]


def test_summary_templates_use_existing_fields() -> None:
    source = (REPO / "plugin" / "view" / "record" / "summary.c").read_text(encoding="utf-8")
    table = source[source.index("templates[] = {") : source.index("\n};")]
    types = {}
    for path in (REPO / "schema" / "records").glob("*.txt"):
        for part in re.split(r"^record \d+ ", path.read_text(encoding="utf-8"), flags=re.M)[1:]:
            types[part.split("\n", 1)[0]] = set(re.findall(r"^ +(\w+) ", part, flags=re.M))
    rows = re.split(r"\{(?=\"\w+\", (?:true|false),|NULL, (?:true|false),)", table)[1:]
    assert len(rows) > 15
    for row in rows:
        name = re.match(r'"(\w+)"', row)
        known = types[name[1]] if name else set().union(*types.values())
        texts = [re.findall(r"\{(\w+)\}", text) for text in re.sub(r'"\s+"', "", row).split('",')]
        assert set().union(*texts) <= known, row
        assert all(len(fields) <= 8 for fields in texts), row  # MAX_SLOTS
