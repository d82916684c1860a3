/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "history/fetch/followers.h"

#include <string.h>

#include "wire/partitions.h"

/* Positions stored per follower, which may advance several times before the Produce response is seen. */
#define MAX_POSITIONS 8

/* Followers tracked per partition; exceeds any realistic replication factor. */
#define MAX_FOLLOWERS 100

/* Partitions checked for a newly learned topic name per message, which bounds the time. */
#define NAME_CHECKS 4

/* A leader removes a silent follower from the ISR within 1.5 times replica.lag.time.max.ms, by default 30 s. */
#define MAX_SILENCE_IN_ISR (45000 * KAFKA_MILLISECOND)

/* The errors with which a wait for followers can end. */
enum { REQUEST_TIMED_OUT = 7, NOT_ENOUGH_REPLICAS_AFTER_APPEND = 20 };

/* A fetch offset and when the follower first requested it. */
struct position {
    int64_t offset;
    struct kafka_frame_time at;
};

/* One follower of a partition. */
struct follower {
    struct follower *next;
    const struct kafka_fetcher *fetcher; /* sent the latest request for the partition */
    struct kafka_frame_time dropped;     /* first acknowledgment since then of records that it lacks; frame 0 if none */
    int32_t replica;
    uint32_t count; /* total number of positions; `positions` is a ring buffer */
    struct position positions[MAX_POSITIONS];
};

struct partition {
    struct kafka_topic_partition at;
    struct follower *first;
    unsigned count;    /* number of followers */
    uint32_t isr_size; /* includes the leader; 0 if unknown */
};

struct kafka_followers {
    wmem_allocator_t *scope;
    struct kafka_topics *topics;
    wmem_map_t *partitions; /* struct kafka_topic_partition → struct partition */
    wmem_queue_t *unnamed;  /* the partitions whose key is a topic ID */
    bool any_seen;
    const struct kafka_field *fetch_offset;
    const struct kafka_field *produce_error;
    const struct kafka_field *produce_offset;
};

struct kafka_followers *kafka_followers_new(wmem_allocator_t *scope, struct kafka_topics *topics)
{
    const struct kafka_message *produce_response = kafka_apis[KAFKA_API_PRODUCE].response;
    struct kafka_followers *followers = wmem_new0(scope, struct kafka_followers);

    followers->scope = scope;
    followers->topics = topics;
    followers->partitions = wmem_map_new(scope, kafka_topic_partition_hash, kafka_topic_partitions_equal);
    followers->unnamed = wmem_queue_new(scope);
    followers->fetch_offset = kafka_field_at(kafka_apis[KAFKA_API_FETCH].request, "Topics.Partitions.FetchOffset");
    followers->produce_error = kafka_field_at(produce_response, "Responses.PartitionResponses.ErrorCode");
    followers->produce_offset = kafka_field_at(produce_response, "Responses.PartitionResponses.BaseOffset");
    return followers;
}

bool kafka_followers_any_seen(const struct kafka_followers *followers)
{
    return followers->any_seen;
}

static struct partition *ensure_partition(const struct kafka_followers *followers,
                                          const struct kafka_topic_partition *at)
{
    struct partition *partition = wmem_map_lookup(followers->partitions, at);

    if (partition == NULL) {
        partition = wmem_new0(followers->scope, struct partition);
        partition->at = *at;
        wmem_map_insert(followers->partitions, &partition->at, partition);
        if (at->topic->ref.is_id) {
            wmem_queue_push(followers->unnamed, partition);
        }
    }
    return partition;
}

static void set_isr_size(const struct kafka_followers *followers, const struct kafka_topic_partition *at,
                         uint32_t count)
{
    struct partition *partition = wmem_map_lookup(followers->partitions, at);

    /* A partition whose leader has always been the only in-sync replica needs no entry. */
    if (partition == NULL && count > 1) {
        partition = ensure_partition(followers, at);
    }
    if (partition != NULL) {
        partition->isr_size = count;
    }
}

