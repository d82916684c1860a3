/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "history/auto_create.h"

#include "history/connection.h"
#include "containers/hash.h"
#include "history/topics.h"

/*
 * Brokers create a topic immediately and clients retry after 100 ms. A topic that is missing for longer than this is
 * assumed to have been created by other means.
 */
#define MAX_CREATION_SECONDS 5

/* A topic that was reported missing or is being created explicitly. */
struct pending_topic {
    const struct kafka_connection *connection; /* first requester; NULL if no auto-creation is pending */
    uint32_t frame;
    nstime_t since;
};

struct kafka_auto_create {
    wmem_allocator_t *scope;
    struct kafka_topics *topics;
    wmem_map_t *missing;                   /* struct kafka_topic → struct pending_topic */
    const struct kafka_field *allow_field; /* AllowAutoTopicCreation in Metadata requests */
};

struct kafka_auto_create *kafka_auto_create_new(wmem_allocator_t *scope, struct kafka_topics *topics)
{
    struct kafka_auto_create *auto_create = wmem_new0(scope, struct kafka_auto_create);

    auto_create->scope = scope;
    auto_create->topics = topics;
    auto_create->missing = wmem_map_new(scope, kafka_direct_hash, g_direct_equal);
    auto_create->allow_field = kafka_field_at(kafka_apis[KAFKA_API_METADATA].request, "AllowAutoTopicCreation");
    return auto_create;
}

bool kafka_auto_create_is_allowed(const struct kafka_auto_create *auto_create, const struct kafka_body *metadata)
{
    const struct kafka_field *allow_field = auto_create->allow_field;
    struct kafka_leaf leaf;

    if (!kafka_versions_has(allow_field->versions, metadata->version)) {
        /* Versions without the field always allow creation (KIP-4). */
        return true;
    }
    return kafka_peek_field(&metadata->cursor, metadata->message, metadata->version, metadata->message->body,
                            allow_field, &leaf) &&
           leaf.integer != 0;
}

struct walk_context {
    struct kafka_auto_create *auto_create;
    const struct kafka_message_info *info;
    const struct kafka_connection *connection;
    const struct kafka_exchange *exchange;
    int64_t error; /* error code of the current topic */
    wmem_array_t *created;
};

static struct pending_topic *ensure_pending(struct kafka_auto_create *auto_create, const struct kafka_topic *topic)
{
    struct pending_topic *missing = wmem_map_lookup(auto_create->missing, topic);

    if (missing == NULL) {
        missing = wmem_new0(auto_create->scope, struct pending_topic);
        wmem_map_insert(auto_create->missing, topic, missing);
    }
    return missing;
}

static void on_request_leaf(void *context, const struct kafka_partition_ref *ref, const struct kafka_leaf *leaf)
{
    struct walk_context *ctx = context;
    bool is_topic = leaf->field->meaning == KAFKA_MEANING_TOPIC_NAME || leaf->field->meaning == KAFKA_MEANING_TOPIC_ID;
    const struct kafka_topic *topic = is_topic ? kafka_topic_intern_name(ctx->auto_create->topics, &ref->topic) : NULL;

    if (topic == NULL) {
        return;
    }
    if (ctx->info->api_key == KAFKA_API_CREATE_TOPICS) {
        ensure_pending(ctx->auto_create, topic)->connection = NULL;
    } else {
        wmem_map_remove(ctx->auto_create->missing, topic);
    }
}

void kafka_auto_create_track_request(struct kafka_auto_create *auto_create, const struct kafka_message_info *info)
{
    struct walk_context ctx = {.auto_create = auto_create, .info = info};

    (void)kafka_walk_partitions(&info->body, on_request_leaf, &ctx);
}

static void track_missing(const struct walk_context *ctx, const struct kafka_topic_ref *name)
{
    struct kafka_auto_create *auto_create = ctx->auto_create;
    const struct kafka_topic *topic = kafka_topic_intern(auto_create->topics, name);

    if (ctx->exchange->allows_auto_create && !wmem_map_contains(auto_create->missing, topic)) {
        struct pending_topic *missing = ensure_pending(auto_create, topic);
        missing->connection = ctx->connection;
        missing->frame = ctx->exchange->request_frame;
        missing->since = ctx->exchange->request_time;
    }
}

/* A client may send the first request on its bootstrap connection and retry on another one. */
static bool is_same_client(const struct kafka_connection *one, const struct kafka_connection *other)
{
    return one == other || (one->client_state != NULL && one->client_state == other->client_state);
}

static void track_present(struct walk_context *ctx, const struct kafka_topic_ref *name)
{
    struct kafka_auto_create *auto_create = ctx->auto_create;
    const struct kafka_topic *topic = kafka_topic_find(auto_create->topics, name);
    struct pending_topic *missing = topic != NULL ? wmem_map_lookup(auto_create->missing, topic) : NULL;
    nstime_t elapsed;

    if (missing == NULL || missing->connection == NULL || !is_same_client(missing->connection, ctx->connection)) {
        return;
    }
    missing->connection = NULL;
    nstime_delta(&elapsed, &ctx->info->at.time, &missing->since);
    if (elapsed.secs < MAX_CREATION_SECONDS) {
        const struct kafka_created_topic created = {topic, missing->frame};
        if (ctx->created == NULL) {
            ctx->created = wmem_array_new(auto_create->scope, sizeof created);
        }
        wmem_array_append_one(ctx->created, created);
    }
}

/* A topic's error code precedes its name; the error codes of its partitions follow the name. */
static void on_response_leaf(void *context, const struct kafka_leaf *leaf)
{
    struct walk_context *ctx = context;
    const struct kafka_cursor *cursor = &ctx->info->body.cursor;

    if (leaf->field->meaning == KAFKA_MEANING_ERROR_CODE) {
        ctx->error = leaf->integer;
    }
    if (leaf->field->meaning != KAFKA_MEANING_TOPIC_NAME || leaf->value.length == 0 ||
        leaf->value.offset + leaf->value.length > cursor->captured) {
        return;
    }
    const struct kafka_topic_ref name = {cursor->data + leaf->value.offset, leaf->value.length, false};
    if (ctx->error == KAFKA_ERROR_UNKNOWN_TOPIC_OR_PARTITION || ctx->error == KAFKA_ERROR_LEADER_NOT_AVAILABLE) {
        track_missing(ctx, &name);
    } else if (ctx->error == 0) {
        track_present(ctx, &name);
    }
}

wmem_array_t *kafka_auto_create_track_response(struct kafka_auto_create *auto_create,
                                               const struct kafka_message_info *info,
                                               const struct kafka_connection *connection,
                                               const struct kafka_exchange *exchange)
{
    struct kafka_visitor visitor = kafka_noop_visitor;
    struct kafka_cursor cursor = info->body.cursor;
    struct walk_context ctx = {auto_create, info, connection, exchange, 0, NULL};

    visitor.leaf = on_response_leaf;
    (void)kafka_walk(&cursor, info->body.message, info->body.version, &visitor, &ctx);
    return ctx.created;
}
