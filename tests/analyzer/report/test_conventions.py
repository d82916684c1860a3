# SPDX-License-Identifier: GPL-2.0-or-later
"""Options, times and topic IDs are the same in all tables."""

import re
from pathlib import Path

import pytest

from tests.common.cases import case
from tests.common.manifest import capture
from tests.common.messages import PRODUCE
from tests.common.tables import parse_rows, pick, run_table, table
from tests.common.traffic import Client, Topic, Traffic

ERRORS = capture("java-4.4-errors").path
TRANSACTIONS = capture("java-4.4-transactions").path
NOTE = "note: to name the topics shown by ID, copy their names from kafka-topics.sh --describe"
RECORD_TOO_LARGE = 10


@pytest.mark.parametrize(
    ("name", "path", "topic", "column"),
    [
        ("errors", ERRORS, "err-small", "topic"),
        ("batches", TRANSACTIONS, "tx-a-out", "topic"),
        ("partitions", TRANSACTIONS, "tx-a-out", "topic"),
        ("schemas", TRANSACTIONS, "tx-a-out", "topic"),
        ("transactions", TRANSACTIONS, "tx-a-out", "partitions"),
    ],
)
def test_topic_selects_rows(name: str, path: Path, topic: str, column: str) -> None:
    rows = table(path, name, ["-2"])
    expected = [row for row in rows if topic in str(row[column])]
    assert table(path, f"{name},topic={topic}", ["-2"]) == expected and 0 < len(expected) < len(rows)


def test_topic_applies_before_the_limit() -> None:
    expected = [row for row in table(TRANSACTIONS, "slow,limit=1000") if "tx-a-out" in row["topics"]][:2]
    assert table(TRANSACTIONS, "slow,limit=2,topic=tx-a-out") == expected != table(TRANSACTIONS, "slow,limit=2")


@pytest.mark.parametrize("name", ["groups", "errors"])
def test_group_selects_rows(name: str) -> None:
    path = case("measured/range-assignor")
    expected = [row for row in table(path, name) if row["group"] == "assay-results"]
    assert table(path, f"{name},group=assay-results") == expected != []
    assert table(path, f"{name},group=assay") == []


@pytest.mark.parametrize(
    ("option", "is_listed"),
    [("topic=lab-blood", True), ("topic=access-log", False), ("group=assay-results", True), ("group=other", False)],
)
def test_finding_about_a_group_belongs_to_its_topics(option: str, is_listed: bool) -> None:
    path = case("measured/range-assignor")
    result = run_table(path, f"findings,{option}", check_stderr=False)
    assert [row["kind"] for row in parse_rows(result)] == ["lag-growing"] * is_listed
    assert ("kafka,findings: note: the filter hides 1 finding" in result.stderr) != is_listed
    events = table(path, f"timeline,{option}", check_stderr=False)
    assert [pick(row, "event", "group") for row in events[:2]] == is_listed * [
        ("rebalance", "assay-results"),
        ("finding-started", "assay-results"),
    ]


@pytest.mark.parametrize("name", ["findings", "timeline"])
@pytest.mark.parametrize("option", ["topic=lab-blood", "group=assay-results"])
def test_misspelled_name_is_reported(name: str, option: str) -> None:
    path = case("measured/range-assignor")
    assert "check its name" not in run_table(path, f"{name},{option}", check_stderr=False).stderr
    assert f"this {option[:5]} was seen" in run_table(path, f"{name},{option}x", check_stderr=False).stderr


def test_change_belongs_to_its_topics() -> None:
    def frames(option: str) -> set[int]:
        rows = table(capture("java-4.4-admin").path, f"timeline,{option}", check_stderr=False)
        return {row["frame"] for row in rows}

    both, config, first, cluster, offsets, second = changes = 18, 50, 54, 134, 88, 148
    assert frames("topic=adm-a").intersection(changes) == {both, config, first, cluster, offsets}
    assert frames("topic=adm-b").intersection(changes) == {both, cluster, second}
    assert offsets in frames("group=g-jp-none")


