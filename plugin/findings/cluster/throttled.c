/* SPDX-License-Identifier: GPL-2.0-or-later */
/* throttled: brokers delay a client because it exceeds a quota (KIP-13, KIP-124). */
#include <inttypes.h>

#include "findings/detector.h"
#include "findings/cluster/tally.h"

/* Less than this in total does not slow a client down noticeably. */
#define MIN_TOTAL_MS 500

struct throttling {
    struct kafka_tally tally;
    int64_t total_ms;
    int64_t max_ms;
    int16_t api_key; /* of the longest delay */
    struct kafka_topics *topics;
    const struct kafka_topic *topic; /* the latest one in a throttled response, or NULL */
    bool has_other_topics;
};

static void *create(struct kafka_history *history)
{
    return kafka_lru_new(history, sizeof(struct throttling), KAFKA_LRU_LIMIT);
}

static void on_leaf(void *context, const struct kafka_partition_ref *ref, const struct kafka_leaf *leaf)
{
    struct throttling *client = context;

    if (leaf->field->meaning == KAFKA_MEANING_PARTITION) {
        const struct kafka_topic *topic = kafka_topic_intern_name(client->topics, &ref->topic);
        client->has_other_topics |=
            client->topic != NULL && kafka_topic_intern_name(client->topics, &client->topic->ref) != topic;
        client->topic = topic;
    }
}

static void on_message(void *state, const struct kafka_observation *seen)
{
    int64_t delay = seen->connection->last_response.throttle_time;

    if (seen->info.is_request || delay <= 0 || !seen->errors.is_complete) {
        return;
    }
    /* Quotas apply to users and client IDs, on any host. */
    struct throttling *client =
        kafka_lru_get(state, &(struct kafka_key){.refs = {seen->sender->client_id, seen->sender->user}});
    kafka_tally_add(&client->tally, seen, -1);
    client->total_ms += delay;
    if (delay > client->max_ms) {
        client->max_ms = delay;
        client->api_key = seen->info.api_key;
    }
    client->topics = seen->history->model->topics;
    (void)kafka_walk_partitions(&seen->info.body, on_leaf, client);
}

static void report_findings(const void *state, struct kafka_finding_report *report)
{
    for (const struct throttling *client = kafka_lru_next(state, NULL); client != NULL;
         client = kafka_lru_next(state, client)) {
        const struct kafka_tally *tally = &client->tally;
        if (client->total_ms < MIN_TOTAL_MS) {
            continue;
        }
        struct kafka_finding *finding =
            kafka_finding_add(report, KAFKA_FINDING_THROTTLED, &tally->evidence,
                              "A quota throttled %s in %" PRId64 " response%s, for up to %" PRId64 " ms (%s)",
                              kafka_tally_clients(report, tally), tally->count, kafka_plural(tally->count),
                              client->max_ms, kafka_api_find(client->api_key)->name);
        kafka_tally_describe(report, tally, finding);
        if (client->topic != NULL && !client->has_other_topics) {
            finding->topic = kafka_describe_topic(report, client->topic);
        }
    }
}

const struct kafka_detector kafka_throttled_detector = {
    .create = create,
    .on_message = on_message,
    .report = report_findings,
};
