/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "history/brokers.h"

#include <string.h>

#include "history/authentications.h"
#include "containers/hash.h"
#include "history/topics.h"
#include "wire/header.h"
#include "wire/walk.h"

/* Leader information expires, because leadership can move without any trace in the capture. */
#define LEADER_TTL_SECONDS 1.0

/* Maps an endpoint to the broker listening on it. */
struct broker {
    struct kafka_endpoint at;
    int32_t id;       /* -1 if messages conflict */
    const char *host; /* advertised host; NULL if the broker was identified as a partition leader */
};

/* The leader of a partition. Tracked only if the advertised addresses cannot identify the brokers. */
struct leader {
    struct kafka_topic_partition at;
    int32_t id;                          /* -1 if messages conflict (leader change or multiple clusters) */
    const struct kafka_identity *client; /* last client that received this information */
    nstime_t time;
};

struct kafka_brokers {
    wmem_allocator_t *scope;
    struct kafka_topics *topics;
    wmem_map_t *all;       /* struct kafka_endpoint → struct broker */
    wmem_map_t *active;    /* set of struct kafka_endpoint that have answered a request */
    uint32_t generation;   /* incremented for each new address */
    wmem_map_t *leaders;   /* struct kafka_topic_partition → struct leader */
    nstime_t leaders_time; /* time of the last update to `leaders` */
    const struct kafka_field *leader;
    const struct kafka_field *produce_error;
};

struct kafka_brokers *kafka_brokers_new(wmem_allocator_t *scope, struct kafka_topics *topics)
{
    struct kafka_brokers *brokers = wmem_new0(scope, struct kafka_brokers);

    brokers->scope = scope;
    brokers->topics = topics;
    brokers->all = wmem_map_new(scope, kafka_endpoint_hash, kafka_endpoints_equal);
    brokers->active = wmem_map_new(scope, kafka_endpoint_hash, kafka_endpoints_equal);
    brokers->leaders = wmem_map_new(scope, kafka_topic_partition_hash, kafka_topic_partitions_equal);
    brokers->leader = kafka_field_at(kafka_apis[KAFKA_API_METADATA].response, "Topics.Partitions.LeaderId");
    brokers->produce_error =
        kafka_field_at(kafka_apis[KAFKA_API_PRODUCE].response, "Responses.PartitionResponses.ErrorCode");
    return brokers;
}

static struct broker *find_address(const struct kafka_brokers *brokers, const struct kafka_endpoint *at)
{
    return at->length > 0 ? wmem_map_lookup(brokers->all, at) : NULL;
}

bool kafka_brokers_is_known(const struct kafka_brokers *brokers, const struct kafka_endpoint *at)
{
    return find_address(brokers, at) != NULL || wmem_map_contains(brokers->active, at);
}

/* An identified peer is in `all` already. */
static void mark_active(struct kafka_brokers *brokers, const struct kafka_broker_peer *peer)
{
    if (peer->frame == 0 && peer->endpoint.length > 0 && !kafka_brokers_is_known(brokers, &peer->endpoint)) {
        wmem_map_insert(brokers->active, wmem_memdup(brokers->scope, &peer->endpoint, sizeof peer->endpoint), NULL);
    }
}

static void add_address(struct kafka_brokers *brokers, const struct kafka_endpoint *at, int32_t id, const char *host)
{
    struct broker *broker = find_address(brokers, at);

    if (broker == NULL) {
        broker = wmem_new(brokers->scope, struct broker);
        *broker = (struct broker){*at, id, host != NULL ? wmem_strdup(brokers->scope, host) : NULL};
        wmem_map_insert(brokers->all, &broker->at, broker);
        brokers->generation++;
    } else if (broker->id != id) {
        broker->id = -1;
    }
}

/* Sets the peer's broker ID, or invalidates it on a conflict. */
static void set_peer_id(struct kafka_broker_peer *peer, int32_t id, uint32_t frame)
{
    if (peer->frame == 0) {
        peer->frame = frame;
        peer->id = id;
    } else if (peer->id != id) {
        peer->id = -1;
    }
}

