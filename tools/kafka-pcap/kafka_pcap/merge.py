# SPDX-License-Identifier: GPL-2.0-or-later
"""Merges the chunks into DIR/tables/TABLE.parquet, in which every message occurs once.

The queries use only operations that DuckDB can spill to disk.
"""

import json
import os
import re
import tempfile
from collections.abc import Iterator
from dataclasses import asdict
from pathlib import Path

import duckdb

from kafka_pcap import findings, measurements, timeline
from kafka_pcap.chunks import Chunk
from kafka_pcap.console import Error
from kafka_pcap.convert import Job
from kafka_pcap.parquet import connect_limited, read_parquet
from kafka_pcap.problems import Problem

UNFINISHED = ".unfinished"  # A file that exists from the start of an ingest until its tables are published.
COMMAND_LINE = 24_000 if os.name == "nt" else 200_000  # Characters for topic names.
NAME_OVERHEAD = 60  # Characters for the option and the ID.
CONNECTION = "client_address, client_port, broker_address"
# The tables with several rows per message, each with a measure of how completely a copy of the message was decoded.
DETAILS = {
    "partitions": "count(records) + count(fetch_offset)",
    "batches": "count(valid) - count(problem)",
    "records": "count(status)",
}
REQUEST_COLUMNS = """request_file request_frame request_time request_key request_bytes api api_key api_version client_id
    group_id transactional_id follower max_wait unconfirmed""".split()


def _reused(key: str, *columns: str) -> str:
    """Returns a query for the keys that have two rows in one chunk, or two known values in one of the columns."""
    hashes = (f"if({name} IS NULL, NULL, hash({name}))" for name in columns)  # Aggregates of strings cannot spill.
    differ = " OR ".join(f"min({value}) < max({value})" for value in hashes)
    # The subquery is a superset that takes much less time and memory than the exact test.
    return f"""
    SELECT {CONNECTION}, {key} AS message_key, true AS is_reused FROM chunk_messages
    WHERE hash({CONNECTION}, {key}) IN (
        SELECT hash({CONNECTION}, {key}) FROM chunk_messages WHERE {key} IS NOT NULL GROUP BY 1
        HAVING count(*) > bit_count(bit_or(1::BIGINT << (chunk::BIGINT % 62))) OR {differ})
    GROUP BY ALL HAVING message_key IS NOT NULL AND (count(*) > count(DISTINCT chunk) OR {differ})
    """


def _identity(file: str, frame: str) -> str:
    """Returns the expressions that are equal for the copies of a message. The query must join `reused`."""
    return f"{CONNECTION}, message_key, if(is_reused OR client_address IS NULL, {file} || ':' || {frame}, '')"


