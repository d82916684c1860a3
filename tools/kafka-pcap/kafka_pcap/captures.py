# SPDX-License-Identifier: GPL-2.0-or-later
"""Finds capture files and indexes their framing, as defined by the IETF drafts opsawg-pcap and opsawg-pcapng."""

import bz2
import glob
import gzip
import lzma
import math
import os
import re
import struct
import sys
import uuid
import zlib
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, field
from io import BufferedIOBase, BufferedReader
from pathlib import Path
from types import ModuleType

import lz4.frame

if sys.version_info >= (3, 14):
    from compression import zstd as zstd
else:
    from backports import zstd as zstd

PACKET_COST = 1024  # Bytes that tshark keeps for a packet, in addition to its payload.
MAX_BLOCK = 16 << 20
MAX_HEADER = 1 << 20
CODECS = {b"\x1f\x8b": gzip, b"\xfd7zXZ": lzma, b"BZh": bz2, b"\x28\xb5\x2f\xfd": zstd, b"\x04\x22\x4d\x18": lz4.frame}
READ_ERRORS = (OSError, EOFError, ValueError, RuntimeError, struct.error, zlib.error, lzma.LZMAError, zstd.ZstdError)
PCAP = {
    struct.pack(order + "I", magic): (order, unit)
    for order in "<>"
    for magic, unit in ((0xA1B2C3D4, 1e-6), (0xA1B23C4D, 1e-9))
}
PCAPNG = b"\n\r\r\n"
INTERFACE, OLD_PACKET, SIMPLE_PACKET, NAMES, STATISTICS, PACKET, SECRETS = 1, 2, 3, 4, 5, 6, 10
SECTION = 0x0A0D0D0A
TLS_KEY_LOG = 0x544C534B  # A type of secrets.
TIME_RESOLUTION = 9  # The option if_tsresol.
COMPRESSED_SUFFIX = r"(\.(gz|xz|bz2|zst|lz4))?$"
CAPTURE_NAME = re.compile(r"\.(pcap|pcapng|cap|snoop|erf)[-_.\d]*" + COMPRESSED_SUFFIX, re.IGNORECASE)

Block = tuple[bytes, int, bytes, bool]  # The header in effect, the offset, the content, and whether it is a packet.


@dataclass(frozen=True)
class Span:
    """Consecutive packets of a file. Offsets and sizes refer to the decompressed content."""

    path: Path
    version: tuple[int, int]  # The file's size and modification time.
    header: bytes = b""  # What tshark must read before these packets.
    offset: int = 0
    size: int = sys.maxsize  # The defaults describe a whole file of unknown framing.
    first_frame: int = 1
    packets: int = 1 << 32
    checksum: int | None = None
    copy: Path | None = None  # A file with only these bytes, compressed.
    times: tuple[float, ...] = ()  # The earliest and the latest packet's Unix time, if known.

    @property
    def is_read_by_path(self) -> bool:
        """Whether tshark opens the file itself. It finds a log file's topic and indexes by the path."""
        return not self.header and _codec(self.path) in (None, gzip)

    @property
    def cost(self) -> int:
        """The memory that tshark needs for these packets, in bytes."""
        return self.size + self.packets * PACKET_COST


@dataclass
class Capture:
    """The readable part of a file."""

    path: Path
    spans: list[Span] = field(default_factory=list)
    start: float | None = None  # The times of the first and last packet, in seconds.
    end: float = 0
    longest_pause: float = 0  # Between consecutive packets, in seconds.
    has_secrets: bool = False
    error: str | None = None  # Why the rest is unreadable.


class UnknownFraming(Exception):
    """Only tshark can split this file into frames."""


def _codec(path: Path) -> ModuleType | None:
    with path.open("rb") as file:
        start = file.read(8)
    return next((codec for magic, codec in CODECS.items() if start.startswith(magic)), None)


def open_capture(path: Path) -> BufferedIOBase:
    """Opens the decompressed content of a file."""
    codec = _codec(path)
    return codec.open(path, "rb") if codec else BufferedReader(path.open("rb", buffering=0), 1 << 20)


