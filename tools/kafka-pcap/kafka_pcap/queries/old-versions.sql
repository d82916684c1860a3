-- SPDX-License-Identifier: GPL-2.0-or-later
-- Clients that use API versions that Kafka 4 removed (KIP-896)
-- Kafka 4.0.0 rejects JoinGroup versions 0 and 1, but 4.1 and later accept them again.
WITH supported (api_key, min_version) AS (VALUES
    (0, 3), (1, 4), (2, 1), (8, 2), (9, 1), (11, 2), (19, 2), (20, 1), (23, 2), (27, 1), (29, 1), (30, 1), (31, 1),
    (32, 1), (34, 1), (35, 1), (38, 1), (39, 1), (40, 1), (41, 1), (56, 2), (76, 1), (77, 1), (78, 1), (79, 1)
)
SELECT client_address, client_id, api, api_version, min_version, count(*) AS requests
FROM messages JOIN supported USING (api_key)
WHERE api_version < min_version
GROUP BY ALL
ORDER BY ALL
