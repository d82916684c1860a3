# SPDX-License-Identifier: GPL-2.0-or-later
"""Faults that no checksum reveals: wrong offsets and damaged index files."""

import struct
from pathlib import Path

import pytest

from tests.common.marks import PASSES
from tests.common.records import TIME, Batch, LegacyRecord, Record, sample_records
from tests.common.tables import table, table_with_warnings
from tests.common.tshark import Tshark

STEM = f"{100:020}"


def log(*offsets: int) -> bytes:
    return b"".join(bytes(Batch(sample_records(2), base_offset=offset)) for offset in offsets)


def index(*entries: tuple[int, int]) -> bytes:
    """Builds an offset index from pairs of a relative offset and a batch number."""
    return b"".join(struct.pack(">ii", offset, batch * len(log(0))) for offset, batch in entries)


def messages(tshark: Tshark, path: Path, *options: str) -> list[str]:
    rows = tshark.fields(path, ["_ws.expert.message"], options)
    return [f"{frame}: {text}" for frame, row in enumerate(rows, 1) for text in row["_ws.expert.message"]]


def check_reported(tshark: Tshark, path: Path, subject: str, expected: list[str]) -> None:
    """Checks that the Info column and the tables report the frames that have the `expected` expert infos."""
    frames = [int(message.partition(":")[0]) for message in expected]
    lines = tshark.read(path, []).stdout.decode().splitlines()
    assert [frame for frame, line in enumerate(lines, 1) if f"[bad {subject}]" in line] == frames
    for name in ("findings", "batches", "records"):
        warnings = table_with_warnings(path, name)[1]
        assert len(warnings) == bool(frames)
        for warning in warnings:
            assert f"bad {subject} in {len(frames)} frame" in warning and f"(first in frame {frames[0]})" in warning
    findings = table_with_warnings(path, "findings")[0]
    assert [(row["kind"], row["frames"]) for row in findings] == [("corrupt-batch", frames)] * bool(frames)
    assert all(subject in row["observed"] for row in findings)


OFFSETS = {
    "compacted": (log(105, 107, 9000), []),
    "overlap": (log(100, 101, 103), ["2: Offsets go backwards: 101 follows 101"]),
    "legacy": (bytes(LegacyRecord(105)) + bytes(LegacyRecord(104)), ["2: Offsets go backwards: 104 follows 105"]),
    "below base": (log(99, 101), ["1: Offset 99 is below the file's base offset 100"]),
    "bit flip": (
        log(100, 102 + 2**32, 104),
        [
            "2: Offset 4294967399 is too far above the file's base offset 100",
            "3: Offsets go backwards: 104 follows 4294967399",
        ],
    ),
}


@PASSES
@pytest.mark.parametrize("name", OFFSETS)
def test_offsets(tshark: Tshark, scratch: Path, name: str, passes: tuple[str, ...]) -> None:
    data, expected = OFFSETS[name]
    path = scratch / f"{STEM}.log"
    path.write_bytes(data)
    assert [text for text in messages(tshark, path, *passes) if "corrupt-batch" not in text] == expected
    check_reported(tshark, path, "offset", expected)


INDEXES = {
    "active": ("index", index((3, 1)) + bytes(800), []),
    "appended together": ("index", index((5, 1)), []),
    "unordered": ("index", index((5, 2), (3, 1)), ["1: The .index file is out of order at entry 2"]),
    "repeated time": (
        "timeindex",
        struct.pack(">qiqi", TIME, 1, TIME, 3),
        ["1: The .timeindex file is out of order at entry 2"],
    ),
    "truncated": (
        "index",
        index((3, 1), (5, 2))[:11],
        ["1: The .index file is truncated after byte 3 of its last entry"],
    ),
    "beyond": ("index", index((6, 1)), ["3: The offset index has offset 106, but the log ends at offset 105"]),
}


@pytest.mark.parametrize("suffix", ["", ".deleted"])
@pytest.mark.parametrize("name", INDEXES)
def test_index_files(tshark: Tshark, scratch: Path, name: str, suffix: str) -> None:
    extension, data, expected = INDEXES[name]
    path = scratch / f"{STEM}.log{suffix}"
    path.write_bytes(log(100, 102, 104))
    (scratch / f"{STEM}.{extension}{suffix}").write_bytes(data)
    assert messages(tshark, path) == expected
    check_reported(tshark, path, "index", expected)


def test_unreadable_index(tshark: Tshark, scratch: Path) -> None:
    path = scratch / f"{STEM}.log"
    path.write_bytes(log(100))
    path.with_suffix(".index").mkdir()
    assert messages(tshark, path) == [
        "1: The .index file was not checked: it is unreadable, too large or not a regular file"
    ]
    assert table_with_warnings(path, "findings")[0] == []


def test_bad_index_in_preallocated_space(scratch: Path) -> None:
    path = scratch / f"{STEM}.log"
    path.write_bytes(log(100, 102) + bytes(4096))
    path.with_suffix(".index").write_bytes(index((6, 1)))
    (finding,) = table_with_warnings(path, "findings")[0]
    assert finding["frames"] == [3] and finding["observed"] == "It has a bad index in 1 frame."


def test_hole_is_a_finding(scratch: Path) -> None:
    path = scratch / f"{STEM}.log"
    path.write_bytes(log(100) + bytes(4096) + log(102))
    assert [(row["kind"], row["frames"]) for row in table(path, "findings")] == [("corrupt-batch", [2])]


@pytest.mark.parametrize("ending", [".log.deleted", ".log.swap", f"-{'A' * 22}.log"])
def test_corrupt_start_under_other_names(tshark: Tshark, scratch: Path, ending: str) -> None:
    path = scratch / (STEM + ending)
    path.write_bytes(b"x" * 50 + log(100))
    assert messages(tshark, path) == ["1: No batch found in these 50 bytes"]


def test_corrupt_bytes_have_no_time(scratch: Path) -> None:
    path = scratch / f"{STEM}.log"
    path.write_bytes(log(100) + b"x" * 50 + log(102))
    (finding,) = table(path, "findings")
    assert (finding["kind"], finding["first_time"], finding["last_time"]) == ("corrupt-batch", None, None)


def test_one_lookalike_is_not_a_metadata_log(tshark: Tshark, scratch: Path) -> None:
    """The first of these integers is also a valid NoOpRecord."""
    path = scratch / "numbers"
    path.write_bytes(bytes(Batch([Record(i, None, (0x01140000 + i).to_bytes(4)) for i in range(3)])))
    assert tshark.fields(path, ["kafka.topic_name"]) == [{"kafka.topic_name": []}]
