/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A client keeps asking for metadata on established connections. */
#include <inttypes.h>

#include "findings/detector.h"
#include "findings/waste/streak.h"

/* A connection's first requests belong to bootstrapping, and many short-lived clients may share an ID. */
#define BOOTSTRAP_REQUESTS 8

static const struct kafka_streak_rule rule = {.rate = 5, .requests = 100, .seconds = 10};

struct client {
    const struct kafka_sender *sender;
    struct kafka_streak streak;
};

static void *create(struct kafka_history *history)
{
    return kafka_lru_new(history, sizeof(struct client), KAFKA_LRU_LIMIT);
}

static void on_message(void *state, const struct kafka_observation *seen)
{
    if (seen->info.api_key == KAFKA_API_METADATA && seen->info.is_request) {
        const struct kafka_key key = {.refs = {seen->sender->address, seen->sender->client_id}};
        struct client *client = kafka_lru_get(state, &key);
        client->sender = seen->sender;
        kafka_streak_add(&client->streak, &rule, &seen->info.at, seen->exchange->number > BOOTSTRAP_REQUESTS);
    }
}

static void report_findings(const void *state, struct kafka_finding_report *report)
{
    for (const struct client *client = NULL; (client = kafka_lru_next(state, client)) != NULL;) {
        const struct kafka_run run = kafka_streak_longest(&client->streak, &rule);
        if (run.requests > 0) {
            struct kafka_finding *finding = kafka_finding_add(
                report, KAFKA_FINDING_METADATA_STORM, &run.evidence, "%s sent %" PRId64 " Metadata requests %s",
                kafka_describe_client(report, client->sender), run.requests, kafka_describe_pace(report, &run));
            finding->client_id = client->sender->client_id;
            finding->count = run.requests;
        }
    }
}

const struct kafka_detector kafka_metadata_storm_detector = {
    .create = create,
    .on_message = on_message,
    .report = report_findings,
};
