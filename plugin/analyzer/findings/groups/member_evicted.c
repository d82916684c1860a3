/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Finds members that the coordinator removed although they had not left. Each group with an eviction gets one finding,
 * about the member that had gone longest without renewing its session. The advice is about the session timeout if that
 * time reached it (MIN_IDLE_TIME if unknown), or else about a rebalance that the member missed. A single eviction with
 * neither cause is only a note.
 */
#include "analyzer/findings/detector.h"

/* The default of group.min.session.timeout.ms. A shorter idle time cannot be the cause. */
#define MIN_IDLE_TIME (6000 * KAFKA_MILLISECOND)

struct group {
    uint32_t evictions;
    const struct kafka_member *member; /* the one with the longest idle time */
    int64_t idle_time;                 /* nanoseconds since its session had been renewed; 0 if unknown */
    int16_t error;
    bool missed_rebalance;
    struct kafka_evidence evidence;
};

static void *create(struct kafka_history *history)
{
    return kafka_lru_new(history, sizeof(struct group), KAFKA_LRU_LIMIT);
}

/* Counts an eviction. Skips FENCED_INSTANCE_ID, which is a persistent error with another remedy. */
static void on_event(void *state, const struct kafka_event *event)
{
    const struct kafka_member *member = event->member;

    if (event->kind != KAFKA_EVENT_MEMBER_EVICTED || event->error == KAFKA_ERROR_FENCED_INSTANCE_ID || member == NULL ||
        member->client == NULL || event->exchange->api_key == KAFKA_API_LEAVE_GROUP) {
        return;
    }
    struct group *group = kafka_lru_get(state, &(struct kafka_key){.group = event->group});
    bool is_known = member->answered.frame != 0 && event->connection->lost_frame <= member->answered.frame;
    int64_t idle_time = is_known ? kafka_time_between(&member->answered.time, &event->exchange->request_time) : 0;
    if (group->evictions++ == 0 || idle_time > group->idle_time) {
        group->member = member;
        group->idle_time = idle_time;
        group->error = event->error;
        group->missed_rebalance = member->notified.frame != 0;
    }
    kafka_evidence_add(&group->evidence, &member->answered);
    kafka_evidence_add(&group->evidence, &event->at);
}

static void add_finding(struct kafka_finding_report *report, const struct group *group)
{
    const struct kafka_member *member = group->member;
    const struct kafka_member_event *latest = member->group->last_event;
    /* If the member's join was not captured, take the timeout from the same client's rejoin. */
    bool is_rejoin = latest != NULL && latest->identity != NULL && latest->identity->client == member->client;
    const struct kafka_member_event *join = member->join == NULL && is_rejoin ? latest : member->join;
    struct kafka_finding *finding = kafka_finding_add(
        report, KAFKA_FINDING_MEMBER_EVICTED, &(struct kafka_key){.client = member->client, .group = member->group},
        &group->evidence, "Group %s evicted a running member %s", member->group->id,
        kafka_describe_times(report, group->evictions));
    kafka_finding_observe(report, finding, "%s received %s", kafka_describe_client(report, member->client),
                          group->error == KAFKA_ERROR_UNKNOWN_MEMBER_ID ? "UNKNOWN_MEMBER_ID" : "FENCED_MEMBER_EPOCH");

    bool has_timeout = join != NULL && join->session_timeout > 0;
    finding->count = group->evictions;
    if (group->idle_time >= (has_timeout ? join->session_timeout * KAFKA_MILLISECOND : MIN_IDLE_TIME)) {
        finding->advice = KAFKA_ADVICE_MEMBER_EVICTED_SESSION;
        kafka_finding_observe(
            report, finding, "The coordinator had accepted no heartbeat from it for %s%s",
            kafka_describe_duration(report, group->idle_time),
            has_timeout ? wmem_strdup_printf(report->scope, " (session timeout %" PRId64 " ms)", join->session_timeout)
                        : "");
    } else if (group->missed_rebalance) {
        finding->advice = KAFKA_ADVICE_MEMBER_EVICTED_REBALANCE;
    } else if (group->evictions == 1) {
        finding->severity = KAFKA_FINDING_NOTE;
    }
}

static void report_findings(const void *state, struct kafka_finding_report *report)
{
    for (const struct group *each = NULL; (each = kafka_lru_next(state, each)) != NULL;) {
        add_finding(report, each);
    }
}

const struct kafka_detector kafka_member_evicted_detector = {
    .create = create,
    .on_event = on_event,
    .report = report_findings,
};