PREPARE = f"""
-- A name from the protocol overrules an inferred one. Conflicting names are not applied.
CREATE TABLE topics AS FROM chunk_topic_ids
QUALIFY rank() OVER (PARTITION BY topic_id ORDER BY inferred) = 1
    AND row_number() OVER (PARTITION BY topic_id, topic ORDER BY inferred, file, frame) = 1;
CREATE TABLE names AS FROM topics QUALIFY count(*) OVER (PARTITION BY topic_id) = 1;

-- The broker at each address. There is none if it had several, or if the broker also had another with the same port.
CREATE MACRO sole(value) AS if(min(value) = max(value), min(value), NULL);
CREATE TABLE brokers AS WITH seen AS (
    SELECT broker_address, sole(broker) AS id, sole(cluster_id) AS cluster FROM chunk_messages GROUP BY broker_address
)
SELECT * REPLACE (if(count(*) OVER (PARTITION BY cluster, id, split_part(broker_address, ':', -1)) = 1, id, NULL) AS id)
FROM seen;

-- Rows that precede the evidence for their broker lack its ID. They get that of their connection, or the one that their
-- address had right afterward, or else that in `brokers`. What the plugin left unknown despite an ID stays unknown.
CREATE TABLE identified AS WITH firsts AS (
    SELECT chunk, broker_address, min(chunk_row) AS first_row, arg_min(time, chunk_row) AS first_time,
        arg_min(broker, chunk_row) AS first_id
    FROM chunk_messages WHERE broker IS NOT NULL GROUP BY ALL
)
SELECT {CONNECTION}, if(arg_max(broker IS NULL AND chunk_row > first_row, time), NULL,
    coalesce(sole(broker), sole(if(abs(epoch(first_time) - epoch(time)) < 5, first_id, NULL)), min(id))) AS id
FROM chunk_messages LEFT JOIN firsts USING (chunk, broker_address) JOIN brokers USING (broker_address)
GROUP BY {CONNECTION};

-- A client that reuses a port can repeat a key. Rows are different messages if one run of tshark listed both, or if
-- they contradict each other. Under such a key, only rows from the same frame are copies.
CREATE TABLE reused AS {_reused("request_key", "api_key", "api_version", "request_bytes", "response_key")};
INSERT INTO reused {_reused("response_key", "response_bytes", "request_key")};

-- Of several copies, keep the most complete one, and then the one captured closest to the broker.
CREATE TABLE superseded AS SELECT chunk, chunk_row
FROM (SELECT *, coalesce(request_key, response_key) AS message_key FROM chunk_messages)
LEFT JOIN reused USING ({CONNECTION}, message_key)
QUALIFY row_number() OVER (
    PARTITION BY {_identity("coalesce(request_file, file)", "coalesce(request_frame, frame)")}
    ORDER BY response_key IS NULL, status = 'unanswered', errors IS NULL, latency, file, frame) > 1;
INSERT INTO superseded SELECT chunk, chunk_row FROM chunk_messages
SEMI JOIN (FROM chunk_messages WHERE request_key IS NOT NULL) USING ({CONNECTION}, response_key)
ANTI JOIN (SELECT *, message_key AS response_key FROM reused) USING ({CONNECTION}, response_key)
WHERE request_key IS NULL;
CREATE VIEW kept AS FROM chunk_messages ANTI JOIN superseded USING (chunk, chunk_row);

-- Requests whose response is only in another chunk. Their latency stays null, because the clocks may differ.
CREATE TABLE rejoined AS SELECT * REPLACE (lead(response_key) OVER same_id AS response_key)
FROM kept SEMI JOIN (FROM kept WHERE request_key IS NULL) USING ({CONNECTION}, correlation_id)
WINDOW same_id AS (PARTITION BY {CONNECTION}, correlation_id ORDER BY time, frame)
QUALIFY status IN ('unanswered', 'response_incomplete') AND lead(status) OVER same_id = 'request_missing'
    AND coalesce(lead(api_key) OVER same_id = api_key, true);
DELETE FROM rejoined WHERE ({CONNECTION}, response_key) IN (SELECT ({CONNECTION}, message_key) FROM reused);
INSERT INTO superseded SELECT chunk, chunk_row FROM rejoined;
"""

MESSAGES = f"""
SELECT t.* EXCLUDE (chunk, chunk_row) REPLACE (
    coalesce(t.broker, identified.id) AS broker,
    coalesce(t.cluster_id, brokers.cluster) AS cluster_id,
    if(request.status IS NULL, t.status, 'answered') AS status,
    {", ".join(f"coalesce(request.{name}, t.{name}) AS {name}" for name in REQUEST_COLUMNS)})
FROM kept t LEFT JOIN rejoined request USING ({CONNECTION}, response_key)
LEFT JOIN identified USING ({CONNECTION}) LEFT JOIN brokers USING (broker_address)
"""

