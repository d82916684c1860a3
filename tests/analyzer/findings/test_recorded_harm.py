# SPDX-License-Identifier: GPL-2.0-or-later
"""Captures with known harm that once gave no finding, or a wrong one."""

from tests.common.cases import case
from tests.common.tables import table


def findings(name: str) -> list[dict]:
    return table(case(f"measured/{name}"), "findings", check_stderr=False)


def test_all_writes_fail() -> None:
    (row,) = findings("all-writes-fail")
    assert (row["kind"], row["severity"], row["count"]) == ("persistent-error", "warning", 140)
    assert row["observed"].endswith("No success followed.")


def test_advertised_names_that_do_not_resolve() -> None:
    (row,) = findings("inside-names")
    assert (row["kind"], row["client_id"], row["topic"]) == ("advertised-unreachable", "my-app", "web-orders")


def test_a_member_that_does_not_release_its_partitions() -> None:
    (row,) = findings("unrevoked")
    assert (row["kind"], row["client_id"]) == ("rebalance-stalled", "kyc-check-a")
    assert "without releasing its partitions" in row["cause"]
