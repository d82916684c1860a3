/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Finds clients that keep requesting metadata. A Metadata request is wasteful unless it is among the first
 * BOOTSTRAP_REQUESTS requests of its connection. A client is reported if a run meets `rule` (streak.h).
 */
#include "analyzer/findings/detector.h"
#include "analyzer/findings/waste/streak.h"

/* A connection's first requests are exempt, because many short-lived clients that bootstrap may share an ID. */
#define BOOTSTRAP_REQUESTS 8

/* For comparison, a healthy client refreshes its metadata every 5 minutes by default (metadata.max.age.ms). */
static const struct kafka_streak_rule rule = {.rate = 5, .requests = 100, .seconds = 10};

static void *create(struct kafka_history *history)
{
    return kafka_lru_new(history, sizeof(struct kafka_streak), KAFKA_LRU_LIMIT);
}

static void on_message(void *state, const struct kafka_decoded *message)
{
    if (message->info.api_key == KAFKA_API_METADATA && message->info.is_request) {
        struct kafka_streak *streak = kafka_lru_get(state, &(struct kafka_key){.client = message->sender->client});
        kafka_streak_add(streak, &rule, &message->info.at, message->exchange->number > BOOTSTRAP_REQUESTS);
    }
}

static void report_findings(const void *state, struct kafka_finding_report *report)
{
    for (const struct kafka_streak *streak = NULL; (streak = kafka_lru_next(state, streak)) != NULL;) {
        const struct kafka_run run = kafka_streak_longest(streak, &rule);
        const struct kafka_key *key = kafka_lru_key(streak);
        if (run.requests > 0) {
            struct kafka_finding *finding =
                kafka_finding_add(report, KAFKA_FINDING_METADATA_STORM, key, &run.evidence,
                                  "%s keeps requesting metadata", kafka_name_client(key->client));
            kafka_finding_observe(report, finding, "%s sent %" PRId64 " Metadata requests %s",
                                  kafka_describe_client(report, key->client), run.requests,
                                  kafka_describe_pace(report, &run));
            finding->count = run.requests;
        }
    }
}

const struct kafka_detector kafka_metadata_storm_detector = {
    .create = create,
    .on_message = on_message,
    .report = report_findings,
};
