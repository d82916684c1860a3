# SPDX-License-Identifier: GPL-2.0-or-later
"""Wraps the record corpus in Produce requests and Fetch responses and checks every value in the tree."""

import re
from collections.abc import Iterator
from dataclasses import dataclass
from itertools import cycle

import pytest

from tests.common.record_capture import RecordCapture
from tests.common.record_tree import Message, Row, child, messages, milliseconds, rows
from tests.common.tshark import Tshark, scratch_dir
from tests.wire.records.corpus import RecordSet, record_sets, with_hashes

pytestmark = pytest.mark.slow

SETS = list(record_sets())
LARGEST = "size-1000000"  # sent only once, in a Fetch response
FETCH_VERSIONS = {
    0: cycle([0, 1, 2, 3, 4, 9, 11, 12, 13, 15, 18]),
    1: cycle([2, 3, 4, 7, 10, 12, 13, 16, 17]),
    2: cycle([4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16, 17, 18]),
}
ZSTD_FETCH_VERSIONS = cycle(range(10, 19))
PRODUCE_VERSIONS = {0: cycle([0, 1]), 1: cycle([2]), 2: cycle(range(3, 14))}
ZSTD_PRODUCE_VERSIONS = cycle(range(7, 14))
# Record sets that are not valid in a Produce request.
FETCH_ONLY = re.compile(r"^(control|empty|set)-|bad-crc|gaps|delete-horizon")

PAYLOADS = ("kafka.message_key", "kafka.message_value", "kafka.header_value")

# The only expert infos that the output of Kafka's builders may trigger.
EXPECTED_EXPERTS = {"kafka.partial_batch", "kafka.batch_compacted", "kafka.decompression.note", "kafka.removed_version"}
# Timestamps and broker addresses in the records are unrelated to the capture that carries them.
EXPECTED_EXPERTS |= {"kafka.record_age.negative", "kafka.loopback_host"}
# The capture repeats each producer's batches for every codec and API, which triggers sequence analysis.
EXPECTED_EXPERTS |= {
    "kafka.producer.duplicate",
    "kafka.producer.gap",
    "kafka.producer.out_of_order",
    "kafka.producer.new_epoch",
}
# The batches have log offsets, and the requests no transactional ID.
NOT_AS_PRODUCED = {
    "Kafka rejects these records: the base offset must be 0",
    "Kafka rejects these records: a transactional batch needs a transactional ID in the request",
}


@dataclass
class Case:
    record_set: RecordSet
    label: str  # "Fetch v12"
    correlation_id: int


def max_magic(record_set: RecordSet) -> int:
    return max((row["magic"] for row in record_set.expected if row["what"] == "batch"), default=2)


def send_all(frames: RecordCapture) -> Iterator[Case]:
    for record_set in SETS:
        magic = max_magic(record_set)
        is_zstd = any(row.get("codec") == "zstd" for row in record_set.expected)
        version = next(ZSTD_FETCH_VERSIONS if is_zstd else FETCH_VERSIONS[magic])
        yield Case(record_set, f"Fetch v{version}", frames.fetch(version, record_set.data))
        if FETCH_ONLY.search(record_set.name) or record_set.name.endswith(LARGEST):
            continue
        version = next(ZSTD_PRODUCE_VERSIONS if is_zstd else PRODUCE_VERSIONS[magic])
        yield Case(record_set, f"Produce v{version}", frames.produce(version, record_set.data))


FRAMES = RecordCapture()
CASES = list(send_all(FRAMES))


@pytest.fixture(scope="module")
def shown(tshark: Tshark) -> dict[int, Message]:
    path = FRAMES.capture.write(scratch_dir() / "corpus.pcap")
    return messages(tshark.pdml(path, ["-J", "frame tcp kafka"]))


CONTROL_CHARACTERS = re.compile("[\0-\x08\x0b\x0c\x0e-\x1f\x7f]")


def is_text(payload: bytes) -> bool:
    """Whether the payload is UTF-8 without control characters other than whitespace."""
    try:
        text = payload.decode()
    except UnicodeDecodeError:
        return False
    return not CONTROL_CHARACTERS.search(text)


@pytest.mark.sweep
def test_text_payloads_are_shown_as_text(shown: dict[int, Message]) -> None:
    """The visible item is the text field for a text payload, and the bytes field otherwise."""
    found = 0
    for parent in (item for message in shown.values() for item in message.pdu.item.walk()):
        for name in PAYLOADS:
            item, text = child(parent, name), child(parent, f"{name}.text")
            if item is None:
                assert text is None
                continue
            payload = bytes.fromhex(item.show.replace(":", ""))
            is_null = item.first("kafka.null") is not None
            assert text is not None
            assert (is_text(payload) and not is_null) == item.hidden == (not text.hidden)
            if not text.hidden:
                assert bytes.fromhex(text.value) == payload
                found += 1
    assert found > 10_000


def as_batch(row: Row) -> Row:
    """Converts a legacy record or wrapper to a batch row, because Kafka's reader treats both as batches."""
    batch = {name: row[name] for name in ("position", "size", "magic", "codec", "crc", "log_append_time")}
    batch |= {"what": "batch", "last_offset": row["offset"], "max_timestamp": row["timestamp"]}
    batch["crc_good"] = row["crc_status"] == "good"
    return batch


