/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "net/deferred/deferred.h"

#include "containers/scope.h"
#include "net/copies.h"
#include "net/deferred/record.h"
#include "net/track/assign.h"
#include "wire/guess.h"
#include "wire/proxy.h"

#define PORT_COUNT (UINT16_MAX + 1)

/* Log2 of the number of recent segments to remember. The copies of a segment are far fewer packets apart. */
#define RECENT_BITS 13

/* Records to search for the other half of a redirected connection. Few hosts use one client port at the same time. */
#define MAX_SEARCHED_RECORDS 8

#define RECORDS_PER_BLOCK 256

enum port_state { PORT_UNCHECKED, PORT_DEFERRED, PORT_FOLLOWED };

/* One of the first segments of a connection that is not tracked. */
struct recent {
    struct kafka_sighting sighting;
    struct kafka_deferred_record *record; /* NULL if the slot is empty */
};

/* Records are allocated together, which saves a header for each, and makes it fast to visit all. */
struct block {
    struct block *previous;
    unsigned count;
    struct kafka_deferred_record records[RECORDS_PER_BLOCK];
};

struct kafka_deferred {
    struct kafka_tcp_connections *tracked;
    kafka_replay_cb *replay;
    void *context;
    GHashTable *records;      /* set of the latest record between two endpoints */
    struct block *last_block; /* NULL until there is a record */
    GByteArray *scratch;
    uint8_t port_states[PORT_COUNT];                  /* enum port_state */
    struct kafka_deferred_record *newest[PORT_COUNT]; /* list of the records with this port on either side */
    struct recent recent[1 << RECENT_BITS];           /* by their numbers; a collision replaces the older one */
};

/* Returns the next record in the list of a port. */
static struct kafka_deferred_record *older_on_port(const struct kafka_deferred_record *record, uint16_t port)
{
    return record->older[record->ends[0].port == port ? 0 : 1];
}

static kafka_wmem_result free_deferred(wmem_allocator_t *scope G_GNUC_UNUSED, wmem_cb_event_t event G_GNUC_UNUSED,
                                       void *context)
{
    struct kafka_deferred *deferred = context;

    for (struct block *block = deferred->last_block; block != NULL; block = block->previous) {
        for (unsigned i = 0; i < block->count; i++) {
            kafka_deferred_end(&block->records[i], KAFKA_IGNORED);
        }
    }
    g_hash_table_destroy(deferred->records);
    g_byte_array_unref(deferred->scratch);
    g_free(deferred);
    return false;
}

struct kafka_deferred *kafka_deferred_new(struct kafka_tcp_connections *tracked, kafka_replay_cb *replay, void *context)
{
    /* Unlike wmem, this does not touch the large arrays, so their unused pages cost nothing. */
    struct kafka_deferred *deferred = g_new0(struct kafka_deferred, 1);

    deferred->tracked = tracked;
    deferred->replay = replay;
    deferred->context = context;
    deferred->records = g_hash_table_new(kafka_endpoint_pair_hash, kafka_endpoint_pairs_equal);
    deferred->scratch = g_byte_array_new();
    wmem_register_callback(tracked->scope, free_deferred, deferred);
    return deferred;
}

static struct kafka_deferred_record *find_record(const struct kafka_deferred *deferred,
                                                 const struct kafka_endpoint *one, const struct kafka_endpoint *other)
{
    /* Fast path for a connection that has always been tracked. */
    if (deferred->newest[one->port] == NULL || deferred->newest[other->port] == NULL) {
        return NULL;
    }
    const struct kafka_endpoint key[2] = {*one, *other};
    return g_hash_table_lookup(deferred->records, key);
}

static struct kafka_deferred_record *record_of(const struct kafka_deferred *deferred,
                                               const struct kafka_tcp_segment *segment)
{
    return find_record(deferred, &segment->source, &segment->destination);
}

static struct kafka_deferred_record *allocate_record(struct kafka_deferred *deferred)
{
    struct block *block = deferred->last_block;

    if (block == NULL || block->count == RECORDS_PER_BLOCK) {
        block = wmem_new(deferred->tracked->scope, struct block);
        block->previous = deferred->last_block;
        block->count = 0;
        deferred->last_block = block;
    }
    return &block->records[block->count++];
}

static struct kafka_deferred_record *add_record(struct kafka_deferred *deferred,
                                                const struct kafka_tcp_segment *segment,
                                                struct kafka_deferred_record *replaced)
{
    struct kafka_deferred_record *record = allocate_record(deferred);

