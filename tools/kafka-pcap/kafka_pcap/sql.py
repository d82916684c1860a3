# SPDX-License-Identifier: GPL-2.0-or-later
"""The sql command: runs a query on the merged tables and prints the rows as they arrive."""

import argparse
import itertools
import json
import re
import shlex
import sys
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import duckdb

from kafka_pcap.console import Error, log, printable, use_utf8_output
from kafka_pcap.merge import ERROR, NOTE, UNFINISHED, check_path
from kafka_pcap.parquet import read_parquet

QUERIES = {path.stem: path for path in sorted(Path(__file__).with_name("queries").glob("*.sql"))}
MAX_PADDING = 100
NUMERIC_TYPE = re.compile(r"\w*INT(EGER)?|DOUBLE|FLOAT|DECIMAL\(.*\)")
TIME_TYPE = re.compile(r"TIMESTAMP[\w ]*")
TEXT_TIME = "strftime({}, '%Y-%m-%d %H:%M:%S.%g UTC')"
UNIX_TIME = "epoch_us({})::DECIMAL(24, 0) * 0.000001"
NEEDS_QUOTES = re.compile(r'^$|[",\r\n]')
WARNINGS = """
CREATE TABLE warnings AS SELECT coalesce(nullif(regexp_extract(text, $prefix, 1), ''), 'warning') AS severity,
    regexp_replace(text, $prefix, '') AS message
FROM unnest($texts::VARCHAR[]) problems(text)
"""


def summary(name: str) -> str:
    """Returns the comment that follows a named query's license line."""
    return QUERIES[name].read_text(encoding="utf-8").splitlines()[1].removeprefix("-- ")


def _strings(result: duckdb.DuckDBPyRelation) -> Iterator[tuple[str | None, ...]]:
    """Returns the header and the rows. Columns are selected by position, because names may repeat."""
    casts = ", ".join(f"#{index + 1}::VARCHAR" for index in range(len(result.columns)))
    return itertools.chain([tuple(result.columns)], result.project(casts).iter_rows())


def _text(result: duckdb.DuckDBPyRelation) -> Iterator[str]:
    aligns = [str.rjust if NUMERIC_TYPE.fullmatch(str(kind)) else str.ljust for kind in result.types]
    rows = (["-" if cell is None else printable(cell) for cell in row] for row in _strings(result))
    first = list(itertools.islice(rows, 1000))
    widths = [min(MAX_PADDING, max(map(len, column))) for column in zip(*first, strict=True)]
    for row in itertools.chain(first, rows):
        yield "  ".join(align(cell, width) for align, cell, width in zip(aligns, row, widths, strict=True)).rstrip()


def _csv_cell(cell: str | None) -> str:
    """Distinguishes null from an empty string, which the csv module cannot do before Python 3.12."""
    if cell is None:
        return ""
    return '"' + cell.replace('"', '""') + '"' if NEEDS_QUOTES.search(cell) else cell


def _csv(result: duckdb.DuckDBPyRelation) -> Iterator[str]:
    lines = (",".join(map(_csv_cell, row)) for row in _strings(result))
    return map(printable, lines) if sys.stdout.isatty() else lines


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


def read_problems(directory: Path) -> list[str]:
    """Returns the errors, warnings and notes of the ingest."""
    path = directory / "tables" / "warnings.json"
    if not path.is_file():
        raise Error(f"{directory} has no tables; run kafka-pcap ingest to create them or to resume")
    if (directory / UNFINISHED).exists():
        log("warning: the latest ingest has not finished, so these tables are from an earlier one")
    problems: list[str] = json.loads(path.read_bytes())
    return problems


def _mention(problems: list[str], directory: Path) -> None:
    command = f"kafka-pcap sql {shlex.quote(str(directory))} warnings"
    if any(text.startswith(ERROR) for text in problems):
        log(f"warning: the ingest had errors, so rows and findings may be missing; see: {command}")
    elif count := sum(not text.startswith(NOTE) for text in problems):
        log(f"the ingest had {count} warning{'s' * (count > 1)}; see: {command}")


def state_limits(db: duckdb.DuckDBPyConnection) -> None:
    """Keeps an empty list of findings from being mistaken for a healthy capture."""
    windows = [lines for (lines,) in db.execute("SELECT measured FROM windows").fetchall()]
    if not any(windows):
        log("nothing was measured, so findings may be missing")
    elif len(windows) > 1:
        log(f"{len(windows)} parts were examined separately; kafka-pcap report has their measurements")
    else:
        for line in windows[0]:
            log(f"measured {line}")


@contextmanager
def connect(directory: Path, problems: list[str]) -> Iterator[duckdb.DuckDBPyConnection]:
    """Provides a database with the tables of an ingest, given the result of read_problems()."""
    check_path(Path(tempfile.gettempdir()))
    with tempfile.TemporaryDirectory() as spill, duckdb.connect(config={"temp_directory": spill}) as db:
        db.execute("SET enable_progress_bar = false; SET TimeZone = 'UTC'")
        db.execute(WARNINGS, {"texts": [printable(text) for text in problems], "prefix": "^(error|note): "})
        for path in (directory / "tables").glob("*.parquet"):
            if path.stem.isidentifier():
                db.execute(f'CREATE VIEW "{path.stem}" AS FROM {read_parquet(path)}')
        yield db


def write(result: duckdb.DuckDBPyRelation, format_name: str) -> None:
    """Prints the rows in one of FORMATS, with times as in the plugin's tables."""
    if any(TIME_TYPE.fullmatch(str(kind)) for kind in result.types):
        time, columns = TEXT_TIME if format_name == "text" else UNIX_TIME, []
        for index, (name, kind) in enumerate(zip(result.columns, result.types, strict=True), 1):
            value = time.format(f"#{index}") if TIME_TYPE.fullmatch(str(kind)) else f"#{index}"
            columns.append(duckdb.SQLExpression(value).alias(name))
        result = result.project(*columns)
    use_utf8_output()
    sys.stdout.writelines(line + "\n" for line in FORMATS[format_name](result))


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
                state_limits(db)
            if (result := db.sql(query)) is not None:
                write(result, args.format)
        except duckdb.Error as error:
            if re.search(r'Table with name "?records"? does not exist', str(error)):
                raise Error("the table records needs kafka-pcap ingest --records") from error
            for line in filter(None, str(error).splitlines()):
                log(line)
            return 1
    return 0
