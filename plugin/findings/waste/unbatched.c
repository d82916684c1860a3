/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A producer sends one record per request although more are waiting. Transactional producers are exempt. */
#include <inttypes.h>

#include "findings/detector.h"
#include "findings/waste/streak.h"
#include "containers/list.h"

/* A request this soon after the previous event had its record ready. */
#define IMMEDIATE (2 * KAFKA_MILLISECOND)

/* Replaces IMMEDIATE for a synchronous producer that waits for responses at least two thirds of the time. */
#define MAX_IDLE (5 * KAFKA_MILLISECOND)

/* A request for several partitions or records counts against the run, as does one after a pause. */
static const struct kafka_streak_rule rule = {.rate = 30, .requests = 200, .seconds = 2};

struct producer {
    const struct kafka_sender *sender;
    const struct kafka_exchange *request; /* the latest one */
    struct kafka_topic_partition target;  /* of that request */
    bool has_several_topics;
    nstime_t answered; /* time of the latest response */
    struct kafka_streak streak;
};

static void *create(struct kafka_history *history)
{
    return kafka_lru_new(history, sizeof(struct producer), KAFKA_LRU_LIMIT);
}

static struct kafka_key key_of(const struct kafka_sender *sender)
{
    return (struct kafka_key){.refs = {sender->address, sender->client_id}};
}

static void on_message(void *state, const struct kafka_observation *seen)
{
    if (seen->info.api_key == KAFKA_API_PRODUCE && !seen->info.is_request && seen->errors.failed == 0) {
        const struct kafka_key key = key_of(seen->sender);
        struct producer *producer = kafka_lru_find(state, &key);
        if (producer != NULL) {
            producer->answered = seen->info.at.time;
        }
    }
}

static bool was_waiting(const struct producer *producer, const struct kafka_topic_partition *target,
                        const nstime_t *now)
{
    const struct kafka_exchange *previous = producer->request;
    int64_t interval = kafka_time_between(&previous->request_time, now);
    int64_t idle = kafka_time_between(&producer->answered, now);

    if (previous->response_frame != 0) {
        return idle <= IMMEDIATE || idle <= MIN(MAX_IDLE, interval / 3);
    }
    /* Some clients send a request per partition, so a burst to different partitions proves nothing. */
    return kafka_topic_partitions_equal(&producer->target, target) && MIN(interval, idle) <= IMMEDIATE;
}

static bool on_entry(void *state, const struct kafka_observation *seen, const struct kafka_entries *entries,
                     const struct kafka_topic *topic)
{
    const struct kafka_record_set *set = entries->set;

    if (set->origin != KAFKA_SET_PRODUCE || seen->sender->transactional_id != NULL) {
        return false;
    }
    const struct kafka_key key = key_of(seen->sender);
    const struct kafka_topic_partition target = {topic, set->ref.partition};
    struct producer *producer = kafka_lru_get(state, &key);
    if (producer->request == seen->exchange) {
        return false;
    }
    bool is_single = kafka_list_count(seen->sets) == 1 && kafka_remaining(&entries->cursor) == 0 &&
                     kafka_entry_offset_count(&entries->entry) == 1;
    kafka_streak_add(&producer->streak, &rule, &seen->info.at,
                     is_single && producer->request != NULL && was_waiting(producer, &target, &seen->info.at.time));
    if (producer->request != NULL && producer->target.topic != topic && !producer->has_several_topics) {
        producer->has_several_topics =
            kafka_topic_intern_name(seen->history->model->topics, &producer->target.topic->ref) != topic;
    }
    producer->sender = seen->sender;
    producer->request = seen->exchange;
    producer->target = target;
    return false;
}

static void report_findings(const void *state, struct kafka_finding_report *report)
{
    for (const struct producer *each = NULL; (each = kafka_lru_next(state, each)) != NULL;) {
        const struct kafka_run run = kafka_streak_longest(&each->streak, &rule);
        if (run.requests == 0) {
            continue;
        }
        const char *topic = each->has_several_topics ? NULL : kafka_describe_topic(report, each->target.topic);
        struct kafka_finding *finding = kafka_finding_add(
            report, KAFKA_FINDING_UNBATCHED, &run.evidence,
            "%s sent %" PRId64 " Produce requests%s%s %s, %" PRId64 " of them back to back with a single record",
            kafka_describe_client(report, each->sender), run.requests, topic != NULL ? " to " : "",
            topic != NULL ? topic : "", kafka_describe_pace(report, &run), run.wasteful);
        finding->is_likely = true;
        finding->topic = topic;
        finding->client_id = each->sender->client_id;
        finding->count = run.requests;
    }
}

const struct kafka_detector kafka_unbatched_detector = {
    .create = create,
    .on_message = on_message,
    .on_entry = on_entry,
    .report = report_findings,
};
