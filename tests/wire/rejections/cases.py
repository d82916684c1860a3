# SPDX-License-Identifier: GPL-2.0-or-later
"""Produce requests with unusual record sets. Only a broker decides which are valid: see record.py."""

import struct
import zlib
from collections.abc import Iterator
from dataclasses import dataclass

from tests.common.messages import PRODUCE, array, int16, int32, request, string, uvarint
from tests.common.records import (
    COMPRESSORS,
    CONTROL,
    DELETE_HORIZON,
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
    varint,
    zstd_frame,
)

CODECS = {"plain": 0, "gzip": GZIP, "snappy": SNAPPY, "lz4": LZ4, "zstd": ZSTD}
RECORDS = sample_records(6)
DATA = encode_records(RECORDS)
SKIPPABLE_FRAME = bytes.fromhex("502a4d18") + struct.pack("<I", 2) + b"xx"  # the same in LZ4 and zstd


@dataclass
class Case:
    name: str
    records: Batch | LegacyRecord | bytes | None
    version: int = 8  # 3 to 8
    transactional_id: str | None = None

    def request(self, number: int) -> bytes:
        """Each case has its own topic, so that none depends on the state that another has left."""
        data = int32(-1) if self.records is None else int32(len(bytes(self.records))) + bytes(self.records)
        topics = array([string(topic(number)) + array([int32(0) + data])])
        return request(PRODUCE, self.version, number, string(self.transactional_id) + int16(1) + int32(30000) + topics)


def topic(number: int) -> str:
    return f"case-{number}"


def xxh32(data: bytes) -> int:
    """The checksum of LZ4 frames, with seed 0."""
    primes = (2654435761, 2246822519, 3266489917, 668265263, 374761393)
    mask = 0xFFFFFFFF

    def rotate(value: int, bits: int) -> int:
        return ((value & mask) << bits | (value & mask) >> 32 - bits) & mask

    stripes, words = len(data) // 16 * 16, len(data) // 4 * 4
    lanes = [primes[0] + primes[1], primes[1], 0, -primes[0]]
    for index, (word,) in enumerate(struct.iter_unpack("<I", data[:stripes])):
        lanes[index % 4] = rotate(lanes[index % 4] + word * primes[1], 13) * primes[0]
    value = (sum(map(rotate, lanes, (1, 7, 12, 18))) if stripes else primes[4]) + len(data)
    for (word,) in struct.iter_unpack("<I", data[stripes:words]):
        value = rotate(value + word * primes[2], 17) * primes[3]
    for byte in data[words:]:
        value = rotate(value + byte * primes[4], 11) * primes[0]
    for shift, prime in ((15, primes[1]), (13, primes[2])):
        value = ((value & mask) ^ (value & mask) >> shift) * prime & mask
    return value ^ value >> 16


def lz4_header(flags: int = 0x60, descriptor: int = 0x40, extra: bytes = b"") -> bytes:
    fields = bytes([flags, descriptor]) + extra
    return bytes.fromhex("04224d18") + fields + bytes([xxh32(fields) >> 8 & 0xFF])


def lz4_with(flags: int = 0x60, descriptor: int = 0x40, extra: bytes = b"") -> bytes:
    return lz4_frame(DATA, header=lz4_header(flags, descriptor, extra))


def flipped(data: bytes, position: int) -> bytes:
    changed = bytearray(data)
    changed[position] ^= 1
    return bytes(changed)


def batch(codec: int, records: list = RECORDS, **fields) -> Batch:
    return compressed_batch(records, codec, **fields) if codec else Batch(records, **fields)


def set_cases() -> Iterator[Case]:
    good = bytes(Batch(RECORDS))
    yield Case("null set", None)
    yield Case("empty set", b"")
    for version in (3, 8):
        yield Case(f"two batches in v{version}", good * 2, version)
        for magic in (0, 1):
            yield Case(f"magic {magic} in v{version}", LegacyRecord(magic=magic), version)
    yield Case("two batches with consecutive offsets", good + bytes(Batch(RECORDS, base_offset=6)))
    yield Case("batch and legacy record", good + bytes(LegacyRecord()))
    yield Case("legacy wrapper", legacy_wrapper([LegacyRecord()]))
    for magic in (3, -1):
        yield Case(f"magic {magic}", Batch(RECORDS, magic=magic))
    for size in (5, 12, 16, 17, 60, len(good) - 1):
        yield Case(f"only {size} bytes of a batch", good[:size])
        yield Case(f"batch and {size} bytes of another", good + good[:size])
    for size in (11, 12, 30):
        yield Case(f"batch and {size} zeros", good + bytes(size))
    yield Case("batch and text", good + b"some text that is not a batch")
    yield Case("batch and part of magic 3", good + bytes(Batch(magic=3))[:30])
    for length in (-1, 0, 13, 14, 48, len(good) - 13):
        yield Case(f"length {length}", Batch(RECORDS, length=length))
    for version in (3, 6, 7):
        yield Case(f"zstd in v{version}", batch(ZSTD), version)


