-- SPDX-License-Identifier: GPL-2.0-or-later
-- What the queries of the report share. Times are Unix times in seconds.

-- An unconfirmed message may be a part of a record. Its names are omitted, unless a confirmed message has them too.
CREATE TABLE unconfirmed AS
SELECT hash(client_address, client_port, broker_address, coalesce(request_key, response_key)) AS message,
    hash(client_address, client_port, broker_address, unnest([request_key, response_key])) AS part,
    [client_id, group_id] AS names
FROM raw_messages WHERE unconfirmed;
CREATE VIEW parts AS
SELECT *, hash(client_address, client_port, broker_address, message_key) AS part FROM raw_partitions;
CREATE TABLE unconfirmed_names AS
SELECT message, unnest(names) AS name FROM unconfirmed
UNION SELECT message, unnest([topic, topic_id]) FROM parts JOIN unconfirmed USING (part);
-- A topic's name next to its ID was inferred, perhaps from an unconfirmed message.
CREATE TABLE hidden AS SELECT DISTINCT name FROM unconfirmed_names ANTI JOIN (
    SELECT unnest([client_id, group_id, transactional_id]) AS name FROM raw_messages WHERE NOT unconfirmed
    UNION ALL SELECT coalesce(topic_id, topic) FROM parts ANTI JOIN unconfirmed USING (part)
    UNION ALL SELECT unnest([topic, topic_id]) FROM topic_ids
    SEMI JOIN (FROM raw_messages WHERE NOT unconfirmed) USING (file, frame) WHERE NOT inferred
) USING (name) WHERE name != '';
CREATE MACRO shown(text) AS if(text IN (SELECT name FROM hidden), NULL, text);
CREATE VIEW messages AS SELECT * REPLACE (shown(client_id) AS client_id, shown(group_id) AS group_id) FROM raw_messages;
CREATE VIEW partitions AS
SELECT * REPLACE (shown(client_id) AS client_id, shown(group_id) AS group_id, shown(topic) AS topic,
    shown(topic_id) AS topic_id)
FROM raw_partitions;

-- The time axis has intervals of equal width, so that the rates of the first and the last one are not distorted.
CREATE TABLE period AS
WITH times AS (
    SELECT unnest([time, request_time]) AS time FROM messages
    UNION ALL SELECT unnest([start_time, end_time]) FROM windows
    UNION ALL SELECT unnest([first_time, last_time]) FROM findings
    UNION ALL SELECT time FROM partitions
    UNION ALL SELECT time FROM timeline
)
SELECT epoch(min(time)) AS start, epoch(max(time)) AS stop, greatest(stop - start, 0.001) AS span,
    least(greatest(span / 2, 20), 120)::INTEGER AS buckets, span / buckets AS width
FROM times;
SET VARIABLE period = (SELECT period FROM period);

CREATE MACRO bucket_of(time) AS if(time IS NULL, NULL, least(
    floor((epoch(time) - getvariable('period').start) / getvariable('period').width),
    getvariable('period').buckets - 1))::INTEGER;

-- The ID and the cluster at each address, for the rows that lack them. The cluster is shown only if there are several.
CREATE TABLE broker_ids AS SELECT broker_address, if(min(broker) = max(broker), min(broker), NULL) AS broker_id,
    if(min(cluster_id) = max(cluster_id), min(cluster_id), NULL) AS cluster
FROM (SELECT broker_address, broker, cluster_id FROM messages UNION SELECT broker_address, broker, NULL FROM timeline
    UNION SELECT address, broker, cluster_id FROM summary WHERE section = 'broker')
GROUP BY broker_address;
SET VARIABLE has_clusters = (SELECT count(DISTINCT cluster_id) > 1 FROM summary);
CREATE MACRO name_broker(id, cluster, address) AS
    coalesce('broker ' || id || if(getvariable('has_clusters'), ' in ' || cluster, ''), address);

CREATE MACRO named(topic, topic_id) AS coalesce(topic, 'ID ' || topic_id);
CREATE MACRO count_of(code) AS split_part(code, ' ', 2)::BIGINT;

CREATE VIEW exchanges AS
SELECT *, bucket_of(time) AS bucket, name_broker(broker, cluster_id, broker_address) AS broker_name,
    coalesce(list_sum([count_of(code) FOR code IN error_codes]), 0) AS error_count,
    request_key IS NOT NULL AND NOT interrupted AS is_request,
    latency - waiting AS duration  -- As in kafka,slow.
FROM messages;

CREATE VIEW errors AS
SELECT * EXCLUDE (error), split_part(code, ' ', 1) AS error, count_of(code) AS count FROM (
    SELECT *, unnest(error_codes) AS code, false AS is_routine FROM exchanges
    UNION ALL SELECT *, unnest(routine_codes), true FROM exchanges);

CREATE VIEW events AS
SELECT *, bucket_of(time) AS bucket, name_broker(coalesce(broker, broker_id), cluster, broker_address) AS broker_name,
    coalesce('group ' || "group", named(topic, topic_id) || coalesce('-' || partition, ''), broker_name) AS subject
