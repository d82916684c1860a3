-- SPDX-License-Identifier: GPL-2.0-or-later
-- What is wrong, most severe first
SELECT rank, severity, kind, title, parse_filename(file) AS file, filter
FROM findings
ORDER BY rank
