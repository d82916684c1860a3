# SPDX-License-Identifier: GPL-2.0-or-later
"""Measures what the plugin costs on captures without Kafka, relative to tshark without the plugin."""

import argparse
import os
import statistics
from concurrent.futures import ProcessPoolExecutor
from pathlib import Path

from bench.make_captures import cache_dir
from bench.run import PLUGINS, Cost, Stage, Tshark, enter_mount_namespace, markdown, names
from tests.common import bystanders

# Each kind of traffic has a function that generates it, and a number of connections.
TRAFFIC = {
    "syn": (bystanders.syn_flood, 200_000),
    "http": (bystanders.http_requests, 30_000),
    "tls": (bystanders.tls_requests, 30_000),
    "download": (bystanders.tls_downloads, 100),
}
DISABLED = ["--disable-protocol", "kafka"]


def write_capture(kind: str) -> None:
    """Generates a capture in the cache, unless it is already there."""
    generate, count = TRAFFIC[kind]
    path = cache_dir() / f"{kind}.pcap"
    if not path.exists():
        path.parent.mkdir(parents=True, exist_ok=True)
        generate(count).write(path)


def measure(tshark: Tshark, capture: Path, options: list[str], runs: int) -> list[str]:
    """Returns the cells of one row. Each pair of variants runs concurrently, so that load affects both equally."""
    cells = []
    for extra in ([], DISABLED):
        arguments = ["-n", "-r", tshark.chroot_path(capture), *options, *extra]
        without, plugin = Cost(), Cost()
        for _ in range(runs):
            tshark.measure(
                [
                    (tshark.command_line("built-in", arguments), without),
                    (tshark.command_line("plugin", arguments), plugin),
                ]
            )
        if not extra:
            cells += [f"{statistics.median(without.seconds):.1f}", f"{without.memory():.0f}"]
        time_ratio = statistics.median(a / b for a, b in zip(plugin.seconds, without.seconds, strict=True))
        cells += [f"{time_ratio:.2f}", f"{plugin.memory() / without.memory():.2f}"]
    return cells


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--plugin-dir", type=Path, default=PLUGINS, help="WIRESHARK_PLUGIN_DIR (%(default)s)")
    parser.add_argument("--chroot", type=Path, default=Path("/"), help="chroot to run tshark in; requires root")
    parser.add_argument("--traffic", default=",".join(TRAFFIC), help="comma-separated kinds (%(default)s)")
    parser.add_argument("--two-pass", action="store_true", help="add -2, which also runs the detectors")
    parser.add_argument("--runs", type=int, default=3, help="number of runs; the median is reported (%(default)s)")
    arguments = parser.parse_args()
    kinds = names(arguments.traffic, tuple(TRAFFIC), parser)
    enter_mount_namespace()
    # Use another process, because tshark would inherit the peak memory of this one.
    with ProcessPoolExecutor(1) as pool:
        list(pool.map(write_capture, kinds))
    os.sched_setaffinity(0, {max(os.sched_getaffinity(0))})
    header = ["traffic", "tshark, s", "tshark, MiB", "time", "memory", "time, disabled", "memory, disabled"]
    rows = [header, ["---"] + ["--:"] * (len(header) - 1)]
    root = arguments.chroot.resolve()
    stage = Stage(root, arguments.plugin_dir.resolve(), cache_dir())
    try:
        tshark = Tshark("tshark", root, stage)
        options = ["-2"] if arguments.two_pass else []
        rows += [[kind, *measure(tshark, stage.captures / f"{kind}.pcap", options, arguments.runs)] for kind in kinds]
    finally:
        stage.remove()
    print(markdown(rows))


if __name__ == "__main__":
    main()
