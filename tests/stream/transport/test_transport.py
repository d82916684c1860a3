# SPDX-License-Identifier: GPL-2.0-or-later
"""Messages decode identically regardless of how they are transported.

Set KAFKA_TRANSPORT=more to test additional captures.
"""

import os
import re
from collections import defaultdict
from collections.abc import Iterator, Sequence
from functools import cache

import pytest

from tests.common.coverage import omissions
from tests.common.manifest import capture
from tests.common.tshark import Tshark, scratch_dir
from tests.stream.transport.replay import Message, Messages, Replay, Traffic, reference
from tests.stream.transport.scenarios import REFERENCES, SCENARIOS

CAPTURES = ["java-4.4-produce-fetch-none", "broker-0.10.2-sasl-v0-librdkafka"]
# The scenarios in which broker IDs are not compared. A proxy's address identifies no broker.
WITHOUT_BROKER_IDS = "SOCKS|HTTP CONNECT"
if os.environ.get("KAFKA_TRANSPORT") == "more":
    CAPTURES += [
        "broker-0.8.2-oldproducer-gzip",
        "java-4.4-consumer-kip848",
        "java-4.4-sasl-scram512",
    ]
    # In these captures, the evidence needs a TCP handshake, or several connections from one client address.
    WITHOUT_BROKER_IDS += r"|TLS 1\.\d, (SOCKS|HTTP CONNECT)|no SYN$|(client|both) on \w+ port$"
# The consumer in this capture closes a connection during a response.
HAS_INCOMPLETE = "broker-0.8.2-oldproducer-gzip" in CAPTURES

TITLE = re.compile(r"\w+ v\d+ (?:Request|Response)")
CORRELATION_ID = re.compile(r" +Correlation ID: (.*)")
# Lines that may differ when other messages or bytes are missing.
DEPENDS_ON_MISSING_DATA = re.compile(
    r"\[(Requests in Flight|No Response|Partial Response|Time to Partial Response|Assumed|Fetch session)\b"
    r"|\[Status(: unacknowledged| Inferred)"
    r"|Problem:|Undecoded:|CRC.* \[unverified\]"
    r"|Records \((at least|\d+ bytes\)$)|(Base )?Offset: \d+ \(as sent\)|Offset as Sent: \d+"
)
# Secrets and undecoded bytes that might contain them are masked.
MASKED = re.compile(r"(.*: [\da-f]*?)(?:2a)+[… ].*masked\)$")

# The log offsets of produced records come from the response, which may be missing.
OFFSETS = re.compile(r",? ?offsets? (delta )?-?\d+( to -?\d+)?( as sent)?")


def without_offsets(line: str) -> str:
    return OFFSETS.sub("", line)


@cache
def sample_traffic() -> Traffic:
    return Traffic([capture(name) for name in CAPTURES])


@cache
def failures(tshark: Tshark, names: tuple[str, ...]) -> dict[str, str]:
    """Runs scenarios that use the same tshark options. Maps each name to a failure message, or "" on success."""
    scenarios = {name: SCENARIOS[name] for name in names}
    options = scenarios[names[0]].options
    replay = Replay(sample_traffic(), {**REFERENCES, **scenarios}, scratch_dir() / "carried.pcapng", options)
    found: dict[str, list[str]] = defaultdict(list)
    # Findings concern the whole capture, so they differ between the copies of a conversation.
    for passes, args in (("one pass", ()), ("two passes", ("-2", "-o", "kafka.detect_findings:off"))):
        read = replay.read(tshark, args)
        for name, scenario in scenarios.items():
            # The evidence depends on the other connections.
            labels = "Broker Identified By|Cluster" + "|Broker" * bool(re.match(WITHOUT_BROKER_IDS, name))
            shown = {each: without_items(read[each], labels) for each in (name, *REFERENCES)}
            if scenario.limitation:
                differences = compare_subset([shown[original] for original in REFERENCES], shown[name])
            elif "late by" in name:
                differences = compare_exact(in_any_order(shown[reference(scenario)]), in_any_order(shown[name]))
            else:
                differences = compare_exact(shown[reference(scenario)], shown[name])
            if failure := next(differences, None):
                found[name].append(f"{passes}: {failure}")
    replay.path.unlink()
    return {name: "\n".join(found[name]) for name in scenarios}


def without_items(shown: Messages, labels: str) -> Messages:
    """Removes the generated items whose labels match a regular expression."""
    item = re.compile(rf" +\[({labels}):")
    return {
        flow: [[line for line in lines if not item.match(line)] for lines in found] for flow, found in shown.items()
    }


def in_any_order(shown: Messages) -> Messages:
    """Removes what depends on the order in which messages become complete, and the bytes printed before that."""
    return {
        flow: [
            [line for line in message if "Requests in Flight" not in line]
            for message in sorted(messages, key=message_key)
            if not message[0].startswith("Continuation")
        ]
        for flow, messages in shown.items()
    }


def compare_exact(original: Messages, other: Messages) -> Iterator[str]:
    """Yields a description of each difference between the two sets of messages."""
    for flow in original | other:
        expected, actual = original.get(flow, []), other.get(flow, [])
        for number, message in enumerate(expected):
            if number == len(actual):
                yield f"{describe_flow(flow)} {len(actual)} of {len(expected)} messages; first missing: {message[0]}"
                break
            if message != actual[number]:
                line = next(
                    (pair for pair in zip(message, actual[number], strict=False) if pair[0] != pair[1]), ("…", "…")
                )
                yield f"{describe_flow(flow)} {message[0]}\n  - {line[0].strip()}\n  + {line[1].strip()}"
        if len(actual) > len(expected):
            yield f"{describe_flow(flow)} extra message: {actual[len(expected)][0]}"


