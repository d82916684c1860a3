# SPDX-License-Identifier: GPL-2.0-or-later
"""Parses the output of kafka-dump-log (DumpLogSegments) from any Kafka release."""

import re
import tarfile
from collections.abc import Iterator
from dataclasses import dataclass, field
from pathlib import Path

from tests.common.tshark import REPO

SEGMENTS = REPO / "tests" / "cases" / "segments"

BATCH = re.compile(r"baseOffset: ")
RECORD = re.compile(r"\|? ?offset: (?=-?\d)")
# Markers that end a record's metadata fields. The content starts at the first match.
CONTENT = re.compile(
    r" (?=key: |payload: |endTxnMarker: |LeaderChange: |SnapshotHeader |SnapshotFooter |KRaftVersion |KRaftVoters )"
)
FIELD = re.compile(r"(\w+): (\[[^\]]*\]|\S+)")


@dataclass(slots=True)
class Line:
    """One batch or record. Field names are lowercased because their case varies between releases."""

    is_batch: bool
    fields: dict[str, str]
    content: str = ""

    def number(self, name: str) -> int | None:
        return int(self.fields[name]) if name in self.fields else None

    @property
    def time(self) -> tuple[str, int] | None:
        """(timestamp type, timestamp), or None if the record format has no timestamp."""
        for kind in ("createtime", "logappendtime"):
            if kind in self.fields:
                return kind, int(self.fields[kind])
        return None

    @property
    def key_size(self) -> int:
        """The key size in bytes, or -1 for a null key."""
        return int(self.fields.get("keysize", "-1"))

    @property
    def value_size(self) -> int:
        return int(self.fields.get("valuesize", self.fields.get("payloadsize", "-1")))

    @property
    def header_keys(self) -> list[str] | None:
        text = self.fields.get("headerkeys")
        if text is None:
            return None
        return text[1:-1].split(",") if len(text) > 2 else []

    def key_and_payload(self, has_key: bool) -> tuple[str | None, str | None]:
        """Returns the key and payload text, or None for each that was not printed. `has_key`: the key is not null."""
        text = self.content
        key = None
        if text.startswith("key: "):
            text = text[len("key: ") :]
            if not has_key:
                return None, None
            size = self.key_size
            key, text = text[:size], text[size:].lstrip(" ")
        return key, text[len("payload: ") :] if text.startswith("payload: ") else None


@dataclass(slots=True)
class Dump:
    """The contents of a segment file and its parsed dump."""

    name: str
    data: bytes
    lines: list[Line] = field(default_factory=list)

    @property
    def is_internal(self) -> bool:
        """Whether this is an internal topic, for which the tool prints decoded records instead of raw payloads."""
        return self.name.split("/")[1].startswith("__")


def parse(text: str) -> list[Line]:
    lines: list[Line] = []
    for raw in text.split("\n"):
        is_batch = BATCH.match(raw) is not None
        if not is_batch and not RECORD.match(raw):
            # Either the continuation of a multiline payload or a file-level message.
            if lines and lines[-1].content:
                lines[-1].content += "\n" + raw
            continue
        head, *content = CONTENT.split(raw, maxsplit=1)
        fields = {name.lower(): value for name, value in FIELD.findall(head)}
        lines.append(Line(is_batch, fields, content[0] if content else ""))
    return lines


def dumps(archive: Path) -> Iterator[Dump]:
    """Yields the segments in one broker's archive."""
    with tarfile.open(archive) as tar:
        data = {}
        for member in tar.getmembers():
            file = tar.extractfile(member)
            if file is None:
                continue
            if member.name.endswith(".dump.txt"):
                name = member.name.removesuffix(".dump.txt")
                yield Dump(name, data[name], parse(file.read().decode(errors="replace")))
            else:
                data[member.name] = file.read()
