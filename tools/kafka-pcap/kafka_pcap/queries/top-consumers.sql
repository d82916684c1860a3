-- SPDX-License-Identifier: GPL-2.0-or-later
-- Records and bytes fetched by client and topic, without replication; bytes include partial batches
SELECT client_address, client_id, coalesce(topic, 'ID ' || topic_id) AS topic, sum(records) AS records, sum(bytes) AS bytes
FROM partitions
WHERE api IN ('Fetch', 'ShareFetch') AND follower IS NOT TRUE
GROUP BY ALL
ORDER BY bytes DESC, client_address, client_id, topic
