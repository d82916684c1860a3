# SPDX-License-Identifier: GPL-2.0-or-later
"""Reads and writes just enough of pcapng (IETF draft opsawg-pcapng) to follow a live capture.

Blocks are in this machine's byte order, as dumpcap writes them.
"""

import struct

from kafka_pcap.captures import SECRETS, TLS_KEY_LOG

_unpack_size = struct.Struct("=4xI").unpack_from


def split_blocks(data: bytes) -> tuple[list[bytes], bytes]:
    """Returns the complete blocks at the start of `data`, and the rest."""
    blocks, start, end = [], 0, len(data)
    while start + 12 <= end and 12 <= (size := _unpack_size(data, start)[0]) <= end - start:
        blocks.append(data[start : start + size])
        start += size
    return blocks, data[start:]


def secrets_block(key_log: bytes, size: int = 0) -> bytes:
    """Returns a Decryption Secrets Block. A comment extends the log to `size` bytes, if it is shorter."""
    if len(key_log) + 1 < size:
        key_log += b"#".ljust(size - len(key_log) - 1) + b"\n"
    body = struct.pack("=II", TLS_KEY_LOG, len(key_log)) + key_log + bytes(-len(key_log) % 4)
    length = struct.pack("=I", len(body) + 12)
    return struct.pack("=I", SECRETS) + length + body + length
