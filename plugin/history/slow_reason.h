/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Explains why a response was slow. */
#ifndef KAFKA_HISTORY_SLOW_REASON_H
#define KAFKA_HISTORY_SLOW_REASON_H

#include "history/times.h"

/*
 * Returns the response time `elapsed` in nanoseconds, minus the time the broker was or may have been idle by design:
 * waiting for data or for the other members of a group.
 */
int64_t kafka_times_busy(const struct kafka_times *times, const nstime_t *elapsed);

/*
 * Describes the largest component of the busy time, e.g. "1.0 s queued behind Fetch (frame 10)". `frame` is the frame
 * of the response, or 0 for a text without frame numbers. The string is allocated in `scope`.
 */
const char *kafka_times_reason(wmem_allocator_t *scope, const struct kafka_times *times, const nstime_t *elapsed,
                               uint32_t frame);

/* Describes a cause, e.g. "waiting for follower 2 (frame 10)". The string is allocated in `scope`. */
const char *kafka_cause_text(wmem_allocator_t *scope, const struct kafka_cause *cause, bool cites_frames);

#endif
