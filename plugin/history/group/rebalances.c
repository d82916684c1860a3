/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "history/group/rebalances.h"

#include "containers/list.h"
#include "history/group/assignments.h"
#include "history/group/groups.h"
#include "history/group/members.h"

/* An assignment with more elements than this is carried over to at most this many epochs, to keep the output linear. */
#define MAX_CARRIED 64

/* Default of group.consumer.max.session.timeout.ms. It applies unless a member has joined with a longer timeout. */
#define SESSION_TIMEOUT_MS 60000

/* Counts for an unknown assignment. It exceeds any real one, whose arrival may therefore be a revocation. */
#define UNKNOWN_SIZE UINT32_MAX

/* How far a group is into a rebalance. */
struct kafka_group_tracker {
    const struct kafka_member_event *first_request; /* the earliest join or leave since it was stable, or NULL */
    uint32_t notified_frame; /* when a member first learned of the rebalance from the coordinator, or 0 */
    uint32_t advanced_frame; /* when a member last received a new generation */
    int64_t counted_epoch;   /* that `reconciled` refers to */
    uint32_t reconciled;     /* active members that have reached that epoch */
    uint64_t assigned;       /* sum of the active members' counted_size */
    uint64_t peak_assigned;  /* its maximum since the group was stable */
};

/* How far a member is into a rebalance. */
struct kafka_member_tracker {
    uint32_t request_frame; /* of its last membership request */
    bool needs_sync;        /* it has sent JoinGroup, but not yet SyncGroup */
    bool is_resuming;       /* it awaits the assignment of a static member that it replaced in one generation */
    uint32_t counted_size;  /* of its assignment, as counted in the group's `assigned` */
    unsigned carried;       /* epochs since the assignment was sent */
    int64_t counted_epoch;  /* it counts in the group's `reconciled` for this one */
};

static void ensure_group_tracker(wmem_allocator_t *scope, struct kafka_group *group)
{
    if (group->tracker == NULL) {
        group->tracker = wmem_new0(scope, struct kafka_group_tracker);
    }
}

/* Call before a message changes a member. An active member and its group therefore always have their trackers. */
static void ensure_trackers(wmem_allocator_t *scope, struct kafka_member *member)
{
    ensure_group_tracker(scope, member->group);
    if (member->tracker == NULL) {
        member->tracker = wmem_new0(scope, struct kafka_member_tracker);
    }
}

static void publish(const struct kafka_decoded *message, const struct kafka_member *member, struct kafka_event event)
{
    event.group = message->sender->group;
    event.member = member != NULL && member->id != NULL ? member : NULL;
    kafka_decoded_publish(message, event);
}

/* Returns the number of active members that have reached the group's epoch. */
static uint32_t *reconciled_count(struct kafka_group *group)
{
    if (group->tracker->counted_epoch != group->epoch) {
        group->tracker->counted_epoch = group->epoch;
        group->tracker->reconciled = 0;
    }
    return &group->tracker->reconciled;
}

static void deactivate(struct kafka_member *member)
{
    if (!member->is_active) {
        return;
    }
    uint32_t *reconciled = reconciled_count(member->group);
    if (member->tracker->counted_epoch == member->group->epoch && *reconciled > 0) {
        (*reconciled)--;
    }
    member->tracker->counted_epoch = -1;
    member->group->tracker->assigned -= member->tracker->counted_size;
    member->is_active = false;
    g_queue_unlink(&member->group->active, &member->link);
}

static bool has_expired(const struct kafka_member *member, const struct kafka_frame_time *now)
{
    const struct kafka_member_event *join = member->join;
    int64_t timeout = SESSION_TIMEOUT_MS;

    if (join != NULL) {
        /* A member sends no heartbeats while it waits for the response to its join. */
        timeout = MAX(timeout, join->session_timeout) + (join->response_frame == 0 ? join->rebalance_timeout : 0);
    }
    return kafka_time_between(&member->answered.time, &now->time) / KAFKA_MILLISECOND > timeout;
}

static struct kafka_member *least_recent(const struct kafka_group *group)
{
    return group->active.head != NULL ? group->active.head->data : NULL;
}

static void drop_expired(struct kafka_group *group, const struct kafka_frame_time *now)
{
    while (group->active.length > 0 && has_expired(least_recent(group), now)) {
        deactivate(least_recent(group));
    }
}

