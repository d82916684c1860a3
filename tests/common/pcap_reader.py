# SPDX-License-Identifier: GPL-2.0-or-later
"""Reads TCP segments from an optionally compressed pcap or pcapng file, independently of Wireshark."""

import gzip
import ipaddress
import lzma
import struct
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

ETHERNET, RAW_IP, LINUX_SLL2 = 1, 101, 276
SYN, ACK = 2, 16


@dataclass(frozen=True, slots=True)
class Frame:
    number: int
    time_ns: int
    wire_length: int
    data: bytes  # captured bytes only


@dataclass(frozen=True, slots=True)
class Segment:
    frame: int
    time_ns: int
    source: tuple[str, int]
    target: tuple[str, int]
    seq: int
    ack: int
    flags: int
    payload: bytes  # captured bytes only
    wire_length: int  # payload length before truncation


def frames(path: Path) -> Iterator[Frame]:
    raw = path.read_bytes()
    if raw[:2] == b"\x1f\x8b":
        raw = gzip.decompress(raw)
    elif path.suffix == ".xz":
        raw = lzma.decompress(raw)
    magic = raw[:4]
    if magic == b"\x0a\x0d\x0d\x0a":
        yield from _pcapng_frames(raw)
    else:
        yield from _pcap_frames(raw)


def _ethernet_frame(link_type: int, number: int, time_ns: int, wire_length: int, data: bytes) -> Frame:
    """Returns a frame with an Ethernet header, which also replaces the 20-byte header of `tcpdump -i any`."""
    if link_type == LINUX_SLL2:
        return Frame(number, time_ns, wire_length - 6, bytes(12) + data[:2] + data[20:])
    if link_type == RAW_IP:
        ether_type = b"\x08\x00" if data[0] >> 4 == 4 else b"\x86\xdd"
        return Frame(number, time_ns, wire_length + 14, bytes(12) + ether_type + data)
    if link_type != ETHERNET:
        raise ValueError(f"link type {link_type} is not supported")
    return Frame(number, time_ns, wire_length, data)


def _pcap_frames(raw: bytes) -> Iterator[Frame]:
    kinds = {
        b"\xd4\xc3\xb2\xa1": ("<", 1000),
        b"\xa1\xb2\xc3\xd4": (">", 1000),
        b"\x4d\x3c\xb2\xa1": ("<", 1),
        b"\xa1\xb2\x3c\x4d": (">", 1),
    }
    order, unit = kinds[raw[:4]]
    (link_type,) = struct.unpack_from(order + "I", raw, 20)
    offset, number = 24, 0
    while offset < len(raw):
        seconds, fraction, captured, wire = struct.unpack_from(order + "IIII", raw, offset)
        number += 1
        data = raw[offset + 16 : offset + 16 + captured]
        yield _ethernet_frame(link_type, number, seconds * 10**9 + fraction * unit, wire, data)
        offset += 16 + captured


def _pcapng_frames(raw: bytes) -> Iterator[Frame]:
    order, number = "<", 0
    interfaces: list[tuple[int, int]] = []  # link type and nanoseconds per tick
    offset = 0
    while offset < len(raw):
        if raw[offset : offset + 4] == b"\x0a\x0d\x0d\x0a":
            order = "<" if raw[offset + 8 : offset + 12] == b"\x4d\x3c\x2b\x1a" else ">"
            interfaces = []
        kind, size = struct.unpack_from(order + "II", raw, offset)
        body = raw[offset + 8 : offset + size - 4]
        if kind == 1:
            interfaces.append((struct.unpack_from(order + "H", body, 0)[0], _tick_ns(body[8:], order)))
        elif kind == 6:
            interface, high, low, captured, wire = struct.unpack_from(order + "IIIII", body, 0)
            number += 1
            link_type, tick = interfaces[interface]
            yield _ethernet_frame(link_type, number, (high << 32 | low) * tick, wire, body[20 : 20 + captured])
        offset += size


def key_log(path: Path) -> bytes:
    """Returns the TLS keys in the Decryption Secrets Blocks of an uncompressed little-endian pcapng file."""
    raw, offset, keys = path.read_bytes(), 0, b""
    while raw.startswith(b"\x0a\x0d\x0d\x0a") and offset < len(raw):
        kind, size, _, length = struct.unpack_from("<4I", raw, offset)
        keys += raw[offset + 16 : offset + 16 + length] if kind == 10 else b""
        offset += size
    return keys


def _tick_ns(options: bytes, order: str) -> int:
    offset = 0
    while offset + 4 <= len(options):
        code, size = struct.unpack_from(order + "HH", options, offset)
        if code == 9:  # if_tsresol
            return 10 ** (9 - options[offset + 4])
        offset += 4 + (size + 3) // 4 * 4
    return 1000


def segments(path: Path) -> Iterator[Segment]:
    """Yields the TCP segments in file order and skips all other frames."""
    for frame in frames(path):
        segment = _segment(frame)
        if segment is not None:
            yield segment


def _segment(frame: Frame) -> Segment | None:
    data = frame.data
    if len(data) < 14:
        return None
    ether_type = int.from_bytes(data[12:14], "big")
    if ether_type == 0x0800 and data[14 + 9] == 6:
        header = (data[14] & 15) * 4
        ip_payload = int.from_bytes(data[16:18], "big") - header
        addresses = data[26:30], data[30:34]
        tcp = 14 + header
    elif ether_type == 0x86DD and data[14 + 6] == 6:
        ip_payload = int.from_bytes(data[18:20], "big")
        addresses = data[22:38], data[38:54]
        tcp = 14 + 40
    else:
        return None
    source_port, target_port, seq, ack = struct.unpack_from(">HHII", data, tcp)
    header = (data[tcp + 12] >> 4) * 4
    wire = ip_payload - header
    source, target = (str(ipaddress.ip_address(address)) for address in addresses)
    return Segment(
        frame=frame.number,
        time_ns=frame.time_ns,
        source=(source, source_port),
        target=(target, target_port),
        seq=seq,
        ack=ack,
        flags=data[tcp + 13],
        payload=data[tcp + header : tcp + header + wire],
        wire_length=wire,
    )
