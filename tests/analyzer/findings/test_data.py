# SPDX-License-Identifier: GPL-2.0-or-later
"""Findings about lost, skipped, duplicated, corrupt and undecodable records."""

from pathlib import Path

import pytest

from tests.common.cases import case
from tests.common.messages import (
    FETCH,
    METADATA,
    array,
    compact,
    compact_array,
    int16,
    int32,
    int64,
    produce_request,
    request,
    response,
    string,
)
from tests.common.pcap_writer import Capture, Connection
from tests.common.records import GZIP, TIME, Batch, Record
from tests.common.tables import pick, run_table, table, text_of
from tests.common.tshark import Tshark, scratch_dir

LOST, RESET, DUPLICATES = "acked-records-lost", "offset-reset", "retry-duplicates"
KINDS = (LOST, RESET, DUPLICATES, "corrupt-batch", "poison-pill")
NOT_LEADER, TIMED_OUT = 6, 7
TOPIC_ID = bytes(range(16))
FRAMED = [b"\0\0\0\0\7\2" + bytes([i]) for i in range(3)]


def findings(path: Path) -> list[tuple]:
    """Returns the kind, offset and count of each finding, and whether it states the cause."""
    rows = table(path, "findings,merge=no", check_stderr=False)
    return [(*pick(row, "kind", "offset", "count"), bool(row["cause"])) for row in rows if row["kind"] in KINDS]


def connect(capture: Capture, broker: int, client: str = "10.0.0.1") -> Connection:
    return Connection(capture, 50000 + len(capture.frames), 9092, client, f"10.0.1.{broker}").open()


def produce(connection: Connection, values: str, offset: int | None, error: int = 0, **fields) -> None:
    """Sends a record for each character. There is no response if `offset` is None."""
    number = len(connection.capture.frames)
    records = [Record(i, None, value.encode()) for i, value in enumerate(values)]
    connection.request(produce_request(number, bytes(Batch(records, **fields))))
    if offset is not None:
        partition = int32(0) + int16(error) + int64(offset) + int64(-1)
        connection.response(response(number, array([string("topic") + array([partition])]) + int32(0)))


def examine(capture: Capture) -> list[tuple]:
    return findings(capture.write(scratch_dir() / "data.pcap"))


@pytest.mark.parametrize(
    ("name", "expected"),
    [
        ("log-truncated", [(LOST, 5, 5, False)]),
        ("reset-skips-records", [(RESET, 5, 45, True)]),
        ("retry-without-producer-id", [(DUPLICATES, 5, 3, True)]),
        ("poison-pills", [("poison-pill", 3, 3, False)]),
        ("refused-twice-then-written", []),
        ("streams-mirror-dead-letters", []),
    ],
)
def test_cases(name: str, expected: list[tuple]) -> None:
    assert findings(case(name)) == expected


@pytest.mark.parametrize(
    ("incident", "frames", "expected"),
    [
        ("acked-records-lost", "ip.addr == 10.20.0.31", [(LOST, 113, 309, True)]),
        ("acked-records-lost", "frame.number < 5000", []),
        ("offset-reset", "frame.number > 7000", [(RESET, 240, 903, True)]),
        ("offset-reset", "frame.number > 7700", []),
        ("duplicates-after-lost-responses", "frame.number > 6000", [(DUPLICATES, 67, 13, True)]),
        ("duplicates-after-frozen-follower", "ip.addr == 10.20.0.31", [(DUPLICATES, 93, 19, False)]),
    ],
)
def test_parts_of_incidents(incident: str, frames: str, expected: list[tuple]) -> None:
    part = scratch_dir() / "part.pcapng"
    options = ["--disable-protocol", "tcp", "-Y", frames, "-w", str(part)]
    Tshark().read(case(f"incidents/{incident}"), options)
    assert findings(part) == expected


@pytest.mark.parametrize(
    ("offset", "client", "expected"),
    [
        pytest.param(2, "10.0.0.1", [(LOST, 2, 3, True)], id="truncated"),
        pytest.param(5, "10.0.0.1", [], id="clean leader change"),
        pytest.param(0, "10.0.0.1", [], id="topic created again"),
        pytest.param(2, "10.0.0.7", [], id="mirror"),
    ],
)
def test_new_leader(offset: int, client: str, expected: list[tuple]) -> None:
    capture = Capture()
    old = connect(capture, 1)
    produce(old, "ab", 0)
    produce(old, "cde", 2)
    produce(connect(capture, 2, client), "f", offset)
    assert examine(capture) == expected


def test_writing_to_two_clusters_loses_nothing() -> None:
    capture = Capture()
    one, other = connect(capture, 1), connect(capture, 2)
    for i, value in enumerate("abcdefgh"):
        produce(one, value, 12 + i)
        produce(other, value, 10 + i)
    assert examine(capture) == []


def test_idempotent_retry_at_new_leader() -> None:
    capture = Capture()
    for connection in connect(capture, 1), connect(capture, 2):
        for i, value in enumerate("abc"):
            produce(connection, value, 5 + i, producer_id=1, producer_epoch=0, base_sequence=i)
    assert examine(capture) == []


