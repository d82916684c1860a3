# SPDX-License-Identifier: GPL-2.0-or-later
"""Reduces the tables of a capture to what must not depend on the point of capture."""

import json
import re
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

from tests.common.tables import z_option
from tests.common.tshark import Tshark, scratch_dir

CAPTURES = Path(__file__).parent / "captures"
NOTE = "note: connections were captured before and after address translation; the copies were omitted"
TABLES = "findings summary topics producers consumers clients errors groups unanswered timeline messages".split()
FRAMES = re.compile(r"frame|evidence|filter")


@dataclass
class Results:
    tables: dict[str, list[dict]]
    warnings: set[str]


def _without_frames(text: str) -> str:
    return re.sub(r"frame \d+", "frame", text)


def _without_times(value: object) -> object:
    if isinstance(value, list):
        return list(map(_without_times, value))
    if isinstance(value, str):
        return re.sub(r"[\d.]+ m?s\b", "T", value)
    return "T" if isinstance(value, float) else value


def results(path: Path, options: Sequence[str] = (), exact_times: bool = False) -> Results:
    """Runs TABLES at once, and removes frame numbers. Two real captures of a packet also differ in their times."""
    folder = scratch_dir()
    arguments = [word for name in TABLES for word in z_option(f"{name},output={folder / name}")]
    run = Tshark().read(path, ["-q", *options, *arguments], check_stderr=False)
    tables = {}
    for name in TABLES:
        rows = map(json.loads, _without_frames((folder / name).read_text(encoding="utf-8")).splitlines())
        tables[name] = [
            {
                key: value if exact_times else _without_times(value)
                for key, value in row.items()
                if not FRAMES.search(key)
            }
            for row in rows
        ]
    stderr = run.stderr if exact_times else str(_without_times(run.stderr))
    return Results(tables, {_without_frames(line.partition(": ")[2]) for line in stderr.splitlines()})


def record_counts(found: Results) -> dict[tuple[str, int, str], int]:
    """Maps the API, the partition and the client's address to the number of records."""
    return {(row["api"], row["partition"], row["address"]): row["records"] for row in found.tables["topics"]}