def header_cases() -> Iterator[Case]:
    producer = {"producer_id": 7, "producer_epoch": 0, "base_sequence": 0}
    variants = {
        "valid": {},
        "bad checksum": {"crc": 1},
        "base offset 5": {"base_offset": 5},
        "base offset -1": {"base_offset": -1},
        "leader epoch -1": {"leader_epoch": -1},
        "leader epoch 99": {"leader_epoch": 99},
        "unused attribute": {"attributes": 0x100},
        "LogAppendTime": {"attributes": LOG_APPEND_TIME},
        "LogAppendTime without a time": {"attributes": LOG_APPEND_TIME, "max_timestamp": -1},
        "delete horizon": {"attributes": DELETE_HORIZON},
        "control": {"attributes": CONTROL},
        "max timestamp -1": {"max_timestamp": -1},
        "max timestamp too low": {"max_timestamp": TIME - 1},
        "no timestamps": {"base_timestamp": -1, "max_timestamp": -1},
        "negative timestamps": {"base_timestamp": -5, "max_timestamp": -5},
        "last offset delta too low": {"last_offset_delta": 4},
        "last offset delta too high": {"last_offset_delta": 6},
        "last offset delta -1": {"last_offset_delta": -1},
        "count 0 with records": {"count": 0},
        "count -1": {"count": -1, "last_offset_delta": 5},
        "count too low": {"count": 5},
        "count too high": {"count": 7},
        "idempotent": producer,
        "producer ID without sequence": producer | {"base_sequence": -1},
        "producer ID without epoch": producer | {"producer_epoch": -1},
        "producer epoch -2": producer | {"producer_epoch": -2},
        "producer ID -2": {"producer_id": -2},
        "sequence without producer ID": {"base_sequence": 0},
        "transactional without transactional ID": producer | {"attributes": TRANSACTIONAL},
    }
    for name, fields in variants.items():
        for codec in ("plain", "gzip"):
            yield Case(f"{codec}: {name}", batch(CODECS[codec], **fields))
    yield Case("transactional without producer ID", Batch(RECORDS, attributes=TRANSACTIONAL), transactional_id="t")
    yield Case("commit marker", Batch([marker(1)], attributes=CONTROL, **producer))
    for codec in (5, 7):
        yield Case(f"codec {codec}", Batch(RECORDS, attributes=codec))


def record_cases() -> Iterator[Case]:
    def raw(attributes: bytes = b"\0", delta: bytes = b"\0", key: bytes = varint(-1), rest: bytes = b"\2v\0") -> bytes:
        body = attributes + b"\0" + delta + key + rest
        return varint(len(body)) + body

    variants = {
        "no records": [],
        "offset deltas from 1": [Record(1), Record(2)],
        "offset deltas with a gap": [Record(0), Record(5), Record(2)],
        "offset deltas all 0": [Record(0), Record(0)],
        "offset deltas descending": [Record(1), Record(0)],
        "offset delta -1": [Record(-1), Record(1)],
        "null key and value": [Record(key=None, value=None)],
        "record attributes": [raw(attributes=b"\x7f")],
        "padded varint": [raw(delta=b"\x80\x80\0")],
        "varint of 6 bytes": [raw(delta=b"\x80" * 5 + b"\0")],
        "key length -2": [raw(key=varint(-2))],
        "key too long": [raw(key=varint(50))],
        "value length -2": [raw(rest=varint(-2) + b"\0")],
        "record length -1": [Record(length=-1)],
        "record length 0": [Record(length=0)],
        "record length too low": [Record(length=10)],
        "record length too high": [Record(length=50)],
        "bytes after the headers": [Record(rest=b"x")],
        "header count -1": [Record(header_count=-1)],
        "header count too high": [Record(header_count=2, headers=[(b"k", b"v")])],
        "null header key": [Record(headers=[(None, b"v")])],
        "null header value": [Record(headers=[(b"k", None)])],
        "header value length -2": [raw(rest=b"\2v\2\2k" + varint(-2))],
        "header key is not UTF-8": [Record(headers=[(b"\xff", b"v")])],
    }
    for codec in ("plain", "gzip"):
        for name, records in variants.items():
            yield Case(f"{codec}: {name}", batch(CODECS[codec], records))
    for name, codec in CODECS.items():
        yield Case(f"{name}: byte after the records", batch(codec, [*RECORDS, b"\0"], count=6))
        yield Case(f"{name}: no payload", Batch(RECORDS, b"", codec))


