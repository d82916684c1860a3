# SPDX-License-Identifier: GPL-2.0-or-later
"""Merges the findings of all windows and hosts into one list.

Two findings are copies if their periods touch and they share a subject: all that one of them knows about it is also
true of the other. Findings from the same window are never copies: the plugin has kept them apart.
"""

from collections import defaultdict
from dataclasses import dataclass
from itertools import compress
from pathlib import Path

import duckdb

from kafka_pcap.captures import label
from kafka_pcap.chunks import Chunk
from kafka_pcap.convert import Job
from kafka_pcap.joined import Joined
from kafka_pcap.parquet import Row, create_table, read_parquet

SEVERITIES = ["error", "warning", "note"]
MAX_GAP = 5_000_000  # Microseconds between the periods of copies, which allows for the clocks of different hosts.
COPIED_COLUMNS = ("title", "observed", "similar", "effects")  # What `other_evidence` keeps of each copy.
EVIDENCE = """STRUCT(file VARCHAR, filter VARCHAR, title VARCHAR, observed VARCHAR, "similar" VARCHAR[],
    effects VARCHAR[])[]"""
ADDED_COLUMNS = {"file": "VARCHAR", "window_length": "DOUBLE", "other_evidence": EVIDENCE}

Subject = frozenset[str]  # The parts of an identity, such as "group=billing".

QUERIES = {"findings": "FROM merged_findings ORDER BY rank"}


@dataclass
class Finding:
    """A finding as one window reported it."""

    window: Chunk | Joined
    row: Row  # Its frames are numbered as in the window.
    subjects: list[Subject]  # Its own, and then those of the similar findings.

    @property
    def evidence(self) -> list[tuple[str, list[int]]]:
        """The files with their evidence frames, starting with the file that has the most."""
        files = defaultdict(list)
        for path, frame in map(self.window.locate, self.row["frames"] or []):
            files[label(path)].append(frame)
        return sorted(files.items(), key=lambda item: -len(item[1])) or [(label(self.window.files[0]), [])]

    @property
    def duration(self) -> int:
        return (self.row["last_time"] or 0) - (self.row["first_time"] or 0)

    @property
    def weight(self) -> tuple[int, ...]:
        """Of several copies, the one with the highest weight is shown."""
        severity, cause, count = self.row["severity"], self.row["cause"], self.row["count"]
        return -SEVERITIES.index(severity), len(self.subjects), cause is not None, count or 0, self.duration


def read_subjects(row: Row, topic_names: dict[str, str]) -> list[Subject]:
    """`topic_names` maps "topic=ID" to "topic=NAME"."""
    return [Subject(topic_names.get(part, part) for part in text.split("\t")) for text in row["subjects"]]


def _is_same(one: Subject, other: Subject) -> bool:
    """A finding about a whole topic is not one about a partition. A broker's address may change."""
    if any(part.startswith("broker=") for part in one & other):
        one, other = (Subject(part for part in each if not part.startswith("address=")) for each in (one, other))
    return (one <= other or other <= one) and not any(part.startswith("partition=") for part in one ^ other)


def _distance(finding: Finding, copies: list[Finding]) -> int | None:
    """Returns the number of parts in which a finding differs from the closest copy, or None if it is not a copy."""
    first, last = finding.row["first_time"] - MAX_GAP, finding.row["last_time"] + MAX_GAP
    if not any(copy.row["first_time"] <= last and first <= copy.row["last_time"] for copy in copies):
        return None
    distances = [distance for copy in copies if (distance := _subject_distance(finding, copy)) is not None]
    return min(distances) if len(distances) == len(copies) else None


def _subject_distance(one: Finding, other: Finding) -> int | None:
    if not set(one.subjects).isdisjoint(other.subjects):
        return 0
    return min((len(a ^ b) for a in one.subjects for b in other.subjects if _is_same(a, b)), default=None)


def _is_timed(finding: Finding) -> bool:
    """The times in log files are those of their records, so their findings are never copies."""
    return None not in (finding.window.period, finding.row["first_time"], finding.row["last_time"])