def _is_capture(path: Path) -> bool:
    if CAPTURE_NAME.search(path.name):
        return True
    try:
        if not path.is_file():
            return False
        with open_capture(path) as file:
            return file.read(4) in (*PCAP, PCAPNG)
    except READ_ERRORS:
        return True  # It may be one, so index() reports it.


def discover(inputs: Iterable[Path], exclude: Path | None = None) -> tuple[list[Path], list[Path]]:
    """Returns the absolute paths of the captures among files and folders, and of what it skipped in the folders.

    The folder `exclude` is not searched. Raises OSError if an input is missing or a folder is unreadable.
    """
    found: set[Path] = set()
    skipped: set[Path] = set()
    visited = {exclude and Path(os.path.realpath(exclude))}

    def search(folder: Path) -> None:
        visited.add(folder)
        for path in (Path(os.path.realpath(entry)) for entry in folder.iterdir()):
            if not path.is_dir():
                (found if not path.name.startswith("._") and _is_capture(path) else skipped).add(path)
            elif path not in visited:
                search(path)

    for path in inputs:
        (search if path.is_dir() else found.add)(Path(os.path.realpath(path, strict=True)))
    return sorted(found), sorted(skipped - found)


def _read(file: BufferedIOBase, size: int) -> bytes:
    if not 0 <= size <= MAX_BLOCK:
        raise ValueError("invalid length")
    data = file.read(size)
    if len(data) < size:
        raise EOFError
    return data


def pcap_records(file: BufferedIOBase, order: str) -> Iterator[tuple[int, int, bytes]]:
    """Yields the seconds, their fraction, and the record with its 16-byte header. Raises one of READ_ERRORS."""
    unpack = struct.Struct(order + "IIII").unpack
    while head := file.read(16):
        seconds, fraction, size, _ = unpack(head)
        if not 0 < size <= 262144:  # Wireshark's limit for the link types that carry TCP.
            raise ValueError("invalid length")
        yield seconds, fraction, head + _read(file, size)


def _pcap_blocks(file: BufferedIOBase, magic: bytes, capture: Capture) -> Iterator[Block]:
    order, unit = PCAP[magic]
    header, offset = magic + _read(file, 20), 24
    for seconds, fraction, data in pcap_records(file, order):
        capture.end = seconds + fraction * unit
        yield header, offset, data, True
        offset += len(data)


def pcapng_blocks(file: BufferedIOBase) -> Iterator[tuple[str, int, bytes]]:
    """Yields the byte order, type and bytes of each block. The magic has been read. Raises one of READ_ERRORS."""
    head = PCAPNG + _read(file, 8)
    while head:
        if head.startswith(PCAPNG):
            order = "<" if head[8:9] == b"\x4d" else ">"
        kind, size, _ = struct.unpack(order + "III", head)
        data = head + _read(file, size - 12)
        if data[-4:] != head[4:8]:
            raise ValueError("invalid length")
        yield order, kind, data
        head = file.read(12)


def options(block: bytes, offset: int, order: str) -> Iterator[tuple[int, bytes]]:
    """Yields the code and value of each option of a pcapng block, starting at `offset`."""
    while offset + 8 < len(block):
        code, size = struct.unpack_from(order + "HH", block, offset)
        yield code, block[offset + 4 : offset + 4 + size]
        offset += 4 + size + -size % 4


def time_unit(interface: bytes, order: str) -> float:
    """Returns the if_tsresol option of an interface description, in seconds."""
    value = (dict(options(interface, 16, order)).get(TIME_RESOLUTION) or b"\6")[0]
    return 2.0 ** -(value & 127) if value & 128 else 10.0**-value


def _pcapng_blocks(file: BufferedIOBase, capture: Capture) -> Iterator[Block]:
    offset = 0
    units: list[float] = []
    for order, kind, data in pcapng_blocks(file):
        if kind == SECTION:
            header, units = b"", []
        if kind == PACKET:
            interface, high, low, captured = struct.unpack_from(order + "IIII", data, 8)
            if interface >= len(units) or captured > len(data) - 32:
                raise ValueError("invalid packet header")
            capture.end = (high << 32 | low) * units[interface]
            yield header, offset, data, True
        elif kind in (SECTION, INTERFACE) and len(header) < MAX_HEADER:
            header += data
            if kind == INTERFACE:
                units.append(time_unit(data, order))
        elif kind in (OLD_PACKET, SIMPLE_PACKET, NAMES, STATISTICS, SECRETS):
            capture.has_secrets |= kind == SECRETS
            yield header, offset, data, kind in (OLD_PACKET, SIMPLE_PACKET)
        else:
            raise UnknownFraming  # Whether other blocks have frame numbers depends on Wireshark's version.
        offset += len(data)


