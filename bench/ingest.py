# SPDX-License-Identifier: GPL-2.0-or-later
"""Measures the throughput and memory of `kafka-pcap ingest` and `findings`, and of one tshark run.

    build/venv/bin/python -m bench.ingest large 3 10

Repeats a capture from make_captures.py to each size in GB, and prints a Markdown table. The plain tshark run needs more
memory than the capture's size.
"""

import os
import shlex
import struct
import subprocess
import sys
import tempfile
import time
from contextlib import suppress
from pathlib import Path

import duckdb
import psutil

from bench.make_captures import cache_dir
from tests.common.pcap_reader import frames
from tests.common.tshark import REPO, Tshark

TABLES = ("messages", "partitions", "batches", "topic_ids")


def repeat(source: Path, target: Path, size: float) -> None:
    """Appends copies of an IPv4 loopback capture, each later and at another address, until there are `size` bytes."""
    packets = [frame for frame in frames(source) if frame.data[12:14] == b"\x08\0"]
    period = packets[-1].time_ns - packets[0].time_ns + 10**9
    with target.open("wb") as file:
        file.write(struct.pack("<IHHiIII", 0xA1B23C4D, 2, 4, 0, 0, 262144, 1))
        copy = 0
        while file.tell() < size:
            addresses = struct.pack(">BHB", 127, copy, 1) * 2
            for frame in packets:
                when = divmod(frame.time_ns + copy * period, 10**9)
                header = struct.pack("<IIII", *when, len(frame.data), frame.wire_length)
                file.write(header + frame.data[:26] + addresses + frame.data[34:])
            copy += 1
        os.fsync(file.fileno())


def measure(command: list[str], size: int) -> str:
    """Returns the table cells for the throughput, and the sampled peak memory of all processes together."""
    start, peak = time.monotonic(), 0
    process = psutil.Popen(
        command, stdout=subprocess.DEVNULL, env=os.environ | {"PYTHONPATH": str(REPO / "tools/kafka-pcap")}
    )
    while process.poll() is None:
        with suppress(psutil.NoSuchProcess):
            peak = max(peak, sum(each.memory_info().rss for each in [process, *process.children(recursive=True)]))
        time.sleep(0.05)
    if process.returncode != 0:
        raise SystemExit(f"failed: {shlex.join(command)}")
    return f"{size / 1e6 / (time.monotonic() - start):.0f} | {peak / 1e9:.2f}"


def compare(capture: Path) -> None:
    folder, size = capture.parent, capture.stat().st_size

    def report(name: str, command: list[str], messages: Path) -> None:
        cells = measure(command, size)
        rows = duckdb.execute(f"SELECT count(*) FROM '{messages}'").fetchone()[0]
        print(f"| {size / 1e9:.1f} GB | {name} | {cells} | {rows:,} |", flush=True)

    tshark = folder / "tshark"
    tshark.write_text(f'#!/bin/sh\nexec {shlex.join(Tshark().command([]))} "$@"\n')
    tshark.chmod(0o755)
    tables = [f"-zkafka,{table},format=csv,output={folder}/{table}.csv" for table in TABLES]
    report("tshark", [str(tshark), "-nqr", str(capture), *tables], folder / "messages.csv")
    for workers in "1", "2":
        options = ["-o", str(folder / workers), "--tshark", str(tshark), "--workers", workers]
        command = [sys.executable, "-m", "kafka_pcap", "ingest", str(capture), *options]
        report(f"`--workers {workers}`", command, folder / workers / "tables/messages.parquet")
    findings = [sys.executable, "-m", "kafka_pcap", "findings", str(capture), "--tshark", str(tshark), "--workers=2"]
    print(f"| {size / 1e9:.1f} GB | `findings --workers 2` | {measure(findings, size)} | |", flush=True)


def main() -> None:
    if len(sys.argv) < 3:
        raise SystemExit(__doc__)
    print(f"| `{sys.argv[1]}` | run | MB/s | memory (GB) | messages |\n|---|---|--:|--:|--:|")
    for gigabytes in map(float, sys.argv[2:]):
        with tempfile.TemporaryDirectory(dir=cache_dir()) as folder:
            capture = Path(folder, "capture.pcap")
            repeat(cache_dir() / f"{sys.argv[1]}.pcapng", capture, gigabytes * 1e9)
            compare(capture)


if __name__ == "__main__":
    main()
