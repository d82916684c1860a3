# SPDX-License-Identifier: GPL-2.0-or-later
"""Measures the throughput and memory of `kafka-pcap ingest` and `findings`, and of tshark with the same tables.

    PYTHONPATH=tools/kafka-pcap build/venv/bin/python -m bench.ingest large 3 10

Repeats a capture from make_captures.py to each size in GB, and prints a Markdown table and the ratios of the times.
Fails if the findings differ from tshark's, or if the tables depend on the workers.
"""

import os
import shlex
import struct
import sys
import tempfile
import time
from contextlib import suppress
from dataclasses import dataclass
from importlib.util import find_spec
from pathlib import Path

import duckdb
import psutil
from distributed import LocalCluster

from bench.make_captures import cache_dir
from tests.common.pcap_reader import frames
from tests.common.tshark import Tshark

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


@dataclass(frozen=True)
class Run:
    seconds: float
    memory: int  # The sampled peak of all processes together, in bytes.
    output: bytes


def measure(command: list[str]) -> Run:
    start, peak = time.monotonic(), 0
    with tempfile.TemporaryFile() as output:
        process = psutil.Popen(command, stdout=output)
        while process.poll() is None:
            with suppress(psutil.NoSuchProcess):
                peak = max(peak, sum(each.memory_info().rss for each in psutil.Process().children(recursive=True)))
            time.sleep(0.1)
        if process.returncode != 0:
            raise SystemExit(f"failed: {shlex.join(command)}")
        output.seek(0)
        return Run(time.monotonic() - start, peak, output.read())


def digests(folder: Path) -> dict[str, tuple[int, int]]:
    """Returns the number of rows in each table of an ingest, and a hash that does not depend on their order."""
    query = "SELECT count(*), sum(hash(t::VARCHAR)) FROM read_parquet(?) t"
    return {path.stem: duckdb.execute(query, [str(path)]).fetchone() for path in folder.glob("tables/*.parquet")}


def compare(capture: Path) -> None:
    folder, size = capture.parent, capture.stat().st_size
    tshark = folder / "tshark"
    tshark.write_text(f'#!/bin/sh\nexec {shlex.join(Tshark().command([]))} "$@"\n')
    tshark.chmod(0o755)

    def report(name: str, command: list[str]) -> Run:
        run = measure(command)
        cells = f"{run.seconds:.1f} | {size / 1e6 / run.seconds:.0f} | {run.memory / 1e9:.2f}"
        print(f"| {size / 1e9:.1f} GB | {name} | {cells} |", flush=True)
        return run

    def kafka_pcap(command: str, *options: str) -> list[str]:
        return [sys.executable, "-m", "kafka_pcap", command, str(capture), f"--tshark={tshark}", *options]

    plain = [str(tshark), "-nqr", str(capture)]
    expected = report("tshark, findings", [*plain, "-zkafka,findings"])
    findings = report("`kafka-pcap findings`", kafka_pcap("findings"))
    tables = [f"-zkafka,{table},format=csv,output={folder}/{table}.csv" for table in TABLES]
    report("tshark, four tables", [*plain, *tables])
    one = report("`ingest`, one worker", kafka_pcap("ingest", f"--output={folder}/one", "--workers=1"))
    two = report("`ingest`, two workers", kafka_pcap("ingest", f"--output={folder}/two", "--workers=2"))
    with LocalCluster(n_workers=2, threads_per_worker=1, dashboard_address="127.0.0.1:0") as cluster:
        scheduler = f"--scheduler={cluster.scheduler_address}"
        report("`ingest`, two Dask workers", kafka_pcap("ingest", f"--output={folder}/dask", scheduler))

    if findings.output != expected.output:
        raise SystemExit("the findings differ from those of tshark")
    stored = digests(folder / "one")
    for name in "two", "dask":
        if different := dict(stored.items() ^ digests(folder / name).items()):
            raise SystemExit(f"tables that differ between the runs 'one' and '{name}': {', '.join(different)}")
    (messages,) = duckdb.execute(f"SELECT count(*) FROM '{folder}/messages.csv'").fetchone()
    if stored["messages"][0] != messages:
        raise SystemExit(f"ingest has {stored['messages'][0]:,} messages, but tshark has {messages:,}")
    print(f"\nThe findings and {len(stored)} tables are equal, with {messages:,} messages.")
    print(f"findings takes {findings.seconds / expected.seconds:.2f} times as long as tshark (aim: at most 1.2).")
    print(f"Two workers are {one.seconds / two.seconds:.2f} times as fast as one (aim: at least 1.4).\n")


def main() -> None:
    if len(sys.argv) < 3 or not find_spec("kafka_pcap"):
        raise SystemExit(__doc__)
    for gigabytes in map(float, sys.argv[2:]):
        print(f"| `{sys.argv[1]}` | run | seconds | MB/s | memory (GB) |\n|---|---|--:|--:|--:|")
        with tempfile.TemporaryDirectory(dir=cache_dir()) as folder:
            capture = Path(folder, "capture.pcap")
            repeat(cache_dir() / f"{sys.argv[1]}.pcapng", capture, gigabytes * 1e9)
            compare(capture)


if __name__ == "__main__":
    main()