def test_outage_concerns_every_topic_and_group() -> None:
    path = case("incidents/broker-killed")
    for option in "topic=other", "group=other":
        assert (
            table(path, f"findings,{option}", check_stderr=False)[0] == table(path, "findings", check_stderr=False)[0]
        )
        events = {row["event"] for row in table(path, f"timeline,{option}", check_stderr=False)}
        assert "broker-lost" in events and "leader-changed" not in events


def test_finding_about_a_topic_belongs_to_its_groups(scratch: Path) -> None:
    traffic = Traffic()
    writer = Client(traffic, "writer")
    readers = [Client(traffic, name, group=name, topic=Topic(name)) for name in ("orders", "other")]
    for offset in range(10):
        writer.produce(traffic.batch(), offset, error=RECORD_TOO_LARGE)
        for reader in readers:
            reader.fetch(offset, traffic.batch(1, offset), offset + 1)
            reader.commit(offset + 1)
        traffic.wait(1000)
    path = traffic.write(scratch / "rejected.pcap")
    found = {name: len(table(path, f"findings,group={name}", check_stderr=False)) for name in ("orders", "other")}
    assert found == {"orders": 1, "other": 0}


@pytest.mark.parametrize("name", ["summary", "timeline"])
def test_fail(name: str) -> None:
    path = case("drills/poll-timeout")
    results = [
        run_table(path, f"{name},fail={level}", check_status=False, check_stderr=False)
        for level in ("error", "warning")
    ]
    assert [result.returncode for result in results] == [0, 20]


def test_interval_has_units() -> None:
    path = case("measured/range-assignor")
    rows = {text: table(path, f"findings,interval={text}", check_stderr=False) for text in ("10", "10s", "60", "1m")}
    assert rows["10"] == rows["10s"] != rows["60"] == rows["1m"]
    assert "grew to 285" in run_table(path, "timeline,interval=10s", [], "text").text
    for text in "0", "10ms", "-1", "25h", "s":
        result = run_table(path, f"findings,interval={text}", check_status=False, check_stderr=False)
        assert result.returncode == 1 and "expected a duration such as 10s" in result.stderr


def test_time_in_text_can_be_pasted_into_an_option() -> None:
    time, *_ = re.findall(r"\d{4}-\d\d-\d\d \d\d:\d\d:\d\d\.\d{3} UTC", run_table(ERRORS, "errors", [], "text").text)
    milliseconds = int(table(ERRORS, "errors")[0]["time"] * 1000)
    rows = table(ERRORS, "records")
    expected = [row for row in rows if row["ts"] <= milliseconds]
    assert table(ERRORS, f"records,to={time}") == expected and 0 < len(expected) < len(rows)


@pytest.mark.parametrize("name", ["summary", "topics", "producers", "errors", "slow", "records", "batches", "findings"])
def test_topic_id_is_marked_in_text(scratch: Path, name: str) -> None:
    client = Client(Traffic(), by_id=[PRODUCE])
    for offset in range(10):
        client.produce(client.traffic.batch(), offset, error=RECORD_TOO_LARGE)
        client.traffic.wait(1000)
    path, topic_id = client.traffic.write(scratch / "id.pcap"), client.topic.id_text
    result = run_table(path, name, [], "text", check_stderr=False)
    marks = re.findall(rf"(\S*)\s+{topic_id[:8]}", result.text)
    assert set(marks) == {"topicId:" if name == "batches" else "ID"} and result.stderr.count(NOTE) == 1
    named = run_table(path, name, ["-o", f'uat:kafka_topic_ids:"{topic_id}","orders"'], "text", check_stderr=False)
    assert topic_id[:8] not in named.text and NOTE not in named.stderr


@pytest.mark.parametrize(("name", "column"), [("topics", "bytes"), ("clients", "bytes"), ("consumers", "end_lag")])
def test_main_columns_stay_in_wide_tables(name: str, column: str) -> None:
    for each in "incidents/offset-reset", "partial/commits-in-transactions":
        assert column in run_table(case(each), name, [], "text", check_stderr=False).text.splitlines()[0].split()