/* State for walking a response that advertises broker addresses. */
struct address_context {
    struct kafka_brokers *brokers;
    const struct kafka_broker_peer *peer;
    const struct broker *known_peer; /* existing entry for the peer's address, or NULL */
    struct kafka_cursor cursor;
    int32_t id;             /* broker ID in the current struct, or -1 */
    struct kafka_span host; /* host in the current struct, or empty */
    bool has_addresses;
    bool has_host_names; /* at least one host is not an IP address */
    bool lists_peer;     /* the response advertises the peer's address */
    bool peer_moved;     /* known_peer is now advertised with a different host */
    int32_t peer_id;
};

void kafka_brokers_add_listener(struct kafka_brokers *brokers, int32_t id, const char *host, uint16_t port)
{
    struct kafka_endpoint at[2];
    unsigned count = kafka_parse_endpoints(host, port, at);

    for (unsigned i = 0; i < count; i++) {
        add_address(brokers, &at[i], id, host);
    }
}

static void add_broker(struct address_context *ctx, int64_t port)
{
    struct kafka_endpoint at[2];
    char host[256];

    if (ctx->id < 0 || port <= 0 || port > UINT16_MAX || ctx->host.length == 0 || ctx->host.length >= sizeof host) {
        return;
    }
    memcpy(host, ctx->cursor.data + ctx->host.offset, ctx->host.length);
    host[ctx->host.length] = '\0';
    unsigned count = kafka_parse_endpoints(host, (uint16_t)port, at);
    ctx->has_addresses = true;
    ctx->has_host_names = ctx->has_host_names || count == 0;
    ctx->peer_moved = ctx->peer_moved || (ctx->known_peer != NULL && ctx->known_peer->id == ctx->id &&
                                          ctx->known_peer->host != NULL && strcmp(ctx->known_peer->host, host) != 0);
    for (unsigned i = 0; i < count; i++) {
        add_address(ctx->brokers, &at[i], ctx->id, host);
        if (kafka_endpoints_equal(&at[i], &ctx->peer->endpoint)) {
            ctx->peer_id = ctx->lists_peer && ctx->peer_id != ctx->id ? -1 : ctx->id;
            ctx->lists_peer = true;
        }
    }
}

static void on_leaf(void *context, const struct kafka_leaf *leaf)
{
    struct address_context *ctx = context;

    if (leaf->value.offset + leaf->value.length > ctx->cursor.captured) {
        return;
    }
    switch (leaf->field->meaning) {
    case KAFKA_MEANING_BROKER_ID:
    case KAFKA_MEANING_SUBJECT_BROKER:
        ctx->id = (int32_t)leaf->integer;
        break;
    case KAFKA_MEANING_HOST:
        ctx->host = leaf->value;
        break;
    case KAFKA_MEANING_PORT:
        add_broker(ctx, leaf->integer);
        break;
    default:
        break;
    }
}

static void on_struct_begin(void *context, const struct kafka_field *field, int32_t index, size_t offset, bool is_null)
{
    struct address_context *ctx = context;

    (void)field;
    (void)index;
    (void)offset;
    (void)is_null;
    ctx->id = -1;
    ctx->host = (struct kafka_span){0};
}

/* Stops after the broker list, which in Metadata is followed by all topics. */
static void on_array_begin(void *context, const struct kafka_field *field, size_t offset, size_t prefix, int32_t count)
{
    struct address_context *ctx = context;

    (void)field;
    (void)offset;
    (void)prefix;
    (void)count;
    if (ctx->has_addresses) {
        kafka_walk_stop(&ctx->cursor);
    }
}

/* State for walking the partitions of a Metadata or Produce response. */
struct leader_context {
    struct kafka_brokers *brokers;
    const struct kafka_identity *identity; /* sender of the request */
    struct kafka_topic_cache topic;
    nstime_t time;
    int32_t id; /* leader of the partitions, or -1 if not yet known */
    bool is_ambiguous;
};

