/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Finds consumers that commit after each record although more are waiting. A commit is wasteful if it advances a single
 * offset by one and leaves a lag of at least MIN_LAG. If the lag is unknown, it must follow the previous response
 * within MAX_IDLE. A group is reported if a member's run meets `rule` (streak.h). Transactional commits are exempt.
 */
#include "analyzer/findings/detector.h"
#include "analyzer/findings/waste/streak.h"
#include "history/group/offsets.h"
#include "model/partitions.h"

/* A smaller lag is ignored, because it may be a transaction marker or a record that has just arrived. */
#define MIN_LAG 3

/* If the lag is unknown, a commit this soon after the previous response suggests that its record was waiting. */
#define MAX_IDLE (5 * KAFKA_MILLISECOND)

/* For comparison, automatic commits are 5 s apart by default (auto.commit.interval.ms). */
static const struct kafka_streak_rule rule = {.rate = 10, .requests = 100, .seconds = 2};

struct consumer {
    const struct kafka_client *client;
    struct kafka_sole_topic topic;
    bool has_lag;
    nstime_t answered;
    struct kafka_streak streak;
};

/* An OffsetCommit response. */
struct input {
    struct kafka_occurrence response;
    const struct kafka_identity *sender;
    const struct kafka_group_offset *step; /* from find_single_step(); may be NULL */
};

struct state {
    struct kafka_backlog *backlog;
    struct kafka_lru *consumers; /* by group, host and member */
};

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

/*
 * Counts an OffsetCommit in the consumer's streak. It is wasteful if it advances one offset by one (`step`) while more
 * records wait. If the lag is unknown (frame 0), a commit right after the previous response counts instead.
 */
static void process(void *context, const void *data)
{
    const struct state *state = context;
    const struct input *input = data;
    const struct kafka_identity *sender = input->sender;
    const struct kafka_group_offset *step = input->step;
    const struct kafka_frame_time sent = {input->response.exchange->request_frame,
                                          input->response.exchange->request_time};
    struct consumer *consumer = kafka_lru_get(
        state->consumers,
        &(struct kafka_key){.group = sender->group, .address = sender->client->address, .object = sender->member});
    bool is_wasteful = false;

    if (step != NULL) {
        struct kafka_log_offset lag = kafka_partition_lag(step->partition, step->offset, sent.frame);
        /* Fall back to the lag at the response, because the Fetch response may be captured after the commit request. */
        if (lag.frame == 0) {
            lag = kafka_partition_lag(step->partition, step->offset, input->response.at.frame);
        }
        if (lag.frame != 0) {
            is_wasteful = lag.offset >= MIN_LAG;
        } else {
            is_wasteful = kafka_time_between(&consumer->answered, &sent.time) <= MAX_IDLE;
        }
        consumer->has_lag |= lag.offset >= MIN_LAG;
        kafka_sole_topic_add(&consumer->topic, step->partition->topic);
    }
    consumer->client = sender->client;
    consumer->answered = input->response.at.time;
    kafka_streak_add(&consumer->streak, &rule, &sent, is_wasteful);
}

static void *create(struct kafka_history *history)
{
    struct state *state = wmem_new0(history->scope, struct state);

    state->backlog = kafka_backlog_new(history, sizeof(struct input), process, state);
    state->consumers = kafka_lru_new(history, sizeof(struct consumer), KAFKA_LRU_LIMIT);
    return state;
}

static void on_message(void *context, const struct kafka_decoded *message)
{
    const struct state *state = context;

    if (message->info.api_key == KAFKA_API_OFFSET_COMMIT && !message->info.is_request &&
        message->sender->group != NULL) {
        kafka_backlog_add(state->backlog, &(struct input){kafka_occurrence_in(message, NULL), message->sender,
                                                          find_single_step(kafka_exchange_state(message)->offsets)});
    }
}

static void add_finding(struct kafka_finding_report *report, const struct consumer *consumer)
{
    const struct kafka_key subject = {.topic = kafka_sole_topic_get(&consumer->topic),
                                      .client = consumer->client,
                                      .group = kafka_lru_key(consumer)->group};
    const struct kafka_run run = kafka_streak_longest(&consumer->streak, &rule);
    struct kafka_finding *finding = kafka_finding_add(report, KAFKA_FINDING_COMMIT_PER_RECORD, &subject, &run.evidence,
                                                      "Group %s commits after each record", subject.group->id);

    kafka_finding_observe(
        report, finding, "%s committed %" PRId64 " times %s, %" PRId64 " times for a single record %s",
        kafka_describe_client(report, subject.client), run.requests, kafka_describe_pace(report, &run), run.wasteful,
        consumer->has_lag ? "while more were waiting" : "right after the previous commit");
    finding->count = run.wasteful;
}

/* Reports only the most recently active offender of each group, because its members run the same code. */
static void report_findings(const void *context, struct kafka_finding_report *report)
{
    const struct state *state = context;
    struct kafka_lru *offenders = kafka_lru_new_totals(report->scope, sizeof(struct consumer *));

    for (const struct consumer *each = NULL; (each = kafka_lru_next(state->consumers, each)) != NULL;) {
        if (kafka_streak_longest(&each->streak, &rule).requests > 0) {
            *(const struct consumer **)kafka_lru_get(offenders,
                                                     &(struct kafka_key){.group = kafka_lru_key(each)->group}) = each;
        }
    }
    for (const void *each = NULL; (each = kafka_lru_next(offenders, each)) != NULL;) {
        add_finding(report, *(const struct consumer *const *)each);
    }
}

const struct kafka_detector kafka_commit_per_record_detector = {
    .create = create,
    .on_message = on_message,
    .report = report_findings,
};