/* Records that the coordinator accepted a member's request, and drops the members that have fallen silent. */
static void activate(struct kafka_member *member, const struct kafka_frame_time *now)
{
    struct kafka_group *group = member->group;

    deactivate(member);
    member->is_active = true;
    member->is_gone = false;
    member->answered = *now;
    member->tracker->counted_epoch = member->generation;
    g_queue_push_tail_link(&group->active, &member->link);
    if (member->generation == group->epoch) {
        (*reconciled_count(group))++;
    }
    member->tracker->counted_size = member->assignment != NULL ? kafka_list_count(member->assignment) : UNKNOWN_SIZE;
    group->tracker->assigned += member->tracker->counted_size;
    group->tracker->peak_assigned = MAX(group->tracker->peak_assigned, group->tracker->assigned);
    drop_expired(group, now);
    member->group_size = group->active.length;
    if (member->assignment != NULL) {
        member->last_assignment = member->assignment;
    }
}

/* Keeps the earliest join or leave since the group was stable. */
static void track_cause(struct kafka_group *group, const struct kafka_member_event *event)
{
    const struct kafka_member_event *first = group->tracker->first_request;

    if (first == NULL || first->is_rejected || event->at.frame < first->at.frame) {
        group->tracker->first_request = event;
    }
}

/* Records that the coordinator has revealed a rebalance to a member that did not ask for it. */
static void track_notification(struct kafka_group *group, const struct kafka_frame_time *now)
{
    if (group->tracker->notified_frame == 0) {
        group->tracker->notified_frame = now->frame;
    }
}

static void reset_rebalance(struct kafka_group *group)
{
    group->tracker->first_request = NULL;
    group->tracker->notified_frame = 0;
    group->tracker->peak_assigned = group->tracker->assigned;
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
        ensure_trackers(request->history->scope, member);
        deactivate(member);
        member->is_gone = true;
        member->tracker->request_frame = request->info.at.frame;
    }
    if (member == NULL || member->generation != KAFKA_EPOCH_STATIC_LEAVE) {
        track_cause(request->sender->group, event);
    }
    publish(request, member, (struct kafka_event){KAFKA_EVENT_MEMBER_LEFT, .request = event});
}

