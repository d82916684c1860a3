# SPDX-License-Identifier: GPL-2.0-or-later
"""Finds capture files and indexes their framing, as defined by the IETF drafts opsawg-pcap and opsawg-pcapng."""

import bz2
import codecs
import glob
import gzip
import lzma
import os
import re
import struct
import sys
import uuid
import zlib
from collections.abc import Callable, Iterable, Iterator
from contextlib import suppress
from dataclasses import dataclass, field, replace
from io import BufferedIOBase, BufferedReader
from pathlib import Path
from types import ModuleType
from urllib.parse import unquote

import lz4.frame

from kafka_pcap.console import Unreadable, printable
from kafka_pcap.problems import Problem

if sys.version_info >= (3, 14):
    from compression import zstd as zstd
else:
    from backports import zstd as zstd

PACKET_COST = 1024  # Bytes that tshark keeps for a packet, in addition to its payload.
MAX_BLOCK = 16 << 20
MAX_PACKET_OVERHEAD = 1024  # Bytes of headers and options that a truncated packet block may plausibly have.
MIN_FILE_SIZE = 12  # A shorter file is no capture, although tshark may accept it.
MAX_HEADER = 1 << 20
SAMPLE_SIZE = 4096  # The bytes that explain_damage() needs.
PIPE_SIZE = 1 << 16  # The default capacity of a pipe.
PIPE_FOLDER = "kafka-pcap-pipes-"  # Begins the name of the folder with the copies of pipes.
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
SECTION_BODY = struct.pack("<IHHq", 0x1A2B3C4D, 1, 0, -1)  # Little-endian, version 1.0, of unknown length.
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
        """A rough estimate of tshark's memory in bytes, for the size of chunks and windows. It is usually too high."""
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
    hint: str | None = None  # What probably caused the error.
    is_truncated: bool = False  # The error is that the file ends early, as when tcpdump is killed.
    is_joinable: bool = True  # It is pcap, or little-endian pcapng with enhanced packet blocks.

    @property
    def problem(self) -> Problem | None:
        if self.error is None:
            return None
        frames = sum(span.packets for span in self.spans)
        severity, kind = ("warning", "truncated-file") if self.is_truncated else ("error", "unreadable-file")
        place = f" after frame {frames}" if frames else " before its first packet" * self.is_truncated
        return Problem(severity, kind, self.error + place, self.hint, label(self.path))

    def add_packet(self, previous: float) -> None:
        """Accounts for the packet at `end`, given the time of the previous one."""
        if self.start is None:
            self.start = self.end
        elif self.end - previous > self.longest_pause:
            self.longest_pause = self.end - previous


class UnknownFraming(Exception):
    """Only tshark can split this file into frames."""


def label(path: Path, is_short: bool = False) -> str:
    """Returns the path or only the name of a file for the user. The copy of a pipe has the name of the pipe."""
    is_copy = path.parent.name.startswith(PIPE_FOLDER)
    return printable(unquote(path.name) if is_copy else path.name if is_short else str(path))


def locate_problem(problem: Problem, locate: Callable[[int], tuple[Path, int]]) -> Problem:
    """Replaces the frame number of tshark with a file and the number in it."""
    if problem.frame is None:
        return problem
    path, frame = locate(problem.frame)
    return replace(problem, frame=frame, file=label(path, is_short=True))


def explain_damage(start: bytes) -> str | None:
    """Given the start of an unreadable capture, returns advice if it was converted like text."""
    if start.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE)):
        return "it is UTF-16 text: in Windows PowerShell, save a capture with -w FILE, not with >"
    restored = start.replace(b"\r\n", b"\n")
    if start.count(b"\n") == start.count(b"\r\n") > 0 and any(magic in restored for magic in (*PCAP, PCAPNG)):
        return "it was probably written through a terminal: omit -t from docker, kubectl or ssh"
    return None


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


def discover(inputs: Iterable[Path], exclude: Iterable[Path] = ()) -> tuple[list[Path], list[Path]]:
    """Returns the absolute paths of the captures among files and folders, and of what it skipped in the folders.

    In folders, the paths in `exclude` are ignored. Raises OSError if an input is missing or a folder is unreadable.
    """
    found: set[Path] = set()
    skipped: set[Path] = set()
    visited = {Path(os.path.realpath(path)) for path in exclude}

    def search(folder: Path) -> None:
        visited.add(folder)
        for path in (Path(os.path.realpath(entry)) for entry in folder.iterdir()):
            if not path.is_dir():
                (found if not path.name.startswith("._") and _is_capture(path) else skipped).add(path)
            elif path not in visited:
                search(path)

    for path in inputs:
        (search if path.is_dir() else found.add)(Path(os.path.realpath(path, strict=True)))
    return sorted(found), sorted(skipped - found - visited)


def _read(file: BufferedIOBase, size: int) -> bytes:
    data = file.read(size)
    if len(data) < size:
        raise EOFError
    return data


