# SPDX-License-Identifier: GPL-2.0-or-later
"""
Randomly corrupted real captures must not cause a crash, a hang or a dissector bug report.

Runs are deterministic. KAFKA_MUTATIONS sets the number of mutated copies per capture (default 2), and
KAFKA_MUTATION_SEED sets the seed.
"""

import os
import random
from pathlib import Path

import pytest

from tests.common.manifest import capture
from tests.common.pcap_reader import frames
from tests.common.pcap_writer import Capture
from tests.common.tshark import Tshark, experts

CAPTURES = [
    "broker-0.10.2-sarama",
    "broker-0.10.2-sasl-v0-scram",
    "broker-0.11.0-java-txn",
    "broker-0.8.2-newproducer-codecs",
    "broker-2.3-java-txn",
    "broker-3.9-kcat",
    "go-franz-4.4",
    "hard-7byte-segments",
    "hard-midstream-small",
    "hard-mss1448",
    "hard-snaplen200",
    "java-4.4-admin",
    "java-4.4-share-group",
    "java-4.4-streams-kip1071",
    "kcat-4.4-acks0",
    "python-kafka-python-4.4",
    "raw-4.4-pipelined",
    "sweep-4.4-broker",
    "zkcluster-3.9-two-brokers",
]
COPIES = int(os.environ.get("KAFKA_MUTATIONS", "2"))
SEED = int(os.environ.get("KAFKA_MUTATION_SEED", "1"))
INTERESTING = [
    b"\0",
    b"\x7f",
    b"\x80",
    b"\xff",
    b"\0\0\0\0",
    b"\x7f\xff\xff\xff",
    b"\x80\0\0\0",
    b"\xff\xff\xff\xff",
    b"\xff" * 10,
]
TIMEOUT_S = 60


def mutate(path: Path, rng: random.Random) -> Capture:
    """Flips bits, overwrites bytes, and drops, duplicates, swaps and truncates frames, each at its own random rate."""
    rates = {
        kind: rng.choice((0, 0.02, 0.2)) for kind in ("flip", "overwrite", "drop", "duplicate", "swap", "truncate")
    }
    mutated = Capture()
    output: list[bytes] = []
    for frame in frames(path):
        data = bytearray(frame.data)
        header = payload_offset(data)
        if header is not None and header < len(data):
            if rng.random() < rates["flip"]:
                data[rng.randrange(header, len(data))] ^= 1 << rng.randrange(8)
            if rng.random() < rates["overwrite"]:
                value = rng.choice(INTERESTING)
                pos = rng.randrange(header, len(data))
                data[pos : pos + len(value)] = value[: len(data) - pos]
            if rng.random() < rates["truncate"]:
                del data[rng.randrange(header, len(data)) :]
        if rng.random() < rates["drop"]:
            continue
        output.append(bytes(data))
        if rng.random() < rates["duplicate"]:
            output.append(bytes(data))
        if rng.random() < rates["swap"] and len(output) > 1:
            output[-1], output[-2] = output[-2], output[-1]
    for data in output:
        mutated.add(data)
    return mutated


def payload_offset(data: bytes) -> int | None:
    """Returns the offset of the TCP payload in an Ethernet frame, or None."""
    if len(data) < 54 or data[12:14] not in (b"\x08\0", b"\x86\xdd"):
        return None
    tcp = 14 + ((data[14] & 15) * 4 if data[12:14] == b"\x08\0" else 40)
    return tcp + (data[tcp + 12] >> 4) * 4 if tcp + 13 < len(data) else None


@pytest.mark.parametrize("copy", range(COPIES))
@pytest.mark.parametrize("name", CAPTURES)
def test_random_corruption(tshark: Tshark, scratch: Path, name: str, copy: int) -> None:
    sample = capture(name)
    rng = random.Random(f"{SEED} {name} {copy}")
    path = mutate(sample.path, rng).write(scratch / "mutated.pcap")
    options = [*sample.options, "-V"] + (["-2"] if copy % 2 else [])
    text = tshark.read(path, options, timeout=TIMEOUT_S).text
    assert "Kafka" in text
    assert "Dissector bug" not in text


def add_noise(path: Path, rng: random.Random) -> Capture:
    """Randomizes 1% of the payload bytes, to trigger a wide variety of expert infos."""
    mutated = Capture()
    for frame in frames(path):
        data = bytearray(frame.data)
        for pos in range(payload_offset(data) or len(data), len(data)):
            if rng.random() < 0.01:
                data[pos] = rng.randrange(256)
        mutated.add(bytes(data))
    return mutated


@pytest.mark.parametrize("copy", range(COPIES))
@pytest.mark.parametrize("name", ["broker-0.10.2-sasl-v0-scram", "broker-0.10.2-java-lz4", "java-4.4-admin"])
def test_filter_finds_expert_infos(tshark: Tshark, scratch: Path, name: str, copy: int) -> None:
    """A filter finds the same expert infos as a visible tree, even though it references none of the affected fields."""
    sample = capture(name)
    path = add_noise(sample.path, random.Random(f"{SEED} {name} {copy}")).write(scratch / "noisy.pcap")
    shown = [packet.number for packet in tshark.kafka(path, sample.options) if experts(packet)]
    found = tshark.read(path, [*sample.options, "-Y", "kafka && _ws.expert"]).text.splitlines()
    assert len(shown) > 5
    assert [int(line.split()[0]) for line in found] == shown
