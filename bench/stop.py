# SPDX-License-Identifier: GPL-2.0-or-later
"""Measures how long the real Wireshark takes to renew the packet list when a live capture stops."""

import argparse
import time
from contextlib import closing, redirect_stdout

from bench.run import markdown
from tests.common.traffic import Client, Topic, Traffic
from tests.common.tshark import scratch_dir
from tests.gui.desktop import Desktop, wait_for
from tests.gui.wireshark import LiveCapture, pcap_records


def generate(count: int) -> list[bytes]:
    """Returns packets with small Produce requests. The first ones show lost records, which turns the light red."""
    traffic = Traffic()
    for broker in (1, 2):
        Client(traffic, "loser", broker=broker).on(Topic("lost")).produce(traffic.batch(broker + 1), 10)
    producer = Client(traffic, "shop").on(Topic("orders"))
    for offset in range(count // 2):
        producer.produce(traffic.batch(), offset)
    return pcap_records(traffic.write(scratch_dir() / "producer.pcap"))[:count]


def measure(desktop: Desktop, records: list[bytes]) -> list[str]:
    """Returns the cells of one row. Stop is over when the expert light reflects the findings."""
    with redirect_stdout(None), LiveCapture(desktop, records) as gui:
        gui.send()
        gui.read("findings", len(records))
        start = time.monotonic()
        gui.stop()
        wait_for("the red light", gui.has_red_light)
        seconds = time.monotonic() - start
        is_skipped = "out of date" in gui.read("findings")
    return [f"{len(records):,}", f"{seconds:.1f}", "skipped" if is_skipped else "renewed"]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("packets", type=int, nargs="*", default=[10_000, 500_000])
    with closing(Desktop()) as desktop:
        rows = [measure(desktop, generate(count)) for count in parser.parse_args().packets]
    print(markdown([["packets", "Stop (s)", "packet list"], ["--:", "--:", "---"], *rows]))


if __name__ == "__main__":
    main()