static struct leader *find_leader(struct leader_context *ctx, const struct kafka_partition_ref *ref,
                                  struct kafka_topic_partition *at)
{
    *at = (struct kafka_topic_partition){kafka_topic_intern_cached(ctx->brokers->topics, &ctx->topic, &ref->topic),
                                         ref->partition};
    return at->topic != NULL ? wmem_map_lookup(ctx->brokers->leaders, at) : NULL;
}

static bool is_fresh(const nstime_t *updated, const nstime_t *now)
{
    nstime_t age;

    nstime_delta(&age, now, updated);
    return nstime_to_sec(&age) <= LEADER_TTL_SECONDS;
}

static void on_metadata_leaf(void *context, const struct kafka_partition_ref *ref, const struct kafka_leaf *leaf)
{
    struct leader_context *ctx = context;
    struct kafka_topic_partition at;

    if (leaf->field != ctx->brokers->leader) {
        return;
    }
    struct leader *leader = find_leader(ctx, ref, &at);
    if (at.topic == NULL) {
        return;
    }
    if (leader == NULL) {
        leader = wmem_new(ctx->brokers->scope, struct leader);
        *leader = (struct leader){.at = at, .id = (int32_t)leaf->integer};
        wmem_map_insert(ctx->brokers->leaders, &leader->at, leader);
    }
    leader->id = leader->id == leaf->integer ? leader->id : -1;
    leader->client = ctx->identity;
    leader->time = ctx->time;
}

static bool is_same_client(const struct kafka_identity *one, const struct kafka_identity *other)
{
    return one != NULL && other != NULL &&
           kafka_names_equal(&one->names[KAFKA_IDENTITY_CLIENT_ID], &other->names[KAFKA_IDENTITY_CLIENT_ID]);
}

static void on_produce_leaf(void *context, const struct kafka_partition_ref *ref, const struct kafka_leaf *leaf)
{
    struct leader_context *ctx = context;
    struct kafka_topic_partition at;

    if (leaf->field != ctx->brokers->produce_error || leaf->integer != 0) {
        return;
    }
    const struct leader *leader = find_leader(ctx, ref, &at);
    if (leader != NULL && leader->id >= 0 && is_fresh(&leader->time, &ctx->time) &&
        is_same_client(leader->client, ctx->identity)) {
        ctx->is_ambiguous = ctx->is_ambiguous || (ctx->id >= 0 && ctx->id != leader->id);
        ctx->id = leader->id;
    }
}

static void track_leaders(struct kafka_brokers *brokers, const struct kafka_message_info *info,
                          const struct kafka_identity *identity)
{
    struct leader_context ctx = {.brokers = brokers, .identity = identity, .time = info->at.time};

    (void)kafka_walk_partitions(&info->body, on_metadata_leaf, &ctx);
    brokers->leaders_time = info->at.time;
}

/* A broker that accepts records for a partition is its leader. */
static void track_produce_response(struct kafka_brokers *brokers, struct kafka_broker_peer *peer,
                                   const struct kafka_message_info *info, const struct kafka_identity *identity)
{
    struct leader_context ctx = {.brokers = brokers, .identity = identity, .time = info->at.time, .id = -1};

    if (peer->frame != 0 || wmem_map_size(brokers->leaders) == 0 || !is_fresh(&brokers->leaders_time, &info->at.time)) {
        return;
    }
    (void)kafka_walk_partitions(&info->body, on_produce_leaf, &ctx);
    if (ctx.id >= 0 && !ctx.is_ambiguous) {
        set_peer_id(peer, ctx.id, info->at.frame);
        if (peer->endpoint.length > 0) {
            add_address(brokers, &peer->endpoint, ctx.id, NULL);
        }
    }
}

