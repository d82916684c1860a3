-- SPDX-License-Identifier: GPL-2.0-or-later
-- Records and bytes sent by client and topic, including retries
SELECT client_address, client_id, coalesce(topic, 'ID ' || topic_id) AS topic, sum(records) AS records, sum(bytes) AS bytes
FROM partitions
WHERE api = 'Produce' AND direction = 'request'
GROUP BY ALL
ORDER BY bytes DESC, client_address, client_id, topic
