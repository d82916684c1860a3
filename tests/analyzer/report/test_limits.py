# SPDX-License-Identifier: GPL-2.0-or-later
"""Tables on packets with very many messages or records, and on clients with very many groups."""

import os
import re
import subprocess
from pathlib import Path

import pytest

from tests.common.fetch import fetch_request, fetch_response
from tests.common.messages import (
    array,
    compact,
    compact_array,
    heartbeat_request,
    heartbeat_response,
    int16,
    int32,
    int64,
    produce_request,
    request,
    response,
    string,
)
from tests.common.pcap_writer import Capture, Connection
from tests.common.records import GZIP, Record, compressed_batch, sample_batch
from tests.common.resource_usage import without_quarantine
from tests.common.tables import pick, run_table, table, table_with_warnings
from tests.common.tshark import Tshark


def test_more_messages_in_a_packet_than_the_tap_queue_holds(tshark: Tshark, scratch: Path) -> None:
    count = 5100
    connection = Connection(Capture()).open()
    connection.request(b"".join(heartbeat_request(i) for i in range(count)), 60000)
    connection.response(b"".join(heartbeat_response(i, 27) for i in range(count)), 60000)
    path = connection.capture.write(scratch / "many.pcap")
    assert len(table(path, "errors")) == count
    assert re.search(rf"Heartbeat +{count} ", tshark.read(path, ["-q", "-z", "kafka,srt"]).text)
    assert re.search(rf"Responses +{count} ", tshark.read(path, ["-q", "-z", "kafka,tree"]).text)


def test_small_message_after_many_records_in_one_packet(tshark: Tshark, scratch: Path) -> None:
    connection = Connection(Capture()).open()
    connection.request(produce_request(1, sample_batch(0, 300), 0) + produce_request(2, sample_batch(0, 1), 0), 60000)
    path, options = connection.capture.write(scratch / "two.pcap"), ["-o", "kafka.max_items:100"]
    assert len(table(path, "records", options)) == 301
    tshark.read(path, [*options, "-q", "--export-objects", f"kafka,{scratch}"])
    assert len({file.name for file in scratch.glob("topic-0-sent-*[0-9]")}) == 301


@pytest.mark.parametrize(("count", "is_listed"), [(100, True), (101, False)])
def test_client_id_shared_by_many_groups(scratch: Path, count: int, is_listed: bool) -> None:
    groups = [f"group-{i:03}" for i in range(count)]
    connection = Connection(Capture()).open()
    for i in range(2):
        connection.request(fetch_request(i, 0, -1, [("orders", [0])]))
        connection.response(fetch_response(i, 0, [("orders", [(0, 3, sample_batch(0, 3))])]))
    connection.request(b"".join(heartbeat_request(i, group) for i, group in enumerate(groups, 2)))
    (row,) = table(connection.capture.write(scratch / "groups.pcap"), "topics")
    assert pick(row, "group", "records", "refetched") == (groups if is_listed else None, 6, None)


def test_carried_assignment_is_stored_once(tshark: Tshark, scratch: Path) -> None:
    tshark = without_quarantine(tshark)

    def peak_kib(epochs: int) -> int:
        connection = Connection(Capture()).open()
        assignment = (
            b"\1" + compact_array([b"\1" * 16 + compact_array([int32(i) for i in range(20000)]) + b"\0"]) + b"\0"
        )
        for epoch in range(epochs):
            body = compact("g") + compact("m") + int32(epoch) + bytes(2) + int32(-1) + bytes(4)
            connection.request(request(68, 0, epoch, body, tags=b"\0"))
            body = bytes(7) + compact("m") + int32(epoch + 1) + int32(5000) + (b"\xff" if epoch else assignment)
            connection.response(response(epoch, body + b"\0", b"\0"), 60000)
        command = tshark.command(["-r", connection.capture.write(scratch / "epochs.pcap"), "-q", "-z", "kafka,groups"])
        with subprocess.Popen(command, stdout=subprocess.PIPE) as process:
            assert process.stdout.read().count(b"and 19999 more") == epochs
            return os.wait4(process.pid, 0)[2].ru_maxrss

    assert peak_kib(64) < peak_kib(1) + 50000


def test_packet_limits_when_every_frame_is_number_1(scratch: Path) -> None:
    connection = Connection(Capture()).open()
    for i in range(20):
        connection.request(produce_request(i, bytes(compressed_batch([Record(0, b"k", bytes(10000))], GZIP)), 0))
    options = ["-M", "1", "-o", "kafka.max_decompressed_packet:50000"]
    rows, warnings = table_with_warnings(connection.capture.write(scratch / "m.pcap"), "topics,decompress=yes", options)
    assert [row["records"] for row in rows] == [1] * 20 and "oversized" not in str(warnings)


def test_every_transaction_of_a_large_request(scratch: Path) -> None:
    entries = [compact(f"t{i}") + int64(i) + int16(0) + b"\0" + compact_array([]) + b"\0" for i in range(1100)]
    connection = Connection(Capture()).open()
    connection.request(request(24, 4, 1, compact_array(entries) + b"\0", tags=b"\0"))
    assert len(table(connection.capture.write(scratch / "many.pcap"), "transactions", check_stderr=False)) == 1100


def test_names_that_later_messages_repeat_are_truncated(tshark: Tshark, scratch: Path) -> None:
    long, stored = "x" * 2000, "x" * 1024 + "\N{HORIZONTAL ELLIPSIS}"
    token = f"\0{long}\0password".encode()
    connection = Connection(Capture()).open()
    connection.request(request(17, 1, 1, string("PLAIN")))
    connection.request(request(36, 0, 2, int32(len(token)) + token))
    for number in (3, 4):
        connection.request(request(26, 0, number, string(f"{long}{number}") + int64(number) + int16(0) + b"\1"))
    path = connection.capture.write(scratch / "long.pcap")
    fields = ["-Y", "kafka.transaction", "-T", "fields", "-e", "kafka.sasl_user", "-e", "kafka.transaction.id"]
    assert tshark.read(path, fields).text.split() == [stored] * 4
    assert [row["producer_id"] for row in table(path, "transactions", check_stderr=False)] == [3, 4]


def test_truncated_client_id_is_marked(scratch: Path) -> None:
    connection = Connection(Capture()).open()
    records = sample_batch(0, 1)
    topics = array([string("topic") + array([int32(0) + int32(len(records)) + records])])
    connection.request(request(0, 3, 1, string(None) + int16(0) + int32(0) + topics, "c" * 300))
    path = connection.capture.write(scratch / "long.pcap")
    for name in ("topics", "producers", "clients"):
        assert [row["client_id"] for row in table(path, name)] == ["c" * 249 + "\N{HORIZONTAL ELLIPSIS}"]


@pytest.mark.parametrize("excess", [0, 1])
def test_too_many_partitions_are_a_gap(scratch: Path, excess: int) -> None:
    count = 2**20 + excess
    partitions = int32(count) + (int32(0) + int16(0)) * count
    connection = Connection(Capture()).open()
    connection.request(request(8, 0, 1, string("group") + array([])))
    connection.response(response(1, array([string("topic") + partitions])), 60000)
    result = run_table(connection.capture.write(scratch / "large.pcap"), "findings", (), "text", check_stderr=False)
    assert ("gaps: 1 unread message" in result.text) == (excess > 0)
