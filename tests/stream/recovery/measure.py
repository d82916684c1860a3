# SPDX-License-Identifier: GPL-2.0-or-later
"""Measures how many complete PDUs tshark recovers from partial captures, and detects false positives."""

import re
from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, field, fields
from pathlib import Path

from tests.common.splitter import REQUEST, RESPONSE, Chunk, Pdu
from tests.common.tshark import Tshark
from tests.stream.recovery.partial_captures import Copy

HEADER_SIZE = 12  # length, API key, API version, correlation ID

_FIELDS = (
    "kafka.len",
    "kafka.correlation_id",
    "kafka.request_key",
    "kafka.api_key",
    "kafka.api_version",
    "kafka.response.version",
)
FRAMES_PER_FILTER = 2000
_FIELD = re.compile(r'^    <field name="([^"]+)".* show="([^"]*)"')


@dataclass(slots=True)
class ObservedPdu:
    """A PDU as reported by tshark."""

    fields: dict[str, int] = field(default_factory=dict)

    @property
    def direction(self) -> str:
        return REQUEST if "kafka.request_key" in self.fields else RESPONSE

    @property
    def header(self) -> tuple[str, int | None, int | None]:
        return self.direction, self.fields.get("kafka.len"), self.fields.get("kafka.correlation_id")

    @property
    def api(self) -> tuple[int | None, int | None]:
        """(API key, version). The version is None if several versions share the response layout."""
        version = "kafka.api_version" if self.direction == REQUEST else "kafka.response.version"
        return self.fields.get("kafka.api_key"), self.fields.get(version)

    @property
    def is_message(self) -> bool:
        return None not in self.header


def read(tshark: Tshark, path: Path, options: Sequence[str]) -> dict[int, list[ObservedPdu]]:
    """Returns the PDUs of each frame.

    Field output is enough if every field occurs once per PDU or not at all. The few other frames are read as PDML.
    """
    shown: dict[int, list[ObservedPdu]] = {}
    ambiguous = []
    for row in tshark.fields(path, ["frame.number", *_FIELDS], [*options, "-Y", "kafka"], timeout=600):
        number, count = int(row["frame.number"][0]), len(row["kafka.len"])
        values = {name: row[name] for name in _FIELDS if row[name]}
        if all(len(found) == count for found in values.values()):
            shown[number] = [
                ObservedPdu({name: int(found[i], 0) for name, found in values.items()}) for i in range(count)
            ]
        else:
            ambiguous.append(number)
    for start in range(0, len(ambiguous), FRAMES_PER_FILTER):
        numbers = ", ".join(map(str, ambiguous[start : start + FRAMES_PER_FILTER]))
        shown.update(_read_trees(tshark, path, [*options, "-Y", f"kafka && frame.number in {{{numbers}}}"]))
    return shown


def _read_trees(tshark: Tshark, path: Path, options: Sequence[str]) -> dict[int, list[ObservedPdu]]:
    """Returns the PDUs of each frame from PDML, which is slow but groups the fields by PDU."""
    output_options = ["-T", "pdml", "-j", " ".join(["frame.number", "kafka", *_FIELDS])]
    text = tshark.read(path, [*options, *output_options], timeout=600).text
    shown: dict[int, list[ObservedPdu]] = defaultdict(list)
    number = 0
    in_kafka = False
    for line in text.split("\n"):
        if line.startswith("  <proto name="):
            in_kafka = line.startswith('  <proto name="kafka"')
            if in_kafka:
                shown[number].append(ObservedPdu())
            continue
        match = _FIELD.match(line)
        if match is None:
            continue
        if match[1] == "num":
            number = int(match[2])
        elif in_kafka and match[1] in _FIELDS:
            shown[number][-1].fields.setdefault(match[1], int(match[2], 0))
    return shown


@dataclass
class Stats:
    """Recovery statistics for a set of copies."""

    complete: int = 0  # fully captured PDUs; a response also needs the header of its request
    decoded: int = 0  # complete PDUs shown with the correct API key and version
    missing: list[str] = field(default_factory=list)  # complete PDUs that were not decoded
    orphans: int = 0  # fully captured responses without a request
    assumed: int = 0  # orphans shown with the correct API key and no incorrect version
    wrong: list[str] = field(default_factory=list)  # false positives and misidentified PDUs

    @property
    def rate(self) -> float:
        return self.decoded / self.complete if self.complete else 1.0

    def add(self, other: "Stats") -> None:
        for name in (member.name for member in fields(self)):
            setattr(self, name, getattr(self, name) + getattr(other, name))