void kafka_followers_set_isr_size(const struct kafka_followers *followers, const struct kafka_partition_ref *ref,
                                  uint32_t count)
{
    const struct kafka_topic_partition at = {kafka_topic_intern_name(followers->topics, &ref->topic), ref->partition};

    if (at.topic != NULL) {
        set_isr_size(followers, &at, count);
    }
}

/* State for walking a Metadata response. */
struct metadata {
    const struct kafka_followers *followers;
    struct kafka_topic_cache topic;
};

static void on_metadata_leaf(void *context, const struct kafka_partition_ref *ref, const struct kafka_leaf *leaf)
{
    struct metadata *metadata = context;
    const struct kafka_followers *followers = metadata->followers;

    if (leaf->field->meaning != KAFKA_MEANING_IN_SYNC_REPLICA || leaf->index < 0) {
        return;
    }
    struct kafka_topic_partition at = {kafka_topic_intern_cached(followers->topics, &metadata->topic, &ref->topic),
                                       ref->partition};
    if (at.topic != NULL) {
        set_isr_size(followers, &at, (uint32_t)leaf->index + 1);
    }
}

void kafka_followers_track_isr(struct kafka_followers *followers, const struct kafka_body *body)
{
    struct metadata metadata = {.followers = followers};

    (void)kafka_walk_partitions(body, on_metadata_leaf, &metadata);
}

/* Finds or creates a follower. Returns NULL if that would exceed MAX_FOLLOWERS. */
static struct follower *ensure_follower(const struct kafka_followers *followers, const struct kafka_topic_partition *at,
                                        int32_t replica)
{
    struct partition *partition = ensure_partition(followers, at);
    struct follower *follower = partition->first;
    while (follower != NULL && follower->replica != replica) {
        follower = follower->next;
    }
    if (follower == NULL && partition->count < MAX_FOLLOWERS) {
        partition->count++;
        follower = wmem_new0(followers->scope, struct follower);
        follower->replica = replica;
        follower->next = partition->first;
        partition->first = follower;
    }
    return follower;
}

/* Copies followers from a topic's ID to its name, which clients often look up only after a follower has failed. */
static void apply_names(const struct kafka_followers *followers)
{
    for (unsigned left = MIN(wmem_queue_count(followers->unnamed), NAME_CHECKS); left > 0; left--) {
        struct partition *old = wmem_queue_pop(followers->unnamed);
        const struct kafka_topic_partition at = {kafka_topic_intern_name(followers->topics, &old->at.topic->ref),
                                                 old->at.partition};
        if (at.topic == old->at.topic) {
            wmem_queue_push(followers->unnamed, old);
            continue;
        }
        for (const struct follower *follower = old->first; follower != NULL; follower = follower->next) {
            struct follower *named = ensure_follower(followers, &at, follower->replica);
            if (named != NULL && named->fetcher == NULL) {
                struct follower *next = named->next;
                *named = *follower;
                named->next = next;
            }
        }
    }
}

/* State for walking a follower's Fetch request. */
struct request {
    const struct kafka_followers *followers;
    const struct kafka_message_info *info;
    struct kafka_topic_cache topic;
    const struct kafka_fetcher *fetcher;
};

static void on_fetch_leaf(void *context, const struct kafka_partition_ref *ref, const struct kafka_leaf *leaf)
{
    struct request *request = context;
    const struct kafka_followers *followers = request->followers;

    if (leaf->field != followers->fetch_offset) {
        return;
    }
    struct kafka_topic_partition at = {kafka_topic_intern_cached(followers->topics, &request->topic, &ref->topic),
                                       ref->partition};
    if (at.topic == NULL) {
        return;
    }
    struct follower *follower = ensure_follower(followers, &at, request->fetcher->replica);
    if (follower == NULL) {
        return;
    }
    follower->fetcher = request->fetcher;
    follower->dropped.frame = 0;
    const struct position *last = &follower->positions[(follower->count - 1) % MAX_POSITIONS];
    if (follower->count == 0 || last->offset != leaf->integer) {
        follower->positions[follower->count++ % MAX_POSITIONS] = (struct position){leaf->integer, request->info->at};
    }
}

