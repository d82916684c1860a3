# SPDX-License-Identifier: GPL-2.0-or-later
"""The parts of a finding, and their layout in text output."""

import re
from pathlib import Path

from tests.common.cases import case
from tests.common.tables import run_table, table
from tests.common.traffic import Client, Topic, Traffic
from tests.common.tshark import REPO, Tshark
from tools import advice

LOST_RECORDS = REPO / "captures/findings/lost-records.pcap.gz"


def text(path: Path, options: str = "") -> str:
    return run_table(path, f"findings{options}", [], "text", check_stderr=False).text.partition("\nMeasured in")[0]


def test_layout() -> None:
    assert text(LOST_RECORDS) == (
        "error: 309 acknowledged records of positions-0 were lost [acked-records-lost]\n"
        "  Observed  Broker 3 acknowledged offsets 113 to 421 with acks=1. Broker 1 then continued as the\n"
        "            leader at offset 113.\n"
        "  Cause     The leader changed before the followers had copied these records.\n"
        "  Fix       Send them again. Use acks=all with min.insync.replicas=2.\n"
        "  When      2026-12-25 00:55:48 to 00:56:04 UTC (5 s into the capture)\n"
        "  Frames    frame.number in {61, 64, 67, 70, 73, 76, 247, 264}\n"
    )


def test_the_tree_has_the_same_parts(tshark: Tshark) -> None:
    path = case("incidents/broker-killed")
    (row,) = table(path, "findings", check_stderr=False)
    expected = {name: [row[name]] for name in ("title", "observed", "remedy")}
    expected |= {"cause": [], "possible_cause": row["possible_causes"]}
    fields = [f"kafka.finding.{name}" for name in expected]
    shown = tshark.fields(path, fields, ["-2", "-Y", f"frame.number == {row['frames'][0]}"])[0]
    assert [shown[field] for field in fields] == list(expected.values())


def test_five_findings_are_shown_in_full(scratch: Path) -> None:
    traffic = Traffic()
    for error in (10, 17, 18, 21, 29, 32, 43):
        Client(traffic, topic=Topic(f"topic-{error}")).produce(traffic.batch(), error=error)
    path = traffic.write(scratch / "errors.pcap")
    for options, full in [("", 5), (",full=7", 7), (",full=0", 0)]:
        output = text(path, options)
        assert (len(re.findall("^error: ", output, re.M)), output.count("  Fix  ")) == (7, full)


def test_the_docs_have_the_current_remedies() -> None:
    assert advice.PAGE.read_text(encoding="utf-8") == advice.render_page(), "run: python3 -m tools.advice"


def test_all_advice_is_used() -> None:
    """The first section of a kind, and those of errors, are found without naming them."""
    code = "".join(path.read_text(encoding="utf-8") for path in (REPO / "plugin/analyzer/findings").rglob("*.c"))
    used = set(re.findall(r"KAFKA_ADVICE_\w+", code))
    assert [
        each.name for each in advice.read() if "." in each.name and not each.errors and each.constant not in used
    ] == []


def test_similar_harm_has_a_total() -> None:
    path = case("drills/retention-overtakes-consumer")
    (row,) = table(path, "findings", check_stderr=False)
    total = sum(each["count"] for each in table(path, "findings,merge=no", check_stderr=False))
    assert row["title"].endswith(f"(and 2 similar, {total} in total)") and total > row["count"]


def test_a_broker_that_never_returns_stays_ongoing() -> None:
    rows = table(case("drills/broker-killed-below-min-isr"), "findings,interval=5", check_stderr=False)
    assert [row["status"] for row in rows if row["kind"] == "broker-down"] == ["new", "ongoing"]


def test_an_incident_is_announced_once_although_its_worst_subject_changes(scratch: Path) -> None:
    traffic = Traffic()
    first, second = (Client(traffic, topic=Topic(name)) for name in ("first", "second"))
    for client in [first] * 4 + [second] * 12:
        client.produce(traffic.batch(), error=29)
        traffic.wait(1000)
    rows = table(traffic.write(scratch / "errors.pcap"), "findings,interval=2", check_stderr=False)
    assert [(row["status"], row["topic"]) for row in rows] == [("new", "first"), ("ongoing", "second")]
