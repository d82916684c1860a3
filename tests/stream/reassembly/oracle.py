# SPDX-License-Identifier: GPL-2.0-or-later
"""Lists the messages whose bytes are in a capture, independently of Wireshark, and compares tshark's output."""

from collections import Counter, defaultdict
from collections.abc import Sequence
from dataclasses import dataclass
from itertools import zip_longest
from pathlib import Path
from typing import NamedTuple

from tests.common.splitter import REQUEST, connections, split_connections
from tests.common.tshark import Tshark

PORT = 9092
MODES = {"one-pass": (), "two-pass": ("-2",), "tcp-reorders": ("-o", "tcp.reassemble_out_of_order:TRUE")}
ERRORS = ("kafka.batch_crc.bad", "kafka.message_crc.bad", "kafka.wrong_length", "_ws.malformed")


class Message(NamedTuple):
    source_port: int
    target_port: int
    correlation_id: int | None
    length: int | None

    def __str__(self) -> str:
        return f"{self.source_port} > {self.target_port}, correlation ID {self.correlation_id}, length {self.length}"


@dataclass
class Contents:
    complete: Counter[Message]
    incomplete: Counter[Message]
    frames: dict[Message, list[int]]  # the frames that first had the message's bytes, in stream order
    has_truncated_packets: bool


def contents(path: Path, original: Path | None = None) -> Contents:
    """Lists the messages of a capture. Their boundaries come from `original`, the same traffic without gaps."""
    captured = {connection.client: connection for connection in connections(path, [PORT])}
    all_pieces = (piece for each in captured.values() for side in each.sides.values() for piece in side.pieces)
    found = Contents(Counter(), Counter(), defaultdict(list), any(p.captured_end < p.end for p in all_pieces))
    for connection in connections(original, [PORT]) if original else captured.values():
        ends = connection.client, connection.server
        for pdu in split_connections([connection]):
            source, target = ends if pdu.direction == REQUEST else reversed(ends)
            start, end = pdu.offset, pdu.offset + 4 + pdu.length
            pieces = [p for p in captured[connection.client].sides[source].pieces if p.start < end and p.end > start]
            size = sum(max(min(piece.captured_end, end) - max(piece.start, start), 0) for piece in pieces)
            message = Message(source[1], target[1], pdu.correlation_id, pdu.length)
            (found.complete if size == end - start else found.incomplete)[message] += 1
            found.frames[message] += [piece.frame for piece in pieces]
    return found


def compare(tshark: Tshark, path: Path, expected: Contents, options: Sequence[str]) -> tuple[list[str], list[str]]:
    """
    Returns a line for each complete message that tshark did not decode, and one for each error in what it did decode.

    An incomplete message may appear once, if it is marked as truncated.
    """
    header = ["frame.number", "tcp.srcport", "tcp.dstport"]
    names = [*header, "kafka.correlation_id", "kafka.len", "kafka.truncated", "kafka.undecoded", *ERRORS]
    decoded: dict[Message, list[int]] = defaultdict(list)
    wrong = []
    for row in tshark.fields(path, names, options):
        frame, source, target = (int(row[name][0]) for name in header)
        pairs = zip_longest(map(int, row["kafka.correlation_id"]), map(int, row["kafka.len"]))
        messages = [Message(source, target, *pair) for pair in pairs]
        # The snapshot length can end a packet inside a header, before its correlation ID or even its length.
        truncated_headers = sum(message.correlation_id is None for message in messages) * expected.has_truncated_packets
        messages = messages[: len(messages) - truncated_headers]
        for message in messages:
            decoded[message].append(frame)
        wrong += [f"{name} in frame {frame}" for name in ERRORS if row[name]]
        incomplete = sum(message in expected.incomplete for message in messages)
        allowed = [incomplete]
        if expected.has_truncated_packets:
            # A retransmission may supply the bytes that the first copy lacks, which contents() does not count.
            allowed = list(range(incomplete + truncated_headers + len(row["kafka.undecoded"]) + 1))
        if len(row["kafka.truncated"]) not in allowed:
            wrong.append(f"{incomplete} incomplete but {len(row['kafka.truncated'])} truncated in frame {frame}")
    counts = Counter({message: len(frames) for message, frames in decoded.items()})
    extra = counts - expected.complete - expected.incomplete
    wrong += [f"extra: {message}, decoded in frames {decoded[message]}" for message in extra]
    missing = (expected.complete - counts).elements()
    return [f"missing: {message}, in frames {expected.frames[message]}"[:200] for message in missing], wrong


def describe(subject: str, missing: list[str], wrong: list[str]) -> str:
    """Returns a failure message with the first differences."""
    return "\n".join([f"{subject}: {len(missing)} missing, {len(wrong)} wrong", *wrong[:8], *missing[:8]])