def pcap_records(file: BufferedIOBase, order: str) -> Iterator[tuple[int, int, bytes]]:
    """Yields the seconds, their fraction, and the record with its 16-byte header. Raises one of READ_ERRORS."""
    unpack = struct.Struct(order + "IIII").unpack
    while head := file.read(16):
        seconds, fraction, size, wire_size = unpack(head)
        if not 0 < size <= 262144:  # Wireshark's limit for the link types that carry TCP.
            raise ValueError("invalid length")
        if len(data := file.read(size)) < size:
            # A corrupt length can also reach past the end of the file.
            raise EOFError if size <= wire_size else ValueError("invalid length")
        yield seconds, fraction, head + data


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
        if not 12 <= size <= MAX_BLOCK:
            raise ValueError("invalid length")
        if len(data := head + file.read(size - 12)) < size:
            # A corrupt length can also reach past the end of the file.
            is_plausible = kind != PACKET or size <= struct.unpack_from(order + "I", data, 20)[0] + MAX_PACKET_OVERHEAD
            raise EOFError if is_plausible else ValueError("invalid length")
        if data[-4:] != head[4:8]:
            raise ValueError("invalid length")
        yield order, kind, data
        head = file.read(12)


def pcapng_block(kind: int, body: bytes, *options: tuple[int, bytes]) -> bytes:
    """Returns a little-endian block. Each option is a code and a value."""
    body += bytes(-len(body) % 4)
    for code, value in (*options, (0, b"")) if options else ():
        body += struct.pack("<HH", code, len(value)) + value + bytes(-len(value) % 4)
    return struct.pack("<II", kind, len(body) + 12) + body + struct.pack("<I", len(body) + 12)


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
            capture.is_joinable &= order == "<"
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
            capture.is_joinable &= kind not in (OLD_PACKET, SIMPLE_PACKET)
            yield header, offset, data, kind in (OLD_PACKET, SIMPLE_PACKET)
        else:
            raise UnknownFraming  # Whether other blocks have frame numbers depends on Wireshark's version.
        offset += len(data)


def blocks(capture: Capture) -> Iterator[Block]:
    """Yields the blocks up to the first error, which it records. Raises UnknownFraming."""
    try:
        with open_capture(capture.path) as file:
            magic = file.read(4)
            if magic in PCAP:
                yield from _pcap_blocks(file, magic, capture)
            elif magic == PCAPNG:
                yield from _pcapng_blocks(file, capture)
            elif (hint := explain_damage(start := magic + file.read(SAMPLE_SIZE))) or 0 < len(start) < MIN_FILE_SIZE:
                capture.error, capture.hint = "not a capture file", hint
            elif magic:
                raise UnknownFraming
    except (EOFError, struct.error):
        capture.error, capture.is_truncated = "truncated", True
    except READ_ERRORS as error:
        capture.error = f"corrupt ({error})"
        with suppress(*READ_ERRORS), open_capture(capture.path) as file:
            capture.hint = explain_damage(file.read(SAMPLE_SIZE))


def opaque(path: Path) -> Capture:
    """Returns a capture that is left to tshark without reading it. Raises OSError."""
    return Capture(path, [Span(path, _version(path))], is_joinable=False)


def scan(path: Path) -> Capture:
    """Returns a file with its packets as one span. Raises OSError."""
    if not path.is_file():
        return Capture(path, error="not a regular file")
    path.open("rb").close()
    capture, first, size, packets, previous = Capture(path), b"", 0, 0, 0.0
    try:
        for header, offset, data, is_packet in blocks(capture):
            first, size = first or header, offset + len(data)
            if is_packet:
                capture.add_packet(previous)
                packets, previous = packets + 1, capture.end
    except UnknownFraming:
        return opaque(path)
    capture.spans = [Span(path, _version(path), first, size=size, packets=packets)] if packets else []
    return capture


def scan_all(paths: list[Path]) -> list[Capture]:
    """Scans each file. Raises Unreadable if none has a packet, except for one valid file."""
    scanned = list(map(scan, paths))
    is_valid = len(scanned) == 1 and not scanned[0].error and paths[0].stat().st_size > 0
    if not is_valid and not any(each.spans for each in scanned):
        raise Unreadable(
            "\n".join(each.problem.message if each.problem else f"{label(each.path)}: no packets" for each in scanned)
        )
    return scanned


def _runs(capture: Capture, cost: int) -> Iterator[tuple[bytes, int, bytearray, list[float]]]:
    """Joins adjacent blocks up to a cost. Yields the header, offset, content and the time of each packet."""
    header, start, run, previous = b"", 0, bytearray(), 0.0
    times: list[float] = []
    for block_header, offset, data, is_packet in blocks(capture):
        if offset != start + len(run) or len(run) + len(times) * PACKET_COST >= cost:
            if run:
                yield header, start, run, times
            header, start, run, times = block_header, offset, bytearray(), []
        run += data
        if is_packet:
            times.append(capture.end)
            capture.add_packet(previous)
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
    return capture
