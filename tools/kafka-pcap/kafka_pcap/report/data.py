# SPDX-License-Identifier: GPL-2.0-or-later
"""Selects and aggregates the rows of the tables. Every result is bounded, and counts what it omits.

Times are Unix times and durations are seconds. Strings are as in the tables, so they are untrusted. None is unknown.
"""

from collections import defaultdict
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import duckdb

from kafka_pcap.parquet import read_parquet

TABLES = ("messages", "partitions", "topic_ids", "findings", "timeline", "windows")
WITH_DOUBTFUL_NAMES = ("messages", "partitions")  # views.sql omits these names.
MAX_FINDINGS = 50
MAX_FINDINGS_OF_A_KIND = 10
MAX_BROKERS = 8
MAX_GROUPS = 6
MAX_SERIES = 3
MAX_EVENTS = 1000
MAX_ROWS = 20
SEVERITY_ORDER = "list_position(['error', 'warning', 'note'], severity)"

Row = dict[str, Any]
Series = dict[int, float]  # By the index of the interval. An interval without data has no entry.


@dataclass(frozen=True)
class Top:
    """The first rows of a result, and the number of the others."""

    rows: list[Row]
    omitted: int


class Tables:
    """The queries of the report, on the Parquet files in `folder`. All methods may raise duckdb.Error."""

    def __init__(self, db: duckdb.DuckDBPyConnection, folder: Path) -> None:
        self._db = db
        for name in TABLES:
            view = f"raw_{name}" if name in WITH_DOUBTFUL_NAMES else name
            db.execute(f"CREATE VIEW {view} AS FROM {read_parquet(folder / f'{name}.parquet')}")
        db.execute(Path(__file__).with_name("views.sql").read_text(encoding="utf-8"))
        self._rank("broker", "broker_name", MAX_BROKERS, "SELECT 'broker ' || broker FROM findings")
        self._rank("group", "group_id", MAX_GROUPS, 'SELECT "group" FROM findings')

    def _rows(self, query: str) -> list[Row]:
        result = self._db.execute(query)
        names = [column[0] for column in result.description]
        return [dict(zip(names, row, strict=True)) for row in result.fetchall()]

    def _top(self, query: str, order: str, limit: int = MAX_ROWS) -> Top:
        rows = self._rows(f"SELECT *, count(*) OVER () AS total FROM ({query}) ORDER BY {order} LIMIT {limit}")
        return Top(rows, rows[0]["total"] - len(rows) if rows else 0)

    def _series(self, query: str) -> dict[Any, Series]:
        """Returns the series of a query for key, bucket and value, in the order of its rows."""
        series = defaultdict(dict)
        for key, bucket, value in self._db.execute(query).fetchall():
            if bucket is not None and value is not None:
                series[key][bucket] = value
        return dict(series)

    def _rank(self, kind: str, column: str, limit: int, suspects: str) -> None:
        """Creates the table KINDs, which gives each name a place and label. Those beyond `limit` share the last one."""
        event_column = '"group"' if kind == "group" else column
        self._db.execute(f"""
            CREATE TABLE {kind}s AS WITH seen AS (
                SELECT {column} AS name, 0 AS events, count(*) AS requests FROM exchanges GROUP BY name
                UNION ALL SELECT {event_column}, count(*), 0 FROM events GROUP BY 1
            ), ranked AS (
                SELECT name, row_number() OVER (ORDER BY (name IN ({suspects})) IS TRUE DESC, sum(events) DESC,
                    sum(requests) DESC, name) > {limit} AND count(*) OVER () > {limit + 1} AS is_other
                FROM seen WHERE name IS NOT NULL GROUP BY name
            )
            SELECT name, is_other,
                least(row_number() OVER (ORDER BY is_other, if({kind == "broker"}, length(name), 0), name), {limit + 1})
                    AS place,
                if(is_other, format('{{:,}} more {kind}s', count(*) FILTER (is_other) OVER ()),
                    '{"group " if kind == "group" else ""}' || name) AS label
            FROM ranked""")

    def period(self) -> Row:
        """Returns start and stop (None if no row has a time), span, and the number (buckets) and width of intervals."""
        return self._rows("FROM period")[0]

    def totals(self) -> Row:
        """Returns the counts for the header. Requests, clients and topics are defined as in kafka,summary."""
        return self._rows("""
            SELECT count(request_key) AS requests, count(response_key) AS responses, count(error) AS failed,
                count(*) FILTER (replication AND request_key IS NOT NULL) AS replication,
                count(DISTINCT (client_address, client_id)) FILTER (request_key IS NOT NULL) AS clients,
                count(DISTINCT (client_address, client_id)) FILTER (replication AND request_key IS NOT NULL)
                    AS followers,
                (SELECT bool_and(starts_with(name, 'broker ')) FROM brokers) AS all_identified,
                (SELECT count(*) FROM brokers) AS brokers, (SELECT count(*) FROM groups) AS groups,
                (SELECT count(DISTINCT name) FROM (
                    SELECT topic_name AS name FROM transfers WHERE flow != 'replicated' UNION ALL
                    SELECT coalesce(topic, 'ID ' || topic_id) FROM partitions WHERE committed_offset IS NOT NULL
                )) AS topics,
                (SELECT count(*) FROM delays WHERE latency IS NOT NULL AND delay IS NULL) AS unknown_delays,
                (SELECT count(committed_offset) - count(lag) FROM partitions) AS unknown_lags
            FROM exchanges""")[0]

    def unnamed_messages(self) -> int:
        """Returns the number of unconfirmed messages of which a name is omitted."""
        query = "SELECT count(DISTINCT message) AS total FROM doubts SEMI JOIN hidden USING (name)"
        return self._rows(query)[0]["total"]

    def files(self) -> list[str]:
        query = "SELECT file FROM messages UNION SELECT file FROM windows UNION SELECT file FROM findings"
        return sorted(row["file"] for row in self._rows(query) if row["file"] is not None)

    def findings(self) -> list[Row]:
        """Returns the most severe findings, with a few of each kind. Within a severity, the kinds take turns.

        `evidence` has the distinct pairs of file and filter. Overlapping windows often cite the same frames.
        `variants` has the texts that only other windows or captures have.
        """
        rows = self._rows(f"""
            SELECT * REPLACE (epoch(first_time) AS first_time, epoch(last_time) AS last_time),
                row_number() OVER (PARTITION BY severity, kind ORDER BY rank) AS turn
            FROM findings QUALIFY turn <= {MAX_FINDINGS_OF_A_KIND}
            ORDER BY {SEVERITY_ORDER}, turn, rank LIMIT {MAX_FINDINGS}""")
        for row in rows:
            sources = row, *row["other_evidence"]
            row["evidence"] = list(dict.fromkeys((each["file"], each["filter"]) for each in sources if each["filter"]))
            own, *others = ([each["title"], each["observed"], *each["similar"], *each["effects"]] for each in sources)
            shown = {*own, None}
            row["variants"] = list(dict.fromkeys(text for texts in others for text in texts if text not in shown))
        return rows

    def finding_counts(self) -> dict[tuple[str, str], int]:
        """Returns the number of all findings by severity and kind, the most severe first."""
        query = f"SELECT severity, kind, count(*) FROM findings GROUP BY 1, 2 ORDER BY {SEVERITY_ORDER}, kind"
        return {(severity, kind): count for severity, kind, count in self._db.execute(query).fetchall()}

    def windows(self) -> Top:
        query = """SELECT * REPLACE (epoch(start_time) AS start_time, epoch(end_time) AS end_time),
            bool_and(whole) OVER () AS all_whole, count(measured) OVER () > 0 AS any_measured FROM windows"""
        return self._top(query, "start_time, file")

    def lanes(self) -> list[Row]:
        """Returns the lanes of brokers and groups: kind, place, label, and the intervals with responses (active)."""
        return self._rows("""
            WITH brokers_active AS (SELECT DISTINCT broker_name AS name, bucket FROM exchanges WHERE responded),
            groups_active AS (SELECT DISTINCT group_id AS name, bucket FROM exchanges WHERE responded)
            SELECT kind, place, label, coalesce(list(DISTINCT bucket) FILTER (bucket IS NOT NULL), []) AS active
            FROM (SELECT 'broker' AS kind, * FROM brokers LEFT JOIN brokers_active USING (name)
                UNION ALL SELECT 'group', * FROM groups LEFT JOIN groups_active USING (name))
            GROUP BY ALL ORDER BY kind, place""")

    def events(self) -> tuple[list[Row], int]:
        """Returns the first event of each type, lane and interval, in time order, and the number of all events.

        An administrative change stands only for its repetitions.
        `count` is the number of events that a row stands for, and `longest` their maximum duration. If there are too
        many rows, those of the most frequent types are omitted.
        """
        rows = self._rows(f"""
            WITH placed AS (
                SELECT events.*,
                    CASE WHEN groups.name IS NOT NULL THEN 'group' WHEN brokers.name IS NOT NULL THEN 'broker' END
                        AS kind,
                    coalesce(groups.place, brokers.place) AS place
                FROM events LEFT JOIN groups ON "group" = groups.name LEFT JOIN brokers ON broker_name = brokers.name
                WHERE time IS NOT NULL
            ), merged AS (
                SELECT * REPLACE (epoch(time) AS time), count(*) OVER cell AS count, max(duration) OVER cell AS longest
                FROM placed WINDOW cell AS (
                    PARTITION BY kind, place, event, bucket, if(event = 'admin-change', [identity, state], NULL))
                QUALIFY row_number() OVER (cell ORDER BY placed.time, file, frame, topic, partition, description) = 1
            )
            FROM (FROM merged ORDER BY row_number() OVER (PARTITION BY event ORDER BY time, kind, place), event
                LIMIT {MAX_EVENTS})
            ORDER BY time, event, kind, place""")
        return rows, self._rows("SELECT count(*) AS total FROM events")[0]["total"]

    def throughput(self) -> dict[str, Series]:
        """Returns the bytes of batches per interval by flow. Zero means that only other messages were decoded."""
        return self._series("""
            WITH sums AS (SELECT flow, bucket, sum(bytes) AS bytes FROM transfers GROUP BY ALL),
            observed AS (
                SELECT bucket FROM sums UNION SELECT unnest([bucket, bucket_of(request_time)]) FROM exchanges
            )
            SELECT flow, bucket, coalesce(bytes, 0)
            FROM (SELECT DISTINCT flow FROM sums) CROSS JOIN observed LEFT JOIN sums USING (flow, bucket)""")

    def latency(self) -> dict[str, Series]:
        """Returns p50, p99 and max for Produce and for other APIs, by names such as "Produce p50" and "other max"."""
        return self._series("""
            WITH keyed AS (SELECT {api: if(api = 'Produce', api, 'other'), bucket: bucket} AS key, delay FROM delays)
            SELECT key.api || unnest([' p50', ' p99', ' max']), key.bucket, unnest([p50, p99, max])
            FROM percentiles(keyed)""")

    def errors(self) -> dict[tuple[str, str | None], Series]:
        """Returns the failed responses per interval by ("error", name), ("other", None) and ("replication", None)."""
        return self._series(f"""
            WITH top AS (
                SELECT error, count(*) AS size FROM exchanges WHERE error IS NOT NULL AND NOT replication
                GROUP BY error ORDER BY size DESC, error LIMIT {MAX_SERIES}
            )
            SELECT CASE WHEN replication THEN ('replication', NULL) WHEN size IS NULL THEN ('other', NULL)
                ELSE ('error', error) END AS key, bucket, count(*)
            FROM exchanges LEFT JOIN top USING (error) WHERE error IS NOT NULL
            GROUP BY key, bucket ORDER BY key[1], max(size) DESC, key""")

    def committed_lag(self) -> dict[str, Series]:
        """Returns the largest lag of a commit per interval, by label: the groups with the most lag, then the others."""
        return self._series(f"""
            WITH lags AS (
                SELECT coalesce(group_id, '(unknown)') AS name, bucket_of(time) AS bucket, max(lag) AS lag
                FROM partitions WHERE lag IS NOT NULL GROUP BY ALL
            ), ranked AS (
                SELECT name, least(row_number() OVER (ORDER BY max(lag) DESC, name), {MAX_SERIES + 1}) AS place,
                    count(*) OVER () - {MAX_SERIES} AS others
                FROM lags GROUP BY name
            )
            SELECT if(place > {MAX_SERIES} AND others > 1, format('{{:,}} more groups', others), 'group ' || name)
                AS label, bucket, max(lag)
            FROM lags JOIN ranked USING (name) GROUP BY place, label, bucket ORDER BY place""")

    def fetch_lag(self) -> dict[str, Series]:
        """Returns the series "fetch lag", if it has data: the largest of any consumer and partition per interval."""
        query = "SELECT 'fetch lag', bucket, max(fetch_lag) FROM transfers WHERE flow = 'fetched' GROUP BY bucket"
        return self._series(query)

    def brokers(self) -> list[Row]:
        """Returns the requests of clients to each broker, and the percentiles of their Produce latency."""
        return self._rows("""
            WITH placed AS (SELECT delays.*, place FROM delays JOIN brokers ON broker_name = name),
            keyed AS (SELECT place AS key, delay FROM placed WHERE api = 'Produce'),
            sums AS (
                SELECT place, count(request_key) AS requests, count(error) AS failed,
                    count(*) FILTER (status = 'unanswered') AS unanswered
                FROM placed GROUP BY place
            ), addresses AS (
                SELECT place, label, min(broker_address) AS address, count(DISTINCT broker_address) AS addresses
                FROM brokers LEFT JOIN (SELECT broker_name AS name, broker_address FROM exchanges
                    UNION SELECT broker_name, broker_address FROM events) USING (name)
                GROUP BY ALL
            )
            SELECT * REPLACE (coalesce(requests, 0) AS requests, coalesce(failed, 0) AS failed,
                coalesce(unanswered, 0) AS unanswered)
            FROM addresses LEFT JOIN sums USING (place) LEFT JOIN percentiles(keyed) ON key = place ORDER BY place""")

    def clients(self, replication: bool) -> list[Row]:
        """Returns the clients of findings and the busiest ones. The last row may stand for several (`members`).

        `cells` has the bytes in both directions by the place of the broker, and `peak` their maximum. `writes` and
        `reads` have the busiest topics, of `writes_count` and `reads_count`. A row without an address has the responses
        whose request was not captured.
        """
        topics = ", ".join(
            f"max_by(topic_name, (bytes, topic_name), 2) FILTER ({test}) AS {name}, "
            f"count(*) FILTER ({test}) AS {name}_count"
            for name, test in (("writes", "produces"), ("reads", "NOT produces"))
        )
        return self._rows(f"""
            WITH links AS (
                SELECT (if(request_key IS NULL, NULL, client_address), client_id) AS client, place,
                    sum(bytes) AS bytes, count(request_key) AS requests, count(error) AS failed
                FROM exchanges JOIN brokers ON broker_name = name WHERE replication = {replication} GROUP BY ALL
            ), ranked AS (
                SELECT client, least({MAX_ROWS + 1}, row_number() OVER (
                    ORDER BY is_suspect DESC, bytes DESC, client)) AS position
                FROM (SELECT client, sum(bytes) AS bytes,
                    (client[2] IN (SELECT client_id FROM findings)) IS TRUE AS is_suspect FROM links GROUP BY client)
            ), names AS (
                SELECT position, count(*) AS members, min(client)[1] AS address, min(client)[2] AS client_id
                FROM ranked GROUP BY position
            ), sums AS (
                SELECT position, map(list(place), list(bytes)) AS cells, max(bytes) AS peak,
                    sum(requests) AS requests, sum(failed) AS failed
                FROM (SELECT position, place, sum(bytes) AS bytes, sum(requests) AS requests, sum(failed) AS failed
                    FROM links JOIN ranked USING (client) GROUP BY ALL)
                GROUP BY position
            ), topics AS (
                SELECT position, {topics}
                FROM (SELECT position, api = 'Produce' AS produces, topic_name, coalesce(sum(bytes), 0) AS bytes
                    FROM transfers JOIN ranked ON client = (client_address, client_id)
                    WHERE (flow = 'replicated') = {replication} AND topic_name IS NOT NULL GROUP BY ALL)
                GROUP BY position
            )
            FROM names JOIN sums USING (position) LEFT JOIN topics USING (position) ORDER BY position""")

    def topics(self) -> list[Row]:
        """Returns the records and bytes of the busiest topics by flow. The last row may stand for several (`members`).

        FLOW_unknown is true if FLOW_records omits unreadable batches.
        """
        flows = ", ".join(
            f"sum(records) FILTER (flow = '{flow}') AS {flow}_records, sum(bytes) FILTER (flow = '{flow}') AS {flow}, "
            f"bool_or(unknown) FILTER (flow = '{flow}') AS {flow}_unknown"
            for flow in ("produced", "fetched", "replicated")
        )
        return self._rows(f"""
            WITH sums AS (
                SELECT coalesce(topic_name, '(unknown)') AS name, partition, flow, sum(records) AS records,
                    sum(bytes) AS bytes, bool_or(records IS NULL AND bytes > 0) AS unknown
                FROM transfers GROUP BY ALL
            ), ranked AS (
                SELECT name, least({MAX_ROWS + 1}, row_number() OVER (
                    ORDER BY sum(bytes) FILTER (flow != 'replicated') DESC, sum(bytes) DESC, name)) AS position
                FROM sums GROUP BY name
            )
            SELECT min(name) AS name, count(DISTINCT name) AS members, count(DISTINCT (name, partition)) AS partitions,
                {flows}
            FROM sums JOIN ranked USING (name) GROUP BY position ORDER BY position""")

    def failures(self) -> Top:
        """Returns the failed responses by API and first error, with the first of each."""
        query = """
            SELECT api, error, replication, count(*) AS responses,
                count(DISTINCT (client_address, client_id)) AS clients,
                min({time: epoch(time), file: file, frame: frame, client_id: client_id}) AS first
            FROM exchanges WHERE error IS NOT NULL GROUP BY ALL"""
        return self._top(query, "replication, responses DESC, api, error")
