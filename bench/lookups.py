# SPDX-License-Identifier: GPL-2.0-or-later
"""Measures tshark's CPU time and memory for unrelated DNS lookups, with and without the plugin."""

import argparse
from pathlib import Path

from tests.common.resolver import Resolver
from tests.common.resource_usage import measure_command
from tests.common.routed import NAMES
from tests.common.traffic import Client, Traffic
from tests.common.tshark import Tshark, scratch_dir


def write_capture(count: int, path: Path) -> Path:
    """Writes a Metadata exchange with host names, and `count` lookups of distinct other names."""
    traffic = Traffic()
    Client(traffic).metadata(NAMES)
    for number in range(count):
        Resolver(traffic, port=40000 + number % 20000).ask(f"host-{number}.shop.svc.cluster.local", "10.9.9.9")
    return traffic.write(path)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--count", type=int, default=1000000, help="number of lookups (%(default)s)")
    parser.add_argument("--runs", type=int, default=3, help="number of runs; the minimum is reported (%(default)s)")
    arguments = parser.parse_args()
    options = ["-n", "-r", str(write_capture(arguments.count, scratch_dir() / "lookups.pcap")), "-q", "-z", "io,phs"]
    commands = {"built-in": Tshark(plugin=False).command(options), "plugin": Tshark().command(options)}
    runs = [{name: measure_command(command) for name, command in commands.items()} for _ in range(arguments.runs)]
    for name in commands:
        best = min(run[name] for run in runs)
        print(f"{name}: {best.seconds:.1f} s, {best.memory / 2**20:.0f} MiB")


if __name__ == "__main__":
    main()
