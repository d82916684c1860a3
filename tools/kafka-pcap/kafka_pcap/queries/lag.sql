-- SPDX-License-Identifier: GPL-2.0-or-later
-- How far each group's committed offsets are behind the high watermarks, by minute and topic
-- The lag is the sum over the partitions committed in that minute, each at its last commit. It omits the
-- unknown_partitions, whose high watermark was stale or not captured.
WITH commits AS (
    SELECT date_trunc('minute', time) AS minute, group_id, coalesce(topic, 'ID ' || topic_id) AS topic, partition,
        last(lag ORDER BY time, frame) AS lag
    FROM partitions
    WHERE committed_offset IS NOT NULL
    GROUP BY ALL
)
SELECT minute, group_id, topic, sum(lag) AS lag, max(lag) AS max_partition_lag,
    count(*) AS partitions, count(*) - count(lag) AS unknown_partitions
FROM commits
GROUP BY ALL
ORDER BY ALL