def _blocks(capture: Capture) -> Iterator[Block]:
    """Yields the blocks up to the first error, which it records."""
    try:
        with open_capture(capture.path) as file:
            magic = file.read(4)
            if magic in PCAP:
                yield from _pcap_blocks(file, magic, capture)
            elif magic == PCAPNG:
                yield from _pcapng_blocks(file, capture)
            elif magic:
                raise UnknownFraming
    except (EOFError, struct.error):
        capture.error = "cut short"
    except READ_ERRORS as error:
        capture.error = f"corrupt ({error})"


def measure(path: Path, limit: int) -> tuple[int | None, int]:
    """Returns the decompressed size and Span.cost of a file, in bytes, but stops reading when the cost exceeds `limit`.

    If only tshark can read the file, the size is None and the cost 0.
    """
    size = cost = 0
    try:
        for _, offset, data, is_packet in _blocks(Capture(path)):
            size = offset + len(data)
            cost += len(data) + is_packet * PACKET_COST
            if cost > limit:
                break
    except UnknownFraming:
        return (sys.maxsize if _codec(path) not in (None, gzip) else None), 0
    return size, cost


def _runs(capture: Capture, cost: int) -> Iterator[tuple[bytes, int, bytearray, list[float]]]:
    """Joins adjacent blocks up to a cost. Yields the header, offset, content and the time of each packet."""
    header, start, run, previous = b"", 0, bytearray(), math.inf
    times: list[float] = []
    for block_header, offset, data, is_packet in _blocks(capture):
        if offset != start + len(run) or len(run) + len(times) * PACKET_COST >= cost:
            if run:
                yield header, start, run, times
            header, start, run, times = block_header, offset, bytearray(), []
        run += data
        if is_packet:
            times.append(capture.end)
            if capture.start is None:
                capture.start = capture.end
            if capture.end - previous > capture.longest_pause:
                capture.longest_pause = capture.end - previous
            previous = capture.end
    if run:
        yield header, start, run, times


def _version(path: Path) -> tuple[int, int]:
    stat = path.stat()
    return stat.st_size, stat.st_mtime_ns


def index(path: Path, scratch: Path, chunk_size: int, overlap: int) -> Capture:
    """Reads a file once and divides it into spans for chunks.plan(). Problems with the file are returned as `error`.

    Compressed files have no random access, so whatever follows their first `chunk_size` bytes is copied to the folder
    `scratch`. The caller deletes it when the chunks have been read. Raises OSError if it cannot be written.
    """
    try:
        version = _version(path)
        if not path.is_file():
            return Capture(path, error="not a regular file")
        compressed = _codec(path)
    except OSError as error:
        return Capture(path, error=error.strerror)
    capture, frame = Capture(path), 1
    try:
        for header, offset, data, times in _runs(capture, min(chunk_size, overlap or chunk_size, 64 << 20) // 8):
            copy = None
            if compressed and offset > chunk_size:
                scratch.mkdir(parents=True, exist_ok=True)
                copy = scratch / f"{uuid.uuid4().hex}.zst"
                copy.write_bytes(zstd.compress(data, 1))
            period = (min(times), max(times)) if times else ()
            span = Span(path, version, header, offset, len(data), frame, len(times), zlib.crc32(data), copy, period)
            capture.spans.append(span)
            frame += len(times)
    except UnknownFraming:
        # The indexes of a log file affect its rows.
        indexes = sorted(path.parent.glob(glob.escape(path.name.partition(".")[0]) + ".*index*"))
        checksum = zlib.crc32(ascii([version, *(_version(file) for file in indexes if file.exists())]).encode())
        return Capture(path, [Span(path, version, checksum=checksum)])
    if capture.error:
        capture.error += f" after frame {frame - 1}"
    return capture
