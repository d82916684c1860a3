# SPDX-License-Identifier: GPL-2.0-or-later
"""Decodes sample captures with Kafka's Java classes and writes one JSON line per message, with frame metadata.

Usage: generate.py RELEASE COMMAND..., where COMMAND runs Oracle.java with the classes of that Kafka release.
"""

import gzip
import json
import subprocess
import sys
from pathlib import Path

from tests.common.manifest import capture
from tests.common.splitter import REQUEST, split

DATA_DIR = Path(__file__).resolve().parent / "data"

# Each capture is listed under the newest Kafka release that supports all of its API versions.
CAPTURES = {
    "4.4.0": [
        "err-4.4-duplicate-batch",
        "go-franz-4.4",
        "java-4.4-admin",
        "java-4.4-classic-two-members",
        "java-4.4-errors",
        "java-4.4-produce-fetch-lz4",
        "java-4.4-produce-fetch-none",
        "java-4.4-share-group",
        "java-4.4-streams-classic",
        "java-4.4-streams-kip1071",
        "java-4.4-transactions",
    ],
    "3.9.2": [
        "broker-0.8.2-oldproducer-gzip",
        "broker-0.9-kafka-python",
        "broker-0.10.2-java-snappy",
        "broker-0.11.0-java-txn",
        "broker-2.3-kcat",
        "broker-3.9-java-zstd",
        "zkcluster-0.10.2-two-brokers",
    ],
}


def generate(name: str, command: list[str]) -> None:
    sample = capture(name)
    pdus = [pdu for pdu in split(sample.path, sample.ports) if pdu.complete and pdu.api_key is not None]
    pdus.sort(key=lambda pdu: (pdu.frame, pdu.offset))
    encoded = "".join(f"{pdu.direction} {pdu.api_key} {pdu.api_version} {pdu.data.hex()}\n" for pdu in pdus)
    decoded = subprocess.run(command, input=encoded, stdout=subprocess.PIPE, check=True, text=True).stdout.splitlines()
    lines = []
    for pdu, body in zip(pdus, decoded, strict=True):
        request = pdu if pdu.direction == REQUEST else pdu.pair
        message = {
            "frame": pdu.frame,
            "time": pdu.time_ns,
            "is_request": pdu is request,
            "request_frame": request.frame,
            "request_time": request.time_ns,
            "response_frame": request.pair.frame if request.pair else None,
            "expects_response": request.expects_response,
            "stream": pdu.stream,
            "size": pdu.length + 4,
            "api_key": pdu.api_key,
            "api_version": pdu.api_version,
            "client_id": request.client_id.decode() if request.client_id is not None else None,
            "body": json.loads(body),
        }
        lines.append(json.dumps(message, separators=(",", ":")) + "\n")
    DATA_DIR.mkdir(exist_ok=True)
    (DATA_DIR / f"{name}.jsonl.gz").write_bytes(gzip.compress("".join(lines).encode(), mtime=0))


if __name__ == "__main__":
    for capture_name in CAPTURES[sys.argv[1]]:
        generate(capture_name, sys.argv[2:])
