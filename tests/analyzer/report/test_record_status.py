# SPDX-License-Identifier: GPL-2.0-or-later
"""Record statuses, the totals derived from them, and the warnings about records that could not be read."""

import shutil
from collections import Counter
from pathlib import Path

import pytest

from tests.common.cases import CASES, case
from tests.common.fetch import fetch_request, fetch_response
from tests.common.manifest import capture
from tests.common.messages import framed, produce_request, produce_response
from tests.common.pcap_writer import Capture, Connection
from tests.common.records import Batch, LegacyRecord, legacy_wrapper, sample_batch, sample_records
from tests.common.tables import pick, run_table, table, table_with_warnings
from tests.common.tshark import REPO, Tshark

LOG = "00000000000000000000.log"
PAYMENTS = CASES / "transactions-in-files" / "payments-0" / LOG
PASSES = pytest.mark.parametrize("passes", [[], ["-2"]], ids=["one-pass", "two-passes"])


def statuses(path: Path, spec: str = "records", options: tuple = ("-2",)) -> Counter:
    return Counter(row["status"] for row in table(path, spec, options))


@pytest.mark.parametrize(
    ("name", "expected", "info"),
    [
        ("five-records-fetched-at-3", {"before_fetch_offset": 3, "delivered": 2}, "3 before fetch offset"),
        ("aborted-read-committed", {"aborted": 2, "delivered": 1}, "2 aborted"),
        ("refused-twice-then-written", {"failed": 4, "acknowledged": 2}, "2 records, failed"),
        ("share-group-one-record-again", {"delivered": 14, "not_acquired": 36}, "acquired offset 3, delivery 5"),
    ],
)
def test_status(tshark: Tshark, name: str, expected: dict, info: str) -> None:
    assert statuses(case(name)) == expected
    for status, count in expected.items():
        assert statuses(case(name), f"records,status={status}") == {status: count}
    assert any(info in line for _, _, line in tshark.columns(case(name), ["-2"]))


def test_produced_status_needs_two_passes() -> None:
    path = case("refused-twice-then-written")
    assert statuses(path, options=()) == {None: 6}
    result = run_table(path, "records,status=failed", check_status=False, check_stderr=False)
    assert result.returncode != 0 and "-2" in result.stderr
    assert "skipped 6 produced records" in table_with_warnings(path, "records,offsets=0-")[1][0]


def test_response_without_request_is_inferred() -> None:
    rows = table(case("no-request"), "records")
    assert {pick(row, "status", "status_inferred") for row in rows} == {("delivered", True)}
    assert sum(row["records"] for row in table(case("no-request"), "topics")) == len(rows)
    assert sum(row["assumed"] for row in table(case("no-request"), "topics")) == len(rows)


@PASSES
@pytest.mark.parametrize(("is_answered", "expected"), [(True, (3, 3, 0)), (False, (3, 0, 3))])
def test_retry_that_overtakes_the_first_attempt(
    scratch: Path, passes: list, is_answered: bool, expected: tuple
) -> None:
    batch = bytes(Batch(sample_records(3), producer_id=7, producer_epoch=0, base_sequence=0))
    made = Capture()
    first, second = Connection(made).open(), Connection(made, client_port=50001).open()
    first.request(produce_request(1, batch))
    second.request(produce_request(2, batch))
    second.response(produce_response(2))
    if is_answered:
        first.response(produce_response(1))
    (row,) = table(made.write(scratch / "retry.pcap"), "topics", passes)
    assert pick(row, "records", "duplicate", "unacknowledged") == expected


def fetched(path: Path, response: bytes) -> Path:
    connection = Connection(Capture()).open()
    connection.request(fetch_request(1, 0, -1, [("orders", [0])]))
    connection.response(response)
    return connection.capture.write(path)


def test_partial_last_batch_is_not_counted(tshark: Tshark, scratch: Path) -> None:
    records = sample_batch(0, 3) + sample_batch(3, 5)[:80]
    path = fetched(scratch / "partial.pcap", fetch_response(1, 0, [("orders", [(0, 8, records)])]))
    assert "(3 records 0–2," in tshark.columns(path)[-1][2]
    assert pick(table(path, "topics")[0], "records", "fetch_lag") == (3, 5)


def test_malformed_message_is_reported(scratch: Path) -> None:
    response = fetch_response(1, 0, [("orders", [(0, 3, sample_batch(0, 3)), (1, 3, sample_batch(0, 3))])])
    rows, warnings = table_with_warnings(fetched(scratch / "short.pcap", framed(response[4:-10])), "records")
    assert not rows
    assert "1 malformed message" in warnings[0]


@PASSES
@pytest.mark.parametrize(
    ("name", "expected"),
    [
        ("log-truncated", {"records": 13, "refetched": 0}),
        ("two-groups-one-client-id", {"records": 20, "refetched": None}),
        ("share-group-one-record-again", {"records": 14, "refetched": 4}),
        ("reset-skips-records", {"skipped": 45}),
    ],
)
def test_consumer_totals(name: str, expected: dict, passes: list) -> None:
    (row,) = [row for row in table(case(name), "topics", passes) if row["api"].endswith("Fetch")]
    assert {column: row[column] for column in expected} == expected


