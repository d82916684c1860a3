# SPDX-License-Identifier: GPL-2.0-or-later
"""
Cuts captures into inputs for fuzz_plugin, in the format of script.h.

    python3 -m tests.fuzz.plugin.make_seeds DIRECTORY CAPTURE...
"""

import hashlib
import random
import struct
import sys
from collections.abc import Iterator
from pathlib import Path

from tests.common.pcap_reader import ACK, SYN, Segment, segments

MAX_BYTES = 1500
SEGMENTS_PER_SEED = 12
SEEDS_PER_CAPTURE = 3
MAX_CONNECTIONS = 4
FIN, RST = 1, 4
FROM_BROKER, DROPPED, FAR_JUMP = 4, 8, 32
FINDINGS, ONE_PASS, OTHER_PORT, DECRYPTED, IPV6 = 8, 16, 32, 64, 128


def encode(bits: int, flags: int, delay_us: int = 100, jump: int = 0, ack_lag: int = 0, payload: bytes = b"") -> bytes:
    exponent = min(max(delay_us.bit_length() - 3, 0), 31)
    delay = exponent << 3 | min(delay_us >> exponent, 7)
    return struct.pack("<5BhhH", bits, flags, delay, 0, 255, jump, ack_lag, len(payload)) + payload


def connection_of(segment: Segment) -> frozenset:
    return frozenset((segment.source, segment.target))


def is_from_broker(segment: Segment) -> bool:
    return segment.source[1] < segment.target[1]


class Script:
    """Encodes segments, with random settings."""

    def __init__(self, chance: random.Random):
        passes = chance.choice([chance.randrange(ONE_PASS), ONE_PASS | FINDINGS])
        transport = chance.choice([0, 0, 0, 0, OTHER_PORT, DECRYPTED, IPV6])
        self.data = bytearray([passes | transport, chance.randrange(4), chance.randrange(256), chance.randrange(3)])
        self.has_handshakes = chance.random() < 0.75
        self.connections: dict[frozenset, int] = {}
        self.ends: dict[int, int] = {}  # the next sequence number of each sender
        self.time_ns: int | None = None

    def distance(self, sender: int, number: int) -> int:
        """Returns how far a sequence number is from the sender's next. A dropped segment covers any excess."""
        rest = (number - self.ends.setdefault(sender, number) + 2**31) % 2**32 - 2**31
        far = min(max((rest + 2**15) >> 16, 0), 2**15 - 1)
        if far:
            self.data += encode(sender | DROPPED | FAR_JUMP, ACK, 0, far)
            self.ends[sender] += far << 16
        return max(1 - 2**15, min(rest - (far << 16), 2**15 - 1))

    def add(self, segment: Segment) -> None:
        is_new = connection_of(segment) not in self.connections
        number = self.connections.setdefault(connection_of(segment), len(self.connections))
        if number >= MAX_CONNECTIONS or len(self.data) > MAX_BYTES:
            return
        if is_new and self.has_handshakes and not segment.flags & SYN:
            self.data += encode(number, SYN) + encode(number | FROM_BROKER, SYN | ACK)
        sender = number | FROM_BROKER * is_from_broker(segment)
        jump = self.distance(sender, segment.seq)
        ack_lag = -self.distance(sender ^ FROM_BROKER, segment.ack) if segment.flags & ACK else 0
        self.ends[sender] += max(jump + len(segment.payload) + bool(segment.flags & (SYN | FIN)), 0)
        delay_us = max(segment.time_ns - (self.time_ns or segment.time_ns), 0) // 1000
        self.time_ns = segment.time_ns
        self.data += encode(sender, segment.flags, delay_us, jump, ack_lag, segment.payload[:MAX_BYTES])


def excerpts(path: Path, seen_versions: set[bytes], chance: random.Random) -> Iterator[list[Segment]]:
    """Yields the start of a capture, a few random parts, and an exchange of each API version that is new."""
    found = [segment for segment in segments(path) if segment.payload or segment.flags & (SYN | FIN | RST)]
    parts = [found[i : i + SEGMENTS_PER_SEED] for i in range(0, len(found), SEGMENTS_PER_SEED)]
    yield from parts[:1]
    yield from chance.sample(parts[1:], min(len(parts[1:]), SEEDS_PER_CAPTURE - 1))
    for i, segment in enumerate(found):
        version = segment.payload[4:8]
        is_request = not is_from_broker(segment) and segment.payload[:2] == version[::2] == b"\0\0"
        if is_request and version not in seen_versions:
            seen_versions.add(version)
            yield [later for later in found[i : i + 200] if connection_of(later) == connection_of(segment)][:4]


def main(directory: Path, captures: list[Path]) -> None:
    chance = random.Random(1)
    seen_versions: set[bytes] = set()
    directory.mkdir(exist_ok=True)
    for capture in captures:
        try:
            found = list(excerpts(capture, seen_versions, chance))
        except (ValueError, KeyError, IndexError, struct.error) as error:
            print(f"{capture}: skipped: {error!r}", file=sys.stderr)
            continue
        for excerpt in found:
            script = Script(chance)
            for segment in excerpt:
                script.add(segment)
            (directory / hashlib.sha1(script.data).hexdigest()).write_bytes(script.data)


if __name__ == "__main__":
    main(Path(sys.argv[1]), [Path(name) for name in sys.argv[2:]])
