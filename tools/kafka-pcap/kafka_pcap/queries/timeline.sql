-- SPDX-License-Identifier: GPL-2.0-or-later
-- What happened when
SELECT time, event, round(duration, 1) AS duration,
    parse_filename(file) AS file, frame,
    concat_ws(': ', severity || ' ' || finding, if(partition_count = 1, partitions[1], NULL), description,
        if(partition_count > 1, partitions[1] || ' and ' || partition_count - 1 || ' more', NULL)) AS description
FROM (SELECT *, row_number() OVER () AS row_id FROM timeline) t
ORDER BY t.time, row_id