# By kind: how each warning begins, and the rows that it counts. The plugin warns about the packets that are missing.
GAPS = {
    "reused-keys": (
        "keys that several messages share, so their copies from other hosts remain and joins mix them",
        "reused",
    ),
    "request-before-overlap": (
        "responses whose request precedes the overlap, so with null latency (try a larger --overlap)",
        "rejoined",
    ),
    "partly-decoded": (
        "responses that were not decoded completely, so their partitions, batches and errors may be missing",
        "messages WHERE status = 'answered' AND errors IS NULL",
    ),
}
# The same for notes, which count what healthy, complete captures have too.
ROUTINE = {
    "request-missing": (
        "responses that may be unreadable without their request, as when it was sent before the capture began",
        "messages WHERE status = 'request_missing'",
    ),
    "response-incomplete": (
        "responses that were truncated, as when a client disconnects or the capture ends",
        "messages WHERE status = 'response_incomplete'",
    ),
    "unknown-processing": (
        "responses for which the broker's work and waiting cannot be distinguished, as for a consumer's first fetch",
        "messages WHERE latency IS NOT NULL AND processing IS NULL",
    ),
    "unknown-fetch-offset": (
        "fetches from a partition at an unknown offset, as when the client asked for it before the capture began",
        "partitions WHERE api = 'Fetch' AND fetch_offset IS NULL",
    ),
    "unknown-topic-name": (
        "uses of a topic that is known only by its ID, as when the client looked it up before the capture began",
        "partitions WHERE topic IS NULL AND topic_id IS NOT NULL",
    ),
}


def _details(table: str) -> str:
    """Returns a query that takes all rows of a message from the same copy. Rows of log files have no message."""
    return f"""
    WITH copies AS (
        SELECT {CONNECTION}, message_key, chunk, file, frame,
            bool_or(assumed) AS assumed, count(*) AS size, {DETAILS[table]} AS decoded
        FROM chunk_{table} WHERE message_key IS NOT NULL GROUP BY ALL
    ), redundant AS (
        FROM copies LEFT JOIN reused USING ({CONNECTION}, message_key) QUALIFY row_number() OVER (
            PARTITION BY {_identity("file", "frame")} ORDER BY size DESC, decoded DESC, assumed, file, frame) > 1
    )
    SELECT t.* EXCLUDE (chunk, chunk_row) REPLACE (
        coalesce(t.broker, identified.id) AS broker,
        coalesce(names.topic, t.topic) AS topic,
        if(NOT names.inferred, NULL, t.topic_id) AS topic_id,
        coalesce(t.client_id, request.client_id) AS client_id,
        coalesce(request.follower, if(t.assumed AND t.api = 'Fetch' AND NOT t.follower, NULL, t.follower)) AS follower)
    FROM (FROM chunk_{table} ANTI JOIN redundant USING (chunk, file, frame, message_key)) t
    LEFT JOIN (SELECT *, response_key AS message_key FROM rejoined) request USING ({CONNECTION}, message_key)
    LEFT JOIN names USING (topic_id) LEFT JOIN identified USING ({CONNECTION})
    """


def check_path(folder: Path) -> Path:
    """Returns the real path of a folder. Raises Error unless DuckDB can find files in it."""
    path = Path(os.path.realpath(folder))
    # Python represents invalid bytes as surrogates. In a pattern, DuckDB treats a backslash as a separator.
    if re.search(r"[\ud800-\udfff]", str(path)):
        raise Error(f"{path}: DuckDB needs a path in UTF-8; use another folder")
    if any("\\" in part for part in path.parts[1:]) and re.search(r"[*?[]", str(path)):
        raise Error(f"{path}: DuckDB cannot use a path with both a backslash and *, ? or [; use another folder")
    return path


def certain_topic_names(job: Job, chunks: list[Chunk]) -> tuple[tuple[str, str], ...]:
    """Returns the topic IDs that have one valid name in the chunks, with that name, as far as a command line allows."""
    if not (paths := [job.folder(chunk) / "topic_ids.parquet" for chunk in chunks if job.folder(chunk).exists()]):
        return ()
    query = f"""
    SELECT topic_id, min(topic) AS name FROM {read_parquet(*paths)} WHERE NOT inferred GROUP BY topic_id
    HAVING name = max(topic) AND regexp_full_match(name, '[\\w.-]+')
    QUALIFY sum(length(name) + {NAME_OVERHEAD}) OVER (ORDER BY topic_id) <= {COMMAND_LINE} ORDER BY topic_id
    """
    with duckdb.connect() as db:
        return tuple(db.execute(query).fetchall())


