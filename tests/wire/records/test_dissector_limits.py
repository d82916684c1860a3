# SPDX-License-Identifier: GPL-2.0-or-later
"""Display and decompression limits: omissions are reported, and memory usage stays bounded."""

import random
from pathlib import Path

import pytest

from tests.common.messages import int32, int64
from tests.common.record_capture import RecordCapture
from tests.common.record_tree import Message, is_legacy_record, is_record, messages, rows
from tests.common.records import (
    BOMBS,
    COMPRESSORS,
    GZIP,
    ZSTD,
    Batch,
    LegacyRecord,
    Record,
    compressed_batch,
    encode_records,
    legacy_wrapper,
    sample_records,
)
from tests.common.resource_usage import USES_ASAN, cpu_limit, measure_tshark, without_quarantine
from tests.common.tshark import Tshark, scratch_dir
from tests.common.work_counters import count_work

RECORDS_OMITTED = "kafka.records_omitted"
DECOMPRESSION_LIMIT = "kafka.decompression.limit"
MANY = 200
BOMB = 100 << 20  # decompressed size, above the default per-batch limit
BATCH_LIMIT = 64 << 20


def write(frames: RecordCapture) -> Path:
    return frames.capture.write(scratch_dir() / "limits.pcap")


def read(tshark: Tshark, path: Path, *options: str) -> dict[int, Message]:
    return messages(tshark.pdml(path, [*options, "-J", "frame tcp kafka"]))


@pytest.fixture(scope="module")
def many_records() -> Path:
    """
    A capture with two Fetch responses. The first has 200 records in each of two partitions. The second has 200 legacy
    records, the last with a bad CRC, both uncompressed and in a wrapper.
    """
    frames = RecordCapture()
    records = sample_records(MANY)
    frames.fetch(12, bytes(compressed_batch(records, GZIP)), bytes(Batch(records, base_offset=1000)))
    legacy = [LegacyRecord(i) for i in range(MANY - 1)] + [LegacyRecord(MANY - 1, crc=1)]
    frames.fetch(2, b"".join(map(bytes, legacy)), bytes(legacy_wrapper(legacy)))
    return write(frames)


def shown_counts(message: Message) -> int:
    return sum(
        is_record(item) or (is_legacy_record(item) and item.name != "kafka.compressed_message")
        for item in message.pdu.item.walk()
    )


def test_max_records(tshark: Tshark, many_records: Path) -> None:
    shown = read(tshark, many_records, "-o", "kafka.max_records:30")
    assert [shown_counts(shown[number]) for number in (1, 2)] == [30, 30]
    for number in (1, 2):
        notes = [expert for expert in shown[number].experts if expert.name == RECORDS_OMITTED]
        assert [expert.severity for expert in notes] == ["note", "note"]
        assert [int(expert.message.split()[0]) for expert in notes] == [MANY - 30, MANY]
        assert all("kafka.max_records (30)" in expert.message for expert in notes)
    # All batch headers are shown, and checksums are verified even for omitted records.
    assert [row["count"] for records in shown[1].sets for row, _ in rows(records) if row["what"] == "batch"] == [
        MANY,
        MANY,
    ]
    bad = [expert for expert in shown[2].experts if expert.name == "kafka.message_crc.bad"]
    assert len(bad) == 2


def test_filters_find_records_beyond_the_limit(tshark: Tshark, many_records: Path) -> None:
    options = ["-o", "kafka.max_records:30", "-Y", f'kafka.message_key.text == "key-{MANY - 1}"']
    assert len(tshark.read(many_records, options).text.splitlines()) == 1


def test_verify_checksums_off(tshark: Tshark, many_records: Path) -> None:
    shown = read(tshark, many_records, "-o", "kafka.verify_checksums:FALSE")
    for message in shown.values():
        statuses = {row["crc_status"] for records in message.sets for row, _ in rows(records) if "crc_status" in row}
        assert statuses == {"unverified"}
        assert not {name for name in message.names if name.endswith("crc.bad")}


@pytest.mark.parametrize(
    ("preference", "limit", "notes"),
    [
        ("max_decompressed_batch", len(encode_records(sample_records(MANY))) - 1, 4),
        ("max_decompressed_batch", len(encode_records(sample_records(MANY))), 0),
        ("max_decompressed_packet", 3 * len(encode_records(sample_records(MANY))), 1),
        ("max_decompressed_packet", 1, 4),
    ],
)
def test_decompression_limits(tshark: Tshark, preference: str, limit: int, notes: int) -> None:
    """Of four batches in a packet, only those within the limit are decompressed, but all checksums are verified."""
    frames = RecordCapture()
    frames.fetch(12, bytes(compressed_batch(sample_records(MANY), GZIP)) * 4)
    message = read(tshark, write(frames), "-o", f"kafka.{preference}:{limit}")[1]
    found = [expert for expert in message.experts if expert.name == DECOMPRESSION_LIMIT]
    assert len(found) == notes
    assert all(expert.severity == "note" and "kafka.max_decompressed_batch" in expert.message for expert in found)
    batches = [row for row, _ in rows(message.sets[0]) if row["what"] == "batch"]
    assert [row["crc_status"] for row in batches] == ["good"] * 4
    assert [row["uncompressed_size"] is None for row in batches] == [False] * (4 - notes) + [True] * notes
    assert shown_counts(message) == MANY * (4 - notes)


