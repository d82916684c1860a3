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
CREATE TABLE doubts AS
SELECT message, unnest(names) AS name FROM unconfirmed
UNION SELECT message, unnest([topic, topic_id]) FROM parts JOIN unconfirmed USING (part);
-- A topic's name next to its ID was inferred, perhaps from an unconfirmed message.
CREATE TABLE hidden AS SELECT DISTINCT name FROM doubts ANTI JOIN (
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

-- Some events have only the address of a broker whose ID another row has.
CREATE TABLE broker_ids AS SELECT broker_address, min(broker) AS broker_id
FROM (SELECT broker_address, broker FROM messages UNION SELECT broker_address, broker FROM timeline)
GROUP BY ALL HAVING min(broker) = max(broker);

CREATE VIEW exchanges AS
SELECT *, bucket_of(time) AS bucket, coalesce('broker ' || coalesce(broker, broker_id), broker_address) AS broker_name,
    follower IS TRUE AS replication, response_key IS NOT NULL AS responded,
    coalesce(request_bytes, 0) + coalesce(response_bytes, 0) AS bytes
FROM messages LEFT JOIN broker_ids USING (broker_address);

CREATE VIEW events AS
SELECT *, bucket_of(time) AS bucket, coalesce('broker ' || coalesce(broker, broker_id), broker_address) AS broker_name,
    coalesce('group ' || "group", coalesce(topic, 'ID ' || topic_id) || coalesce('-' || partition, ''),
        broker_name) AS subject
FROM timeline LEFT JOIN broker_ids USING (broker_address) WHERE finding IS NULL;

-- As in kafka,topics, a Fetch response whose request was not captured is replication if its connection is.
CREATE TABLE replica_connections AS
SELECT DISTINCT client_address, client_port, broker_address, true AS is_replica FROM messages WHERE follower;

CREATE VIEW transfers AS
SELECT *, bucket_of(time) AS bucket, coalesce(topic, 'ID ' || topic_id) AS topic_name,
    CASE WHEN api = 'Produce' THEN 'produced' WHEN coalesce(follower, is_replica) THEN 'replicated' ELSE 'fetched' END
        AS flow
FROM partitions LEFT JOIN replica_connections USING (client_address, client_port, broker_address)
WHERE api = 'Produce' AND direction = 'request' OR api IN ('Fetch', 'ShareFetch');

-- Only a Produce request counts in full. Others may wait by design, or be queued behind one that does.
CREATE VIEW delays AS
SELECT *, if(api = 'Produce', latency, latency - waiting - queued) AS delay FROM exchanges WHERE NOT replication;

-- The percentiles of a table with the columns key and delay. Counting values with three significant digits, as the
-- page shows them, bounds the memory, which quantile_disc does not.
CREATE MACRO percentiles(source) AS TABLE
WITH counts AS (
    SELECT key, printf('%.2e', round(delay, 9))::DOUBLE AS value, count(*) AS size
    FROM query_table(source) WHERE delay IS NOT NULL GROUP BY ALL
), shares AS (
    SELECT *, sum(size) OVER (PARTITION BY key ORDER BY value) / sum(size) OVER (PARTITION BY key) AS share FROM counts
)
SELECT key, min(value) FILTER (share >= 0.5) AS p50, min(value) FILTER (share >= 0.99) AS p99, max(value) AS max
FROM shares GROUP BY key;
