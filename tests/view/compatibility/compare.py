# SPDX-License-Identifier: GPL-2.0-or-later
"""Compares the field values that the built-in dissector and the plugin produce for the same PDU."""

import re
from collections import Counter, defaultdict
from collections.abc import Iterable
from dataclasses import dataclass, field
from fnmatch import fnmatchcase

from tests.common.apis import APIS
from tests.common.manifest import SampleCapture
from tests.common.pdus import PROTOCOLS, DissectedPdu, by_frame
from tests.common.splitter import REQUEST
from tests.common.tshark import REPO, Packet, Tshark, experts

API_VERSIONS = 18
# Expert infos that the built-in dissector raises when it cannot decode a message completely.
DECODE_FAILURES = {
    "kafka.bad_array_length",
    "kafka.bad_bytes_length",
    "kafka.bad_string_length",
    "kafka.bad_varint",
    "kafka.pdu_length_mismatch",
    "kafka.request_missing",
    "kafka.unknown_api_key",
    "kafka.unsupported_api_version",
}
DOCUMENT = REPO / "docs" / "filters.md"


def builtin_filters() -> dict[str, str]:
    """Maps each field of the built-in dissector to its type, excluding expert infos."""
    lines = (REPO / "tests" / "common" / "builtin-fields.tsv").read_text(encoding="utf-8").splitlines()[1:]
    rows = [line.split("\t") for line in lines]
    return {name: kind for name, kind, _ in rows if kind != "FT_NONE"}


@dataclass(frozen=True)
class Exemption:
    """An intentional difference from the built-in dissector, parsed from a table row in docs/filters.md."""

    filter: str
    messages: str  # comma-separated glob patterns, such as "MetadataResponse" or "Fetch*"
    series: frozenset[str]  # Wireshark release series that the row applies to, such as "4.0"

    def covers(self, name: str, message: str) -> bool:
        patterns = (pattern.strip() for pattern in self.messages.split(","))
        return name == self.filter and any(fnmatchcase(message, pattern) for pattern in patterns)


def exemptions(series: str) -> list[Exemption]:
    """Returns the documented differences that apply to a Wireshark release series."""
    text = DOCUMENT.read_text(encoding="utf-8").split("## Filters that differ on purpose", 1)[1].split("\n## ", 1)[0]
    rows = re.findall(r"^\| `(kafka\.[a-z0-9_.]+)` \| `([^`]+)` \| ([^|]+) \|", text, re.MULTILINE)
    found = [Exemption(name, messages, frozenset(releases.split(", "))) for name, messages, releases in rows]
    return [exemption for exemption in found if series in exemption.series]


def message_name(shown: DissectedPdu) -> str:
    direction = "Request" if shown.direction == REQUEST else "Response"
    return f"{APIS[shown.api_key].name}{direction}v{shown.api_version}"


def is_fully_decoded(shown: DissectedPdu, malformed: set[int]) -> bool:
    """Returns whether the built-in dissector decoded the PDU without reporting a problem."""
    if shown.direction is None or shown.api_key not in APIS or shown.frame in malformed:
        return False
    found = {e.name for e in experts(Packet(shown.frame, [shown.item]))}
    if shown.api_key == API_VERSIONS:  # the built-in also flags listed APIs and versions that it does not support
        found -= {"kafka.unknown_api_key"} | ({"kafka.unsupported_api_version"} if shown.api_version <= 3 else set())
    return not found & DECODE_FAILURES


@dataclass
class Comparison:
    compared: Counter = field(default_factory=Counter)  # filter name -> number of PDUs compared
    messages: set[str] = field(default_factory=set)
    exempted: Counter = field(default_factory=Counter)  # exemption -> number of uses
    different: list[tuple] = field(default_factory=list)

    def add(self, theirs: DissectedPdu, ours: DissectedPdu, filters: Iterable[str], allowed: list[Exemption]) -> None:
        message = message_name(theirs)
        self.messages.add(message)
        values_of = [_values(shown) for shown in (theirs, ours)]
        for name in filters:
            want, got = (values.get(name, []) for values in values_of)
            if not want:
                continue
            self.compared[name] += 1
            if want == got:
                continue
            without_version = re.sub(r"v\d+$", "", message)
            exemption = next((e for e in allowed if e.covers(name, message) or e.covers(name, without_version)), None)
            if exemption is not None:
                self.exempted[exemption] += 1
            else:
                self.different.append((name, message, theirs.frame, _short(want), _short(got)))


def _values(shown: DissectedPdu) -> dict[str, list[str]]:
    values: dict[str, list[str]] = defaultdict(list)
    for item in shown.item.walk():
        if item.name.startswith("kafka."):
            values[item.name].append(item.show)
    return values


def _short(values: list[str]) -> list[str]:
    return [value[:60] for value in values[:8]]


def pdus_of(tshark: Tshark, capture: SampleCapture) -> tuple[dict[int, list[DissectedPdu]], set[int]]:
    options = [*capture.options, "-2", "-Y", "kafka or _ws.malformed", "-J", PROTOCOLS]
    if tshark.plugin:
        options += ["-o", "kafka.show_passwords:TRUE"]
    packets = list(tshark.pdml(capture.path, options, timeout=300))
    return by_frame(packets), {packet.number for packet in packets if packet.malformed}
