# SPDX-License-Identifier: GPL-2.0-or-later
"""Compares the Avro decoder with fastavro. KAFKA_AVRO_CORPUS names another corpus written by regenerate.py."""

import gzip
import json
import os
import struct
import subprocess
from pathlib import Path
from typing import Any

from tests.common.tshark import REPO

CORPUS = Path(os.environ.get("KAFKA_AVRO_CORPUS", Path(__file__).with_name("corpus.jsonl.gz")))
PROGRAM = Path(os.environ.get("KAFKA_BUILD_DIR", REPO / "build")) / "tests" / "dump_avro"


def same(actual: Any, expected: Any) -> bool:
    if type(actual) is not type(expected):
        return False
    if isinstance(expected, dict):
        return list(actual) == list(expected) and all(map(same, actual.values(), expected.values()))
    if isinstance(expected, list):
        return len(actual) == len(expected) and all(map(same, actual, expected))
    if isinstance(expected, float) and actual != expected:
        # fastavro widens floats to doubles.
        return struct.unpack("f", struct.pack("f", actual)) == (expected,)
    return actual == expected


def test_random_schemas() -> None:
    cases = [json.loads(line) for line in gzip.decompress(CORPUS.read_bytes()).splitlines()]
    assert cases
    text = "".join("\t".join([case["data"], *map(json.dumps, case["schemas"])]) + "\n" for case in cases)
    output = subprocess.run([PROGRAM], input=text.encode(), stdout=subprocess.PIPE, check=True).stdout
    for case, line in zip(cases, output.splitlines(), strict=True):
        fingerprint, value = line.decode().split(" ", 1)
        assert same(json.loads(value), case["value"]), (line, case)
        assert bytes.fromhex(fingerprint)[::-1].hex() == case["fingerprint"], case
