/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The position of an event in the capture. */
#ifndef KAFKA_NET_TIME_H
#define KAFKA_NET_TIME_H

#include <stdint.h>

#include <wsutil/nstime.h>

/* A frame number and its timestamp. */
struct kafka_frame_time {
    uint32_t frame;
    nstime_t time;
};

#define KAFKA_MILLISECOND INT64_C(1000000) /* in nanoseconds */

/* Returns to - from in nanoseconds. The result may be negative and saturates at about 30 years. */
int64_t kafka_time_between(const nstime_t *from, const nstime_t *to);

/* Returns a time that is `nanoseconds` later, or earlier if they are negative. */
nstime_t kafka_time_add(nstime_t time, int64_t nanoseconds);

#endif
