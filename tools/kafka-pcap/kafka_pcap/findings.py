# SPDX-License-Identifier: GPL-2.0-or-later
"""Merges the findings of all windows and hosts into one list.

Two findings are copies if they have the same kind, their periods touch, and all that one of them knows about its
subject is also true of the other. Findings from the same window are never copies: the plugin has kept them apart.
"""

import re
from collections import Counter, defaultdict
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import duckdb

from kafka_pcap.chunks import Chunk
from kafka_pcap.console import printable
from kafka_pcap.convert import Job
from kafka_pcap.parquet import Row, create_table, read_parquet

SEVERITIES = ["error", "warning", "note"]
MAX_GAP = 5_000_000  # Microseconds between the periods of copies, which allows for the clocks of different hosts.
SUBJECT = ("topic", "partition", "group", "client_id", "broker")
# The parts of a subject that only the summary has: error names, IPv4 and IPv6 addresses, and ports.
IDENTIFIER = re.compile(
    r"\b[A-Z]+(?:_[A-Z]+)+\b|\b\d+(?:\.\d+){3}(?::\d+)?|(?<=[ (])\[?[\da-f]*(?::[\da-f]*){2,7}(?:\]:\d+)?|\bport \d+"
)
AMOUNT = re.compile(r"(?<=[ (])\d+(\.\d+)?(?![\w.])")
EVIDENCE = "STRUCT(file VARCHAR, filter VARCHAR, summary VARCHAR)[]"

QUERIES = {
    "findings": "FROM merged_findings ORDER BY rank",
    "windows": "SELECT * EXCLUDE (source) FROM examined_windows ORDER BY file, start_time",
}


@dataclass
class Finding:
    """A finding as one window reported it."""

    window: Chunk
    row: Row  # Its frames are numbered as in the window.
    facts: set[tuple[str, Any]]

    @property
    def evidence(self) -> list[tuple[str, list[int]]]:
        """The files with their evidence frames, starting with the file that has the most."""
        files = defaultdict(list)
        for path, frame in map(self.window.locate, self.row["frames"] or []):
            files[printable(str(path))].append(frame)
        return sorted(files.items(), key=lambda item: -len(item[1])) or [(printable(str(self.window.files[0])), [])]

    @property
    def summary(self) -> str:
        if self.window.is_whole:
            return self.row["summary"]
        start, end = self.window.period
        return f"{self.row['summary']}; this describes a window of {end - start:.1f} s, not the whole capture"

    @property
    def duration(self) -> int:
        return (self.row["last_time"] or 0) - (self.row["first_time"] or 0)

    @property
    def weight(self) -> tuple[int, bool, int, int]:
        """Of several copies, the one with the highest weight is shown."""
        row = self.row
        return -SEVERITIES.index(row["severity"]), row["confidence"] == "certain", row["count"] or 0, self.duration


def subject_facts(row: Row, brokers: dict[str, int]) -> set[tuple[str, Any]]:
    """Returns what is known about the subject. `brokers` has the ID for each address and port."""
    facts = {(name, row[name]) for name in SUBJECT if row[name] is not None}
    if row["topic"] is None and row["topic_id"] is not None:
        facts.add(("topic", row["topic_id"]))
    for text in IDENTIFIER.findall(row["summary"]):
        facts.add(("broker", brokers[text]) if text in brokers else ("text", text))
    return facts


def _distance(finding: Finding, copies: list[Finding]) -> int | None:
    """Returns the number of facts in which a finding differs from the closest copy, or None if it is not a copy."""
    first, last = finding.row["first_time"] - MAX_GAP, finding.row["last_time"] + MAX_GAP
    if not all(finding.facts <= copy.facts or finding.facts >= copy.facts for copy in copies):
        return None
    if not any(copy.row["first_time"] <= last and first <= copy.row["last_time"] for copy in copies):
        return None
    return min(len(finding.facts ^ copy.facts) for copy in copies)


def _is_timed(finding: Finding) -> bool:
    """The times in log files are those of their records, so their findings are never copies."""
    return None not in (finding.window.period[0], finding.row["first_time"], finding.row["last_time"])


