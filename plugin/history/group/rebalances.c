/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "history/group/rebalances.h"

#include <string.h>

#include "history/clients.h"
#include "containers/hash.h"
#include "history/group/groups.h"
#include "history/group/members.h"
#include "containers/list.h"

/* An assignment with more elements than this is carried over to at most this many epochs, to keep the output linear. */
#define MAX_CARRIED 64

struct group {
    struct kafka_name id;
    wmem_map_t *members; /* struct kafka_name → struct member */
    int64_t epoch;       /* highest known */
    /* The latest rebalance: */
    int64_t target; /* the generation or epoch that it leads to */
    nstime_t start;
    uint32_t frame; /* of its first response; 0 if there is no rebalance */
};

struct member {
    struct kafka_name id;
    const struct kafka_client_state *client; /* NULL if unknown */
    uint32_t request_frame;                  /* of its last request */
    bool is_pending;                         /* its last request has no complete response */
    bool has_generation;
    int32_t generation;
    wmem_array_t *assignment; /* NULL if unknown */
    unsigned carried;         /* epochs since the assignment was sent */
};

static unsigned hash_name(const void *key)
{
    const struct kafka_name *name = key;

    return kafka_hash(name->bytes, name->length);
}

static gboolean names_equal(const void *a, const void *b)
{
    return kafka_names_equal(a, b);
}

/* Finds or creates a zeroed struct of `size` bytes whose first member is the nonempty name. */
static void *ensure_named(wmem_allocator_t *scope, wmem_map_t **map, struct kafka_name name, size_t size)
{
    if (*map == NULL) {
        *map = wmem_map_new(scope, hash_name, names_equal);
    }
    struct kafka_name *entry = wmem_map_lookup(*map, &name);
    if (entry == NULL) {
        entry = wmem_alloc0(scope, size);
        *entry = (struct kafka_name){wmem_memdup(scope, name.bytes, name.length), name.length};
        wmem_map_insert(*map, entry, entry);
    }
    return entry;
}

/* A LeaveGroup request is a removal if it names several members, only an instance ID, or another client's member. */
static void mark_removals(const struct kafka_tracking *tracking, const struct group *group,
                          struct kafka_member_event *event)
{
    const struct kafka_client_state *sender = kafka_client_state_get(tracking);
    bool has_several = event != NULL && event->index > 0;

    for (; event != NULL; event = event->index > 0 ? event->previous : NULL) {
        if (has_several || event->member == NULL) {
            event->is_removal = has_several || event->instance != NULL;
        } else if (group->members != NULL) {
            const struct kafka_name id = {(const uint8_t *)event->member, strlen(event->member)};
            const struct member *member = wmem_map_lookup(group->members, &id);
            event->is_removal = member != NULL && member->client != NULL && member->client != sender;
        }
    }
}

static void track_request(const struct kafka_tracking *tracking, struct member *member,
                          const struct kafka_membership *request)
{
    /* A response that was not captured may have changed the assignment. */
    if (member->is_pending || tracking->connection->lost_frame > member->request_frame ||
        (request->generation >= 0 && member->generation != request->generation)) {
        member->assignment = NULL;
    }
    member->request_frame = tracking->info.at.frame;
    member->is_pending = true;
    member->has_generation = request->has_generation;
    member->generation = request->generation;
}

/* Tracks an accepted join or leave. All requests that were waiting for the same generation belong to one rebalance. */
static void track_start(struct group *group, const struct kafka_member_event *event, int32_t generation)
{
    /* Leaving increments the group epoch, which the response does not reveal (KIP-848). */
    int64_t target = event->is_leave ? group->epoch + 1 : generation;

    if (target != group->target || event->at.frame > group->frame) {
        group->epoch = group->target = target;
        group->start = event->at.time;
        group->frame = event->response_frame;
    } else if (kafka_time_between(&event->at.time, &group->start) > 0) {
        group->start = event->at.time;
    }
}

/* A heartbeat response omits an unchanged assignment. */
static void carry_assignment(struct member *member, struct kafka_membership *now)
{
    if (now->assignment != NULL) {
        member->carried = 0;
    } else if (now->is_complete && (now->generation >= 0 || now->generation == KAFKA_EPOCH_STATIC_LEAVE) &&
               (kafka_list_count(member->assignment) <= MAX_CARRIED || member->carried++ < MAX_CARRIED)) {
        now->assignment = member->assignment;
    }
}

static void track_response(const struct kafka_tracking *tracking, struct group *group, struct member *member,
                           struct kafka_membership now)
{
    int16_t api_key = tracking->info.api_key;
    bool is_classic = api_key == KAFKA_API_JOIN_GROUP || api_key == KAFKA_API_SYNC_GROUP;

    if (api_key == KAFKA_API_SYNC_GROUP) {
        now.has_generation = member->has_generation;
        now.generation = member->generation;
    }
    bool is_new = is_classic || now.generation < 0 || (now.has_generation && now.generation != member->generation);
    group->epoch = MAX(group->epoch, now.generation);
    member->is_pending = !now.is_complete;
    if (!is_new && (now.assignment == NULL || kafka_assignments_equal(now.assignment, member->assignment))) {
        return;
    }
    struct kafka_exchange_state *state = kafka_exchange_state_ensure(tracking->history, tracking->exchange);
    if (state->member_event != NULL && now.has_generation && now.generation != KAFKA_EPOCH_STATIC_LEAVE) {
        track_start(group, state->member_event, now.generation);
    }
    /* If the previous assignment is unknown, the response may only repeat it. */
    bool has_duration = api_key != KAFKA_API_JOIN_GROUP && group->frame != 0 && now.generation == group->target &&
                        (is_new || member->assignment != NULL);
    if (!is_classic) {
        carry_assignment(member, &now);
    }
    member->generation = now.generation;
    member->assignment = now.assignment;
    now.member = member->id;
    const struct kafka_member_change change = {
        now, has_duration ? kafka_time_between(&group->start, &tracking->info.at.time) : -1};
    state->member_change = wmem_memdup(tracking->history->scope, &change, sizeof change);
}

void kafka_rebalances_track(const struct kafka_tracking *tracking)
{
    wmem_allocator_t *scope = tracking->history->scope;
    const struct kafka_identity *identity = tracking->exchange->identity;
    const struct kafka_exchange_state *state = tracking->exchange->state;

    if (identity == NULL || identity->names[KAFKA_IDENTITY_GROUP_ID].length == 0) {
        return;
    }
    struct group *group =
        ensure_named(scope, &tracking->history->rebalances, identity->names[KAFKA_IDENTITY_GROUP_ID], sizeof *group);
    if (tracking->info.api_key == KAFKA_API_LEAVE_GROUP) {
        mark_removals(tracking, group, tracking->info.is_request && state != NULL ? state->member_event : NULL);
        return;
    }
    const char *type = state != NULL && state->group != NULL ? state->group->group->type : NULL;
    const struct kafka_membership now = kafka_membership_read(scope, &tracking->info.body, type);
    const struct kafka_name id = now.member.length > 0 ? now.member : identity->names[KAFKA_IDENTITY_MEMBER_ID];
    struct member anonymous = {0};
    struct member *member = id.length > 0 ? ensure_named(scope, &group->members, id, sizeof *member) : &anonymous;
    member->client = kafka_client_state_get(tracking);
    if (tracking->info.is_request) {
        track_request(tracking, member, &now);
    } else if (now.is_accepted) {
        track_response(tracking, group, member, now);
    }
}
