/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Finds members that wait long for an assignment, and the member that they wait for. A wait lasts from the join request
 * to the SyncGroup response or, outside classic groups, to the first nonempty assignment. An error other than
 * REBALANCE_IN_PROGRESS also ends it. Each group's longest wait is reported if it reaches MIN_WAIT, unless the capture
 * may have missed its end. It is attributed to a laggard, which sent heartbeats without rejoining or releasing
 * partitions, or else to a member that fell silent. Without such a wait, a laggard is reported on its own after
 * MIN_WAIT.
 */
#include "analyzer/findings/detector.h"
#include "history/close.h"
#include "net/connections.h"
#include "net/track/drops.h"

/* Shorter waits can be normal: members learn of a rebalance only at their next heartbeat, and must then rejoin. */
#define MIN_WAIT (15000 * KAFKA_MILLISECOND)

/* The minimum for a wait with no known cause outside classic groups, where the member may just be surplus. */
#define MIN_UNEXPLAINED_WAIT (30000 * KAFKA_MILLISECOND)

/* A live member is answered more often than this, and the coordinator enforces a timeout within it. */
#define SLACK (5000 * KAFKA_MILLISECOND)

/* The default of group.consumer.max.session.timeout.ms. */
#define MAX_SESSION (60000 * KAFKA_MILLISECOND)

struct state {
    struct kafka_lru *groups;
    struct kafka_lru *waits;  /* those that have not ended, by group and connection */
    struct kafka_lru *behind; /* KIP-848 member and epoch → when it was first answered with that outdated epoch */
};

struct join_wait {
    const struct kafka_member_event *join;
    const struct kafka_exchange *latest; /* the latest request */
    struct kafka_frame_time answered;    /* the latest response */
    int64_t duration;
    bool has_ended;
    bool is_superseded; /* the latest response asked it to join again */
};

struct group {
    struct join_wait longest;          /* among the waits that have ended */
    const struct kafka_member *newest; /* KIP-848: has the highest epoch */
    /* The member that was slowest to rejoin, or to release partitions, while it sent heartbeats: */
    const struct kafka_member *laggard;
    struct kafka_evidence delay;
};

static void *create(struct kafka_history *history)
{
    struct state *state = wmem_new(history->scope, struct state);

    *state = (struct state){kafka_lru_new(history, sizeof(struct group), KAFKA_LRU_LIMIT),
                            kafka_lru_new_window(history, sizeof(struct join_wait), KAFKA_LRU_LIMIT),
                            kafka_lru_new_window(history, sizeof(struct kafka_frame_time), KAFKA_LRU_LIMIT)};
    return state;
}

static bool is_classic(const struct join_wait *wait)
{
    return wait->latest->api_key == KAFKA_API_JOIN_GROUP || wait->latest->api_key == KAFKA_API_SYNC_GROUP;
}

/* Returns whether the capture may lack the assignment. Outside classic groups, any heartbeat response can carry it. */
static bool may_have_missed_end(const struct join_wait *wait)
{
    const struct kafka_connection *connection = wait->join->connection;

    return connection->lost_frame > wait->join->at.frame ||
           (!is_classic(wait) && connection->tcp != NULL &&
            kafka_drops_frame(&connection->tcp->unreadable) > wait->join->at.frame);
}

static void track_laggard(struct group *group, const struct kafka_member *member, const struct kafka_frame_time *since,
                          const struct kafka_frame_time *now)
{
    if (member->client != NULL && since->frame != 0 && member->answered.frame == now->frame &&
        kafka_time_between(&since->time, &now->time) > kafka_evidence_duration(&group->delay)) {
        group->laggard = member;
        group->delay = (struct kafka_evidence){0};
        kafka_evidence_add(&group->delay, since);
        kafka_evidence_add(&group->delay, now);
    }
}

/* Tracks how long a member stays at an old epoch, which it does until it releases revoked partitions (KIP-848). */
static void track_epoch(const struct state *state, struct group *group, const struct kafka_member *member,
                        const struct kafka_frame_time *now)
{
    if (group->newest == NULL || !group->newest->is_active || member->generation >= group->newest->generation) {
        group->newest = member;
        return;
    }
    struct kafka_frame_time *since =
        kafka_lru_get(state->behind, &(struct kafka_key){.object = member, .number = member->generation});
    if (since->frame == 0) {
        *since = *now;
    }
    track_laggard(group, member, since, now);
}

