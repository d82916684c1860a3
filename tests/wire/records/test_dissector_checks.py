# SPDX-License-Identifier: GPL-2.0-or-later
"""Hand-built valid and malformed record sets: which expert infos they trigger and which records are still shown."""

from collections.abc import Callable
from dataclasses import dataclass, field

import pytest

from tests.common.messages import FETCH, PRODUCE, int16, int32, int64
from tests.common.record_capture import RecordCapture
from tests.common.record_tree import Message, child, is_record, messages, payload, record_offset, rows
from tests.common.records import (
    COMPRESSORS,
    CONTROL,
    GZIP,
    LOG_APPEND_TIME,
    LZ4,
    LZ4_OLD_HEADER,
    SNAPPY,
    TIME,
    TRANSACTIONAL,
    ZSTD,
    Batch,
    LegacyRecord,
    Record,
    compressed_batch,
    encode_records,
    gzip_stream,
    legacy_wrapper,
    lz4_frame,
    marker,
    sample_records,
    snappy_raw,
    snappy_xerial,
    zstd_frame,
)
from tests.common.tshark import Expert, Item, Tshark, scratch_dir

BAD_BATCH_CRC = "kafka.batch_crc.bad"
BAD_MESSAGE_CRC = "kafka.message_crc.bad"
PARTIAL = "kafka.partial_batch"
BAD_BATCH = "kafka.ei_kafka_bad_message_set_length"
BAD_RECORD = "kafka.bad_record_length"
UNKNOWN_MAGIC = "kafka.unknown_message_magic"
MAGIC_NOT_ALLOWED = "kafka.magic_not_allowed"
INVALID = "kafka.invalid_batch"
CODEC_NOT_ALLOWED = "kafka.codec_not_allowed"
UNKNOWN_CODEC = "kafka.unknown_codec"
RECORD_COUNT = "kafka.batch_size.bad"
LAST_OFFSET_DELTA = "kafka.batch_last_offset_delta.bad"
COMPACTED = "kafka.batch_compacted"
NOT_ASCENDING = "kafka.record_offset_delta.bad"
MAX_TIMESTAMP = "kafka.batch_last_timestamp.bad"
TRAILING_BYTES = "kafka.trailing_bytes"
ATTRIBUTES = "kafka.batch_attributes.bad"
PRODUCER = "kafka.batch_producer.bad"
CONTROL_BATCH = "kafka.batch_control.bad"
DECOMPRESSION_FAILED = "kafka.ei_kafka_bad_decompression_length"
DECOMPRESSION_LIMIT = "kafka.decompression.limit"
DECOMPRESSION_NOTE = "kafka.decompression.note"
NEWER = "kafka.unsupported_api_version"
WRAPPER = "kafka.wrapper.bad"
SEVERITIES = {
    PARTIAL: "note",
    COMPACTED: "note",
    ATTRIBUTES: "note",
    DECOMPRESSION_NOTE: "note",
    DECOMPRESSION_LIMIT: "note",
    NEWER: "note",
    BAD_BATCH_CRC: "error",
    BAD_MESSAGE_CRC: "error",
    BAD_BATCH: "error",
    BAD_RECORD: "error",
    UNKNOWN_MAGIC: "error",
    DECOMPRESSION_FAILED: "error",
}  # all others are warnings

GOOD = bytes(Batch(sample_records(3), base_offset=7))
Part = Batch | LegacyRecord | bytes


@dataclass
class Case:
    """A record set and the exact set of expert infos that it must trigger."""

    name: str
    parts: list[Part] | None  # None for a null record set
    names: set[str] = field(default_factory=set)
    api: int = FETCH
    version: int = 12
    texts: list[str] = field(default_factory=list)  # expected substrings of the expert info messages
    records: int | None = None  # expected number of records shown; None skips the check

    @property
    def data(self) -> bytes | None:
        return None if self.parts is None else b"".join(bytes(part) for part in self.parts)


def produce(name: str, parts: list[Part] | None, names: set[str] | None = None, version: int = 9, **kwargs) -> Case:
    return Case(name, parts, names or set(), PRODUCE, version, **kwargs)


