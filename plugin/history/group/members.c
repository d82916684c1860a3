/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "history/group/members.h"

#include <string.h>

#include "wire/walk.h"

/* Bounds the search through a group's events, since a group may rebalance indefinitely. */
#define MAX_SEARCHED 500

/* Default of the broker's group.min.session.timeout.ms. */
#define MIN_TIMEOUT_MS 6000

/* State for walking a request or response. Strings are copied only when an event is stored. */
struct walk_context {
    wmem_allocator_t *scope;
    const struct kafka_decoded *message;
    bool is_leave;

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
    const struct kafka_cursor *cursor = &ctx->message->info.body.cursor;

    if (span->length == 0 || span->offset + span->length > cursor->captured) {
        return NULL;
    }
    return wmem_strndup(ctx->scope, (const char *)cursor->data + span->offset, span->length);
}

/* Stores a join or leave event for the current member. Returns NULL if the message has no group ID. */
static struct kafka_member_event *add_event(struct walk_context *ctx)
{
    struct kafka_group *group = ctx->message->sender->group;

    if (group == NULL) {
        return NULL;
    }
    if (group->events == NULL) {
        group->events = wmem_tree_new(ctx->scope);
    }
    struct kafka_member_event *event = wmem_new(ctx->scope, struct kafka_member_event);
    *event = (struct kafka_member_event){
        .is_leave = ctx->is_leave,
        .member = copy_string(ctx, &ctx->member),
        .instance = copy_string(ctx, &ctx->instance),
        .reason = copy_string(ctx, &ctx->reason),
        .protocols = ctx->protocols != NULL ? wmem_strbuf_get_str(ctx->protocols) : NULL,
        .identity = ctx->message->exchange->identity,
        .session_timeout = ctx->session_timeout,
        .rebalance_timeout = ctx->rebalance_timeout,
        .connection = ctx->message->connection,
        .at = ctx->message->info.at,
        .index = ctx->count++,
        .previous = group->last_event,
    };
    group->last_event = event;
    wmem_tree_insert32(group->events, event->at.frame, event);
    return event;
}

static void add_protocol(struct walk_context *ctx, const struct kafka_span *span)
{
    const struct kafka_cursor *cursor = &ctx->message->info.body.cursor;

    if (span->offset + span->length > cursor->captured) {
        return;
    }
    if (ctx->protocols == NULL) {
        ctx->protocols = wmem_strbuf_new(ctx->scope, "");
    } else {
        wmem_strbuf_append(ctx->protocols, ", ");
    }
    wmem_strbuf_append_len(ctx->protocols, (const char *)cursor->data + span->offset, span->length);
}

static void on_request_leaf(void *context, const struct kafka_leaf *leaf)
{
    struct walk_context *ctx = context;

    switch (leaf->field->meaning) {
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
        if (leaf->field->path == KAFKA_PATH_JoinGroupRequest_SessionTimeoutMs) {
            ctx->session_timeout = leaf->integer;
        } else {
            ctx->rebalance_timeout = MAX(leaf->integer, 0); /* the only other duration in these requests */
        }
        break;
    default:
        break;
    }
}