def codec_cases() -> Iterator[Case]:
    for name, codec in list(CODECS.items())[1:]:
        compress = COMPRESSORS[codec]
        whole = compress(DATA)
        for variant, payload in {
            "one stream": whole,
            "not compressed": DATA,
            "two streams": compress(DATA[:50]) + compress(DATA[50:]),
            "stream repeated": whole * 2,
            "1 byte after the stream": whole + b"x",
            "4 zeros after the stream": whole + bytes(4),
            "text after the stream": whole + b"some more text",
            "start of another stream": whole + whole[:5],
            "last byte missing": whole[:-1],
            "last 4 bytes missing": whole[:-4],
            "half missing": whole[: len(whole) // 2],
        }.items():
            yield Case(f"{name}: {variant}", batch(codec, payload=payload))

    block = struct.pack("<I", len(DATA) | 1 << 31) + DATA
    checksum = struct.pack("<I", xxh32(DATA))
    sized = bytes.fromhex("28b52ffd20")
    variants = {
        "gzip": {
            "bad trailer checksum": flipped(gzip_stream(DATA), -8),
            "bad trailer length": flipped(gzip_stream(DATA), -4),
            "zlib stream": zlib.compress(DATA),
            "file name": gzip_stream(DATA)[:3] + b"\x08" + gzip_stream(DATA)[4:10] + b"name\0" + gzip_stream(DATA)[10:],
        },
        "snappy": {
            "raw": snappy_raw(DATA),
            "raw with a wrong length": uvarint(len(DATA) + 1) + snappy_raw(DATA)[1:],
            "raw and a byte": snappy_raw(DATA) + b"x",
            "framing format": b"\xff\x06\0\0sNaPpY\1" + struct.pack("<I", len(DATA) + 4)[:3] + bytes(4) + DATA,
            "little-endian versions": snappy_xerial(DATA, words=b"\1\0\0\0" * 2),
            "version 0": snappy_xerial(DATA, words=int32(0) + int32(1)),
            "version -1": snappy_xerial(DATA, words=int32(-1) + int32(1)),
            "version 2": snappy_xerial(DATA, words=int32(2) + int32(2)),
            "compatible version 0": snappy_xerial(DATA, words=int32(1) + int32(0)),
        },
        "lz4": {
            "linked blocks": lz4_with(0x40),
            "one linked block": lz4_header(0x40) + block + bytes(4),
            "old header checksum": lz4_frame(DATA, header=LZ4_OLD_HEADER),
            "bad header checksum": flipped(lz4_with(), 6),
            "version 0": lz4_with(0x20),
            "reserved flag": lz4_with(0x62),
            "dictionary ID": lz4_with(0x61, extra=bytes(4)),
            "block size 3": lz4_with(descriptor=0x30),
            "block size 7": lz4_with(descriptor=0x70),
            "reserved descriptor bit": lz4_with(descriptor=0x41),
            "content size": lz4_with(0x68, extra=struct.pack("<Q", len(DATA))),
            "wrong content size": lz4_with(0x68, extra=struct.pack("<Q", len(DATA) + 1)),
            "content checksum": lz4_with(0x64) + checksum,
            "bad content checksum": lz4_with(0x64) + flipped(checksum, 0),
            "missing content checksum": lz4_with(0x64),
            "block checksum": lz4_header(0x70) + block + checksum + bytes(4),
            "bad block checksum": lz4_header(0x70) + block + flipped(checksum, 0) + bytes(4),
            "skippable frame first": SKIPPABLE_FRAME + lz4_with(),
            "second frame with linked blocks": lz4_with() + lz4_header(0x40) + bytes(4),
        },
        "zstd": {
            "content size": sized + bytes([len(DATA)]) + zstd_frame(DATA)[6:],
            "wrong content size": sized + bytes([len(DATA) + 1]) + zstd_frame(DATA)[6:],
            "bad content checksum": bytes.fromhex("28b52ffd04") + zstd_frame(DATA)[5:] + bytes(4),
            "dictionary ID": bytes.fromhex("28b52ffd015807") + zstd_frame(DATA)[6:],
            "window of 128 MiB": zstd_frame(DATA, window=0x88),
            "window of 256 MiB": zstd_frame(DATA, window=0x90),
            "skippable frame first": SKIPPABLE_FRAME + zstd_frame(DATA),
        },
    }
    for name, payloads in variants.items():
        for variant, payload in payloads.items():
            yield Case(f"{name}: {variant}", batch(CODECS[name], payload=payload))


CASES = [*set_cases(), *header_cases(), *record_cases(), *codec_cases()]
