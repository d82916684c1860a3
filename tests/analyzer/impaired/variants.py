# SPDX-License-Identifier: GPL-2.0-or-later
"""
Makes impaired variants of valid traffic. A seed determines the capture, an excerpt of it and the impairments.

To write a variant to a file, and print its impairments and tshark options:

    python3 -m tests.analyzer.impaired.variants SEED FILE
"""

import argparse
import random
import shlex
from dataclasses import dataclass, field, replace
from itertools import pairwise
from pathlib import Path

from tests.analyzer.impaired.originals import NAMES, SYNTHETIC, TLS_CASES, original
from tests.analyzer.impaired.packets import Packet, by_connection, edges, write

# The synthetic connections are the hardest, and few captures have TLS, so these have more turns.
ROTATION = [*NAMES, *SYNTHETIC, *SYNTHETIC, *TLS_CASES, "go-franz-4.4-tls13"]
MAX_CONNECTION_PACKETS = 120


@dataclass
class Variant:
    name: str
    packets: list[Packet]
    seed: int | None = None
    impairments: list[str] = field(default_factory=list)
    has_drops: bool = False

    def __post_init__(self) -> None:
        self.edges = edges(self.packets)

    def __str__(self) -> str:
        if self.seed is None:
            return self.name
        return f"seed {self.seed}, {self.name} ({'; '.join(self.impairments)})"


class Impairer:
    """Impairs a variant, mostly around one packet. Descriptions have the frame numbers of the original capture."""

    def __init__(self, variant: Variant, generator: random.Random, focus: Packet) -> None:
        self.variant, self.packets, self.random, self.focus = variant, variant.packets, generator, focus

    def _pick(self, needs_data: bool) -> int:
        """Returns the index of an undamaged packet."""
        fitting = [i for i, p in enumerate(self.packets) if not p.is_damaged and (p.payload or not needs_data)]
        if self.random.random() < 0.2:
            return self.random.choice(fitting)

        def distance(index: int) -> tuple[bool, int]:
            packet = self.packets[index]
            return packet.connection != self.focus.connection, abs(packet.origin - self.focus.origin)

        return self.random.choice(sorted(fitting, key=distance)[: self.random.choice([2, 4, 8])])

    def _insert(self, packet: Packet, index: int, steps: int) -> None:
        """Inserts a packet at the index, or that many packets of its connection later or earlier."""
        peers = [i for i, p in enumerate(self.packets) if p.connection == packet.connection]
        if steps > 0:
            index = max([index, *[i + 1 for i in peers if i >= index][:steps]])
        elif steps < 0:
            index = min([index, *[i for i in peers if i < index][steps:]])
        self.packets.insert(index, replace(packet, time_ns=self.packets[max(index - 1, 0)].time_ns))

    def drop(self) -> str:
        self.variant.has_drops = True
        dropped = self.packets.pop(self._pick(self.random.random() < 0.6))
        return f"drop {dropped.origin}"

    def burst(self) -> str:
        """Drops consecutive packets of a connection, in one direction or both."""
        self.variant.has_drops = True
        index = self._pick(False)
        first = self.packets[index]
        sides = self.random.choice([{first.is_from_client}, {True, False}])
        following = [p for p in self.packets[index:] if p.connection == first.connection and p.is_from_client in sides]
        dropped = [p.origin for p in following[: self.random.randint(2, 6)]]
        self.packets[:] = [p for p in self.packets if p.origin not in dropped]
        return f"drop {', '.join(map(str, dropped))}"

    def damage(self) -> str:
        """Adds a copy of a segment with other bytes. The good one stays, possibly in pieces."""
        index = self._pick(True)
        good = self.packets[index]
        size = len(good.payload)
        # If a message starts the segment, these are its length, its header, anything, and the last batch.
        start, end = self.random.choice([(0, 4), (4, 14), (0, size), (max(size - 60, 0), size)])
        offset = min(self.random.randrange(start, end), size - 1)
        payload = bytearray(good.payload)
        changed = range(offset, min(offset + self.random.choice([1, 1, 1, 2, 4, 16]), size))
        for position in changed:
            payload[position] ^= self.random.choice([1 << self.random.randrange(8), self.random.randrange(1, 256)])
        cuts = []
        if size > 2 and self.random.random() < 0.3:
            cuts = sorted(self.random.sample(range(1, size), self.random.randint(1, 2)))
        pieces = [good.piece(*bounds) for bounds in pairwise([0, *cuts, size])]
        self.packets[index : index + 1] = pieces
        damaged = replace(good, payload=bytes(payload), is_damaged=True)
        steps = self.random.choice([0, 0, 0, 1, 2, 4])
        place = self.random.choice(["before", "before", "after"])
        if place == "after":
            self._insert(damaged, index + len(pieces), steps)
        else:
            # The damaged segment takes the place of the good one, which is retransmitted.
            self.packets[index : index + len(pieces)] = [damaged]
            for piece in reversed(pieces):
                self._insert(piece, index + 1, steps)
        text = f"copy of {good.origin} with bytes {offset}-{changed[-1]} damaged, {steps + 1} {place} the good one"
        return text + (f", which is cut at {cuts}" if cuts else "")

    def duplicate(self) -> str:
        index = self._pick(self.random.random() < 0.7)
        packet, steps = self.packets[index], self.random.choice([0, 0, 1, 2, 4, 10])
        self._insert(packet, index + 1, steps)
        return f"duplicate {packet.origin}, {steps + 1} later"

    def reorder(self) -> str:
        index = self._pick(self.random.random() < 0.7)
        packet, steps = self.packets.pop(index), self.random.choice([-3, -2, -1, 1, 1, 2, 3, 6])
        self._insert(packet, index, steps)
        return f"move {packet.origin} by {steps:+}"

    def skew(self) -> str:
        """Delays one direction, as if the captures of two taps with different clocks were merged."""
        is_client = self.random.random() < 0.5
        delay_us = round(10 ** self.random.uniform(2, 5.5))
        delayed = [
            replace(p, time_ns=p.time_ns + 1000 * delay_us) if p.is_from_client == is_client else p
            for p in self.packets
        ]
        self.packets[:] = sorted(delayed, key=lambda p: p.time_ns)
        return f"delay the {'clients' if is_client else 'brokers'} by {delay_us} µs"


