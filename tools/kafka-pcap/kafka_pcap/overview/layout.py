# SPDX-License-Identifier: GPL-2.0-or-later
"""The plugin's text layout, for rows that come from several files. Tests compare the findings of the two.

Rows are as in the plugin's JSON, with the columns that kafka-pcap ingest adds. The lines are safe to print.
"""

import re
from collections.abc import Callable, Iterator
from itertools import pairwise

from kafka_pcap import sql
from kafka_pcap.console import printable
from kafka_pcap.parquet import Row
from kafka_pcap.report import text

LINE_WIDTH = 100
MAX_LENGTH = 1000  # Of one text. Names from the capture can be much longer.
MAX_SIMILAR = 4
MAX_FILES = 8  # Maximum number of files listed for one finding.
BETWEEN_WORDS = re.compile(r" (?!(?:ms|s|min|h|days)(?:[ .,)]|$))")  # A unit stays with its number.
BETWEEN_PHRASES = re.compile(r"(?<=[,;]) ")

Namer = Callable[[str], str]  # Shortens the path of a file.


def _wrap(start: str, content: str, indent: int = 0, breaks: re.Pattern[str] = BETWEEN_WORDS) -> Iterator[str]:
    """Yields `start` and the content. Further lines are aligned with the content, unless `indent` is set."""
    first, *pieces = breaks.split(text.clip(content, MAX_LENGTH))
    line = start + first
    for piece in pieces:
        if len(line) + 1 + len(piece) > LINE_WIDTH:
            yield line
            line = " " * (indent or len(start)) + piece
        else:
            line += " " + piece
    yield line


def _period(first: float, last: float | None) -> str:
    start, end = (text.timestamp(time, "seconds") for time in (first, last or first))
    return f"{start} UTC" if start == end else f"{start} to {end.removeprefix(start[: len('2000-01-01 ')])} UTC"


def _when(row: Row, start: float | None) -> str | None:
    if row["first_time"] is None:
        return None
    period = _period(row["first_time"], row["last_time"])
    if row["window_length"] is not None:
        return f"{period}; the numbers are from a window of {text.duration(row['window_length'])}"
    # Times in rows are rounded to microseconds.
    if start is not None and (offset := round(row["first_time"] - start, 5)) >= 0:
        return f"{period} ({abs(offset):.0f} s into the capture)"
    return period


def _limit(items: list[str], limit: int, remedy: str) -> list[str]:
    return items if len(items) <= limit else [*items[: limit - 1], f"{len(items) - limit + 1} more; {remedy}"]


def _details(row: Row, start: float | None, name: Namer) -> Iterator[str]:
    evidence = sorted({(each["file"], each["filter"]) for each in (row, *row["other_evidence"]) if each["filter"]})
    frames = [f"{expression} in {name(file)}" for file, expression in evidence]
    for label, bullet, items in (
        ("Observed", "", [row["observed"]]),
        ("Cause", "", [row["cause"]]),
        ("Possibly", "- ", row["possible_causes"]),
        ("Fix", "", [row["remedy"]]),
        ("Similar", "- ", _limit(row["similar"], MAX_SIMILAR, "merge=no lists them all")),
        ("Effects", "- ", row["effects"]),
        ("When", "", [_when(row, start)]),
        ("Frames", "", _limit(frames, MAX_FILES, "see --format json")),
    ):
        for index, item in enumerate(filter(None, items)):
            yield from _wrap(f"  {'' if index else label:10}{bullet}", item)


def findings(rows: list[Row], full: int, start: float | None, name: Namer) -> Iterator[str]:
    """Shows the first `full` findings with details. `start` is the Unix time of the first packet, if there is one."""
    for index, row in enumerate(rows):
        if 0 < index <= full:
            yield ""
        yield from _wrap("", f"{row['severity']}: {row['title']} [{row['kind']}]", indent=4)
        if index < full:
            yield from _details(row, start, name)


def has_measurements(rows: list[Row]) -> bool:
    """Returns whether the rows of kafka,measurements have more to show than their titles."""
    return any(row["text"] and row["section"] != "capture" for row in rows)


def measurements(rows: list[Row], name: Namer, limit: int | None = None, is_filtered: bool = False) -> Iterator[str]:
    """Shows up to `limit` windows. Each starts with a row for its title, which names it if there are several."""
    if not has_measurements(rows):
        return
    starts = [index for index, row in enumerate(rows) if row["section"] == "capture"]
    for start, end in list(pairwise([*starts, len(rows)]))[:limit]:
        first = rows[start]
        title = first["text"] + ", without the filter" * is_filtered
        if len(starts) > 1:
            period = "" if first["start_time"] is None else f", {_period(first['start_time'], first['end_time'])}"
            title += f" ({name(first['file'])}{period})"
        yield from [""] * (start > 0) + [printable(title)]
        for row in rows[start + 1 : end]:
            if row["text"] is None:
                continue
            items = re.split(r"(?<=;) ", row["text"]) if row["section"] == "encrypted" else [row["text"]]
            for index, item in enumerate(items):
                yield from _wrap(f"  {'' if index else row['section']:13}", item, breaks=BETWEEN_PHRASES)
    if limit and len(starts) > limit:
        yield from ["", f"and {len(starts) - limit} more; see kafka-pcap measurements"]


def _describe_event(row: Row) -> str:
    first, *others = row["partitions"] or [None]
    if row["finding"]:
        return f"{row['severity']}: {row['description']} [{row['finding']}]"
    if others:
        return f"{row['description']}: {first} and {len(others)} more"
    return f"{first}: {row['description']}" if first else row["description"] or ""


def timeline(rows: list[Row], name: Namer) -> Iterator[str]:
    cells = (
        (
            row["file"] and name(row["file"]),
            row["frame"] and str(row["frame"]),
            None if row["time"] is None else f"{text.timestamp(row['time'])} UTC",
            row["event"],
            None if row["duration"] is None else text.duration(row["duration"]),
            text.clip(_describe_event(row), MAX_LENGTH),
        )
        for row in rows
    )
    names = "file", "frame", "time", "event", "duration", "description"
    return sql.align([names, *cells], [each in ("frame", "duration") for each in names])
