# SPDX-License-Identifier: GPL-2.0-or-later
"""Compares `kafka-pcap redact` with `kafka,records`, on the first quarter, the first half and all of a capture.

    build/venv/bin/python -m bench.redact [CAPTURE…]

Prints a Markdown table. Defaults to the captures from make_captures.py.
"""

import os
import shlex
import subprocess
import sys
import tempfile
import time
from contextlib import suppress
from pathlib import Path

import psutil

from bench.make_captures import cache_dir
from tests.common.pcap_reader import frames
from tests.common.tshark import REPO, Tshark


def measure(command: list[str | Path]) -> tuple[float, float, int]:
    """Returns the elapsed and the CPU seconds, and the sampled peak memory of all processes together."""
    start, cpu, peak = time.monotonic(), sum(os.times()[2:4]), 0
    environment = os.environ | {"PYTHONPATH": str(REPO / "tools/kafka-pcap")}
    process = psutil.Popen(command, env=environment, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    while process.poll() is None:
        with suppress(psutil.NoSuchProcess):
            peak = max(peak, sum(each.memory_info().rss for each in [process, *process.children(recursive=True)]))
        time.sleep(0.1)
    if process.returncode != 0:
        raise SystemExit(f"failed: {shlex.join(map(str, command))}")
    return time.monotonic() - start, sum(os.times()[2:4]) - cpu, peak


def compare(capture: Path, folder: Path) -> None:
    tshark, part, output = folder / "tshark", folder / "part.pcapng", folder / "redacted.pcapng"
    tshark.write_text(f'#!/bin/sh\nexec {shlex.join(Tshark().command([]))} "$@"\n')
    tshark.chmod(0o755)
    total = sum(1 for _ in frames(capture))
    for count in total // 4, total // 2, total:
        subprocess.run(["editcap", "-r", capture, part, f"1-{count}"], check=True)
        records = measure([tshark, "-n", "-q", "-r", part, "-z", "kafka,records"])
        redact = measure([sys.executable, "-m", "kafka_pcap", "redact", part, "-o", output, "--tshark", tshark])
        output.unlink()
        print(
            f"| `{capture.stem}` | {part.stat().st_size / 1e6:.0f} | {count:,} | {records[0]:.1f} | {redact[0]:.1f} "
            f"| {redact[0] / records[0]:.1f} | {redact[1] / records[1]:.1f} | {redact[2] / 1e9:.1f} |",
            flush=True,
        )


def main() -> None:
    print("| | MB | packets | `kafka,records` (s) | `redact` (s) | ratio | CPU time ratio | memory (GB) |")
    print("|---|" + "--:|" * 7)
    for capture in list(map(Path, sys.argv[1:])) or sorted(cache_dir().glob("*.pcap*")):
        with tempfile.TemporaryDirectory() as folder:
            compare(capture, Path(folder))


if __name__ == "__main__":
    main()
