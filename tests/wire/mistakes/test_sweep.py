# SPDX-License-Identifier: GPL-2.0-or-later
"""
Makes one mistake in each field of real messages, and counts how often the plugin names only mistakes that were not
made. Run it with `-s` for the figures in docs/implementers.md.
"""

import re
from collections import Counter
from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from pathlib import Path

import pytest

from tests.common.manifest import SampleCapture, capture, captures
from tests.common.messages import framed
from tests.common.pcap_writer import Capture, Connection
from tests.common.splitter import REQUEST, Pdu, split
from tests.common.tshark import REPO, Tshark
from tests.wire.mistakes.faulty_encoder import (
    DUPLICATED,
    FAMILIES,
    KNOWN_FAMILIES,
    SWAPPED,
    Mistake,
    Value,
    decode,
    fields_of,
    mistakes_of,
)
from tests.wire.mistakes.traffic import OPENING
from tools.schema.notation import read_directory

APIS, _ = read_directory(REPO / "schema/messages")
API_VERSIONS = 18
MAX_MESSAGE = 1500
MAX_FALSE, MIN_LISTED = 0.03, 0.95  # shares of the invalid cases

VALID, LISTED, SHARED, NOTHING, FALSE = OUTCOMES = ("still valid", "listed", "shared", "nothing", "false")


@dataclass
class Sample:
    pdu: Pdu
    header: bytes
    body: Value
    is_flexible: bool


def to_sample(pdu: Pdu) -> Sample | None:
    """Returns None for a message that is large, has no request, or does not follow the schema."""
    is_usable = pdu.kind == "message" and pdu.complete and pdu.api_key_known and pdu.length <= MAX_MESSAGE
    if not is_usable or pdu.api_key is None or pdu.api_version is None:
        return None
    message = APIS[pdu.api_key].messages[pdu.direction]
    if pdu.api_version not in message.versions:
        return None
    is_flexible = pdu.api_version in message.flexible
    if pdu.direction == REQUEST:
        size = 10 + len(pdu.client_id or b"") + is_flexible
    else:
        size = 4 + (is_flexible and pdu.api_key != API_VERSIONS)
    try:
        return Sample(pdu, pdu.data[:size], decode(message, pdu.api_version, pdu.data[size:]), is_flexible)
    except ValueError:
        return None


def samples_of(sources: Iterable[SampleCapture]) -> list[Sample]:
    """Returns the first message with the most fields, for each API, version and direction."""
    found: dict[tuple, Sample] = {}
    for source in sources:
        for sample in filter(None, map(to_sample, split(source.path, source.ports))):
            key = sample.pdu.api_key, sample.pdu.api_version, sample.pdu.direction
            if key not in found or len(fields_of(sample.body)) > len(fields_of(found[key].body)):
                found[key] = sample
    return list(found.values())


def send(traffic: Capture, number: int, sample: Sample, mistake: Mistake) -> int:
    """Sends a faulty message on a connection of its own, and returns its frame."""
    connection = Connection(traffic, client_address=f"10.1.{number // 256}.{number % 256}").open()
    for side, payload in OPENING:
        connection.send(side, payload)
    message = framed(sample.header + mistake.body)
    if sample.pdu.direction == REQUEST:
        return connection.request(message)[-1]
    assert sample.pdu.pair is not None
    connection.request(framed(sample.pdu.pair.data))
    return connection.response(message)[-1]


def is_true_share(statement: str, sample: Sample, mistake: Mistake) -> bool:
    """Checks a statement that names no field."""
    original = bytes(sample.body)
    owners = ("the body", *mistake.path[:-1])
    if statement == "with an unknown extra field":
        return mistake.family == DUPLICATED
    if match := re.fullmatch(r"with a mistake in one field of (.+)", statement):
        return match[1] in owners and mistake.family != SWAPPED
    if match := re.fullmatch(r"with (\d+) bytes? too (few|many) in (each element of )?(.+)", statement):
        excess = int(match[1]) * (1 if match[2] == "many" else -1)
        count = len(fields_of(sample.body)[mistake.path]) if match[3] else 1
        return match[4] in owners and len(mistake.body) - len(original) == excess * count
    return False


def outcome_of(tree: str, sample: Sample, mistake: Mistake) -> str:
    label = re.search(r"Problem: (?:Possibly sent|Sent) (.*)", tree)
    if label is None:
        return NOTHING if re.search(r"Expert Info \(\w+/Malformed\)", tree) else VALID
    # "as version 1 (without Name)" has two descriptions of the same bytes.
    statements = [re.sub(r"as version .*\((.*)\)", r"\1", each) for each in label[1].split(", or sent ")]
    if any(statement in mistake.statements for statement in statements):
        return LISTED
    return SHARED if any(is_true_share(statement, sample, mistake) for statement in statements) else FALSE


def sweep(tshark: Tshark, scratch: Path, samples: list[Sample]) -> Iterator[tuple[str, str]]:
    """Yields the family and the outcome of each case."""
    cases = [(sample, mistake) for sample in samples for mistake in mistakes_of(sample.body, sample.is_flexible)]
    traffic = Capture()
    frames = {send(traffic, number, *each): each for number, each in enumerate(cases)}
    options = ["-O", "kafka", "-Y", "kafka && !(kafka.api_key == 18 && kafka.correlation_id == 100)"]
    text = tshark.read(traffic.write(scratch / "sweep.pcap"), options).text
    _, *parts = re.split(r"(?m)^Frame (\d+):", text)
    trees = dict(zip(map(int, parts[::2]), parts[1::2], strict=True))
    for frame, (sample, mistake) in frames.items():
        yield mistake.family, outcome_of(trees[frame], sample, mistake) if frame in trees else NOTHING


def count_outcomes(results: list[tuple[str, str]], families: Iterable[str]) -> Counter[str]:
    return Counter(outcome for family, outcome in results if family in families)


def measure(tshark: Tshark, scratch: Path, sources: list[SampleCapture]) -> list[tuple[str, str]]:
    samples = samples_of(sources)
    results = list(sweep(tshark, scratch, samples))
    print(f"\n{len(samples)} messages; family, cases, {', '.join(OUTCOMES)}")
    for name, families in [*((each, [each]) for each in FAMILIES), ("all", list(FAMILIES))]:
        counts = count_outcomes(results, families)
        print(name, counts.total(), *(counts[outcome] for outcome in OUTCOMES), sep=" | ")
    return results


def assert_few_are_false(counts: Counter[str]) -> None:
    assert counts[FALSE] <= MAX_FALSE * (counts.total() - counts[VALID])


def assert_most_are_listed(counts: Counter[str]) -> None:
    """Naming nothing would also avoid false readings."""
    assert counts[LISTED] >= MIN_LISTED * (counts.total() - counts[VALID])


def test_known_families_in_two_captures(tshark: Tshark, scratch: Path) -> None:
    results = measure(tshark, scratch, [capture("broker-2.3-java-none"), capture("java-4.4-produce-fetch-none")])
    assert_few_are_false(count_outcomes(results, KNOWN_FAMILIES))
    assert_most_are_listed(count_outcomes(results, KNOWN_FAMILIES))


@pytest.mark.sweep
def test_all_families_in_all_healthy_captures(tshark: Tshark, scratch: Path) -> None:
    results = measure(tshark, scratch, [each for each in captures() if each.is_normal and not each.tls])
    assert_few_are_false(count_outcomes(results, FAMILIES))
    assert_few_are_false(count_outcomes(results, KNOWN_FAMILIES))
    assert_most_are_listed(count_outcomes(results, KNOWN_FAMILIES))
