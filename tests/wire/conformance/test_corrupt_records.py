# SPDX-License-Identifier: GPL-2.0-or-later
"""Internal topic records are still shown when their keys or values are randomly corrupted."""

import itertools
import random
from collections.abc import Iterator
from pathlib import Path

from tests.common.internal_topics import batch, fetch_capture
from tests.common.tshark import Tshark
from tests.wire.conformance.expected import CORPUS, Record, read_records

MUTATIONS = 14
MAX_VALUE_SIZE = 2000


def corrupt(data: bytes, rng: random.Random) -> bytes:
    """Overwrites up to three bytes, and sometimes also truncates or extends the data."""
    changed = bytearray(data)
    for _ in range(rng.randrange(1, 4)):
        pos = rng.randrange(len(changed)) if changed else 0
        changed[pos : pos + 1] = bytes([rng.choice((0, 1, 127, 128, 255, rng.randrange(256)))])
    kind = rng.randrange(4)
    return bytes(changed[: rng.randrange(len(changed))] if kind == 0 else changed + b"\1" * (kind == 1))


def mutations(record: Record, rng: random.Random) -> Iterator[tuple[bytes | None, bytes]]:
    key, value = record.key.data if record.key else None, record.value.data
    for number in range(MUTATIONS):
        is_key = key is not None and number % 3 == 0
        yield (corrupt(key, rng), value) if is_key and key else (key, corrupt(value, rng))


def test_every_record_is_shown(tshark: Tshark, scratch: Path) -> None:
    rng = random.Random(20)
    (path,) = CORPUS.glob("records-*.jsonl.gz")
    records = [
        record for record in read_records(path) if record.shape == "full" and len(record.value.data) < MAX_VALUE_SIZE
    ]
    sets = []
    count = 0
    for topic, group in itertools.groupby(records, lambda record: record.topic):
        pairs = [pair for record in group for pair in mutations(record, rng)]
        sets.append((topic, batch(pairs)))
        count += len(pairs)
    capture = fetch_capture(sets).write(scratch / "made.pcap")
    text = tshark.read(capture, ["-2", "-V", "-O", "kafka", "-Y", "kafka.response_key"]).text
    assert text.count(" Record: offset ") == count > 700
    assert "Dissector bug" not in text
