# SPDX-License-Identifier: GPL-2.0-or-later
"""Loads the generator's expectation files. README.md describes the format."""

import gzip
import json
import os
from collections.abc import Iterator
from dataclasses import dataclass, field
from pathlib import Path

CORPUS = Path(__file__).resolve().parent / "corpus"
# The corpus under test: the committed one by default.
DIRECTORY = Path(os.environ.get("KAFKA_CONFORMANCE_CORPUS", CORPUS))

# Node types for tagged field framing, which have no counterpart in Kafka's definitions.
TAGS = "tags"
TAG = "tag"
TAG_NUMBER = "tagNumber"
TAG_SIZE = "tagSize"
RAW = "raw"


@dataclass(slots=True)
class Node:
    """A field, array element, tag section or part of a tag. Offsets are relative to the start of the PDU."""

    name: str
    type: str
    offset: int
    length: int
    value: int | str | bool | None
    children: list["Node"] = field(default_factory=list)

    @property
    def end(self) -> int:
        return self.offset + self.length

    @classmethod
    def from_json(cls, row: list) -> "Node":
        name, kind, offset, length, value = row[:5]
        return cls(name, kind, offset, length, value, [cls.from_json(child) for child in row[5:6] for child in child])

    def walk(self) -> Iterator["Node"]:
        yield self
        for child in self.children:
            yield from child.walk()


@dataclass(slots=True)
class Pdu:
    frame: int
    message: str
    request: bool
    api: int
    version: int
    header: int
    correlation: int
    release: str
    shape: str
    length: int
    head: list[Node]
    body: list[Node]
    # The other half of the exchange; None for a request that gets no response.
    partner: "Pdu | None" = None

    def __str__(self) -> str:
        return f"frame {self.frame}, {self.message} v{self.version} ({self.shape}, written by {self.release})"


@dataclass(slots=True)
class Part:
    """A non-null record key or value."""

    data: bytes
    message: str
    fields: list[Node]


@dataclass(slots=True)
class Record:
    """An internal topic record."""

    topic: str
    type: int
    version: int
    release: str
    shape: str
    key: Part | None
    value: Part

    def __str__(self) -> str:
        return f"{self.topic}, {self.value.message} v{self.version} ({self.shape}, written by {self.release})"


def _capitalize(node: Node) -> Node:
    """Capitalizes field names recursively, as the plugin's schema does."""
    node.name = node.name[:1].upper() + node.name[1:]
    for child in node.children:
        _capitalize(child)
    return node


def read_records(path: Path) -> list[Record]:
    def part(row: dict, name: str) -> Part | None:
        if row[name] is None:
            return None
        nodes = [_capitalize(Node.from_json(node)) for node in row[f"{name}_body"]]
        return Part(bytes.fromhex(row[name]), row[f"{name}_message"], nodes)

    records = []
    with gzip.open(path, "rt", encoding="utf-8") as lines:
        for row in map(json.loads, lines):
            value = part(row, "value")
            assert value is not None
            attributes = [row[name] for name in ("topic", "type", "version", "kafka", "shape")]
            records.append(Record(*attributes, key=part(row, "key"), value=value))
    return records


def read(path: Path) -> list[Pdu]:
    """Returns a capture's PDUs in order of completion, with requests and responses linked."""
    pdus: list[Pdu] = []
    in_flight: dict[int, Pdu] = {}
    with gzip.open(path, "rt", encoding="utf-8") as lines:
        for line in lines:
            row = json.loads(line)
            pdu = Pdu(
                frame=row["frame"],
                message=row["message"],
                request=row["dir"] == "request",
                api=row["api"],
                version=row["version"],
                header=row["header"],
                correlation=row["correlation"],
                release=row["kafka"],
                shape=row["shape"],
                length=row["length"],
                head=[Node.from_json(node) for node in row["head"]],
                body=[Node.from_json(node) for node in row["body"]],
            )
            # Correlation IDs are unique within a generated capture.
            if pdu.request:
                in_flight[pdu.correlation] = pdu
            else:
                pdu.partner = in_flight.pop(pdu.correlation)
                pdu.partner.partner = pdu
            pdus.append(pdu)
    return pdus


def captures(directory: Path = CORPUS) -> list[Path]:
    return sorted(directory.glob("*.pcap.gz"))


def path_for(capture: Path) -> Path:
    """Returns the path of a capture's expectation file."""
    return capture.with_name(capture.name.removesuffix(".pcap.gz") + ".jsonl.gz")