    *record = (struct kafka_deferred_record){
        .ends = {segment->source, segment->destination},
        .older = {deferred->newest[segment->source.port], deferred->newest[segment->destination.port]},
        .sibling = record,
        .replaced = replaced,
        .first_frame = replaced != NULL ? replaced->first_frame : segment->at.frame,
    };
    deferred->newest[segment->source.port] = record;
    deferred->newest[segment->destination.port] = record;
    g_hash_table_add(deferred->records, record);
    return record;
}

static bool is_followed(struct kafka_deferred *deferred, uint16_t port)
{
    bool (*is_configured)(uint16_t port) = deferred->tracked->is_kafka_port;

    if (deferred->port_states[port] == PORT_UNCHECKED) {
        bool is_likely = kafka_is_conventional_port(port) || (is_configured != NULL && is_configured(port));
        deferred->port_states[port] = is_likely ? PORT_FOLLOWED : PORT_DEFERRED;
    }
    return deferred->port_states[port] == PORT_FOLLOWED;
}

/* A record whose journal is being replayed. */
struct replayed {
    struct kafka_deferred_record *record;
    struct kafka_journal_cursor cursor;
};

/* Orders journals by their next segments. The time decides if a read filter has made frames share a number. */
static int compare_next(const void *one, const void *other, void *context G_GNUC_UNUSED)
{
    const struct kafka_frame_time a = kafka_journal_peek(&((const struct replayed *)one)->cursor);
    const struct kafka_frame_time b = kafka_journal_peek(&((const struct replayed *)other)->cursor);

    if (a.frame != b.frame) {
        return a.frame < b.frame ? -1 : 1;
    }
    return nstime_cmp(&a.time, &b.time);
}

/* Passes the segments of the journals to the callback in capture order, and frees the queue. */
static void replay_all(const struct kafka_deferred *deferred, GSequence *queue)
{
    struct kafka_tcp_connections *tracked = deferred->tracked;
    const nstime_t last_time = tracked->last_time;
    uint32_t pause_frame = tracked->pause_frame;
    struct kafka_restored_segment restored = {.payload = deferred->scratch};

    while (!g_sequence_is_empty(queue)) {
        GSequenceIter *first = g_sequence_get_begin_iter(queue);
        struct replayed *next = g_sequence_get(first);
        if (kafka_journal_peek(&next->cursor).frame == 0) {
            kafka_deferred_end(next->record, KAFKA_TRACKED);
            g_sequence_remove(first);
            continue;
        }
        kafka_journal_read(&next->cursor, &restored);
        deferred->replay(deferred->context, &restored.segment);
        g_sequence_sort_changed(first, compare_next, NULL);
    }
    g_sequence_free(queue);
    /* These describe all segments, so the replayed ones have been counted before. */
    tracked->last_time = last_time;
    tracked->pause_frame = pause_frame;
}

/*
 * Marks a deferred record as tracked, and adds it to the queue of replay_all(). Does the same for the earlier
 * connections between its endpoints, because the tracker takes the one that it sees last for the current one.
 */
static void enqueue_with_predecessors(GSequence *queue, struct kafka_deferred_record *record)
{
    while (record != NULL) {
        if (record->state == KAFKA_DEFERRED) {
            const struct replayed replayed = {record, {record->journal, record->ends, 0}};
            record->state = KAFKA_TRACKED;
            g_sequence_insert_sorted(queue, g_memdup2(&replayed, sizeof replayed), compare_next, NULL);
        }
        record = g_steal_pointer(&record->replaced);
    }
}

/* Enqueues a record and its siblings. Removes the links between them, so that each is walked only once. */
static void enqueue(GSequence *queue, struct kafka_deferred_record *record)
{
    struct kafka_deferred_record *each = record;

    do {
        struct kafka_deferred_record *next = each->sibling;
        each->sibling = each;
        enqueue_with_predecessors(queue, each);
        each = next;
    } while (each != record);
}

void kafka_deferred_follow_port(struct kafka_deferred *deferred, uint16_t port)
{
    if (deferred->port_states[port] == PORT_FOLLOWED) {
        return;
    }
    GSequence *queue = g_sequence_new(g_free);
    struct kafka_deferred_record *record = deferred->newest[port];
    deferred->port_states[port] = PORT_FOLLOWED;
    for (; record != NULL; record = older_on_port(record, port)) {
        enqueue(queue, record);
    }
    replay_all(deferred, queue);
}