static void track_addresses(struct kafka_brokers *brokers, struct kafka_broker_peer *peer,
                            const struct kafka_message_info *info, const struct kafka_identity *identity)
{
    struct kafka_visitor visitor = kafka_noop_visitor;
    struct address_context ctx = {.brokers = brokers,
                                  .peer = peer,
                                  .known_peer = find_address(brokers, &peer->endpoint),
                                  .cursor = info->body.cursor,
                                  .id = -1};

    visitor.leaf = on_leaf;
    visitor.struct_begin = on_struct_begin;
    visitor.array_begin = on_array_begin;
    (void)kafka_walk(&ctx.cursor, info->body.message, info->body.version, &visitor, &ctx);
    if (ctx.lists_peer) {
        set_peer_id(peer, ctx.peer_id, info->at.frame);
    } else if (ctx.peer_moved) {
        set_peer_id(peer, -1, info->at.frame);
    }
    /* With a proxy or port mapping, even numeric addresses do not match the connection. */
    if ((ctx.has_host_names || !ctx.lists_peer) && info->api_key == KAFKA_API_METADATA) {
        track_leaders(brokers, info, identity);
    }
}

/*
 * Cheap test that avoids walking most responses. Tagged node endpoints come last, and only a rack and an empty tag
 * section follow the port, so a response that ends in three zero bytes has no endpoints.
 */
static bool may_end_with_address(const struct kafka_body *body)
{
    static const uint8_t zeros[3] = {0};
    const struct kafka_cursor *cursor = &body->cursor;

    return kafka_versions_has(body->message->flexible, body->version) && cursor->limit <= cursor->captured &&
           kafka_remaining(cursor) > sizeof zeros &&
           memcmp(cursor->data + cursor->limit - sizeof zeros, zeros, sizeof zeros) != 0;
}

/* Returns whether any broker can serve the API. Clients send these requests while bootstrapping. */
static bool is_bootstrap_api(int16_t api_key)
{
    return api_key == KAFKA_API_API_VERSIONS || kafka_is_sasl_api(api_key) || api_key == KAFKA_API_METADATA ||
           api_key == KAFKA_API_DESCRIBE_CLUSTER;
}

void kafka_brokers_track(struct kafka_brokers *brokers, struct kafka_broker_peer *peer,
                         const struct kafka_message_info *info, const struct kafka_identity *identity)
{
    mark_active(brokers, peer);
    switch (info->api_key) {
    case KAFKA_API_METADATA:
    case KAFKA_API_FIND_COORDINATOR:
    case KAFKA_API_DESCRIBE_CLUSTER:
        track_addresses(brokers, peer, info, identity);
        return;
    case KAFKA_API_PRODUCE:
        track_produce_response(brokers, peer, info, identity);
        break;
    case KAFKA_API_FETCH:
    case KAFKA_API_SHARE_FETCH:
    case KAFKA_API_SHARE_ACKNOWLEDGE:
        break;
    default:
        return;
    }
    if (may_end_with_address(&info->body)) {
        track_addresses(brokers, peer, info, identity);
    }
}

void kafka_brokers_resolve(const struct kafka_brokers *brokers, struct kafka_broker_peer *peer, int16_t api_key,
                           uint32_t frame)
{
    if (peer->frame != 0 || peer->checked_generation == brokers->generation || is_bootstrap_api(api_key)) {
        return;
    }
    const struct broker *broker = find_address(brokers, &peer->endpoint);
    peer->checked_generation = brokers->generation;
    if (broker != NULL && broker->id >= 0) {
        set_peer_id(peer, broker->id, frame);
    }
}

int32_t kafka_brokers_find(const struct kafka_brokers *brokers, const struct kafka_broker_peer *peer, uint32_t frame,
                           bool is_later_pass)
{
    if (peer->frame != 0) {
        return is_later_pass || peer->frame <= frame ? peer->id : -1;
    }
    const struct broker *broker = is_later_pass ? find_address(brokers, &peer->endpoint) : NULL;
    return broker != NULL ? broker->id : -1;
}
