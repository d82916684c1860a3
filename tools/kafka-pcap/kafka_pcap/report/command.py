# SPDX-License-Identifier: GPL-2.0-or-later
"""The report command: ingests captures into a temporary folder, and writes the page for its tables."""

import argparse
import os
import re
import tempfile
from dataclasses import replace
from pathlib import Path

from kafka_pcap import files, ingest, pipes, problems, sql
from kafka_pcap.console import Error, log
from kafka_pcap.merge import ROUTINE, UNFINISHED, check_path
from kafka_pcap.parquet import connect_limited
from kafka_pcap.problems import Problem
from kafka_pcap.report import page
from kafka_pcap.report.data import TABLES, Tables
from kafka_pcap.report.text import counted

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
    return Path(
        f"{stem}.html" if stem and len(captures) == 1 and not pipes.is_pipe(captures[0]) else "kafka-report.html"
    )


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


def _check_traffic(tables: Tables, found: list[Problem]) -> None:
    """Raises Error unless there is something to report, which may be only connections."""
    totals = tables.totals()
    if not (totals["messages"] or totals["has_tls"] or tables.finding_counts()):
        reasons = [each.message for each in found if each.severity != "note"]
        default = "; ".join(["no Kafka messages were found", *reasons[:1]])
        raise Error(next((each.message for each in found if each.kind in problems.NO_MESSAGES), default))


def _render(tables: Tables, found: list[Problem]) -> str:
    """Sorts the problems into the sections of the page. Their details are omitted, because they quote the capture."""
    gaps, unnamed, notes, unknowns = [], [], [], []
    for each in problems.join_encrypted(found):
        text = replace(each, detail=None).message
        if each.kind == "unconfirmed-names":
            unnamed.append(text)
        elif each.kind in ROUTINE:
            unknowns.append(text)
        elif each.severity == "note":
            notes.append(text)
        else:
            gaps.append(f"error: {text}" if each.severity == "error" else text)
    if count := tables.unnamed_messages():  # The windows overlap, so their counts are less accurate.
        unnamed = [f"{counted(count, 'unconfirmed message')} may be record contents, so names were omitted"]
    return page.render(tables, gaps, unnamed + notes, unknowns)


def run(args: argparse.Namespace) -> int:
    """Writes the report. Returns 1 if a part of the input could not be read, else 0. Raises Error or OSError."""
    name = args.output or _default_output(args.captures)
    output = _check_output(name)
    if not args.output and output.exists() and SIGNATURE not in output.read_bytes():
        raise Error(f"{name} exists and is not a report; choose a name with -o")
    ingested = ingest.find_ingested(args)
    with pipes.as_files(args.captures) as inputs, tempfile.TemporaryDirectory(prefix="kafka-pcap-") as temporary:
        workspace = check_path(Path(temporary))
        directory = ingested or workspace / "ingest"
        logged = [] if ingested else ingest.ingest(inputs, args, directory, exclude=[output])
        folder = _check_tables(directory)
        found = sql.read_problems(directory)
        with connect_limited(workspace / "spill") as db:
            db.execute("SET enable_progress_bar = false; SET TimeZone = 'UTC'")
            tables = Tables(db, folder)
            _check_traffic(tables, found)
            problems.log_all(each for each in logged if each.severity != "note" or each.kind == "remedy")
            log("writing the report")
            document = _render(tables, found)
        with files.replacing(output) as file:
            file.write(document.encode())
    log(f"wrote {name}")
    return 1 if problems.has_error(found) else 0
