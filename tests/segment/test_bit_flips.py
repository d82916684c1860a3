# SPDX-License-Identifier: GPL-2.0-or-later
"""Flips a bit in, and truncates at, every byte of a small segment and its packets. Most useful under sanitizers."""

import os
import struct
import subprocess
from pathlib import Path

from tests.common.records import (
    CONTROL,
    TRANSACTIONAL,
    Batch,
    LegacyRecord,
    encode_records,
    gzip_stream,
    marker,
    sample_records,
)
from tests.common.tshark import Tshark, plugin_dir, scratch_dir

NAME = "00000000000000000000"
ENTRIES = [
    bytes(Batch(sample_records(2))),
    bytes(Batch([marker(0)], base_offset=2, attributes=CONTROL | TRANSACTIONAL, producer_id=7)),
    bytes(Batch(payload=gzip_stream(encode_records(sample_records(2))), count=2, base_offset=3, attributes=1)),
    bytes(LegacyRecord(5)),
]


def write_indexes(directory: Path) -> None:
    """Writes index files that match the intact segment."""
    position = len(ENTRIES[0])
    (directory / f"{NAME}.index").write_bytes(struct.pack(">ii", 2, position))
    (directory / f"{NAME}.timeindex").write_bytes(struct.pack(">qi", 1_700_000_000_000, 1))
    (directory / f"{NAME}.txnindex").write_bytes(struct.pack(">hqqqq", 0, 7, 0, 2, 3))


def test_reader_survives_corruption() -> None:
    """Sequential and random access return the same packets, and most packets are recovered."""
    build = Path(os.environ.get("KAFKA_BUILD_DIR", plugin_dir().parent))
    directory = scratch_dir() / "orders-3"
    directory.mkdir()
    data = b"".join(ENTRIES)
    (directory / "good").write_bytes(data)
    write_indexes(directory)
    command = [build / "tests" / "read_corrupt_segments", directory / "good", directory / f"{NAME}.log"]
    result = subprocess.run(command, capture_output=True, text=True, timeout=300, check=False)
    assert (result.returncode, result.stderr) == (0, "")
    opened, packets = map(int, result.stdout.split())
    assert opened == 2 * len(data)
    # A bit flip preserves all four packets; truncation preserves half of them on average.
    assert packets > 5.5 * len(data)


def read_packets(path: Path, tshark: Tshark) -> list[bytes]:
    """Returns the packets that the reader produces for a segment, by converting it to pcap."""
    saved = path.with_suffix(".pcap")
    tshark.run(["-r", path, "-F", "pcap", "-w", saved])
    data = saved.read_bytes()
    pos = 24
    packets = []
    while pos < len(data):
        (size,) = struct.unpack_from("<I", data, pos + 8)
        packets.append(data[pos + 16 : pos + 16 + size])
        pos += 16 + size
    return packets


def test_dissector_survives_corruption(tshark: Tshark) -> None:
    """No corrupt packet causes a dissector exception."""
    directory = scratch_dir() / "orders-3"
    directory.mkdir()
    directory.chmod(0o777)
    (directory / f"{NAME}.log").write_bytes(b"".join(ENTRIES))
    write_indexes(directory)
    corrupt = []
    for packet in read_packets(directory / f"{NAME}.log", tshark):
        start = packet.index(b"kafka.segment") + len(b"kafka.segment") + 4
        for pos in range(start, len(packet)):
            corrupt.append(packet[:pos] + bytes([packet[pos] ^ 1 << pos % 8]) + packet[pos + 1 :])
            corrupt.append(packet[:pos])
    path = directory / "corrupt.pcap"
    header = struct.pack("<IHHiIII", 0xA1B2C3D4, 2, 4, 0, 0, 262144, 252)
    path.write_bytes(header + b"".join(struct.pack("<IIII", 0, 0, len(data), len(data)) + data for data in corrupt))
    rows = tshark.fields(path, ["_ws.col.Protocol", "_ws.short", "_ws.expert.message"], ["-2"])
    assert len(rows) == len(corrupt)
    assert not any(row["_ws.short"] for row in rows)
    assert not [text for row in rows for text in row["_ws.expert.message"] if "xception" in text or "bug" in text]
    assert {tuple(row["_ws.col.Protocol"]) for row in rows} == {("Kafka",)}
