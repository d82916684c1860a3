# SPDX-License-Identifier: GPL-2.0-or-later
"""Renders PDUs in the golden file format: one block per PDU and one line per field, indented as in the tree."""

import hashlib
import re
from collections.abc import Iterator
from pathlib import Path

from tests.common.apis import APIS
from tests.common.pdus import STRUCT_FIELDS, DissectedPdu
from tests.common.tshark import Item

GOLDEN_DIR = Path(__file__).resolve().parent / "golden"
MAX_VALUE_LENGTH = 120
MAX_BLOCK_LINES = 80  # the remaining lines of a longer message are replaced by a hash
LEGACY_TIME_FORMAT = re.compile(r"([A-Z][a-z]{2}) ([ \d]\d), (\d{4,}) (\d\d:\d\d:\d\d\.\d{9}) UTC")
MONTHS = "JanFebMarAprMayJunJulAugSepOctNovDec"

# Captures that have a golden file. It contains the first PDU of each API, version and direction.
GOLDEN = [
    "broker-0.10.2-sarama",
    "broker-0.10.2-sasl-v0-scram",
    "broker-0.11.0-java-txn",
    "broker-0.8.2-oldproducer-none",
    "broker-0.9-kafka-python",
    "broker-2.3-kcat",
    "broker-3.9-java-txn",
    "cluster-4.4-add-voter-snapshot",
    "cluster-4.4-startup",
    "connect-4.4-two-workers",
    "go-franz-4.4",
    "go-kafkago-4.4",
    "java-2.8-client-vs-4.4",
    "java-4.4-admin",
    "java-4.4-consumer-kip848",
    "java-4.4-sasl-scram256",
    "java-4.4-share-group",
    "java-4.4-streams-classic",
    "java-4.4-streams-kip1071",
    "java-4.4-telemetry",
    "java-4.4-transactions",
    "node-kafkajs-4.4",
    "python-confluent-4.4",
    "python-kafka-python-4.4",
    "rust-kafka-crate-4.4",
    "zkcluster-0.10.2-two-brokers",
    "zkcluster-3.9-two-brokers",
]


def golden_path(name: str) -> Path:
    return GOLDEN_DIR / f"{name}.txt"


def render(frames: dict[int, list[DissectedPdu]]) -> str:
    blocks: list[str] = []
    seen: set[tuple] = set()
    for frame in sorted(frames):
        for shown in frames[frame]:
            kind = (shown.api_key, shown.api_version, shown.direction)
            if kind not in seen:
                seen.add(kind)
                blocks.append("\n".join(_abbreviate(list(_block(shown)))))
    return "\n\n".join(blocks) + "\n"


def _abbreviate(lines: list[str]) -> list[str]:
    if len(lines) <= MAX_BLOCK_LINES:
        return lines
    rest = "\n".join(lines[MAX_BLOCK_LINES:])
    digest = hashlib.sha256(rest.encode()).hexdigest()[:16]
    return [*lines[:MAX_BLOCK_LINES], f"  … {len(lines) - MAX_BLOCK_LINES} more lines, {digest}"]


def _block(shown: DissectedPdu) -> Iterator[str]:
    api = APIS.get(shown.api_key)
    name = "message" if api is None else f"{api.name} v{shown.api_version}"
    yield f"frame {shown.frame}: {name} {shown.direction or ''}".rstrip()
    for child in shown.item.children:
        yield from _lines(child, 1)


def _lines(item: Item, depth: int) -> Iterator[str]:
    if item.hidden:
        return
    if item.name == "_ws.expert":
        message = item.first("_ws.expert.message")
        yield f"{'  ' * depth}! {message.show if message else ''}"
        return
    # Use the label of a struct, because it summarizes the contents.
    is_structure = not item.name or item.name in STRUCT_FIELDS or item.name == "kafka.tagged_field"
    value = LEGACY_TIME_FORMAT.sub(_iso, item.text if is_structure else item.show)
    if len(value) > MAX_VALUE_LENGTH:
        value = f"{value[:MAX_VALUE_LENGTH]}… ({len(value)})"
    yield "  " * depth + (value if is_structure else f"{item.name} = {value}").rstrip()
    for child in item.children:
        # The contents of record sets are tested separately.
        if item.name != "kafka.records" or child.name == "kafka.records_size":
            yield from _lines(child, depth + 1)


def _iso(match: re.Match[str]) -> str:
    """Converts a timestamp to the ISO 8601 format of newer Wireshark releases."""
    month = MONTHS.index(match[1]) // 3 + 1
    return f"{match[3]}-{month:02}-{int(match[2]):02}T{match[4]}Z"
