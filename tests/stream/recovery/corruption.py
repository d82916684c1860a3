# SPDX-License-Identifier: GPL-2.0-or-later
"""Builds captures with garbage between messages and with incorrect length prefixes."""

import random
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from pathlib import Path

from tests.common.messages import (
    heartbeat_request,
    heartbeat_response,
    int32,
    metadata_request,
    metadata_response,
    produce_request,
    produce_response,
)
from tests.common.pcap_writer import CLIENT, SERVER, Capture, Connection
from tests.common.tshark import Tshark

EXCHANGES = 150
SEGMENT = 1448
SENDERS = (CLIENT, SERVER)

GARBAGE: dict[str, Callable[[random.Random, int], bytes]] = {
    "any": lambda rng, size: rng.randbytes(size),
    "small": lambda rng, size: bytes(0 if rng.random() < 0.6 else rng.randrange(40) for _ in range(size)),
    "zeros": lambda _rng, size: bytes(size),
    "text": lambda rng, size: bytes(rng.choice(b"abcdefgh {}:") for _ in range(size)),
}


def exchange(number: int) -> tuple[bytes, bytes]:
    """Returns a request and its response, cycling through three APIs."""
    if number % 3 == 0:
        return metadata_request(number, ["orders"]), metadata_response(number, ["orders"] * (number % 7 * 20 + 1))
    if number % 3 == 1:
        return produce_request(number, b""), produce_response(number)
    return heartbeat_request(number), heartbeat_response(number)


@dataclass
class CorruptCapture:
    """A capture with one connection per kind of corruption, and a record of its intact messages."""

    capture: Capture = field(default_factory=Capture)
    # Connection name -> (last frame, correlation ID) of each intact message.
    complete: dict[str, set[tuple[int, int]]] = field(default_factory=dict)

    def add_garbage_segments(self, name: str, garbage: Callable[[int], bytes]) -> None:
        """Adds a connection with a separate segment of garbage after every message."""
        connection = self._open(name)
        for number in range(1, EXCHANGES + 1):
            for side, message in zip(SENDERS, exchange(number), strict=True):
                self.complete[name].add((connection.send(side, message)[-1], number))
                connection.send(side, garbage(number))

    def add_trailing_garbage(self, name: str, garbage: Callable[[int], bytes]) -> None:
        """Adds a connection with garbage appended to every message, in the same segment."""
        connection = self._open(name)
        for number in range(1, EXCHANGES + 1):
            for side, message in zip(SENDERS, exchange(number), strict=True):
                frames = connection.send(side, message + garbage(number))
                self.complete[name].add((frames[(len(message) - 1) // SEGMENT], number))

    def add_wrong_lengths(self, name: str, delta: int, per_segment: int) -> None:
        """Adds a connection on which every 20th length prefix in each direction is off by `delta`."""
        connection = self._open(name)
        for first in range(1, EXCHANGES + 1, per_segment):
            numbers = range(first, first + per_segment)
            for index, side in enumerate(SENDERS):
                sent = b""
                for number in numbers:
                    message = exchange(number)[index]
                    if number % 20 == 10:
                        message = int32(len(message) - 4 + delta) + message[4:]
                    sent += message
                frames = connection.send(side, sent, 60000)
                self.complete[name] |= {(frames[0], number) for number in numbers if number % 20 != 10}

    def _open(self, name: str) -> Connection:
        connection = Connection(self.capture, client_port=40000 + len(self.complete)).open()
        self.complete[name] = set()
        return connection


def build_corrupt_capture(seed: int = 1) -> CorruptCapture:
    corrupt = CorruptCapture()
    for kind, garbage in GARBAGE.items():
        for size in (1, 3, 4, 7, 12, 40, 1400):
            # Seed each case separately so that it can be reproduced in isolation.
            for add, position in ((corrupt.add_garbage_segments, "between"), (corrupt.add_trailing_garbage, "after")):
                rng = random.Random(f"{seed} {size} {kind}")
                add(f"{size} {kind} bytes {position}", lambda _number, g=garbage, n=size, c=rng: g(c, n))
    for delta in (-1, 1, 50, 3000, 100_000, 50_000_000):
        for per_segment in (1, 5):
            corrupt.add_wrong_lengths(f"length {delta:+}, {per_segment} per segment", delta, per_segment)
    return corrupt


def count_recovered(
    tshark: Tshark, corrupt: CorruptCapture, path: Path, options: Sequence[str] = ()
) -> dict[str, tuple[int, int]]:
    """Returns (messages shown in their last frame, intact messages) for each connection."""
    found: list[set[tuple[int, int]]] = [set() for _ in corrupt.complete]
    names = ["frame.number", "tcp.stream", "kafka.correlation_id"]
    for row in tshark.fields(corrupt.capture.write(path), names, [*options, "-Y", "kafka"]):
        frame, stream, ids = (row[name] for name in names)
        found[int(stream[0])] |= {(int(frame[0]), int(value)) for value in ids}
    return {
        name: (len(complete & seen), len(complete))
        for (name, complete), seen in zip(corrupt.complete.items(), found, strict=True)
    }
