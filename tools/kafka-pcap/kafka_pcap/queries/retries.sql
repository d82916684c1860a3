-- SPDX-License-Identifier: GPL-2.0-or-later
-- Batches that an idempotent producer sent more than once
SELECT client_id, coalesce(topic, 'ID ' || topic_id) AS topic, partition, producer_id, producer_epoch, base_sequence,
    count(*) AS attempts, min(time) AS first_sent, max(time) AS last_sent
FROM batches
WHERE api = 'Produce' AND producer_id >= 0 AND base_sequence >= 0
GROUP BY 1, 2, 3, 4, 5, 6, crc  -- Two clusters may assign the same producer ID.
HAVING attempts > 1
ORDER BY attempts DESC, first_sent, topic, partition
