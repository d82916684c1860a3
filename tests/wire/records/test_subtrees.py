# SPDX-License-Identifier: GPL-2.0-or-later
"""
Large trees must not stall the GUI.

Wireshark expands all subtrees of one type (ett index) together, so reselecting a packet takes seconds if thousands of
subtrees share a type. Up to Wireshark 4.0, thousands of sibling items cause a similar delay.
"""

import array
from collections import Counter
from pathlib import Path

import pytest

from tests.common.marks import sweeps
from tests.common.messages import metadata_response
from tests.common.record_capture import RecordCapture
from tests.common.records import GZIP, Batch, LegacyRecord, Record, compressed_batch, legacy_wrapper
from tests.common.tshark import Tshark, plugin_dir, scratch_dir

MANY = 3000
# Subtrees within this distance of each other should rarely share a type.
NEIGHBORS = 10


def subtree_types(path: Path) -> list[int]:
    """Returns the subtree types in creation order."""
    written = scratch_dir() / "types"
    library = plugin_dir().parent / "tests" / "subtree_types.so"
    program = Tshark(extra_env=(("SUBTREE_TYPES", str(written)),), preload=(library,))
    program.read(path, ["-V"])
    found = array.array("i")
    found.frombytes(written.read_bytes())
    return list(found)


# Upper bound on the number of children of one item.
MAX_SIBLINGS = 1100


def records() -> list[Record]:
    return [Record(i, headers=[(b"name", b"value")]) for i in range(MANY)]


@pytest.mark.slow
@pytest.mark.parametrize(
    "sets",
    [
        [bytes(Batch(records()))],
        [bytes(compressed_batch(records(), GZIP))],
        [bytes(legacy_wrapper([LegacyRecord(i) for i in range(MANY)]))],
        [b"".join(bytes(LegacyRecord(i)) for i in range(MANY))],
        [b"".join(bytes(Batch([Record(0)], base_offset=i)) for i in range(MANY))],
        [bytes(Batch([Record(0)]))] * MANY,
        [],
    ],
    ids=["records", "compressed records", "legacy wrapper", "legacy records", "batches", "partitions", "topics"],
)
def test_subtree_types_are_spread_out(sets: list[bytes | None]) -> None:
    frames = RecordCapture()
    if sets:
        frames.fetch(4, *sets)
    else:
        connection, correlation_id = frames._begin()
        connection.response(metadata_response(correlation_id, [f"topic-{i}" for i in range(MANY)]))
    found = subtree_types(frames.capture.write(scratch_dir() / "many.pcap"))[-MANY:]  # skip earlier packets
    ((_, max_count),) = Counter(found).most_common(1)
    assert max_count < MANY / 100
    assert sum(kind in found[index + 1 : index + NEIGHBORS] for index, kind in enumerate(found)) < MANY / 50


@pytest.mark.parametrize(
    "record_set",
    sweeps(
        [
            bytes(Batch(records())),
            bytes(compressed_batch(records(), GZIP)),
            bytes(legacy_wrapper([LegacyRecord(i) for i in range(MANY)])),
            b"".join(bytes(LegacyRecord(i)) for i in range(MANY)),
            b"".join(bytes(Batch([Record(0)], base_offset=i)) for i in range(MANY)),
        ],
        quick=2,
    ),
    ids=["records", "compressed records", "legacy wrapper", "legacy records", "batches"],
)
def test_long_lists_are_grouped(tshark: Tshark, record_set: bytes) -> None:
    if tshark.version() >= (4, 4, 0):
        pytest.skip("long lists are fast in Wireshark 4.4 and later")
    frames = RecordCapture()
    frames.fetch(4, record_set)
    path = frames.capture.write(scratch_dir() / "many.pcap")
    lists = [item.children for packet in tshark.pdml(path) for proto in packet.named("kafka") for item in proto.walk()]
    offsets = [int(line.show) for lines in lists for line in lines if line.name in ("kafka.record", "kafka.batch")]
    assert max(map(len, lists)) < MAX_SIBLINGS
    assert sorted(set(offsets)) == list(range(MANY))
    more = [int(line.show) for lines in lists for line in lines if line.name == "kafka.more_records"]
    assert more == list(range(1000, MANY, 1000))
    assert len(tshark.fields(path, ["frame.number"], ["-Y", "kafka.more_records == 2000"])) == 1
