# SPDX-License-Identifier: GPL-2.0-or-later
"""The report command: ingests captures into a temporary folder, and writes the page for its tables."""

import argparse
import json
import re
import tempfile
from pathlib import Path

import duckdb

from kafka_pcap import files, ingest
from kafka_pcap.console import Error, log
from kafka_pcap.merge import ERROR, NOTE, UNFINISHED, check_path, is_outdated
from kafka_pcap.report import page
from kafka_pcap.report.data import TABLES, Tables
from kafka_pcap.report.text import counted

UNNAMED = "may be record contents, so names were omitted"  # Ends a warning of the plugin.
EXAMPLE_NAME = re.compile(r" \(first: .* for topic ID .*\)")  # In the warning about inferred names that were withdrawn.


def add_arguments(parser: argparse.ArgumentParser) -> None:
    parser.description = (
        "Writes findings, a timeline and charts to one HTML file that works offline and has no record contents. "
        "Instead of captures, give the folder that kafka-pcap ingest wrote."
    )
    parser.add_argument("-o", "--output", required=True, type=Path, metavar="FILE", help="the HTML file to write")
    ingest.add_options(parser)


def _check_output(output: Path) -> Path:
    """Returns the real path. Raises Error before the long work begins, and if a slip would overwrite a capture."""
    path = files.check_output(output)
    if path.exists() and not (path.is_file() and path.suffix.lower() in (".html", ".htm")):
        raise Error(f"{output} exists and is not an HTML file; choose another name")
    return path


def _check_tables(directory: Path) -> Path:
    """Returns the folder with the tables of an ingest. Raises Error unless they are current and without contents."""
    folder = directory / "tables"
    if (
        (directory / UNFINISHED).exists()
        or not all((folder / f"{name}.parquet").is_file() for name in TABLES)
        or is_outdated(folder)
    ):
        raise Error(f"the tables in {directory} are unfinished or outdated; run kafka-pcap ingest again")
    if (folder / "records.parquet").exists():
        raise Error(f"{directory} was ingested with --records, so its findings may quote records; give the captures")
    return folder


def run(args: argparse.Namespace) -> int:
    """Writes the report. Returns 1 if a part of the input could not be read, else 0. Raises Error or OSError."""
    output = _check_output(args.output)
    ingested = [path for path in args.captures if (path / ingest.MARKER).exists()]
    if ingested and len(args.captures) > 1:
        raise Error(f"{ingested[0]} was written by kafka-pcap ingest, so it must be the only input")
    with files.interruptible(), tempfile.TemporaryDirectory(prefix="kafka-pcap-") as temporary:
        workspace = check_path(Path(temporary))
        directory = check_path(ingested[0]) if ingested else workspace / "ingest"
        if not ingested:
            ingest.ingest(args, directory)
        folder = _check_tables(directory)
        warnings = json.loads((folder / "warnings.json").read_bytes())
        earlier_report = f"skipped files that are not captures: 1, such as {output}"
        remarks = [text.removeprefix(NOTE) for text in warnings if text.startswith(NOTE)]
        unnamed = [text for text in warnings if text.endswith(UNNAMED)]
        problems = [
            EXAMPLE_NAME.sub("", text)
            for text in warnings
            if not text.startswith(NOTE) and text not in (earlier_report, *unnamed)
        ]
        log("writing the report")
        config = {"memory_limit": "900MB", "threads": 2, "temp_directory": str(workspace / "spill")}
        with duckdb.connect(config=config) as db:
            db.execute("SET enable_progress_bar = false; SET TimeZone = 'UTC'")
            tables = Tables(db, folder)
            if count := tables.unnamed_messages():  # The windows overlap, so their counts are less accurate.
                unnamed = [f"{counted(count, 'unconfirmed message')} {UNNAMED}"]
            document = page.render(tables, problems, unnamed + remarks)
        with files.replacing(output) as file:
            file.write(document.encode())
    log(f"wrote {args.output}")
    return 1 if any(problem.startswith(ERROR) for problem in problems) else 0