static const char *describe_laggard(const struct kafka_finding_report *report, const struct group *group)
{
    return wmem_strdup_printf(report->scope, "%s sent heartbeats for %s without %s",
                              kafka_describe_client(report, group->laggard->client),
                              kafka_describe_duration(report, kafka_evidence_duration(&group->delay)),
                              group->laggard->is_classic ? "rejoining" : "releasing its partitions");
}

/* Returns whether a response ends a wait, with an assignment or with an error. */
static bool ends_wait(const struct join_wait *wait, const struct kafka_decoded *response)
{
    const struct kafka_member *member = response->sender->member;
    int16_t error = kafka_contents(response)->error;

    /* Continue the wait if another rebalance has begun, because the member then joins again. */
    if (error != 0) {
        return error != KAFKA_ERROR_REBALANCE_IN_PROGRESS;
    }
    if (is_classic(wait)) {
        return response->info.api_key == KAFKA_API_SYNC_GROUP;
    }
    return member != NULL && kafka_list_count(member->assignment) > 0;
}

/*
 * Updates a member's wait for an assignment with a response. If that ends the wait, removes it, and keeps a copy if it
 * is the group's longest and was not expected.
 */
static void track_response(const struct state *state, struct group *group, struct join_wait *wait,
                           const struct kafka_decoded *message)
{
    const struct kafka_group *model = message->sender->group;

    wait->answered = message->info.at;
    wait->duration = kafka_time_between(&wait->join->at.time, &message->info.at.time);
    wait->is_superseded = kafka_contents(message)->error == KAFKA_ERROR_REBALANCE_IN_PROGRESS;
    wait->has_ended = ends_wait(wait, message);
    if (!wait->has_ended) {
        return;
    }
    /* Exempt the first generation (group.initial.rebalance.delay.ms), and a surplus member that replaces another. */
    bool is_expected = is_classic(wait) ? model->epoch == 1 : model->last_event->is_leave;
    if (!is_expected && wait->duration > group->longest.duration && !may_have_missed_end(wait)) {
        group->longest = *wait;
    }
    kafka_lru_remove(state->waits, wait);
}

static bool is_sync_or_heartbeat(int16_t api_key)
{
    return api_key == KAFKA_API_SYNC_GROUP || api_key == KAFKA_API_HEARTBEAT ||
           api_key == KAFKA_API_CONSUMER_GROUP_HEARTBEAT || api_key == KAFKA_API_STREAMS_GROUP_HEARTBEAT ||
           api_key == KAFKA_API_SHARE_GROUP_HEARTBEAT;
}

/* Returns whether a join at `now` continues a wait, whose latest response asked for it. `wait` may be NULL. */
static bool is_requested_rejoin(const struct join_wait *wait, const struct kafka_frame_time *now)
{
    return wait != NULL && wait->is_superseded && kafka_time_between(&wait->answered.time, &now->time) <= SLACK;
}

/*
 * Tracks each member's wait from its join request to its assignment, and the member that delays a rebalance while it
 * sends heartbeats (the laggard). Share groups are ignored. `event` is the exchange's join or leave, or NULL.
 */
static void on_message(void *context, const struct kafka_decoded *message)
{
    const struct state *state = context;
    const struct kafka_key key = {.group = message->sender->group, .connection = message->connection};
    const struct kafka_member_event *event = kafka_exchange_state(message)->member_event;
    int16_t api_key = message->info.api_key;

    if (key.group == NULL || (event == NULL && !is_sync_or_heartbeat(api_key))) {
        return;
    }
    struct group *group = kafka_lru_get(state->groups, &(struct kafka_key){.group = key.group});
    struct join_wait *wait = kafka_lru_find(state->waits, &key);
    const struct kafka_member *member = message->sender->member;
    /* `answered` is the latest response that renewed the member's session. */
    if (api_key == KAFKA_API_CONSUMER_GROUP_HEARTBEAT && member != NULL && !member->is_pending &&
        member->answered.frame == message->info.at.frame) {
        track_epoch(state, group, member, &message->info.at);
    }
    if (api_key == KAFKA_API_HEARTBEAT) {
        if (member != NULL) {
            track_laggard(group, member, &member->notified, &message->info.at);
        }
    } else if (event != NULL && (event->is_leave || api_key == KAFKA_API_SHARE_GROUP_HEARTBEAT)) {
        kafka_lru_remove(state->waits, wait);
    } else if (event != NULL && message->info.is_request && !is_requested_rejoin(wait, &message->info.at)) {
        *(struct join_wait *)kafka_lru_get(state->waits, &key) = (struct join_wait){event, .latest = message->exchange};
    } else if (wait != NULL && message->info.is_request) {
        wait->latest = message->exchange;
    } else if (wait != NULL) {
        track_response(state, group, wait, message);
    }
}

