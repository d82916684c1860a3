/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "history/group/members.h"

#include <string.h>

#include "containers/hash.h"
#include "wire/partitions.h"
#include "wire/walk.h"

/* Bounds the search through a group's events, since a group may rebalance indefinitely. */
#define MAX_SEARCHED 500

struct kafka_members {
    wmem_allocator_t *scope;
    wmem_map_t *groups; /* group ID → struct group */
    const struct kafka_field *session_timeout;
};

struct group {
    wmem_tree_t *by_frame; /* frame number → the last event in that frame */
    struct kafka_member_event *last;
};

struct kafka_members *kafka_members_new(wmem_allocator_t *scope)
{
    struct kafka_members *members = wmem_new0(scope, struct kafka_members);

    members->scope = scope;
    members->groups = wmem_map_new(scope, kafka_str_hash, g_str_equal);
    members->session_timeout = kafka_field_at(kafka_apis[KAFKA_API_JOIN_GROUP].request, "SessionTimeoutMs");
    return members;
}

/* State for walking a request or response. Strings are copied only when an event is stored. */
struct walk_context {
    struct kafka_members *members;
    const struct kafka_message_info *info;
    const struct kafka_identity *identity;
    const struct kafka_connection *connection;
    bool is_leave;
    struct kafka_span group_id;
    struct group *group; /* cached lookup of group_id */
    struct kafka_span member;
    struct kafka_span instance;
    struct kafka_span reason;
    wmem_strbuf_t *protocols;
    int64_t epoch; /* member epoch in a group heartbeat (KIP-848) */
    int64_t session_timeout;
    int64_t rebalance_timeout;
    uint32_t count;                     /* number of members in the request */
    struct kafka_member_event **events; /* for a response: the request's events, in wire order */
    uint32_t next_event;                /* index in `events` of the response's next member */
    bool has_error;                     /* the top-level error code has been read */
};

static const char *copy_string(const struct walk_context *ctx, const struct kafka_span *span)
{
    const struct kafka_cursor *cursor = &ctx->info->body.cursor;

    if (span->length == 0 || span->offset + span->length > cursor->captured) {
        return NULL;
    }
    return wmem_strndup(ctx->members->scope, (const char *)cursor->data + span->offset, span->length);
}

/* Finds or creates the message's group. Returns NULL if the message has no group ID. */
static struct group *ensure_group(const struct walk_context *ctx)
{
    const struct kafka_members *members = ctx->members;
    const char *id = copy_string(ctx, &ctx->group_id);
    struct group *group = id != NULL ? wmem_map_lookup(members->groups, id) : NULL;

    if (id != NULL && group == NULL) {
        group = wmem_new0(members->scope, struct group);
        group->by_frame = wmem_tree_new(members->scope);
        wmem_map_insert(members->groups, id, group);
    }
    return group;
}

/* Stores a join or leave event for the current member. Returns NULL if the message has no group ID. */
static struct kafka_member_event *add_event(struct walk_context *ctx)
{
    const struct kafka_members *members = ctx->members;

    if (ctx->group == NULL) {
        ctx->group = ensure_group(ctx);
    }
    if (ctx->group == NULL) {
        return NULL;
    }
    struct kafka_member_event *event = wmem_new(members->scope, struct kafka_member_event);
    *event = (struct kafka_member_event){
        .is_leave = ctx->is_leave,
        .member = copy_string(ctx, &ctx->member),
        .instance = copy_string(ctx, &ctx->instance),
        .reason = copy_string(ctx, &ctx->reason),
        .protocols = ctx->protocols != NULL ? wmem_strbuf_get_str(ctx->protocols) : NULL,
        .identity = ctx->identity,
        .session_timeout = ctx->session_timeout,
        .rebalance_timeout = ctx->rebalance_timeout,
        .connection = ctx->connection,
        .at = ctx->info->at,
        .index = ctx->count++,
        .previous = ctx->group->last,
    };
    ctx->group->last = event;
    wmem_tree_insert32(ctx->group->by_frame, event->at.frame, event);
    return event;
}

static void add_protocol(struct walk_context *ctx, const struct kafka_span *span)
{
    const struct kafka_cursor *cursor = &ctx->info->body.cursor;

    if (span->offset + span->length > cursor->captured) {
        return;
    }
    if (ctx->protocols == NULL) {
        ctx->protocols = wmem_strbuf_new(ctx->members->scope, "");
    } else {
        wmem_strbuf_append(ctx->protocols, ", ");
    }
    wmem_strbuf_append_len(ctx->protocols, (const char *)cursor->data + span->offset, span->length);
}

