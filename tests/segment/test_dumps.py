# SPDX-License-Identifier: GPL-2.0-or-later
"""Opens segment files from real brokers as captures and compares each packet with kafka-dump-log output."""

from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.common.dump_checks import EXPECTED_EXPERTS, check_rows, to_dump_row
from tests.common.kafka_dump import SEGMENTS, Dump, dumps
from tests.common.record_tree import Row, rows
from tests.common.tshark import Item, Packet, Tshark, experts, scratch_dir

# Some group members encode their subscription in a different version than they declare.
GROUP_EXPERTS = {"kafka.nested_undecoded"}


def write(segment: Dump, directory: Path) -> Path:
    path = directory / segment.name
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_bytes(segment.data)
    return path


def entry(packet: Packet) -> Item:
    (shown,) = packet.named("kafka")
    return shown


def shown_rows(packets: Iterator[Packet], directory: str) -> Iterator[Row]:
    topic, _, partition = directory.rpartition("-")
    position = 0
    expected = EXPECTED_EXPERTS | (GROUP_EXPERTS if topic == "__consumer_offsets" else set())
    for packet in packets:
        assert not packet.malformed
        assert {expert.name for expert in experts(packet)} <= expected
        shown = entry(packet)
        assert shown.display_values("kafka.topic_name")[0] == topic
        assert shown.number("kafka.partition") == int(partition)
        assert shown.number("kafka.segment.position") == position
        for row, item in rows(shown):
            yield to_dump_row(row | {"position": position} if "position" in row else row, item, 0)
        size = shown.number("kafka.segment.size")
        assert size is not None
        position += size


@pytest.mark.parametrize(
    "archive", sorted(SEGMENTS.glob("*.tar.xz")), ids=lambda archive: archive.name.removesuffix(".tar.xz")
)
@pytest.mark.sweep
def test_matches_kafka_dump_log(tshark: Tshark, archive: Path) -> None:
    directory = scratch_dir()
    compared = 0
    for segment in dumps(archive):
        path = write(segment, directory)
        # The cluster metadata log contains credentials.
        packets = tshark.pdml(path, ["-J", "frame kafka", "-o", "kafka.show_passwords:TRUE"])
        try:
            compared += check_rows(segment, shown_rows(packets, path.parent.name))
        except AssertionError as error:
            raise AssertionError(f"{segment.name}: {error}") from error
    assert compared > 20


def test_metadata_is_recognized_in_any_directory(tshark: Tshark) -> None:
    """Real metadata files are recognized, even without their first batch, and no other topic is mistaken for them."""
    path = scratch_dir() / "kafka-1" / "copy"
    path.parent.mkdir()
    seen = set()
    for segment in dumps(SEGMENTS / "java-4.4-single.tar.xz"):
        is_metadata = "__cluster_metadata" in segment.name
        second_batch = 12 + int.from_bytes(segment.data[8:12])
        for data in filter(None, [segment.data, is_metadata and segment.data[second_batch:]]):
            path.write_bytes(data)
            (row,) = tshark.fields(path, ["_ws.col.Source", "kafka.segment.topic_inferred"], ["-c", "1"])
            assert row["_ws.col.Source"] == ["__cluster_metadata-0" if is_metadata else "kafka-1"]
            assert bool(row["kafka.segment.topic_inferred"]) == is_metadata
            seen.add(is_metadata)
    assert seen == {False, True}
