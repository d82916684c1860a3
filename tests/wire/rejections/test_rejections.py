# SPDX-License-Identifier: GPL-2.0-or-later
"""
Compares the marks on produced records with a real broker's answers.

KAFKA_BROKER_ANSWERS names a file from record.py to use instead of answers.tsv.
"""

import os
from dataclasses import replace
from pathlib import Path

import pytest

from tests.common.marks import PASSES
from tests.common.messages import array, int16, int32, int64, response, string
from tests.common.pcap_writer import Capture, Connection
from tests.common.record_capture import RecordCapture
from tests.common.records import Batch
from tests.common.tables import table_with_warnings, text_of
from tests.common.tshark import Expert, Tshark, experts, scratch_dir
from tests.wire.rejections.cases import CASES, Case, topic
from tests.wire.rejections.record import ANSWERS

INVALID = "kafka.invalid_batch"
PREFIX = "Kafka rejects these records: "
INVALID_RECORD, TOPIC_AUTHORIZATION_FAILED = 87, 29
LINES = Path(os.environ.get("KAFKA_BROKER_ANSWERS", ANSWERS)).read_text().splitlines()
ERRORS = {name: None if code == "None" else int(code) for name, code in (line.split("\t") for line in LINES)}
NUMBERS = {case.name: number for number, case in enumerate(CASES)}
ACCEPTED = [name for name in NUMBERS if ERRORS[name] == 0]
REJECTED = [name for name in NUMBERS if ERRORS[name] != 0]


def answer(case: Case, number: int, error: int) -> bytes:
    partition = int32(0) + int16(error) + int64(-1 if error else 100) + int64(-1)
    partition += (int64(0) if case.version >= 5 else b"") + (array([]) + string(None) if case.version >= 8 else b"")
    return response(number, array([string(topic(number)) + array([partition])]) + int32(0))


def write(path: Path, exchanges: list[tuple[Case, int | None]]) -> Path:
    capture = Capture()
    for number, (case, error) in enumerate(exchanges):
        connection = Connection(capture, client_port=20000 + number).open()
        connection.request(case.request(number))
        if error is not None:
            connection.response(answer(case, number, error))
    return capture.write(path)


@pytest.fixture(scope="module")
def capture() -> Path:
    return write(scratch_dir() / "rejections.pcap", [(case, ERRORS[case.name]) for case in CASES])


@pytest.fixture(scope="module", params=[[], ["-2"]], ids=["one pass", "two passes"])
def marks(request: pytest.FixtureRequest, tshark: Tshark, capture: Path) -> dict[str, list[Expert]]:
    """The expert infos of each case's request. Positions are relative to its records."""
    found = {}
    packets = tshark.pdml(capture, [*request.param, "-Y", "kafka.request_key", "-J", "kafka"])
    for case, packet in zip(CASES, packets, strict=True):
        del packet.protos[packet.protos.index(packet.named("kafka")[0]) + 1 :]  # the findings
        size = packet.protos[-1].first("kafka.records_size")
        found[case.name] = [replace(each, pos=each.pos - size.pos - size.size) for each in experts(packet)]
    return found


def rules(found: list[Expert]) -> list[str]:
    return [expert.message.removeprefix(PREFIX) for expert in found if expert.name == INVALID]


def test_rejected_records_are_marked(marks: dict[str, list[Expert]]) -> None:
    """Corrupt data has errors of its own."""
    unmarked = [name for name in REJECTED if not any(e.name == INVALID or e.severity == "error" for e in marks[name])]
    assert len(REJECTED) > 100 and unmarked == []


def test_accepted_records_are_not_called_rejected(marks: dict[str, list[Expert]]) -> None:
    assert len(ACCEPTED) > 50 and [name for name in ACCEPTED if rules(marks[name])] == []


def test_defects_that_a_broker_overlooks_are_marked(marks: dict[str, list[Expert]]) -> None:
    for name, expected in {
        "batch and 60 bytes of another": "kafka.ei_kafka_bad_message_set_length",
        "gzip: record length too low": "kafka.bad_record_length",
        "lz4: bad content checksum": "kafka.ei_kafka_bad_decompression_length",
        "plain: offset deltas all 0": "kafka.record_offset_delta.bad",
        "transactional without producer ID": "kafka.batch_producer.bad",
    }.items():
        assert name in ACCEPTED and expected in {expert.name for expert in marks[name]}


