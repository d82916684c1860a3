# SPDX-License-Identifier: GPL-2.0-or-later
"""kafka.topic, kafka.group and kafka.partition match the same packets as the built-in dissector's longer names."""

import pytest

from tests.common.manifest import captures
from tests.common.marks import sweeps
from tests.common.merge import MergedCapture, merge_captures
from tests.common.tshark import Tshark, scratch_dir


@pytest.fixture(scope="module", params=sweeps(["", "java-4.4-c"], quick=["java-4.4-c"]), ids=["all", "consumers"])
def merged(request: pytest.FixtureRequest) -> MergedCapture:
    """The captures whose names start with the parameter."""
    return merge_captures(scratch_dir() / "all.pcap", [c for c in captures() if c.name.startswith(request.param)])


@pytest.mark.parametrize(
    ("short", "long"),
    [
        ("kafka.topic", "kafka.topic_name"),
        ("kafka.group", "kafka.consumer_group"),
        ("kafka.partition", "kafka.partition_id"),
    ],
)
def test_short_name_has_the_same_values(tshark: Tshark, merged: MergedCapture, short: str, long: str) -> None:
    def values(field: str) -> set[tuple[int, str]]:
        """Each field is requested alone, so that one cannot cause the other to be decoded."""
        rows = tshark.fields(merged.path, [field], ["-2", *merged.options])
        return {(frame, value) for frame, row in enumerate(rows, 1) for value in row[field]}

    expected = values(long)
    assert len(expected) > 100
    # The heading of a topic whose name is unknown shows its ID.
    difference = (values(short) ^ expected) - values("kafka.uuid")
    assert not [(merged.origin(frame)[0].name, merged.origin(frame)[1], value) for frame, value in sorted(difference)]