def group_copies(windows: list[list[Finding]]) -> list[list[Finding]]:
    """Given the findings of each window in order of time, returns the copies of each distinct finding."""
    frequency = Counter(fact for findings in windows for finding in findings for fact in finding.facts)

    def keys(finding: Finding) -> tuple[tuple, list[tuple]]:
        """Returns the key for the rarest fact, and the keys for all facts. None is a fact of every finding."""
        scope, facts = (finding.row["kind"], finding.row["partition"]), sorted(finding.facts, key=frequency.get)
        every = [(scope, fact) for fact in (*facts, None)]
        return every[0], every

    # Of two copies, one has the other's rarest fact. This avoids comparing all pairs of thousands of findings.
    groups, by_rarest, by_any = [], defaultdict(set), defaultdict(set)
    for findings in windows:
        timed = {index: keys(finding) for index, finding in enumerate(findings) if _is_timed(finding)}
        matches = sorted(
            (distance, index, group)
            for index, (rarest, every) in timed.items()
            for group in by_any[rarest].union(*(by_rarest[key] for key in every))
            if (distance := _distance(findings[index], groups[group])) is not None
        )
        pending, extended = dict(enumerate(findings)), set()
        for _, index, group in matches:
            if index in pending and group not in extended:
                groups[group].append(pending.pop(index))
                extended.add(group)
        for index, finding in pending.items():
            if index in timed:
                rarest, every = timed[index]
                by_rarest[rarest].add(len(groups))
                for key in every:
                    by_any[key].add(len(groups))
            groups.append([finding])
    return groups


def _filter(frames: list[int]) -> str | None:
    return f"frame.number in {{{', '.join(map(str, frames))}}}" if frames else None


def combine(copies: list[Finding]) -> Row:
    """Returns the weightiest copy with the period and symptoms of all. Counts may overlap, so they are not added."""
    best, *others = copies = sorted(copies, key=lambda copy: copy.weight, reverse=True)
    (file, frames), *_ = best.evidence
    evidence = dict.fromkeys((path, _filter(found), copy.summary) for copy in copies for path, found in copy.evidence)
    row = best.row | {"summary": best.summary, "file": file, "frames": frames or None, "filter": _filter(frames)}
    row["other_evidence"] = [dict(zip(("file", "filter", "summary"), item, strict=True)) for item in evidence][1:]
    if others and any(copy.duration for copy in copies):  # An instant must not become a period between two clocks.
        row["first_time"] = min(copy.row["first_time"] for copy in copies)
        row["last_time"] = max(copy.row["last_time"] for copy in copies)
    for copy in others:
        known = {AMOUNT.sub("", text) for text in row["symptoms"] or []}
        if new := [text for text in copy.row["symptoms"] or [] if AMOUNT.sub("", text) not in known]:
            row["symptoms"] = (row["symptoms"] or []) + new
    return row


def _read(db: duckdb.DuckDBPyConnection, job: Job, window: Chunk) -> list[Row]:
    """Returns a window's findings, with the topic names of all captures."""
    result = db.execute(
        f"""SELECT t.* REPLACE (epoch_us(first_time) AS first_time, epoch_us(last_time) AS last_time,
            coalesce(names.topic, t.topic) AS topic, if(NOT names.inferred, NULL, t.topic_id) AS topic_id)
        FROM {read_parquet(job.folder(window) / "findings.parquet")} t
        LEFT JOIN names USING (topic_id) ORDER BY rank"""
    )
    names = [column[0] for column in result.description]
    return [dict(zip(names, values, strict=True)) for values in result.fetchall()]


def _window_row(job: Job, window: Chunk) -> Row:
    start, end = (None if time is None else round(time * 1e6) for time in window.period)
    report = job.report(window)
    measured = report["measured"] if report else None
    file = printable(str(window.files[0]))
    return {"file": file, "start_time": start, "end_time": end, "whole": window.is_whole, "measured": measured or None}


def create_tables(db: duckdb.DuckDBPyConnection, job: Job, windows: list[Chunk], scratch: Path) -> None:
    """Creates what QUERIES read, given all windows, including failed ones. Needs merge.py's `names` and `brokers`."""
    brokers = dict(db.execute("SELECT broker_address, id FROM brokers").fetchall())
    examined = sorted(filter(job.report, windows), key=lambda window: window.period[0] or 0)
    found = [
        [Finding(window, row, subject_facts(row, brokers)) for row in _read(db, job, window)] for window in examined
    ]
    rows = sorted(map(combine, group_copies(found)), key=lambda row: (SEVERITIES.index(row["severity"]), row["rank"]))
    for rank, row in enumerate(rows, 1):
        row["rank"] = rank
    types = job.sql_types("findings") | {"file": "VARCHAR", "other_evidence": EVIDENCE}
    create_table(db, "merged_findings", types, rows, scratch)

    types = {"file": "VARCHAR", "start_time": "TIMESTAMPTZ", "end_time": "TIMESTAMPTZ", "whole": "BOOLEAN"}
    types |= {"measured": "VARCHAR[]", "source": "BIGINT"}
    rows = [_window_row(job, window) | {"source": source} for source, window in enumerate(windows)]
    create_table(db, "examined_windows", types, rows, scratch)