FROM timeline LEFT JOIN broker_ids USING (broker_address) WHERE finding IS NULL;

CREATE VIEW slow_responses AS SELECT slow.*, name_broker(broker, cluster, broker_address) AS broker_name
FROM slow LEFT JOIN broker_ids USING (broker_address);

CREATE VIEW summarized_brokers AS
SELECT DISTINCT name_broker(coalesce(broker, broker_id), cluster, address) AS broker_name, address AS broker_address,
    requests IS NULL AS is_uncounted
FROM summary LEFT JOIN broker_ids ON address = broker_ids.broker_address WHERE section = 'broker';

-- What the findings are about, by labels such as "group billing". `place` ascends from the first finding.
CREATE TABLE subjects AS WITH own AS (
    SELECT rank, 0 AS turn, unnest(['client ' || client_id, 'group ' || "group", 'topic ' || named(topic, topic_id),
        name_broker(broker, [part[9:] FOR part IN identity IF part ^@ 'cluster='][1], NULL)]) AS label
    FROM findings
), others AS (
    SELECT rank, 1 AS turn, regexp_replace(part, '(_id)?=', ' ') AS label
    FROM (SELECT rank, unnest(flatten([string_split(each, chr(9)) FOR each IN subjects])) AS part FROM findings)
    WHERE regexp_matches(part, '^(client_id|group|topic|broker|host)=')
)
SELECT label, row_number() OVER (ORDER BY min(rank * 2 + turn), label) AS place
FROM (FROM own UNION ALL FROM others) WHERE label IS NOT NULL GROUP BY label;
CREATE MACRO place_of(name) AS (SELECT min(place) FROM subjects WHERE label = name);

-- As in kafka,topics, a Fetch response whose request was not captured is replication if its connection is.
CREATE TABLE replica_connections AS
SELECT DISTINCT client_address, client_port, broker_address, true AS is_replica FROM messages WHERE follower;

-- The records produced, failed and consumed in each interval. A produced record has the time of its request.
CREATE TABLE flows AS WITH sent AS (
    SELECT *, hash(client_address, client_port, broker_address, message_key) AS message,
        hash(coalesce(topic_id, topic), partition) AS target
    FROM raw_partitions WHERE api = 'Produce'
), outcomes AS (
    SELECT message, target, bool_or(status = 'acknowledged') AS is_stored, bool_or(status = 'failed') AS is_failed
    FROM sent WHERE direction = 'response' GROUP BY ALL
), requests AS (
    SELECT hash(client_address, client_port, broker_address, request_key) AS message,
        hash(client_address, client_port, broker_address, response_key) AS response,
        status = 'no_response_expected' AS is_without_acks
    FROM raw_messages WHERE api = 'Produce'
), moved AS (
    SELECT time, client_address, client_id, broker, broker_address, topic, topic_id,
        if(is_stored OR is_without_acks, counted, 0) AS produced, if(is_failed, counted, 0) AS failed
    FROM sent JOIN requests USING (message)
    LEFT JOIN outcomes ON outcomes.message = response AND outcomes.target = sent.target WHERE direction = 'request'
    UNION ALL BY NAME
    SELECT time, client_address, client_id, broker, broker_address, topic, topic_id, counted AS consumed
    FROM raw_partitions LEFT JOIN replica_connections USING (client_address, client_port, broker_address)
    WHERE counted IS NOT NULL AND api != 'Produce' AND coalesce(follower, is_replica) IS NOT TRUE
), sums AS (
    SELECT bucket_of(time) AS bucket, client_address, client_id, broker, broker_address, topic, topic_id,
        sum(produced) AS produced, sum(failed) AS failed, sum(consumed) AS consumed
    FROM moved GROUP BY ALL
), readers AS (
    SELECT address, client_id, named(topic, topic_id) AS topic_name, min("group") AS group_id
    FROM consumers GROUP BY ALL HAVING min("group") = max("group")
)
SELECT t.*, if(consumed IS NULL, NULL, group_id) AS group_id
FROM (SELECT bucket, client_address AS address, shown(client_id) AS client_id, produced, failed, consumed,
        named(shown(topic), shown(topic_id)) AS topic_name,
        name_broker(broker, cluster, broker_address) AS broker_name
    FROM sums LEFT JOIN broker_ids USING (broker_address)) t
LEFT JOIN readers USING (address, client_id, topic_name);

-- The percentiles of a table with the columns key and latency. Counting values with three significant digits, as the
-- page shows them, bounds the memory, which quantile_disc does not.
CREATE MACRO percentiles(source) AS TABLE
WITH counts AS (
    SELECT key, printf('%.2e', round(latency, 9))::DOUBLE AS value, count(*) AS size
    FROM query_table(source) WHERE latency IS NOT NULL GROUP BY ALL
), shares AS (
    SELECT *, sum(size) OVER (PARTITION BY key ORDER BY value) / sum(size) OVER (PARTITION BY key) AS share FROM counts
)
SELECT key, min(value) FILTER (share >= 0.5) AS p50, min(value) FILTER (share >= 0.99) AS p99, max(value) AS max
FROM shares GROUP BY key;