static void track_record(const struct kafka_deferred *deferred, struct kafka_deferred_record *record)
{
    GSequence *queue = g_sequence_new(g_free);

    enqueue(queue, record);
    replay_all(deferred, queue);
    record->state = KAFKA_TRACKED;
}

void kafka_deferred_resume(struct kafka_deferred *deferred, const struct kafka_tcp_segment *segment,
                           enum kafka_resumption extent)
{
    struct kafka_deferred_record *record = record_of(deferred, segment);

    if (record == NULL) {
        return;
    }
    for (unsigned side = 0; side < 2; side++) {
        bool may_be_server = !record->has_client || side != record->client;
        if (extent == KAFKA_RESUME_PORT && may_be_server) {
            kafka_deferred_follow_port(deferred, record->ends[side].port);
        }
    }
    track_record(deferred, record);
}

static struct recent *recent_slot(struct kafka_deferred *deferred, const struct kafka_tcp_segment *segment)
{
    /* Fibonacci hashing. It needs no seed, because a collision takes no extra time. */
    uint64_t hash = (uint64_t)kafka_sighting_numbers(segment) * UINT64_C(0x9e3779b97f4a7c15);

    return &deferred->recent[hash >> (64 - RECENT_BITS)];
}

/* Returns another record that recently had the same segment, or NULL. `own` is the segment's record, or NULL. */
static struct kafka_deferred_record *find_leg(struct kafka_deferred *deferred, const struct kafka_deferred_record *own,
                                              const struct kafka_tcp_segment *segment)
{
    const struct recent *slot = recent_slot(deferred, segment);

    if (slot->record == NULL || slot->record == own) {
        return NULL;
    }
    return kafka_sighting_matches(&slot->sighting, segment) ? slot->record : NULL;
}

static void remember_segment(struct kafka_deferred *deferred, struct kafka_deferred_record *record,
                             const struct kafka_tcp_segment *segment)
{
    bool is_early = record->sightings < 2 * KAFKA_MAX_SIGHTINGS;

    if (is_early || (segment->flags & KAFKA_TCP_SYN) != 0) {
        *recent_slot(deferred, segment) = (struct recent){kafka_sighting_of(segment), record};
    }
    if (is_early) {
        record->sightings++;
    }
}

/*
 * Returns a record that has only the opposite direction of the segment, with the same client but another server; or
 * NULL. This is how a redirected connection is captured (net/track/assign.h).
 */
static struct kafka_deferred_record *find_other_half(const struct kafka_deferred *deferred,
                                                     const struct kafka_tcp_segment *segment, bool is_from_client)
{
    const struct kafka_endpoint *client = is_from_client ? &segment->source : &segment->destination;
    struct kafka_deferred_record *record = deferred->newest[client->port];

    for (unsigned i = 0; record != NULL && i < MAX_SEARCHED_RECORDS; i++) {
        unsigned side = kafka_deferred_client(record);
        unsigned opposite_sender = is_from_client ? !side : side;
        if (record->senders == 1U << opposite_sender && kafka_endpoints_equal(&record->ends[side], client)) {
            return record;
        }
        record = older_on_port(record, client->port);
    }
    return NULL;
}

/* Returns a record that is another leg or half of the segment's connection, or NULL. */
static struct kafka_deferred_record *find_sibling(struct kafka_deferred *deferred,
                                                  const struct kafka_deferred_record *own,
                                                  const struct kafka_tcp_segment *segment)
{
    struct kafka_deferred_record *sibling = find_leg(deferred, own, segment);
    bool may_be_half = (own == NULL || own->senders == 0) && (segment->flags & KAFKA_TCP_ACK) != 0;

    if (sibling == NULL && may_be_half) {
        sibling = find_other_half(deferred, segment, true);
    }
    if (sibling == NULL && may_be_half) {
        sibling = find_other_half(deferred, segment, false);
    }
    return sibling != NULL && sibling->state != KAFKA_TRACKED ? sibling : NULL;
}

/* Joins two rings. Only a record that is alone is certain not to be in the other's ring. */
static void join_siblings(struct kafka_deferred_record *later, struct kafka_deferred_record *earlier)
{
    struct kafka_deferred_record *next = later->sibling;

    if (later->sibling == later || earlier->sibling == earlier) {
        struct kafka_deferred_record *joining = later->sibling == later ? later : earlier;
        joining->is_counted_elsewhere = true;
        later->sibling = earlier->sibling;
        earlier->sibling = next;
    }
}

