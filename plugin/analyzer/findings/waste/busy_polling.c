/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Finds consumers that poll without waiting. It counts the fetches that let the broker wait at most MAX_WAIT_MS, or ask
 * for no minimum size. One is wasteful if its response has neither records nor errors. A client is reported if a run of
 * them meets `rule` (streak.h).
 */
#include "analyzer/findings/detector.h"
#include "analyzer/findings/waste/streak.h"

/* A tenth of the default of fetch.max.wait.ms. */
#define MAX_WAIT_MS 50

/* With the default wait, an idle consumer sends each broker only two requests per second. */
static const struct kafka_streak_rule rule = {.rate = 40, .requests = 400, .seconds = 5};

struct poller {
    struct kafka_streak streak;
    int32_t max_wait;
    int32_t min_bytes;
};

static void *create(struct kafka_history *history)
{
    return kafka_lru_new(history, sizeof(struct poller), KAFKA_LRU_LIMIT);
}

static void on_message(void *state, const struct kafka_decoded *message)
{
    if (message->info.api_key != KAFKA_API_FETCH || message->info.is_request) {
        return;
    }
    const struct kafka_fetch_request *request = &kafka_exchange_state(message)->fetch;
    const struct kafka_client *client = message->sender->client;
    if (request->is_consumer && (request->max_wait <= MAX_WAIT_MS || request->min_bytes <= 0)) {
        struct poller *poller = kafka_lru_get(state, &(struct kafka_key){.client = client});
        poller->max_wait = request->max_wait;
        poller->min_bytes = request->min_bytes;
        kafka_streak_add(&poller->streak, &rule, &message->info.at,
                         client->last_delivery.frame != message->info.at.frame && !kafka_contents(message)->has_errors);
    }
}

static void report_findings(const void *state, struct kafka_finding_report *report)
{
    for (const struct poller *each = NULL; (each = kafka_lru_next(state, each)) != NULL;) {
        const struct kafka_run run = kafka_streak_longest(&each->streak, &rule);
        const struct kafka_client *client = kafka_lru_key(each)->client;
        if (run.requests > 0) {
            struct kafka_finding *finding =
                kafka_finding_add(report, KAFKA_FINDING_BUSY_POLLING,
                                  &(struct kafka_key){.client = client, .group = kafka_client_group(client)},
                                  &run.evidence, "%s polls for records without waiting", kafka_name_client(client));
            kafka_finding_observe(
                report, finding, "%s sent %" PRId64 " Fetch requests %s, of which %" PRId64 " returned no records",
                kafka_describe_client(report, client), run.requests, kafka_describe_pace(report, &run), run.wasteful);
            kafka_finding_explain(report, finding, "It asks the broker to wait at most %d ms for %s", each->max_wait,
                                  kafka_describe_count(report, each->min_bytes, "byte"));
            finding->count = run.requests;
        }
    }
}

const struct kafka_detector kafka_busy_polling_detector = {
    .create = create,
    .on_message = on_message,
    .report = report_findings,
};
