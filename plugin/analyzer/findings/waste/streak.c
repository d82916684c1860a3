/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds runs of wasteful requests. See streak.h for the algorithm. */
#include "analyzer/findings/waste/streak.h"

#define WINDOW    (2000 * KAFKA_MILLISECOND)
#define MAX_PAUSE (1000 * KAFKA_MILLISECOND)

static int64_t milliseconds(const struct kafka_run *run)
{
    return kafka_evidence_duration(&run->evidence) / KAFKA_MILLISECOND;
}

static int64_t rate(const struct kafka_run *run)
{
    return run->requests * 1000 / MAX(milliseconds(run), 1);
}

static void close_window(struct kafka_streak *streak, const struct kafka_streak_rule *rule)
{
    struct kafka_run *window = &streak->window;
    struct kafka_run *current = &streak->current;

    if (rate(window) >= rule->rate && window->wasteful * 3 >= window->requests * 2) {
        current->requests += window->requests;
        current->wasteful += window->wasteful;
        kafka_evidence_merge(&current->evidence, &window->evidence);
    } else {
        *current = (struct kafka_run){0};
    }
    if (current->requests >= MAX(rule->requests, streak->longest.requests) && rate(current) >= rule->rate &&
        milliseconds(current) >= rule->seconds * 1000) {
        streak->longest = *current;
    }
    *window = (struct kafka_run){0};
}

void kafka_streak_add(struct kafka_streak *streak, const struct kafka_streak_rule *rule,
                      const struct kafka_frame_time *at, bool is_wasteful)
{
    struct kafka_run *window = &streak->window;
    int64_t pause = kafka_time_between(&window->evidence.last.time, &at->time);

    if (ABS(pause) > MAX_PAUSE) {
        close_window(streak, rule);
        streak->current = (struct kafka_run){0};
    } else if (kafka_time_between(&window->evidence.first.time, &at->time) >= WINDOW) {
        close_window(streak, rule);
    }
    window->requests++;
    window->wasteful += is_wasteful;
    kafka_evidence_add(&window->evidence, at);
}

struct kafka_run kafka_streak_longest(const struct kafka_streak *streak, const struct kafka_streak_rule *rule)
{
    struct kafka_streak copy = *streak;

    close_window(&copy, rule);
    return copy.longest;
}

const char *kafka_describe_pace(const struct kafka_finding_report *report, const struct kafka_run *run)
{
    return wmem_strdup_printf(report->scope, "in %s (%" PRId64 " per second)",
                              kafka_describe_duration(report, kafka_evidence_duration(&run->evidence)), rate(run));
}
