/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Finds sustained runs of wasteful requests in constant space. Requests are evaluated in two-second windows. A run ends
 * at a pause of over a second, or at a window whose rate is too low or in which less than two thirds are wasteful.
 */
#ifndef KAFKA_ANALYZER_FINDINGS_WASTE_STREAK_H
#define KAFKA_ANALYZER_FINDINGS_WASTE_STREAK_H

#include "analyzer/findings/report.h"

/* The minimums for a run. */
struct kafka_streak_rule {
    int64_t rate; /* requests per second */
    int64_t requests;
    int64_t seconds; /* at least 1 */
};

struct kafka_run {
    int64_t requests;
    int64_t wasteful;
    struct kafka_evidence evidence;
};

/* The state of the search for runs. It must be zero-initialized. */
struct kafka_streak {
    struct kafka_run window;
    struct kafka_run current; /* excludes `window` */
    struct kafka_run longest;
};

/* Counts a request. Use the same rule for all calls on a streak. */
void kafka_streak_add(struct kafka_streak *streak, const struct kafka_streak_rule *rule,
                      const struct kafka_frame_time *at, bool is_wasteful);

/* Returns the run with the most requests that meets the rule. It has no requests if there is none. */
struct kafka_run kafka_streak_longest(const struct kafka_streak *streak, const struct kafka_streak_rule *rule);

/* Describes a run as "in 12.0 s (68 per second)". The report owns the text. */
const char *kafka_describe_pace(const struct kafka_finding_report *report, const struct kafka_run *run);

#endif