@pytest.mark.parametrize(
    ("first", "error", "second", "expected"),
    [
        pytest.param(-1, TIMED_OUT, 3, [(DUPLICATES, 3, 2, False)], id="timed out"),
        pytest.param(None, 0, 3, [(DUPLICATES, 3, 2, False)], id="unanswered"),
        pytest.param(None, 0, 1, [], id="never stored"),
        pytest.param(-1, NOT_LEADER, 3, [], id="refused"),
        pytest.param(1, 0, 3, [], id="sent twice on purpose"),
    ],
)
def test_retry_in_new_batches(first: int | None, error: int, second: int, expected: list[tuple]) -> None:
    capture = Capture()
    old = connect(capture, 1)
    produce(old, "a", 0)
    produce(old, "bc", first, error)
    capture.time_ns += 2 * 10**9
    old.close()
    new = connect(capture, 1)
    for i, value in enumerate("bc"):
        produce(new, value, second + i, base_timestamp=TIME + 2000)
    assert examine(capture) == expected


def test_corrupt_batch_counts_once() -> None:
    capture = Capture()
    connection = connect(capture, 1)
    for crc in 1, 1, 2:
        produce(connection, "a", -1, error=2, crc=crc)
    assert examine(capture) == [("corrupt-batch", None, 2, False)]


def fetch(connection: Connection, batch: Batch | None, replica: int = -1, diverging_end: int | None = None) -> None:
    """Exchanges a Fetch v13, which identifies the topic by ID."""

    def topics(partition: bytes) -> bytes:
        return compact_array([TOPIC_ID + compact_array([int32(0) + partition]) + b"\0"])

    number = len(connection.capture.frames)
    wanted = topics(int32(1) + int64(batch.base_offset if batch else 5) + int32(0) + int64(0) + int32(1000) + b"\0")
    body = int32(replica) + int32(500) + int32(1) + int32(1000) + b"\0" + int32(0) + int32(-1) + wanted + b"\1\1\0"
    connection.request(request(FETCH, 13, number, body, "reader", b"\0"))
    tags = b"\0" if diverging_end is None else b"\1\0\x0d" + int32(0) + int64(diverging_end) + b"\0"
    found = topics(int16(0) + int64(99) * 2 + int64(0) + b"\0" + int32(-1) + compact(bytes(batch or b"")) + tags)
    connection.response(response(number, int32(0) + int16(0) + int32(0) + found + b"\0", b"\0"))


def name_topic(connection: Connection) -> None:
    topic = int16(0) + compact("topic") + TOPIC_ID + b"\0\1" + int32(0) + b"\0"
    number = len(connection.capture.frames)
    connection.request(request(METADATA, 12, number, bytes(4), "reader", b"\0"))
    connection.response(response(number, int32(0) + b"\1\0" + int32(1) + compact_array([topic]) + b"\0", b"\0"))


def batch_of(values: list[bytes], **fields) -> Batch:
    return Batch([Record(i, None, value) for i, value in enumerate(values)], **fields)


def only_finding(capture: Capture) -> dict:
    rows = table(capture.write(scratch_dir() / "data.pcap"), "findings,merge=no", check_stderr=False)
    (row,) = [row for row in rows if row["kind"] in KINDS]
    return row


@pytest.mark.parametrize(("follower", "end", "expected"), [(1, 2, [(LOST, 2, 3, True)]), (1, 5, []), (3, 2, [])])
def test_diverging_epoch(follower: int, end: int, expected: list[tuple]) -> None:
    capture = Capture()
    old = connect(capture, 1)
    name_topic(old)
    produce(old, "ab", 0)
    produce(old, "cde", 2)
    fetch(connect(capture, 2, f"10.0.1.{follower}"), None, follower, end)
    assert examine(capture) == expected


@pytest.mark.parametrize("first_lost", [10, 4000])
def test_loss_after_many_acknowledgments(first_lost: int) -> None:
    capture = Capture()
    old = connect(capture, 1)
    acks = []
    for offset in range(4200):
        produce(old, "a", offset)
        acks.append(len(capture.frames))
    produce(connect(capture, 2), "b", first_lost)
    row = only_finding(capture)
    assert pick(row, "offset", "count") == (first_lost, 4200 - first_lost) and row["cause"]
    assert row["frames"][-2:] == [acks[-1], len(capture.frames)]
    assert first_lost == 10 or row["frames"][0] == acks[first_lost]


def test_topic_named_during_the_incident() -> None:
    capture = Capture()
    old, new = connect(capture, 1), connect(capture, 2)
    fetch(old, batch_of([b"a", b"b"], base_offset=5))
    fetch(old, Batch(base_offset=7, crc=1))
    name_topic(new)
    fetch(old, Batch(base_offset=7, crc=1))
    fetch(new, Batch(base_offset=5, leader_epoch=1))
    assert examine(capture) == [(LOST, 5, 2, False), ("corrupt-batch", 7, 1, False)]


def test_unnamed_topic() -> None:
    capture = Capture()
    fetch(connect(capture, 1), Batch(crc=1))
    row = only_finding(capture)
    assert row["topic"] is None and f"partition 0 of topic ID {row['topic_id']} is" in row["title"]


