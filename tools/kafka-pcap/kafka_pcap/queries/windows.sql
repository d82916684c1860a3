-- SPDX-License-Identifier: GPL-2.0-or-later
-- The periods examined for findings, and what the checks covered
SELECT parse_filename(file) AS file, date_trunc('second', start_time) AS since,
    round(epoch(end_time - start_time), 1) AS duration, whole, passed, not_checked
FROM windows
ORDER BY windows.file, start_time