def _covers(chunks: Sequence[Chunk], start: int, end: int) -> bool:
    offset = start
    for chunk in chunks:
        if chunk.start <= offset:
            offset = max(offset, chunk.captured_end)
    return offset >= end


class _Expected:
    """The PDUs of the source capture that are fully or partly present in a copy."""

    def __init__(self, copy: Copy) -> None:
        by_stream = {connection.stream: connection for connection in copy.source.connections}
        self.complete: dict[int, list[Pdu]] = defaultdict(list)  # keyed by the PDU's last frame
        self.overlapping: dict[int, list[Pdu]] = defaultdict(list)  # keyed by every frame that contains part of the PDU
        self.with_header: set[int] = set()  # id() of each PDU whose header was captured
        for pdu in copy.source.pdus:
            connection = by_stream[pdu.stream]
            sender = connection.client if pdu.direction == REQUEST else connection.server
            flow = copy.flows.get((pdu.stream, sender))
            end = pdu.offset + 4 + pdu.length
            chunks = [p for p in flow.pieces if p.start < end and p.end > pdu.offset] if flow is not None else []
            for chunk in chunks:
                self.overlapping[chunk.frame].append(pdu)
            if _covers(chunks, pdu.offset, min(end, pdu.offset + HEADER_SIZE)):
                self.with_header.add(id(pdu))
            if pdu.kind == "message" and pdu.complete and _covers(chunks, pdu.offset, end):
                self.complete[max(chunk.frame for chunk in chunks)].append(pdu)


def _describe(copy: Copy, frame: int, header: tuple, api: tuple) -> str:
    source = copy.packets[frame - copy.first_number].segment.frame
    return f"{copy.name}: frame {source}: {header[0]} {api}, {header[1]} bytes, correlation ID {header[2]}"


def _header(pdu: Pdu) -> tuple[str, int, int | None]:
    return pdu.direction, pdu.length, pdu.correlation_id


def _compare_frame(copy: Copy, frame: int, expected: _Expected, seen: list[ObservedPdu]) -> Stats:
    stats = Stats()
    for pdu in expected.complete.get(frame, []):
        match = next((observed for observed in seen if observed.header == _header(pdu)), None)
        if match is not None:
            seen.remove(match)
        api = pdu.api_key, pdu.api_version
        name = _describe(copy, frame, _header(pdu), api)
        if pdu.direction == REQUEST or (pdu.pair is not None and id(pdu.pair) in expected.with_header):
            stats.complete += 1
            if match is not None and match.api == api:
                stats.decoded += 1
            else:
                stats.missing.append(name if match is None else f"{name} shown as {match.api}")
        elif pdu.pair is not None:
            stats.orphans += 1
            if match is not None and match.api in (api, (pdu.api_key, None)):
                stats.assumed += 1
            elif match is not None and match.api[0] is not None:
                stats.wrong.append(f"{name} shown as {match.api}")
    for observed in seen:
        if not any(_is_consistent(observed, pdu) for pdu in expected.overlapping.get(frame, [])):
            stats.wrong.append(f"{_describe(copy, frame, observed.header, observed.api)} is not in the capture")
    return stats


def _is_consistent(observed: ObservedPdu, pdu: Pdu) -> bool:
    """Returns whether `observed` is a valid dissection of the partly captured `pdu`."""
    is_known = pdu.direction == REQUEST or pdu.pair is not None
    return observed.header == _header(pdu) and (
        observed.api[0] is None or not is_known or observed.api in ((pdu.api_key, pdu.api_version), (pdu.api_key, None))
    )


def _frames(copy: Copy) -> Iterator[int]:
    return iter(range(copy.first_number, copy.first_number + len(copy.packets)))


def measure(shown: dict[int, list[ObservedPdu]], copies: Iterable[Copy]) -> dict[str, Stats]:
    """Returns the statistics for each source capture, keyed by name."""
    stats: dict[str, Stats] = defaultdict(Stats)
    for copy in copies:
        expected = _Expected(copy)
        for frame in _frames(copy):
            seen = [observed for observed in shown.get(frame, []) if observed.is_message]
            stats[copy.source.capture.name].add(_compare_frame(copy, frame, expected, seen))
    return stats
