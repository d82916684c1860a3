/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Finds groups whose coordinator changes more often than a rolling restart explains. A move is a NOT_COORDINATOR error,
 * after which a different broker accepts a member's request. A group is reported after MIN_MOVES moves that are at most
 * MAX_PAUSE apart.
 */
#include "analyzer/findings/detector.h"

/* Fewer moves, or moves further apart, can be a rolling restart. */
#define MIN_MOVES 5
#define MAX_PAUSE (60000 * KAFKA_MILLISECOND)

struct group {
    const struct kafka_connection *coordinator; /* that last accepted a request of a member */
    const struct kafka_client *client;          /* that has lost the coordinator since then, or NULL */
    const struct kafka_client *victim;
    uint32_t moves;
    struct kafka_evidence evidence;
};

static void *create(struct kafka_history *history)
{
    return kafka_lru_new(history, sizeof(struct group), KAFKA_LRU_LIMIT);
}

static void add_move(struct group *group, const struct kafka_frame_time *at)
{
    if (group->moves < MIN_MOVES && kafka_time_between(&group->evidence.last.time, &at->time) > MAX_PAUSE) {
        group->moves = 0;
        group->evidence = (struct kafka_evidence){0};
    }
    group->moves++;
    group->victim = g_steal_pointer(&group->client);
    kafka_evidence_add(&group->evidence, at);
}

static void on_error(void *state, const struct kafka_decoded *message, const struct kafka_response_error *error)
{
    if (error->code == KAFKA_ERROR_NOT_COORDINATOR && message->sender->member != NULL) {
        struct group *group = kafka_lru_get(state, &(struct kafka_key){.group = message->sender->group});
        group->client = message->sender->client;
    }
}

static void on_message(void *state, const struct kafka_decoded *message)
{
    const struct kafka_member *member = message->sender->member;

    if (member == NULL || message->info.is_request || member->answered.frame != message->info.at.frame) {
        return;
    }
    struct group *group = kafka_lru_get(state, &(struct kafka_key){.group = member->group});
    if (group->client != NULL &&
        (group->coordinator == NULL || !kafka_peers_equal(&group->coordinator->broker, &message->connection->broker))) {
        add_move(group, &message->info.at);
    }
    group->coordinator = message->connection;
}

static void report_findings(const void *state, struct kafka_finding_report *report)
{
    for (const struct group *each = NULL; (each = kafka_lru_next(state, each)) != NULL;) {
        const struct kafka_key subject = {.client = each->victim, .group = kafka_lru_key(each)->group};
        if (each->moves >= MIN_MOVES) {
            struct kafka_finding *finding =
                kafka_finding_add(report, KAFKA_FINDING_COORDINATOR_MOVING, &subject, &each->evidence,
                                  "The coordinator of group %s moved %u times in %s", subject.group->id, each->moves,
                                  kafka_describe_duration(report, kafka_evidence_duration(&each->evidence)));
            kafka_finding_observe(report, finding, "%s received NOT_COORDINATOR",
                                  kafka_describe_client(report, subject.client));
            finding->count = each->moves;
        }
    }
}

const struct kafka_detector kafka_coordinator_moving_detector = {
    .create = create,
    .on_error = on_error,
    .on_message = on_message,
    .report = report_findings,
};