def test_inferred_name_is_marked_until_confirmed() -> None:
    capture = Capture()
    produce(connect(capture, 1), "ab", 0)
    reader = connect(capture, 1)
    fetch(reader, batch_of([b"a", b"b"]))
    fetch(reader, Batch(base_offset=2, crc=1))
    row = only_finding(capture)
    assert row["topic"] == "topic" and row["topic_id"]
    assert row["observed"].endswith(" The topic name topic is inferred.")
    name_topic(reader)
    assert "inferred" not in text_of(only_finding(capture))


def test_reset_text() -> None:
    (row,) = table(case("staged/offset-reset"), "findings", check_stderr=False)
    assert row["title"] == "Group metering skipped 287 offsets in meters-0"
    assert row["observed"].endswith("was reset from 130 to 417. These offsets were already deleted.")


def test_records_are_read_after_many_plain_ones() -> None:
    capture = Capture()
    reader = connect(capture, 1)
    fetch(reader, batch_of([b"ping"] * 300))
    fetch(reader, Batch(base_offset=300, attributes=GZIP, payload=b"not gzip"))
    fetch(reader, batch_of([*FRAMED, b"text"], base_offset=301))
    assert examine(capture) == [("corrupt-batch", 300, 1, False), ("poison-pill", 304, 1, False)]


def test_poison_pill_before_the_first_framed_record() -> None:
    capture = Capture()
    reader = connect(capture, 1)
    fetch(reader, batch_of([b"text"], base_offset=40))
    assert examine(capture) == []
    fetch(reader, batch_of(FRAMED, base_offset=41))
    assert examine(capture) == [("poison-pill", 40, 1, False)]


@pytest.mark.parametrize(("first", "is_doubted"), [(b"\2a", False), (b"\x7f", True)])
def test_a_schema_file_that_nothing_fits_may_be_wrong(scratch: Path, first: bytes, is_doubted: bool) -> None:
    (scratch / "7.avsc").write_text('"string"')
    capture = Capture()
    fetch(connect(capture, 1), batch_of([b"\0\0\0\0\7" + body for body in (first, b"\x10short")]))
    (row,) = table(capture.write(scratch / "data.pcap"), "findings", ["-o", f"kafka.schema_path:{scratch}"])
    assert row["kind"] == "poison-pill"
    assert ("7.avsc" in row["observed"]) == ("kafka.schema_path" in row["remedy"]) == is_doubted


def test_another_topic_does_not_confirm_a_rule(scratch: Path) -> None:
    connection = connect(Capture(), 1)
    for number, (topic, value) in enumerate([("good", b"{}"), ("bad", b"xx{")]):
        connection.request(produce_request(number, bytes(batch_of([value])), topic=topic))
    rule = ["-o", 'uat:kafka_payload_rules:"*","value","json","",""']
    (row,) = table(connection.capture.write(scratch / "rule.pcap"), "findings", rule, check_stderr=False)
    assert row["topic"] == "bad" and "wrong schema or payload rule" in row["possible_causes"][0]


def test_an_isolated_error_is_counted() -> None:
    capture = Capture()
    writer = connect(capture, 1)
    for number, error in enumerate([NOT_LEADER, TIMED_OUT], 1):
        writer.request(produce_request(number, bytes(batch_of([b"x"]))))
        partition = int32(0) + int16(error) + int64(-1) + int64(-1)
        writer.response(response(number, array([string("topic") + array([partition])]) + int32(0)))
    result = run_table(capture.write(scratch_dir() / "data.pcap"), "findings", (), "text", check_stderr=False)
    assert result.text.startswith("No findings")
    assert "2 answered, 2 errors" in result.text and "error" not in result.stderr


def test_log_file() -> None:
    path = scratch_dir() / "00000000000000000000.log"
    healthy = bytes(batch_of(FRAMED))
    path.write_bytes(healthy)
    assert run_table(path, "findings", (), "text").text.startswith("No findings (examined: 1 log file chunk")
    path.write_bytes(healthy + bytes(batch_of([b"text"], base_offset=3)) + bytes(Batch(base_offset=4, crc=1)))
    assert findings(path) == [("corrupt-batch", 4, 1, False), ("poison-pill", 3, 1, False)]
    assert "network" not in text_of(table(path, "findings", check_stderr=False)[0])


def test_evictions_are_reported() -> None:
    path = scratch_dir() / "00000000000000000000.log"
    pills = bytes(batch_of([b"text"] * 256))[8:]
    path.write_bytes(bytes(batch_of(FRAMED)) + b"".join(int64(3 + 256 * i) + pills for i in range(257)))
    assert "256 items exceeded the detectors' limits" in run_table(path, "findings", check_stderr=False).stderr


def test_filter_selects_an_unnamed_topic() -> None:
    capture = Capture()
    reader = connect(capture, 1)
    for _ in range(2):
        fetch(reader, Batch(crc=1))
    assert (
        len(table(capture.write(scratch_dir() / "data.pcap"), "findings,tcp.dstport == 9092", check_stderr=False)) == 1
    )