void kafka_followers_track(struct kafka_followers *followers, const struct kafka_message_info *info,
                           const struct kafka_fetcher *fetcher)
{
    struct request request = {.followers = followers, .info = info, .fetcher = fetcher};

    apply_names(followers);
    (void)kafka_walk_partitions(&info->body, on_fetch_leaf, &request);
    followers->any_seen = true;
}

/* State for walking a Produce response. */
struct response {
    const struct kafka_followers *followers;
    struct kafka_topic_cache topic;
    uint32_t request_frame;
    int16_t error;
    bool is_uncertain; /* the replication time of some follower is unknown */
    const struct kafka_connection *connection;
    struct kafka_frame_time at;
    struct kafka_period handling;      /* from when the broker could read the request to the response */
    const struct follower *last;       /* the last one to replicate the records, or NULL */
    struct kafka_frame_time confirmed; /* its Fetch request that confirmed them */
    struct kafka_follower_wait stalled;
    bool has_several_stalled; /* which suggests that the leader is cut off */
};

/*
 * Returns the follower's first position past `offset`, or NULL if it has not got that far. Sets *is_uncertain if the
 * true first position may have been overwritten or predates the Produce request.
 */
static const struct position *find_position_after(const struct follower *follower, int64_t offset,
                                                  uint32_t request_frame, bool *is_uncertain)
{
    const struct position *found = NULL;

    for (uint32_t i = 1; i <= MAX_POSITIONS && i <= follower->count; i++) {
        const struct position *position = &follower->positions[(follower->count - i) % MAX_POSITIONS];
        if (position->offset <= offset) {
            return found;
        }
        found = position;
    }
    *is_uncertain =
        *is_uncertain || follower->count > MAX_POSITIONS || (found != NULL && found->at.frame < request_frame);
    return found;
}

/* Returns whether the follower fetches from the broker of `connection`, rather than from an earlier leader. */
static bool follows(const struct follower *follower, const struct kafka_connection *connection)
{
    const struct kafka_broker_peer *a = &follower->fetcher->connection->broker;
    const struct kafka_broker_peer *b = &connection->broker;
    const struct kafka_endpoint *own = &follower->fetcher->connection->client_endpoint;

    if (a->frame != 0 && b->frame != 0 && a->id >= 0 && b->id >= 0) {
        return a->id == b->id;
    }
    /* Another port is another listener of the same broker, unless the brokers share a host. */
    return kafka_addresses_equal(&a->endpoint, &b->endpoint) &&
           (a->endpoint.port == b->endpoint.port || !kafka_addresses_equal(&a->endpoint, own));
}

/* Checks whether a stall explains most of the wait. `position` is where the follower confirmed the records, or NULL. */
static void check_stall(struct response *response, const struct follower *follower, const struct position *position)
{
    const struct kafka_stall stall = kafka_fetcher_stall(follower->fetcher, &response->at.time);
    struct kafka_period awaited = response->handling;

    if (stall.frame == 0 || kafka_time_between(&stall.period.start, &awaited.start) > MAX_SILENCE_IN_ISR ||
        !follows(follower, response->connection)) {
        return;
    }
    if (position != NULL) {
        awaited.end = position->at.time;
    } else if (follower->dropped.frame != 0) {
        awaited.end = follower->dropped.time;
    }
    awaited = kafka_period_intersect(awaited, stall.period);
    int64_t length = kafka_period_length(awaited);
    if (length >= KAFKA_NOTABLE_DELAY && length > kafka_period_length(response->handling) / 2) {
        const struct kafka_cause *other = &response->stalled.cause;
        response->has_several_stalled |= other->kind != KAFKA_CAUSE_NONE && other->follower != follower->replica;
        response->stalled =
            (struct kafka_follower_wait){.cause = {KAFKA_CAUSE_STALLED_FOLLOWER, stall.frame, follower->replica},
                                         .until = awaited.end,
                                         .limit = length};
    }
}

