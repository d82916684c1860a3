# SPDX-License-Identifier: GPL-2.0-or-later
"""Compares the CPU time of decode=yes with fastavro and json.dumps on a million Avro records. Requires fastavro."""

import argparse
import io
import json
import random
import statistics
import struct
import time
from pathlib import Path

import fastavro

from tests.common.records import Batch, Record
from tests.common.resource_usage import measure_command
from tests.common.tables import table
from tests.common.tshark import Tshark, scratch_dir

RECORDS = 1000  # per batch
BATCHES = 1000
PREFIX = b"\0\0\0\0\1"
# Logical types are left out, because fastavro would spend its time creating Python objects for them.
FIELDS = {
    "id": "long",
    "customer": "string",
    "amount": "double",
    "note": ["null", "string"],
    "skus": {"type": "array", "items": "string"},
}
SCHEMA = {"type": "record", "name": "Order", "fields": [{"name": name, "type": kind} for name, kind in FIELDS.items()]}
PARSED = fastavro.parse_schema(SCHEMA)
MODES = ["-z icmp,srt", "-z kafka,records", "-z kafka,schemas", "-z kafka,records,decode=yes"]


def make_order(number: int) -> dict:
    note = "leave at the door" if number % 2 else None
    skus = [f"SKU-{number % 997 + i}" for i in range(number % 5)]
    return {"id": number, "customer": f"user-{number}", "amount": number % 50_000 / 100, "note": note, "skus": skus}


def encode(order: dict) -> bytes:
    output = io.BytesIO()
    fastavro.schemaless_writer(output, PARSED, order)
    return output.getvalue()


def write_segment(values: list[bytes]) -> Path:
    """Repeats one batch. The CRC does not cover the base offset, so it stays valid."""
    batch = bytes(Batch([Record(i, None, PREFIX + value) for i, value in enumerate(values)]))
    path = scratch_dir() / f"orders-0/{0:020}.log"
    path.parent.mkdir()
    path.write_bytes(b"".join(struct.pack(">q", i * RECORDS) + batch[8:] for i in range(BATCHES)))
    return path


def time_fastavro(values: list[bytes]) -> float:
    start = time.process_time()
    for value in values * BATCHES:
        json.dumps(fastavro.schemaless_reader(io.BytesIO(value), PARSED))
    return time.process_time() - start


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--runs", type=int, default=3, help="runs per measurement (%(default)s)")
    runs = range(parser.parse_args().runs)
    orders = [make_order(number) for number in random.Random(1).sample(range(10**9), RECORDS)]
    values = [encode(order) for order in orders]
    segment, folder = write_segment(values), scratch_dir()
    (folder / "1.avsc").write_text(json.dumps(SCHEMA))
    schemas = ["-o", f"kafka.schema_path:{folder}"]
    last_batch = table(segment, f"records,decode=yes,offsets={(BATCHES - 1) * RECORDS}-", schemas, check_stderr=False)
    if [row["payload"] for row in last_batch] != orders:
        raise SystemExit("the records were not decoded correctly")

    def time_tshark(*options: str) -> float:
        command = Tshark().command(["-n", "-q", "-r", segment, *options])
        return statistics.median(measure_command(command).seconds for _ in runs)

    print("| | without the schema | with the schema |\n|---|--:|--:|")
    for mode in MODES:
        print(f"| `{mode}` | {time_tshark(*mode.split()):.2f} s | {time_tshark(*mode.split(), *schemas):.2f} s |")
    print(f"| fastavro {fastavro.__version__} | | {statistics.median(time_fastavro(values) for _ in runs):.2f} s |")


if __name__ == "__main__":
    main()
