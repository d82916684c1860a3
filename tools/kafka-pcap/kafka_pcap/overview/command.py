# SPDX-License-Identifier: GPL-2.0-or-later
"""The commands summary, findings and timeline, which print the plugin's tables of the same names."""

import argparse
import re
import shlex
import sys
import tempfile
from dataclasses import dataclass
from pathlib import Path

import duckdb

from kafka_pcap import files, ingest, plugin, sql
from kafka_pcap.console import Error, log, plural
from kafka_pcap.convert import HIDDEN, UNKNOWN_NAME
from kafka_pcap.findings import SEVERITIES
from kafka_pcap.merge import ERROR, NOTE, check_path
from kafka_pcap.overview import whole

SELECTIONS = ("topic", "group")


def _options(args: argparse.Namespace, *names: str) -> str:
    """Returns those of the table's options that are set, each after a comma."""
    values = {name: getattr(args, name, None) for name in names}
    return "".join(f",{name}={plugin.quote(value)}" for name, value in values.items() if value is not None)


def _describe_absence(db: duckdb.DuckDBPyConnection, is_filtered: bool) -> str:
    """Returns the plugin's sentence for merged tables without findings."""
    is_readable, has_gaps = db.execute(
        "SELECT EXISTS (FROM messages) OR EXISTS (FROM batches), EXISTS (FROM warnings WHERE severity <> 'note')"
    ).fetchall()[0]
    if not is_readable:
        return "No Kafka messages could be read"
    return "No findings" + " match the filter" * is_filtered + " in what could be read" * bool(has_gaps)


def _selection_notes(problems: list[str], noun: str) -> list[str]:
    """Returns the notes on --topic and --group. Windows overlap, so their counts cannot be added."""
    notes = [text for text in problems if text.endswith(UNKNOWN_NAME)]
    counts = [int(match[1]) for text in problems if (match := re.match(rf"{NOTE}{HIDDEN} (\d+) {noun}", text))]
    if counts:
        notes.append(f"{NOTE}{HIDDEN} at least {plural(max(counts), noun, noun + 's')}")
    return notes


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
        for name in SELECTIONS if self.table != "summary" else ():
            add(f"--{name}", action=_Once, metavar="NAME", help=f"hide what concerns only other {name}s")
        if self.table == "findings":
            add("--full", type=int, metavar="N", help="findings to show in full (default: 5)")
            add("--merge", choices=("no", "yes"), help="list similar findings as one (default: yes)")
        ingest.add_options(parser, takes_several=self.table != "summary")

    def run(self, args: argparse.Namespace) -> int:
        """Returns the exit status. Raises Error or OSError."""
        directory = ingest.find_ingested(args)
        if len(args.captures) == 1 and (capture := whole.open_if_small(args.captures[0], ingest.window_size(args))):
            return self._print_whole(capture, args)
        if self.table == "summary":
            names = shlex.join(map(str, args.captures))
            raise Error(f"summary needs one capture file that fits in memory; run: kafka-pcap report {names}")
        if _options(args, "full"):
            raise Error("--full needs one capture that fits in memory; --format json has every finding in full")
        selection = _options(args, *SELECTIONS, "merge")
        if directory and selection:
            raise Error("--topic, --group and --merge need the captures; query these tables with kafka-pcap sql")
        if directory:
            return self._print_merged(directory, args, is_new=False)
        with files.interruptible(), tempfile.TemporaryDirectory(prefix="kafka-pcap-") as temporary:
            directory = check_path(Path(temporary)) / "ingest"
            ingest.ingest(args, directory, {self.table: _options(args, *SELECTIONS), "findings": selection})
            return self._print_merged(directory, args, is_new=True)

    def _print_whole(self, capture: whole.Input, args: argparse.Namespace) -> int:
        table = f"kafka,{self.table}{_options(args, *SELECTIONS, 'format', 'fail', 'full', 'merge')}"
        _, ran, notes = whole.read(args, lambda more: (None, whole.run(capture, args.tshark, (*more, "-z", table))))
        sys.stdout.buffer.write(ran.output)
        sys.stdout.flush()
        for severity, text in notes + ran.messages():
            log(f"{severity}: {text}")
        return ran.status

    def _print_merged(self, directory: Path, args: argparse.Namespace, is_new: bool) -> int:
        """If the tables are new, ingest has just logged their problems."""
        problems = sql.read_problems(directory)
        with sql.connect(directory, problems) as db:
            for severity, message in [] if is_new else db.execute("FROM warnings WHERE severity <> 'note'").fetchall():
                log(f"{severity}: {message}")
            severities = {severity for (severity,) in db.execute("SELECT severity FROM findings").fetchall()}
            if args.format != "text":
                sql.write(db.sql(f"FROM {self.table}"), args.format)
            elif severities or self.table != "findings":
                sql.write(db.sql(sql.query_text(self.table)), args.format)
            else:
                print(_describe_absence(db, is_filtered=bool(_options(args, *SELECTIONS))))
            sys.stdout.flush()
            if self.table == "findings":
                sql.state_limits(db)
            for note in _selection_notes(problems, "finding" if self.table == "findings" else "event"):
                log(note)
            (is_unreadable,) = db.execute("SELECT bool_or(unreadable) FROM windows").fetchall()[0]
        if args.fail and severities & set(SEVERITIES[: SEVERITIES.index(args.fail) + 1]):
            return plugin.STATUS_FINDING
        if args.fail and is_unreadable:
            return plugin.STATUS_UNREADABLE
        return whole.STATUS_UNREADABLE_FILE if any(text.startswith(ERROR) for text in problems) else 0


MERGED = " Give any number of captures of any size, or the folder that kafka-pcap ingest wrote."
summary = Command("summary", "Lists the brokers, clients, topics, groups and findings of one capture.")
findings = Command("findings", "Lists what is wrong, most severe first, with causes and fixes." + MERGED)
timeline = Command("timeline", "Lists outages, leader changes, rebalances and findings in order of time." + MERGED)