static void track_request(const struct kafka_decoded *message, struct kafka_member *member,
                          const struct kafka_membership *request)
{
    /* A response that was not captured may have changed the assignment. */
    if (member->is_pending || message->connection->lost_frame > member->tracker->request_frame ||
        (request->generation >= 0 && member->generation != request->generation)) {
        member->assignment = NULL;
    }
    member->tracker->request_frame = message->info.at.frame;
    member->is_pending = true;
    if (message->info.api_key != KAFKA_API_HEARTBEAT) {
        member->tracker->needs_sync = message->info.api_key == KAFKA_API_JOIN_GROUP;
    }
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

/* Returns the nanoseconds from a request until `end`, or -1 if it is NULL. */
static int64_t time_since(const struct kafka_member_event *request, const struct kafka_frame_time *end)
{
    return request != NULL ? kafka_time_between(&request->at.time, &end->time) : -1;
}

const struct kafka_member_event *kafka_rebalances_pending(const struct kafka_group *group)
{
    const struct kafka_member_event *first = group->tracker != NULL ? group->tracker->first_request : NULL;

    return first != NULL && !first->is_rejected ? first : NULL;
}

/* `is_observed` is false if the capture does not show when the group reached this generation. */
static void complete_rebalance(const struct kafka_decoded *message, int64_t generation, bool is_observed)
{
    struct kafka_group *group = message->sender->group;
    const struct kafka_member_event *first = kafka_rebalances_pending(group);

    if (first != NULL && first->at.frame > group->changed.frame) {
        first = NULL;
    }
    /* A request that follows a notification is not the cause: the rebalance was already under way. */
    bool is_cause =
        first != NULL && (group->tracker->notified_frame == 0 || first->at.frame < group->tracker->notified_frame);
    const struct kafka_event event = {
        KAFKA_EVENT_REBALANCE_COMPLETED,
        .rebalance = {is_cause ? first : NULL, time_since(first, &group->changed), generation}};

    /* A classic member that missed the generation was removed. Others may still catch up during a migration. */
    while (group->active.length > 0 && least_recent(group)->is_classic &&
           least_recent(group)->generation < generation) {
        deactivate(least_recent(group));
    }
    group->stable_epoch = generation;
    reset_rebalance(group);
    if (is_observed) {
        publish(message, NULL, event);
    }
}

/*
 * A member releases its revoked partitions by advancing to the group's epoch, and their new owners receive them with
 * their next heartbeats (KIP-848). If every member has had that chance, the rest went to members outside the capture.
 */
static bool is_reconciled(struct kafka_group *group)
{
    return *reconciled_count(group) == group->active.length &&
           (group->tracker->assigned == group->tracker->peak_assigned ||
            least_recent(group)->answered.frame >= group->tracker->advanced_frame);
}

/* Ends a rebalance that only awaited further heartbeats, because an accepted join or leave starts the next one. */
static void complete_previous(const struct kafka_decoded *message, const struct kafka_member_event *request)
{
    struct kafka_group *group = message->sender->group;

    if (group->type != KAFKA_GROUP_CLASSIC && group->epoch != group->stable_epoch && group->active.length > 0 &&
        *reconciled_count(group) == group->active.length && group->tracker->advanced_frame != 0 &&
        group->changed.frame < request->at.frame && group->tracker->first_request != request) {
        complete_rebalance(message, group->epoch, true);
        if (request->is_leave) {
            track_cause(group, request);
        }
    }
}

/*
 * Copies the member's previous assignment to `now`, because a heartbeat response omits an unchanged one. A large
 * assignment is copied at most MAX_CARRIED times in a row, to keep the output linear.
 */
static void carry_assignment(struct kafka_member *member, struct kafka_membership *now)
{
    if (now->assignment != NULL) {
        member->tracker->carried = 0;
        return;
    }
    /* A static member keeps its partitions while it is away. */
    bool keeps_assignment = now->generation >= 0 || now->generation == KAFKA_EPOCH_STATIC_LEAVE;
    if (!now->is_complete || !keeps_assignment) {
        return;
    }
    if (kafka_list_count(member->assignment) > MAX_CARRIED) {
        bool is_exhausted = member->tracker->carried >= MAX_CARRIED;
        member->tracker->carried++;
        if (is_exhausted) {
            return;
        }
    }
    now->assignment = member->assignment;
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
    const struct kafka_member_change change = {
        now, time_since(has_duration ? group->rebalance.trigger : NULL, &message->info.at)};
    state->member_change = wmem_memdup(message->history->scope, &change, sizeof change);
    return is_new;
}

/* Removes the member whose instance ID an accepted join has taken over (KIP-345). Returns whether there was one. */
static bool replace_instance(const struct kafka_decoded *response, const struct kafka_member *member,
                             const char *instance)
{
    const struct kafka_member_ref ref = {member->group, &member->name, .frame = response->info.at.frame};
    const struct kafka_member_event *join = kafka_members_find_instance_owner(&ref, instance);
    struct kafka_member *replaced =
        join != NULL ? kafka_member_intern(response->history->model, member->group, kafka_name_of(join->member)) : NULL;

    if (replaced != NULL) {
        deactivate(replaced);
    }
    return replaced != NULL;
}

/*
 * Notes whether a member outside the capture may have held a new assignment. `epoch` is the group's previous one, and
 * `silent` was its least recently answered member, or NULL.
 */
static void track_unseen(const struct kafka_decoded *response, const struct kafka_member *member, int64_t epoch,
                         const struct kafka_member *silent)
{
    struct kafka_group *group = member->group;
    /* A join receives only partitions that have no owner, and each join or leave takes one epoch (KIP-848). */
    bool is_seen = kafka_exchange_state(response)->member_event != NULL && member->generation == epoch + 1;

    /* A crashed member keeps its partitions until it is evicted. That takes one epoch, and this join took the other. */
    is_seen |= silent != NULL && member->join != NULL && silent->answered.frame < member->join->at.frame &&
               member->generation > epoch && member->generation - 2 == silent->generation;
    if (member->is_classic) {
        bool is_whole = group->roster_generation == member->generation &&
                        kafka_list_count(group->roster) == *reconciled_count(group);
        /* An empty group takes one generation. A member that came and went in between would take another. */
        is_seen = is_whole && !group->has_unseen_members && member->generation <= group->stable_epoch + 2;
        group->has_unseen_members = !is_whole;
    }
    if (!is_seen && !member->tracker->is_resuming) {
        group->unseen_frame = response->info.at.frame;
    }
}

static void track_acceptance(const struct kafka_decoded *message, struct kafka_member *member,
                             struct kafka_membership now)
{
    struct kafka_group *group = member->group;
    const struct kafka_member_event *request = kafka_exchange_state(message)->member_event;
    const wmem_array_t *previous = member->assignment;
    const struct kafka_member *silent = least_recent(group);
    int64_t epoch = group->epoch;

    if (request != NULL && now.generation != KAFKA_EPOCH_STATIC_LEAVE) {
        complete_previous(message, request);
    }
    bool is_new = track_change(message, member, now);
    if (member->id == NULL || member->generation < 0 || (request != NULL && request->is_leave)) {
        return;
    }
    drop_expired(group, &message->info.at);
    /* Whatever preceded the first member of an empty group is over. */
    if (request != NULL && group->active.length == 0) {
        reset_rebalance(group);
    }
    if (request != NULL && request->instance != NULL) {
        member->tracker->is_resuming =
            replace_instance(message, member, request->instance) && member->generation == group->stable_epoch;
    }
    activate(member, &message->info.at);
    if (request != NULL) {
        /* A static member may rejoin without a rebalance (KIP-345). */
        if (member->generation != group->stable_epoch) {
            track_cause(group, request);
        }
        member->notified = (struct kafka_frame_time){0};
        publish(message, member, (struct kafka_event){KAFKA_EVENT_MEMBER_JOINED, .request = request});
    }
    if (is_new) {
        group->changed = message->info.at;
        group->tracker->advanced_frame = message->info.at.frame;
    }
    if (member->assignment != NULL && member->assignment != previous) {
        group->changed = message->info.at;
        track_unseen(message, member, epoch, silent);
        member->tracker->is_resuming = false;
        kafka_assignments_track(message, member);
        publish(message, member, (struct kafka_event){.kind = KAFKA_EVENT_ASSIGNMENT_CHANGED});
    }
    if (group->type == KAFKA_GROUP_CLASSIC) {
        /* All members receive their assignments at once. */
        if (message->info.api_key == KAFKA_API_SYNC_GROUP && member->generation != group->stable_epoch) {
            complete_rebalance(message, member->generation, true);
        }
    } else if (group->epoch != group->stable_epoch) {
        if (is_new && request == NULL) {
            track_notification(group, &message->info.at);
        }
        if (is_reconciled(group)) {
            complete_rebalance(message, group->epoch, group->tracker->advanced_frame != 0);
        }
    }
}

/* Updates a member if the error in a response announces a rebalance or shows that the member was evicted. */
static void track_rejection(const struct kafka_decoded *message, struct kafka_member *member, int16_t error)
{
    if (error == KAFKA_ERROR_REBALANCE_IN_PROGRESS) {
        if (member->notified.frame == 0) {
            member->notified = message->info.at;
        }
        track_notification(member->group, &message->info.at);
        if (message->info.api_key == KAFKA_API_HEARTBEAT && !member->is_gone) {
            activate(member, &message->info.at); /* The heartbeat still renews the session. */
        }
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

/* The response to a heartbeat may be captured after the member's request to leave, and must not bring it back. */
static bool has_left_since(const struct kafka_decoded *response, const struct kafka_member *member)
{
    return member->is_gone && member->tracker->request_frame > response->exchange->request_frame &&
           response->info.api_key != KAFKA_API_SYNC_GROUP && kafka_exchange_state(response)->member_event == NULL;
}

/*
 * Updates a member from a JoinGroup, SyncGroup or heartbeat request, or from an accepted response. A temporary member
 * stands in if the member is unknown, so that the group is still updated.
 */
static void track_member(const struct kafka_decoded *message)
{
    struct kafka_history *history = message->history;
    const struct kafka_identity *sender = message->sender;
    const struct kafka_exchange_state *state = kafka_exchange_state(message);
    const char *protocol_type = state->group != NULL ? state->group->group->type : NULL;
    struct kafka_membership now =
        kafka_membership_read(history->scope, message->pool, &message->info.body, protocol_type);
    struct kafka_member *member =
        now.member.length > 0 ? kafka_member_intern(history->model, sender->group, now.member) : sender->member;
    struct kafka_member_tracker anonymous_tracker = {0};
    struct kafka_member anonymous = {.group = sender->group, .tracker = &anonymous_tracker};

    if (member == NULL) {
        member = &anonymous;
    }
    ensure_trackers(history->scope, member);
    member->client = sender->client;
    member->is_classic = group_type(message->info.api_key) == KAFKA_GROUP_CLASSIC;
    if (state->member_event != NULL && !state->member_event->is_leave) {
        member->join = state->member_event;
    }
    kafka_assignments_track_lists(message, member, &now);
    now.topics = now.members = NULL; /* They do not outlive the packet. */
    if (message->info.is_request) {
        track_request(message, member, &now);
    } else if (now.is_accepted && !has_left_since(message, member)) {
        sender->group->type = group_type(message->info.api_key);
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
    ensure_group_tracker(message->history->scope, message->sender->group);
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
    int16_t error = (int16_t)(contents->has_error ? contents->error : 0);

    if (member == NULL) {
        return;
    }
    ensure_trackers(response->history->scope, member);
    if (response->info.api_key == KAFKA_API_HEARTBEAT) {
        member->is_pending = false; /* The response never changes the assignment. */
    }
    if (!contents->has_error && contents->item_count > 0) {
        error = contents->items[0].error; /* OffsetCommit repeats the member's error for each partition. */
    }
    if (error != 0) {
        track_rejection(response, member, error);
    } else if (response->info.api_key == KAFKA_API_HEARTBEAT && contents->has_error &&
               !has_left_since(response, member)) {
        member->group->type = KAFKA_GROUP_CLASSIC;
        activate(member, &response->info.at);
        /* The SyncGroup response preceded the capture or is missing from it. */
        if (!member->tracker->needs_sync && member->generation > member->group->stable_epoch) {
            complete_rebalance(response, member->generation, false);
        }
    }
}
