-- SPDX-License-Identifier: GPL-2.0-or-later
-- What is wrong, most severe first
SELECT rank, part, text FROM (
    SELECT rank, unnest(parts, recursive := true), generate_subscripts(parts, 1) AS place
    FROM (SELECT rank, flatten([
        [{part: severity, text: title || ' [' || kind || ']'}, {part: 'Observed', text: observed},
            {part: 'Cause', text: cause}],
        [{part: 'Possibly', text: each} FOR each IN possible_causes],
        [{part: 'Fix', text: remedy}],
        [{part: 'Similar', text: each} FOR each IN "similar"],
        [{part: 'Effects', text: each} FOR each IN effects],
        [{part: 'When', text: strftime(first_time, '%Y-%m-%d %H:%M:%S') || concat(
            if(date_trunc('second', last_time) > first_time, ' to ', NULL)
                || if(last_time::DATE > first_time::DATE, strftime(last_time, '%Y-%m-%d '), '')
                || strftime(last_time, '%H:%M:%S'), ' UTC',
            '; the numbers are from a window of ' || round(window_length, 1) || ' s')},
            {part: 'Frames', text: filter || ' in ' || parse_filename(file)}]
    ]) AS parts FROM findings)
)
WHERE text IS NOT NULL
ORDER BY rank, place
