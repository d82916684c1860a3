# SPDX-License-Identifier: GPL-2.0-or-later
"""Byte-level builders for valid and malformed batches and records, with a minimal encoder for each codec."""

import gzip
import struct
import zlib
from collections.abc import Sequence
from dataclasses import dataclass, field

from tests.common.messages import int32, uvarint

TIME = 1_700_000_000_000
GZIP, SNAPPY, LZ4, ZSTD = 1, 2, 3, 4
LOG_APPEND_TIME, TRANSACTIONAL, CONTROL, DELETE_HORIZON = 0x08, 0x10, 0x20, 0x40


def _crc32c_table() -> list[int]:
    table = []
    for value in range(256):
        for _ in range(8):
            value = value >> 1 ^ (0x82F63B78 if value & 1 else 0)
        table.append(value)
    return table


CRC32C = _crc32c_table()


def crc32c(data: bytes) -> int:
    crc = 0xFFFFFFFF
    for byte in data:
        crc = crc >> 8 ^ CRC32C[(crc ^ byte) & 0xFF]
    return crc ^ 0xFFFFFFFF


def varint(value: int) -> bytes:
    """Encodes a signed (zigzag) varint."""
    return uvarint(value << 1 if value >= 0 else (-value << 1) - 1)


def varint_bytes(data: bytes | None) -> bytes:
    return varint(-1) if data is None else varint(len(data)) + data


@dataclass
class Record:
    offset_delta: int = 0
    key: bytes | None = b"key"
    value: bytes | None = b"value"
    headers: Sequence[tuple[bytes | None, bytes | None]] = ()
    timestamp_delta: int = 0
    header_count: int | None = None
    length: int | None = None
    rest: bytes = b""  # trailing bytes after the last field

    def __bytes__(self) -> bytes:
        body = (
            b"\0"
            + varint(self.timestamp_delta)
            + varint(self.offset_delta)
            + varint_bytes(self.key)
            + varint_bytes(self.value)
        )
        body += varint(len(self.headers) if self.header_count is None else self.header_count)
        body += b"".join(varint_bytes(key) + varint_bytes(value) for key, value in self.headers) + self.rest
        return varint(len(body) if self.length is None else self.length) + body


def sample_records(count: int) -> list[Record]:
    return [Record(i, b"key-%d" % i, b"value-%d" % i) for i in range(count)]


def encode_records(records: Sequence[Record | bytes]) -> bytes:
    return b"".join(bytes(record) for record in records)


@dataclass
class Batch:
    """A record batch (magic 2). Fields left as None are computed; set them to build a malformed batch."""

    records: Sequence[Record | bytes] = field(default_factory=lambda: [Record()])
    payload: bytes | None = None  # replaces the encoded records, e.g. with compressed data
    attributes: int = 0
    base_offset: int = 0
    count: int | None = None
    last_offset_delta: int | None = None
    base_timestamp: int = TIME
    max_timestamp: int = TIME
    producer_id: int = -1
    producer_epoch: int = -1
    base_sequence: int = -1
    leader_epoch: int = 0
    magic: int = 2
    length: int | None = None
    crc: int | None = None

    def __bytes__(self) -> bytes:
        payload = encode_records(self.records) if self.payload is None else self.payload
        count = len(self.records) if self.count is None else self.count
        last = count - 1 if self.last_offset_delta is None else self.last_offset_delta
        covered = struct.pack(">Hi", self.attributes, last)
        covered += struct.pack(">qqqh", self.base_timestamp, self.max_timestamp, self.producer_id, self.producer_epoch)
        covered += struct.pack(">ii", self.base_sequence, count) + payload
        crc = crc32c(covered) if self.crc is None else self.crc
        length = len(covered) + 9 if self.length is None else self.length
        return struct.pack(">qiibI", self.base_offset, length, self.leader_epoch, self.magic, crc) + covered


@dataclass
class LegacyRecord:
    """A legacy record (magic 0 or 1)."""

    offset: int = 0
    magic: int = 1
    attributes: int = 0
    timestamp: int = TIME
    key: bytes | None = b"key"
    value: bytes | None = b"value"
    crc: int | None = None

    def __bytes__(self) -> bytes:
        covered = struct.pack(">bB", self.magic, self.attributes)
        covered += struct.pack(">q", self.timestamp) if self.magic == 1 else b""
        for part in (self.key, self.value):
            covered += int32(-1) if part is None else int32(len(part)) + part
        crc = zlib.crc32(covered) if self.crc is None else self.crc
        return struct.pack(">qiI", self.offset, len(covered) + 4, crc) + covered


