-- SPDX-License-Identifier: GPL-2.0-or-later
-- What happened when
-- Partitions that change alike in one frame share a row.
SELECT strftime(time, '%Y-%m-%d %H:%M:%S.%g') AS time, event, round(duration, 1) AS duration,
    parse_filename(file) AS file, frame,
    concat_ws(': ', severity || ' ' || finding,
        min(coalesce(topic, topic_id) || '-' || partition) FILTER (finding IS NULL)
            || if(count(*) > 1, ' and ' || count(*) - 1 || ' more', ''),
        description) AS description
FROM (SELECT *, row_number() OVER () AS row_id FROM timeline) t
GROUP BY t.time, event, t.duration, t.file, frame, severity, finding, t.description,
    if(partition IS NULL, row_id, NULL)
ORDER BY t.time, min(row_id)