def group_copies(windows: list[list[Finding]]) -> list[list[Finding]]:
    """Given the findings of each window in order of time, returns the copies of each distinct finding."""
    groups: list[list[Finding]] = []
    by_kind: dict[str, list[int]] = defaultdict(list)
    for findings in windows:
        matches = sorted(
            (distance, index, group)
            for index, finding in enumerate(findings)
            if _is_timed(finding)
            for group in by_kind[finding.row["kind"]]
            if (distance := _distance(finding, groups[group])) is not None
        )
        pending, extended = dict(enumerate(findings)), set()
        for _, index, group in matches:
            if index in pending and group not in extended:
                groups[group].append(pending.pop(index))
                extended.add(group)
        for finding in pending.values():
            if _is_timed(finding):
                by_kind[finding.row["kind"]].append(len(groups))
            groups.append([finding])
    return groups


def _filter(frames: list[int]) -> str | None:
    return f"frame.number in {{{', '.join(map(str, frames))}}}" if frames else None


def _add_similar(row: Row, copy: Finding, known: set[Subject]) -> None:
    titles = copy.row["title"], *copy.row["similar"]
    counts = copy.row["count"], *copy.row["similar_counts"]
    for subject, text, title, count in zip(copy.subjects, copy.row["subjects"], titles, counts, strict=True):
        if subject not in known and not any(_is_same(subject, other) for other in known):
            known.add(subject)
            row["similar"], row["subjects"] = [*row["similar"], title], [*row["subjects"], text]
            row["similar_counts"] = [*row["similar_counts"], count]
            row["identity"] = [part for part in row["identity"] if part in subject]


def combine(copies: list[Finding]) -> Row:
    """Returns the weightiest copy with the period, subjects and kinds of effects of all.

    Counts may overlap, so they are not added.
    """
    best, *others = copies = sorted(copies, key=lambda copy: copy.weight, reverse=True)
    (file, frames), *_ = best.evidence
    row: Row = best.row | {"file": file, "frames": frames or None, "filter": _filter(frames)}
    period = best.window.period
    row["window_length"] = period[1] - period[0] if period and not best.window.is_whole else None
    row["other_evidence"] = [
        {"file": path, "filter": _filter(found)} | {name: copy.row[name] for name in COPIED_COLUMNS}
        for copy in copies
        for path, found in copy.evidence
    ][1:]
    if others and any(copy.duration for copy in copies):  # An instant must not become a period between two clocks.
        row["first_time"] = min(copy.row["first_time"] for copy in copies)
        row["last_time"] = max(copy.row["last_time"] for copy in copies)
    subjects = set(best.subjects)
    for copy in others:
        _add_similar(row, copy, subjects)
        is_new = [kind not in row["effect_kinds"] for kind in copy.row["effect_kinds"]]
        for name in "effects", "effect_kinds", "effect_subjects", "effect_counts":
            row[name] = [*row[name], *compress(copy.row[name], is_new)]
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
    start, end = (round(time * 1e6) for time in window.period) if window.period else (None, None)
    report = job.report(window) or {"absence": None, "unreadable": True}
    row = {"file": label(window.files[0]), "start_time": start, "end_time": end, "whole": window.is_whole}
    return row | {"absence": report["absence"], "unreadable": report["unreadable"]}


def create_tables(db: duckdb.DuckDBPyConnection, job: Job, windows: list[Chunk], scratch: Path) -> None:
    """Creates what QUERIES read, given all windows, including failed ones. Needs merge.py's `names`."""
    names = dict(db.execute("SELECT 'topic=' || topic_id, 'topic=' || topic FROM names").fetchall())
    examined = sorted(filter(job.report, windows), key=lambda window: window.period[0] if window.period else 0)
    found = [[Finding(window, row, read_subjects(row, names)) for row in _read(db, job, window)] for window in examined]
    rows = sorted(map(combine, group_copies(found)), key=lambda row: (SEVERITIES.index(row["severity"]), row["rank"]))
    for rank, row in enumerate(rows, 1):
        row["rank"] = rank
    types = job.sql_types("findings") | ADDED_COLUMNS
    create_table(db, "merged_findings", types, rows, scratch)

    types = {"file": "VARCHAR", "start_time": "TIMESTAMPTZ", "end_time": "TIMESTAMPTZ", "whole": "BOOLEAN"}
    types |= {"absence": "VARCHAR", "unreadable": "BOOLEAN", "source": "BIGINT"}
    rows = [_window_row(job, window) | {"source": source} for source, window in enumerate(windows)]
    create_table(db, "examined_windows", types, rows, scratch)