def test_lag_is_that_of_the_group() -> None:
    """Both groups are about 3,700 records behind, but their clients have prefetched all that they were offered."""
    rows = table(
        case("incidents/lag-growing"), "topics", ["-o", 'uat:kafka_topic_ids:"HOA3CqOKTVS90NQfIpQEJQ","catalog"']
    )
    consumers = [row for row in rows if row["topic"] == "catalog" and row["api"] == "Fetch"]
    assert [pick(row, "group", "fetch_lag") for row in consumers] == [(["search"], 0), (["pricing"], 0)]
    assert [pick(row, "lag", "end_lag") for row in consumers] == [(3797, 3914), (3747, 4105)]


@pytest.mark.parametrize("name", ["topics", "producers", "consumers"])
def test_one_pass_gives_the_same_totals_as_two(name: str) -> None:
    assert table(case("incidents/lag-growing"), name) == table(case("incidents/lag-growing"), name, ["-2"])


@pytest.mark.parametrize("name", ["records", "topics"])
@pytest.mark.sweep
def test_followers(name: str) -> None:
    def clients(spec: str) -> set:
        return {row["client_id"] for row in table(case("incidents/healthy-background"), spec)}

    assert "billing-1" in clients(name)
    assert "broker-2-fetcher-0" in clients(f"{name},followers=yes") - clients(name)


def test_topic_known_only_by_id() -> None:
    rows, warnings = table_with_warnings(case("topic-only-by-id"), "records,topic=orders")
    assert rows == [] and "1 batch of topics known only by ID" in warnings[0]
    assert len(table(case("topic-only-by-id"), "records,topic=AQIDBAUGBwgJCgsMDQ4PEA")) == 2


def test_topic_named_later() -> None:
    sample = capture("java-4.4-slow-responses")
    rows, warnings = table_with_warnings(sample.path, "records,topic=alone", sample.options)
    assert len(rows) == 10 and "use -2" in warnings[0]
    assert len(table(sample.path, "records,topic=alone", ["-2", *sample.options])) == 11


@pytest.mark.parametrize(
    ("name", "problem", "preference"),
    [
        ("batch-of-70-mib", "oversized", "max_decompressed_batch:200000000"),
        ("bad-crc", "corrupt", "verify_checksums:FALSE"),
    ],
)
def test_unreadable_batch(tshark: Tshark, scratch: Path, name: str, problem: str, preference: str) -> None:
    rows, warnings = table_with_warnings(case(name), "records")
    assert rows == [] and f"1 {problem} batch" in warnings[0] and preference.split(":")[0] in warnings[0]
    (batch,) = table(case(name), "batches", check_stderr=False)
    assert batch["problem"] == problem
    export = tshark.read(case(name), ["-q", "--export-objects", f"kafka,{scratch}"], check_stderr=False)
    assert f"1 {problem} batch" in export.stderr
    text = run_table(case(name), "records", ["-o", f"kafka.{preference}"], "text").text
    assert len(text.splitlines()) == 1 + batch["records"]


def test_batches_without_decompression() -> None:
    assert pick(table(case("batch-of-70-mib"), "batches,decompress=no")[0], "valid", "problem") == (True, None)


def test_unreadable_bytes_in_a_log_are_listed() -> None:
    rows, warnings = table_with_warnings(next((CASES / "broken-batch").rglob("*.log")), "batches")
    assert [row["problem"] for row in rows] == [None, "corrupt", None]
    assert "1 corrupt batch" in warnings[0]


def test_exported_names_keep_offset_and_status(tshark: Tshark, scratch: Path) -> None:
    for name in "hostile-names", "aborted-read-committed":
        tshark.read(case(name), ["-q", "--export-objects", f"kafka,{scratch}"])
    names = [path.name for path in scratch.iterdir()]
    assert "orders-0-0-aborted" in names
    assert max(names, key=len).split("-")[-1].startswith("100000")


def test_aborted_records_in_a_log(scratch: Path) -> None:
    without_index = Path(shutil.copy(PAYMENTS, scratch))
    assert statuses(PAYMENTS, options=()) == statuses(without_index) == {"stored": 3, "aborted": 3}
    assert statuses(PAYMENTS, "records,status=stored") == {"stored": 3}
    assert pick(table(PAYMENTS, "topics")[0], "topic", "records", "aborted") == ("payments", 3, 3)


@pytest.mark.parametrize(
    "output",
    [
        "-z kafka,topics",
        "-z kafka,records,status=aborted",
        "-z kafka,records,frame.number==3",
        "--export-objects kafka,{}",
    ],
)
def test_aborts_in_a_log_need_the_index_or_two_passes(tshark: Tshark, scratch: Path, output: str) -> None:
    options = ["-q", *output.format(scratch).split(maxsplit=1)]
    result = tshark.read(Path(shutil.copy(PAYMENTS, scratch)), options, check_stderr=False)
    assert "1 aborted transaction were treated as stored; use -2" in result.stderr


