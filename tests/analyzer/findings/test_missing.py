# SPDX-License-Identifier: GPL-2.0-or-later
"""
Nothing is concluded from what is missing.

A healthy capture that has lost some of its bytes gains no error or warning, and no claim that offsets were skipped or
stood still.
"""

import functools
from pathlib import Path

import pytest

from tests.analyzer.findings.cuts import Cuts
from tests.analyzer.findings.slices import slices
from tests.common.cases import CASES, case
from tests.common.tables import table

HEALTHY = [
    *sorted(f"{path.parent.name}/{path.name.split('.')[0]}" for path in CASES.glob("*/healthy-*.pcap*")),
    "member-and-groupless-consumer",
    "misleading/leave-at-shutdown",
    "misleading/long-checkpoints",
    "misleading/mirror-worker",
    "misleading/record-at-watermark",
    "partial/commits-in-transactions",
    "partial/writes-without-acks",
    "setups/both-sides-of-nat",
    "setups/mirror-truncates-jumbo-frames",
    "setups/redirect-halves",
]
ABOUT_OFFSETS = {"offset-reset", "consumer-stalled"}

# Findings that rest on packets which the cut has kept.
TRUE_OF_CUT = {
    # The retired address is all that remains, and it never answers.
    ("drills/healthy-stale-bootstrap-address", "only-10.77.0.29:9092"): {"broker-down"},
    # Retention does delete old records. The detector follows only the first such batch, which is now another one.
    ("drills/healthy-log-pipeline", "only-10.77.0.23:9092"): {"implausible-timestamp"},
    ("drills/healthy-log-pipeline", "loss-0.5-2"): {"implausible-timestamp"},
}

# Findings that are true of some period.
TRUE_OF_PERIOD = {
    "drills/healthy-burst": {"lag-growing"},  # the burst outruns the consumer
    "drills/healthy-long-batches": {"consumer-stalled"},  # a batch of 45 s precedes each commit
    "misleading/leave-at-shutdown": {"consumer-stalled"},  # the first commit comes after 137 s
}


def claims(path: Path) -> dict[tuple, str]:
    """Returns the titles of the findings that a cut must not add, by kind, severity and group."""
    found = {}
    for row in table(path, "findings,merge=no", check_stderr=False):
        if row["severity"] != "note" or row["kind"] in ABOUT_OFFSETS:
            found[row["kind"], row["severity"], row["group"]] = row["title"]
        found |= {(kind, "effect", None): row["title"] for kind in ABOUT_OFFSETS & set(row["effect_kinds"])}
    for row in table(path, "consumers", check_stderr=False):
        if row["skipped"]:
            found["skipped", "measurement", row["group"]] = f"{row['skipped']} offsets of {row['topic']}"
    return found


@functools.cache
def original_claims(name: str) -> dict[tuple, str]:
    return claims(case(name))


def gained(name: str, part: Path, allowed: set[str]) -> list[str]:
    known = original_claims(name)
    return [f"{key[0]}: {title}" for key, title in claims(part).items() if key not in known and key[0] not in allowed]


@pytest.mark.sweep
@pytest.mark.parametrize("name", HEALTHY)
def test_all_cuts(name: str, scratch: Path) -> None:
    cuts = Cuts(case(name))
    found = {
        cut: gained(name, cuts.write(cut, scratch / "cut.pcap"), TRUE_OF_CUT.get((name, cut), set()))
        for cut in cuts.cuts
    }
    assert {cut: titles for cut, titles in found.items() if titles} == {}


@pytest.mark.sweep
@pytest.mark.parametrize("name", HEALTHY)
def test_all_periods(name: str) -> None:
    found = {period: gained(name, part, TRUE_OF_PERIOD.get(name, set())) for period, part in slices(case(name))}
    assert {period: titles for period, titles in found.items() if titles} == {}


# What each cut hides.
EXAMPLES = {
    "first-fetch-truncated": ("drills/healthy-blue-green", "snap-512"),
    "first-fetch-lost": ("drills/healthy-blue-green", "loss-0.2-1"),
    "rest-of-response": ("drills/healthy-capture-gaps", "snap-256"),
    "watermark": ("drills/healthy-connect", "snap-256"),
    "fetches": ("drills/healthy-maintenance-at-client", "snap-200"),
    "commits": ("drills/healthy-partitions-added", "snap-200"),
    "commits-of-the-producer": ("partial/commits-in-transactions", "snap-200"),
    "end-of-transaction": ("partial/commits-in-transactions", "without-10.78.0.11:9092"),
    "leaders": ("drills/healthy-connect", "only-10.77.0.23:9092"),
    "takeover": ("drills/healthy-classic-group-scales", "only-10.77.0.21:9092"),
    "rebalance": ("drills/healthy-streams-exactly-once", "only-10.77.0.21:9092"),
    "other-groups": ("drills/healthy-admin-scripts", "only-10.77.0.21:9092"),
    "seek": ("staged/healthy-seeks", "bursts-1-1"),
    "assignment": ("drills/healthy-deployment-mixed-formats", "bursts-8-1"),
    "connection-to-leader": ("staged/healthy-seeks", "without-10.30.0.3:9092"),
    "response": ("staged/healthy-sawtooth", "loss-0.5-2"),
    "last-packets": ("drills/healthy-monitoring", "bursts-1-1"),
    "long-poll": ("drills/healthy-queries-behind-long-poll", "loss-0.2-1"),
    "several-responses": ("drills/healthy-queries-behind-long-poll", "bursts-1-1"),
    "reused-correlation-id": ("drills/healthy-reauthentication", "loss-0.5-1"),
    "message-boundary": ("staged/healthy-rolling-restart", "loss-0.2-1"),
    "writes-and-close": ("drills/healthy-idle-connections-closed", "bursts-1-2"),
    "close-by-client": ("partial/writes-without-acks", "loss-0.2-1"),
    "ack-before-keep-alive": ("names/healthy-two-clusters", "loss-0.5-2"),
    "close-by-broker": ("names/healthy-roll-late-closes", "bursts-1-1"),
    "server-names": ("names/healthy-roll-by-server-name", "loss-0.05-1"),
    "client": ("drills/healthy-tls-checks", "only-responses"),
}


@pytest.mark.slow
@pytest.mark.parametrize("name, cut", EXAMPLES.values(), ids=EXAMPLES)
def test_cut(name: str, cut: str, scratch: Path) -> None:
    assert gained(name, Cuts(case(name)).write(cut, scratch / "cut.pcap"), set()) == []


@pytest.mark.parametrize("name", ["leader-and-coordinator-arrive", "truncated-fetches"])
def test_consumers_that_advance_unseen(name: str) -> None:
    """Both were captured at one broker while another froze. The second has a snapshot length of 256."""
    assert [title for key, title in claims(case(f"partial/{name}")).items() if key[0] in ABOUT_OFFSETS] == []


def test_truncated_records_are_not_counted_as_none() -> None:
    path = case("partial/truncated-fetches")
    rows = [row for row in table(path, "summary", check_stderr=False) if row["section"] in ("capture", "topic")]
    assert len(rows) > 1 and {row["consumed"] for row in rows} == {None}
    rows = [row for row in table(path, "topics", check_stderr=False) if row["api"] == "Fetch"]
    assert None in {row["records"] for row in rows}
