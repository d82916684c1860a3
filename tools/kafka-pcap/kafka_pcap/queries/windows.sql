-- SPDX-License-Identifier: GPL-2.0-or-later
-- The periods examined for findings, and what was measured in each
SELECT parse_filename(file) AS file, date_trunc('second', start_time) AS since,
    round(epoch(end_time - start_time), 1) AS duration, whole, measured
FROM windows
ORDER BY windows.file, start_time
