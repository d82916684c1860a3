-- SPDX-License-Identifier: GPL-2.0-or-later
-- What is wrong, most severe first
SELECT severity, kind, date_trunc('second', first_time) AS since, round(epoch(last_time - first_time), 1) AS duration,
    parse_filename(file) AS file, frames[1] AS frame, if(confidence = 'likely', '(likely) ', '') || summary AS summary
FROM findings
ORDER BY rank