def compare_subset(originals: Sequence[Messages], other: Messages) -> Iterator[str]:
    """Yields a description of each message or line in `other` that appears in none of the baselines.

    All baselines are consulted because the first one in the file has less history.
    """
    for flow, messages in other.items():
        known: list[dict[tuple[str, str], list[Message]]] = [defaultdict(list) for _ in originals]
        for found, original in zip(known, originals, strict=True):
            for message in original.get(flow, []):
                found[message_key(message)].append(message)
        for message in messages:
            if not TITLE.match(message[0]):
                continue  # a continuation, or a response without a known request
            matches = [found[message_key(message)].pop(0) for found in known if found[message_key(message)]]
            if not matches:
                yield f"{describe_flow(flow)} not in the original: {message[0]}"
                continue
            lines = {without_offsets(line.strip()) for original in matches for line in original}
            for line in map(without_offsets, without_experts(message[1:])):
                if (
                    line not in lines
                    and not DEPENDS_ON_MISSING_DATA.match(line)
                    and not is_truncated_or_masked(line, lines)
                ):
                    yield f"{describe_flow(flow)} {message[0]}\n  + {line}"


def is_truncated_or_masked(line: str, lines: set[str]) -> bool:
    """Returns whether `line` is a prefix or a masked form of one of `lines`. "…" matches truncated text."""
    if masked := MASKED.match(line):
        return any(original.startswith(masked[1]) for original in lines)
    prefix = re.compile(".+".join(map(re.escape, line.split("…"))))
    return any(map(prefix.match, lines))


def without_experts(message: Message) -> Iterator[str]:
    """Yields the stripped lines, skipping expert info subtrees, which report the missing data."""
    depth = None
    for line in message:
        text = line.lstrip()
        indent = len(line) - len(text)
        if depth is not None and indent > depth:
            continue
        depth = indent if text.startswith("[Expert Info") else None
        if depth is None:
            yield text.rstrip()


def message_key(message: Message) -> tuple[str, str]:
    title = TITLE.match(message[0])
    number = next((found[1] for line in message if (found := CORRELATION_ID.match(line))), "")
    return title[0] if title else message[0], number


def describe_flow(flow: tuple[int, bool]) -> str:
    return f"connection {flow[0]}, {'client' if flow[1] else 'server'}:"


COMMON = (
    "coalesced, segments of 1448",
    "VXLAN, IPv6",
    "retransmitted",
    "port reuse",
    "SOCKS 5",
    "SOCKS 5, late by 3",
    "HTTP CONNECT, late by 3",
    "HTTP CONNECT, port 3128",
    "PROXY 1, late by 3",
    "PROXY 2",
    "TLS 1.2, records of 1400",
    "TLS 1.3, key update",
)


def test_common_scenarios(tshark: Tshark) -> None:
    assert failures(tshark, COMMON) == dict.fromkeys(COMMON, "")


@pytest.mark.sweep
@pytest.mark.parametrize("name", SCENARIOS)
def test_scenario(tshark: Tshark, name: str) -> None:
    names = tuple(other for other, scenario in SCENARIOS.items() if scenario.options == SCENARIOS[name].options)
    failure = failures(tshark, names)[name]
    if failure:
        pytest.fail(failure, pytrace=False)


# The warning that tables give for each scenario that loses messages, by the start of its name.
WARNINGS = {
    "HTTP CONNECT": "no Kafka",
    "no reassembly": "no reassembly",
    "only": "one way",
    "snaplen": "truncated",
}
LOSSY = [name for name, scenario in SCENARIOS.items() if scenario.limitation and not name.startswith("midstream")]


def replay_omissions(tshark: Tshark, names: Sequence[str]) -> dict[str, int]:
    replay = Replay(sample_traffic(), {name: SCENARIOS[name] for name in names}, scratch_dir() / "carried.pcapng")
    return omissions(tshark, replay.path, SCENARIOS[names[0]].options)


@pytest.mark.parametrize("name", LOSSY)
def test_tables_name_the_cause_of_missing_messages(tshark: Tshark, name: str) -> None:
    causes = set(replay_omissions(tshark, [name])) - {"unidentified", "skipped"}
    if HAS_INCOMPLETE:
        causes.discard("incomplete")  # The scenario may lose that response too.
    if name.startswith("HTTP CONNECT") and tshark.version() >= (4, 6):
        assert not causes  # the limitation was lifted
        return
    assert causes == {kind for start, kind in WARNINGS.items() if name.startswith(start)}


@pytest.mark.sweep
@pytest.mark.parametrize("options", sorted({s.options for name, s in SCENARIOS.items() if name not in LOSSY}))
def test_tables_do_not_warn_if_nothing_is_missing(tshark: Tshark, options: tuple[str, ...]) -> None:
    names = [name for name, scenario in SCENARIOS.items() if scenario.options == options and name not in LOSSY]
    written = [names[0], *names]  # Replay writes the first scenario twice.
    closed = sum("no FIN" not in name and not name.startswith("midstream") for name in written)
    assert replay_omissions(tshark, names) == ({"incomplete": closed} if HAS_INCOMPLETE and closed else {})