BATCH_SIZE = len(bytes(CASES[NUMBERS["plain: valid"]].records))
# For each rule: a case, the position of the marked bytes in its records, and their size (None: up to the end).
RULES = {
    "each partition needs a batch": ("empty set", -4, 4),
    "Produce v3 and later need magic 2": ("magic 1 in v8", 0, None),
    "a partition takes only one batch per request": ("two batches in v3", BATCH_SIZE + 8, 4),
    "a transactional batch needs a transactional ID in the request": (
        "plain: transactional without transactional ID",
        21,
        2,
    ),
    "the base offset must be 0": ("plain: base offset 5", 0, 8),
    "the record count must be at least 1": ("plain: no records", 57, 4),
    "the last offset delta must be the record count minus 1": ("plain: last offset delta too high", 23, 4),
    "only brokers may write control batches": ("commit marker", 21, 2),
    "a batch with a producer ID needs a sequence number": ("plain: producer ID without sequence", 53, 4),
    "the producer epoch must not be below -1": ("plain: producer epoch -2", 51, 2),
    "the timestamp type must be CreateTime": ("plain: LogAppendTime without a time", 21, 2),
    "the codec must be none, gzip, snappy, lz4 or zstd": ("codec 5", 21, 2),
    "zstd needs Produce v7 or later": ("zstd in v6", 21, 2),
    "lz4 blocks must be independent, not linked": ("lz4: linked blocks", 61, None),
    "an lz4 frame must not have a dictionary ID": ("lz4: dictionary ID", 61, None),
    "the zstd window must not exceed 128 MiB": ("zstd: window of 256 MiB", 61, None),
    "the lz4 header checksum must not cover the magic number": ("lz4: old header checksum", 61, None),
    "the records must be in a single lz4 frame": ("lz4: two streams", 61, None),
    "the record count must match the records": ("gzip: count too low", 57, 4),
    "no bytes may follow the last record": ("plain: byte after the records", BATCH_SIZE, 1),
    "the offset deltas of a compressed batch must be 0, 1, 2 and so on": ("gzip: offset delta -1", 61, None),
}


def test_rules_and_their_bytes(marks: dict[str, list[Expert]]) -> None:
    assert {rule for found in marks.values() for rule in rules(found)} == set(RULES)
    for rule, (name, position, size) in RULES.items():
        end = len(bytes(CASES[NUMBERS[name]].records))
        found = [(expert.message, expert.pos, expert.size) for expert in marks[name] if expert.name == INVALID]
        assert found == [(PREFIX + rule, position, size or end - position)]


def test_filter_without_a_visible_tree(tshark: Tshark, capture: Path, marks: dict[str, list[Expert]]) -> None:
    frames = [int(line.split()[0]) for line in tshark.read(capture, ["-Y", INVALID]).text.splitlines()]
    assert frames == [found[0].frame for found in marks.values() if rules(found)]


def test_table_and_findings_name_the_defect(capture: Path, marks: dict[str, list[Expert]]) -> None:
    batches = table_with_warnings(capture, "batches")[0]
    findings = table_with_warnings(capture, "findings,merge=no")[0]
    for name in REJECTED:
        if ERRORS[name] is None:
            continue
        subject = topic(NUMBERS[name])
        rows = [row for row in batches if row["topic"] == subject and row["defect"]]
        defects = [row["defect"] for row in rows] or rules(marks[name])
        assert {row["defect"] for row in rows if row["problem"] != "corrupt"} <= set(rules(marks[name])), name
        found = [row for row in findings if row["topic"] == subject]
        assert found, name
        for finding in found:
            assert any(defect in text_of(finding) for defect in defects), name
            assert "compacted topic" not in finding["remedy"], name


@PASSES
def test_only_a_matching_error_is_explained(scratch: Path, passes: tuple[str, ...]) -> None:
    invalid = Case("", Batch(base_offset=5))
    exchanges = [
        (invalid, INVALID_RECORD),
        (Case("", Batch(count=2, last_offset_delta=1)), INVALID_RECORD),
        (invalid, TOPIC_AUTHORIZATION_FAILED),
        (Case("", Batch()), INVALID_RECORD),
    ]
    rows = table_with_warnings(write(scratch / "errors.pcap", exchanges), "findings,merge=no", passes)[0]
    found = {row["topic"]: row["cause"] for row in rows if row["kind"] in ("persistent-error", "protocol-violation")}
    assert [row["topic"] for row in rows if row["kind"] == "protocol-violation"] == [topic(0)]
    assert found[topic(0)] == "The records are invalid: the base offset must be 0."
    assert found[topic(1)] == "The records are corrupt: the record count does not match the records."
    assert "The records are" not in found[topic(2)] + found[topic(3)]


def test_fetched_and_stored_records_have_no_such_rules(tshark: Tshark, scratch: Path) -> None:
    sets = [None if case.records is None else bytes(case.records) for case in CASES]
    fetches = RecordCapture()
    for records in sets:
        fetches.fetch(12, records)
    log = scratch / f"{0:020}.log"
    log.write_bytes(b"".join(filter(None, sets)))
    for path in (fetches.capture.write(scratch / "fetches.pcap"), log):
        assert tshark.read(path, ["-Y", INVALID]).text == ""
        rows = table_with_warnings(path, "batches")[0]
        assert len(rows) > 200 and [row for row in rows if row["defect"] and row["problem"] != "corrupt"] == []