def marker(kind: int, offset_delta: int = 0) -> Record:
    """Builds a transaction marker. `kind` is 0 for abort or 1 for commit."""
    return Record(offset_delta, struct.pack(">hh", 0, kind), struct.pack(">hi", 0, 7))


def gzip_stream(data: bytes) -> bytes:
    """Compresses reproducibly by pinning the header's OS byte, which varies between Python versions."""
    compressed = gzip.compress(data, mtime=0)
    return compressed[:9] + b"\3" + compressed[10:]


def snappy_raw(data: bytes) -> bytes:
    """Encodes a raw snappy block using only literals."""
    compressed = uvarint(len(data))
    for pos in range(0, len(data), 60):
        literal = data[pos : pos + 60]
        compressed += bytes([len(literal) - 1 << 2]) + literal
    return compressed


def snappy_xerial(data: bytes, block: int = 64, words: bytes = int32(1) + int32(1)) -> bytes:
    compressed = b"\x82SNAPPY\0" + words
    for pos in range(0, len(data), block):
        piece = snappy_raw(data[pos : pos + block])
        compressed += int32(len(piece)) + piece
    return compressed


LZ4_HEADER = bytes.fromhex("04224d18604082")
LZ4_OLD_HEADER = bytes.fromhex("04224d1860401a")  # the header checksum wrongly covers the magic number


def lz4_frame(data: bytes, block: int = 64, header: bytes = LZ4_HEADER) -> bytes:
    """Encodes an LZ4 frame of uncompressed blocks."""
    compressed = header
    for pos in range(0, len(data), block):
        piece = data[pos : pos + block]
        compressed += struct.pack("<I", len(piece) | 1 << 31) + piece
    return compressed + bytes(4)


def zstd_frame(data: bytes, block: int = 64, window: int = 0x58) -> bytes:
    """Encodes a zstd frame of raw blocks without content size or checksum. `window` is the window descriptor."""
    compressed = bytes.fromhex("28b52ffd") + bytes([0, window])
    for pos in range(0, len(data), block):
        piece = data[pos : pos + block]
        is_last = pos + block >= len(data)
        compressed += struct.pack("<I", is_last | len(piece) << 3)[:3] + piece
    return compressed


COMPRESSORS = {GZIP: gzip_stream, SNAPPY: snappy_xerial, LZ4: lz4_frame, ZSTD: zstd_frame}


def gzip_bomb(size: int) -> bytes:
    return gzip_stream(bytes(size))


def snappy_bomb(size: int) -> bytes:
    """Encodes a one-byte literal followed by 64-byte copies."""
    return uvarint(1 + size // 64 * 64) + b"\0\0" + b"\xfe\x01\x00" * (size // 64)


def lz4_bomb(size: int) -> bytes:
    """Encodes 64 KiB blocks, each with one literal, one overlapping match and the five mandatory final literals."""
    block = b"\x1f\0\x01\0" + b"\xff" * 256 + bytes([231]) + b"\x50" + bytes(5)
    return LZ4_HEADER + (struct.pack("<I", len(block)) + block) * (size >> 16) + bytes(4)


def zstd_bomb(size: int) -> bytes:
    """Encodes 128 KiB RLE blocks."""
    header = bytes.fromhex("28b52ffd0058")
    block = struct.pack("<I", 1 << 1 | (128 << 10) << 3)[:3] + b"\0"
    return header + block * (size >> 17) + struct.pack("<I", 1)[:3]


BOMBS = {GZIP: gzip_bomb, SNAPPY: snappy_bomb, LZ4: lz4_bomb, ZSTD: zstd_bomb}


def compressed_batch(records: Sequence[Record], codec: int, payload: bytes | None = None, **fields) -> Batch:
    """Builds a compressed batch. `payload`, if given, replaces the compressed data."""
    data = COMPRESSORS[codec](encode_records(records)) if payload is None else payload
    return Batch(records, data, attributes=codec | fields.pop("attributes", 0), **fields)


def legacy_wrapper(inner: Sequence[LegacyRecord], codec: int = GZIP, **fields) -> LegacyRecord:
    data = COMPRESSORS[codec](b"".join(bytes(message) for message in inner))
    values = {"offset": inner[-1].offset, "magic": inner[0].magic, "value": data, "key": None} | fields
    return LegacyRecord(attributes=codec | values.pop("attributes", 0), **values)


def sample_batch(base_offset: int, count: int) -> bytes:
    """An uncompressed batch of `count` numbered records."""
    return bytes(Batch(sample_records(count), base_offset=base_offset))
