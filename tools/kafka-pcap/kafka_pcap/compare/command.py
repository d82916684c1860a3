# SPDX-License-Identifier: GPL-2.0-or-later
"""The compare command: reads the tables of two captures, and prints what differs."""

import argparse
import json
import sys
from collections import Counter
from collections.abc import Iterator
from dataclasses import asdict, replace
from pathlib import Path

from kafka_pcap import captures, ingest, memory, pipes, problems
from kafka_pcap.compare import differences
from kafka_pcap.compare.differences import Difference
from kafka_pcap.compare.subjects import TABLES, Tables
from kafka_pcap.console import Error, log, printable, use_utf8_output
from kafka_pcap.joined import Joined
from kafka_pcap.overview import whole

MAX_CATEGORY_LINES = 15
MAX_SUBJECT_LINES = 4


def add_arguments(parser: argparse.ArgumentParser) -> None:
    parser.description = (
        "Lists what differs between two captures, most important first: findings, clients, topics, groups, libraries, "
        "settings, rates, latency and lag. The captures may differ in length."
    )
    parser.usage = "%(prog)s [OPTION]... BEFORE AFTER"
    add = parser.add_argument
    add("before", type=Path, metavar="BEFORE", help="the capture from when it worked")
    add("after", type=Path, metavar="AFTER", help="the capture to compare with it")
    add("--format", choices=("text", "json"), default="text", help="output format (default: text)")
    ingest.add_tshark_options(parser, "TLS key log for both captures")


def _scan(path: Path) -> captures.Capture:
    if path.is_dir():
        raise Error(f"{path} is a folder; give one capture, such as the result of mergecap")
    return captures.scan_all([path])[0]


def _read(capture: captures.Capture, args: argparse.Namespace, warnings: list[problems.Problem]) -> tuple[Tables, int]:
    """Returns the tables and the exit status. Adds to `warnings`."""
    options = dict.fromkeys(TABLES, ",format=json")
    try:
        ran = whole.read(Joined([capture]), args.tshark, ingest.tshark_arguments(args), options)
    except memory.OutOfMemory as error:
        remedy = "compare needs a capture that fits in memory, so select a period with editcap -A and -B"
        raise Error(f"{captures.label(capture.path)}: {error}; {remedy}") from error
    tables, name = {table: ran.rows(table) for table in TABLES}, captures.label(capture.path, is_short=True)
    warnings.extend(
        replace(each, source=name) for each in ran.problems if each.severity != "note" or each.kind == "remedy"
    )
    has_traffic = tables["clients"] or tables["findings"] or any(row["turns"] for row in tables["summary"])
    if not (has_traffic and tables["summary"] and tables["summary"][0]["duration"]):
        raise Error(f"{captures.label(capture.path)} has too little readable Kafka traffic to compare")
    return tables, ran.status


def _text(found: list[Difference]) -> Iterator[str]:
    """Yields the output lines, with a limit for each category and subject so that none crowds out the others."""
    counts, omitted = Counter[str | tuple[str, str]](), 0
    for each in found:
        if counts[each.category] < MAX_CATEGORY_LINES and counts[each.category, each.subject] < MAX_SUBJECT_LINES:
            counts.update((each.category, (each.category, each.subject)))
            yield str(each)
        else:
            omitted += 1
    if omitted:
        yield f"and {omitted} more; see --format json"
    if not found:
        yield "No clear differences"


def run(args: argparse.Namespace) -> int:
    """Returns 0, or 2 if a part of a file could not be read. Raises Error or OSError."""
    with pipes.as_files([args.before, args.after]) as paths:
        scanned = list(map(_scan, paths))
        warnings: list[problems.Problem] = []
        try:
            (before, old_status), (after, new_status) = (_read(capture, args, warnings) for capture in scanned)
        finally:
            problems.log_all(warnings)
    found, unknown = differences.find(before, after)
    use_utf8_output()
    if args.format == "json":
        sys.stdout.writelines(json.dumps(asdict(each), separators=(",", ":")) + "\n" for each in found)
    else:
        old, new = (tables["summary"][0]["duration"] for tables in (before, after))
        footer = f"Compared {old:.1f} s of {args.before.name} with {new:.1f} s of {args.after.name}"
        sys.stdout.writelines(printable(line) + "\n" for line in (*_text(found), "", footer))
    sys.stdout.flush()
    if unknown:
        log(f"note: not compared, because a capture does not show it: {', '.join(unknown)}")
    return old_status or new_status