# The weights, in the order of application. Drops come first, so they never remove the good copy of a segment.
WEIGHTS = {
    Impairer.drop: 5,
    Impairer.burst: 1,
    Impairer.damage: 5,
    Impairer.duplicate: 2,
    Impairer.reorder: 4,
    Impairer.skew: 2,
}


def variant(seed: int) -> Variant:
    """Returns up to three connections of a capture, with two or three impairments."""
    generator = random.Random(seed)
    name = ROTATION[seed % len(ROTATION)]
    connections = [packets[:MAX_CONNECTION_PACKETS] for packets in by_connection(original(name).packets)]
    sizes = [sum(bool(p.payload) for p in packets) for packets in connections]
    chosen = generator.choices(connections, sizes, k=3)
    excerpt = {p.origin: p for packets in chosen for p in packets}
    result = Variant(name, [excerpt[origin] for origin in sorted(excerpt)], seed)
    # The start of a connection is a special case, so it is the focus more often.
    focus = generator.choice(chosen[0][:8] if generator.random() < 0.15 else chosen[0])
    impairer = Impairer(result, generator, focus)
    impairments = generator.choices(list(WEIGHTS), list(WEIGHTS.values()), k=generator.randint(2, 3))
    for impair in sorted(impairments, key=list(WEIGHTS).index):
        if any(p.payload for p in result.packets):
            result.impairments.append(impair(impairer))
    return result


def main() -> None:
    parser = argparse.ArgumentParser(description="Writes an impaired variant of a healthy capture.")
    parser.add_argument("seed", type=int)
    parser.add_argument("file", type=Path)
    arguments = parser.parse_args()
    chosen = variant(arguments.seed)
    write(chosen.packets, arguments.file)
    print(chosen)
    moved = (f"{number}={p.origin}{'*' * p.is_damaged}" for number, p in enumerate(chosen.packets, 1))
    print("frame=original frame, with * if damaged:", *moved)
    print(shlex.join(["tshark", "-2", "-r", str(arguments.file), *original(chosen.name).options]))


if __name__ == "__main__":
    main()
