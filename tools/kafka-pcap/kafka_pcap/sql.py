# SPDX-License-Identifier: GPL-2.0-or-later
"""The sql command: runs a query on the merged tables and prints the rows as they arrive."""

import argparse
import itertools
import json
import re
import shlex
import sys
import tempfile
from collections.abc import Iterable, Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path

import duckdb

from kafka_pcap.console import Error, log, printable, use_utf8_output
from kafka_pcap.merge import UNFINISHED, check_path
from kafka_pcap.parquet import Row, create_table, read_parquet
from kafka_pcap.problems import Problem, has_error

QUERIES = {path.stem: path for path in sorted(Path(__file__).with_name("queries").glob("*.sql"))}
MAX_PADDING = 100
NUMERIC_TYPE = re.compile(r"\w*INT(EGER)?|DOUBLE|FLOAT|DECIMAL\(.*\)")
TIME_TYPE = re.compile(r"TIMESTAMP[\w ]*")
TEXT_TIME = "strftime({}, '%Y-%m-%d %H:%M:%S.%g UTC')"
UNIX_TIME = "epoch_us({})::DECIMAL(24, 0) * 0.000001"
NEEDS_QUOTES = re.compile(r'^$|[",\r\n]')
WARNING_COLUMNS = dict.fromkeys(["severity", "kind", "message", "source", "option", "filter", "unit"], "VARCHAR")
WARNING_COLUMNS |= {"count": "BIGINT", "at_least": "BOOLEAN"}

Cells = Iterable[Sequence[str | None]]  # The header and the rows of a table.


def summary(name: str) -> str:
    """Returns the comment that follows a named query's license line."""
    return QUERIES[name].read_text(encoding="utf-8").splitlines()[1].removeprefix("-- ")


def _strings(result: duckdb.DuckDBPyRelation) -> Iterator[tuple[str | None, ...]]:
    """Returns the header and the rows. Columns are selected by position, because names may repeat."""
    casts = ", ".join(f"#{index + 1}::VARCHAR" for index in range(len(result.columns)))
    return itertools.chain([tuple(result.columns)], result.project(casts).iter_rows())


def align(cells: Cells, are_numbers: list[bool]) -> Iterator[str]:
    """Yields the lines of a text table. The first rows determine the widths."""
    pads = [str.rjust if is_number else str.ljust for is_number in are_numbers]
    texts = (["-" if cell is None else printable(cell) for cell in row] for row in cells)
    first = list(itertools.islice(texts, 1000))
    widths = [min(MAX_PADDING, max(map(len, column))) for column in zip(*first, strict=True)]
    for row in itertools.chain(first, texts):
        yield "  ".join(pad(cell, width) for pad, cell, width in zip(pads, row, widths, strict=True)).rstrip()


def _text(result: duckdb.DuckDBPyRelation) -> Iterator[str]:
    return align(_strings(result), [bool(NUMERIC_TYPE.fullmatch(str(kind))) for kind in result.types])


def _csv_cell(cell: str | None) -> str:
    """Distinguishes null from an empty string, which the csv module cannot do before Python 3.12."""
    if cell is None:
        return ""
    return '"' + cell.replace('"', '""') + '"' if NEEDS_QUOTES.search(cell) else cell


def csv_lines(cells: Cells) -> Iterator[str]:
    lines = (",".join(map(_csv_cell, row)) for row in cells)
    return map(printable, lines) if sys.stdout.isatty() else lines


def _csv(result: duckdb.DuckDBPyRelation) -> Iterator[str]:
    return csv_lines(_strings(result))


def _json(result: duckdb.DuckDBPyRelation) -> Iterator[str]:
    for (line,) in result.set_alias("result_row").project("to_json(result_row)").iter_rows():
        # JSON has no NaN or infinity, and DuckDB leaves some control characters unescaped.
        yield json.dumps(json.loads(line, parse_constant=lambda _: None), separators=(",", ":"))


FORMATS = {"text": _text, "csv": _csv, "json": _json}


