# SPDX-License-Identifier: GPL-2.0-or-later
"""kafka,groups follows each member's generation and assignment."""

from collections.abc import Container
from pathlib import Path

from tests.common.cases import case
from tests.common.manifest import capture
from tests.common.marks import PASSES
from tests.common.pcap_reader import frames
from tests.common.pcap_writer import Capture
from tests.common.tables import pick, run_table, table

HANDOVER = case("epoch-keeps-partitions")


def rows_without(path: Path, lost: Container[int], scratch: Path) -> dict[int, dict]:
    """Blanks the lost frames, which preserves the frame numbers."""
    pcap = Capture(frames=[(f.time_ns, bytes(60) if f.number in lost else f.data) for f in frames(path)])
    return {row["frame"]: row for row in table(pcap.write(scratch / "lossy.pcap"), "groups", check_stderr=False)}


@PASSES
def test_incremental_handover(passes: tuple[str, ...]) -> None:
    rows = table(HANDOVER, "groups", passes)
    assert [pick(row, "frame", "event", "generation", "duration", "partitions") for row in rows] == [
        (46, "join", None, None, None),
        (48, "epoch", 2, 0.255206, ["tasks 0", "tasks 1"]),
        (83, "join", None, None, None),
        (85, "epoch", 3, 0.043922, []),
        (92, "epoch", 2, None, ["tasks 0"]),
        (98, "epoch", 3, 1.116702, ["tasks 0"]),
        (101, "epoch", 3, 1.218814, ["tasks 1"]),
        (137, "leave", None, None, None),
        (138, "left", None, None, None),
        (141, "epoch", 4, 0.308048, ["tasks 0", "tasks 1"]),
        (160, "OffsetCommit", None, None, None),
        (162, "leave", None, None, None),
        (163, "left temporarily", None, None, ["tasks 0", "tasks 1"]),
    ]
    assert run_table(HANDOVER, "groups,frame.number == 85", passes, "text").text.endswith("  none\n")


def test_lost_assignment_is_unknown(scratch: Path) -> None:
    for lost in ({92}, {91, 92}):
        assert pick(rows_without(HANDOVER, lost, scratch)[98], "generation", "partitions") == (3, None)


def test_first_captured_heartbeat_is_not_an_event(scratch: Path) -> None:
    assert min(rows_without(HANDOVER, range(110), scratch)) == 137


def test_sync_without_its_join(scratch: Path) -> None:
    path = capture("java-4.4-classic-two-members").path
    assert rows_without(path, (), scratch)[140]["duration"] == 0.319772
    row = rows_without(path, range(136), scratch)[140]
    assert pick(row, "generation", "duration", "partitions") == (2, None, ["two-a 0", "two-a 1"])


def test_every_removed_member() -> None:
    rows = table(case("leave-three"), "groups")
    assert [pick(row, "event", "member") for row in rows] == [("removed", f"instance-{i}") for i in range(3)]