def lacks_names(job: Job, window: Chunk, names: tuple[tuple[str, str], ...]) -> bool:
    """Returns whether the results of a window would improve with the `names` from certain_topic_names()."""
    if any(each.kind == "late-names" for each in job.problems(window)):
        return bool(names)
    tables = [table for table in job.tables_of(window) if "topic_id" in job.sql_types(table)]
    selects = (f"SELECT topic_id FROM {read_parquet(job.folder(window) / f'{table}.parquet')}" for table in tables)
    with duckdb.connect() as db:
        unnamed = {topic_id for (topic_id,) in db.execute(" UNION ".join(selects)).fetchall()}
    return any(topic_id in unnamed for topic_id, _ in names)


def _write_tables(
    db: duckdb.DuckDBPyConnection, job: Job, chunks: list[Path], examined: list[Chunk], output: Path
) -> None:
    queries = {"topic_ids": "SELECT * EXCLUDE (chunk, chunk_row) FROM topics", "messages": MESSAGES}
    queries |= {table: _details(table) for table in DETAILS if table in job.tables}
    for table in queries:
        source = read_parquet(*(chunk / f"{table}.parquet" for chunk in chunks))
        db.execute(f"CREATE VIEW chunk_{table} AS SELECT *, file_index chunk, file_row_number chunk_row FROM {source}")
    db.execute(PREPARE)
    findings.create_tables(db, job, examined, output.parent)
    timeline.create_tables(db, job, examined, output.parent)
    measurements.create_tables(db, job, examined, output.parent)
    for table, query in (queries | findings.QUERIES | measurements.QUERIES | {"timeline": timeline.QUERY}).items():
        path = output / f"{table}.parquet"
        db.execute(f"COPY ({query}) TO ? (FORMAT parquet, COMPRESSION zstd, ROW_GROUP_SIZE_BYTES '32MB')", [str(path)])
        db.execute(f"CREATE VIEW {table} AS FROM {read_parquet(path)}")


def _count(db: duckdb.DuckDBPyConnection, severity: str, kinds: dict[str, tuple[str, str]]) -> Iterator[Problem]:
    for kind, (text, rows) in kinds.items():
        if count := db.execute(f"SELECT count(*) FROM {rows}").fetchall()[0][0]:
            yield Problem(severity, kind, f"{text}: {count}", count=count, unit="rows", at_least=False)


def merge(job: Job, chunks: list[Chunk], problems: list[Problem]) -> list[Problem]:
    """Replaces the folder job.directory/tables, which is always either complete or absent. Raises Error or OSError.

    `chunks` includes the windows and whatever failed. Returns `problems` with those that count unknown values, the
    most severe first, and stores them in warnings.json.
    """
    folders = [job.folder(chunk) for chunk in chunks if not chunk.is_window and job.folder(chunk).exists()]
    with tempfile.TemporaryDirectory(dir=job.scratch) as work:
        output, tables = Path(work, "new"), job.directory / "tables"
        output.mkdir()
        try:
            with connect_limited(Path(work, "spill")) as db:
                db.execute("SET enable_progress_bar = false; SET preserve_insertion_order = false")
                _write_tables(db, job, folders, [chunk for chunk in chunks if chunk.is_examined], output)
                stored = [*problems, *_count(db, "warning", GAPS), *_count(db, "note", ROUTINE)]
        except duckdb.Error as error:
            raise Error(f"cannot merge the chunks: {str(error).splitlines()[0]}") from error
        stored.sort(key=lambda problem: findings.SEVERITIES.index(problem.severity))
        (output / "warnings.json").write_text(json.dumps(list(map(asdict, stored)), indent=2), encoding="utf-8")
        for path in output.iterdir():
            with path.open("r+b") as file:
                os.fsync(file.fileno())
        if tables.exists():
            tables.rename(Path(work, "old"))
        output.rename(tables)
    (job.directory / UNFINISHED).unlink(missing_ok=True)
    return stored
