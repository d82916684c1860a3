# SPDX-License-Identifier: GPL-2.0-or-later
"""Runs the -z kafka,<table> statistics and parses their JSON output."""

import base64
import json
import re
from collections.abc import Sequence
from pathlib import Path

from tests.common.tshark import REPO, Result, Tshark

TABLES = re.findall(
    r"kafka_(\w+)_table;", (REPO / "plugin/analyzer/report/tables/tables.h").read_text(encoding="utf-8")
)


def z_option(spec: str, output_format: str = "json") -> list[str]:
    """Returns tshark's arguments for `spec`, a table name with optional options and filter, such as "slow,limit=3"."""
    name, *rest = spec.split(",")
    return ["-z", ",".join(["kafka", name, f"format={output_format}", *rest])]


def run_table(path: Path, spec: str, options: Sequence[str] = (), output_format: str = "json", **kwargs) -> Result:
    return Tshark().read(path, ["-q", *options, *z_option(spec, output_format)], **kwargs)


def parse_rows(result: Result) -> list[dict]:
    return [json.loads(line) for line in result.stdout.splitlines()]


def table(path: Path, spec: str, options: Sequence[str] = (), **kwargs) -> list[dict]:
    """Returns the rows of a table. Any warning is an error, unless check_stderr=False."""
    return parse_rows(run_table(path, spec, options, **kwargs))


def table_with_warnings(path: Path, spec: str, options: Sequence[str] = ()) -> tuple[list[dict], list[str]]:
    result = run_table(path, spec, options, check_stderr=False)
    return parse_rows(result), [line for line in result.warnings if line.startswith("kafka,")]


def measured(path: Path, options: Sequence[str] = ()) -> dict[str, str]:
    """Returns the lines with which kafka,findings ends, by label."""
    stderr = run_table(path, "findings", options, check_stderr=False).stderr
    return dict(re.findall(r"(?m)^kafka,findings: note: measured (\w+): (.*)", stderr))


def pick(row: dict, *names: str) -> tuple:
    return tuple(row[name] for name in names)


def to_hex(record: dict, name: str) -> str | None:
    """Returns the "key" or "payload" of a record in hexadecimal, whether it is text or binary."""
    if f"{name}_base64" in record:
        return base64.b64decode(record[f"{name}_base64"]).hex()
    return None if record[name] is None else record[name].encode().hex()


def text_of(finding: dict) -> str:
    """Returns the title, observation and causes of a row of kafka,findings."""
    parts = f"{finding['title']}.", finding["observed"], finding["cause"], *finding["possible_causes"]
    return " ".join(filter(None, parts))