def add_arguments(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("directory", metavar="DIR", type=Path, help="the output folder of kafka-pcap ingest")
    parser.add_argument("query", metavar="QUERY", help="SQL, the name of a query below, or - for standard input")
    parser.add_argument("--format", choices=FORMATS, default="text", help="output format (default: text)")
    parser.formatter_class = argparse.RawDescriptionHelpFormatter
    parser.epilog = "named queries:\n" + "\n".join(f"  {name:15}{summary(name)}" for name in QUERIES)


def query_text(query: str) -> str:
    if query == "-":
        return sys.stdin.read()
    if query in QUERIES:
        return QUERIES[query].read_text(encoding="utf-8")
    if re.fullmatch(r"[\w.-]*", query):
        raise Error(f"unknown query '{query}'; give SQL or one of {', '.join(QUERIES)}")
    return query


def read_problems(directory: Path) -> list[Problem]:
    """Returns the errors, warnings and notes of the ingest."""
    path = directory / "tables" / "warnings.json"
    if not path.is_file():
        raise Error(f"{directory} has no tables; run kafka-pcap ingest to create them or to resume")
    if (directory / UNFINISHED).exists():
        log("warning: the latest ingest has not finished, so these tables are from an earlier one")
    if not path.with_name("connections.parquet").exists():
        raise Error(f"the tables in {directory} are from an earlier version; run kafka-pcap ingest again")
    return [Problem(**each) for each in json.loads(path.read_bytes())]


def _mention(problems: list[Problem], directory: Path) -> None:
    command = f"kafka-pcap sql {shlex.quote(str(directory))} warnings"
    if has_error(problems):
        log(f"warning: the ingest had errors, so rows and findings may be missing; see: {command}")
    elif count := sum(each.severity == "warning" for each in problems):
        log(f"the ingest had {count} warning{'s' * (count > 1)}; see: {command}")


def _state_limits(db: duckdb.DuckDBPyConnection) -> None:
    """Keeps an empty list of findings from being mistaken for a healthy capture."""
    windows = [lines for (lines,) in db.execute("SELECT measured FROM windows").fetchall()]
    if not any(windows):
        log("nothing was measured, so findings may be missing")
    elif len(windows) > 1:
        log(f"{len(windows)} parts were examined separately; see kafka-pcap measurements")
    else:
        for line in windows[0]:
            log(f"measured {line}")


@contextmanager
def connect(directory: Path, problems: list[Problem]) -> Iterator[duckdb.DuckDBPyConnection]:
    """Provides a database with the tables of an ingest, given the result of read_problems()."""
    check_path(Path(tempfile.gettempdir()))
    with tempfile.TemporaryDirectory() as spill, duckdb.connect(config={"temp_directory": spill}) as db:
        db.execute("SET enable_progress_bar = false; SET TimeZone = 'UTC'")
        warnings = (
            {name: getattr(each, name) for name in WARNING_COLUMNS} | {"message": printable(each.message)}
            for each in problems
        )
        create_table(db, "warnings", WARNING_COLUMNS, warnings, Path(spill))
        for path in (directory / "tables").glob("*.parquet"):
            if path.stem.isidentifier():
                db.execute(f'CREATE VIEW "{path.stem}" AS FROM {read_parquet(path)}')
        yield db


def _format(result: duckdb.DuckDBPyRelation, format_name: str) -> Iterator[str]:
    """Returns the rows in one of FORMATS, with times as in the plugin's tables."""
    if any(TIME_TYPE.fullmatch(str(kind)) for kind in result.types):
        time, columns = TEXT_TIME if format_name == "text" else UNIX_TIME, []
        for index, (name, kind) in enumerate(zip(result.columns, result.types, strict=True), 1):
            value = time.format(f"#{index}") if TIME_TYPE.fullmatch(str(kind)) else f"#{index}"
            columns.append(duckdb.SQLExpression(value).alias(name))
        result = result.project(*columns)
    return FORMATS[format_name](result)


def rows(result: duckdb.DuckDBPyRelation) -> list[Row]:
    """Returns the rows as in JSON output, so with Unix times in seconds."""
    return list(map(json.loads, _format(result, "json")))


def write_lines(lines: Iterable[str]) -> None:
    use_utf8_output()
    sys.stdout.writelines(line + "\n" for line in lines)


def run(args: argparse.Namespace) -> int:
    """Prints the result of the query's last statement and returns the exit status. Raises Error or OSError."""
    query = query_text(args.query)
    directory = check_path(args.directory)
    problems = read_problems(directory)
    if args.query != "warnings":
        _mention(problems, args.directory)
    with connect(directory, problems) as db:
        try:
            if args.query == "findings":
                _state_limits(db)
            if (result := db.sql(query)) is not None:
                write_lines(_format(result, args.format))
        except duckdb.Error as error:
            if re.search(r'Table with name "?records"? does not exist', str(error)):
                raise Error("the table records needs kafka-pcap ingest --records") from error
            for line in filter(None, str(error).splitlines()):
                log(line)
            return 1
    return 0
