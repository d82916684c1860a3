# SPDX-License-Identifier: GPL-2.0-or-later
"""The report command: ingests captures into a temporary folder, and writes the page for its tables."""

import argparse
import json
import os
import re
import tempfile
from pathlib import Path

from kafka_pcap import files, ingest
from kafka_pcap.console import Error, log
from kafka_pcap.merge import ERROR, NOTE, ROUTINE, UNFINISHED, check_path
from kafka_pcap.parquet import connect_limited
from kafka_pcap.report import page
from kafka_pcap.report.data import TABLES, Tables
from kafka_pcap.report.text import counted
from kafka_pcap.summary import EMPTY

UNNAMED = "may be record contents, so names were omitted"  # Ends a warning of the plugin.
EXAMPLE_NAME = re.compile(r" \(first: .* for topic ID .*\)")  # In the warning about inferred names that were withdrawn.
SIGNATURE = b"Written by kafka-pcap"  # In the footer of a report.
COMPRESSED = re.compile(r"\.(gz|xz|zst|lz4|bz2)$")


def add_arguments(parser: argparse.ArgumentParser) -> None:
    parser.description = (
        "Writes findings, a timeline and charts to one HTML file that works offline and has no record contents. "
        "Instead of captures, give the folder that kafka-pcap ingest wrote."
    )
    parser.add_argument(
        "-o",
        "--output",
        type=Path,
        metavar="FILE",
        help="the HTML file to write (default: the capture's name with .html)",
    )
    ingest.add_options(parser)


def _default_output(captures: list[Path]) -> Path:
    """Returns a name in the current folder, such as incident.html for /tmp/incident.pcap.gz."""
    name = Path(os.path.abspath(captures[0])).name
    stem = name if captures[0].is_dir() else Path(COMPRESSED.sub("", name)).stem
    return Path(f"{stem}.html" if stem and len(captures) == 1 else "kafka-report.html")


def _check_output(output: Path) -> Path:
    """Returns the real path. Raises Error before the long work begins, and if a slip would overwrite a capture."""
    path = files.check_output(output)
    if path.exists() and not (path.is_file() and path.suffix.lower() in (".html", ".htm")):
        raise Error(f"{output} exists and is not an HTML file; choose another name")
    return path


def _check_tables(directory: Path) -> Path:
    """Returns the folder with the tables of an ingest. Raises Error unless they are current and without contents."""
    folder = directory / "tables"
    if (directory / UNFINISHED).exists() or not all((folder / f"{name}.parquet").is_file() for name in TABLES):
        raise Error(f"the tables in {directory} are unfinished; run kafka-pcap ingest again")
    if (folder / "records.parquet").exists():
        raise Error(f"{directory} was ingested with --records, so its findings may quote records; give the captures")
    return folder


def _ingest(args: argparse.Namespace, directory: Path) -> list[str]:
    """Returns the warnings and errors instead of logging them, so that a failure takes one line."""
    lines: list[str] = []
    try:
        ingest.ingest(args, directory, warn=lines.append)
    except Error as error:
        if str(error).startswith("no packets") and lines:
            raise Error(lines[-1].removeprefix(ERROR)) from error
        raise
    return lines


def _check_traffic(tables: Tables, problems: list[str]) -> None:
    """Raises Error unless there is something to report, which may be only connections."""
    totals = tables.totals()
    if not (totals["messages"] or totals["has_tls"] or tables.finding_counts()):
        raise Error(
            next((text for text in problems if EMPTY in text), "; ".join([f"{EMPTY} were found", *problems[:1]]))
        )


def run(args: argparse.Namespace) -> int:
    """Writes the report. Returns 1 if a part of the input could not be read, else 0. Raises Error or OSError."""
    name = args.output or _default_output(args.captures)
    output = _check_output(name)
    if not args.output and output.exists() and SIGNATURE not in output.read_bytes():
        raise Error(f"{name} exists and is not a report; choose a name with -o")
    ingested = ingest.find_ingested(args)
    with files.interruptible(), tempfile.TemporaryDirectory(prefix="kafka-pcap-") as temporary:
        workspace = check_path(Path(temporary))
        directory = ingested or workspace / "ingest"
        lines = [] if ingested else _ingest(args, directory)
        folder = _check_tables(directory)
        warnings = json.loads((folder / "warnings.json").read_bytes())
        earlier_report = f"skipped files that are not captures: 1, such as {output}"
        remarks = [text.removeprefix(NOTE) for text in warnings if text.startswith(NOTE)]
        unknowns = [text for text in remarks if text.startswith(tuple(ROUTINE))]
        notes = [text for text in remarks if text not in unknowns]
        unnamed = [text for text in warnings if text.endswith(UNNAMED)]
        problems = [
            EXAMPLE_NAME.sub("", text)
            for text in warnings
            if not text.startswith(NOTE) and text not in (earlier_report, *unnamed)
        ]
        with connect_limited(workspace / "spill") as db:
            db.execute("SET enable_progress_bar = false; SET TimeZone = 'UTC'")
            tables = Tables(db, folder)
            _check_traffic(tables, problems)
            for line in *lines, "writing the report":
                log(line)
            if count := tables.unnamed_messages():  # The windows overlap, so their counts are less accurate.
                unnamed = [f"{counted(count, 'unconfirmed message')} {UNNAMED}"]
            document = page.render(tables, problems, unnamed + notes, unknowns)
        with files.replacing(output) as file:
            file.write(document.encode())
    log(f"wrote {name}")
    return 1 if any(problem.startswith(ERROR) for problem in problems) else 0
