# SPDX-License-Identifier: GPL-2.0-or-later
"""Redacts the handshakes of proxies, which Wireshark needs to find the Kafka or TLS data that follows them."""

import re

from kafka_pcap.redact.headers import FILLER
from kafka_pcap.redact.streams import Connection, Stream

MAX_SIZE = 16384
SOCKS_ADDRESS = rb"\x00(?:\x01.{6}|\x04.{18}|\x03.[\w.-]+?\w..(?=\x00|\x16\x03|\Z))"
# Everything outside the groups is kept. A group named "headers" is replaced by one HTTP header.
HANDSHAKES = [
    re.compile(pattern, re.DOTALL)
    for pattern in (
        rb"PROXY (?:TCP[46](?: [0-9a-fA-F.:]{1,45}){4}|UNKNOWN([ -~]{0,92}))\r\n",
        rb"CONNECT [\w.:\[\]-]{1,270} HTTP/1\.[01]\r\n(?P<headers>(?:[^\r\n]+\r\n)*)\r\n",
        rb"HTTP/1\.[01] 200 ?([^\r\n]*)\r\n(?P<headers>(?:[^\r\n]+\r\n)*)\r\n",
        # SOCKS 5 (RFC 1928): the methods, a user name and password (RFC 1929), and the request or the reply.
        rb"\x05[\x01-\x04][\x00-\x03]{1,4}(?:\x01.([!-~]{1,255}?)[\x01-\xff]([ -~]{1,255}))?\x05\x01" + SOCKS_ADDRESS,
        rb"\x05(?:\x00|\x02\x01\x00)\x05\x00" + SOCKS_ADDRESS,
    )
]
PROXY_SIGNATURE = b"\r\n\r\n\0\r\nQUIT\n"
PROXY_ADDRESS_SIZES = {0x11: 12, 0x21: 36}  # TCP over IPv4 and IPv6.
PROXY_PADDING = b"\x04"  # The type PP2_TYPE_NOOP.


def _redact_binary_proxy(data: bytes) -> tuple[bytes, int]:
    """Version 2 of HAProxy's PROXY protocol. Its optional fields are replaced with padding."""
    size = 16 + int.from_bytes(data[14:16])
    kept = data[: min(16 + PROXY_ADDRESS_SIZES.get(data[13], 0), size)]
    spare = size - len(kept)
    return (kept + (PROXY_PADDING + (spare - 3).to_bytes(2) if spare >= 3 else b"")).ljust(size, b"\0"), len(kept)


def _redact_match(match: re.Match[bytes]) -> tuple[bytes, int]:
    clean, kept = bytearray(match[0]), match.end()
    for group in range(1, match.re.groups + 1):
        size = len(match[group] or b"")
        is_headers = group == match.re.groupindex.get("headers") and size > 4
        clean[slice(*match.span(group))] = b"X:".ljust(size - 2, FILLER) + b"\r\n" if is_headers else FILLER * size
        kept -= size
    return bytes(clean), kept


def _redact_handshake(stream: Stream, offset: int) -> int:
    """Returns the size of the handshake at `offset`, or 0 if there is none."""
    if stream.original(offset, 1) not in (b"P", b"C", b"H", b"\x05", b"\r"):
        return 0
    data = stream.original(offset, MAX_SIZE)
    if data.startswith(PROXY_SIGNATURE) and len(data) >= 16:
        clean, kept = _redact_binary_proxy(data)
    elif match := next(filter(None, (handshake.match(data) for handshake in HANDSHAKES)), None):
        clean, kept = _redact_match(match)
    else:
        return 0
    stream.write(offset, clean, kept)
    return len(clean)


def redact(connection: Connection) -> None:
    """Redacts any handshake at the start of each stream, and moves that start past it."""
    for flow in connection.flows:
        stream = flow.stream
        if stream.pieces and stream.start in (None, offset := stream.pieces[0][0]):
            flow.proxy_size = _redact_handshake(stream, offset)
        if not flow.proxy_size:
            return  # Without a request, a reply is not that of a proxy.
        stream.start = offset + flow.proxy_size