def test_transactions_in_a_log() -> None:
    rows = [pick(row, "outcome", "records", "first_offset", "marker_offset") for row in table(PAYMENTS, "transactions")]
    assert rows == [("COMMIT", 2, 0, 2), ("ABORT", 3, 3, 6), ("COMMIT", 1, 7, 8)]
    last = table(CASES / "transactions-in-files" / "ledger-0" / LOG, "transactions")[-1]
    assert pick(last, "outcome", "producer_id", "first_offset") == ("OPEN", 3, 2)


@PASSES
def test_timeout_starts_no_second_transaction(passes: list) -> None:
    (row,) = table(case("timed-out-transaction-twice"), "transactions", passes)
    assert pick(row, "outcome", "records", "failed") == ("ABORT", 2, 3)
    assert [row["outcome"] for row in table(case("commit-after-timeout"), "transactions", passes)] == ["ABORT"]


@pytest.mark.parametrize(
    "name",
    [
        "incidents/duplicates-after-lost-responses",
        "incidents/duplicates-after-frozen-follower",
        "hard-loss2pct",
        "hard-reorder",
    ],
)
@pytest.mark.sweep
def test_tables_agree_with_the_tree(tshark: Tshark, name: str) -> None:
    path, options = (case(name), ["-2"]) if "/" in name else (capture(name).path, ["-2", *capture(name).options])
    assert_agreement(tshark, path, options)


def assert_agreement(tshark: Tshark, path: Path, options: list) -> None:
    packets = tshark.fields(path, ["kafka.record_status"], options)
    tree = [(frame, status) for frame, row in enumerate(packets, 1) for status in row["kafka.record_status"]]
    records = table(path, "records,followers=yes", options, check_stderr=False)
    assert tree and [pick(row, "frame", "status") for row in records] == tree
    columns = "records aborted before_fetch_offset not_acquired duplicate failed unacknowledged".split()
    topics = table(path, "topics,followers=yes", options, check_stderr=False)
    assert sum(row[column] or 0 for row in topics for column in columns) == len(tree)


@pytest.mark.sweep
def test_tables_agree_with_the_tree_on_the_conformance_corpus(tshark: Tshark) -> None:
    corpus = (REPO / "tests" / "wire" / "conformance").rglob("*.pcap*")
    paths = [path for path in corpus if path.name.startswith(("00-", "01-", "78-"))]
    assert len(paths) >= 3
    for path in paths:
        assert_agreement(tshark, path, ["-2"])


@pytest.mark.parametrize("option", ["from=2000-01-01", "to=2100-01-01", "partition=0"])
def test_selection_counts_records_without_the_value(scratch: Path, option: str) -> None:
    (scratch / LOG).write_bytes(bytes(LegacyRecord(magic=0)))
    rows, (warning,) = table_with_warnings(scratch / LOG, f"records,{option}")
    assert rows == [] and "skipped 1 record without a" in warning


@PASSES
def test_export_of_produced_records(tshark: Tshark, scratch: Path, passes: list) -> None:
    result = tshark.read(case("refused-twice-then-written"), [*passes, "-q", "--export-objects", f"kafka,{scratch}"])
    assert ("note: the status of 6 produced records is unknown; use -2" in result.stderr) == (not passes)
    assert len(list(scratch.glob("*-failed"))) == (4 if passes else 0)


@pytest.mark.parametrize("entry", [Batch(), LegacyRecord(), legacy_wrapper([LegacyRecord()])])
def test_bad_checksum_has_no_status(tshark: Tshark, scratch: Path, entry: Batch | LegacyRecord) -> None:
    good = bytes(entry)
    crc = 17 if isinstance(entry, Batch) else 12
    records = good[:crc] + bytes(4) + good[crc + 4 :] + sample_batch(10, 1)
    path = fetched(scratch / "crc.pcap", fetch_response(1, 0, [("orders", [(0, 11, records)])]))
    assert_agreement(tshark, path, [])


def test_wrong_count_in_an_uncompressed_batch(scratch: Path) -> None:
    batch = bytes(Batch(sample_records(2), count=1000))
    path = fetched(scratch / "count.pcap", fetch_response(1, 0, [("orders", [(0, 1000, batch)])]))
    (row,), (warning,) = table_with_warnings(path, "topics,decompress=yes")
    assert pick(row, "records", "corrupt_batches") == (2, 1) and "1 corrupt batch" in warning


@PASSES
@pytest.mark.parametrize(("errors", "expected"), [([7, 46, 46], (3, 3, 3)), ([0, 46], (3, 3, 0)), ([46], (0, 3, 0))])
def test_duplicate_sequence_number(scratch: Path, passes: list, errors: list, expected: tuple) -> None:
    batch = bytes(Batch(sample_records(3), producer_id=7, producer_epoch=0, base_sequence=0))
    connection = Connection(Capture()).open()
    for i, error in enumerate(errors):
        connection.request(produce_request(i, batch))
        connection.response(produce_response(i, error=error))
    (row,) = table(connection.capture.write(scratch / "retry.pcap"), "topics", passes)
    assert pick(row, "records", "duplicate", "failed") == expected
