# SPDX-License-Identifier: GPL-2.0-or-later
"""Findings in text output and in the tree."""

from tests.common.cases import case
from tests.common.manifest import capture
from tests.common.tables import run_table, table, table_with_warnings
from tests.common.tshark import Tshark
from tests.common.work_counters import count_work


def test_no_findings() -> None:
    healthy = capture("java-4.4-produce-fetch-gzip").path
    for path, options, start in [
        (healthy, [], "No findings (examined: "),
        (case("segment-not-captured"), [], "No findings in what could be read"),
        (case("tls-without-keys"), [], "No Kafka messages could be read\n"),
    ]:
        assert run_table(path, "findings", options, "text", check_stderr=False).text.startswith(start)
    assert not table(healthy, "findings")


def test_filters_show_the_evidence(tshark: Tshark) -> None:
    """The evidence includes packets without a Kafka message."""
    path = case("incidents/broker-killed")
    (row,) = table(path, "findings", check_stderr=False)
    for expression in (row["filter"], 'kafka.finding == "broker-down"', "kafka.finding.broker_down"):
        shown = tshark.read(path, ["-2", "-Y", expression]).text
        assert [int(line.split()[0]) for line in shown.splitlines()] == row["frames"]
    assert all("[broker-down] " in line for line in shown.splitlines())


def test_hidden_findings_are_counted() -> None:
    rows, _ = table_with_warnings(case("incidents/not-enough-replicas"), "findings,kafka.api_key == 0")
    assert len(rows) == 1
    result = run_table(case("incidents/not-enough-replicas"), "findings,frame.number == 1", check_stderr=False)
    assert not result.stdout and "the filter hides 1 finding" in result.stderr


def test_tshark_runs_detectors_only_on_request() -> None:
    path = capture("java-4.4-produce-fetch-gzip").path
    assert count_work(path, "-q", "-Y", "kafka.api_key == 0")["examined"] == 0
    assert count_work(path, "-q", "-z", "kafka,findings")["examined"] > 0
