# SPDX-License-Identifier: GPL-2.0-or-later
"""Redacts the handshakes of proxies, which Wireshark needs to find the Kafka or TLS data that follows them.

Each function takes the bytes at the start of a stream. It returns their redacted handshake and how many bytes of that
are from the original, or None if there is none.
"""

import re

from kafka_pcap.packets import FILLER
from kafka_pcap.redact.streams import Connection, Stream

MAX_SIZE = 32768
MAX_HANDSHAKES = 8  # A client repeats CONNECT with credentials, and proxies can be chained.
PROXY_LINE = re.compile(rb"(PROXY (?:TCP[46](?: [0-9a-fA-F.:]{1,45}){4}|UNKNOWN))[ -~]{0,92}\r\n")
PROXY_SIGNATURE = b"\r\n\r\n\0\r\nQUIT\n"
PROXY_ADDRESS_SIZES = {0x11: 12, 0x21: 36}  # TCP over IPv4 and IPv6.
PROXY_PADDING = b"\x04"  # The type PP2_TYPE_NOOP.
HTTP_HEAD = re.compile(rb"(CONNECT [\w.:\[\]-]{1,270} HTTP/1\.[01]|HTTP/1\.[01] \d{3} ?)[^\r\n]*\r\n((?:.+\n)*?)\r\n")
CONTENT_LENGTH = re.compile(rb"content-length: *(\d{1,5})\r\n", re.IGNORECASE)
PAIRS = (set(b"CH"), {5})  # The first bytes of a request and its reply: CONNECT and HTTP, or the version of SOCKS.

Redacted = tuple[bytes, int] | None


def _proxy_protocol(data: bytes) -> Redacted:
    """HAProxy's PROXY protocol. The optional fields of version 2 are replaced with padding."""
    if line := PROXY_LINE.match(data):
        return line[1].ljust(line.end() - 2) + b"\r\n", len(line[1]) + 2
    if not data.startswith(PROXY_SIGNATURE) or len(data) < (size := 16 + int.from_bytes(data[14:16])):
        return None
    kept = data[: min(16 + PROXY_ADDRESS_SIZES.get(data[13], 0), size)]
    spare = size - len(kept)
    return (kept + (PROXY_PADDING + (spare - 3).to_bytes(2) if spare >= 3 else b"")).ljust(size, b"\0"), len(kept)


def _http_connect(data: bytes) -> Redacted:
    """Keeps the target or the status, and the length of an error page."""
    if not (head := HTTP_HEAD.match(data)):
        return None
    clean, kept = head[1].ljust(head.start(2) - 2, FILLER) + b"\r\n", len(head[1]) + 4
    body_size = 0
    for line in head[2].splitlines(keepends=True):
        if length := CONTENT_LENGTH.fullmatch(line):
            clean, kept, body_size = clean + line, kept + len(line), int(length[1])
        else:
            clean += (b"X:".ljust(len(line) - 2, FILLER) + b"\r\n")[-len(line) :]
    return clean + b"\r\n" + FILLER * body_size, kept


def _socks(data: bytes, is_client: bool) -> Redacted:
    """SOCKS 5 (RFC 1928): the methods, any user name and password (RFC 1929), and the request or the reply."""
    try:
        offset, secrets = 2 + (data[1] if is_client else 0), []
        if data[0] != 5 or max(data[1:offset], default=0) > 9:
            return None
        if data[offset] == 1:
            offset += 1 if is_client else 2
            for _ in range(2 if is_client else 0):
                secrets.append((offset + 1, data[offset]))
                offset += 1 + data[offset]
        if data[offset] != 5 or data[offset + 2] != 0:
            return None
        clean = bytearray(data[: offset + 6 + {1: 4, 3: 1 + data[offset + 4], 4: 16}[data[offset + 3]]])
    except LookupError:
        return None
    for start, size in secrets:
        clean[start : start + size] = FILLER * size
    return bytes(clean), len(clean) - sum(size for _, size in secrets)


def _handshakes(stream: Stream, is_client: bool) -> list[tuple[bytes, int]]:
    """Returns the consecutive handshakes with which a stream begins, redacted."""
    found: list[tuple[bytes, int]] = []
    if stream.pieces and stream.start in (None, offset := stream.pieces[0][0]):
        while len(found) < MAX_HANDSHAKES:
            data = stream.original(offset, MAX_SIZE) if stream.original(offset, 1) in b"PCH\r\5" else b""
            if not (redacted := _proxy_protocol(data) or _http_connect(data) or _socks(data, is_client)):
                break
            found.append(redacted)
            offset += len(redacted[0])
    return found


def redact(connection: Connection) -> None:
    """Redacts the handshakes at the start of each stream, and moves that start past them.

    Without its SYN, a stream may start in a value that resembles a handshake, so the other side must confirm that.
    """
    first, second = connection.flows
    if not (requests := _handshakes(first.stream, is_client=True)):
        return  # Without a request, a reply is not that of a proxy.
    replies = _handshakes(second.stream, is_client=False)
    is_answered = any({request[0], reply[0]} in PAIRS for request, _ in requests for reply, _ in replies[:1])
    for flow, handshakes in (first, requests), (second, replies):
        stream = flow.stream
        if stream.start is None and not is_answered:
            return
        for clean, kept in handshakes:
            stream.write(stream.pieces[0][0] + flow.proxy_size, clean, kept)
            flow.proxy_size += len(clean)
            stream.start = stream.pieces[0][0] + flow.proxy_size