def test_aborted_decompression_counts_toward_packet_limit(tshark: Tshark) -> None:
    """Output that is discarded at the batch limit still costs time, so it is charged to the packet."""
    frames = RecordCapture()
    size = len(encode_records(sample_records(MANY)))
    frames.fetch(12, bytes(compressed_batch(sample_records(MANY), GZIP)) * 8)
    options = [f"kafka.max_decompressed_batch:{size - 1}", f"kafka.max_decompressed_packet:{2 * size + 1}"]
    message = read(tshark, write(frames), *(part for option in options for part in ("-o", option)))[1]
    texts = [expert.message for expert in message.experts if expert.name == DECOMPRESSION_LIMIT]
    remaining = [0 if "is exhausted" in text else int(text.split("exceeds the ")[1].split()[0]) for text in texts]
    assert remaining == [size - 1, size - 1, 1, 0, 0, 0, 0, 0]


@pytest.mark.slow
def test_resynchronization_is_not_quadratic(tshark: Tshark) -> None:
    """Each unknown magic starts a search for the next batch, which must not rescan the same bytes."""
    frames = RecordCapture()
    entry = int64(0) + int32(2000) + int32(0) + b"\3" + b"\2" * 1995
    frames.fetch(12, entry * 2000)
    path = write(frames)
    names = read(tshark, path)[1].names
    assert names == {"kafka.unknown_message_magic"}
    assert measure_tshark(tshark, path, "-q", "-z", "expert").seconds < 2 * cpu_limit(tshark)


@pytest.fixture(scope="module")
def bombs() -> Path:
    """A decompression bomb for each codec, in a batch and (except for zstd) in a legacy wrapper."""
    frames = RecordCapture()
    for codec, bomb in BOMBS.items():
        data = bomb(BOMB)
        frames.fetch(12, bytes(compressed_batch([Record()], codec, data)))
        if codec < 4:
            frames.fetch(2, bytes(LegacyRecord(attributes=codec, key=None, value=data)))
    return write(frames)


@pytest.mark.slow
def test_bombs_are_reported_with_bounded_memory(tshark: Tshark, bombs: Path) -> None:
    notes = {number: message.names for number, message in read(tshark, bombs).items()}
    assert notes == {key: {DECOMPRESSION_LIMIT} for key in range(1, 8)}
    tshark = without_quarantine(tshark)
    baseline = measure_tshark(tshark, bombs, "-V", "-O", "kafka", "-o", "kafka.max_decompressed_batch:1000").memory
    peak = measure_tshark(tshark, bombs, "-V", "-O", "kafka").memory
    # AddressSanitizer's realloc() always copies, so a growing buffer briefly exists twice.
    buffers = 2 if USES_ASAN else 1
    assert peak - baseline < (buffers + 0.25) * BATCH_LIMIT


def test_bombs_within_the_batch_limit(tshark: Tshark) -> None:
    """The per-packet limit bounds many batches that are each just under the per-batch limit."""
    frames = RecordCapture()
    data = BOMBS[4](60 << 20)
    frames.fetch(12, bytes(compressed_batch([Record()], 4, data)) * 20)
    path = write(frames)
    options = ["-V", "-O", "kafka", "-o", "kafka.max_decompressed_packet:130000000"]
    tshark = without_quarantine(tshark)
    baseline = measure_tshark(tshark, path, *options, "-o", "kafka.max_decompressed_batch:1000").memory
    peak = measure_tshark(tshark, path, *options).memory
    # Wireshark copies the value of a visible field, so the decompressed bytes exist twice.
    assert peak - baseline < 2 * 130_000_000 + 1.25 * BATCH_LIMIT


HOSTILE = {
    "malformed records": bytes(Batch([b"\x02\0"] * 20_000)),
    "empty batches": bytes(Batch([], last_offset_delta=0)) * 5_000,
    "corrupt batches": bytes(Batch([], crc=1, last_offset_delta=-1, attributes=0xFF97)) * 5_000,
    "corrupt legacy records": bytes(LegacyRecord(crc=1, key=None, value=None)) * 20_000,
    "headers": bytes(Batch([Record(headers=[(b"", None)] * 20_000)])),
    "unknown magic": bytes(Batch([], magic=7)) * 5_000,
    "corrupt legacy records in a wrapper": bytes(legacy_wrapper([LegacyRecord(crc=1, key=None, value=None)] * 20_000)),
}