static bool span_equals(const struct walk_context *ctx, const struct kafka_span *span, const char *text)
{
    const struct kafka_cursor *cursor = &ctx->message->info.body.cursor;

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

/* Marks the request's next join or leave as rejected, if the per-member error names its member ID or instance ID. */
static void reject_next(const struct walk_context *ctx)
{
    if (ctx->next_event < ctx->count) {
        struct kafka_member_event *event = ctx->events[ctx->next_event];
        if (span_equals(ctx, &ctx->member, event->member) || span_equals(ctx, &ctx->instance, event->instance)) {
            event->is_rejected = true;
        }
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
    const struct kafka_body *body = &ctx->message->info.body;
    struct kafka_visitor visitor = kafka_noop_visitor;
    struct kafka_cursor cursor = body->cursor;

    visitor.leaf = leaf;
    (void)kafka_walk(&cursor, body->message, body->version, &visitor, ctx);
}

struct kafka_member_event *kafka_members_track(const struct kafka_decoded *request)
{
    const struct kafka_message_info *info = &request->info;
    bool is_heartbeat = info->api_key != KAFKA_API_JOIN_GROUP && info->api_key != KAFKA_API_LEAVE_GROUP;
    struct walk_context ctx = {request->history->scope, request, .is_leave = info->api_key == KAFKA_API_LEAVE_GROUP};

    /* Heartbeat-based protocols join with epoch 0 and leave with a negative epoch. */
    ctx.epoch = is_heartbeat ? 1 : 0;
    walk_body(&ctx, on_request_leaf);
    if (ctx.epoch < 0) {
        ctx.is_leave = true;
    }
    return ctx.epoch <= 0 ? add_event(&ctx) : NULL;
}

void kafka_members_track_response(const struct kafka_decoded *response, struct kafka_member_event *last)
{
    struct walk_context ctx = {response->history->scope, response, .count = last->index + 1};

    ctx.events = wmem_alloc_array(NULL, struct kafka_member_event *, ctx.count);
    for (uint32_t remaining = ctx.count; remaining > 0; remaining--, last = last->previous) {
        last->response_frame = response->info.at.frame;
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
static const struct kafka_member_event *search(const struct kafka_member_ref *ref, match_cb *matches,
                                               const char *instance)
{
    wmem_tree_t *events = ref->group->events;
    const struct kafka_member_event *event = events != NULL ? wmem_tree_lookup32_le(events, ref->frame - 1) : NULL;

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

const struct kafka_member_event *kafka_members_find_leave(const struct kafka_member_ref *ref)
{
    return search(ref, is_leaving, NULL);
}

const struct kafka_member_event *kafka_members_find_fencing_join(const struct kafka_member_ref *ref)
{
    const struct kafka_member_event *own_join = search(ref, is_own_join, NULL);

    return own_join != NULL ? search(ref, has_instance, own_join->instance) : NULL;
}

const struct kafka_member_event *kafka_members_find_instance_owner(const struct kafka_member_ref *ref,
                                                                   const char *instance)
{
    return search(ref, has_instance, instance);
}

const struct kafka_member_event *kafka_members_find_rebalance_cause(const struct kafka_member_ref *ref)
{
    return search(ref, is_rebalance_cause, NULL);
}

const struct kafka_member_event *kafka_members_find_other_join(const struct kafka_member_ref *ref)
{
    return search(ref, is_other_member, NULL);
}

/* Unlike member->join, this excludes the current frame, and a join so old that the search would miss a later leave. */
static bool is_last_join(const struct kafka_member_event *event, const struct kafka_member_ref *ref,
                         const char *instance)
{
    (void)instance;
    return !event->is_leave && name_equals(event->member, ref->member);
}

struct kafka_member_activity {
    struct kafka_frame_time last;                /* its latest message; frame 0 before the first */
    const struct kafka_session_timeout *timeout; /* since the last accepted request, or NULL */
};

static const struct kafka_session_timeout *detect_timeout(const struct kafka_decoded *request,
                                                          const struct kafka_member *member)
{
    const struct kafka_member_ref ref = {member->group, &member->name, .frame = request->info.at.frame};
    int64_t idle_ms = kafka_time_between(&member->activity->last.time, &request->info.at.time) / KAFKA_MILLISECOND;
    const struct kafka_member_event *join =
        member->activity->last.frame != 0 && idle_ms > MIN_TIMEOUT_MS ? search(&ref, is_last_join, NULL) : NULL;

    /* A member that has left or was removed has no session that could expire. */
    if (join == NULL || join->session_timeout <= 0 || idle_ms <= join->session_timeout ||
        kafka_members_find_leave(&ref) != NULL) {
        return NULL;
    }
    const struct kafka_session_timeout timeout = {member->activity->last.frame, idle_ms, join->session_timeout};
    return wmem_memdup(request->history->scope, &timeout, sizeof timeout);
}

const struct kafka_session_timeout *kafka_members_track_activity(const struct kafka_decoded *message)
{
    struct kafka_member *member = message->sender->member;
    const struct kafka_contents *contents = kafka_contents(message);

    if (member == NULL) {
        return NULL;
    }
    if (member->activity == NULL) {
        member->activity = wmem_new0(message->history->scope, struct kafka_member_activity);
    }
    const struct kafka_session_timeout *timeout = message->info.is_request ? detect_timeout(message, member) : NULL;
    if (timeout != NULL || (contents->has_error && contents->error == 0)) {
        member->activity->timeout = timeout;
    }
    member->activity->last = message->info.at;
    return message->info.is_request ? member->activity->timeout : NULL;
}
