# SPDX-License-Identifier: GPL-2.0-or-later
"""Each complete message is decoded once under random impairments. impairments.py writes a failed test's capture."""

from itertools import product
from pathlib import Path

import pytest

from tests.common.gui import wireshark
from tests.common.marks import sweeps
from tests.common.tshark import Tshark
from tests.stream.reassembly.impairments import impaired, original
from tests.stream.reassembly.oracle import MODES, compare, contents, describe

TRAFFIC = [
    "pipelined",
    "java-4.4-transactions",
    "python-confluent-4.4",
    "kcat-4.4",
    "java-4.4-acks0-acks1-pipelined",
    "java-4.4-fetch-sessions",
    "go-franz-4.4",
    "node-kafkajs-4.4",
]
LOSSLESS = [
    "resegment",
    "retransmit",
    "overlap",
    "duplicate",
    "reorder",
    "resegment+reorder_start",
    "late_client",
    "late_broker",
    "retransmit+wrap",
    "resegment+retransmit+overlap+duplicate+late_broker",
    "all",
]
QUICK = {*product(TRAFFIC[:1], LOSSLESS, [0]), *product(TRAFFIC[:4], ["all"], [0]), ("kcat-4.4", "all", 6)}
CASES = [*product(TRAFFIC, LOSSLESS, range(2)), *product(TRAFFIC, ["all"], range(2, 16))]


@pytest.mark.parametrize(("traffic", "impairments", "seed"), sweeps(CASES, QUICK))
def test_all_bytes_captured(tshark: Tshark, scratch: Path, traffic: str, impairments: str, seed: int) -> None:
    path = impaired(traffic, impairments, seed).write(scratch / "impaired.pcap")
    expected = contents(path, original(traffic))
    assert expected.complete
    assert expected.complete == contents(original(traffic)).complete
    for mode in MODES if impairments == "all" else ["one-pass"]:
        missing, wrong = compare(tshark, path, expected, MODES[mode])
        if missing or wrong:
            pytest.fail(describe(f"{traffic}, {impairments}, seed {seed}, {mode}", missing, wrong), pytrace=False)


@pytest.mark.parametrize(
    ("impairments", "mode", "seeds"),
    sweeps(
        [
            ("all+drops", "one-pass", 1),
            ("nearby_gaps", "one-pass", 2),
            ("resegment+snaplen", "two-pass", 2),
            ("all+drops", "two-pass", 12),
            ("retransmit+late_broker+drops", "one-pass", 12),
            ("resegment+nearby_gaps", "two-pass", 12),
            ("retransmit+overlap+duplicate+nearby_gaps", "one-pass", 12),
            ("snaplen", "one-pass", 12),
            ("resegment+retransmit+overlap+duplicate+nearby_gaps+snaplen", "two-pass", 12),
        ],
        3,
    ),
)
def test_drops(tshark: Tshark, scratch: Path, impairments: str, mode: str, seeds: int) -> None:
    """At least 99.9% of the complete messages are decoded, and none twice or invented."""
    complete, incomplete = 0, 0
    missing: list[str] = []
    wrong: list[str] = []
    for traffic, seed in product(TRAFFIC, range(seeds)):
        path = impaired(traffic, impairments, seed).write(scratch / "impaired.pcap")
        expected = contents(path, original(traffic))
        complete += expected.complete.total()
        incomplete += expected.incomplete.total()
        for total, lines in zip((missing, wrong), compare(tshark, path, expected, MODES[mode]), strict=True):
            total.extend(f"{traffic}, seed {seed}: {line}" for line in lines)
    assert 0 < incomplete < complete / 10
    if wrong or len(missing) > complete / 1000:
        pytest.fail(describe(f"{impairments}, {complete} complete messages", missing, wrong), pytrace=False)


@pytest.mark.parametrize("seed", sweeps(range(12), 1))
def test_every_impairment_at_once(tshark: Tshark, scratch: Path, seed: int) -> None:
    """After a gap, a response that precedes its request may be unrecognizable. None is decoded twice or invented."""
    for traffic in TRAFFIC:
        path = impaired(traffic, "all+nearby_gaps+snaplen", seed).write(scratch / "impaired.pcap")
        _, wrong = compare(tshark, path, contents(path, original(traffic)), MODES["two-pass"])
        assert wrong == [], traffic


@pytest.mark.parametrize("seed", sweeps([1, 2, 3, 4], 1))
def test_reloading_keeps_the_rows(tshark: Tshark, scratch: Path, seed: int) -> None:
    """The GUI filters in the first pass when it reloads, and in a later pass otherwise."""
    path = impaired("pipelined", "all", seed).write(scratch / "impaired.pcap")
    options = ["-Y", "kafka", "-Tfields", "-eframe.number"]
    assert wireshark(0).read(path, options).text.split() == tshark.read(path, ["-2", *options]).text.split() != []
    assert tshark.read(path, ["-2", "-Y", "kafka.continuation"]).text == ""
