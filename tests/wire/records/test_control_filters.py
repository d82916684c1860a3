# SPDX-License-Identifier: GPL-2.0-or-later
"""Filters on control record fields match regardless of the batch's position in the record set."""

from collections.abc import Sequence
from pathlib import Path

import pytest

from tests.common.manifest import capture
from tests.common.marks import PASSES
from tests.common.record_capture import RecordCapture
from tests.common.records import CONTROL, TRANSACTIONAL, Batch, marker, sample_records
from tests.common.tshark import Tshark, scratch_dir

VOTERS = capture("cluster-4.4-add-voter-snapshot")


def matching_frames(tshark: Tshark, path: Path, expression: str, options: Sequence[str]) -> list[int]:
    """Filters with columns but no visible tree. Avoids `-T fields`, which forces a visible tree on Wireshark 4.0."""
    return [int(line.split()[0]) for line in tshark.read(path, [*options, "-Y", expression]).text.splitlines()]


@PASSES
def test_transaction_markers(tshark: Tshark, passes: tuple[str, ...]) -> None:
    control = bytes(
        Batch([marker(1)], attributes=CONTROL | TRANSACTIONAL, base_offset=50, producer_id=5, producer_epoch=0)
    )
    data = bytes(Batch(sample_records(4)))
    frames = RecordCapture()
    part = data + control
    ids = [
        frames.fetch(12, control),
        frames.fetch(12, data, part),
        frames.fetch_snapshot(0, len(part), part),
        frames.fetch_snapshot(9, len(part), part[9:]),
        frames.fetch(12, bytes(Batch(sample_records(4), length=100_000)) + control),
        frames.fetch(12, bytes(30) + control),
    ]
    frames.fetch(12, data)
    frames.fetch(12, data[:-3])
    # The TCP handshake is three packets, and each exchange is two.
    with_markers = [3 + 2 * correlation_id for correlation_id in ids]
    path = frames.capture.write(scratch_dir() / "made.pcap")
    for expression in ("kafka.coordinator_epoch", "kafka.control_record_type"):
        assert matching_frames(tshark, path, expression, passes) == with_markers


@pytest.mark.slow
@PASSES
def test_every_field_of_control_values(tshark: Tshark, passes: tuple[str, ...]) -> None:
    """Each filter matches exactly the frames whose visible tree contains the field."""
    names: set[str] = set()
    frames: dict[str, set[int]] = {}
    options = [*VOTERS.options, *passes]
    for packet in tshark.pdml(VOTERS.path, options):
        for item in (item for proto in packet.protos if proto.name == "kafka" for item in proto.walk()):
            frames.setdefault(item.name, set()).add(packet.number)
            if item.name == "kafka.control_record":
                names |= {inner.name for inner in item.walk() if inner.name.startswith("kafka.")}
    assert {"kafka.uuid", "kafka.control_record_version"} < names
    for name in sorted(names):
        assert matching_frames(tshark, VOTERS.path, name, options) == sorted(frames[name]), name
