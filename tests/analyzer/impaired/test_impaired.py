# SPDX-License-Identifier: GPL-2.0-or-later
"""
An impaired capture of valid traffic accuses no peer, and mentions missing packets only if some were dropped.

variants.py makes the captures, and can write the one of a failing seed to a file.
"""

import json
import re
from dataclasses import dataclass, replace
from pathlib import Path

import pytest

from tests.analyzer.impaired.originals import NAMES, original
from tests.analyzer.impaired.packets import has_gap, write
from tests.analyzer.impaired.variants import Variant, variant
from tests.common.marks import sweeps
from tests.common.tables import parse_rows, run_table, z_option
from tests.common.tshark import VALUE_SEPARATOR, Tshark

VARIANTS, BLOCK, QUICK_BLOCKS = 5000, 50, 3

ACCUSATIONS = {"protocol-violation", "corrupt-batch"}
MISSING = re.compile(
    r"(not|n't|never)( been| fully| completely)? captured|(had been|only the start .*was|partially) captured"
    r"|no \w+ captured|uncaptured|(missing from|not in) the capture|capture (lost|dropped|missed)"
    r"|(has|have) no request|larger buffer|tcpdump -B|missing[- ](segments|packets|bytes)|reordered-with-gaps"
    r"|(segments?|packets?) (is|are|was|were) missing|request[ _]missing",
    re.IGNORECASE,
)
WIRESHARK_TEXTS = re.compile(r"\[TCP [^]]*\]|(Previous segment\(s\) not|ACKed segment that wasn't) captured")


@dataclass
class Outcome:
    messages: int  # frames with a request or response
    accusations: list[str]
    mentions: list[str]  # of missing packets, except at the edges of the capture


def analyze(tshark: Tshark, subject: Variant, scratch: Path) -> Outcome:
    """Reads the variant in two passes for all outputs, and in one pass for the findings."""
    path = write(subject.packets, scratch / "variant.pcap")
    options = original(subject.name).options
    arguments = ["-2", *options, "-T", "fields", "-E", f"aggregator={VALUE_SEPARATOR}"]
    arguments += ["-e", "frame.number", "-e", "_ws.col.Info", "-e", "_ws.expert.message"]
    arguments += [*z_option("findings,merge=no"), *z_option("unanswered"), *z_option("warnings")]
    result = tshark.read(path, arguments, check_stderr=False)
    lines = result.text.removesuffix("\n").split("\n")
    rows = [json.loads(line) for line in lines if line.startswith("{")]
    frames = [line.split("\t", 1) for line in lines if not line.startswith("{")]
    assert len(frames) == len(subject.packets), subject

    one_pass = parse_rows(run_table(path, "findings,merge=no", options, check_stderr=False))
    accusations = {
        f"{row['kind']}: {row['observed']} {row['cause'] or ''}"
        for row in rows + one_pass
        if row.get("kind") in ACCUSATIONS
    }

    # Each statement has the number of its frame, or None if it is about the whole capture.
    statements: list[tuple[int | None, str]] = []
    for number, cells in frames:
        statements += [(int(number), text) for text in re.split(f"[\t{VALUE_SEPARATOR}]", cells)]
    for row in rows:
        if "reason" in row:
            statements.append((row["frame"], f"unanswered: {row['reason']}"))
        elif "template" in row:
            statements.append((None, f"warning {row['kind']}: {row['message']}"))
        else:
            statements += [(None, f"finding {row['kind']}: {value}") for value in row.values()]
    statements += [(None, line) for line in result.stderr.splitlines() if ": note: " in line]
    messages = sum(bool(re.search(r" v\d+ (Request|Response)", cells)) for _, cells in frames)
    return Outcome(messages, sorted(accusations), unfounded_mentions(subject, statements))


def unfounded_mentions(subject: Variant, statements: list[tuple[int | None, str]]) -> list[str]:
    """Returns the statements about missing packets that the start and end of the capture do not explain."""
    mentions = [(frame, text) for frame, text in statements if MISSING.search(WIRESHARK_TEXTS.sub("", text))]
    at_edges = {frame for frame, _ in mentions if frame and subject.packets[frame - 1].origin in subject.edges}
    found = [f"frame {frame}: {text}" for frame, text in mentions if frame and frame not in at_edges]
    # A total may count the exchanges at the edges, but these never justify a larger buffer.
    totals = [text for frame, text in mentions if frame is None and (not at_edges or "larger buffer" in text)]
    return totals + found


def check(tshark: Tshark, subjects: list[Variant], scratch: Path) -> None:
    failures, decoded = [], 0
    for subject in subjects:
        outcome = analyze(tshark, subject, scratch)
        decoded += outcome.messages > 0
        if outcome.accusations:
            failures.append("\n    ".join([f"A peer is accused in {subject}:", *outcome.accusations]))
        if outcome.mentions and not subject.has_drops:
            failures.append("\n    ".join([f"No packet is missing in {subject}:", *outcome.mentions[:5]]))
    if failures:
        hint = "To write a variant: python3 -m tests.analyzer.impaired.variants SEED FILE"
        pytest.fail("\n".join([*failures, hint]), pytrace=False)
    assert decoded >= 0.9 * len(subjects)


@pytest.mark.parametrize("name", NAMES)
def test_original(tshark: Tshark, scratch: Path, name: str) -> None:
    packets = original(name).packets
    assert not has_gap(packets)
    check(tshark, [Variant(name, packets)], scratch)


@pytest.mark.parametrize("first_seed", sweeps(range(0, VARIANTS, BLOCK), QUICK_BLOCKS))
def test_variants(tshark: Tshark, scratch: Path, first_seed: int) -> None:
    check(tshark, [variant(seed) for seed in range(first_seed, first_seed + BLOCK)], scratch)


def test_damaged_segments_keep_their_good_copy() -> None:
    for subject in map(variant, range(QUICK_BLOCKS * BLOCK)):
        sent = {p.origin: p for p in original(subject.name).packets}
        good = {(p.origin, p.seq + i) for p in subject.packets if not p.is_damaged for i in range(len(p.payload))}
        for origin in {p.origin for p in subject.packets}:
            assert all((origin, sent[origin].seq + i) in good for i in range(len(sent[origin].payload))), subject


@pytest.mark.parametrize(("offset", "kind"), [(-3, "corrupt-batch"), (20, "protocol-violation")])
def test_damage_without_a_good_copy_is_noticed(tshark: Tshark, scratch: Path, offset: int, kind: str) -> None:
    """The offsets are in a record's value and in the length of the transactional ID."""
    packets = list(original("constant-id").packets)
    index = next(i for i, p in enumerate(packets) if b"value-0" in p.payload)
    payload = bytearray(packets[index].payload)
    payload[offset] ^= 0x80
    packets[index] = replace(packets[index], payload=bytes(payload))
    accusations = analyze(tshark, Variant("constant-id", packets), scratch).accusations
    assert any(text.startswith(kind) for text in accusations)


def test_dropped_request_is_noticed(tshark: Tshark, scratch: Path) -> None:
    packets = [p for p in original("reauthentication").packets if b"value-0" not in p.payload]
    assert has_gap(packets)
    mentions = analyze(tshark, Variant("reauthentication", packets), scratch).mentions
    assert any(text.startswith("warning missing-segments") for text in mentions)
    assert any(text.startswith("frame ") for text in mentions)
