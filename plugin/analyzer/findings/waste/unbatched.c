/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Finds producers that send one record per request although more are waiting. A request is wasteful if it has a single
 * record that was ready: it closely follows the previous response or request, or is sent while a response is pending
 * (was_waiting()). A client is reported if a run meets `rule` (streak.h). Transactional producers are exempt.
 */
#include "analyzer/findings/detector.h"
#include "analyzer/findings/waste/streak.h"
#include "history/pairing/order.h"

/* A request this soon after the previous event had its record ready. */
#define IMMEDIATE (2 * KAFKA_MILLISECOND)

/* Replaces IMMEDIATE for a synchronous producer that waits for responses at least two thirds of the time. */
#define MAX_IDLE (5 * KAFKA_MILLISECOND)

/* A request for several partitions or records counts against the run, as does one after a pause. */
static const struct kafka_streak_rule rule = {.rate = 30, .requests = 200, .seconds = 2};

struct producer {
    const struct kafka_exchange *request;      /* the latest one */
    const struct kafka_connection *connection; /* of that request */
    const struct kafka_partition *target;      /* of that request */
    struct kafka_sole_topic topic;
    nstime_t answered; /* time of the latest response */
    struct kafka_streak streak;
};

static void *create(struct kafka_history *history)
{
    return kafka_lru_new(history, sizeof(struct producer), KAFKA_LRU_LIMIT);
}

static void on_message(void *state, const struct kafka_decoded *message)
{
    if (message->info.api_key == KAFKA_API_PRODUCE && !message->info.is_request &&
        kafka_response_errors(message)->failed == 0) {
        struct producer *producer = kafka_lru_find(state, &(struct kafka_key){.client = message->sender->client});
        if (producer != NULL) {
            producer->answered = message->info.at.time;
        }
    }
}

static bool was_waiting(const struct producer *producer, const struct kafka_partition *target, const nstime_t *now)
{
    const struct kafka_exchange *previous = producer->request;
    int64_t interval = kafka_time_between(&previous->request_time, now);
    int64_t idle = kafka_time_between(&producer->answered, now);

    if (previous->response_frame != 0) {
        return idle <= IMMEDIATE || idle <= MIN(MAX_IDLE, interval / 3);
    }
    if (kafka_order_expects_response(producer->connection)) {
        return true;
    }
    /* Require the same partition, because some clients send a burst with one request per partition. */
    return kafka_partitions_equal(producer->target, target) && MIN(interval, idle) <= IMMEDIATE;
}

static bool on_entry(void *state, const struct kafka_decoded *message, const struct kafka_entries *entries)
{
    const struct kafka_record_set *set = entries->set;

    if (set->origin != KAFKA_SET_PRODUCE || message->sender->transactional_id != NULL) {
        return false;
    }
    struct producer *producer = kafka_lru_get(state, &(struct kafka_key){.client = message->sender->client});
    if (producer->request == message->exchange) {
        return false;
    }
    bool is_single = kafka_list_count(kafka_record_sets(message)) == 1 &&
                     kafka_declared_remaining(&entries->cursor) == 0 && kafka_entry_offset_count(&entries->entry) == 1;
    kafka_streak_add(&producer->streak, &rule, &message->info.at,
                     is_single && producer->request != NULL &&
                         was_waiting(producer, set->partition, &message->info.at.time));
    kafka_sole_topic_add(&producer->topic, set->partition->topic);
    producer->request = message->exchange;
    producer->connection = message->connection;
    producer->target = set->partition;
    return false;
}

static void report_findings(const void *state, struct kafka_finding_report *report)
{
    for (const struct producer *each = NULL; (each = kafka_lru_next(state, each)) != NULL;) {
        const struct kafka_run run = kafka_streak_longest(&each->streak, &rule);
        if (run.requests == 0) {
            continue;
        }
        const struct kafka_key subject = {.topic = kafka_sole_topic_get(&each->topic),
                                          .client = kafka_lru_key(each)->client};
        struct kafka_finding *finding =
            kafka_finding_add(report, KAFKA_FINDING_UNBATCHED, &subject, &run.evidence,
                              "%s sends one record per request", kafka_name_client(subject.client));
        kafka_finding_observe(
            report, finding,
            "%s sent %" PRId64 " Produce requests%s%s %s, %" PRId64 " of them back to back with a single record",
            kafka_describe_client(report, subject.client), run.requests, subject.topic != NULL ? " to " : "",
            subject.topic != NULL ? kafka_describe_topic(report, subject.topic) : "", kafka_describe_pace(report, &run),
            run.wasteful);
        finding->count = run.requests;
    }
}

const struct kafka_detector kafka_unbatched_detector = {
    .create = create,
    .on_message = on_message,
    .on_entry = on_entry,
    .report = report_findings,
};