def test_tree_item_limit_is_respected(tshark: Tshark) -> None:
    """Wireshark reports a dissector bug if a packet exceeds gui.max_tree_items."""
    frames = RecordCapture()
    numbers = {name: frames.fetch(12, data) for name, data in HOSTILE.items()}
    shown = read(tshark, write(frames), "-o", "gui.max_tree_items:10000", "-o", "kafka.max_records:1000000")
    for name, number in numbers.items():
        count = sum(1 for _ in shown[number].pdu.item.walk())
        assert 8000 < count < 10_000, name
        assert shown[number].names & {RECORDS_OMITTED, "kafka.items_omitted"}, name
        assert not any("Dissector bug" in item.showname for item in shown[number].pdu.item.walk()), name


def test_truncated_batch(tshark: Tshark) -> None:
    """The checksum of a truncated batch is unverified, and its captured records are shown."""
    frames = RecordCapture()
    frames.capture.snaplen = 400
    frames.fetch(12, bytes(Batch(sample_records(40))))
    frames.fetch(12, bytes(compressed_batch(sample_records(40), GZIP)) + bytes(Batch(sample_records(40))))
    shown = read(tshark, write(frames))
    assert sorted(shown) == [1, 2]
    for message in shown.values():
        assert "kafka.truncated_batch" in message.names
        assert not message.names & {"kafka.batch_crc.bad", "kafka.bad_record_length", "kafka.batch_size.bad"}
    (first, *records) = [row for row, _ in rows(shown[1].sets[0])]
    assert first["crc_status"] == "unverified"
    complete = [row for row in records if row["what"] == "record"]
    assert 5 < len(complete) < 40
    assert [row["value"] for row in complete] == [b"value-%d" % i for i in range(len(complete))]


@pytest.mark.parametrize("snaplen", (130, 220, 400, 690))
def test_truncation_is_not_reported_as_corruption(tshark: Tshark, snaplen: int) -> None:
    """Truncated compressed entries are flagged only as truncated, and no uncompressed size is shown for them."""
    frames = RecordCapture()
    frames.capture.snaplen = snaplen
    records = [Record(i, b"key-%d" % i, random.Random(i).randbytes(20)) for i in range(30)]
    for codec in COMPRESSORS:
        frames.fetch(12, bytes(compressed_batch(records, codec)))
        if codec != ZSTD:
            frames.fetch(
                2,
                bytes(legacy_wrapper([LegacyRecord(i, value=record.value) for i, record in enumerate(records)], codec)),
            )
    shown = read(tshark, write(frames))
    assert len(shown) == 7
    for message in shown.values():
        assert message.names <= {"kafka.truncated_batch", "kafka.truncated"}
        assert not message.pdu.item.all("kafka.uncompressed_size")
        assert not any("uncompressed" in item.showname for item in message.pdu.item.walk())


@pytest.fixture(scope="module")
def small_records() -> Path:
    """Four batches and four legacy wrappers, each with 9,999 records that compress to under one byte apiece."""
    frames = RecordCapture()
    batch = bytes(compressed_batch([Record(0, None, None)] * 9999, GZIP))
    legacy = bytes(legacy_wrapper([LegacyRecord(key=None, value=None)] * 9999))
    assert len(legacy + batch) * 4 < 9999
    frames.fetch(12, batch * 4)
    frames.fetch(2, legacy * 4)
    return frames.capture.write(scratch_dir() / "small.pcap")


@pytest.mark.parametrize(
    "args", [("-V",), ("-Y", "kafka.header_key"), ("-Y", "kafka.message_key"), ("-q", "-z", "expert")]
)
def test_records_parsed_per_packet_are_limited(small_records: Path, args: tuple[str, ...]) -> None:
    """Parsing continues past kafka.max_records up to kafka.max_items; later batches are not decompressed."""
    work = count_work(small_records, "-o", "kafka.max_items:12000", "-o", "kafka.max_records:100", *args)
    assert work["records"] == 2 * 12000
    assert work["decompressions"] == work["record_walks"] == 2 * 2


def test_unparsed_records_count_as_omitted(tshark: Tshark, small_records: Path) -> None:
    options = ["-o", "kafka.max_items:12000", "-o", "kafka.max_records:100", "-Y", "kafka.records_omitted"]
    text = tshark.read(small_records, [*options, "-V"]).text
    assert f"{4 * 9999 - 100} records are omitted" in text
