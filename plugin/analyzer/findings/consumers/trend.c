/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Keeps the lowest lag of each interval, which removes the sawtooth of periodic commits. A rise runs from one of these
 * samples to the highest, and must last for MIN_DURATION. Its growth must reach KAFKA_MIN_LAG_GROWTH and a tenth of the
 * offsets consumed. Each quarter's minimum must exceed the previous one by a tenth of the growth. The rise is ignored
 * if the lag has since fallen by more than a quarter of the growth, or if too much of the growth is only assumed.
 */
#include "analyzer/findings/consumers/trend.h"

#include <glib.h>

#define INTERVAL      (1000 * KAFKA_MILLISECOND)
#define MAX_DOUBLINGS 20
#define MIN_DURATION  (15000 * KAFKA_MILLISECOND) /* a shorter rise can be a burst of writes */
#define QUARTERS      4
#define TENTHS        10

static struct kafka_lag_sample lower(const struct kafka_lag_sample *one, const struct kafka_lag_sample *other)
{
    return other->growth < one->growth ? *other : *one;
}

void kafka_trend_add(struct kafka_trend *trend, const struct kafka_lag_sample *sample)
{
    int64_t interval = INTERVAL << trend->doublings;

    trend->latest = *sample;
    if (trend->count > 0 && kafka_time_between(&trend->interval_start, &sample->at.time) < interval) {
        trend->troughs[trend->count - 1] = lower(&trend->troughs[trend->count - 1], sample);
        return;
    }
    if (trend->count == KAFKA_TREND_SAMPLES) {
        trend->count /= 2;
        trend->doublings = MIN(trend->doublings + 1, MAX_DOUBLINGS);
        for (size_t i = 0; i < trend->count; i++) {
            trend->troughs[i] = lower(&trend->troughs[2 * i], &trend->troughs[2 * i + 1]);
        }
    }
    trend->interval_start = sample->at.time;
    trend->troughs[trend->count++] = *sample;
}

/* Returns whether the minimum of each quarter exceeds that of the previous one by `step`. */
static bool rises_throughout(const struct kafka_lag_sample *samples, unsigned count, int64_t step)
{
    int64_t previous = INT64_MIN;

    for (unsigned quarter = 0; quarter < QUARTERS; quarter++) {
        int64_t minimum = INT64_MAX;
        for (unsigned i = count * quarter / QUARTERS; i < count * (quarter + 1) / QUARTERS; i++) {
            minimum = MIN(minimum, samples[i].growth);
        }
        if (minimum - step < previous) {
            return false;
        }
        previous = minimum;
    }
    return true;
}

/* Returns whether the consumer has been faster since the peak than the log grew before it. */
static bool is_outpacing(const struct kafka_lag_sample *start, const struct kafka_lag_sample *peak,
                         const struct kafka_lag_sample *latest)
{
    double written = (double)(peak->growth - start->growth) + (double)(peak->consumed - start->consumed);

    return (double)(latest->consumed - peak->consumed) * (double)kafka_time_between(&start->at.time, &peak->at.time) >=
           written * (double)kafka_time_between(&peak->at.time, &latest->at.time);
}

/* Returns whether the lag has fallen since the peak, or may have, because much of the growth is only assumed. */
static bool may_have_recovered(const struct kafka_lag_sample *start, const struct kafka_lag_sample *peak,
                               const struct kafka_lag_sample *latest)
{
    int64_t growth = peak->growth - start->growth;
    int64_t fall = peak->growth - latest->growth;

    if (fall > growth / QUARTERS || fall + peak->assumed > growth / 2) {
        return true;
    }
    return fall + latest->assumed > growth / 2 && is_outpacing(start, peak, latest);
}

const struct kafka_lag_sample *kafka_trend_find_rise(const struct kafka_trend *trend)
{
    const struct kafka_lag_sample *peak = trend->troughs;

    for (unsigned i = 1; i < trend->count; i++) {
        if (trend->troughs[i].growth > peak->growth) {
            peak = &trend->troughs[i];
        }
    }
    /* Try each start from the oldest on, while there is a sample for each quarter of the rise to the peak. */
    for (const struct kafka_lag_sample *start = trend->troughs; peak - start >= QUARTERS - 1; start++) {
        int64_t growth = peak->growth - start->growth;
        bool is_large = growth >= KAFKA_MIN_LAG_GROWTH && growth >= (peak->consumed - start->consumed) / TENTHS;
        bool is_lasting = kafka_time_between(&start->at.time, &peak->at.time) >= MIN_DURATION;
        if (is_large && is_lasting && !may_have_recovered(start, peak, &trend->latest) &&
            rises_throughout(start, (unsigned)(peak - start) + 1, growth / TENTHS)) {
            return start;
        }
    }
    return NULL;
}

const struct kafka_lag_sample *kafka_trend_find_end(const struct kafka_trend *trend,
                                                    const struct kafka_lag_sample *start)
{
    const struct kafka_lag_sample *end = &trend->latest;

    for (unsigned i = trend->count; i-- > 0 && end != start && end->assumed > (end->growth - start->growth) / 2;) {
        end = &trend->troughs[i];
    }
    return end;
}
