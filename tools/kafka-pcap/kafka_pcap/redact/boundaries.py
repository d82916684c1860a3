# SPDX-License-Identifier: GPL-2.0-or-later
"""Decides which of the plugin's messages are real.

Where a capture starts or has a gap, the plugin searches for the next message, and may find one inside a record: a value
that happens to resemble a header, or that is a Kafka message. Its supposed names and numbers would then be contents.
"""

from collections.abc import Iterator
from typing import NamedTuple

from kafka_pcap.redact.streams import Stream

LENGTH_SIZE = 4  # An invalid length is reported as a message of this size.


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


def confirmed(stream: Stream, messages: list[Message], paired: set[int]) -> Iterator[Message]:
    """Yields the messages that are known to start at a real boundary.

    `messages` is sorted. `paired` has the sequence numbers of the requests and responses that match each other.
    """
    largest = max((end - start for start, end, _, _ in stream.pieces), default=0)
    for chain in _chains(messages):
        first, *rest = chain
        end = chain[-1].end
        last = stream.piece_at(end - 1)
        # A record's value is followed by more of its segment, which is not a message.
        ends_well = end - chain[-1].offset > LENGTH_SIZE and (
            (last is not None and last[1] == end) or bool(rest and not stream.original(end, 1))
        )
        is_series = ends_well or any(message.sequence in paired for message in rest)
        # After a segment of the maximum size, the sender may have been anywhere in a message.
        previous = stream.piece_at(first.offset - 1)
        starts_well = previous is None or (previous[1] == first.offset and previous[1] - previous[0] < largest)
        # Each of these can happen by chance: a counter can equal a correlation ID, and a value can end its message.
        evidence = is_series + starts_well + (first.sequence in paired)
        if first.offset == stream.start or evidence >= 2:
            yield from chain
        elif is_series:
            yield from rest
