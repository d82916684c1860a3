# SPDX-License-Identifier: GPL-2.0-or-later
"""Wraps segments from real brokers in Fetch responses and compares the tree with kafka-dump-log output."""

import struct
from collections.abc import Iterator
from dataclasses import dataclass, field

import pytest

from tests.common.dump_checks import (
    EXPECTED_EXPERTS,
    check_rows,
    to_dump_row,
)
from tests.common.kafka_dump import SEGMENTS, Dump, dumps
from tests.common.record_capture import RecordCapture
from tests.common.record_tree import Message, Row, messages, rows
from tests.common.tshark import Tshark, scratch_dir

ARCHIVES = sorted(SEGMENTS.glob("*.tar.xz"))
VERSION = 12
RESPONSE_SIZE = 100_000  # approximate number of record bytes per response


@dataclass
class SentSegment:
    segment: Dump
    parts: list[tuple[int, int]] = field(default_factory=list)  # (position in the segment, correlation ID)


def entry_ends(data: bytes) -> Iterator[int]:
    """Yields the end position of each entry."""
    pos = 0
    while pos < len(data):
        pos += 12 + struct.unpack_from(">i", data, pos + 8)[0]
        yield pos


def send(frames: RecordCapture, segment: Dump) -> SentSegment:
    sent = SentSegment(segment)
    start = 0
    for end in entry_ends(segment.data):
        if end - start >= RESPONSE_SIZE or end == len(segment.data):
            sent.parts.append((start, frames.fetch(VERSION, segment.data[start:end])))
            start = end
    assert start == len(segment.data)
    return sent


@dataclass
class Archive:
    sent: list[SentSegment]
    shown: dict[int, Message]


@pytest.fixture(scope="module")
def archives(tshark: Tshark) -> dict[str, Archive]:
    """Dissects all archives in one capture."""
    frames = RecordCapture()
    sent = {}
    for path in ARCHIVES:
        frames.connect()
        sent[path.name] = [send(frames, segment) for segment in dumps(path)]
    capture = frames.capture.write(scratch_dir() / "segments.pcap")
    shown = messages(tshark.pdml(capture, ["-J", "frame tcp kafka", "-o", "kafka.show_passwords:TRUE"], timeout=300))
    return {name: Archive(segments, shown) for name, segments in sent.items()}


def shown_rows(sent: SentSegment, shown: dict[int, Message]) -> Iterator[Row]:
    for position, correlation_id in sent.parts:
        message = shown[correlation_id]
        assert message.names <= EXPECTED_EXPERTS
        for row, item in rows(message.sets[0]):
            yield to_dump_row(row, item, position)


@pytest.mark.parametrize("name", [path.name for path in ARCHIVES], ids=lambda name: name.removesuffix(".tar.xz"))
@pytest.mark.sweep
def test_matches_kafka_dump_log(archives: dict[str, Archive], name: str) -> None:
    compared = 0
    for sent in archives[name].sent:
        try:
            compared += check_rows(sent.segment, shown_rows(sent, archives[name].shown))
        except AssertionError as error:
            raise AssertionError(f"{sent.segment.name}: {error}") from error
    assert compared > 50
