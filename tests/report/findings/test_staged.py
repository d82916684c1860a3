# SPDX-License-Identifier: GPL-2.0-or-later
"""Incidents and healthy traffic of franz-go, sarama, KafkaJS and aiokafka, each captured at one host."""

import csv

import pytest

from tests.common.cases import CASES, case
from tests.common.tables import table
from tests.report.findings.slices import slices

ROWS = csv.DictReader((CASES / "staged/truth.tsv").read_text(encoding="utf-8").splitlines(), delimiter="\t")
TRUTH = {row["file"].split(".")[0]: row for row in ROWS}
HEALTHY = [name for name, row in TRUTH.items() if row["kind"] == "none"]

# Where a finding's subject differs from the applications' logs. As in truth.tsv, "-" is not checked.
DIFFERENCES = {
    "lag-growing": {"topic": "s1x9uWs1SBC4p6bIExCH0g"},  # the name is not in the capture
    "open-transaction": {"client_id": "clearer"},  # the blocked consumer; the text names the producer
    "commit-per-record": {"partition": "-"},  # reported for the group
    "broker-down": {"broker": "2", "topic": "-", "partition": "-", "client_id": "-"},
}


@pytest.mark.parametrize("name", [name for name in TRUTH if name not in HEALTHY])
def test_incident(name: str) -> None:
    truth = {"broker": "-"} | TRUTH[name] | DIFFERENCES.get(name, {})
    row, *causes = table(case(f"staged/{name}"), "findings", check_stderr=False)
    assert [cause["kind"] for cause in causes] == ["packet-loss"] * (name == "retry-duplicates")
    row["topic"] = row["topic"] or row["topic_id"]
    columns = ("kind", "topic", "partition", "group", "client_id", "broker", "offset", "count")
    accepted = {column: truth[column].split(",") for column in columns if truth[column] != "-"}
    assert {column: row[column] for column, values in accepted.items() if str(row[column]) not in values} == {}


@pytest.mark.parametrize("name", HEALTHY)
@pytest.mark.sweep
def test_healthy(name: str) -> None:
    path = case(f"staged/{name}")
    assert table(path, "findings", check_stderr=False) == []
    for period, part in slices(path):
        assert part.stat().st_size > 1000, period
        assert [row for row in table(part, "findings", check_stderr=False) if row["severity"] != "note"] == [], period
