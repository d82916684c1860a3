# SPDX-License-Identifier: GPL-2.0-or-later
"""Checks that Kafka's own classes read every redacted batch that was valid. Needs a JDK and Maven.

    build/venv/bin/python -m tests.kafka_pcap.redact.kafka_classes [all]

Without "all", it uses a few captures that cover every format and codec.
"""

import os
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from tests.common.broker import java
from tests.common.cases import CASES, case
from tests.common.manifest import capture, captures
from tests.common.splitter import split
from tests.common.tshark import scratch_dir
from tests.kafka_pcap.record_clients.check import record_environment

QUICK = [
    "broker-0.8.2-newproducer-codecs",
    *(f"broker-0.10.2-java-{codec}" for codec in ("none", "gzip", "snappy", "lz4")),
    *(f"java-4.4-produce-fetch-{codec}" for codec in ("none", "gzip", "snappy", "lz4", "zstd")),
]
FORMATS_AND_CODECS = 13  # zstd needs magic 2.
PRODUCE, FETCH, SHARE_FETCH = 0, 1, 78
DRILL_PORTS = range(9092, 9100)


def pairs(path: Path, ports: frozenset[int] | range) -> bytes:
    """Returns the input of ReadBatches.java for the complete, unencrypted messages that can have records."""
    output = scratch_dir() / "redacted.pcapng"
    command = [sys.executable, "-m", "kafka_pcap", "redact", path, "-o", output, "--ports", ",".join(map(str, ports))]
    result = subprocess.run(command, capture_output=True, text=True, check=False)
    assert result.returncode == 0, result.stderr
    redacted = {(path, pdu.stream, pdu.direction, pdu.offset): pdu.data for pdu in split(output, ports)}
    return b"".join(
        len(data).to_bytes(4) + data
        for pdu in split(path, ports)
        if pdu.complete and pdu.api_key in (PRODUCE, FETCH, SHARE_FETCH)
        for data in (pdu.data, redacted[path, pdu.stream, pdu.direction, pdu.offset])
    )


def main() -> None:
    os.environ.update(record_environment())
    is_all = sys.argv[1:] == ["all"]
    inputs = [(sample.path, sample.ports) for sample in (captures() if is_all else map(capture, QUICK))]
    if is_all:
        names = sorted(path.name.partition(".")[0] for path in CASES.glob("drills/*.xz"))
        inputs += [(case(f"drills/{name}"), DRILL_PORTS) for name in names]
    command = java(Path(__file__).with_name("ReadBatches.java"))
    with ThreadPoolExecutor(2) as threads:
        data = b"".join(threads.map(lambda arguments: pairs(*arguments), inputs))
    counts = subprocess.run(command, input=data + bytes(4), stdout=subprocess.PIPE, check=True).stdout.decode()
    print(counts, end="")
    if len(counts.splitlines()) != FORMATS_AND_CODECS:
        sys.exit("some formats or codecs were not covered")


if __name__ == "__main__":
    main()
