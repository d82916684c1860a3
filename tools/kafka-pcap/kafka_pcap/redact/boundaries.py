# SPDX-License-Identifier: GPL-2.0-or-later
"""Decides which of the plugin's messages are real.

Where a capture starts or has a gap, the plugin searches for the next message, and may find one inside a record: a value
that happens to resemble a header, or that is a Kafka message. Its supposed names and numbers would then be contents.
"""

from collections.abc import Iterator
from typing import NamedTuple

from kafka_pcap.redact.streams import Stream

LENGTH_SIZE = 4  # An invalid length is reported as a message of this size.
MAX_UNRECOGNIZED = 8  # The bytes that are kept of anything: a length and a correlation ID.


class Message(NamedTuple):
    offset: int
    end: int  # According to its length. The data may end earlier.
    sequence: int
    kept: int
    data: bytes


def _chains(messages: list[Message]) -> Iterator[list[Message]]:
    """Yields each series in which a message starts where the previous one ends."""
    start = 0
    for index, message in enumerate(messages, 1):
        if index == len(messages) or messages[index].offset != message.end:
            yield messages[start:index]
            start = index


def _ends_write(stream: Stream, offset: int, largest: int) -> bool:
    """Whether a segment ends here, other than because it has the maximum size."""
    piece = stream.piece_at(offset - 1)
    return piece is not None and piece[1] == offset and (offset - piece[0] < largest or not stream.piece_at(offset))


def confirmed(stream: Stream, messages: list[Message], paired: set[int]) -> Iterator[Message]:
    """Yields the messages that are known to start at a real boundary.

    `messages` is sorted. `paired` has the sequence numbers of the requests and responses that match each other.
    """
    largest = max((end - start for start, end, _, _ in stream.pieces), default=0)
    for chain in _chains(messages):
        first, *rest = chain
        last = chain[-1]
        # A value is followed by the rest of its record, whereas a series of messages ends with a write or at a gap.
        is_series = (
            (last.end - last.offset > LENGTH_SIZE and _ends_write(stream, last.end, largest))
            or (not stream.original(last.end, 1) and any(message.kept > MAX_UNRECOGNIZED for message in rest))
            or any(message.sequence in paired for message in rest)
        )
        starts_write = stream.piece_at(first.offset - 1) is None or _ends_write(stream, first.offset, largest)
        # Each of these can happen by chance: a counter can equal a correlation ID, and a value can end its message.
        if first.offset == stream.start or is_series + starts_write + (first.sequence in paired) >= 2:
            yield from chain
        elif is_series:
            yield from rest