/* Examines the followers of a partition to which records were appended at `offset`, which is negative if unknown. */
static void check_followers(struct response *response, const struct partition *partition, int64_t offset)
{
    bool is_acknowledged = response->error == 0 && offset >= 0;
    uint32_t count = 1; /* the leader */

    for (struct follower *follower = partition->first; follower != NULL; follower = follower->next) {
        /* Batches are replicated as a unit, so checking the base offset is enough. */
        const struct position *position =
            offset < 0 ? NULL : find_position_after(follower, offset, response->request_frame, &response->is_uncertain);
        check_stall(response, follower, position);
        count += position != NULL;
        if (position == NULL && is_acknowledged && follower->dropped.frame == 0) {
            follower->dropped = response->at;
        }
        if (position != NULL && partition->isr_size != 1 && position->at.frame > response->confirmed.frame) {
            response->last = follower;
            response->confirmed = position->at;
        }
    }
    response->is_uncertain |= !is_acknowledged || count < partition->isr_size || partition->count == MAX_FOLLOWERS;
}

static void on_produce_leaf(void *context, const struct kafka_partition_ref *ref, const struct kafka_leaf *leaf)
{
    struct response *response = context;
    const struct kafka_followers *followers = response->followers;

    if (leaf->field == followers->produce_error) {
        response->error = (int16_t)leaf->integer;
    }
    if (leaf->field != followers->produce_offset || (response->error != 0 && response->error != REQUEST_TIMED_OUT &&
                                                     response->error != NOT_ENOUGH_REPLICAS_AFTER_APPEND)) {
        return;
    }
    struct kafka_topic_partition at = {kafka_topic_intern_cached(followers->topics, &response->topic, &ref->topic),
                                       ref->partition};
    const struct partition *partition = at.topic != NULL ? wmem_map_lookup(followers->partitions, &at) : NULL;
    if (partition != NULL) {
        check_followers(response, partition, leaf->integer);
    }
}

/* The last follower is not to blame for a notable time in which the leader had its request and sent no records. */
static struct kafka_follower_wait wait_for_last(const struct response *response)
{
    const struct kafka_periods *turns = &response->last->fetcher->turns;
    const struct kafka_period awaited = {response->handling.start, response->confirmed.time};
    int64_t length = kafka_period_length(awaited);
    int64_t own = kafka_periods_overlap(turns, awaited);
    bool is_leader_slow = length - own >= KAFKA_NOTABLE_DELAY;
    const struct kafka_period *oldest = kafka_periods_get(turns, MIN(turns->count, KAFKA_MAX_PERIODS) - 1);
    bool knows_turns = oldest != NULL && kafka_time_between(&oldest->start, &awaited.start) >= 0;

    return (struct kafka_follower_wait){
        .cause = {KAFKA_CAUSE_FOLLOWER, response->confirmed.frame, response->last->replica},
        .until = awaited.end,
        .limit = is_leader_slow ? own : length,
        /* After the last confirmation, the leader may have waited for a follower that is not in the capture. */
        .is_complete = (knows_turns || !is_leader_slow) &&
                       kafka_time_between(&awaited.end, &response->at.time) < MAX(length, KAFKA_NOTABLE_DELAY),
    };
}

struct kafka_follower_wait kafka_followers_track_produce(struct kafka_followers *followers,
                                                         const struct kafka_connection *connection,
                                                         const struct kafka_exchange *exchange,
                                                         const struct kafka_message_info *info)
{
    bool was_queued = connection->last_response.frame > exchange->request_frame;
    struct response response = {
        .followers = followers,
        .request_frame = exchange->request_frame,
        .connection = connection,
        .at = info->at,
        .handling = {was_queued ? connection->last_response.last : exchange->request_time, info->at.time},
    };
    const struct kafka_follower_wait unknown = {0};

    apply_names(followers);
    (void)kafka_walk_partitions(&info->body, on_produce_leaf, &response);
    if (response.stalled.cause.kind != KAFKA_CAUSE_NONE) {
        return response.has_several_stalled ? unknown : response.stalled;
    }
    return response.last == NULL || response.is_uncertain ? unknown : wait_for_last(&response);
}
