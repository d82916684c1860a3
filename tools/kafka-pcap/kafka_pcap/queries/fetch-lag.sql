-- SPDX-License-Identifier: GPL-2.0-or-later
-- How far each consumer is behind the high watermark after a fetch, by minute
-- This is not the committed lag: clients prefetch, and a consumer that stops fetching has no rows.
SELECT date_trunc('minute', time) AS minute, client_address, client_id, coalesce(topic, 'ID ' || topic_id) AS topic, partition,
    max(fetch_lag) AS max_fetch_lag,
    arg_max(fetch_lag, time) AS last_fetch_lag
FROM partitions
WHERE fetch_lag IS NOT NULL AND follower IS NOT TRUE
GROUP BY ALL
ORDER BY ALL
