# SPDX-License-Identifier: GPL-2.0-or-later
"""The commands summary, findings, measurements and timeline, which print the plugin's tables of the same names.

The plugin prints the table of one file. Several files are joined. Files that cannot be joined are ingested, and so is
any input on which tshark runs out of memory. Then the rows get the names of their files and are printed here.
"""

import argparse
import json
import shlex
import sys
import tempfile
from collections.abc import Iterator
from dataclasses import dataclass, replace
from functools import partial
from pathlib import Path

from kafka_pcap import captures, chunks, ingest, memory, pipes, plugin, problems, rings, sql
from kafka_pcap.console import Error, Unreadable, log, printable, use_utf8_output
from kafka_pcap.findings import ADDED_COLUMNS, SEVERITIES, Finding, combine
from kafka_pcap.joined import Joined, join
from kafka_pcap.merge import ROUTINE, check_path
from kafka_pcap.overview import layout, whole
from kafka_pcap.parquet import Row
from kafka_pcap.problems import Problem
from kafka_pcap.report.text import common_folder

SELECTIONS = ("topic", "group")
OPTIONS = (*SELECTIONS, "fail", "full", "merge")
DEFAULT_FULL = 5
MAX_WINDOWS = 3  # Maximum number of windows whose measurements follow the findings.


@dataclass(frozen=True)
class Result:
    """A table about several files. Its frames are numbered as in their files."""

    columns: list[str]
    rows: list[Row]
    measurements: list[Row]
    problems: list[Problem]
    files: list[str]
    start: float | None  # Unix time of the first packet. None if the files were examined in several parts.
    absence: str | None  # The plugin's sentence if there are no findings. Likewise None for several parts.
    is_readable: bool


def _options(args: argparse.Namespace, *names: str) -> str:
    """Returns those of the table's options that are set, each after a comma."""
    values = {name: getattr(args, name, None) for name in names}
    return "".join(f",{name}={plugin.quote(value)}" for name, value in values.items() if value is not None)


def _describe_absence(result: Result, noun: str) -> str:
    """Returns the sentence for a table without rows."""
    if result.absence and noun == "findings":
        return result.absence
    if any(each.kind == "findings-off" for each in result.problems):
        return "Findings are turned off"
    if not result.is_readable:
        return "No Kafka messages could be read"
    is_filtered = any(each.kind == f"filtered-{noun}" for each in result.problems)
    has_gaps = any(each.severity != "note" for each in result.problems)
    return f"No {noun}" + " match the filter" * is_filtered + " in what could be read" * has_gaps


def _column_names(args: argparse.Namespace, table: str) -> list[str]:
    """Only CSV needs the names, and asking for them takes a start of tshark."""
    columns = plugin.columns(args.tshark, table) if args.format == "csv" else []
    return [column.name for column in columns if not column.is_optional]


def _write_rows(columns: list[str], rows: list[Row], format_name: str) -> None:
    """Prints CSV or JSON as the plugin does."""

    def encode(value: object) -> str:
        return f"{value:.6f}" if isinstance(value, float) else json.dumps(value, separators=(",", ":"))

    table = (
        [each if each is None or isinstance(each, str) else encode(each) for each in map(row.get, columns)]
        for row in rows
    )
    sql.write_lines(sql.csv_lines([columns, *table]) if format_name == "csv" else map(encode, rows))


def _number(text: str) -> int:
    if not text.isdecimal():
        raise argparse.ArgumentTypeError("expected a number")
    return int(text)


class _Once(argparse.Action):
    """Rejects a repeated option, whose earlier value would be ignored."""

    def __call__(
        self, parser: argparse.ArgumentParser, args: argparse.Namespace, value: object, option: str | None = None
    ) -> None:
        if getattr(args, self.dest) is not None:
            parser.error(f"{option} can be given only once")
        setattr(args, self.dest, value)


