-- SPDX-License-Identifier: GPL-2.0-or-later
-- Failed responses by minute, API, first error and client
SELECT date_trunc('minute', time) AS minute, api, error, client_id, count(*) AS responses
FROM messages
WHERE error IS NOT NULL
GROUP BY ALL
ORDER BY ALL