/* Returns how long a wait has lasted so far, or 0 if the response may be missing from the capture. */
static int64_t find_age(const struct join_wait *wait)
{
    const struct kafka_connection *connection = wait->join->connection;
    const struct kafka_close_info close_info = kafka_tcp_close_info(connection);

    if (may_have_missed_end(wait)) {
        return 0;
    }
    if (!is_classic(wait) || wait->latest->response_frame != 0) {
        return wait->duration;
    }
    if (connection->tcp == NULL || kafka_tcp_peer(connection->tcp->client)->last.frame == 0 ||
        kafka_find_unanswered_reason(wait->latest, connection, &close_info) < KAFKA_UNANSWERED_CLOSED_BY_BROKER) {
        return 0;
    }
    return kafka_time_between(&wait->join->at.time, &wait->latest->request_time) +
           kafka_unanswered_age(wait->latest, connection);
}

struct search {
    const struct join_wait *wait;
    const struct kafka_member *dead;
};

/* Returns whether a member fell silent, without leaving, before a wait began, and its session covers the wait. */
static bool may_have_died_before(const struct kafka_member *member, const struct join_wait *wait)
{
    const struct kafka_member_event *join = member->join;

    if (member->client == NULL || member->answered.frame == 0 || member->is_gone) {
        return false;
    }
    bool is_rejoining = join != NULL && join->at.frame >= member->answered.frame;
    if (is_rejoining) {
        return false;
    }
    int64_t idle_time = kafka_time_between(&member->answered.time, &wait->join->at.time);
    int64_t session =
        join != NULL && join->session_timeout > 0 ? join->session_timeout * KAFKA_MILLISECOND : MAX_SESSION;
    return idle_time > -SLACK && idle_time + wait->duration <= session + SLACK;
}

/* Finds the member that was answered last among those that may have died before the wait. */
static void match_dead_member(void *name G_GNUC_UNUSED, void *value, void *context)
{
    const struct kafka_member *member = value;
    struct search *search = context;

    if (!may_have_died_before(member, search->wait)) {
        return;
    }
    if (search->dead == NULL || member->answered.frame > search->dead->answered.frame) {
        search->dead = member;
    }
}

/* Returns whether the delay of the group's laggard overlaps a wait, and is at least half as long. */
static bool is_held_up_by_laggard(const struct group *group, const struct join_wait *wait)
{
    bool ended_before_wait = group->delay.last.frame <= wait->join->at.frame;
    bool began_after_wait = wait->has_ended && group->delay.first.frame >= wait->answered.frame;

    return !ended_before_wait && !began_after_wait && kafka_evidence_duration(&group->delay) >= wait->duration / 2;
}

/* Returns whether a member may have waited only because the group had no partition to spare. */
static bool may_be_surplus(const struct join_wait *wait)
{
    return !is_classic(wait) && (!wait->has_ended || wait->duration < MIN_UNEXPLAINED_WAIT);
}

/*
 * Reports a member's long wait for an assignment, and blames a member that was slow (the laggard) or fell silent.
 * Returns false instead if the wait was short, or if the group may just have had no partition to spare.
 */
