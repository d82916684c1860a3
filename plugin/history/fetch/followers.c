/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "history/fetch/followers.h"

#include <string.h>

#include "model/partitions.h"

/* Positions stored per follower, which may advance several times before the Produce response is seen. */
#define MAX_POSITIONS 8

/* Followers tracked per partition; exceeds any realistic replication factor. */
#define MAX_FOLLOWERS 100

/* A leader removes a silent follower from the ISR within 1.5 times replica.lag.time.max.ms, by default 30 s. */
#define MAX_SILENCE_IN_ISR (45000 * KAFKA_MILLISECOND)

/* A fetch offset and when the follower first requested it. */
struct position {
    int64_t offset;
    struct kafka_frame_time at;
};

/* One follower of a partition. */
struct kafka_follower {
    struct kafka_follower *next;
    const struct kafka_fetcher *fetcher; /* sent the latest request for the partition */
    struct kafka_frame_time dropped;     /* first acknowledgment since then of records that it lacks; frame 0 if none */
    int32_t replica;
    uint32_t count; /* total number of positions; `positions` is a ring buffer */
    struct position positions[MAX_POSITIONS];
};

/* Finds or creates a follower. Returns NULL if that would exceed MAX_FOLLOWERS. */
static struct kafka_follower *ensure_follower(wmem_allocator_t *scope, struct kafka_partition *partition,
                                              int32_t replica)
{
    const struct kafka_partition_forms forms = kafka_partition_forms(partition);
    unsigned count = 0;

    for (unsigned i = 0; i < forms.count; i++) {
        for (struct kafka_follower *follower = forms.all[i]->followers; follower != NULL;
             follower = follower->next, count++) {
            if (follower->replica == replica) {
                return follower;
            }
        }
    }
    if (count >= MAX_FOLLOWERS) {
        return NULL;
    }
    const struct kafka_follower added = {.next = partition->followers, .replica = replica};
    partition->followers = wmem_memdup(scope, &added, sizeof added);
    return partition->followers;
}

void kafka_followers_track(const struct kafka_decoded *request, const struct kafka_fetcher *fetcher)
{
    request->history->has_followers = true;
    KAFKA_FOR_EACH_ITEM (item, request) {
        struct kafka_follower *follower =
            item->has_offset && item->partition->topic != NULL
                ? ensure_follower(request->history->scope, item->partition, fetcher->replica)
                : NULL;
        if (follower == NULL) {
            continue;
        }
        follower->fetcher = fetcher;
        follower->dropped.frame = 0;
        if (follower->count == 0 || follower->positions[(follower->count - 1) % MAX_POSITIONS].offset != item->offset) {
            follower->positions[follower->count++ % MAX_POSITIONS] = (struct position){item->offset, request->info.at};
        }
    }
}

/* What the partitions of a Produce response show. */
struct response {
    uint32_t request_frame;
    bool is_uncertain; /* the replication time of some follower is unknown */
    const struct kafka_connection *connection;
    struct kafka_frame_time at;
    struct kafka_period handling;      /* from when the broker could read the request to the response */
    const struct kafka_follower *last; /* the last one to replicate the records, or NULL */
    struct kafka_frame_time confirmed; /* its Fetch request that confirmed them */
    struct kafka_follower_wait stalled;
    bool has_several_stalled; /* which suggests that the leader is cut off */
};

/*
 * Returns the follower's first position past `offset`, or NULL if it has not got that far. Sets *is_uncertain if the
 * true first position may have been overwritten or predates the Produce request.
 */
static const struct position *find_position_after(const struct kafka_follower *follower, int64_t offset,
                                                  uint32_t request_frame, bool *is_uncertain)
{
    const struct position *found = NULL;

    /* `positions` is a ring buffer. Search it from the newest entry to the oldest. */
    for (uint32_t i = 1; i <= MAX_POSITIONS && i <= follower->count; i++) {
        const struct position *position = &follower->positions[(follower->count - i) % MAX_POSITIONS];
        if (position->offset <= offset) {
            return found;
        }
        found = position;
    }
    if (follower->count > MAX_POSITIONS || (found != NULL && found->at.frame < request_frame)) {
        *is_uncertain = true;
    }
    return found;
}

