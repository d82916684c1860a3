/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * throttled: brokers delay a client because it exceeds a quota (KIP-13, KIP-124). The throttle times of each user and
 * client ID are reported once they add up to MIN_TOTAL_MS, as a note unless one reaches KAFKA_MIN_STALL.
 */
#include "analyzer/findings/detector.h"
#include "analyzer/findings/tally.h"
#include "history/close.h"

/* Less than this in total does not slow a client down noticeably. */
#define MIN_TOTAL_MS 500

struct throttling {
    struct kafka_tally tally;
    int64_t total_ms;
    int64_t max_ms;
    int16_t api_key; /* of the longest delay */
    struct kafka_sole_topic topic;
};

static void *create(struct kafka_history *history)
{
    return kafka_lru_new(history, sizeof(struct throttling), KAFKA_LRU_LIMIT);
}

static void on_message(void *state, const struct kafka_decoded *message)
{
    int64_t delay = message->connection->last_response.throttle_time;

    if (message->info.is_request || delay <= 0 || !kafka_response_errors(message)->is_complete ||
        kafka_has_drops_since(message->exchange, message->connection)) {
        return;
    }
    /* Omit the host from the key, because quotas apply to users and client IDs. */
    struct throttling *client =
        kafka_lru_get(state, &(struct kafka_key){.name = message->sender->client->id, .user = message->sender->user});
    const struct kafka_occurrence response = kafka_occurrence_in(message, NULL);
    kafka_tally_add(&client->tally, &response);
    client->total_ms += delay;
    if (delay > client->max_ms) {
        client->max_ms = delay;
        client->api_key = message->info.api_key;
    }
    KAFKA_FOR_EACH_ITEM (item, message) {
        kafka_sole_topic_add(&client->topic, item->partition->topic);
    }
}

/*
 * Reports each user and client ID that a quota delayed by MIN_TOTAL_MS in total. It is only a note, unless a single
 * delay was as long as a stall.
 */
static void report_findings(const void *state, struct kafka_finding_report *report)
{
    for (const struct throttling *client = kafka_lru_next(state, NULL); client != NULL;
         client = kafka_lru_next(state, client)) {
        const struct kafka_tally *tally = &client->tally;
        if (client->total_ms < MIN_TOTAL_MS) {
            continue;
        }
        const struct kafka_key subject = {.topic = kafka_sole_topic_get(&client->topic)};
        struct kafka_finding *finding = kafka_finding_add(
            report, KAFKA_FINDING_THROTTLED, &subject, &tally->evidence, "A quota throttled %s for up to %s at a time",
            kafka_name_client(tally->client), kafka_describe_duration(report, client->max_ms * KAFKA_MILLISECOND));
        kafka_finding_observe(report, finding, "%s to %s had a throttle time, the longest for %s",
                              kafka_describe_count(report, tally->count, "response"),
                              kafka_tally_clients(report, tally), kafka_api_find(client->api_key)->name);
        kafka_tally_describe(report, tally, finding);
        if (client->max_ms < KAFKA_MIN_STALL / KAFKA_MILLISECOND) {
            finding->severity = KAFKA_FINDING_NOTE;
        }
    }
}

const struct kafka_detector kafka_throttled_detector = {
    .create = create,
    .on_message = on_message,
    .report = report_findings,
};
