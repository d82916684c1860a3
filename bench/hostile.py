# SPDX-License-Identifier: GPL-2.0-or-later
"""Measures the CPU time of captures that are built to cause much work, each at its base size and at ten times that.

    python3 -m bench.hostile [CAPTURE…]

Prints a Markdown table. With arguments, measures those captures instead.
"""

import sys
import tempfile
from pathlib import Path

from tests.common import hostile
from tests.common.resource_usage import ResourceUsage, measure_command
from tests.common.tshark import Tshark

RUNS = 3
MODES = {
    "packet list": "",
    "`-V`": "-V -O kafka",
    "findings": "-q -z kafka,findings",
    "topics": "-q -z kafka,topics",
    "`decode=yes`": "-q -z kafka,records,decode=yes",
}


def measure(capture: Path, options: str) -> ResourceUsage:
    command = Tshark().command(["-n", "-r", capture, *options.split()])
    with tempfile.TemporaryFile() as output:
        return min(measure_command(command, output) for _ in range(RUNS))


def print_row(name: str, captures: list[Path]) -> None:
    usages = [[measure(capture, options) for capture in captures] for options in MODES.values()]
    cells = [
        " / ".join(f"{capture.stat().st_size / 1000:,.0f}" for capture in captures),
        *(" / ".join(f"{usage.seconds:.1f}" for usage in mode) for mode in usages),
    ]
    print(f"| `{name}` | {' | '.join(cells)} |", flush=True)


def main() -> None:
    print(f"| | size (kB) | {' | '.join(f'{name} (s)' for name in MODES)} |\n|---|{'--:|' * (len(MODES) + 1)}")
    for name in sys.argv[1:]:
        print_row(Path(name).name, [Path(name)])
    for build in hostile.CASES if len(sys.argv) == 1 else []:
        print_row(build.__name__, [hostile.write(build(size)) for size in (1, 10)])


if __name__ == "__main__":
    main()