def to_corpus_rows(found: Iterator[Row]) -> Iterator[Row]:
    rest = 0
    is_readable = True  # the corpus lists no records for a batch with a bad CRC
    for row in found:
        match row["what"]:
            case "batch":
                is_readable = row["crc_status"] == "good"
                yield row | {"crc_good": is_readable}
            case "record":
                if is_readable:
                    yield with_hashes(row)
            case "message":
                yield as_batch(row)
                yield with_hashes(row)
            case "wrapper":
                yield as_batch(row)
            case "inner":
                assert row["crc_status"] == "good"
                yield with_hashes(row)
            case "partial":
                rest += row["size"]
    yield {"what": "rest", "size": rest}


@pytest.mark.parametrize("case", CASES, ids=lambda case: f"{case.record_set.name} {case.label}")
def test_matches_kafka_reader(shown: dict[int, Message], case: Case) -> None:
    message = shown[case.correlation_id]
    (records,) = message.sets
    found = list(to_corpus_rows(row for row, _ in rows(records)))
    for expected, row in zip(case.record_set.expected, found, strict=False):
        assert {name: row[name] for name in expected} == expected
    assert len(found) == len(case.record_set.expected)
    is_bad = "bad-crc" in case.record_set.name
    assert ("kafka.batch_crc.bad" in message.names) == is_bad
    if not is_bad:
        unexpected = {expert.message for expert in message.experts if expert.name not in EXPECTED_EXPERTS}
        assert unexpected <= NOT_AS_PRODUCED


def test_sizes_and_ratio(shown: dict[int, Message]) -> None:
    """A batch's decompressed size equals the size of the same records in an uncompressed batch."""
    plain = {}
    for case in CASES:
        for row, _ in rows(shown[case.correlation_id].sets[0]):
            if row["what"] != "batch" or "v2" not in case.record_set.name:
                continue
            shape = case.record_set.name.split("-", 2)[2]
            if row["codec"] == "none":
                plain[shape] = row["size"] - 61
                assert row["compressed_size"] is None
    compared = 0
    for case in CASES:
        for row, item in rows(shown[case.correlation_id].sets[0]):
            if row["what"] != "batch" or row["codec"] == "none" or row["count"] == 0:
                continue
            assert row["compressed_size"] == row["size"] - 61
            ratio = item.first("kafka.message_compression_reduction")
            if ratio is None:  # the decompressed size of a truncated stream is unknown
                assert "bad-crc" in case.record_set.name
                assert any("is truncated" in expert.message for expert in shown[case.correlation_id].experts)
                continue
            assert float(ratio.show) == pytest.approx(row["compressed_size"] / row["uncompressed_size"], rel=1e-5)
            if case.record_set.name.startswith("v2") and case.record_set.name.endswith(("-0", "-1", "-100", "0000")):
                assert row["uncompressed_size"] == plain[case.record_set.name.split("-", 2)[2]]
                compared += 1
    assert compared > 20


def test_old_lz4_checksums_are_noted(shown: dict[int, Message]) -> None:
    noted = {
        case.record_set.name
        for case in CASES
        if "lz4" in case.record_set.name and "kafka.decompression.note" in shown[case.correlation_id].names
    }
    assert noted == {case.record_set.name for case in CASES if case.record_set.name.startswith("v0-lz4")}


TIME_MS = 1_700_000_000_000
# Maps a record set name to (control type, [key version, value version], value fields).
CONTROL = {
    "control-kraft-version": (5, [0, 0], {"kraft_version": ["1"]}),
    "control-leader-change-0": (2, [0, 0], {"leader_id": ["2"], "voter_id": ["1", "2", "3", "2", "3"]}),
    "control-leader-change-1": (2, [0, 1], {"leader_id": ["2"], "voter_id": ["1", "2", "3", "2", "3"]}),
    "control-snapshot-footer": (4, [0, 0], {}),
    "control-snapshot-header": (3, [0, 0], {}),
    "control-voters": (
        6,
        [0, 0],
        {
            "voter_id": ["1"],
            "listener_name": ["CONTROLLER"],
            "host": ["::1"],
            "port": ["65535"],
            "min_supported_version": ["0"],
            "max_supported_version": ["1"],
        },
    ),
} | {
    f"control-{name}-{epoch}": (kind, [0, 0], {"coordinator_epoch": [str(epoch)]})
    for kind, name in enumerate(("abort", "commit"))
    for epoch in (-1, 0, 12, 2**31 - 1)
}


@pytest.mark.parametrize(
    "case", [case for case in CASES if "control" in case.record_set.name], ids=lambda s: s.record_set.name
)
def test_control_records(shown: dict[int, Message], case: Case) -> None:
    kind, versions, fields = CONTROL[case.record_set.name]
    ((_, _), (_, record)) = rows(shown[case.correlation_id].sets[0])
    (control,) = [item for item in record.children if item.name == "kafka.control_record"]
    assert control.display_values("kafka.control_record_type") == [str(kind)]
    assert [int(text) for text in control.display_values("kafka.control_record_version")] == versions
    for name, values in fields.items():
        assert control.display_values(f"kafka.{name}") == values
    directories = control.all("kafka.voter_directory_id")
    if case.record_set.name in ("control-voters", "control-leader-change-1"):
        # Each directory ID must appear verbatim in the record value.
        value = bytes.fromhex(case.record_set.expected[1]["value"])
        assert len(directories) == len(fields["voter_id"])
        assert all(bytes.fromhex(item.value) in value for item in directories)
    else:
        assert directories == []
    if "header" in case.record_set.name:
        time = control.first("kafka.last_contained_log_timestamp")
        assert time is not None and milliseconds(time) == TIME_MS - 5
