/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "net/periods.h"

int64_t kafka_period_length(struct kafka_period period)
{
    int64_t length = kafka_time_between(&period.start, &period.end);

    return MAX(length, 0);
}

struct kafka_period kafka_period_intersect(struct kafka_period a, struct kafka_period b)
{
    return (struct kafka_period){kafka_time_between(&a.start, &b.start) > 0 ? b.start : a.start,
                                 kafka_time_between(&a.end, &b.end) > 0 ? a.end : b.end};
}

void kafka_periods_add(struct kafka_periods *periods, wmem_allocator_t *scope, struct kafka_period period)
{
    if (periods->ring == NULL) {
        periods->ring = wmem_alloc(scope, KAFKA_MAX_PERIODS * sizeof period);
    }
    struct kafka_period *last = &periods->ring[(periods->count - 1) % KAFKA_MAX_PERIODS];
    if (periods->count > 0 && kafka_time_between(&last->end, &period.start) <= 0) {
        last->end = period.end;
    } else {
        periods->ring[periods->count++ % KAFKA_MAX_PERIODS] = period;
    }
}

const struct kafka_period *kafka_periods_get(const struct kafka_periods *periods, uint32_t age)
{
    if (age >= MIN(periods->count, KAFKA_MAX_PERIODS)) {
        return NULL;
    }
    return &periods->ring[(periods->count - 1 - age) % KAFKA_MAX_PERIODS];
}

int64_t kafka_periods_overlap(const struct kafka_periods *periods, struct kafka_period window)
{
    int64_t limit = kafka_period_length(window);
    int64_t total = 0;

    for (uint32_t age = 0; total < limit; age++) {
        const struct kafka_period *period = kafka_periods_get(periods, age);
        if (period == NULL || kafka_time_between(&window.start, &period->end) <= 0) {
            return total;
        }
        total += kafka_period_length(kafka_period_intersect(*period, window));
    }
    return limit;
}