/* Returns whether the follower fetches from the broker of `connection`, rather than from an earlier leader. */
static bool follows(const struct kafka_follower *follower, const struct kafka_connection *connection)
{
    const struct kafka_broker_peer *a = &follower->fetcher->connection->broker;
    const struct kafka_broker_peer *b = &connection->broker;
    const struct kafka_endpoint *own = &follower->fetcher->connection->client_endpoint;

    if (a->known.node.id >= 0 && b->known.node.id >= 0) {
        return kafka_peers_equal(a, b);
    }
    /* Another port is another listener of the same broker, unless the brokers share a host. */
    return kafka_addresses_equal(&a->endpoint, &b->endpoint) &&
           (a->endpoint.port == b->endpoint.port || !kafka_addresses_equal(&a->endpoint, own));
}

/* Checks whether a stall explains most of the wait. `position` is where the follower confirmed the records, or NULL. */
static void check_stall(struct response *response, const struct kafka_follower *follower,
                        const struct position *position)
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

/* Returns whether the follower has confirmed the records, which were appended at a negative offset if it is unknown. */
static bool check_follower(struct response *response, struct kafka_follower *follower, const struct kafka_item *item,
                           uint32_t isr_size)
{
    /* Batches are replicated as a unit, so checking the base offset is enough. */
    const struct position *position =
        item->offset < 0
            ? NULL
            : find_position_after(follower, item->offset, response->request_frame, &response->is_uncertain);

    check_stall(response, follower, position);
    if (position == NULL && item->error == 0 && item->offset >= 0 && follower->dropped.frame == 0) {
        follower->dropped = response->at;
    }
    if (position != NULL && isr_size != 1 && position->at.frame > response->confirmed.frame) {
        response->last = follower;
        response->confirmed = position->at;
    }
    return position != NULL;
}

static void check_partition(struct response *response, const struct kafka_item *item)
{
    uint32_t isr_size = kafka_partition_leadership(item->partition)->isr_count;
    uint32_t confirmed = 1; /* the leader */
    uint32_t count = 0;
    const struct kafka_partition_forms forms = kafka_partition_forms(item->partition);

    for (unsigned i = 0; i < forms.count; i++) {
        for (struct kafka_follower *follower = forms.all[i]->followers; follower != NULL;
             follower = follower->next, count++) {
            confirmed += check_follower(response, follower, item, isr_size);
        }
    }
    if (count > 0 || isr_size > 1) {
        response->is_uncertain |=
            item->error != 0 || item->offset < 0 || confirmed < isr_size || count >= MAX_FOLLOWERS;
    }
}

/* Returns whether a wait for followers can end with this error code. */
static bool may_have_waited(int16_t error)
{
    return error == 0 || error == KAFKA_ERROR_REQUEST_TIMED_OUT ||
           error == KAFKA_ERROR_NOT_ENOUGH_REPLICAS_AFTER_APPEND;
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

struct kafka_follower_wait kafka_followers_track_produce(const struct kafka_decoded *message)
{
    const struct kafka_connection *connection = message->connection;
    const struct kafka_exchange *exchange = message->exchange;
    bool was_queued = connection->last_response.frame > exchange->request_frame;
    struct response response = {
        .request_frame = exchange->request_frame,
        .connection = connection,
        .at = message->info.at,
        .handling = {was_queued ? connection->last_response.last : exchange->request_time, message->info.at.time},
    };
    const struct kafka_follower_wait unknown = {0};

    KAFKA_FOR_EACH_ITEM (item, message) {
        if (item->has_offset && may_have_waited(item->error)) {
            check_partition(&response, item);
        }
    }
    if (response.stalled.cause.kind != KAFKA_CAUSE_NONE) {
        return response.has_several_stalled ? unknown : response.stalled;
    }
    return response.last == NULL || response.is_uncertain ? unknown : wait_for_last(&response);
}
