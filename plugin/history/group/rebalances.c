/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "history/group/rebalances.h"

#include "containers/list.h"
#include "history/group/assignments.h"
#include "history/group/groups.h"

/* An assignment with more elements than this is carried over to at most this many epochs, to keep the output linear. */
#define MAX_CARRIED 64

/* Default of group.consumer.max.session.timeout.ms. It applies unless a member has joined with a longer timeout. */
#define SESSION_TIMEOUT_MS 60000

static void publish(const struct kafka_decoded *message, const struct kafka_member *member, struct kafka_event event)
{
    event.group = message->sender->group;
    event.member = member != NULL && member->id != NULL ? member : NULL;
    kafka_decoded_publish(message, event);
}

/* Returns the number of active members that have reached the group's epoch. */
static uint32_t *reconciled_count(struct kafka_group *group)
{
    if (group->counted_epoch != group->epoch) {
        group->counted_epoch = group->epoch;
        group->reconciled = 0;
    }
    return &group->reconciled;
}

static void deactivate(struct kafka_member *member)
{
    if (!member->is_active) {
        return;
    }
    uint32_t *reconciled = reconciled_count(member->group);
    if (member->counted_epoch == member->group->epoch && *reconciled > 0) {
        (*reconciled)--;
    }
    member->counted_epoch = -1;
    member->is_active = false;
    g_queue_unlink(&member->group->active, &member->link);
}

static bool has_expired(const struct kafka_member *member, const struct kafka_frame_time *now)
{
    int64_t timeout = member->join != NULL ? member->join->session_timeout : 0;

    return kafka_time_between(&member->answered.time, &now->time) / KAFKA_MILLISECOND >
           MAX(timeout, SESSION_TIMEOUT_MS);
}

/* Records that the coordinator accepted a member's request, and drops the members that have fallen silent. */
static void activate(struct kafka_member *member, const struct kafka_frame_time *now)
{
    struct kafka_group *group = member->group;

    deactivate(member);
    member->is_active = true;
    member->is_gone = false;
    member->answered = *now;
    member->counted_epoch = member->generation;
    g_queue_push_tail_link(&group->active, &member->link);
    if (member->generation == group->epoch) {
        (*reconciled_count(group))++;
    }
    while (has_expired(group->active.head->data, now)) {
        deactivate(group->active.head->data);
    }
}

/* A LeaveGroup request is a removal if it names several members, only an instance ID, or another client's member. */
static void track_leave(const struct kafka_decoded *request, struct kafka_member_event *event, bool has_several)
{
    struct kafka_member *member =
        kafka_member_intern(request->history->model, request->sender->group, kafka_name_of(event->member));
    bool is_foreign = member != NULL && member->client != NULL && kafka_client_if_distinct(member->client) != NULL &&
                      member->client != request->sender->client;

    if (request->info.api_key == KAFKA_API_LEAVE_GROUP) {
        event->is_removal = has_several || is_foreign || (member == NULL && event->instance != NULL);
    }
    if (member != NULL) {
        deactivate(member);
        member->is_gone = true;
    }
    publish(request, member, (struct kafka_event){KAFKA_EVENT_MEMBER_LEFT, .request = event});
}

static void track_request(const struct kafka_decoded *message, struct kafka_member *member,
                          const struct kafka_membership *request)
{
    /* A response that was not captured may have changed the assignment. */
    if (member->is_pending || message->connection->lost_frame > member->request_frame ||
        (request->generation >= 0 && member->generation != request->generation)) {
        member->assignment = NULL;
    }
    member->request_frame = message->info.at.frame;
    member->is_pending = true;
    member->has_generation = request->has_generation;
    member->generation = request->generation;
}

/* Tracks an accepted join or leave. All requests that were waiting for the same generation belong to one rebalance. */
static void track_start(struct kafka_group *group, const struct kafka_member_event *event, int32_t generation)
{
    struct kafka_rebalance *rebalance = &group->rebalance;
    /* Leaving increments the group epoch, which the response does not reveal (KIP-848). */
    int64_t target = event->is_leave ? group->epoch + 1 : generation;

    if (rebalance->trigger == NULL || target != rebalance->target || event->at.frame > rebalance->frame) {
        group->epoch = target;
        *rebalance = (struct kafka_rebalance){event, target, event->response_frame};
    } else if (kafka_time_between(&event->at.time, &rebalance->trigger->at.time) > 0) {
        rebalance->trigger = event;
    }
}

