-- SPDX-License-Identifier: GPL-2.0-or-later
-- Latency in seconds by minute, broker and API
-- A Fetch or JoinGroup waits by design, which processing_p99 excludes.
SELECT date_trunc('minute', time) AS minute, broker, min(broker_address) AS broker_address, api,
    count(*) AS responses,
    round(quantile_disc(latency, 0.5), 6) AS p50,
    round(quantile_disc(latency, 0.99), 6) AS p99,
    round(max(latency), 6) AS max,
    round(quantile_disc(processing, 0.99), 6) AS processing_p99
FROM messages
WHERE latency IS NOT NULL
GROUP BY minute, broker, if(broker IS NULL, broker_address, cluster_id), api
ORDER BY ALL