@dataclass(frozen=True)
class Command:
    table: str
    description: str

    def add_arguments(self, parser: argparse.ArgumentParser) -> None:
        parser.description = self.description
        add = parser.add_argument
        add("--format", choices=sql.FORMATS, default="text", help="output format (default: text)")
        add("--fail", choices=SEVERITIES, help="exit with 20 for a finding this severe, or 21 if too little was read")
        for name in SELECTIONS if self.table in ("findings", "timeline") else ():
            add(f"--{name}", action=_Once, metavar="NAME", help=f"hide what concerns only other {name}s")
        if self.table == "findings":
            add("--full", type=_number, metavar="N", help=f"findings to show in full (default: {DEFAULT_FULL})")
            add("--merge", choices=("no", "yes"), help="list similar findings as one (default: yes)")
        ingest.add_options(parser)

    def run(self, args: argparse.Namespace) -> int:
        """Returns the exit status. Raises Error or OSError."""
        use_utf8_output()
        try:
            if directory := ingest.find_ingested(args):
                if _options(args, *SELECTIONS, "merge"):
                    raise Error(
                        "--topic, --group and --merge need the captures; query these tables with kafka-pcap sql"
                    )
                self._check_mergeable(args)
                return self._print_merged(directory, args)
            with pipes.as_files(args.captures) as inputs:
                return self._print_files(inputs, args)
        except Unreadable as error:
            for line in str(error).splitlines():
                log(f"error: {line}")
            return whole.STATUS_UNREADABLE_FILE

    def _check_mergeable(self, args: argparse.Namespace) -> None:
        if self.table == "summary":
            names = shlex.join(map(str, args.captures))
            raise Error(f"summary needs capture files that fit in memory; run: kafka-pcap report {names}")

    def _print_files(self, inputs: list[Path], args: argparse.Namespace) -> int:
        paths, found = ingest.find_captures(inputs)
        scanned = captures.scan_all(paths)
        cost = sum(span.cost for capture in scanned for span in capture.spans if span.header)
        if args.window_size and cost > args.window_size:
            return self._print_ingested(inputs, [], args)
        groups = [Joined(scanned)] if len(scanned) == 1 else self._join(scanned, found)
        if len(groups) > 1 and self.table != "summary":
            return self._print_ingested(inputs, groups, args)
        try:
            return self._print_groups(groups, args, found, has_several_files=len(scanned) > 1)
        except memory.OutOfMemory as error:
            if reason := chunks.indivisible_reason(scanned, ingest.find_keylog(args) is not None):
                raise Error(f"{error}, and {reason}; select a period with editcap -A and -B") from error
            if args.window_size:
                raise Error(f"{error}; use a smaller --window-size") from error
            log(f"note: {error}, so the input cannot be read in one pass")
        args.window_size = ingest.window_size(args)  # Keeps ingest from trying one pass too.
        return self._print_ingested(inputs, groups, args)

    def _join(self, scanned: list[captures.Capture], found: list[Problem]) -> list[Joined]:
        """Returns the groups of files that can be read as one capture. Adds to `found`."""
        found += rings.check_files(scanned) + [each.problem for each in scanned if each.problem and not each.spans]
        groups, reason = join([each for each in scanned if each.spans])
        if reason:
            log(f"note: the files are examined separately, because {reason}")
        if any(len(group.lanes) > 1 for group in groups):
            text = "files that overlap in time were merged, so findings may be wrong if their clocks differ"
            found.append(Problem("warning", "merged-clocks", text, "kafka-pcap report examines each host separately"))
        return groups

    def _print_groups(
        self, groups: list[Joined], args: argparse.Namespace, found: list[Problem], has_several_files: bool
    ) -> int:
        """Reads each group in one pass. Raises OutOfMemory before anything is printed."""
        if len(groups) > 1:
            return self._print_each(groups, args, found)
        if has_several_files and self.table in ("findings", "timeline"):
            return self._print_joined(groups[0], args, found)
        return self._print_whole(groups[0], args, found)

    def _print_ingested(self, inputs: list[Path], groups: list[Joined], args: argparse.Namespace) -> int:
        """Ingests the inputs into a temporary folder. `groups` show which files follow each other."""
        self._check_mergeable(args)
        selections = {self.table: _options(args, *SELECTIONS), "findings": _options(args, *SELECTIONS, "merge")}
        with tempfile.TemporaryDirectory(prefix="kafka-pcap-") as temporary:
            directory = check_path(Path(temporary)) / "ingest"
            lanes = [[each.path for each in lane] for group in groups for lane in group.lanes if len(lane) > 1]
            ingest.ingest(inputs, args, directory, selections, lanes=lanes)
            return self._print_merged(directory, args)

    def _read(self, source: Joined, args: argparse.Namespace, format_name: str, **others: str) -> whole.Run:
        """Runs this command's table, and the `others` with their options."""
        tables = {self.table: f"{_options(args, *OPTIONS)},format={format_name}"} | others
        return whole.read(source, args.tshark, ingest.tshark_arguments(args), tables)

    def _print_whole(self, source: Joined, args: argparse.Namespace, found: list[Problem]) -> int:
        """Prints the plugin's output. `found` has the problems that are known so far."""
        ran = self._read(source, args, args.format)
        sys.stdout.buffer.write(ran.outputs[self.table])
        return _finish(ran.status, found + ran.problems)

    def _print_each(self, groups: list[Joined], args: argparse.Namespace, found: list[Problem]) -> int:
        """Prints a table for each group under a heading, or the rows of all with their first `file`."""
        rows, statuses = [], set[int]()
        runs = [self._read(group, args, "text" if args.format == "text" else "json") for group in groups]
        for group, ran in zip(groups, runs, strict=True):
            name = rings.describe(group.files)
            if args.format == "text":
                sql.write_lines([""] * bool(statuses) + [f"== {printable(name)}"])
                sys.stdout.write(ran.outputs[self.table].decode())
            else:
                rows += [{"file": captures.label(group.files[0])} | row for row in ran.rows(self.table)]
            found = found + [replace(each, source=each.source or name) for each in ran.problems]
            statuses.add(ran.status)
        if args.format != "text":
            _write_rows(["file", *_column_names(args, self.table)], rows, args.format)
        return _finish(plugin.STATUS_FINDING if plugin.STATUS_FINDING in statuses else max(statuses), found)

    def _print_joined(self, source: Joined, args: argparse.Namespace, found: list[Problem]) -> int:
        """Prints findings or events, with the file of each frame."""
        others = {"measurements": ",format=json"} if self.table == "findings" else {}
        ran = self._read(source, args, "json", **others)
        rows, columns = ran.rows(self.table), _column_names(args, self.table)
        if self.table == "findings":
            rows, columns = [combine([Finding(source, row, [])]) for row in rows], [*columns, *ADDED_COLUMNS]
        else:
            columns.insert(0, "file")
            for row in rows:
                path, row["frame"] = source.locate(row["frame"]) if row["frame"] else (None, None)
                row["file"] = path and captures.label(path)
        absence = next((each.problem for each in ran.problems if each.kind == "no-findings"), None)
        in_text = ("no-findings", "measured") if args.format == "text" else ()
        found = found + [each for each in ran.problems if each.kind not in in_text]
        if not problems.has_error(each for each in found if each.kind == "tshark"):
            is_readable = not any(each.kind in problems.NO_MESSAGES for each in found)
            measured, files = ran.rows("measurements") if others else [], list(map(captures.label, source.files))
            self._print(
                Result(columns, rows, measured, found, files, source.captures[0].start, absence, is_readable), args
            )
        return _finish(ran.status, found)

    def _print_merged(self, directory: Path, args: argparse.Namespace) -> int:
        """Prints a table of an ingest."""
        unrelated = "filtered-events" if self.table == "findings" else "filtered-findings"
        found = [each for each in sql.read_problems(directory) if each.kind not in (*ROUTINE, unrelated)]
        with sql.connect(directory, found) as db:
            rows, measured, windows = (sql.rows(db.table(name)) for name in (self.table, "measurements", "windows"))
            columns = db.table(self.table).columns
            severities = {severity for (severity,) in db.execute("SELECT severity FROM findings").fetchall()}
            (is_readable,) = db.execute("SELECT EXISTS (FROM messages) OR EXISTS (FROM batches)").fetchall()[0]
        only = windows[0] if len(windows) == 1 else {}
        absence, files = only.get("absence"), [window["file"] for window in windows]
        self._print(Result(columns, rows, measured, found, files, only.get("start_time"), absence, is_readable), args)
        if args.fail and severities & set(SEVERITIES[: SEVERITIES.index(args.fail) + 1]):
            return _finish(plugin.STATUS_FINDING, found)
        is_unreadable = args.fail and any(window["unreadable"] for window in windows)
        return _finish(plugin.STATUS_UNREADABLE if is_unreadable else 0, found)

    def _print(self, result: Result, args: argparse.Namespace) -> None:
        if args.format == "text":
            sql.write_lines(self._text(result, args))
        else:
            _write_rows(result.columns, result.rows, args.format)

    def _text(self, result: Result, args: argparse.Namespace) -> Iterator[str]:
        name = partial(common_folder(result.files).sub, "")
        if not result.rows:
            yield _describe_absence(result, "events" if self.table == "timeline" else self.table)
        elif self.table == "timeline":
            yield from layout.timeline(result.rows, name)
        elif self.table == "measurements":
            yield from layout.measurements(result.rows, name)
        else:
            yield from layout.findings(
                result.rows, DEFAULT_FULL if args.full is None else args.full, result.start, name
            )
        if self.table == "findings" and layout.has_measurements(result.measurements):
            yield ""
            yield from layout.measurements(result.measurements, name, MAX_WINDOWS, bool(_options(args, *SELECTIONS)))


def _finish(status: int, found: list[Problem]) -> int:
    """Logs the problems after the output, and returns the exit status."""
    sys.stdout.flush()
    problems.log_all(found)
    return status or (whole.STATUS_UNREADABLE_FILE if problems.has_error(found) else 0)


MERGED = " Give any number of captures of any size, or the folder that kafka-pcap ingest wrote."
summary = Command("summary", "Lists the brokers, clients, topics, groups and findings of captures that fit in memory.")
findings = Command("findings", "Lists what is wrong, most severe first, with causes and fixes." + MERGED)
measurements = Command("measurements", "Lists the totals for requests, writes, reads and the network." + MERGED)
timeline = Command("timeline", "Lists outages, leader changes, rebalances and findings in order of time." + MERGED)
