# SPDX-License-Identifier: GPL-2.0-or-later
"""Decides which of the plugin's messages are real.

Where a capture starts or has a gap, the plugin searches for the next message, and may find one inside a record: a value
that happens to resemble a header, or that is a Kafka message. Its supposed names and numbers would then be contents.
"""

from collections.abc import Iterator
from typing import NamedTuple

from kafka_pcap.redact.streams import Stream

LENGTH_SIZE = 4  # An invalid length is reported as a message of this size.
MIN_FULL_SEGMENT = 1200  # Bytes. Nearly every path allows more.


class Message(NamedTuple):
    offset: int
    end: int  # According to its length. The data may end earlier.
    sequence: int
    kept: int
    data: bytes
    hosts: bytes  # The brokers that it advertises, each followed by a NUL.


def _ends_write(stream: Stream, offset: int, full_size: int) -> bool:
    """Whether a segment ends here, other than because it is full."""
    piece = stream.piece_at(offset - 1)
    return piece is not None and piece[1] == offset and (offset - piece[0] < full_size or not stream.piece_at(offset))


def confirmed(stream: Stream, messages: list[Message], paired: set[int]) -> Iterator[Message]:
    """Yields the messages that start the stream, follow a real one, or have two signs of being real.

    One sign can be chance: a counter can equal a correlation ID, and a value can be the last field of its message.
    `messages` is sorted. `paired` has the sequence numbers of the requests and responses that match each other.
    """
    full_size = max([MIN_FULL_SEGMENT, *(end - start for start, end, _, _ in stream.pieces)])
    good_ends = set()  # From these offsets, a series of messages leads to the end of a write or to a paired one.
    for offset, end, sequence, _, _, _ in reversed(messages):
        if end - offset > LENGTH_SIZE and _ends_write(stream, end, full_size):
            good_ends.add(end)
        if end in good_ends or sequence in paired:
            good_ends.add(offset)
    expected = stream.start
    for message in messages:
        if message.offset != expected:
            if expected is not None and message.offset < expected:
                continue
            starts_write = stream.piece_at(message.offset - 1) is None or _ends_write(stream, message.offset, full_size)
            if starts_write + (message.end in good_ends) + (message.sequence in paired) < 2:
                continue
        expected = message.end
        yield message
