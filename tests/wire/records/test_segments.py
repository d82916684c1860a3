# SPDX-License-Identifier: GPL-2.0-or-later
"""Compares the record parser with kafka-dump-log output on segment files from real brokers."""

from pathlib import Path

import pytest

from tests.common.dump_checks import (
    LAST_DELTA_TOO_HIGH,
    check_batch,
    check_record,
)
from tests.common.kafka_dump import SEGMENTS, Dump, dumps
from tests.wire.records.dump_records import Row, dump

ARCHIVES = sorted(SEGMENTS.glob("*.tar.xz"))


def check_segment(segment: Dump) -> tuple[int, int]:
    """Returns how many batches and records were compared."""
    rows = iter(dump(segment.data))
    batch: Row | None = None
    wrapped = 0
    batches = records = 0
    lines = iter(segment.lines)
    for row in rows:
        assert row["what"] == "inner" or wrapped == 0, "fewer inner messages than counted"
        match row["what"]:
            case "batch":
                assert row["status"] == "complete"
                assert "decompress_error" not in row
                batch = row
                batches += 1
                if any(line.is_batch for line in segment.lines):
                    line = next(lines)
                    assert line.is_batch, line
                    check_batch(line, row)
            case "record" | "message" | "inner":
                assert row["status"] == "complete"
                line = next(lines)
                assert not line.is_batch, line
                check_record(line, row, batch, not segment.is_internal)
                records += 1
                wrapped -= 1 if row["what"] == "inner" else 0
            case "stats":
                assert row["status"] == "end"
                assert row["problems"] & ~LAST_DELTA_TOO_HIGH == 0
            case "wrapper":
                assert row["status"] == "complete"
                assert row["problems"] == 0
                assert row["crc_good"]
                wrapped = row["count"]
            case what:
                pytest.fail(f"{what}: {row}")
    assert wrapped == 0, "fewer inner messages than counted"
    assert next(lines, None) is None, "kafka-dump-log printed more entries"
    return batches, records


@pytest.mark.parametrize("archive", ARCHIVES, ids=lambda path: path.name.removesuffix(".tar.xz"))
def test_matches_kafka_dump_log(archive: Path) -> None:
    compared = 0
    for segment in dumps(archive):
        try:
            compared += check_segment(segment)[1]
        except AssertionError as error:
            raise AssertionError(f"{segment.name}: {error}") from error
    assert compared > 50


def test_all_archives_are_present() -> None:
    assert len(ARCHIVES) == 10
