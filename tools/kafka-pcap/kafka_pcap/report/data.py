# SPDX-License-Identifier: GPL-2.0-or-later
"""Selects and aggregates the rows of the tables. Every result is bounded, and counts what it omits.

Times are Unix times and durations are seconds. Strings are as in the tables, so they are untrusted. None is unknown.
"""

from collections import defaultdict
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import duckdb

from kafka_pcap import plugin
from kafka_pcap.parquet import read_parquet

TABLES = ("messages", "partitions", "topic_ids", "findings", "timeline", "windows", *plugin.MEASUREMENTS)
WITH_UNCONFIRMED_NAMES = ("messages", "partitions")  # views.sql omits these names.
MAX_FINDINGS = 50
MAX_FINDINGS_OF_A_KIND = 10
MAX_BROKERS = 8
MAX_GROUPS = 6
MAX_SERIES = 3
MAX_SUBJECTS = 4
MAX_SLOW = 10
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


@dataclass(frozen=True)
class Lines:
    """The series of a chart by label: those of the findings' subjects, and the others."""

    subjects: dict[str, Series]
    others: dict[str, Series]


class Tables:
    """The queries of the report, on the Parquet files in `folder`. All methods may raise duckdb.Error."""

    def __init__(self, db: duckdb.DuckDBPyConnection, folder: Path) -> None:
        self._db = db
        for name in TABLES:
            view = f"raw_{name}" if name in WITH_UNCONFIRMED_NAMES else name
            db.execute(f"CREATE VIEW {view} AS FROM {read_parquet(folder / f'{name}.parquet')}")
        db.execute(Path(__file__).with_name("views.sql").read_text(encoding="utf-8"))
        self._rank(
            "broker",
            MAX_BROKERS,
            """SELECT broker_name AS name, 0 AS events, count(*) AS requests FROM exchanges GROUP BY name
            UNION ALL SELECT broker_name, count(*), 0 FROM events GROUP BY 1
            UNION ALL SELECT broker_name, 0, 0 FROM summarized_brokers""",
        )
        self._rank(
            "group",
            MAX_GROUPS,
            """SELECT 'group ' || "group" AS name, 0 AS events, t.requests FROM (FROM summary WHERE section = 'group')
            LEFT JOIN (SELECT group_id, count(*) AS requests FROM messages GROUP BY 1) t ON "group" = group_id
            UNION ALL SELECT 'group ' || "group", count(*), 0 FROM events GROUP BY 1""",
        )

    def _rows(self, query: str) -> list[Row]:
        result = self._db.execute(query)
        names = [column[0] for column in result.description]
        return [dict(zip(names, row, strict=True)) for row in result.fetchall()]

    def _top(self, query: str, order: str, limit: int = MAX_ROWS) -> Top:
        rows = self._rows(f"SELECT *, count(*) OVER () AS total FROM ({query}) ORDER BY {order} LIMIT {limit}")
        return Top(rows, rows[0]["total"] - len(rows) if rows else 0)

    def _series(self, query: str) -> dict[Any, Series]:
        """Returns the series of a query for key, bucket and value, in the order of its rows."""
        series: dict[Any, Series] = defaultdict(dict)
        for key, bucket, value in self._db.execute(query).fetchall():
            if bucket is not None and value is not None:
                series[key][bucket] = value
        return dict(series)

    def _rank(self, kind: str, limit: int, seen: str) -> None:
        """Creates the table KINDs, which gives each name a place and label. Those beyond `limit` share the last one.

        `seen` is a query for name, events and requests.
        """
        self._db.execute(f"""
            CREATE TABLE {kind}s AS WITH ranked AS (
                SELECT name, row_number() OVER (ORDER BY place_of(name), events DESC, requests DESC, name) > {limit}
                    AND count(*) OVER () > {limit + 1} AS is_other
                FROM (SELECT name, sum(events) AS events, sum(requests) AS requests FROM ({seen}) GROUP BY name)
                WHERE name IS NOT NULL
            )
            SELECT name, is_other,
                least(row_number() OVER (ORDER BY is_other, if({kind == "broker"}, length(name), 0), name), {limit + 1})
                    AS place,
                if(is_other, format('{{:,}} more {kind}s', count(*) FILTER (is_other) OVER ()), name) AS label
            FROM ranked""")

    def _subjects(self, source: str, value: str) -> dict[str, Series]:
        """Returns an aggregate for the first subjects that have data. `source` has a bucket and a list of labels."""
        return self._series(f"""
            SELECT label, bucket, {value} AS result
            FROM (SELECT *, unnest(labels) AS label FROM ({source})) JOIN subjects USING (label)
            GROUP BY place, label, bucket HAVING result IS NOT NULL
            QUALIFY dense_rank() OVER (ORDER BY place) <= {MAX_SUBJECTS} ORDER BY place""")

    def period(self) -> Row:
        """Returns start and stop (None if no row has a time), span, and the number (buckets) and width of intervals."""
        return self._rows("FROM period")[0]

    def totals(self) -> Row:
        """Returns the numbers of kafka,summary for all windows together, and counts of what is unknown."""
        return self._rows("""
            FROM (SELECT count(*) FILTER (is_request) AS requests, count(*) AS messages,
                coalesce(sum(error_count), 0) AS errors FROM exchanges),
            (SELECT count(DISTINCT (address, client_id)) FILTER (section IN ('producer', 'consumer', 'client'))
                    AS clients,
                count(DISTINCT [named(topic, topic_id)]) FILTER (section = 'topic') AS topics,
                count(DISTINCT ["group"]) FILTER (section = 'group') AS groups,
                bool_or(section = 'producer' AND produced IS NULL) AS lacks_produced,
                bool_or(section = 'consumer' AND consumed IS NULL) AS lacks_consumed,
                count(encrypted) > 0 AS has_tls, count(topic_id) FILTER (topic IS NULL) > 0 AS has_topic_ids
                FROM summary),
            (SELECT count(committed_offset) - count(lag) AS unknown_lags FROM partitions)""")[0]

    def subjects(self) -> set[str]:
        """Returns the labels of what the first findings are about, such as "group billing"."""
        return {row["label"] for row in self._rows(f"FROM subjects WHERE place <= {5 * MAX_FINDINGS}")}

    def unnamed_messages(self) -> int:
        """Returns the number of unconfirmed messages of which a name is omitted."""
        query = "SELECT count(DISTINCT message) AS total FROM unconfirmed_names SEMI JOIN hidden USING (name)"
        return int(self._rows(query)[0]["total"])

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
            WITH responses AS NOT MATERIALIZED (FROM exchanges WHERE response_key IS NOT NULL),
            brokers_active AS (SELECT DISTINCT broker_name AS name, bucket FROM responses),
            groups_active AS (SELECT DISTINCT 'group ' || group_id AS name, bucket FROM responses)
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
                FROM events LEFT JOIN groups ON 'group ' || "group" = groups.name
                LEFT JOIN brokers ON broker_name = brokers.name WHERE time IS NOT NULL
            ), merged AS (
                SELECT * REPLACE (epoch(time) AS time), count(*) OVER cell AS count, count - 1 AS "similar",
                    max(duration) OVER cell AS longest
                FROM placed WINDOW cell AS (
                    PARTITION BY kind, place, event, bucket, if(event = 'admin-change', [identity, state], NULL))
                QUALIFY row_number() OVER (cell ORDER BY placed.time, file, frame, topic, partition, description) = 1
            )
            FROM (FROM merged ORDER BY row_number() OVER (PARTITION BY event ORDER BY time, kind, place), event
                LIMIT {MAX_EVENTS})
            ORDER BY time, event, kind, place""")
        return rows, self._rows("SELECT count(*) AS total FROM events")[0]["total"]

    def records(self, flow: str) -> Lines:
        """Returns the records "produced" or "consumed" per interval. The other lines are clients, and "failed".

        Zero means that only other messages were decoded.
        """
        source = f"""SELECT *, ['client ' || client_id, 'group ' || group_id, 'topic ' || topic_name, broker_name]
            AS labels FROM flows WHERE {flow} IS NOT NULL"""
        subjects = self._subjects(source, f"sum({flow})")
        self._db.execute("SET VARIABLE drawn = ?::VARCHAR[]", [list(subjects)])
        others = self._series(f"""
            WITH clients AS (
                SELECT *, coalesce(labels[1], 'unknown client') AS name FROM ({source})
                WHERE NOT list_contains(getvariable('drawn'), name) AND {flow} > 0
            ), ranked AS (
                SELECT name, count(*) OVER () - {MAX_SERIES} AS rest, least({MAX_SERIES + 1}, row_number() OVER (
                    ORDER BY min(place_of('host ' || address)), sum({flow}) DESC, name)) AS place
                FROM clients GROUP BY name
            )
            SELECT if(place > {MAX_SERIES} AND rest > 1, format('{{:,}} more clients', rest), name) AS label, bucket,
                sum({flow})
            FROM clients JOIN ranked USING (name) GROUP BY place, label, bucket ORDER BY place""")
        if flow == "produced":
            others |= self._series("SELECT 'failed', bucket, sum(failed) FROM flows WHERE failed > 0 GROUP BY bucket")
        zeros = self._series("""
            SELECT DISTINCT 0, unnest([bucket, bucket_of(request_time)]), 0 FROM exchanges
            UNION SELECT 0, bucket, 0 FROM flows""").get(0, {})
        return Lines(*({label: zeros | each for label, each in lines.items()} for lines in (subjects, others)))

    def durations(self) -> Lines:
        """Returns the longest duration per interval, as kafka,slow defines it. The other line is "all requests"."""
        source = """
            SELECT bucket, duration, ['client ' || client_id, broker_name] AS labels
            FROM (SELECT bucket, client_id, broker_name, max(duration) AS duration FROM exchanges GROUP BY ALL)
            UNION ALL SELECT bucket_of(time), duration, ['client ' || client_id, broker_name] FROM slow_responses"""
        everything = self._series(f"SELECT 'all requests', bucket, max(duration) FROM ({source}) GROUP BY bucket")
        return Lines(self._subjects(source, "max(duration)"), everything)

    def errors(self) -> dict[str, Series]:
        """Returns the errors per interval: the most frequent ones by name, then "other" and "routine"."""
        return self._series(f"""
            WITH top AS (
                SELECT error, sum(count) AS size FROM errors WHERE NOT is_routine
                GROUP BY error ORDER BY size DESC, error LIMIT {MAX_SERIES}
            )
            SELECT CASE WHEN is_routine THEN 'routine' WHEN size IS NULL THEN 'other' ELSE error END AS key, bucket,
                sum(count)
            FROM errors LEFT JOIN top USING (error)
            GROUP BY is_routine, key, bucket ORDER BY is_routine, max(max(size)) OVER (PARTITION BY key) DESC, key""")

    def lag(self) -> Lines:
        """Returns the lag of groups at the end of each interval with a commit, as the finding lag-growing defines it.

        That is the sum over the partitions, each at its last commit with a known lag.
        """
        self._db.execute("""
            CREATE OR REPLACE TABLE lags AS WITH commits AS (
                SELECT 'group ' || group_id AS name, named(topic, topic_id) AS topic_name, partition,
                    bucket_of(time) AS bucket, arg_max(lag, time) AS latest
                FROM partitions WHERE lag IS NOT NULL AND group_id IS NOT NULL GROUP BY ALL
            ), changes AS (
                SELECT name, bucket,
                    latest - lag(latest, 1, 0) OVER (PARTITION BY name, topic_name, partition ORDER BY bucket) AS change
                FROM commits
            )
            SELECT name, bucket, sum(sum(change)) OVER (PARTITION BY name ORDER BY bucket) AS lag
            FROM changes GROUP BY name, bucket""")
        subjects = self._subjects("SELECT *, [name] AS labels FROM lags", "max(lag)")
        self._db.execute("SET VARIABLE drawn = ?::VARCHAR[]", [list(subjects)])
        others = self._series(f"""
            WITH ranked AS (
                SELECT name, count(*) OVER () - {MAX_SERIES} AS rest,
                    least(row_number() OVER (ORDER BY max(lag) DESC, name), {MAX_SERIES + 1}) AS place
                FROM lags WHERE NOT list_contains(getvariable('drawn'), name) GROUP BY name HAVING max(lag) > 0
            )
            SELECT if(place > {MAX_SERIES} AND rest > 1, format('maximum of {{:,}} more groups', rest), name) AS label,
                bucket, max(lag)
            FROM lags JOIN ranked USING (name) GROUP BY place, label, bucket ORDER BY place""")
        return Lines(subjects, others)

    def fetch_lag(self) -> Lines:
        """Returns the largest fetch lag of a partition per interval. The other line is "all consumers"."""
        source = """
            SELECT bucket_of(time) AS bucket, ['client ' || client_id, 'topic ' || named(topic, topic_id)] AS labels,
                max(fetch_lag) AS lag
            FROM partitions WHERE fetch_lag IS NOT NULL AND NOT follower GROUP BY ALL"""
        everything = self._series(f"SELECT 'all consumers', bucket, max(lag) FROM ({source}) GROUP BY bucket")
        return Lines(self._subjects(source, "max(lag)"), everything)

    def _measured(self, source: str, key: str, order: str, records: str = "records") -> Top:
        """Returns a row for each key of a table that has one for each window: that with the most records."""
        query = f"""
            SELECT * REPLACE (epoch(start_time) AS start_time, epoch(end_time) AS end_time),
                named(topic, topic_id) AS topic_name
            FROM ({source})
            QUALIFY rank() OVER (PARTITION BY {key} ORDER BY {records} DESC, start_time, file) = 1"""
        return self._top(query, f"{order}, {records} DESC, {key}")

    def clients_by_topic(self, role: str) -> Top:
        """Returns the rows of kafka,producers or kafka,consumers that kafka,summary lists. `role` is singular."""
        row = "(file, start_time, address, client_id, topic, topic_id)"
        source = f"""FROM {role}s t SEMI JOIN (SELECT {row} AS listed FROM summary WHERE section = '{role}')
            ON {row} IS NOT DISTINCT FROM listed"""
        order = """least(place_of('client ' || client_id), place_of('topic ' || topic_name)) IS NULL,
            place_of('host ' || address) IS NULL"""
        return self._measured(source, "client_id, address, topic_name", order)

    def groups(self) -> Top:
        order = """place_of('group ' || "group"), end_lag DESC"""
        return self._measured("FROM summary WHERE section = 'group'", '"group"', order, "consumed")

    def paths(self) -> Top:
        """Returns the traffic from each host to each broker. The longest round trip and the most loss come first."""
        source = """
            SELECT *, bytes_sent::HUGEINT + bytes_received AS bytes,
                name_broker(broker, cluster_id, broker_address) AS broker_name,
                rtt = max(rtt) OVER () AND rtt >= 0.001
                    OR retransmissions = max(retransmissions) OVER () AND retransmissions > 0 AS stands_out
            FROM summary WHERE section = 'path'
            """
        return self._measured(source, "address, broker_address, encrypted IS NULL", "stands_out IS NOT true", "bytes")

    def topics(self) -> list[Row]:
        """Returns the records of the findings' topics and the busiest ones. The last row may stand for several.

        Windows overlap, so the totals of several come from the merged rows, unless a window could not count them.
        """
        flows = {"produced": "producer", "failed": "producer", "consumed": "consumer"}
        unknown = ", ".join(
            f"bool_or(section = '{role}' AND {flow} IS NULL) AS lacks_{flow}" for flow, role in flows.items()
        )
        totals = ", ".join(
            f"if((SELECT count(*) FROM windows) = 1, own.{flow}, if(lacks_{flow}, NULL, merged.{flow})) AS {flow}"
            for flow in flows
        )
        return self._rows(f"""
            WITH own AS (
                SELECT coalesce(named(topic, topic_id), '(unknown)') AS name, max(partitions) AS partitions, {unknown},
                    sum(COLUMNS({list(flows)})) FILTER (section = 'topic')
                FROM summary WHERE section IN ('topic', 'producer', 'consumer')
                GROUP BY name HAVING bool_or(section = 'topic')
            ), merged AS (
                SELECT coalesce(topic_name, '(unknown)') AS name, sum(COLUMNS({list(flows)})) FROM flows GROUP BY name
            ), ranked AS (
                SELECT *, least({MAX_ROWS + 1}, row_number() OVER (ORDER BY place_of('topic ' || name),
                    coalesce(produced, 0) + coalesce(consumed, 0) DESC, name)) AS position
                FROM (SELECT name, partitions, {totals} FROM own LEFT JOIN merged USING (name))
            )
            SELECT if(count(*) > 1, format('{{:,}} more topics', count(*)), min(name)) AS topic_name,
                sum(COLUMNS({["partitions", *flows]}))
            FROM ranked GROUP BY position ORDER BY position""")

    def slowest(self) -> list[Row]:
        """Returns the first rows of kafka,slow."""
        return self._rows(f"""
            SELECT * REPLACE (epoch(time) AS time)
            FROM slow_responses ORDER BY duration DESC, file, frame LIMIT {MAX_SLOW}""")

    def brokers(self) -> list[Row]:
        """Returns the requests and errors of each broker, and the percentiles of its response time for Produce."""
        return self._rows("""
            WITH placed AS NOT MATERIALIZED (FROM exchanges JOIN brokers ON broker_name = name),
            keyed AS (SELECT place AS key, latency FROM placed WHERE api = 'Produce'),
            sums AS (
                SELECT place, count(*) FILTER (is_request) AS requests, sum(error_count) AS errors
                FROM placed GROUP BY place
            ), addresses AS (
                SELECT place, label, count(DISTINCT broker_address) AS addresses,
                    first(broker_address ORDER BY is_uncounted IS NULL, broker_address) AS address,
                    if(bool_or(is_uncounted), NULL, 0) AS without_traffic
                FROM brokers LEFT JOIN (SELECT broker_name, broker_address FROM exchanges
                    UNION SELECT broker_name, broker_address FROM events UNION BY NAME FROM summarized_brokers)
                    ON name = broker_name
                GROUP BY ALL
            )
            SELECT * EXCLUDE (without_traffic)
                REPLACE (coalesce(requests, without_traffic) AS requests, coalesce(errors, without_traffic) AS errors)
            FROM addresses LEFT JOIN sums USING (place) LEFT JOIN percentiles(keyed) ON key = place ORDER BY place""")

    def clients(self) -> list[Row]:
        """Returns the clients of findings and the busiest ones. The last row may stand for several (`members`).

        `cells` has the bytes in both directions by the place of the broker, and `peak` their maximum.
        """
        return self._rows(f"""
            WITH links AS (
                SELECT (client_address, client_id) AS client, place, count(*) AS requests, sum(error_count) AS errors,
                    sum(request_bytes + coalesce(response_bytes, 0)) AS bytes
                FROM exchanges JOIN brokers ON broker_name = name WHERE is_request GROUP BY ALL
            ), ranked AS (
                SELECT client, least({MAX_ROWS + 1}, row_number() OVER (
                    ORDER BY place_of('client ' || client[2]), bytes DESC, client)) AS position
                FROM (SELECT client, sum(bytes) AS bytes FROM links GROUP BY client)
            ), names AS (
                SELECT position, count(*) AS members, min(client)[1] AS address, min(client)[2] AS client_id
                FROM ranked GROUP BY position
            ), sums AS (
                SELECT position, map(list(place), list(bytes)) AS cells, max(bytes) AS peak,
                    sum(requests) AS requests, sum(errors) AS errors
                FROM (SELECT position, place, sum(bytes) AS bytes, sum(requests) AS requests, sum(errors) AS errors
                    FROM links JOIN ranked USING (client) GROUP BY ALL)
                GROUP BY position
            )
            FROM names JOIN sums USING (position) ORDER BY position""")

    def failures(self) -> Top:
        """Returns the errors by API and code, with the first of each. Routine ones come last."""
        query = """
            SELECT api, error, is_routine, sum(count) AS count, count(DISTINCT (client_address, client_id)) AS clients,
                unnest(min({time: epoch(time), file: file, frame: frame, client_id: client_id}))
            FROM errors GROUP BY api, error, is_routine"""
        return self._top(query, "is_routine, count DESC, api, error")