/* Returns the nanoseconds since a request, or -1 if it is NULL. */
static int64_t time_since(const struct kafka_member_event *request, const struct kafka_decoded *message)
{
    return request != NULL ? kafka_time_between(&request->at.time, &message->info.at.time) : -1;
}

/* A classic member that rejoins because the coordinator told it to is not the cause; an earlier leave may be. */
static const struct kafka_member_event *find_cause(const struct kafka_group *group,
                                                   const struct kafka_member_event *trigger)
{
    if (trigger == NULL || group->notified_frame == 0 || trigger->at.frame < group->notified_frame) {
        return trigger;
    }
    const struct kafka_member_event *cause = wmem_tree_lookup32_le(group->events, group->notified_frame);
    return cause != NULL && cause->is_leave && !cause->is_rejected && cause->at.frame > group->stable_frame ? cause
                                                                                                            : NULL;
}

/* `is_observed` is false if the group may have been at this generation since before the capture. */
static void complete_rebalance(const struct kafka_decoded *message, int64_t generation, bool is_observed)
{
    struct kafka_group *group = message->sender->group;
    int64_t target = group->rebalance.target;
    /* A rebalance may be overtaken by further epochs before it completes. */
    bool has_trigger = target == generation || (target > group->stable_epoch && target < generation);
    const struct kafka_member_event *trigger = has_trigger ? group->rebalance.trigger : NULL;
    const struct kafka_event event = {
        KAFKA_EVENT_REBALANCE_COMPLETED,
        .rebalance = {find_cause(group, trigger), time_since(trigger, message), generation}};

    group->stable_epoch = generation;
    group->stable_frame = message->info.at.frame;
    group->notified_frame = 0;
    if (is_observed) {
        publish(message, NULL, event);
    }
}

/* A heartbeat response omits an unchanged assignment. */
static void carry_assignment(struct kafka_member *member, struct kafka_membership *now)
{
    if (now->assignment != NULL) {
        member->carried = 0;
    } else if (now->is_complete && (now->generation >= 0 || now->generation == KAFKA_EPOCH_STATIC_LEAVE) &&
               (kafka_list_count(member->assignment) <= MAX_CARRIED || member->carried++ < MAX_CARRIED)) {
        now->assignment = member->assignment;
    }
}

/* Stores a new generation or assignment. Returns whether the generation is new. */
static bool track_change(const struct kafka_decoded *message, struct kafka_member *member, struct kafka_membership now)
{
    struct kafka_group *group = member->group;
    int16_t api_key = message->info.api_key;
    bool is_classic = api_key == KAFKA_API_JOIN_GROUP || api_key == KAFKA_API_SYNC_GROUP;

    if (api_key == KAFKA_API_SYNC_GROUP) {
        now.has_generation = member->has_generation;
        now.generation = member->generation;
    }
    bool is_new = is_classic || now.generation < 0 || (now.has_generation && now.generation != member->generation);
    group->epoch = MAX(group->epoch, now.generation);
    member->is_pending = !now.is_complete;
    if (!is_new && (now.assignment == NULL || kafka_assignments_equal(now.assignment, member->assignment))) {
        return false;
    }
    struct kafka_exchange_state *state = kafka_exchange_state_ensure(message->history, message->exchange);
    if (state->member_event != NULL && now.has_generation && now.generation != KAFKA_EPOCH_STATIC_LEAVE) {
        track_start(group, state->member_event, now.generation);
    }
    /* If the previous assignment is unknown, the response may only repeat it. */
    bool has_duration = api_key != KAFKA_API_JOIN_GROUP && now.generation == group->rebalance.target &&
                        (is_new || member->assignment != NULL);
    if (!is_classic) {
        carry_assignment(member, &now);
    }
    member->has_generation |= now.has_generation;
    member->generation = now.generation;
    member->assignment = now.assignment;
    now.member = member->name;
    const struct kafka_member_change change = {now,
                                               time_since(has_duration ? group->rebalance.trigger : NULL, message)};
    state->member_change = wmem_memdup(message->history->scope, &change, sizeof change);
    return is_new;
}

static void track_acceptance(const struct kafka_decoded *message, struct kafka_member *member,
                             struct kafka_membership now)
{
    struct kafka_group *group = member->group;
    const struct kafka_member_event *request = kafka_exchange_state(message)->member_event;
    const wmem_array_t *previous = member->assignment;
    bool is_new = track_change(message, member, now);

