/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Finds members that leave their group because their poll timer expired (KIP-62), while their process lives on. One
 * leave that gives the poll timeout as its reason is enough. A leave without a reason counts if the consumer had
 * stopped making progress (was_stuck()), and then joins again on the same connection. A group needs MIN_DROPOUTS of
 * those, and one of its consumers must have dropped out twice.
 */
#include <string.h>

#include "analyzer/findings/detector.h"

/* A single leave without a reason can be a consumer that unsubscribes on purpose. */
#define MIN_DROPOUTS 2

/* A leave this long after an uncommitted delivery suggests that the consumer was stuck processing it. */
#define MIN_BUSY_MS 2000

#define MAX_LISTED 3

/* Commits to remember. A stuck consumer can still commit twice: on the auto-commit timer, and on revocation. */
#define RECENT_COMMITS 3

struct detector {
    struct kafka_lru *groups;    /* group → struct group */
    struct kafka_lru *consumers; /* group, connection → struct consumer */
    struct kafka_topics *topics;
};

struct group {
    uint32_t stated;                       /* leaves that give the poll timeout as their reason */
    uint32_t unexplained;                  /* leaves after a stall that were followed by a join */
    uint32_t pending;                      /* further such leaves by the same consumers, with no join yet */
    const struct kafka_member_event *join; /* the latest one, for its timeouts */
    const struct kafka_client *clients[MAX_LISTED + 1]; /* the first to drop out */
    unsigned client_count;
    bool has_recurred; /* one consumer has dropped out twice; some clients leave and join once as they shut down */
    struct kafka_sole_topic topic;
    struct kafka_evidence evidence;
};

struct consumer {
    const struct kafka_member_event *join;
    const struct kafka_member_event *leave;          /* without a reason, since `join` */
    struct kafka_frame_time commits[RECENT_COMMITS]; /* that advanced an offset, latest first */
    const struct kafka_exchange *commit;             /* the latest of those */
    bool has_dropped_out;                            /* ever, on this connection */
    bool is_pending;                                 /* `leave` counts in group.pending */
};

static void *create(struct kafka_history *history)
{
    struct detector *detector = wmem_new(history->scope, struct detector);

    detector->groups = kafka_lru_new(history, sizeof(struct group), KAFKA_LRU_LIMIT);
    detector->consumers = kafka_lru_new_window(history, sizeof(struct consumer), KAFKA_LRU_LIMIT);
    detector->topics = history->model->topics;
    return detector;
}

static struct group *get_group(const struct detector *detector, const struct kafka_group *group)
{
    return kafka_lru_get(detector->groups, &(struct kafka_key){.group = group});
}

static struct consumer *get_consumer(const struct detector *detector, const struct kafka_group *group,
                                     const struct kafka_connection *connection)
{
    return kafka_lru_get(detector->consumers, &(struct kafka_key){.group = group, .connection = connection});
}

/* Returns whether `milliseconds` passed between two events, or the first was not captured. */
static bool has_elapsed(const struct kafka_frame_time *from, const struct kafka_frame_time *to, int64_t milliseconds)
{
    return from->frame == 0 || kafka_time_between(&from->time, &to->time) / KAFKA_MILLISECOND >= milliseconds;
}

static void add_dropout(struct group *group, uint32_t *counter, const struct kafka_client *client,
                        const struct kafka_frame_time *at)
{
    (*counter)++;
    kafka_evidence_add(&group->evidence, at);
    for (unsigned i = 0; i < group->client_count; i++) {
        if (group->clients[i] == client) {
            return;
        }
    }
    if (group->client_count < G_N_ELEMENTS(group->clients)) {
        group->clients[group->client_count++] = client;
    }
}

/* Returns whether a leave looks like a poll timeout, not an unsubscribe. `timeout` is the rebalance timeout in ms. */
static bool was_stuck(const struct consumer *consumer, int64_t timeout)
{
    const struct kafka_frame_time joined = consumer->join != NULL ? consumer->join->at : (struct kafka_frame_time){0};
    const struct kafka_frame_time *left = &consumer->leave->at;
    const struct kafka_frame_time *delivery = &consumer->leave->last_delivery;
    bool had_records = delivery->frame > joined.frame || consumer->commits[0].frame != 0;

    if (had_records && timeout > 0 && has_elapsed(&joined, left, timeout) &&
        has_elapsed(&consumer->commits[RECENT_COMMITS - 1], left, timeout)) {
        return true;
    }
    /* Also accept a delivery left uncommitted: in aiokafka, the rebalance timeout is not the poll interval. */
    return delivery->frame > MAX(joined.frame, consumer->commits[0].frame) && has_elapsed(delivery, left, MIN_BUSY_MS);
}

/* Counts a dropout when a stuck consumer asks to rejoin. Even a rejected request shows that its process is alive. */
static void on_message(void *state, const struct kafka_decoded *message)
{
    const struct kafka_member_event *join = kafka_exchange_state(message)->member_event;

    if (!message->info.is_request || message->sender->group == NULL || join == NULL || join->is_leave) {
        return;
    }
    struct group *group = get_group(state, message->sender->group);
    struct consumer *consumer = get_consumer(state, message->sender->group, message->connection);
    if (consumer->leave != NULL && !consumer->leave->is_rejected && was_stuck(consumer, join->rebalance_timeout)) {
        add_dropout(group, &group->unexplained, message->sender->client, &consumer->leave->at);
        group->has_recurred |= consumer->has_dropped_out;
        consumer->has_dropped_out = true;
    }
    if (consumer->is_pending && group->pending > 0) {
        group->pending--;
    }
    *consumer = (struct consumer){.join = join, .has_dropped_out = consumer->has_dropped_out};
    group->join = join;
}