def fetch(name: str, parts: list[Part] | None, names: set[str] | None = None, version: int = 12, **kwargs) -> Case:
    return Case(name, parts, names or set(), FETCH, version, **kwargs)


def partial_batch_cases() -> list[Case]:
    """A fetch size limit can end the record set anywhere within the last batch."""
    second = bytes(Batch(sample_records(2), base_offset=10))
    cases = []
    for size in (1, 8, 12, 16, 17, 60, 61, len(second) - 1):
        expected = f"{size} of {len(second)} bytes" if size >= 12 else f"{size} bytes of its header"
        cases.append(
            fetch(f"partial batch of size {size}", [GOOD, second[:size]], {PARTIAL}, texts=[expected], records=3)
        )
    message = bytes(LegacyRecord(value=b"v" * 50))
    cases += [
        fetch(f"partial legacy record of size {size}", [message, message[:size]], {PARTIAL}, 2, records=1)
        for size in (1, 16, 40)
    ]
    cases.append(produce("partial batch in a request", [Batch(sample_records(2)), second[:-5]], {BAD_BATCH}, records=2))
    return cases


def magic_cases() -> list[Case]:
    legacy = [LegacyRecord(0, 0), LegacyRecord(1, 1)]
    return [
        fetch("mixed magics", [*legacy, GOOD, LegacyRecord(10, 0)], records=6),
        fetch("unknown magic", [Batch(magic=3), GOOD], {UNKNOWN_MAGIC}, texts=["Unknown magic 3"], records=3),
        fetch("negative magic", [Batch(magic=-1), GOOD], {UNKNOWN_MAGIC}, texts=["Unknown magic -1"], records=3),
        produce("magic 2 in Produce v2", [GOOD], {MAGIC_NOT_ALLOWED}, 2, records=3),
        produce("magic 1 in Produce v2", [LegacyRecord()], version=2, records=1),
        produce("magic 0 in Produce v2", [LegacyRecord(magic=0)], {MAGIC_NOT_ALLOWED}, 2, records=1),
        produce("magic 1 in Produce v3", [LegacyRecord()], {MAGIC_NOT_ALLOWED, INVALID}, 3, records=1),
        produce("magic 2 in Produce v3", [Batch(sample_records(3))], version=3, records=3),
        fetch("magic 2 in Fetch v3", [GOOD], {MAGIC_NOT_ALLOWED}, 3, records=3),
        fetch("magic 2 in Fetch v4", [GOOD], version=4, records=3),
    ]


