# SPDX-License-Identifier: GPL-2.0-or-later
"""Merges the events of all windows and hosts, so that each is listed once.

The windows of a ring see an event in the same frame, and different hosts within seconds. A change in the cluster is the
exception: a client may learn of it minutes after another, and a window may have to infer it from later traffic.
"""

import itertools
import math
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import NamedTuple

import duckdb

from kafka_pcap.chunks import Chunk, by_ring
from kafka_pcap.convert import Job
from kafka_pcap.findings import MAX_GAP
from kafka_pcap.parquet import create_table, read_parquet

# Events that change a state which lasts until the next one about the same subject.
TRANSITIONS = ("leader-changed", "isr-shrunk", "isr-expanded", "coordinator-moved", "broker-lost", "broker-back")

# What only the plugin's descriptions show.
COMPLETED = r"(reached \w+ \d+): .*"  # A rebalance, with the generation or epoch.
ABORTED = r" was aborted$"  # The coordinator has confirmed it.
NO_LEADER = r" to none\b"  # The column `broker` then has the old leader.
# Statements about the capture, which in a window hold only for that window.
CAPTURE = r"the capture( does not show the end of the rebalance| shows no remaining member|)$"
UNCONFIRMED = r"without a response$"

EVENTS = f"""
CREATE TABLE window_events AS
SELECT t.* EXCLUDE (relative_time) REPLACE (
        coalesce(t.broker, brokers.id) AS broker,
        coalesce(names.topic, t.topic) AS topic,
        if(NOT names.inferred, NULL, t.topic_id) AS topic_id,
        if(is_whole, description, description.regexp_replace('{CAPTURE}', 'this window\\1')
            .regexp_replace('{UNCONFIRMED}', '\\0 in this window')) AS description),
    t.description AS wording,
    (source::BIGINT << 32) + position::BIGINT AS event_id
FROM listed t JOIN sources USING (source) LEFT JOIN names USING (topic_id) LEFT JOIN brokers USING (broker_address)
-- What is unfinished at the end of a window is left to the next one, if that has its start.
WHERE (time >= next_start AND CASE event
    WHEN 'rebalance' THEN NOT regexp_matches(t.description, '{COMPLETED}')
    WHEN 'member-left' THEN true
    WHEN 'transaction-aborted' THEN NOT regexp_matches(t.description, '{ABORTED}') END) IS NOT TRUE;

-- Of the windows that list events of one type in a frame, use the one that knows the most, and then the latest.
CREATE VIEW frame_events AS FROM window_events SEMI JOIN (
    SELECT file, frame, event, source FROM window_events WHERE finding IS NULL GROUP BY file, frame, event, source
    QUALIFY row_number() OVER (
        PARTITION BY file, frame, event ORDER BY count(*) DESC, count(duration) DESC, source DESC) = 1
) USING (file, frame, event, source);

CREATE VIEW subject_events AS SELECT * EXCLUDE (wording), CASE
    WHEN event LIKE 'broker-%' THEN ['broker', coalesce(broker::VARCHAR, broker_address)]
    WHEN event = 'coordinator-moved' THEN [event, "group"]
    WHEN event = 'rebalance' THEN [event, "group", regexp_replace(wording, '{COMPLETED}', '\\1')]
    WHEN partition IS NOT NULL THEN [split_part(event, '-', 1), coalesce(topic, topic_id), partition::VARCHAR]
    ELSE [event, wording] END AS subject
FROM frame_events;
"""

# The description of a leader change depends on what the window knows, so the new leader is compared instead.
ORDERED = f"""
SELECT subject, event_id, source, event, CASE
    WHEN event LIKE 'isr-%' THEN description
    WHEN event = 'leader-changed' AND regexp_matches(description, '{NO_LEADER}') THEN NULL
    ELSE coalesce(broker::VARCHAR, broker_address) END, epoch_us(time), duration
FROM subject_events WHERE time IS NOT NULL ORDER BY subject, time, event_id
"""

