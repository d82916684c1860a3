# SPDX-License-Identifier: GPL-2.0-or-later
"""Complete messages are decoded, without false positives, in captures that start midstream or lost packets.

These tests use a sample of the captures. report.py measures all of them for docs/recovery.md.
"""

from collections.abc import Iterator
from dataclasses import dataclass
from functools import cached_property
from pathlib import Path

import pytest

from tests.common.coverage import omissions
from tests.common.manifest import capture
from tests.common.marks import sweeps
from tests.common.tshark import Tshark, scratch_dir
from tests.stream.recovery.measure import ObservedPdu, Stats, measure, read
from tests.stream.recovery.partial_captures import Copy, Source, write
from tests.stream.recovery.scenarios import SCENARIOS

MIN_RATE = 0.99
COPIES, WINDOW, SEED = 25, 100, 1
SAMPLE = [
    "broker-0.10.2-downconvert-client-0.9",
    "broker-0.10.2-sasl-v0-scram",
    "broker-0.8.2-oldproducer-gzip",
    "broker-3.9-java-txn",
    "cluster-4.4-raft-election",
    "connect-4.4-two-workers",
    "hard-7byte-segments",
    "hard-midstream-small",
    "hard-mss1448",
    "java-4.4-ipv6",
    "java-4.4-produce-fetch-none",
    "java-4.4-sasl-scram256",
    "java-4.4-transactions",
    "kcat-4.4",
    "node-kafkajs-4.4",
    "python-confluent-4.4",
    "raw-4.4-pipelined",
    "zkcluster-0.10.2-two-brokers",
]
PORTS = ",".join(sorted({capture(name).port_list for name in SAMPLE}))


@dataclass
class ScenarioRun:
    """A file with all copies for one scenario, and its cached dissections."""

    tshark: Tshark
    scenario: str

    def generate_copies(self) -> Iterator[Copy]:
        for name in SAMPLE:
            yield from SCENARIOS[self.scenario].copies(
                Source(capture(name), SCENARIOS[self.scenario].segment), COPIES, WINDOW, SEED
            )

    @cached_property
    def copies(self) -> list[Copy]:
        return write(self.path, self.generate_copies())

    @cached_property
    def path(self) -> Path:
        return scratch_dir() / "copies.pcap"

    def dissect(self, out_of_order: bool, *passes: str) -> dict[int, list[ObservedPdu]]:
        assert self.copies
        options = ["-o", f"kafka.tcp.ports:{PORTS}", "-o", f"tcp.reassemble_out_of_order:{str(out_of_order).upper()}"]
        return read(self.tshark, self.path, [*options, *passes])

    @cached_property
    def one_pass(self) -> dict[int, list[ObservedPdu]]:
        return self.dissect(False)

    @cached_property
    def out_of_order(self) -> dict[int, list[ObservedPdu]]:
        return self.dissect(True)


@pytest.fixture(scope="module", params=sweeps(SCENARIOS, quick=["bytes-1448", "loss", "snaplen"]))
def run(request: pytest.FixtureRequest, tshark: Tshark) -> ScenarioRun:
    return ScenarioRun(tshark, request.param)


def check(by_capture: dict[str, Stats], min_rate: float) -> None:
    wrong = [line for stats in by_capture.values() for line in stats.wrong]
    assert wrong == []
    name, worst = min(by_capture.items(), key=lambda item: item[1].rate)
    assert worst.rate >= min_rate, f"{name}: {worst.rate:.2%} of {worst.complete}: {worst.missing[:20]}"


def test_recovered(run: ScenarioRun) -> None:
    by_capture = measure(run.one_pass, run.copies)
    assert sum(stats.complete for stats in by_capture.values()) > 2000
    check(by_capture, MIN_RATE)


@pytest.mark.sweep
def test_out_of_order(run: ScenarioRun) -> None:
    check(measure(run.out_of_order, run.copies), MIN_RATE)


@pytest.mark.slow
def test_two_passes(run: ScenarioRun) -> None:
    assert run.dissect(False, "-2") == run.one_pass


@pytest.mark.sweep
def test_two_passes_out_of_order(run: ScenarioRun) -> None:
    assert run.dissect(True, "-2") == run.out_of_order


def test_most_orphan_responses_are_identified(run: ScenarioRun) -> None:
    total = Stats()
    for stats in measure(run.one_pass, run.copies).values():
        total.add(stats)
    assert total.assumed >= total.orphans * 0.6


def test_tables_warn_only_about_gaps(run: ScenarioRun) -> None:
    assert run.copies
    found = omissions(run.tshark, run.path, ["-o", f"kafka.tcp.ports:{PORTS}"])
    if SCENARIOS[run.scenario].contiguous:
        assert found == {}
    else:
        assert set(found) - {"unidentified", "skipped"} == {"truncated" if run.scenario == "snaplen" else "lost"}
