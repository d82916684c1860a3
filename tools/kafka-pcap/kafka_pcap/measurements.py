# SPDX-License-Identifier: GPL-2.0-or-later
"""Lists what was measured in each window. Medians and lags cannot be added, so windows are not merged."""

from pathlib import Path

import duckdb

from kafka_pcap import plugin
from kafka_pcap.chunks import Chunk
from kafka_pcap.convert import Job
from kafka_pcap.parquet import create_table, read_parquet

QUERIES = {
    table: f"""
    SELECT w.file, w.start_time, w.end_time, t.* EXCLUDE (source, position) REPLACE (
        coalesce(names.topic, t.topic) AS topic, if(NOT names.inferred, NULL, t.topic_id) AS topic_id)
    FROM window_{table} t JOIN examined_windows w USING (source) LEFT JOIN names USING (topic_id)
    ORDER BY w.file, w.start_time, source, t.client_id, t.address, coalesce(names.topic, t.topic), t.topic_id
    """
    for table in ("summary", "producers", "consumers")
}
for _table in "measurements", "connections":
    QUERIES[_table] = f"""
    SELECT w.file, w.start_time, w.end_time, t.* EXCLUDE (source, position)
    FROM window_{_table} t JOIN examined_windows w USING (source) ORDER BY w.start_time, w.file, source, position
    """
QUERIES["windows"] = """
    SELECT file, start_time, end_time, whole, measured, unreadable, absence FROM examined_windows LEFT JOIN (
        SELECT source, list(section || ': ' || text ORDER BY position) AS measured FROM window_measurements
        WHERE section <> 'capture' AND text IS NOT NULL GROUP BY source
    ) USING (source) ORDER BY file, start_time
    """
# Its rows are responses, which overlapping windows share.
QUERIES["slow"] = """
    SELECT file, frame, time, duration, api, topics, client_id, broker, broker_address, reason FROM window_slow
    QUALIFY source = min(source) OVER (PARTITION BY file, frame) ORDER BY duration DESC, file, frame, api, reason
    """


def create_tables(db: duckdb.DuckDBPyConnection, job: Job, windows: list[Chunk], scratch: Path) -> None:
    """Creates what QUERIES read. Call findings.create_tables() first, with the same windows."""
    for table in plugin.MEASUREMENTS:
        types = {"source": "BIGINT", "position": "BIGINT"}
        for name, kind in job.sql_types(table).items():
            if name in ("frame", "first_frame"):  # The conversion has added its file.
                types[name.replace("frame", "file")] = "VARCHAR"
            types[name] = kind
        create_table(db, f"window_{table}", types, [], scratch)
        for source, window in enumerate(windows):
            if (path := job.folder(window) / f"{table}.parquet").exists():
                rows = f"SELECT *, {source} AS source, file_row_number AS position FROM {read_parquet(path)}"
                db.execute(f"INSERT INTO window_{table} BY NAME {rows}")