static bool starts_with_request(const struct kafka_tcp_segment *segment)
{
    struct kafka_proxy_header header;
    size_t start = segment->captured > 0 ? kafka_proxy_header_read(segment->payload, segment->captured, &header) : 0;

    return kafka_starts_with_request(segment->payload + start, segment->captured - start);
}

/* Starts to track a deferred record if a segment shows that it may lead to a broker. */
static void examine(struct kafka_deferred *deferred, struct kafka_deferred_record *record,
                    const struct kafka_tcp_segment *segment)
{
    struct kafka_deferred_record *sibling = find_sibling(deferred, record, segment);
    bool is_tracked_half = record->senders == 0 && kafka_tcp_completes_connection(deferred->tracked, segment);

    if (sibling != NULL) {
        join_siblings(record, sibling);
    }
    remember_segment(deferred, record, segment);
    if (starts_with_request(segment)) {
        kafka_deferred_follow_port(deferred, segment->destination.port);
    } else if (is_tracked_half || kafka_copies_has_sighting(deferred->tracked, segment)) {
        track_record(deferred, record);
    }
}

/* Starts to track a deferred connection that is another leg or half of a tracked segment's. */
static void track_sibling(struct kafka_deferred *deferred, const struct kafka_tcp_segment *segment)
{
    if (deferred->last_block == NULL) {
        return;
    }
    struct kafka_deferred_record *sibling = find_sibling(deferred, NULL, segment);
    if (sibling != NULL && sibling->state == KAFKA_DEFERRED) {
        track_record(deferred, sibling);
    }
}

static bool has_followed_port(struct kafka_deferred *deferred, const struct kafka_tcp_segment *segment)
{
    return is_followed(deferred, segment->source.port) || is_followed(deferred, segment->destination.port);
}

bool kafka_deferred_admit(struct kafka_deferred *deferred, const struct kafka_tcp_segment *segment)
{
    struct kafka_deferred_record *record = record_of(deferred, segment);
    struct kafka_deferred_record *replaced = NULL;

    if (record != NULL && kafka_deferred_is_reused(record, segment)) {
        g_hash_table_remove(deferred->records, record);
        replaced = g_steal_pointer(&record);
    }
    if (record == NULL && !has_followed_port(deferred, segment)) {
        record = add_record(deferred, segment, replaced);
    }
    if (record == NULL || record->state == KAFKA_TRACKED) {
        track_sibling(deferred, segment);
        return true;
    }
    if (record->state == KAFKA_DEFERRED && segment->error == NULL) {
        examine(deferred, record, segment);
    }
    return record->state == KAFKA_TRACKED;
}

bool kafka_deferred_store(struct kafka_deferred *deferred, const struct kafka_tcp_segment *segment)
{
    struct kafka_deferred_record *record = record_of(deferred, segment);

    if (record == NULL || record->state != KAFKA_DEFERRED) {
        return record != NULL && record->state == KAFKA_IGNORED;
    }
    /* A failed handshake is reported on any port, because the port may be a broker's that is not configured. */
    if (segment->error == NULL && kafka_deferred_may_fail(record, segment)) {
        track_record(deferred, record);
        return false;
    }
    kafka_deferred_add(record, segment, deferred->scratch);
    return true;
}

bool kafka_deferred_follows_gap(const struct kafka_deferred *deferred, const struct kafka_tcp_segment *segment)
{
    const struct kafka_deferred_record *record = record_of(deferred, segment);

    return record != NULL && kafka_deferred_lacks_opening(record, segment);
}

uint32_t kafka_deferred_first_frame(const struct kafka_deferred *deferred, const struct kafka_endpoint *one,
                                    const struct kafka_endpoint *other)
{
    const struct kafka_deferred_record *record = find_record(deferred, one, other);

    return record != NULL ? record->first_frame : 0;
}

void kafka_deferred_for_each_tls(const struct kafka_deferred *deferred, kafka_port_cb *callback, void *context)
{
    for (const struct block *block = deferred->last_block; block != NULL; block = block->previous) {
        for (unsigned i = 0; i < block->count; i++) {
            const struct kafka_deferred_record *record = &block->records[i];
            bool is_counted = record->state == KAFKA_TRACKED || record->is_counted_elsewhere;
            if (record->is_tls && !is_counted) {
                callback(context, record->ends[!kafka_deferred_client(record)].port);
            }
        }
    }
}
