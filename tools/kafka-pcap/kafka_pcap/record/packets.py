# SPDX-License-Identifier: GPL-2.0-or-later
"""Reads and writes just enough of pcapng (IETF draft opsawg-pcapng), IP and TCP to follow a live capture.

Blocks are in this machine's byte order, as dumpcap writes them.
"""

import ipaddress
import struct
from typing import NamedTuple

from kafka_pcap.captures import SECRETS

FIN, SYN, RST, ACK = 0x01, 0x02, 0x04, 0x10
TLS_KEY_LOG = 0x544C534B  # The secrets type.
PACKET_HEADER_SIZE = 28
ETHERNET = 1
VLAN_TYPES = (b"\x81\x00", b"\x88\xa8")
# The header size of each link type: BSD loopback, Ethernet, raw IP and Linux cooked captures.
LINK_HEADER_SIZES = {0: 4, 108: 4, ETHERNET: 14, 12: 0, 101: 0, 228: 0, 229: 0, 113: 16, 276: 20}
TCP = 6
ICMP_HEADER_SIZE = 8
# By protocol: the types for unreachable, packet too big and time exceeded (RFC 792 and 4443).
ICMP_ERRORS = {1: (3, 11), 58: (1, 2, 3)}

Endpoint = tuple[bytes, int]  # An address and a port.


class Segment(NamedTuple):
    source: Endpoint
    destination: Endpoint
    sequence: int
    flags: int
    head: bytes  # The first bytes of the payload, which suffice for the identifiers in a TLS hello message.
    is_quoted: bool  # In an ICMP error. The quote may end before the flags, which are then 0.


def describe(endpoint: Endpoint) -> str:
    address = ipaddress.ip_address(endpoint[0])
    return f"{address}:{endpoint[1]}" if address.version == 4 else f"[{address}]:{endpoint[1]}"


def block_type(block: bytes) -> int:
    return struct.unpack_from("=I", block)[0]


def split_blocks(data: bytes) -> tuple[list[bytes], bytes]:
    """Returns the complete blocks at the start of `data`, and the rest."""
    blocks, start = [], 0
    while start + 12 <= len(data) and 12 <= (size := struct.unpack_from("=I", data, start + 4)[0]) <= len(data) - start:
        blocks.append(data[start : start + size])
        start += size
    return blocks, data[start:]


def link_type(interface: bytes) -> int:
    return struct.unpack_from("=H", interface, 8)[0]


def timestamp(packet: bytes, units: list[float]) -> float:
    """Returns the Unix time of an Enhanced Packet Block. `units` has the resolution of each interface, in seconds."""
    interface, high, low = struct.unpack_from("=III", packet, 8)
    return (high << 32 | low) * units[interface]


def secrets_block(key_log: bytes, size: int = 0) -> bytes:
    """Returns a Decryption Secrets Block. A comment extends the log to `size` bytes, if it is shorter."""
    if len(key_log) + 1 < size:
        key_log += b"#".ljust(size - len(key_log) - 1) + b"\n"
    body = struct.pack("=II", TLS_KEY_LOG, len(key_log)) + key_log + bytes(-len(key_log) % 4)
    length = struct.pack("=I", len(body) + 12)
    return struct.pack("=I", SECRETS) + length + body + length


def _parse_ip(packet: bytes, ip: int, end: int, is_quoted: bool = False) -> Segment | None:
    """Parses the bytes from offset `ip` to `end`. Raises struct.error or IndexError if they are truncated."""
    if packet[ip] >> 4 == 4:
        size, fragment, protocol, source, destination = struct.unpack_from("!2xH2xHxB2x4s4s", packet, ip)
        start, limit = ip + (packet[ip] & 15) * 4, ip + size
    else:
        size, protocol, source, destination = struct.unpack_from("!4xHBx16s16s", packet, ip)
        fragment, start, limit = 0, ip + 40, ip + 40 + size
    if size:  # With segmentation offload, it can be 0.
        end = min(end, limit)
    if fragment & 0x1FFF or start + 8 > end:
        return None
    if packet[start] in ICMP_ERRORS.get(protocol, ()) and not is_quoted:
        return _parse_ip(packet, start + ICMP_HEADER_SIZE, end, is_quoted=True)
    if protocol != TCP:
        return None
    header = packet[start : min(start + 14, end)].ljust(14, b"\0")
    source_port, destination_port, sequence, offset, flags = struct.unpack("!HHI4xBB", header)
    start += (offset >> 4) * 4
    head = packet[start : min(start + 80, end)]
    return Segment((source, source_port), (destination, destination_port), sequence, flags, head, is_quoted)


def parse_segment(packet: bytes, link_types: list[int]) -> Segment | None:
    """Returns the TCP segment in an Enhanced Packet Block, even if an ICMP error quotes it, or else None.

    `link_types` has an element of LINK_HEADER_SIZES for each interface.
    """
    try:
        interface, captured = struct.unpack_from("=I8xI", packet, 8)
        ip = PACKET_HEADER_SIZE + LINK_HEADER_SIZES[link_types[interface]]
        while link_types[interface] == ETHERNET and packet[ip - 2 : ip] in VLAN_TYPES:
            ip += 4
        return _parse_ip(packet, ip, PACKET_HEADER_SIZE + captured)
    except (struct.error, IndexError):
        return None