static void track_leave(struct group *group, struct consumer *consumer, const struct kafka_event *event)
{
    const struct kafka_member_event *leave = event->request;

    if (leave->reason == NULL) {
        consumer->leave = leave;
        if (consumer->has_dropped_out && !consumer->is_pending &&
            was_stuck(consumer, consumer->join->rebalance_timeout)) {
            consumer->is_pending = true;
            group->has_recurred = true;
            add_dropout(group, &group->pending, event->sender->client, &leave->at);
        }
    } else if (strstr(leave->reason, "poll timeout") != NULL) {
        add_dropout(group, &group->stated, event->sender->client, &leave->at);
    }
}

static void track_commit(struct consumer *consumer, const struct kafka_event *event)
{
    if (consumer->leave == NULL && consumer->commit != event->exchange &&
        event->offset.value > event->offset.previous) {
        memmove(consumer->commits + 1, consumer->commits, sizeof consumer->commits - sizeof consumer->commits[0]);
        consumer->commits[0] = event->at;
        consumer->commit = event->exchange;
    }
}

static void track_assignment(struct group *group, struct kafka_topics *topics, wmem_array_t *assignment)
{
    for (uint32_t i = 0; i < kafka_list_count(assignment); i++) {
        const struct kafka_assigned *assigned = wmem_array_index(assignment, i);
        if (!assigned->is_task) {
            kafka_sole_topic_add(&group->topic, kafka_topic_intern(topics, &assigned->ref.topic));
        }
    }
}

static void on_event(void *state, const struct kafka_event *event)
{
    const struct detector *detector = state;

    if (event->kind == KAFKA_EVENT_MEMBER_LEFT && !event->request->is_removal) {
        track_leave(get_group(detector, event->group), get_consumer(detector, event->group, event->connection), event);
    } else if (event->kind == KAFKA_EVENT_OFFSET_COMMITTED && event->exchange->api_key == KAFKA_API_OFFSET_COMMIT) {
        track_commit(get_consumer(detector, event->group, event->connection), event);
    } else if (event->kind == KAFKA_EVENT_ASSIGNMENT_CHANGED) {
        track_assignment(get_group(detector, event->group), detector->topics, event->member->assignment);
    }
}

static const char *list_clients(const struct kafka_finding_report *report, const struct group *group)
{
    wmem_strbuf_t *text = wmem_strbuf_new(report->scope, kafka_describe_client(report, group->clients[0]));

    for (unsigned i = 1; i < group->client_count; i++) {
        wmem_strbuf_append(text, i + 1 < group->client_count ? ", " : " and ");
        wmem_strbuf_append(text, i < MAX_LISTED ? kafka_describe_client(report, group->clients[i]) : "others");
    }
    return wmem_strbuf_get_str(text);
}

static void describe(const struct kafka_finding_report *report, struct kafka_finding *finding,
                     const struct group *group)
{
    const char *clients = list_clients(report, group);

    if (group->stated > 0) {
        kafka_finding_observe(report, finding, "%s gave the poll timeout as the reason %s", clients,
                              kafka_describe_times(report, group->stated));
    }
    if (group->unexplained + group->pending > 0) {
        kafka_finding_observe(report, finding, "%s left after a stall %s, and rejoined %s without restarting", clients,
                              kafka_describe_times(report, group->unexplained + group->pending),
                              kafka_describe_times(report, group->unexplained));
    }
    /* Show the rebalance timeout only if the reason was stated. Only then is it known to be the poll interval. */
    if (group->stated > 0 && group->join != NULL && group->join->rebalance_timeout > 0) {
        kafka_finding_observe(report, finding, "The maximum poll interval is %" PRId64 " ms",
                              group->join->rebalance_timeout);
    }
}

/*
 * Reports groups whose members left because they polled too late. One leave that states this reason is enough. Leaves
 * without a reason must recur, because a consumer may unsubscribe on purpose.
 */
static void report_findings(const void *state, struct kafka_finding_report *report)
{
    const struct detector *detector = state;

    for (const struct group *group = NULL; (group = kafka_lru_next(detector->groups, group)) != NULL;) {
        const struct kafka_key subject = {.topic = kafka_sole_topic_get(&group->topic),
                                          .client = group->clients[0],
                                          .group = kafka_lru_key(group)->group};
        int64_t count = (int64_t)group->stated + group->unexplained;
        if (group->stated == 0 && (count < MIN_DROPOUTS || !group->has_recurred)) {
            continue;
        }
        struct kafka_finding *finding = kafka_finding_add(
            report, KAFKA_FINDING_POLL_INTERVAL, &subject, &group->evidence, "Group %s lost a member %s %s",
            subject.group->id, kafka_describe_times(report, count + group->pending),
            group->stated > 0 ? "because it polled too late" : "after a stall");
        describe(report, finding, group);
        if (group->stated == 0) {
            finding->advice = KAFKA_ADVICE_POLL_INTERVAL_UNSTATED;
        }
        finding->count = count + group->pending;
    }
}

const struct kafka_detector kafka_poll_interval_detector = {
    .create = create,
    .on_event = on_event,
    .on_message = on_message,
    .report = report_findings,
};
