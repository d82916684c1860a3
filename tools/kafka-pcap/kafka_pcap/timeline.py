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
from kafka_pcap.parquet import Row, create_table, read_parquet

# Events that change a state which lasts until the next one about the same subject.
TRANSITIONS = ("leader-changed", "isr-shrunk", "isr-expanded", "coordinator-moved", "broker-lost", "broker-back")

# What a later packet may change, in an event at the end of a window.
UNFINISHED = ("rebalancing", "left", "rejected", "unanswered")

EVENTS = f"""
CREATE MACRO with_id(text, address, id) AS coalesce(replace(text, address, id::VARCHAR), text);

CREATE TABLE window_events AS
SELECT t.* REPLACE (
        coalesce(t.broker, brokers.id) AS broker,
        coalesce(names.topic, t.topic) AS topic,
        if(NOT names.inferred, NULL, t.topic_id) AS topic_id,
        with_id(identity, t.broker_address, brokers.id) AS identity,
        with_id(state, t.broker_address, brokers.id) AS state,
        CASE WHEN is_whole OR event <> 'finding-ended' THEN description
            WHEN epoch_us(time) + {MAX_GAP} > window_end THEN 'last evidence; it may continue after this window'
            ELSE 'last evidence' END AS description),
    (source::BIGINT << 32) + position::BIGINT AS event_id
FROM listed t JOIN sources USING (source) LEFT JOIN names USING (topic_id) LEFT JOIN brokers USING (broker_address)
-- What is unfinished at the end of a window is left to the next one, if that has its start.
WHERE (time >= next_start AND state IN {UNFINISHED}) IS NOT TRUE;

-- Of the windows that list events of one type in a frame, use the one that knows the most, and then the latest.
CREATE VIEW frame_events AS FROM window_events SEMI JOIN (
    SELECT file, frame, event, source FROM window_events WHERE finding IS NULL GROUP BY file, frame, event, source
    QUALIFY row_number() OVER (PARTITION BY file, frame, event
        ORDER BY sum(coalesce(partition_count, 1)) DESC, count(duration) DESC, source DESC) = 1
) USING (file, frame, event, source);

-- Hosts learn of different partitions at a time, so each is compared on its own. A topic ID has 22 characters.
CREATE TABLE subjects AS
SELECT t.* EXCLUDE (name), coalesce(names.topic || name[23:], name) AS name FROM (
    SELECT event_id, source, event, time, duration, identity, coalesce(unnest(leaders)::VARCHAR, state) AS state,
        unnest(partitions) AS name, generate_subscripts(coalesce(partitions, [NULL]), 1) AS place
    FROM frame_events
) t LEFT JOIN names ON name[:23] = names.topic_id || '-';
"""

ORDERED = """
SELECT [identity, name], event_id, source, event, state, epoch_us(time), duration
FROM subjects WHERE time IS NOT NULL ORDER BY identity, name, time, event_id
"""

# The rows of findings are rebuilt from the merged findings. The plugin's rows supply the frames.
QUERY = """
WITH kept AS (
    SELECT t.* REPLACE (named.partitions AS partitions, if(
        event = 'broker-back' AND duration IS NOT NULL AND lag(event) OVER same_subject = 'broker-lost'
            AND lag(source) OVER same_subject <> source,
        epoch(time - lag(time) OVER same_subject), duration) AS duration)
    FROM frame_events t LEFT JOIN (
        SELECT event_id, list(name ORDER BY place) AS partitions FROM subjects WHERE name IS NOT NULL GROUP BY event_id
    ) named USING (event_id)
    -- An event is kept whole if it is the first to show the change of any of its partitions.
    WHERE (SELECT count(*) FROM copied_events c WHERE c.event_id = t.event_id) < coalesce(len(t.partitions), 1)
    WINDOW same_subject AS (PARTITION BY identity ORDER BY time, event_id)
), limits AS (
    SELECT *, 'finding-started' AS event, first_time AS time, NULL AS duration FROM merged_findings
    UNION ALL
    SELECT *, 'finding-ended', last_time, epoch(last_time - first_time) FROM merged_findings
    WHERE last_time > first_time
), marks AS (
    SELECT t.file, t.frame, t.event_id, f.time, f.event, f.severity, f.kind AS finding, f.broker, f."group", f.topic,
        f.topic_id, f.partition, f.client_id, f.duration, f.rank,
        CASE WHEN f.duration IS NULL THEN f.title WHEN t.event = f.event THEN t.description ELSE 'last evidence' END
            AS description
    FROM limits f JOIN window_events t ON t.finding = f.kind AND t.time IS NOT DISTINCT FROM f.time
    QUALIFY row_number() OVER (PARTITION BY f.rank, f.event ORDER BY t.event <> f.event, t.source DESC,
        (t.topic, t.partition, t."group", t.client_id) IS DISTINCT FROM (f.topic, f.partition, f."group", f.client_id),
        t.event_id) = 1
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
    state: str | None
    time: int
    duration: float | None


def _is_copy(event: Event, copies: list[Event]) -> bool:
    """Returns whether an event repeats the latest one about its subject."""
    first = copies[0]
    if (event.name, event.state) != (first.name, first.state):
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
    copies: list[Event] = []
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
    start, end = window.period or (-math.inf, math.inf)
    return Source(ring, start * 1e6, end * 1e6)


def create_tables(db: duckdb.DuckDBPyConnection, job: Job, windows: list[Chunk], scratch: Path) -> None:
    """Creates what QUERY reads, after findings.create_tables()."""
    examined = [(ring, window) for ring, each in enumerate(by_ring(windows)) for window in each if job.report(window)]
    sources = [_source(ring, window) for ring, window in examined]
    rows: list[Row] = [{"source": index, "is_whole": window.is_whole} for index, (_, window) in enumerate(examined)]
    for row, source, following in itertools.zip_longest(rows, sources, sources[1:]):
        if math.isfinite(source.end):
            row["window_end"] = source.end
        if following and following.ring == source.ring and math.isfinite(following.start):
            row["next_start"] = round(following.start)
    types = {"source": "BIGINT", "is_whole": "BOOLEAN", "window_end": "DOUBLE", "next_start": "TIMESTAMPTZ"}
    create_table(db, "sources", types, rows, scratch)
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
