# SPDX-License-Identifier: GPL-2.0-or-later
"""Loads the corpus built by regenerate.sh: record sets and the values that Kafka's reader returns for them."""

import hashlib
import json
import zipfile
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from tests.common.record_tree import Row

CORPUS = Path(__file__).parent / "corpus.zip"
MAX_HEX_BYTES = 128  # longer values are stored as a hash


@dataclass(slots=True)
class RecordSet:
    name: str  # "v2-lz4-size-100": magic, codec, shape
    data: bytes
    expected: list[dict[str, Any]]  # rows whose "what" is "batch" or "record", followed by one "rest" row


def record_sets(corpus: Path = CORPUS) -> Iterator[RecordSet]:
    with zipfile.ZipFile(corpus) as archive:
        for name in sorted(archive.namelist()):
            if name.endswith(".bin"):
                lines = archive.read(name.removesuffix(".bin") + ".jsonl").splitlines()
                yield RecordSet(name.removesuffix(".bin"), archive.read(name), [json.loads(line) for line in lines])


def as_expected(value: bytes | None) -> str | None:
    """Converts a key or value to its corpus representation."""
    if value is None:
        return None
    if len(value) <= MAX_HEX_BYTES:
        return value.hex()
    return f"sha256:{len(value)}:{hashlib.sha256(value).hexdigest()}"


def with_hashes(row: Row) -> Row:
    """Converts a record row to its corpus representation."""
    return {
        "what": "record",
        "offset": row["offset"],
        "timestamp": row["timestamp"],
        "sequence": row.get("sequence", -1),
        "key": as_expected(row["key"]),
        "value": as_expected(row["value"]),
        "headers": [[as_expected(key), as_expected(value)] for key, value in row.get("headers", [])],
    }
