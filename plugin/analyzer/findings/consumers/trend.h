/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Distinguishes steady growth of a group's lag from a sawtooth, a burst or noise, in constant space. */
#ifndef KAFKA_ANALYZER_FINDINGS_CONSUMERS_TREND_H
#define KAFKA_ANALYZER_FINDINGS_CONSUMERS_TREND_H

#include "history/message_info.h"

#define KAFKA_TREND_SAMPLES  64
#define KAFKA_MIN_LAG_GROWTH 100 /* offsets */

/* Running totals in offsets, from any origin. Their magnitude must stay below 2^60. */
struct kafka_lag_sample {
    struct kafka_frame_time at;
    int64_t growth;
    int64_t consumed;
    int64_t assumed; /* the part of `growth` that no high watermark confirms yet */
};

/* The lowest sample of each interval. Intervals last a second and double when all are used. Zero-initialize it. */
struct kafka_trend {
    struct kafka_lag_sample troughs[KAFKA_TREND_SAMPLES];
    struct kafka_lag_sample latest;
    nstime_t interval_start;
    unsigned count;
    unsigned doublings;
};

void kafka_trend_add(struct kafka_trend *trend, const struct kafka_lag_sample *sample);

/* Returns the earliest sample from which the lag rose steadily and has not recovered, or NULL. */
const struct kafka_lag_sample *kafka_trend_find_rise(const struct kafka_trend *trend);

/* Returns the latest sample, or an earlier one if a stale high watermark hides most of the growth since `start`. */
const struct kafka_lag_sample *kafka_trend_find_end(const struct kafka_trend *trend,
                                                    const struct kafka_lag_sample *start);

#endif
