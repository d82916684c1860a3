/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "net/time.h"

#define NANOSECONDS_PER_SECOND INT64_C(1000000000)

/* Clamp that prevents overflow from corrupt timestamps. */
#define MAX_SECONDS INT64_C(1000000000)

int64_t kafka_time_between(const nstime_t *from, const nstime_t *to)
{
    int64_t seconds = (int64_t)((uint64_t)to->secs - (uint64_t)from->secs);

    if (seconds <= -MAX_SECONDS) {
        return -MAX_SECONDS * NANOSECONDS_PER_SECOND;
    }
    return seconds < MAX_SECONDS ? seconds * NANOSECONDS_PER_SECOND + to->nsecs - from->nsecs
                                 : MAX_SECONDS * NANOSECONDS_PER_SECOND;
}

nstime_t kafka_time_add(nstime_t time, int64_t nanoseconds)
{
    const nstime_t delta = {(time_t)(nanoseconds / 1000000000), (int)(nanoseconds % 1000000000)};

    nstime_add(&time, &delta);
    return time;
}