static bool report_wait(struct kafka_finding_report *report, const struct group *group, const struct join_wait *wait)
{
    const struct kafka_member_event *join = wait->join;

    if (wait->duration < MIN_WAIT || join->identity == NULL) {
        return false;
    }
    const struct kafka_key subject = {.client = join->identity->client, .group = kafka_lru_key(group)->group};
    struct search search = {.wait = wait};
    struct kafka_evidence evidence = {0};
    bool has_laggard = is_held_up_by_laggard(group, wait);

    if (subject.group->members != NULL && !has_laggard) {
        wmem_map_foreach(subject.group->members, match_dead_member, &search);
    }
    bool is_explained = has_laggard || search.dead != NULL;
    if (!is_explained && may_be_surplus(wait)) {
        return false;
    }
    kafka_evidence_add(&evidence, &join->at);
    kafka_evidence_add(&evidence, &wait->answered);
    struct kafka_finding *finding = kafka_finding_add(
        report, KAFKA_FINDING_REBALANCE_STALLED, &subject, &evidence, "A rebalance of group %s took %s%s",
        subject.group->id, wait->has_ended ? "" : "at least ", kafka_describe_duration(report, wait->duration));
    kafka_finding_observe(report, finding, "%s waited that long for an assignment%s",
                          kafka_describe_client(report, subject.client),
                          wait->has_ended ? "" : ", and was not seen to receive one");
    bool is_overdue = is_classic(wait) && join->rebalance_timeout > 0 &&
                      (wait->duration - SLACK) / KAFKA_MILLISECOND > join->rebalance_timeout;
    finding->severity = is_overdue || search.dead != NULL ? KAFKA_FINDING_WARNING : KAFKA_FINDING_NOTE;
    if (!wait->has_ended) {
        finding->evidence.last.time = report->history->tcp->last_time;
    }
    if (has_laggard) {
        finding->client_id = group->laggard->client->id;
        kafka_evidence_merge(&finding->evidence, &group->delay);
        kafka_finding_explain(report, finding, "%s", describe_laggard(report, group));
        finding->advice = KAFKA_ADVICE_REBALANCE_STALLED_MEMBER;
    } else if (search.dead != NULL) {
        kafka_evidence_add_frame(&finding->evidence, search.dead->answered.frame);
        kafka_finding_observe(report, finding, "An earlier member ID, of %s, neither left nor rejoined",
                              kafka_describe_client(report, search.dead->client));
        finding->advice = KAFKA_ADVICE_REBALANCE_STALLED_SESSION;
    }
    if (is_classic(wait) && search.dead == NULL && join->rebalance_timeout > 0) {
        kafka_finding_observe(report, finding, "The rebalance timeout is %" PRId64 " ms", join->rebalance_timeout);
    }
    return true;
}

/* Reports a member that delayed a rebalance, when the capture shows no member that waited long for it. */
static void report_laggard(struct kafka_finding_report *report, const struct group *group)
{
    const struct kafka_key subject = {.client = group->laggard->client, .group = group->laggard->group};
    struct kafka_finding *finding =
        kafka_finding_add(report, KAFKA_FINDING_REBALANCE_STALLED, &subject, &group->delay,
                          "%s held up a rebalance of group %s", kafka_name_client(subject.client), subject.group->id);

    kafka_finding_observe(report, finding, "The rebalance was under way for at least %s",
                          kafka_describe_duration(report, kafka_evidence_duration(&group->delay)));
    kafka_finding_explain(report, finding, "%s", describe_laggard(report, group));
    finding->advice = KAFKA_ADVICE_REBALANCE_STALLED_MEMBER;
    finding->severity = KAFKA_FINDING_NOTE;
}

static void report_findings(const void *context, struct kafka_finding_report *report)
{
    const struct state *state = context;
    struct kafka_lru *pending = kafka_lru_new_totals(report->scope, sizeof(struct join_wait));

    for (const struct join_wait *each = NULL; (each = kafka_lru_next(state->waits, each)) != NULL;) {
        struct join_wait *longest = kafka_lru_get(pending, &(struct kafka_key){.group = kafka_lru_key(each)->group});
        int64_t age = find_age(each);
        if (age > longest->duration) {
            *longest = *each;
            longest->duration = age;
        }
    }
    for (const struct group *each = NULL; (each = kafka_lru_next(state->groups, each)) != NULL;) {
        const struct join_wait *wait = kafka_lru_get(pending, kafka_lru_key(each));
        if (wait->duration > each->longest.duration && report_wait(report, each, wait)) {
            continue;
        }
        if (!report_wait(report, each, &each->longest) && kafka_evidence_duration(&each->delay) >= MIN_WAIT) {
            report_laggard(report, each);
        }
    }
}

const struct kafka_detector kafka_rebalance_stalled_detector = {
    .create = create,
    .on_message = on_message,
    .report = report_findings,
};