# The rows of findings are rebuilt from the merged findings. The plugin's rows supply the frames.
QUERY = """
WITH kept AS (
    SELECT * EXCLUDE (subject) REPLACE (if(
        event = 'broker-back' AND duration IS NOT NULL AND lag(event) OVER same_subject = 'broker-lost'
            AND lag(source) OVER same_subject <> source,
        epoch(time - lag(time) OVER same_subject), duration) AS duration)
    FROM subject_events ANTI JOIN copied_events USING (event_id)
    WINDOW same_subject AS (PARTITION BY subject ORDER BY time, event_id)
), limits AS (
    SELECT *, 'finding-started' AS event, first_time AS time, NULL AS duration FROM merged_findings
    UNION ALL
    SELECT *, 'finding-ended', last_time, epoch(last_time - first_time) FROM merged_findings
    WHERE last_time > first_time
), marks AS (
    SELECT t.file, t.frame, t.event_id, f.time, f.event, f.severity, f.kind AS finding, f.broker, f."group", f.topic,
        f.topic_id, f.partition, f.client_id, f.duration, f.rank,
        CASE WHEN f.duration IS NULL THEN f.summary WHEN t.event = f.event THEN t.description ELSE 'last evidence' END
            AS description
    FROM limits f JOIN window_events t ON t.finding = f.kind AND t.time IS NOT DISTINCT FROM f.time
        AND t.partition IS NOT DISTINCT FROM f.partition
    QUALIFY row_number() OVER (PARTITION BY f.rank, f.event ORDER BY t.event <> f.event, t.source DESC,
        (t.topic, t."group", t.client_id) IS DISTINCT FROM (f.topic, f."group", f.client_id), t.event_id) = 1
)
SELECT * EXCLUDE (source, position, event_id, rank) FROM (FROM kept UNION ALL BY NAME FROM marks)
ORDER BY time, frame, event_id, rank
"""


class Source(NamedTuple):
    """A window. Times are in microseconds since the Unix epoch."""

    ring: int
    start: float
    end: float


class Event(NamedTuple):
    id: int
    source: Source
    name: str
    outcome: str | None  # Distinguishes transitions with the same name.
    time: int
    duration: float | None


def _is_copy(event: Event, copies: list[Event]) -> bool:
    """Returns whether an event repeats the latest one about its subject."""
    first = copies[0]
    if (event.name, event.outcome) != (first.name, first.outcome):
        return False
    if any(event.source == copy.source for copy in copies):
        return False
    if event.name == "broker-lost":  # Each window that starts during an outage lists it again.
        return any(event.time <= copy.source.end + MAX_GAP for copy in copies)
    if event.name in TRANSITIONS:
        return first.time + MAX_GAP >= event.source.start
    return first.time + MAX_GAP >= event.time and all(event.source.ring != copy.source.ring for copy in copies)


def find_copies(events: Iterable[Event]) -> Iterator[int]:
    """Given the events about one subject in order of time, yields the IDs of those that another one stands for."""
    copies, kept = [], None
    for event in events:
        if not copies or not _is_copy(event, copies):
            copies, kept = [event], event
            continue
        copies.append(event)
        # The coordinator sees more of a rebalance than a member.
        if event.name == "rebalance" and (event.duration or 0) > (kept.duration or 0):
            kept, event = event, kept
        yield event.id


def _source(ring: int, window: Chunk) -> Source:
    start, end = window.period
    return Source(ring, -math.inf, math.inf) if start is None else Source(ring, start * 1e6, end * 1e6)


def create_tables(db: duckdb.DuckDBPyConnection, job: Job, windows: list[Chunk], scratch: Path) -> None:
    """Creates what QUERY reads, after findings.create_tables()."""
    examined = [(ring, window) for ring, each in enumerate(by_ring(windows)) for window in each if job.report(window)]
    sources = [_source(ring, window) for ring, window in examined]
    rows = [{"source": index, "is_whole": window.is_whole} for index, (_, window) in enumerate(examined)]
    for row, source, following in zip(rows, sources, sources[1:], strict=False):
        if following.ring == source.ring and math.isfinite(following.start):
            row["next_start"] = round(following.start)
    create_table(db, "sources", {"source": "BIGINT", "is_whole": "BOOLEAN", "next_start": "TIMESTAMPTZ"}, rows, scratch)
    if examined:
        files = read_parquet(*(job.folder(window) / "timeline.parquet" for _, window in examined))
        db.execute(f"CREATE VIEW listed AS SELECT *, file_index AS source, file_row_number AS position FROM {files}")
    else:
        types = {"file": "VARCHAR"} | job.sql_types("timeline") | {"source": "BIGINT", "position": "BIGINT"}
        create_table(db, "listed", types, [], scratch)
    db.execute(EVENTS)

    subjects = itertools.groupby(db.sql(ORDERED).iter_rows(), lambda row: row[0])
    events = ((Event(id_, sources[source], *rest) for _, id_, source, *rest in rows) for _, rows in subjects)
    copies = ({"event_id": id_} for each in events for id_ in find_copies(each))
    create_table(db, "copied_events", {"event_id": "BIGINT"}, copies, scratch)