static void on_request_leaf(void *context, const struct kafka_leaf *leaf)
{
    struct walk_context *ctx = context;

    switch (leaf->field->meaning) {
    case KAFKA_MEANING_GROUP_ID:
        ctx->group_id = leaf->value;
        break;
    case KAFKA_MEANING_MEMBER_ID:
        if (ctx->member.length > 0 || ctx->instance.length > 0) {
            (void)add_event(ctx);
            ctx->instance = ctx->reason = (struct kafka_span){0};
        }
        ctx->member = leaf->value;
        break;
    case KAFKA_MEANING_GROUP_INSTANCE_ID:
        ctx->instance = leaf->value;
        break;
    case KAFKA_MEANING_REASON:
        ctx->reason = leaf->value;
        break;
    case KAFKA_MEANING_PROTOCOL_NAME:
        add_protocol(ctx, &leaf->value);
        break;
    case KAFKA_MEANING_MEMBER_EPOCH:
        ctx->epoch = leaf->integer;
        break;
    case KAFKA_MEANING_DURATION_MS:
        if (leaf->field == ctx->members->session_timeout) {
            ctx->session_timeout = leaf->integer;
        } else if (strcmp(leaf->field->name, "RebalanceTimeoutMs") == 0) {
            ctx->rebalance_timeout = MAX(leaf->integer, 0);
        }
        break;
    default:
        break;
    }
}

static bool span_equals(const struct walk_context *ctx, const struct kafka_span *span, const char *text)
{
    const struct kafka_cursor *cursor = &ctx->info->body.cursor;

    return text != NULL && span->length == strlen(text) && span->offset + span->length <= cursor->captured &&
           memcmp(cursor->data + span->offset, text, span->length) == 0;
}

/* Applies a top-level error to all members. */
static void reject_all(const struct walk_context *ctx)
{
    for (uint32_t i = 0; i < ctx->count; i++) {
        ctx->events[i]->is_rejected = true;
    }
}

/* Applies a per-member error to the next event if the member ID or instance ID matches. */
static void reject_next(const struct walk_context *ctx)
{
    if (ctx->next_event < ctx->count) {
        struct kafka_member_event *event = ctx->events[ctx->next_event];
        event->is_rejected = event->is_rejected || span_equals(ctx, &ctx->member, event->member) ||
                             span_equals(ctx, &ctx->instance, event->instance);
    }
}

static void track_error(struct walk_context *ctx, int64_t error)
{
    if (!ctx->has_error) {
        ctx->has_error = true;
        if (error != 0) {
            reject_all(ctx);
        }
        return;
    }
    if (error != 0) {
        reject_next(ctx);
    }
    ctx->next_event++;
}

/* Top-level fields precede per-member fields. */
static void on_response_leaf(void *context, const struct kafka_leaf *leaf)
{
    struct walk_context *ctx = context;

    switch (leaf->field->meaning) {
    case KAFKA_MEANING_ERROR_CODE:
        track_error(ctx, leaf->integer);
        break;
    case KAFKA_MEANING_MEMBER_ID:
        if (ctx->events[0]->is_leave || ctx->member.length == 0) {
            ctx->member = leaf->value;
        }
        break;
    case KAFKA_MEANING_GROUP_INSTANCE_ID:
        ctx->instance = leaf->value;
        break;
    default:
        break;
    }
}

static void walk_body(struct walk_context *ctx, void (*leaf)(void *context, const struct kafka_leaf *leaf))
{
    const struct kafka_body *body = &ctx->info->body;
    struct kafka_visitor visitor = kafka_noop_visitor;
    struct kafka_cursor cursor = body->cursor;

    visitor.leaf = leaf;
    (void)kafka_walk(&cursor, body->message, body->version, &visitor, ctx);
}

struct kafka_member_event *kafka_members_track(struct kafka_members *members, const struct kafka_message_info *info,
                                               const struct kafka_identity *identity,
                                               const struct kafka_connection *connection)
{
    bool is_heartbeat = info->api_key != KAFKA_API_JOIN_GROUP && info->api_key != KAFKA_API_LEAVE_GROUP;
    struct walk_context ctx = {members, info, identity, connection, .is_leave = info->api_key == KAFKA_API_LEAVE_GROUP};

    /* Heartbeat-based protocols join with epoch 0 and leave with a negative epoch. */
    ctx.epoch = is_heartbeat ? 1 : 0;
    walk_body(&ctx, on_request_leaf);
    ctx.is_leave = ctx.is_leave || ctx.epoch < 0;
    return ctx.epoch <= 0 ? add_event(&ctx) : NULL;
}

void kafka_members_track_response(struct kafka_members *members, const struct kafka_message_info *info,
                                  struct kafka_member_event *last)
{
    struct walk_context ctx = {.members = members, .info = info, .count = last->index + 1};

