# SPDX-License-Identifier: GPL-2.0-or-later
"""
Real clients on real clusters: everyday incidents, and healthy traffic that resembles them.

What happened is known from the logs of the applications and brokers. tests/cases/recorded.tsv has a row for each
finding that a capture must give, or one with the kind "-" if it is healthy.

listed    "all": the rows are all findings, in order. "unmerged": likewise, with merge=no.
          "alarms": the first row is the incident, and the rest are all other kinds of errors and warnings.
expected  "text" is in the finding's text, "cause" in its text or effects, and "effect" among the kinds of its effects.
          Any other name is a column of the table, and "|" separates its accepted values.
"""

import csv
import subprocess
from pathlib import Path

import pytest

from tests.analyzer.findings.slices import slices
from tests.common.cases import CASES, case
from tests.common.tables import measured, run_table, table, text_of
from tests.common.tshark import Tshark

ROWS = list(csv.DictReader((CASES / "recorded.tsv").read_text(encoding="utf-8").splitlines(), delimiter="\t"))
LISTED = {row["capture"]: row["listed"] for row in ROWS}
# A healthy capture may have a note.
HEALTHY = [row["capture"] for row in ROWS if row["kind"] == "-" or "/healthy-" in row["capture"]]
# The default run has one capture for each kind of finding, and a healthy one.
QUICK = {row["kind"]: row["capture"] for row in ROWS}.values()


def findings(path: Path, options: str = "") -> list[dict]:
    return table(path, f"findings{options}", check_stderr=False)


def alarms(rows: list[dict]) -> set[str]:
    return {row["kind"] for row in rows if row["severity"] != "note"}


def has(row: dict, name: str, value: str) -> bool:
    if name in ("text", "cause"):
        return value in " ".join([text_of(row), *(row["effects"] if name == "cause" else [])])
    if name == "effect":
        return value in row["effect_kinds"]
    return str(row["topic"] or row["topic_id"] if name == "topic" else row[name]) in value.split("|")


def test_every_capture_is_listed() -> None:
    paths = [path for folder in ("drills", "incidents", "names", "staged") for path in CASES.glob(f"{folder}/*.pcap*")]
    assert {f"{path.parent.name}/{path.name.split('.')[0]}" for path in paths} == set(LISTED)


@pytest.mark.parametrize(
    "name", [pytest.param(name, marks=() if name in QUICK else pytest.mark.slow) for name in LISTED]
)
def test_findings(name: str) -> None:
    truths = [row for row in ROWS if row["capture"] == name and row["kind"] != "-"]
    kinds = [truth["kind"] for truth in truths]
    rows = findings(case(name), ",merge=no" if LISTED[name] == "unmerged" else "")
    if LISTED[name] == "alarms":
        assert alarms(rows) - set(kinds[:1]) == set(kinds[1:])
    else:
        assert [row["kind"] for row in rows] == kinds
    for truth in truths:
        expected = dict(each.split("=", 1) for each in truth["expected"].split("; ") if each != "-")
        # The text or the group selects among findings of one kind.
        subject = {"kind": truth["kind"]} | {key: expected[key] for key in ("text", "group") if key in expected}
        matches = [row for row in rows if all(has(row, *each) for each in subject.items())]
        assert matches, (subject, rows)
        assert [each for each in expected.items() if not has(matches[0], *each)] == [], matches[0]


@pytest.mark.parametrize("name", [name for name in LISTED if name not in HEALTHY])
@pytest.mark.sweep
def test_every_finding_is_complete(name: str) -> None:
    for row in findings(case(name)):
        assert row["observed"].endswith(".") and row["remedy"] and not row["title"].endswith(".")
        assert (row["cause"] is None) == bool(row["possible_causes"])
    text = run_table(case(name), "findings", [], "text", check_stderr=False).text.partition("\nMeasured in")[0]
    assert max(map(len, text.splitlines())) <= 100


@pytest.mark.parametrize("name", HEALTHY)
@pytest.mark.sweep
def test_healthy_slices(name: str) -> None:
    for period, path in slices(case(name)):
        # The staged captures have traffic in every period, and the lag does grow during the burst.
        assert path.stat().st_size > 1000 or not name.startswith("staged/"), period
        assert alarms(findings(path)) <= ({"lag-growing"} if name == "drills/healthy-burst" else set()), period


