# SPDX-License-Identifier: GPL-2.0-or-later
"""Work on payloads and schemas is bounded by the bytes captured, and what is skipped is reported."""

import gzip
import json
import re

import pytest

from tests.common import hostile
from tests.common.hostile import ORDER, Producer, batch, framed, schema, write
from tests.common.pcap_writer import Connection
from tests.common.tables import pick, run_table, table, table_with_warnings
from tests.common.tshark import Tshark
from tests.common.work_counters import count_work

# A low limit keeps the tests fast.
UNITS_PER_BYTE = 32
LOW = ["-o", f"kafka.max_payload_work:{UNITS_PER_BYTE}"]
RESERVE_BYTES = 8192


def units(path, *options):
    return count_work(path, "-q", *LOW, *options, check_stderr=False)["payload_units"]


@pytest.mark.parametrize("build", hostile.PAYLOAD_CASES)
def test_work_is_bounded_and_the_rest_is_a_gap(build):
    path = write(build(2))
    # The store and the detectors each have an account, and both read _schemas.
    assert 0 < units(path, "-z", "kafka,findings") <= UNITS_PER_BYTE * (2 * path.stat().st_size + RESERVE_BYTES)
    result = run_table(path, "findings", LOW, "text", check_stderr=False)
    assert re.search(rb"in what could be read .*gaps: \d+ unchecked payload", result.stdout)
    assert "could not be decoded or checked" in result.stderr


@pytest.mark.parametrize("options", [[], ["-M", "2"]])
def test_the_reserve_is_not_renewed(options):
    records = batch([framed(9, hostile.empty_objects(100_000))] * 10)
    few, many = (write(Producer().repeat(count, "t", records)) for count in (2, 40))
    extra = units(many, *options, "-z", "kafka,schemas") - units(few, *options, "-z", "kafka,schemas")
    assert 0 < extra <= UNITS_PER_BYTE * (many.stat().st_size - few.stat().st_size)


def test_each_table_and_the_tree_can_repeat_the_work_of_a_frame():
    """The first frame needs most of the reserve, so the second finds too little."""
    path = write(Producer().repeat(2, "t", batch([hostile.empty_objects(150_000)])))
    alone, _ = table_with_warnings(path, "schemas", LOW)
    assert [pick(row, "problem", "first_frame") for row in alone] == [(None, 4), ("limit", 6)]
    shared, _ = table_with_warnings(
        path, "schemas", [*LOW, "-2", "-z", "expert,error", "-z", "kafka,findings,format=json"]
    )
    assert [row["problem"] for row in shared] == [None, "limit"]
    marked = Tshark().read(path, [*LOW, "-2", "-Y", "kafka.payload.limit", "-T", "fields", "-e", "frame.number"])
    assert marked.stdout.split() == [b"6"]


def test_ordinary_compressed_json_decodes_completely():
    """More work than the reserve covers, compressed about 100 to 1."""
    items = [{"sku": f"SKU-{i}", "quantity": i % 7, "tags": ["new", "sale"]} for i in range(20)]
    values = [json.dumps({"id": i, "customer": f"user-{i}", "items": items}).encode() for i in range(1000)]
    path = write(Producer().repeat(30, "t", batch(values)))
    assert count_work(path, "-q", "-z", "kafka,schemas")["payload_units"] > 256 * RESERVE_BYTES
    assert [pick(row, "format", "problem", "count") for row in table(path, "schemas")] == [("json", None, 30_000)]


def test_the_preference_lifts_the_limit():
    path = write(Producer().repeat(1, "t", batch([hostile.empty_objects(400_000)])))
    assert [row["problem"] for row in table(path, "schemas", LOW, check_stderr=False)] == ["limit"]
    assert [row["problem"] for row in table(path, "schemas")] == [None]


@pytest.mark.parametrize("preference", ["max_decompressed_batch", "max_decompressed_packet"])
def test_schemas_obey_the_decompression_limits(preference):
    producer = Producer().produce("_schemas", batch([schema(1, ORDER + " " * 20_000)]))
    path = write(producer.repeat(1, "t", batch([framed(1, b"\2a")])))
    assert table(path, "records,decode=yes,topic=t")[0]["payload"] == {"id": "a"}
    (row,), warnings = table_with_warnings(path, "records,decode=yes,topic=t", ["-o", f"kafka.{preference}:10000"])
    assert row["decode_error"] == "value: the schema is unknown"
    assert any("too large" in line for line in warnings)


def test_a_compressed_registry_response_pays_only_for_its_captured_bytes():
    body = gzip.compress(b"{}" + b" " * 2_000_000)
    producer = Producer()
    http = Connection(producer.capture, server_port=8081).open()
    for _ in range(8):
        http.request(b"GET /schemas HTTP/1.1\r\nHost: registry\r\n\r\n")
        head = b"HTTP/1.1 200 OK\r\nContent-Type: application/json\r\nContent-Encoding: gzip\r\n"
        http.response(head + b"Content-Length: %d\r\n\r\n" % len(body) + body)
    path = write(producer.capture)
    assert 0 < units(path, "-z", "kafka,topics") <= UNITS_PER_BYTE * (path.stat().st_size + RESERVE_BYTES)


def test_an_unfinished_check_is_not_a_poison_pill():
    """The first definition does not fit, and the budget does not suffice for the second."""
    schemas = batch([schema(1, '"int"'), schema(1, hostile.DEFAULTS, "PROTOBUF")])
    path = write(Producer().produce("_schemas", schemas).repeat(1, "t", batch([framed(1, b"\0" + b"\n\0" * 400)])))
    assert table(path, "schemas", LOW, check_stderr=False)[-1]["problem"] == "limit"


def test_an_invalid_schema_is_a_gap():
    path = write(Producer().produce("_schemas", batch([schema(1, '"x"')])).repeat(1, "t", batch([framed(1, b"\2")])))
    assert b"gaps: 1 unchecked payload)" in run_table(path, "findings", (), "text", check_stderr=False).stdout


def test_records_are_bounded_by_the_bytes_captured():
    path = write(hostile.repeated_records(1))
    work = count_work(path, "-q", "-z", "kafka,schemas", check_stderr=False)
    assert 0 < work["payloads"] <= 32 * path.stat().st_size
    assert any("oversized batches" in line for line in table_with_warnings(path, "schemas")[1])
