# SPDX-License-Identifier: GPL-2.0-or-later
"""Trackers, detectors and tables share the walk of a message, and the checksum and decompressed data of a batch."""

from collections.abc import Callable
from pathlib import Path

import pytest

from tests.common.fetch import fetch_request, fetch_response
from tests.common.messages import metadata_request, metadata_response, produce_request, produce_response
from tests.common.pcap_writer import Capture, Connection
from tests.common.record_capture import RecordCapture
from tests.common.records import GZIP, LegacyRecord, Record, compressed_batch, gzip_stream, legacy_wrapper
from tests.common.tables import run_table, z_option
from tests.common.tshark import Tshark
from tests.common.work_counters import count_walks, count_work

SPECS = ["findings", "topics,decompress=yes", "batches,decompress=yes", "schemas", "records"]
TOGETHER = [word for spec in SPECS for word in z_option(spec)]


def batch(size: int) -> bytes:
    return bytes(compressed_batch([Record(0, b"key", b"v" * size)], GZIP))


def reads(path: Path, *args: str) -> tuple[int, int]:
    work = count_work(path, "-q", *args, check_stderr=False)
    return work["parser_checksums"], work["parser_decompressions"]


@pytest.mark.parametrize(("options", "passes"), [([], 1), (["-2"], 2)])
def test_each_batch_is_read_once_per_pass(scratch: Path, options: list[str], passes: int) -> None:
    """With -2, the detectors run in the first pass and the tables in the second."""
    capture = RecordCapture()
    for size in (10, 20):
        capture.produce(9, batch(size) + batch(30), bytes(legacy_wrapper([LegacyRecord()])))
    assert reads(capture.capture.write(scratch / "six.pcap"), *options, *TOGETHER) == (6 * passes, 6 * passes)


def test_findings_alone_read_a_legacy_wrapper_once(scratch: Path) -> None:
    """Its header does not tell how many records there are to measure."""
    capture = RecordCapture()
    capture.produce(9, bytes(legacy_wrapper([LegacyRecord()])))
    assert reads(capture.capture.write(scratch / "wrapper.pcap"), *z_option("findings")) == (1, 1)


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


EXCHANGES = {
    "Metadata": (lambda n: metadata_request(n, ["topic"]), lambda n: metadata_response(n, ["topic"])),
    "Produce": (lambda n: produce_request(n, batch(10)), produce_response),
    "Fetch": (
        lambda n: fetch_request(n, 0, -1, [("topic", [0])]),
        lambda n: fetch_response(n, 0, [("topic", [(0, 1, batch(10))])]),
    ),
}


def walks_per_exchange(
    scratch: Path, request: Callable[[int], bytes], response: Callable[[int], bytes], *args: str
) -> int:
    """Subtracts the walks that recognize the connection."""
    totals = []
    for count in (5, 6):
        connection = Connection(Capture()).open()
        for number in range(count):
            connection.request(request(number))
            connection.response(response(number))
        totals.append(count_walks(connection.capture.write(scratch / "walks.pcap"), "-q", *args, check_stderr=False))
    return totals[1] - totals[0]


@pytest.mark.parametrize(("api", "walks"), [("Metadata", 3), ("Produce", 3), ("Fetch", 2)])
def test_tables_and_findings_do_not_walk_again(scratch: Path, api: str, walks: int) -> None:
    """
    Each message is walked once. In addition, a version 1 response is checked for the layout of version 0, and the first
    fields of a Produce request are searched for a transactional ID.
    """
    request, response = EXCHANGES[api]
    specs = "findings", "topics", "producers", "consumers", "partitions", "latency", "errors"
    tables = [word for spec in specs for word in z_option(spec)]
    assert walks_per_exchange(scratch, request, response, *tables) == walks