def test_the_ack_of_a_fin_does_not_blame_the_network_for_a_frozen_broker() -> None:
    rows = table(case("drills/broker-frozen"), "slow", check_stderr=False)
    assert rows and not [row for row in rows if "network" in row["reason"]]


def test_latency_names_no_cluster_for_an_address_that_leads_to_two() -> None:
    rows = table(case("drills/one-balancer-for-two-clusters"), "latency", check_stderr=False)
    assert {row["cluster_id"] for row in rows if row["broker_address"] == "10.72.0.41:9092"} == {None}
    assert len({row["cluster_id"] for row in rows if row["api"] == "Produce"} - {None}) == 2


def test_an_alert_does_not_make_a_listener_plaintext() -> None:
    (row,) = findings(case("drills/plaintext-at-tls-listener"))
    assert "does not use TLS" not in text_of(row)


@pytest.mark.parametrize("name, is_found", [("not-copartitioned", True), ("internal-topics-missing", False)])
def test_the_first_heartbeats_of_a_streams_group(name: str, is_found: bool) -> None:
    rows = table(case(f"drills/streams-{name}"), "findings", ["-c", "66"], check_stderr=False)
    assert ("got no tasks" in str(rows)) == is_found
    assert len(rows) == is_found


def test_a_clean_result_says_what_was_measured() -> None:
    assert measured(case("drills/healthy-broker-restart")) == {
        "connections": "14 seen, 6 new, 3 closed by the broker's side (basket-api: 1)",
        "requests": "603 sent, 600 answered, 12 errors (basket-view: 8); "
        "processing time up to 779 ms (Produce from basket-api)",
        "writes": "290 records acknowledged, 4 failed (basket-api); median age up to 9 ms (basket-api)",
        "reads": "290 consumed; median age up to 24 ms (basket-view)",
        "groups": "1 member at the end",
        "path": "base round trip 0.016 ms; 1.99 kB/s sent, 1.88 kB/s received; "
        "2 retransmissions in 1560 segments (10.77.0.210 to broker 3: 1)",
    }


def test_only_connections_and_path_are_measured_in_encrypted_traffic() -> None:
    assert measured(case("drills/healthy-tls-long-polls")) == {
        "connections": "4 seen, 1 new",
        "requests": "unknown, as are writes, reads and groups; 4 connections encrypted",
        "encrypted": "10.77.0.145 to 10.77.0.23:9093: 32 turns, median 119 B sent, 15 ms wait, 54 B received",
        "path": "base round trip 0.021 ms; 343 B/s sent, 55 B/s received; 0 retransmissions",
    }


def test_reads_are_measured_for_a_topic_id_without_a_name() -> None:
    reads = measured(case("drills/poll-timeout"))["reads"]
    assert reads == "at least 5941 consumed, 2964 redelivered (mailer); median age up to 39.4 s (mailer)"


def test_the_measurements_beside_an_error_show_it_too() -> None:
    requests = measured(case("drills/topic-misspelled"))["requests"]
    assert requests.endswith("; order_events.v1 looked up 27 times but not seen in use (checkout)")


def test_a_capture_without_empty_segments_says_so(tshark: Tshark, scratch: Path) -> None:
    tshark.run(["-r", case("drills/healthy-broker-restart"), "-Y", "tcp.len > 0", "-w", scratch / "part.pcapng"])
    lines = measured(scratch / "part.pcapng")
    assert lines["connections"] == "13 seen; no handshakes or closes captured"
    assert lines["path"].startswith("base round trip at most") and lines["path"].endswith(
        "; delays unknown without the ACKs"
    )


def test_a_truncated_capture_says_so(scratch: Path) -> None:
    subprocess.run(["editcap", "-s", "120", case("drills/healthy-broker-restart"), scratch / "part.pcapng"], check=True)
    lines = measured(scratch / "part.pcapng")
    assert lines["requests"].endswith("; 1150 messages truncated") and "looked up" not in lines["requests"]
    assert lines["writes"] == "unknown, as are groups" and "groups" not in lines
    assert lines["reads"] == "deliveries unknown"
