# SPDX-License-Identifier: GPL-2.0-or-later
"""Each mistake in a batch is named in the finding and the tree, whether a producer or a broker sends it."""

import zlib
from pathlib import Path

import pytest

from tests.common.dissection import dissect
from tests.common.messages import array, int16, int32, int64, produce_request, request, response, string, uvarint
from tests.common.pcap_writer import CLIENT, SERVER
from tests.common.records import GZIP, Batch, LegacyRecord, crc32c, sample_records, varint
from tests.common.tshark import Tshark
from tests.wire.mistakes.traffic import OPENING, Talk, faults, retried

RECORDS = sample_records(3)
VALID = bytes(Batch(RECORDS))
LENGTH = len(VALID) - 12
CRC = crc32c(VALID[21:])
BODIES = [bytes(record)[1:] for record in RECORDS]
LEGACY = bytes(LegacyRecord())


def swapped(number: int) -> int:
    return int.from_bytes(number.to_bytes(4, "big"), "little")


LENGTHS = {
    LENGTH + 12: "counts the base offset and its own 4 bytes",
    LENGTH + 4: "the batch length counts its own 4 bytes",
    LENGTH - 4: "omits the partition leader epoch",
    LENGTH - 9: "omits the partition leader epoch, the magic and the CRC",
    LENGTH - 49: "the batch length omits the header",
    swapped(LENGTH): "would be right in the other byte order",
}
CHECKSUMS = {
    zlib.crc32(VALID[21:]): "is the CRC-32 of the same bytes",
    swapped(CRC): "would be right in the other byte order",
    CRC ^ 0xFFFFFFFF: "lacks its final inversion",
    0: "the checksum is zero",
    crc32c(VALID[:17] + bytes(4) + VALID[21:]): "from the base offset instead of the attributes",
    crc32c(VALID[16:17] + VALID[21:]): "from the magic",
    crc32c(bytes(4) + VALID[21:]): "from the CRC",
    crc32c(VALID[23:]): "from the last offset delta",
    crc32c(VALID[61:]): "from the records",
}
MISTAKES = [
    *((bytes(Batch(RECORDS, length=length)), text) for length, text in LENGTHS.items()),
    (bytes(Batch(RECORDS, length=LENGTH + 1)), f"is {LENGTH + 1}, but the batch is complete after {LENGTH} bytes"),
    *((bytes(Batch(RECORDS, crc=crc)), text) for crc, text in CHECKSUMS.items()),
    (bytes(Batch([uvarint(len(body)) + body for body in BODIES])), "without zigzag encoding"),
    (bytes(Batch([int32(len(body)) + body for body in BODIES])), "int32 instead of varints"),
    (bytes(Batch([varint(len(body) + 1) + body for body in BODIES])), "count their own bytes"),
    (bytes(Batch(RECORDS, attributes=GZIP)), "the records are not compressed"),
    (bytes(LegacyRecord(crc=crc32c(LEGACY[16:]))), "is the CRC-32C of the same bytes"),
    (bytes(LegacyRecord(crc=zlib.crc32(LEGACY[17:]))), "from the attributes instead of the magic"),
]


def carrying(sender: str, records: bytes) -> Talk:
    """Returns a Produce v3 request, or a Fetch v4 exchange."""
    if sender == CLIENT:
        return [(CLIENT, produce_request(1, records, acks=0))]
    wanted = array([string("topic") + array([int32(0) + int64(0) + int32(1 << 20)])])
    partition = int32(0) + int16(0) + int64(6) + int64(6) + int32(0) + int32(len(records)) + records
    return [
        (CLIENT, request(1, 4, 1, int32(-1) + int32(500) + int32(1) + int32(1 << 20) + b"\0" + wanted)),
        (SERVER, response(1, int32(0) + array([string("topic") + array([partition])]))),
    ]


@pytest.mark.parametrize("sender", [CLIENT, SERVER])
@pytest.mark.parametrize(("batch", "text"), MISTAKES, ids=[text for _, text in MISTAKES])
def test_mistake(tshark: Tshark, scratch: Path, sender: str, batch: bytes, text: str) -> None:
    dissection = dissect(tshark, retried(OPENING + carrying(sender, batch), CLIENT, attempts=1), scratch)
    (finding,) = faults(dissection.path)
    assert finding["kind"] == "corrupt-batch"
    assert ("from client" if sender == CLIENT else "from broker") in finding["observed"]
    assert text.lower() in finding["cause"].lower()
    assert any(
        text.lower() in expert.message.lower() and expert.severity == "error" for expert in dissection.kafka_experts
    )


@pytest.mark.parametrize("length", LENGTHS)
def test_batches_with_wrong_lengths_are_shown(tshark: Tshark, scratch: Path, length: int) -> None:
    records = b"".join(bytes(Batch(RECORDS, base_offset=offset, length=length)) for offset in (0, 3))
    dissection = dissect(tshark, retried(OPENING + carrying(SERVER, records), CLIENT, attempts=1), scratch)
    keys = tshark.read(
        dissection.path, ["-Y", "kafka.assumed_batch_length", "-T", "fields", "-e", "kafka.message_key.text"]
    ).text
    assert keys.strip() == "key-0,key-1,key-2,key-0,key-1,key-2"
    assert [expert.size for expert in dissection.kafka_experts if expert.severity == "error"] == [4, 4]


def test_damage_has_no_name(scratch: Path) -> None:
    damaged = VALID[:-3] + b"X" + VALID[-2:]
    (finding,) = faults(retried(OPENING + carrying(CLIENT, damaged), CLIENT, attempts=1).write(scratch / "bit.pcap"))
    assert finding["cause"] is None


@pytest.mark.parametrize("missing", [1, 4, 12, 49, len(VALID) - 20, len(VALID) - 5])
def test_partial_batch_is_valid(scratch: Path, missing: int) -> None:
    records = VALID + bytes(Batch(RECORDS, base_offset=3))[:-missing]
    assert faults(retried(OPENING + carrying(SERVER, records), CLIENT, attempts=1).write(scratch / "cut.pcap")) == []