def codec_cases() -> list[Case]:
    records = sample_records(40)
    zstd = compressed_batch(records, ZSTD)
    cases = [
        produce("zstd in Produce v6", [zstd], {CODEC_NOT_ALLOWED, INVALID}, 6, records=40),
        produce("zstd in Produce v7", [zstd], version=7, records=40),
        fetch("zstd in Fetch v9", [zstd], {CODEC_NOT_ALLOWED}, 9, records=40),
        fetch("zstd in Fetch v10", [zstd], version=10, records=40),
    ]
    for codec in (5, 6, 7):
        cases.append(
            fetch(
                f"codec {codec}",
                [Batch(attributes=codec), GOOD],
                {UNKNOWN_CODEC},
                texts=[f"Unknown codec {codec}"],
                records=3,
            )
        )
    for codec, compress in COMPRESSORS.items():
        compressed = compress(encode_records(records))
        cases.append(fetch(f"codec {codec} complete", [compressed_batch(records, codec), GOOD], records=43))
        # Records are about 22 bytes and blocks 64, so the first half still decodes, as does the next batch.
        half = compressed_batch(records, codec, compressed[: len(compressed) // 2])
        cases.append(fetch(f"codec {codec} truncated", [half, GOOD], {DECOMPRESSION_FAILED}, texts=["is truncated"]))
    data = encode_records(records)
    corrupt = bytearray(gzip_stream(data))
    corrupt[-8] ^= 1
    framing = b"\xff\x06\0\0sNaPpY" + bytes(20)
    lz4_blocks = bytearray(lz4_frame(data))
    lz4_blocks[7 + 2 * 68 : 7 + 2 * 68 + 4] = b"\xff\xff\xff\x7f"
    zstd_blocks = bytearray(zstd_frame(data))
    zstd_blocks[6 + 2 * 67] |= 3 << 1  # reserved block type
    xerial = bytearray(snappy_xerial(data))
    pos = 16 + 2 * len(snappy_xerial(data[:64])[16:]) + 4
    xerial[pos : pos + 5] = b"\xff" * 5
    cases += [
        fetch(
            "gzip trailer",
            [compressed_batch(records, GZIP, bytes(corrupt))],
            {DECOMPRESSION_FAILED},
            texts=["checksum"],
            records=40,
        ),
        fetch(
            "gzip garbage",
            [compressed_batch(records, GZIP, b"not gzip at all")],
            {DECOMPRESSION_FAILED},
            texts=["corrupt"],
            records=0,
        ),
        fetch(
            "lz4 block", [compressed_batch(records, LZ4, bytes(lz4_blocks))], {DECOMPRESSION_FAILED}, texts=["corrupt"]
        ),
        fetch(
            "lz4 garbage",
            [compressed_batch(records, LZ4, b"not lz4 at all")],
            {DECOMPRESSION_FAILED},
            texts=["corrupt"],
            records=0,
        ),
        fetch(
            "zstd block",
            [compressed_batch(records, ZSTD, bytes(zstd_blocks))],
            {DECOMPRESSION_FAILED},
            texts=["corrupt"],
        ),
        fetch(
            "zstd garbage",
            [compressed_batch(records, ZSTD, b"not zstd at all")],
            {DECOMPRESSION_FAILED},
            texts=["corrupt"],
            records=0,
        ),
        fetch(
            "zstd window",
            [compressed_batch(records, ZSTD, zstd_frame(data, window=0xA0))],
            {DECOMPRESSION_LIMIT},
            texts=["window"],
            records=0,
        ),
        fetch(
            "xerial block",
            [compressed_batch(records, SNAPPY, bytes(xerial))],
            {DECOMPRESSION_FAILED},
            texts=["corrupt"],
        ),
        fetch("raw snappy", [compressed_batch(records, SNAPPY, snappy_raw(data))], records=40),
        fetch(
            "raw snappy truncated",
            [compressed_batch(records, SNAPPY, snappy_raw(data)[:-9])],
            {DECOMPRESSION_FAILED},
            records=0,
        ),
        fetch(
            "snappy framing",
            [compressed_batch(records, SNAPPY, framing)],
            {DECOMPRESSION_FAILED},
            texts=["framing"],
            records=0,
        ),
        fetch(
            "xerial swapped",
            [compressed_batch(records, SNAPPY, snappy_xerial(data, words=b"\1\0\0\0\1\0\0\0"))],
            {DECOMPRESSION_NOTE},
            texts=["little-endian"],
            records=40,
        ),
        fetch(
            "xerial large blocks", [compressed_batch(records, SNAPPY, snappy_xerial(data, block=1 << 20))], records=40
        ),
        fetch(
            "legacy lz4 header checksum",
            [compressed_batch(records, LZ4, lz4_frame(data, header=LZ4_OLD_HEADER))],
            {DECOMPRESSION_NOTE},
            texts=["wrong bytes"],
            records=40,
        ),
        fetch(
            "gzip members",
            [compressed_batch(records, GZIP, gzip_stream(data[:300]) + gzip_stream(data[300:]))],
            records=40,
        ),
        fetch(
            "gzip with trailing bytes",
            [compressed_batch(records, GZIP, gzip_stream(data) + b"more")],
            {DECOMPRESSION_NOTE},
            texts=["Trailing bytes"],
            records=40,
        ),
        fetch(
            "zstd frames",
            [compressed_batch(records, ZSTD, zstd_frame(data[:300]) + zstd_frame(data[300:]))],
            records=40,
        ),
        fetch(
            "lz4 frames", [compressed_batch(records, LZ4, lz4_frame(data[:300]) + lz4_frame(data[300:]))], records=40
        ),
    ]
    return cases


def batch_header_cases() -> list[Case]:
    two = sample_records(2)
    producer = {"producer_id": 9, "producer_epoch": 1, "base_sequence": 5}
    control = {"attributes": CONTROL | TRANSACTIONAL, "producer_id": 9, "producer_epoch": 1}
    kraft = [
        Record(0, int16(0) + int16(5), int16(0) + int16(1) + b"\0"),
        Record(1, int16(0) + int16(4), int16(0) + b"\0"),
    ]
    # Simulate a future release adding a field. A marker's version precedes its message, whereas a KRaft control record
    # has the version as its first field.
    newer = {
        "marker": Record(0, int16(0) + int16(1), int16(9) + int32(7) + int32(1)),
        "KRaft version": Record(0, int16(0) + int16(5), int16(9) + int16(1) + int32(1) + b"\0"),
    }
    return [
        *(
            fetch(f"newer {name}", [Batch([record], **control)], {NEWER}, texts=["version 9"], records=1)
            for name, record in newer.items()
        ),
        produce("idempotent", [Batch(two, **producer)], records=2),
        produce("transactional without producer", [Batch(two, attributes=TRANSACTIONAL)], {PRODUCER, INVALID}),
        produce("producer without sequence", [Batch(two, producer_id=9, producer_epoch=1)], {PRODUCER, INVALID}),
        fetch("a marker", [Batch([marker(1)], **control)], records=1),
        fetch("two markers", [Batch([marker(1), marker(0, 1)], **control)], {CONTROL_BATCH}, records=2),
        fetch("two KRaft records", [Batch(kraft, attributes=CONTROL)], records=2),
        fetch("compressed control", [compressed_batch([marker(1)], GZIP, **control)], {CONTROL_BATCH}, records=1),
        fetch("unused attributes", [Batch(two, attributes=0x8080)], {ATTRIBUTES}, texts=["0x8080"]),
        fetch("length too small", [Batch(two, length=48), GOOD], {BAD_BATCH}, records=3),
        fetch("negative length", [Batch(two, length=-1), GOOD], {BAD_BATCH}, records=3),
        fetch("length too large", [Batch(two, length=5000), GOOD], {BAD_BATCH}, texts=["5012 bytes"], records=3),
        fetch("bad checksum", [Batch(two, crc=1), GOOD], {BAD_BATCH_CRC}, records=5),
        fetch("leader epoch is not covered", [Batch(two, leader_epoch=77)], records=2),
    ]


def count_cases() -> list[Case]:
    two = sample_records(2)
    gaps = [Record(0), Record(5)]
    return [
        produce(
            "count too high", [Batch(two, count=3, last_offset_delta=1)], {RECORD_COUNT, LAST_OFFSET_DELTA, INVALID}
        ),
        fetch("count too high in Fetch", [Batch(two, count=3, last_offset_delta=1)], {RECORD_COUNT, LAST_OFFSET_DELTA}),
        fetch(
            "count too low in Fetch",
            [Batch(two, count=1, last_offset_delta=1)],
            {RECORD_COUNT, COMPACTED},
            texts=["declares 1 records but contains 2"],
        ),
        fetch("negative count", [Batch(two, count=-1)], {RECORD_COUNT}, texts=["Invalid record count"]),
        produce("gaps in Produce", [Batch(gaps, last_offset_delta=5)], {LAST_OFFSET_DELTA, INVALID}, records=2),
        fetch("gaps in Fetch", [Batch(gaps, last_offset_delta=5)], {COMPACTED}, records=2),
        produce("last delta too high", [Batch(two, last_offset_delta=4)], {LAST_OFFSET_DELTA, INVALID}, records=2),
        fetch("last delta too high in Fetch", [Batch(two, last_offset_delta=4)], {COMPACTED}, records=2),
        produce("last delta too low", [Batch(two, last_offset_delta=0)], {LAST_OFFSET_DELTA, INVALID}, records=2),
        fetch("last delta too low in Fetch", [Batch(two, last_offset_delta=0)], {LAST_OFFSET_DELTA}, records=2),
        fetch("compacted to nothing", [Batch([], last_offset_delta=5)], {COMPACTED}, records=0),
        fetch("same offset twice", [Batch([Record(1), Record(1)])], {NOT_ASCENDING}, records=2),
        fetch(
            "max timestamp", [Batch([Record(timestamp_delta=5)], max_timestamp=TIME + 4)], {MAX_TIMESTAMP}, records=1
        ),
        fetch(
            "max timestamp with LogAppendTime",
            [Batch([Record(timestamp_delta=5)], attributes=LOG_APPEND_TIME)],
            records=1,
        ),
    ]


def malformed_record_cases() -> list[Case]:
    def make_case(name: str, record: Record | bytes, text: str) -> Case:
        return fetch(name, [Batch([Record(0), record, Record(2)]), GOOD], {BAD_RECORD}, texts=[text])

    return [
        make_case("record longer than the batch", Record(1, length=1000), "extends past the end of the batch"),
        make_case("negative record length", b"\x01", "length is negative"),
        make_case("trailing bytes in a record", Record(1, rest=b"rest"), "trailing bytes"),
        make_case("header count", Record(1, header_count=50), "header count"),
        make_case("negative header count", Record(1, header_count=-1), "header count"),
        make_case("null header key", Record(1, headers=[(None, b"v")]), "header key"),
        make_case("short record", b"\x06\0\0\x02", "too short for its fields"),
        fetch(
            "trailing bytes",
            [Batch([*sample_records(2), b"\0\0\0"], count=2), GOOD],
            {TRAILING_BYTES},
            texts=["3 trailing bytes"],
            records=5,
        ),
    ]


def legacy_record_cases() -> list[Case]:
    inner = [LegacyRecord(0), LegacyRecord(1)]
    zeros = [LegacyRecord(0, 0), LegacyRecord(1, 0)]
    return [
        fetch("wrapper", [legacy_wrapper(inner, offset=11)], version=2, records=2),
        fetch("bad message", [LegacyRecord(crc=1), LegacyRecord()], {BAD_MESSAGE_CRC}, 2, records=2),
        fetch(
            "bad inner message",
            [legacy_wrapper([LegacyRecord(0), LegacyRecord(1, crc=1)])],
            {BAD_MESSAGE_CRC},
            2,
            records=2,
        ),
        fetch("null wrapper", [legacy_wrapper(inner, value=None)], {WRAPPER}, 2, texts=["null value"], records=0),
        fetch(
            "wrapper magic mismatch",
            [legacy_wrapper(zeros, magic=1)],
            {WRAPPER},
            2,
            texts=["different magic"],
            records=2,
        ),
        fetch(
            "wrapper in a wrapper", [legacy_wrapper([legacy_wrapper(inner)])], {WRAPPER}, 2, texts=["itself compressed"]
        ),
        fetch(
            "wrapper offset",
            [legacy_wrapper([LegacyRecord(0), LegacyRecord(5)], offset=3)],
            {WRAPPER},
            2,
            texts=["below"],
            records=2,
        ),
        fetch("zstd wrapper", [legacy_wrapper(inner, ZSTD)], {WRAPPER}, 2, texts=["Codec not allowed"], records=2),
        fetch(
            "empty wrapper",
            [legacy_wrapper(inner, value=gzip_stream(b""))],
            {WRAPPER},
            2,
            texts=["no inner messages"],
            records=0,
        ),
        fetch(
            "wrapper truncated",
            [
                legacy_wrapper(
                    [LegacyRecord(0), LegacyRecord(1)], LZ4, value=lz4_frame(b"".join(map(bytes, inner)), 38)[:-60]
                )
            ],
            {DECOMPRESSION_FAILED},
            2,
            texts=["is truncated"],
        ),
        fetch(
            "trailing bytes in a legacy record",
            [int64(0) + int32(14 + 3) + bytes(LegacyRecord(magic=0, key=None, value=None))[12:] + b"abc"],
            {BAD_BATCH, BAD_MESSAGE_CRC},
            2,
            texts=["trailing bytes"],
        ),
    ]


CASES = [
    fetch("null", None),
    fetch("null in Fetch v4", None, version=4),
    fetch("empty", []),
    produce("null in Produce", None, {INVALID}),
    produce("one batch", [Batch(sample_records(3))], records=3),
    fetch("two batches", [GOOD, GOOD], records=6),
    *partial_batch_cases(),
    *magic_cases(),
    *codec_cases(),
    *batch_header_cases(),
    *count_cases(),
    *malformed_record_cases(),
    *legacy_record_cases(),
]


def send(frames: RecordCapture, case: Case) -> int:
    sender: Callable[..., int] = frames.produce if case.api == PRODUCE else frames.fetch
    return sender(case.version, case.data)


@dataclass
class Results:
    ids: dict[str, int]
    shown: dict[int, Message]

    def __getitem__(self, name: str) -> Message:
        return self.shown[self.ids[name]]


FRAMES = RecordCapture()
IDS = {case.name: send(FRAMES, case) for case in CASES}


@pytest.fixture(scope="module")
def capture():
    return FRAMES.capture.write(scratch_dir() / "checks.pcap")


@pytest.fixture(scope="module")
def results(tshark: Tshark, capture) -> Results:
    return Results(IDS, messages(tshark.pdml(capture, ["-J", "frame tcp kafka"])))


def kafka_experts(message: Message) -> list[Expert]:
    """Returns the record-related expert infos."""
    return [e for e in message.experts if e.name.startswith("kafka.") and e.name != "kafka.removed_version"]


def record_count(message: Message) -> int:
    return sum(len([item for item in records.walk() if item.name == "kafka.message_value"]) for records in message.sets)


@pytest.mark.parametrize("case", CASES, ids=lambda case: case.name)
def test_expert_infos(results: Results, case: Case) -> None:
    message = results[case.name]
    found = kafka_experts(message)
    assert {expert.name for expert in found} == case.names, [expert.message for expert in found]
    for expert in found:
        assert expert.severity == SEVERITIES.get(expert.name, "warning"), expert
    for text in case.texts:
        assert any(text in expert.message for expert in found), [expert.message for expert in found]
    if case.records is not None:
        assert record_count(message) == case.records


# (case, expert info, offset within the batch, size) for the field that each expert info must be attached to.
BYTE_RANGES = [
    ("bad checksum", BAD_BATCH_CRC, 17, 4),
    ("unused attributes", ATTRIBUTES, 21, 2),
    ("zstd in Produce v6", CODEC_NOT_ALLOWED, 21, 2),
    ("compressed control", CONTROL_BATCH, 21, 2),
    ("magic 2 in Fetch v3", MAGIC_NOT_ALLOWED, 16, 1),
    ("transactional without producer", PRODUCER, 43, 8),
    ("producer without sequence", PRODUCER, 53, 4),
    ("two markers", CONTROL_BATCH, 57, 4),
    ("count too low in Fetch", RECORD_COUNT, 57, 4),
    ("gaps in Produce", LAST_OFFSET_DELTA, 23, 4),
    ("last delta too low in Fetch", LAST_OFFSET_DELTA, 23, 4),
    ("gaps in Fetch", COMPACTED, 23, 4),
    ("max timestamp", MAX_TIMESTAMP, 35, 8),
    ("same offset twice", NOT_ASCENDING, 61 + len(bytes(Record(1))), len(bytes(Record(1)))),
    ("trailing bytes", TRAILING_BYTES, 61 + len(encode_records(sample_records(2))), 3),
    ("trailing bytes in a record", BAD_RECORD, 61 + len(bytes(Record(0))), len(bytes(Record(1, rest=b"rest")))),
]


@pytest.mark.parametrize(("case", "name", "offset", "size"), BYTE_RANGES, ids=lambda value: str(value))
def test_expert_info_byte_ranges(results: Results, case: str, name: str, offset: int, size: int) -> None:
    message = results[case]
    (_, batch), *_ = rows(message.sets[0])
    (found,) = [expert for expert in message.experts if expert.name == name]
    assert (found.pos - batch.pos, found.size) == (offset, size)


@pytest.mark.parametrize("case", CASES, ids=lambda case: case.name)
def test_no_duplicate_expert_infos(results: Results, case: Case) -> None:
    found = [(expert.name, expert.pos) for expert in kafka_experts(results[case.name])]
    assert len(set(found)) == len(found)


def test_null_and_empty(results: Results) -> None:
    for name, size in (("null", "-1"), ("null in Fetch v4", "-1"), ("null in Produce", "-1"), ("empty", "0")):
        (records,) = results[name].sets
        assert records.display_values("kafka.records_size") == [size]
        assert (records.first("kafka.null") is not None) == (size == "-1")
        assert list(rows(records)) == []


@pytest.mark.parametrize("codec", COMPRESSORS)
def test_records_before_truncation_are_shown(results: Results, codec: int) -> None:
    """The leading records of a truncated compressed stream are recovered intact."""
    found = [row for row, _ in decoded_records(results[f"codec {codec} truncated"])]
    assert found[-3:] == [(7 + i, b"key-%d" % i, b"value-%d" % i) for i in range(3)]  # from the next batch
    expected = [(i, b"key-%d" % i, b"value-%d" % i) for i in range(40)]
    shown = found[:-3]
    assert 10 <= len(shown) < 40
    assert shown == expected[: len(shown)]


@pytest.mark.parametrize("name", ["lz4 block", "zstd block", "xerial block"])
def test_blocks_before_corruption_are_shown(results: Results, name: str) -> None:
    """The records in the two intact 64-byte blocks are recovered."""
    found = [row for row, _ in decoded_records(results[name])]
    assert len(found) == 128 // len(bytes(sample_records(1)[0]))
    assert found == [(i, b"key-%d" % i, b"value-%d" % i) for i in range(len(found))]


def decoded_records(message: Message) -> list[tuple[tuple[int, bytes, bytes], Item]]:
    """Returns ((offset, key, value), item) for each record that was decoded through its value."""
    found = []
    for item in message.sets[0].walk():
        if is_record(item) and child(item, "kafka.message_value") is not None:
            key, value = (payload(item, f"kafka.message_{name}") for name in ("key", "value"))
            found.append(((record_offset(item), key, value), item))
    return found


def test_expert_report(tshark: Tshark, capture, results: Results) -> None:
    """`-z expert` reports every bad checksum without a visible tree."""
    report = tshark.read(capture, ["-q", "-z", "expert"]).text
    found = dict.fromkeys(("Bad CRC-32C ", "Bad CRC-32 "), 0)
    for line in report.splitlines():
        for text in found:
            if text in line:
                found[text] += int(line.split()[0])
    names = [expert.name for message in results.shown.values() for expert in message.experts]
    assert found == {"Bad CRC-32C ": names.count(BAD_BATCH_CRC), "Bad CRC-32 ": names.count(BAD_MESSAGE_CRC)}
    assert min(found.values()) > 0


def test_bad_inner_checksum_names_the_inner_offset(tshark: Tshark) -> None:
    frames = RecordCapture()
    frames.fetch(2, bytes(legacy_wrapper([LegacyRecord(0), LegacyRecord(1, crc=1), LegacyRecord(2)], offset=102)))
    path = frames.capture.write(scratch_dir() / "inner.pcap")
    assert "Bad CRC-32 of topic [0] at 101 " in tshark.read(path, ["-q", "-z", "expert"]).text


def test_checksum_labels(results: Results) -> None:
    suffixes = {"0": " incorrect, should be 0x", "1": " [correct]", "2": " [unverified]"}
    seen = set()
    for message in results.shown.values():
        for parent in message.pdu.item.walk():
            checksums = [i for i in parent.children if i.name in ("kafka.batch_crc", "kafka.message_crc")]
            statuses = [i for i in parent.children if i.name in ("kafka.batch_crc.status", "kafka.message_crc.status")]
            for checksum, status in zip(checksums, statuses, strict=True):
                assert f": {checksum.show}{suffixes[status.show]}" in checksum.showname
                assert status.hidden
                seen.add(status.show)
    assert {"0", "1"} <= seen


# NoOpRecords from the cluster metadata log.
NO_OPS = [Record(i, None, bytes([1, 20, 0, 0])) for i in range(4)]
SNAPSHOT = b"".join(bytes(Batch(NO_OPS, base_offset=4 * i)) for i in range(6))
BATCH_SIZE = len(SNAPSHOT) // 6


@pytest.fixture(scope="module")
def snapshot(tshark: Tshark) -> dict[int, Message]:
    """Dissects snapshot slices that start and end at arbitrary byte positions."""
    frames = RecordCapture()
    for start, end in SLICES:
        frames.fetch_snapshot(start, len(SNAPSHOT), SNAPSHOT[start:end])
    path = frames.capture.write(scratch_dir() / "snapshot.pcap")
    return messages(tshark.pdml(path, ["-J", "frame tcp kafka"]))


SLICES = [
    (0, 3 * BATCH_SIZE),
    (0, BATCH_SIZE + 9),
    (9, 3 * BATCH_SIZE),
    (BATCH_SIZE - 1, 4 * BATCH_SIZE + 70),
    (70, BATCH_SIZE - 3),
    (2 * BATCH_SIZE + 70, 3 * BATCH_SIZE + 70),
]


@pytest.mark.parametrize("number", range(len(SLICES)))
def test_snapshot_slices(snapshot: dict[int, Message], number: int) -> None:
    start, end = SLICES[number]
    (records,) = snapshot[number + 1].sets
    found = [row["base_offset"] for row, _ in rows(records) if row["what"] == "batch"]
    assert found == [4 * i for i in range(6) if start <= i * BATCH_SIZE and (i + 1) * BATCH_SIZE <= end]
    partial_sizes = [row["size"] for row, _ in rows(records) if row["what"] == "partial"]
    first = -start % BATCH_SIZE if start % BATCH_SIZE else 0
    if not found and start % BATCH_SIZE:
        expected = [end - start]  # the slice contains no verifiable batch
    else:
        expected = [size for size in (first, (end - start - first) % BATCH_SIZE) if size]
    assert partial_sizes == expected
    assert {expert.name for expert in kafka_experts(snapshot[number + 1])} == ({PARTIAL} if expected else set())


# Filters that must work without a visible tree, each with a case that it must match.
FILTERS = {
    "kafka.compressed_size > 0": "codec 1 complete",
    "kafka.uncompressed_size > 0": "codec 4 complete",
    "kafka.coordinator_epoch == 7": "a marker",
    "kafka.kraft_version == 1": "two KRaft records",
    "kafka.batch_control.bad": "two markers",
    "kafka.batch_last_offset_delta.bad": "gaps in Produce",
    "kafka.batch_size.bad": "negative count",
    "kafka.record_offset_delta.bad": "same offset twice",
    "kafka.message_crc.bad": "bad inner message",
    "kafka.undecoded": "trailing bytes",
    "kafka.partial_batch": "partial batch of size 61",
    "kafka.wrapper.bad": "null wrapper",
    "kafka.decompression.note": "gzip with trailing bytes",
    'kafka.message_key.text == "key-39"': "codec 3 complete",
}


@pytest.mark.parametrize("query", FILTERS)
def test_filters_without_visible_tree(tshark: Tshark, capture, results: Results, query: str) -> None:
    """A display filter matches the same packets with and without a visible tree."""
    plain_lines = tshark.read(capture, ["-Y", query]).text.splitlines()
    found = {int(line.split()[0]) for line in plain_lines}
    assert results[FILTERS[query]].packet.number in found
    name = query.split()[0]
    if " " not in query or query.endswith("> 0"):
        assert found == {
            message.packet.number for message in results.shown.values() if message.pdu.item.first(name) is not None
        }
