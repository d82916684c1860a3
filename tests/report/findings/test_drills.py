# SPDX-License-Identifier: GPL-2.0-or-later
"""
Real clients on real clusters: everyday incidents, and healthy traffic that resembles them.

What happened is known from the logs of the applications and brokers. An incident must give a finding of the listed kind
that names the subject and, in its text or effects, the cause.
"""

import csv
import subprocess
from pathlib import Path

import pytest

from tests.common.cases import CASES, case
from tests.common.tables import measured, table, text_of
from tests.common.tshark import Tshark
from tests.report.findings.slices import slices


def read(name: str) -> dict[str, dict]:
    lines = (CASES / "drills" / name).read_text(encoding="utf-8").splitlines()
    return {row["file"]: row for row in csv.DictReader(lines, delimiter="\t")}


INCIDENTS, HEALTHY = read("incidents.tsv"), read("healthy.tsv")

# Errors and warnings of other kinds that are also true.
OTHER_KINDS = {
    "broker-frozen": {"acked-records-lost"},
    "broker-killed-below-min-isr": {"retry-duplicates"},
    "broker-vanishes": {"acked-records-lost"},
    "disk-full": {"request-stalled"},
    "no-controller-at-broker": {"request-stalled"},
    "offsets-topic-below-min-isr": {"request-stalled", "member-evicted"},
    "retry-on-same-connection": {"packet-loss"},
}

# Kinds that must be among the effects.
EFFECTS = {
    "broker-killed-below-min-isr": {"not-enough-replicas"},
    "member-crash-loop-at-member": {"restart-loop"},
    "streams-internal-topics-missing": {"persistent-error"},
}


def findings(path: Path) -> list[dict]:
    return table(path, "findings", check_stderr=False)


def alarms(rows: list[dict]) -> set[str]:
    return {row["kind"] for row in rows if row["severity"] != "note"}


@pytest.mark.parametrize("name", INCIDENTS)
def test_incident(name: str) -> None:
    truth, rows = INCIDENTS[name], findings(case(f"drills/{name}"))
    matches = [row for row in rows if row["kind"] == truth["kind"] and truth["subject"] in text_of(row)]
    assert matches, rows
    assert truth["cause"] == "-" or truth["cause"] in " ".join([text_of(matches[0]), *matches[0]["effects"]])
    assert alarms(rows) - {truth["kind"]} == OTHER_KINDS.get(name, set())
    assert set(matches[0]["effect_kinds"]) >= EFFECTS.get(name, set())


@pytest.mark.parametrize("name", HEALTHY)
def test_healthy(name: str) -> None:
    rows = findings(case(f"drills/{name}"))
    assert [row for row in rows if row["severity"] != HEALTHY[name]["allowed"]] == []


@pytest.mark.parametrize("name", HEALTHY)
@pytest.mark.sweep
def test_healthy_slices(name: str) -> None:
    for period, path in slices(case(f"drills/{name}")):
        # The lag does grow during the burst.
        assert alarms(findings(path)) <= ({"lag-growing"} if name == "healthy-burst" else set()), period


def test_the_ack_of_a_fin_does_not_blame_the_network_for_a_frozen_broker() -> None:
    rows = table(case("drills/broker-frozen"), "slow", check_stderr=False)
    assert rows and not [row for row in rows if "network" in row["reason"]]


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
        "reads": "290 delivered; median age up to 24 ms (basket-view)",
        "groups": "1 member at the end",
        "path": "1560 TCP segments with data",
    }


def test_only_connections_and_path_are_measured_in_encrypted_traffic() -> None:
    assert measured(case("drills/healthy-tls-long-polls")) == {
        "connections": "4 seen, 1 new",
        **dict.fromkeys(["requests", "writes", "reads", "groups"], "unknown; 4 connections encrypted"),
        "path": "180 TCP segments with data",
    }


def test_reads_are_measured_for_a_topic_id_without_a_name() -> None:
    reads = measured(case("drills/poll-timeout"))["reads"]
    assert reads == "at least 5941 delivered, 2964 again (mailer); median age up to 39.4 s (mailer)"


def test_the_measurements_beside_an_error_show_it_too() -> None:
    requests = measured(case("drills/topic-misspelled"))["requests"]
    assert requests.endswith("; order_events.v1 looked up 27 times but not seen in use (checkout)")


def test_a_capture_without_empty_segments_says_so(tshark: Tshark, scratch: Path) -> None:
    tshark.run(["-r", case("drills/healthy-broker-restart"), "-Y", "tcp.len > 0", "-w", scratch / "part.pcapng"])
    lines = measured(scratch / "part.pcapng")
    assert lines["connections"] == "13 seen; no handshakes or closes captured"
    assert lines["path"] == "1560 TCP segments with data; delays unknown without the ACKs"


def test_a_truncated_capture_says_so(scratch: Path) -> None:
    subprocess.run(["editcap", "-s", "120", case("drills/healthy-broker-restart"), scratch / "part.pcapng"], check=True)
    lines = measured(scratch / "part.pcapng")
    assert lines["requests"].endswith("; 1150 messages truncated") and "looked up" not in lines["requests"]
    assert lines["writes"] == lines["groups"] == "unknown; 1150 messages truncated"
    assert lines["reads"] == "deliveries unknown; 1150 messages truncated"
