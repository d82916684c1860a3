# SPDX-License-Identifier: GPL-2.0-or-later
"""Measures the CPU time and peak memory of the statistics tables relative to a bare first pass.

    python3 -m bench.tables [--together] [CAPTURE…]

Prints a Markdown table. Defaults to the captures from make_captures.py. --together compares four tables in one run with
each of them alone.
"""

import argparse
import statistics
from pathlib import Path

from bench.make_captures import cache_dir
from tests.common.resource_usage import ResourceUsage, measure_command
from tests.common.tables import TABLES
from tests.common.tshark import Tshark

RUNS = 5
# With -q alone, tshark dissects nothing. This tap forces dissection, but needs no tree and receives no Kafka packets.
BASELINE = "-q -z icmp,srt"
COMMANDS = [*(f"-q -z kafka,{table}" for table in [*TABLES, "srt", "tree"]), "-T fields -e kafka.message_value"]
FOUR_TABLES = [f"-z kafka,{table}" for table in ("findings", "topics,decompress=yes", "batches", "schemas")]
TOGETHER = [f"-q {options}" for options in [*FOUR_TABLES, " ".join(FOUR_TABLES)]]


def measure(capture: Path, options: str) -> ResourceUsage:
    return measure_command(Tshark().command(["-n", "-r", capture, *options.split()]))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--together", action="store_true")
    parser.add_argument("captures", nargs="*", type=Path)
    arguments = parser.parse_args()
    commands = TOGETHER if arguments.together else COMMANDS
    for capture in arguments.captures or sorted(cache_dir().glob("*.pcap*")):
        runs = [{options: measure(capture, options) for options in [BASELINE, *commands]} for _ in range(RUNS)]
        seconds = statistics.median(run[BASELINE][0] for run in runs)
        print(f"\n| {capture.name} (bare pass: {seconds:.2f} s) | time | memory |\n|---|--:|--:|")
        for options in commands:
            ratios = [statistics.median(run[options][i] / run[BASELINE][i] for run in runs) for i in (0, 1)]
            print(f"| `{options}` | {ratios[0]:.2f} | {ratios[1]:.2f} |")


if __name__ == "__main__":
    main()
