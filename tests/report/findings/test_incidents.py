# SPDX-License-Identifier: GPL-2.0-or-later
"""Every staged incident is found with the right subject, and nothing else is."""

import csv

import pytest

from tests.common.cases import CASES, case
from tests.common.tables import table

TRUTH = list(csv.DictReader((CASES / "incidents/truth.tsv").read_text(encoding="utf-8").splitlines(), delimiter="\t"))
EXACT_COUNTS = {"acked-records-lost", "offset-reset", "retry-duplicates"}


@pytest.mark.parametrize("incident", sorted({row["file"] for row in TRUTH}))
def test_incident(incident: str) -> None:
    expected = [row for row in TRUTH if row["file"] == incident and row["kind"] != "none"]
    found = table(case(f"incidents/{incident}"), "findings,merge=no", check_stderr=False)
    assert [row["kind"] for row in found] == [row["kind"] for row in expected]
    for truth in expected:
        (row,) = (row for row in found if row["kind"] == truth["kind"] and truth["group"] in ("-", row["group"]))
        row["topic"] = row["topic"] or row["topic_id"]
        for column in ("topic", "partition", "client_id", "offset"):
            assert truth[column] == "-" or str(row[column]) in truth[column].replace("|", ",").split(","), column
        assert row["kind"] not in EXACT_COUNTS or row["count"] == int(truth["count"])