    if (member->id == NULL || member->generation < 0 || (request != NULL && request->is_leave)) {
        return;
    }
    activate(member, &message->info.at);
    if (request != NULL) {
        member->join = request;
        member->notified = (struct kafka_frame_time){0};
        publish(message, member, (struct kafka_event){KAFKA_EVENT_MEMBER_JOINED, .request = request});
    }
    if (member->assignment != NULL && member->assignment != previous) {
        kafka_assignments_track(message, member);
        publish(message, member, (struct kafka_event){.kind = KAFKA_EVENT_ASSIGNMENT_CHANGED});
    }
    if (group->type == KAFKA_GROUP_CLASSIC) {
        /* All members receive their assignments at once. A static member may rejoin without a rebalance (KIP-345). */
        if (message->info.api_key == KAFKA_API_SYNC_GROUP && member->generation != group->stable_epoch) {
            complete_rebalance(message, member->generation, true);
        }
    } else if (group->epoch != group->stable_epoch && *reconciled_count(group) == group->active.length) {
        complete_rebalance(message, group->epoch, is_new || group->stable_epoch != 0);
    }
}

static void track_rejection(const struct kafka_decoded *message, struct kafka_member *member, int16_t error)
{
    struct kafka_group *group = member->group;

    if (error == KAFKA_ERROR_REBALANCE_IN_PROGRESS) {
        member->notified = member->notified.frame != 0 ? member->notified : message->info.at;
        group->notified_frame = group->notified_frame != 0 ? group->notified_frame : message->info.at.frame;
    } else if (error == KAFKA_ERROR_UNKNOWN_MEMBER_ID || error == KAFKA_ERROR_FENCED_MEMBER_EPOCH ||
               error == KAFKA_ERROR_FENCED_INSTANCE_ID) {
        deactivate(member);
        if (!member->is_gone) {
            member->is_gone = true;
            publish(message, member, (struct kafka_event){KAFKA_EVENT_MEMBER_EVICTED, .error = error});
        }
    }
}

static enum kafka_group_type group_type(int16_t api_key)
{
    switch (api_key) {
    case KAFKA_API_CONSUMER_GROUP_HEARTBEAT:
        return KAFKA_GROUP_CONSUMER;
    case KAFKA_API_SHARE_GROUP_HEARTBEAT:
        return KAFKA_GROUP_SHARE;
    case KAFKA_API_STREAMS_GROUP_HEARTBEAT:
        return KAFKA_GROUP_STREAMS;
    default:
        return KAFKA_GROUP_CLASSIC;
    }
}

static void track_member(const struct kafka_decoded *message)
{
    struct kafka_history *history = message->history;
    const struct kafka_identity *sender = message->sender;
    const struct kafka_exchange_state *state = kafka_exchange_state(message);
    const char *protocol_type = state->group != NULL ? state->group->group->type : NULL;
    const struct kafka_membership now = kafka_membership_read(history->scope, &message->info.body, protocol_type);
    struct kafka_member *member =
        now.member.length > 0 ? kafka_member_intern(history->model, sender->group, now.member) : sender->member;
    struct kafka_member anonymous = {.group = sender->group};

    member = member != NULL ? member : &anonymous;
    member->client = sender->client;
    sender->group->type = group_type(message->info.api_key);
    if (message->info.is_request) {
        track_request(message, member, &now);
    } else if (now.is_accepted) {
        track_acceptance(message, member, now);
    }
}

void kafka_rebalances_track(const struct kafka_decoded *message)
{
    struct kafka_member_event *event = kafka_exchange_state(message)->member_event;
    bool has_several = event != NULL && event->index > 0;

    if (message->sender->group == NULL) {
        return;
    }
    if (message->info.api_key != KAFKA_API_LEAVE_GROUP) {
        track_member(message);
    }
    for (; message->info.is_request && event != NULL && event->is_leave;
         event = event->index > 0 ? event->previous : NULL) {
        track_leave(message, event, has_several);
    }
}

void kafka_rebalances_track_answer(const struct kafka_decoded *response)
{
    struct kafka_member *member = response->sender->member;
    const struct kafka_contents *contents = kafka_contents(response);
    int16_t error = contents->has_error ? contents->error : 0;

    if (member == NULL) {
        return;
    }
    if (response->info.api_key == KAFKA_API_HEARTBEAT) {
        member->is_pending = false; /* The response never changes the assignment. */
    }
    if (!contents->has_error && contents->item_count > 0) {
        error = contents->items[0].error; /* OffsetCommit repeats the member's error for each partition. */
    }
    if (error != 0) {
        track_rejection(response, member, error);
    } else if (response->info.api_key == KAFKA_API_HEARTBEAT && contents->has_error) {
        activate(member, &response->info.at);
        if (member->group->stable_epoch == 0) {
            complete_rebalance(response, member->generation, false);
        }
    }
}
