-- SPDX-License-Identifier: GPL-2.0-or-later
-- The 20 slowest responses, not counting known waits for data or group members
SELECT time, api, client_id, broker_address,
    round(COLUMNS(['latency', 'queued', 'throttled', 'waiting', 'processing', 'round_trip', 'network', 'transfer']), 6),
    file, frame
FROM messages
WHERE latency IS NOT NULL
ORDER BY messages.latency - coalesce(messages.waiting, max_wait, 0) DESC, file, frame
LIMIT 20
