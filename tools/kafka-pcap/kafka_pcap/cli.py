# SPDX-License-Identifier: GPL-2.0-or-later
"""Records Kafka traffic, and shows who is in a capture, what is wrong, what happened when and what has changed."""

import argparse
import difflib
import os
import re
import sys
from collections.abc import Iterable
from typing import Any, NoReturn

import duckdb

from kafka_pcap import __version__, ingest, sql
from kafka_pcap.compare import command as compare
from kafka_pcap.console import Error, log, printable
from kafka_pcap.overview import command as overview
from kafka_pcap.record import command as record
from kafka_pcap.redact import command as redact
from kafka_pcap.report import command as report

COMMANDS = (
    ("findings", overview.findings, "show what is wrong"),
    ("summary", overview.summary, "show who is in a capture"),
    ("timeline", overview.timeline, "show what happened when"),
    ("measurements", overview.measurements, "show the totals for requests, writes, reads and the network"),
    ("compare", compare, "show what differs between two captures"),
    ("report", report, "write an HTML report"),
    ("record", record, "run an application and capture its traffic, with the TLS keys"),
    ("redact", redact, "write a copy of a capture without record contents or credentials"),
    ("ingest", ingest, "convert captures to tables"),
    ("sql", sql, "query the tables"),
)


class CommandParser(argparse.ArgumentParser):
    """Reports a misspelled option, rather than what is missing because of it."""

    def parse_known_args(self, args: Iterable[str] | None = None, namespace: Any = None) -> tuple[Any, list[str]]:
        self.words = list(sys.argv[1:] if args is None else args)
        namespace, extra = super().parse_known_args(self.words, namespace)
        if extra:
            self.error(f"unexpected arguments: {' '.join(extra)}")
        return namespace, extra

    def error(self, message: str) -> NoReturn:
        known = re.findall(r"--[\w-]+", self.format_help())
        own = self.words[: self.words.index("--")] if "--" in self.words else self.words
        unknown = [word for word in (each.partition("=")[0] for each in own) if word[:2] == "--" and word not in known]
        if unknown:
            similar = difflib.get_close_matches(unknown[0], known, 1)
            message = f"unknown option {unknown[0]}" + "".join(f"; did you mean {option}?" for option in similar)
        self.exit(2, f"{self.prog}: error: {printable(message)}\n{self.format_usage()}")


def _describe(error: Exception) -> str:
    if isinstance(error, OSError) and error.strerror:
        return f"{error.filename}: {error.strerror}" if error.filename else error.strerror
    return str(error)


def create_parser() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(prog="kafka-pcap", description=__doc__, allow_abbrev=False)
    parser.add_argument("--version", action="version", version=f"%(prog)s {__version__}")
    commands = parser.add_subparsers(title="commands", required=True, metavar="COMMAND", parser_class=CommandParser)
    for name, module, summary in COMMANDS:
        command = commands.add_parser(name, help=summary, allow_abbrev=False)
        command.set_defaults(run=module.run)
        module.add_arguments(command)
    return parser


def main(argv: list[str] | None = None) -> int:
    """Returns the exit status: 0, 1 after an error, 2 for invalid arguments, 130 after Ctrl-C, or the command's."""
    args = create_parser().parse_args(argv)
    args.umask = os.umask(0o077)  # Copied packets, tables and DuckDB's spill files are as sensitive as the captures.
    try:
        status: int = args.run(args)
        sys.stdout.flush()
        return status
    except BrokenPipeError:  # As after "| head". Python would flush again at exit.
        os.dup2(os.open(os.devnull, os.O_WRONLY), sys.stdout.fileno())
    except (KeyboardInterrupt, RuntimeError) as error:
        if isinstance(error, RuntimeError) and str(error) != "Query interrupted":  # DuckDB's response to Ctrl-C.
            raise
        log("interrupted")
        return 130
    except (Error, OSError, duckdb.Error) as error:
        for line in f"error: {_describe(error)}".splitlines():
            log(line)
    finally:
        os.umask(args.umask)
    return 1
