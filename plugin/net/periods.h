/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The most recent periods during which a connection was in some state, such as waiting for a retransmission. */
#ifndef KAFKA_NET_PERIODS_H
#define KAFKA_NET_PERIODS_H

#include <wsutil/wmem/wmem.h>

#include "net/time.h"

/* A time interval. Empty if `end` is not after `start`. */
struct kafka_period {
    nstime_t start;
    nstime_t end;
};

#define KAFKA_MAX_PERIODS 32

/* Disjoint periods in chronological order. Must be zero-initialized. */
struct kafka_periods {
    struct kafka_period *ring; /* the last KAFKA_MAX_PERIODS; NULL until needed */
    uint32_t count;            /* includes the overwritten ones */
};

/* Returns the length in nanoseconds, which is never negative. */
int64_t kafka_period_length(struct kafka_period period);

/* Returns the time that belongs to both periods. */
struct kafka_period kafka_period_intersect(struct kafka_period a, struct kafka_period b);

/* Appends a period, or extends the last one if they touch. */
void kafka_periods_add(struct kafka_periods *periods, wmem_allocator_t *scope, struct kafka_period period);

/* Returns the last period for `age` 0, the one before it for 1, and so on. NULL if it is not stored. */
const struct kafka_period *kafka_periods_get(const struct kafka_periods *periods, uint32_t age);

/* Returns how many nanoseconds of `window` are in the stored periods. */
int64_t kafka_periods_overlap(const struct kafka_periods *periods, struct kafka_period window);

#endif
