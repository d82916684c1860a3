# SPDX-License-Identifier: GPL-2.0-or-later
"""Sends ICMP messages over loopback, as a router or firewall would. That needs root."""

import socket
from struct import pack

from tests.common.pcap_writer import ACK, SYN
from tests.stream.transport.packets import checksum, ip4, ip6

CLIENT, BROKER = bytes((10, 0, 0, 1)), bytes((10, 0, 0, 2))
FIELDS = ["icmp.type", "icmp.code", "icmpv6.type", "icmpv6.code"]
# What send_errors() sends, as the values of FIELDS.
ERRORS = ["3 13", "3 4", "3 1", "11 0", "1 1", "2 0"]


def _send(version: int, kind: int, code: int, data: bytes) -> None:
    message = pack("!BBHI", kind, code, 0, 1280 if (kind, code) in ((3, 4), (2, 0)) else 0) + data
    family, protocol, address = (socket.AF_INET, 1, "127.0.0.1") if version == 4 else (socket.AF_INET6, 58, "::1")
    with socket.socket(family, socket.SOCK_RAW, protocol) as raw:
        raw.sendto(message[:2] + checksum(message).to_bytes(2) + message[4:], (address, 0))


def _tcp(source: int, destination: int, flags: int) -> bytes:
    return pack("!HHIIBBH4x", source, destination, 1000, 0, 0x50, flags, 512)


def send_errors(port: int) -> None:
    """Sends ERRORS about a broker's port. Two of them reject the SYN of a connection."""
    _send(4, 3, 13, ip4(CLIENT, BROKER, 6, _tcp(1001, port, SYN)))
    _send(4, 3, 4, ip4(BROKER, CLIENT, 6, _tcp(port, 1002, ACK) + bytes(1400))[:548])
    _send(4, 3, 1, ip4(CLIENT, BROKER, 6, _tcp(1003, port, ACK))[:28])  # The minimum that RFC 792 allows.
    _send(4, 11, 0, ip4(CLIENT, BROKER, 6, _tcp(1004, port, ACK)))
    _send(6, 1, 1, ip6(CLIENT, BROKER, 6, _tcp(1005, port, SYN)))
    _send(6, 2, 0, ip6(BROKER, CLIENT, 6, _tcp(port, 1006, ACK) + bytes(1400))[:1232])


def send_unrelated(port: int) -> None:
    """Sends errors about another port and about UDP, truncated errors, and pings that resemble errors."""
    send_errors(1000)
    for version, ip, unreachable, echo in (4, ip4, 3, 8), (6, ip6, 1, 128):
        _send(version, unreachable, 3, ip(CLIENT, BROKER, 17, _tcp(1007, port, SYN)))
        _send(version, unreachable, 3, b"")
        _send(version, echo, 0, ip(CLIENT, BROKER, 6, _tcp(1008, port, SYN)))


def captured(rows: list[dict[str, list[str]]]) -> list[str]:
    """Formats tshark's FIELDS like ERRORS."""
    return [text for row in rows if (text := " ".join(value for field in FIELDS for value in row[field]))]