    ctx.events = wmem_alloc_array(NULL, struct kafka_member_event *, ctx.count);
    for (uint32_t remaining = ctx.count; remaining > 0; remaining--, last = last->previous) {
        last->response_frame = info->at.frame;
        ctx.events[remaining - 1] = last;
    }
    last = ctx.events[ctx.count - 1];
    walk_body(&ctx, on_response_leaf);
    wmem_free(NULL, ctx.events);
    if (!last->is_leave && last->member == NULL) {
        last->member = copy_string(&ctx, &ctx.member);
    }
}

static bool name_equals(const char *text, const struct kafka_name *name)
{
    return text != NULL && name->length > 0 && memchr(text, '\0', name->length + 1) == text + name->length &&
           memcmp(text, name->bytes, name->length) == 0;
}

typedef bool match_cb(const struct kafka_member_event *event, const struct kafka_member_ref *ref, const char *instance);

/* Returns the latest matching event before ref->frame, or NULL. */
static const struct kafka_member_event *search(const struct kafka_members *members, const struct kafka_member_ref *ref,
                                               match_cb *matches, const char *instance)
{
    char *id = wmem_strndup(NULL, (const char *)ref->group->bytes, ref->group->length);
    const struct group *group = wmem_map_lookup(members->groups, id);
    const struct kafka_member_event *event =
        group != NULL ? wmem_tree_lookup32_le(group->by_frame, ref->frame - 1) : NULL;

    wmem_free(NULL, id);
    for (unsigned i = 0; event != NULL && i < MAX_SEARCHED; i++, event = event->previous) {
        if (matches(event, ref, instance)) {
            return event;
        }
    }
    return NULL;
}

static bool has_joined(const struct kafka_member_event *event, const struct kafka_member_ref *ref)
{
    return !event->is_leave && event->response_frame != 0 && event->response_frame < ref->frame && !event->is_rejected;
}

/* Returns whether the coordinator had rejected the request by ref->frame. */
static bool was_rejected(const struct kafka_member_event *event, const struct kafka_member_ref *ref)
{
    return event->is_rejected && event->response_frame <= ref->frame;
}

static bool is_leaving(const struct kafka_member_event *event, const struct kafka_member_ref *ref, const char *instance)
{
    (void)instance;
    return event->is_leave && !was_rejected(event, ref) &&
           (ref->member->length > 0 ? name_equals(event->member, ref->member) : event->connection == ref->connection);
}

static bool is_own_join(const struct kafka_member_event *event, const struct kafka_member_ref *ref,
                        const char *instance)
{
    (void)instance;
    return has_joined(event, ref) && event->instance != NULL && name_equals(event->member, ref->member);
}

static bool has_instance(const struct kafka_member_event *event, const struct kafka_member_ref *ref,
                         const char *instance)
{
    return has_joined(event, ref) && event->instance != NULL && strcmp(event->instance, instance) == 0 &&
           !name_equals(event->member, ref->member);
}

static bool is_rebalance_cause(const struct kafka_member_event *event, const struct kafka_member_ref *ref,
                               const char *instance)
{
    (void)instance;
    return !was_rejected(event, ref) && !name_equals(event->member, ref->member);
}

static bool is_other_member(const struct kafka_member_event *event, const struct kafka_member_ref *ref,
                            const char *instance)
{
    (void)instance;
    return has_joined(event, ref) && event->protocols != NULL && !name_equals(event->member, ref->member);
}

const struct kafka_member_event *kafka_members_find_leave(const struct kafka_members *members,
                                                          const struct kafka_member_ref *ref)
{
    return search(members, ref, is_leaving, NULL);
}

const struct kafka_member_event *kafka_members_find_fencing_join(const struct kafka_members *members,
                                                                 const struct kafka_member_ref *ref)
{
    const struct kafka_member_event *own_join = search(members, ref, is_own_join, NULL);

    return own_join != NULL ? search(members, ref, has_instance, own_join->instance) : NULL;
}

const struct kafka_member_event *kafka_members_find_instance_owner(const struct kafka_members *members,
                                                                   const struct kafka_member_ref *ref,
                                                                   const char *instance)
{
    return search(members, ref, has_instance, instance);
}

const struct kafka_member_event *kafka_members_find_rebalance_cause(const struct kafka_members *members,
                                                                    const struct kafka_member_ref *ref)
{
    return search(members, ref, is_rebalance_cause, NULL);
}

const struct kafka_member_event *kafka_members_find_other_join(const struct kafka_members *members,
                                                               const struct kafka_member_ref *ref)
{
    return search(members, ref, is_other_member, NULL);
}

static bool is_last_join(const struct kafka_member_event *event, const struct kafka_member_ref *ref,
                         const char *instance)
{
    (void)instance;
    return !event->is_leave && name_equals(event->member, ref->member);
}

int64_t kafka_members_session_timeout(const struct kafka_members *members, const struct kafka_member_ref *ref)
{
    const struct kafka_member_event *joined = search(members, ref, is_last_join, NULL);

    return joined != NULL ? joined->session_timeout : 0;
}
