# SPDX-License-Identifier: GPL-2.0-or-later
"""Records the Kafka traffic of an application, and turns captures into a report, a redacted copy or tables for SQL."""

import argparse
import os
import sys

import duckdb

from kafka_pcap import ingest, sql
from kafka_pcap.console import Error, log
from kafka_pcap.record import command as record
from kafka_pcap.redact import command as redact
from kafka_pcap.report import command as report

COMMANDS = (
    ("record", record, "run an application and capture its traffic, with the TLS keys"),
    ("report", report, "write an HTML report"),
    ("redact", redact, "write a copy of a capture without record contents or credentials"),
    ("ingest", ingest, "convert captures to tables"),
    ("sql", sql, "query the tables"),
)


def main(argv: list[str] | None = None) -> int:
    """Returns the exit status: 0, 1 after an error, 2 for invalid arguments, 130 after Ctrl-C, or the command's."""
    parser = argparse.ArgumentParser(prog="kafka-pcap", description=__doc__)
    commands = parser.add_subparsers(required=True, metavar="COMMAND")
    for name, module, summary in COMMANDS:
        command = commands.add_parser(name, help=summary)
        command.set_defaults(run=module.run)
        module.add_arguments(command)
    args = parser.parse_args(argv)
    args.umask = os.umask(0o077)  # Copied packets, tables and DuckDB's spill files are as sensitive as the captures.
    try:
        status = args.run(args)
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
        for line in f"error: {error}".splitlines():
            log(line)
    finally:
        os.umask(args.umask)
    return 1
