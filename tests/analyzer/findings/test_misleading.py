# SPDX-License-Identifier: GPL-2.0-or-later
"""Real traffic that invites a wrong statement. What happened is known from the logs of applications and brokers."""

import pytest

from tests.common.cases import case
from tests.common.tables import table, text_of


def findings(name: str, options: str = "") -> list[dict]:
    return table(case(f"misleading/{name}"), f"findings{options}", check_stderr=False)


def others(name: str) -> list[dict]:
    """The hosts were overloaded, so delays of a few seconds are true and unrelated."""
    return [row for row in findings(name) if "wait for replication" not in row["observed"]]


@pytest.mark.parametrize(
    "name",
    [
        "early-close",  # a client closes before the response begins
        "leave-at-shutdown",  # ClickHouse leaves, joins and leaves as it shuts down
        "mirror-worker",  # a Connect worker never fetches
        "record-at-watermark",  # a stock broker returns a record at the high watermark
    ],
)
def test_nothing_is_wrong(name: str) -> None:
    assert others(name) == []


def test_long_checkpoints_are_a_note() -> None:
    (row,) = findings("long-checkpoints")
    assert (row["kind"], row["severity"], row["cause"]) == ("open-transaction", "note", None)


def test_a_cause_does_not_begin_after_its_effect() -> None:
    (row,) = findings("visiting-members")
    assert (row["kind"], row["count"], row["client_id"]) == ("rebalance-storm", 12, "queue-dashboard")
    assert "restart-loop" in row["effect_kinds"] and "group.id" in row["remedy"]


def test_an_odd_first_record_does_not_make_the_next_a_poison_pill() -> None:
    (row,) = others("first-record-framed")
    assert (row["kind"], row["offset"]) == ("restart-loop", 8)


def test_the_period_covers_all_rewinds() -> None:
    (row,) = findings("rewinds")
    assert (row["kind"], row["count"], round(row["last_time"] - row["first_time"])) == ("commit-rewound", 7, 45)


def test_the_same_fault_at_three_brokers_is_one_finding() -> None:
    (row,) = findings("advertised-loopback")
    rows = findings("advertised-loopback", ",merge=no")
    assert sorted(each["broker"] for each in rows) == [1, 2, 3]
    assert sorted([row["title"].removesuffix(" (and 2 similar)"), *row["similar"]]) == sorted(r["title"] for r in rows)
    assert row["first_time"] == min(each["first_time"] for each in rows)
    assert row["last_time"] == max(each["last_time"] for each in rows)
    assert "client_id=turnstile-bridge" in row["identity"] and f"broker={row['broker']}" not in row["identity"]


def test_a_firewall_that_lost_its_state_is_one_finding() -> None:
    (row,) = findings("lost-state")
    assert (row["kind"], len(row["similar"])) == ("connection-dropped", 2)
    assert "lost its state" in row["possible_causes"][0] and "idle" not in text_of(row)


def test_late_responses_of_a_frozen_broker_do_not_move_a_coordinator() -> None:
    rows = table(case("misleading/responses-after-freeze"), "timeline", check_stderr=False)
    moves = [(row["group"], row["broker"]) for row in rows if row["event"] == "coordinator-moved"]
    assert sorted(moves) == [("analytics", 2), ("shipping", 1)]


def test_a_killed_broker_refuses_connections_and_stays_away() -> None:
    (row,) = table(case("staged/broker-down"), "findings", check_stderr=False)
    assert "refused connection attempts" in row["observed"] and "not seen to return" in row["observed"]
    assert "network" not in text_of(row) + row["remedy"]


@pytest.mark.parametrize(
    ("name", "kind", "cause"),
    [
        ("mixed-partitioners", "key-split", "different partitioners"),
        ("new-topic-unassigned", "unassigned-partitions", "leader subscribes to other topics"),
        ("standalone-commit-rejected", "persistent-error", "commits without joining"),
    ],
)
def test_the_true_cause_comes_first(name: str, kind: str, cause: str) -> None:
    (row,) = findings(name)
    assert row["kind"] == kind and cause in (row["cause"] or row["possible_causes"][0])
