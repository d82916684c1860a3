# SPDX-License-Identifier: GPL-2.0-or-later
"""Inputs with extreme numbers. Their framing and checksums are valid, so the numbers reach the tables."""

import zlib
from collections.abc import Sequence
from pathlib import Path
from random import Random

from tests.common.fetch import fetch_request, fetch_response
from tests.common.messages import array, int16, int32, int64, produce_request, response, string
from tests.common.pcap_reader import frames
from tests.common.pcap_writer import Capture, Connection
from tests.common.records import (
    COMPRESSORS,
    CONTROL,
    LOG_APPEND_TIME,
    TIME,
    TRANSACTIONAL,
    Batch,
    LegacyRecord,
    Record,
    compressed_batch,
    crc32c,
    legacy_wrapper,
    marker,
)
from tests.common.tshark import Item, Tshark

# Fields whose name contains one of these words are mutated.
WORDS = (
    "offset",
    "time",
    "epoch",
    "sequence",
    "watermark",
    "producer_id",
    "generation",
    "partition_id",
    "error",
    "_ms",
    "delivery",
)
# Offsets and sizes of the numbers in a batch header, except for its length, magic, checksum and attributes.
BATCH_FIELDS = ((0, 8), (12, 4), (23, 4), (27, 8), (35, 8), (43, 8), (51, 2), (53, 4), (57, 4))
MAGIC, BATCH_CRC, LEGACY_CRC = 16, 17, 12


def extreme(random: Random, size: int) -> int:
    limit = 1 << size * 8 - 1
    return random.choice((-limit, -limit + 1, -2, -1, 0, 1, limit // 2, limit - 2, limit - 1, limit - 1))


def overwrite(random: Random, data: bytearray, start: int, size: int) -> None:
    data[start : start + size] = extreme(random, size).to_bytes(size, "big", signed=True)


def mutate_entry(random: Random, data: bytearray, start: int) -> int:
    """Mutates the header of a batch or legacy record and repairs its checksum. Returns its end."""
    end = start + 12 + int.from_bytes(data[start + 8 : start + 12], "big")
    is_batch = data[start + MAGIC] == 2
    for offset, size in BATCH_FIELDS if is_batch else BATCH_FIELDS[:1]:
        if random.random() < 0.1:
            overwrite(random, data, start + offset, size)
    crc = start + (BATCH_CRC if is_batch else LEGACY_CRC)
    data[crc : crc + 4] = (crc32c if is_batch else zlib.crc32)(data[crc + 4 : end]).to_bytes(4, "big")
    return end


def mutate_log(random: Random, original: bytes) -> bytes:
    """Keeps the first entry, by which the file is recognized."""
    data = bytearray(original)
    start = 12 + int.from_bytes(data[8:12], "big")
    while start < len(data):
        start = mutate_entry(random, data, start)
    return bytes(data)


class CaptureMutator:
    """Locates the numbers in a capture through the protocol tree. Reassembled and compressed ones are left alone."""

    def __init__(self, path: Path, options: Sequence[str]) -> None:
        self.frames = list(frames(path))
        self.items: dict[int, list[Item]] = {}
        for packet in Tshark().kafka(path, options):
            data = self.frames[packet.number - 1].data
            self.items[packet.number] = [
                item
                for proto in packet.protos
                for item in proto.walk()
                if item.size in (2, 4, 8)
                and not item.hidden
                and data[item.pos : item.pos + item.size].hex() == item.value
            ]

    def mutate(self, random: Random) -> Capture:
        pcap = Capture()
        for frame in self.frames:
            data = bytearray(frame.data)
            items = self.items.get(frame.number, [])
            for item in items:
                if any(word in item.name for word in WORDS) and random.random() < (0.3 if item.size == 8 else 0.05):
                    overwrite(random, data, item.pos, item.size)
            for item in items:
                if item.name in ("kafka.batch_crc", "kafka.message_crc"):
                    mutate_entry(random, data, item.pos - (BATCH_CRC if "batch" in item.name else LEGACY_CRC))
            time_ns = random.choice((0, 2**31 - 1, 2**32 - 1)) * 10**9 if random.random() < 0.03 else frame.time_ns
            pcap.frames.append((time_ns, bytes(data)))
        return pcap


def random_entry(random: Random, offset: int) -> bytes:
    """Builds an entry with extreme numbers where overwriting cannot put them: in varints and compressed data."""

    def number(usual: int, size: int = 8) -> int:
        return extreme(random, size) if random.random() < 0.25 else usual

    codec = random.choice([0, *COMPRESSORS])
    if random.random() < 0.25:
        magic = random.randrange(2)
        inner = [LegacyRecord(number(i), magic, timestamp=number(TIME)) for i in range(3)]
        return bytes(legacy_wrapper(inner, offset=number(offset + 2)) if codec else inner[0])
    attributes = random.choice((0, LOG_APPEND_TIME, TRANSACTIONAL, TRANSACTIONAL | CONTROL))
    records = [Record(number(i, 4), timestamp_delta=number(i)) for i in range(3)]
    if attributes & CONTROL:
        records, codec = [marker(random.randrange(2))], 0
    fields = {"attributes": attributes, "base_offset": number(offset), "base_timestamp": number(TIME)}
    fields |= {
        "max_timestamp": number(TIME),
        "producer_id": random.randrange(3),
        "producer_epoch": 0,
        "base_sequence": 0,
    }
    data = bytearray(bytes(compressed_batch(records, codec, **fields) if codec else Batch(records, **fields)))
    mutate_entry(random, data, 0)
    return bytes(data)


def random_entries(random: Random, count: int) -> bytes:
    return b"".join(random_entry(random, 3 * i + 1) for i in range(count))


def random_capture(random: Random) -> Capture:
    pcap = Capture()
    connection = Connection(pcap).open()
    for number in range(0, 100, 2):
        connection.request(produce_request(number, random_entries(random, 2)))
        partition = int32(0) + int16(0) + int64(extreme(random, 8)) + int64(extreme(random, 8))
        connection.response(response(number, array([string("topic") + array([partition])]) + int32(0)))
        index = random.randrange(10)
        connection.request(fetch_request(number + 1, 0, -1, [("topic", [index])]))
        connection.response(
            fetch_response(number + 1, 0, [("topic", [(index, extreme(random, 8), random_entries(random, 3))])])
        )
    return pcap
