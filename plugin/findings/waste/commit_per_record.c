/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A consumer commits after each record although more are waiting. Transactional commits are exempt. */
#include <inttypes.h>

#include "containers/hash.h"
#include "model/partitions.h"
#include "history/group/offsets.h"
#include "findings/detector.h"
#include "findings/waste/streak.h"
#include "history/group/offsets.h"
#include "containers/list.h"

/* A smaller lag may be a transaction marker, or a record that has just arrived. */
#define MIN_LAG 3

/* If the lag is unknown, a commit this soon after the previous response suggests that its record was waiting. */
#define MAX_IDLE (5 * KAFKA_MILLISECOND)

static const struct kafka_streak_rule rule = {.rate = 10, .requests = 100, .seconds = 2};

struct consumer {
    const struct kafka_sender *sender;
    const struct kafka_topic *topic;
    bool has_several_topics;
    bool has_lag;
    nstime_t answered;
    struct kafka_streak streak;
};

static void *create(struct kafka_history *history)
{
    return kafka_lru_new(history, sizeof(struct consumer), KAFKA_LRU_LIMIT);
}

/* Returns the only offset that changed, if it advanced by one. A commit may repeat unchanged partitions. */
static const struct kafka_group_offset *find_single_step(wmem_array_t *offsets)
{
    const struct kafka_group_offset *step = NULL;

    for (uint32_t i = 0; i < kafka_list_count(offsets); i++) {
        const struct kafka_group_offset *offset = wmem_array_index(offsets, i);
        if (offset->offset != offset->previous) {
            if (step != NULL || offset->previous < 0 || offset->offset < 0 || offset->offset - 1 != offset->previous) {
                return NULL;
            }
            step = offset;
        }
    }
    return step;
}

/* Returns the lag of a committed partition, or a negative number if it is unknown. */
static int64_t find_lag(const struct kafka_observation *seen, const struct kafka_partition *partition)
{
    for (uint32_t i = 0; i < kafka_list_count(seen->state->commits); i++) {
        const struct kafka_group_offset *commit = wmem_array_index(seen->state->commits, i);
        if (commit->partition == partition) {
            const struct kafka_log_offset lag =
                kafka_partition_lag(partition, commit->offset, seen->exchange->request_frame);
            return lag.frame != 0 ? lag.offset : -1;
        }
    }
    return -1;
}

static void on_message(void *state, const struct kafka_observation *seen)
{
    const struct kafka_sender *sender = seen->sender;

    if (seen->info.api_key != KAFKA_API_OFFSET_COMMIT || seen->info.is_request || sender->group == NULL) {
        return;
    }
    const struct kafka_key key = {.refs = {sender->group, sender->address, sender->member}};
    const struct kafka_frame_time sent = {seen->exchange->request_frame, seen->exchange->request_time};
    const struct kafka_group_offset *step = find_single_step(seen->state->offsets);
    struct consumer *consumer = kafka_lru_get(state, &key);
    bool is_wasteful = false;

    if (step != NULL) {
        int64_t lag = find_lag(seen, step->partition);
        is_wasteful = lag >= 0 ? lag >= MIN_LAG : kafka_time_between(&consumer->answered, &sent.time) <= MAX_IDLE;
        consumer->has_lag |= lag >= MIN_LAG;
        consumer->has_several_topics |=
            consumer->topic != NULL && consumer->topic != kafka_topic_named(step->partition->topic);
        consumer->topic = kafka_topic_named(step->partition->topic);
    }
    consumer->sender = sender;
    consumer->answered = seen->info.at.time;
    kafka_streak_add(&consumer->streak, &rule, &sent, is_wasteful);
}

/* The members of a group run the same code, so only the most recently active offender is reported. */
static void report_findings(const void *state, struct kafka_finding_report *report)
{
    wmem_map_t *by_group = wmem_map_new(report->scope, kafka_direct_hash, g_direct_equal);

    for (const struct consumer *each = NULL; (each = kafka_lru_next(state, each)) != NULL;) {
        if (kafka_streak_longest(&each->streak, &rule).requests > 0) {
            wmem_map_insert(by_group, each->sender->group, (void *)each);
        }
    }
    for (const struct consumer *each = NULL; (each = kafka_lru_next(state, each)) != NULL;) {
        if (wmem_map_lookup(by_group, each->sender->group) != each) {
            continue;
        }
        const struct kafka_run run = kafka_streak_longest(&each->streak, &rule);
        struct kafka_finding *finding = kafka_finding_add(
            report, KAFKA_FINDING_COMMIT_PER_RECORD, &run.evidence,
            "%s committed for group %s %" PRId64 " times %s, %" PRId64 " times for a single record %s",
            kafka_describe_client(report, each->sender), each->sender->group, run.requests,
            kafka_describe_pace(report, &run), run.wasteful,
            each->has_lag ? "while more were waiting" : "right after the previous commit");
        finding->is_likely = !each->has_lag;
        finding->topic = each->has_several_topics ? NULL : kafka_describe_topic(report, each->topic);
        finding->group = each->sender->group;
        finding->client_id = each->sender->client_id;
        finding->count = run.wasteful;
    }
}

const struct kafka_detector kafka_commit_per_record_detector = {
    .create = create,
    .on_message = on_message,
    .report = report_findings,
};
