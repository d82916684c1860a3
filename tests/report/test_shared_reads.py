# SPDX-License-Identifier: GPL-2.0-or-later
"""Trackers, detectors and tables share the checksum and the decompressed data of a batch."""

from pathlib import Path

import pytest

from tests.common.messages import produce_request
from tests.common.pcap_writer import Capture, Connection
from tests.common.record_capture import RecordCapture
from tests.common.records import GZIP, LegacyRecord, Record, compressed_batch, gzip_stream, legacy_wrapper
from tests.common.tables import run_table, z_option
from tests.common.tshark import Tshark
from tests.common.work_counters import count_work

SPECS = ["findings", "topics,decompress=yes", "batches,decompress=yes", "schemas", "records"]
TOGETHER = [word for spec in SPECS for word in z_option(spec)]


def batch(size: int) -> bytes:
    return bytes(compressed_batch([Record(0, b"key", b"v" * size)], GZIP))


def reads(path: Path, *args: str) -> tuple[int, int]:
    work = count_work(path, "-q", *args, check_stderr=False)
    return work["reader_checksums"], work["reader_decompressions"]


@pytest.mark.parametrize(("options", "passes"), [([], 1), (["-2"], 2)])
def test_each_batch_is_read_once_per_pass(scratch: Path, options: list[str], passes: int) -> None:
    """With -2, the detectors run in the first pass and the tables in the second."""
    capture = RecordCapture()
    for size in (10, 20):
        capture.produce(9, batch(size) + batch(30), bytes(legacy_wrapper([LegacyRecord()])))
    assert reads(capture.capture.write(scratch / "six.pcap"), *options, *TOGETHER) == (6 * passes, 6 * passes)


def test_the_schema_store_shares_with_a_table(scratch: Path) -> None:
    connection = Connection(Capture()).open()
    connection.request(produce_request(1, batch(10), 0, "_schemas"))
    assert reads(connection.capture.write(scratch / "schemas.pcap"), *z_option("records")) == (1, 1)


def test_the_cache_obeys_the_packet_limit(scratch: Path) -> None:
    """Each table may decompress its own partition, but the cache has no room for both."""
    capture = RecordCapture()
    capture.produce(9, batch(6000), batch(6001))
    path = capture.capture.write(scratch / "large.pcap")
    tables = [word for partition in (0, 1, 0, 1) for word in z_option(f"records,partition={partition}")]
    assert reads(path, *tables) == (2, 2)
    assert reads(path, "-o", "kafka.max_decompressed_packet:10000", *tables) == (2, 3)


@pytest.mark.parametrize("step", [1, -1])
def test_results_do_not_depend_on_other_readers(tshark: Tshark, scratch: Path, step: int) -> None:
    """Partition 1 exceeds the limit unless a table skips partition 0."""
    records = [Record(0, b"key", b"v" * 100)]
    bad_checksum = batch(10)[:17] + bytes(4) + batch(10)[21:]
    bad_data = bytes(compressed_batch(records, GZIP, gzip_stream(bytes(records[0]))[:-3]))
    capture = RecordCapture()
    capture.produce(9, bad_checksum + bad_data + batch(6000), batch(6001) + batch(10))
    path = capture.capture.write(scratch / "limits.pcap")
    limit = ["-o", "kafka.max_decompressed_packet:10000"]
    specs = [*SPECS, "records,partition=1"][::step]
    alone = [run_table(path, spec, limit, check_stderr=False) for spec in specs]
    assert {"oversized" in result.stderr for result in alone} == {True, False}
    options = [word for i, spec in enumerate(specs) for word in z_option(f"{spec},output={scratch / str(i)}")]
    together = tshark.read(path, ["-q", *limit, *options], check_stderr=False)
    assert [(scratch / str(i)).read_bytes() for i in range(len(specs))] == [result.stdout for result in alone]
    assert sorted(together.warnings) == sorted(line for result in alone for line in result.warnings)
