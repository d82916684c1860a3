# SPDX-License-Identifier: GPL-2.0-or-later
"""Compares the CPU time of tshark and Kafka's DumpLogSegments on a 1 GiB log segment.

Prints a Markdown table. Uses the same jars as make_captures.py.
"""

import argparse
import statistics
import struct
from pathlib import Path

from bench.make_captures import cache_dir, fetch_jars
from tests.common.records import Batch, Record
from tests.common.resource_usage import measure_command
from tests.common.tshark import Tshark, scratch_dir

SIZE = 1 << 30
RECORDS = 100  # per batch, about 16 KiB
TASKS = {
    "verify checksums": (["-Y", "kafka.batch_crc.bad"], []),
    "print records": (["-q", "-z", "kafka,records"], ["--print-data-log"]),
}


def make_segment(directory: Path) -> Path:
    """Writes a segment by repeating one batch. The CRC does not cover the base offset, so it stays valid."""
    batch = bytes(Batch([Record(i, b"key-%06d" % i, bytes([65 + i % 26]) * 150) for i in range(RECORDS)]))
    path = directory / f"{0:020}.log"
    with path.open("wb") as file:
        for i in range(SIZE // len(batch)):
            file.write(struct.pack(">q", i * RECORDS) + batch[8:])
    return path


def main() -> None:
    parser = argparse.ArgumentParser(description="Compares tshark with Kafka's dump tool.")
    parser.add_argument("--runs", type=int, default=5, help="interleaved runs per tool (%(default)s)")
    runs = parser.parse_args().runs
    fetch_jars("broker", cache_dir())
    dump = ["java", "-cp", f"{cache_dir()}/libs/broker/*", "kafka.tools.DumpLogSegments", "--files"]
    directory = scratch_dir() / "orders-0"
    directory.mkdir()
    segment = make_segment(directory)
    print("| | tshark | dump tool | speedup |\n|---|--:|--:|--:|")
    for name, (tshark_args, dump_args) in TASKS.items():
        pairs = [
            (
                measure_command(Tshark().command(["-n", "-r", segment, *tshark_args])).seconds,
                measure_command([*dump, str(segment), *dump_args]).seconds,
            )
            for _ in range(runs)
        ]
        times = [statistics.median(column) for column in zip(*pairs, strict=False)]
        ratios = [tool / tshark for tshark, tool in pairs]
        ratio = f"{statistics.median(ratios):.1f} ({min(ratios):.1f} to {max(ratios):.1f})"
        print(f"| {name} | {times[0]:.2f} s | {times[1]:.2f} s | {ratio} |", flush=True)


if __name__ == "__main__":
    main()
