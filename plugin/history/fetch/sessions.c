/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "history/fetch/sessions.h"

#include <stdlib.h>
#include <string.h>

#include <glib.h>

#include "containers/hash.h"
#include "wire/session.h"
#include "wire/walk.h"
#include "containers/list.h"

/* Limit on partition additions tracked per session. Real sessions have far fewer partitions. */
#define MAX_INTERVALS 50000

/* Bounds the search when a response lists partitions in a different order than its request. */
#define MAX_EXTRA_STEPS 100000

/* An entry list is compacted when its length exceeds twice the number of active entries plus this slack. */
#define COMPACTION_SLACK 64

/* Fetch offsets kept for each partition while later requests are captured ahead of a response. */
#define MAX_SUPERSEDED 16

#define NOT_REMOVED UINT32_MAX

/* A period during which a partition was in a session. */
struct interval {
    uint32_t from;  /* session clock when the partition was added */
    uint32_t to;    /* session clock when the partition was removed, or NOT_REMOVED */
    uint32_t frame; /* frame of the request that added the partition */
};

struct position {
    uint32_t clock; /* session clock of the request that listed the partition; 0 if there is none */
    int64_t fetch_offset;
};

/* A current or former partition of a session. */
struct session_entry {
    const struct kafka_session *session;
    const struct kafka_partition *partition;
    const struct kafka_session_entry_list *entry_list; /* newest list that contains this entry */
    struct position requested;                         /* most recently */
    struct position *superseded; /* MAX_SUPERSEDED earlier ones, newest first; NULL until needed */
    struct interval *intervals;  /* oldest first */
    uint32_t count;
    uint32_t capacity;
};

/*
 * An append-only list of a session's entries. Once most of them are inactive, the session starts a new list with the
 * active ones, while older snapshots retain the old list. Listing a snapshot thus avoids scanning the entire history.
 */
struct kafka_session_entry_list {
    struct session_entry **entries;
    uint32_t count;
    uint32_t capacity;
};

struct kafka_session {
    const struct kafka_identity *sender; /* of the first captured request */
    int32_t id;
    bool is_share;
    bool from_start;    /* the opening request was captured */
    bool is_incomplete; /* MAX_INTERVALS was reached, or requests are missing or truncated */
    uint32_t first_frame;
    uint32_t clock;       /* logical time: number of fetch requests so far */
    uint32_t answered_at; /* `clock` of the request that was last answered */
    uint32_t changed_at;
    uint32_t gap_at; /* `clock` when requests were last missed; fetch offsets up to then may be stale */
    int32_t last_epoch;
    uint32_t last_frame;
    uint32_t partition_count;
    uint32_t intervals; /* total number of intervals in all entries */
    struct kafka_session_entry_list *entry_list;
    /* Cached result of kafka_session_list(). */
    struct kafka_session_partitions cached;
    uint32_t cached_at; /* changed_at of the cached snapshot, or 0 */
    uint32_t cached_limit;
};

struct kafka_sessions {
    wmem_allocator_t *scope;
    wmem_map_t *entries; /* set of struct session_entry, keyed by session and partition */
};

struct kafka_connection_sessions {
    wmem_map_t *fetch;                 /* session ID → struct kafka_session */
    wmem_map_t *share;                 /* struct kafka_member → struct kafka_session */
    struct kafka_session *opening;     /* the latest fetch session that awaits its ID, or NULL */
    const struct kafka_exchange *last; /* the latest request that did not close its session, or else the first */
};

struct request {
    const struct kafka_sessions *sessions;
    const struct kafka_decoded *message;
    int32_t id;
    int32_t epoch;
    bool is_share;
    bool is_truncated;
};

struct kafka_fetch_offsets {
    uint32_t count;
    uint32_t next;  /* index to try first: responses usually follow the order of the request */
    uint32_t steps; /* remaining search budget */
    struct requested_offset {
        const struct kafka_partition *partition;
        int64_t fetch_offset;
    } list[];
};

static unsigned hash_entry(const void *key)
{
    const struct session_entry *entry = key;

    return KAFKA_HASH_WORDS((uintptr_t)entry->session, (uintptr_t)entry->partition);
}

static gboolean entries_equal(const void *a, const void *b)
{
    const struct session_entry *one = a;
    const struct session_entry *other = b;

    return one->session == other->session && one->partition == other->partition;
}

struct kafka_sessions *kafka_sessions_new(wmem_allocator_t *scope)
{
    struct kafka_sessions *sessions = wmem_new0(scope, struct kafka_sessions);

    sessions->scope = scope;

    sessions->entries = wmem_map_new(scope, hash_entry, entries_equal);
    return sessions;
}

static struct session_entry *find_entry(const struct kafka_sessions *sessions, const struct kafka_session *session,
                                        const struct kafka_partition *partition)
{
    const struct session_entry key = {.session = session, .partition = partition};

    return wmem_map_lookup(sessions->entries, &key);
}

static void append_entry(const struct kafka_sessions *sessions, struct kafka_session_entry_list *entry_list,
                         struct session_entry *entry)
{
    if (entry_list->count == entry_list->capacity) {
        entry_list->capacity = entry_list->capacity == 0 ? 4 : entry_list->capacity * 2;
        entry_list->entries =
            wmem_realloc(sessions->scope, entry_list->entries, entry_list->capacity * sizeof(struct session_entry *));
    }
    entry_list->entries[entry_list->count++] = entry;
    entry->entry_list = entry_list;
}

static bool is_active(const struct session_entry *entry)
{
    return entry->count > 0 && entry->intervals[entry->count - 1].to == NOT_REMOVED;
}

/* Starts a new entry list if there is none or most entries are inactive. */
static void compact_entries(const struct kafka_sessions *sessions, struct kafka_session *session)
{
    const struct kafka_session_entry_list *last = session->entry_list;

    if (last != NULL && last->count <= 2 * session->partition_count + COMPACTION_SLACK) {
        return;
    }
    session->entry_list = wmem_new0(sessions->scope, struct kafka_session_entry_list);
    for (uint32_t i = 0; last != NULL && i < last->count; i++) {
        if (is_active(last->entries[i])) {
            append_entry(sessions, session->entry_list, last->entries[i]);
        }
    }
}

/* Returns the interval that contains `clock`, or NULL. */
static const struct interval *find_interval(const struct session_entry *entry, uint32_t clock)
{
    uint32_t next;

    KAFKA_LOWER_BOUND(next, entry->count, entry->intervals[next].from <= clock);
    return next > 0 && clock < entry->intervals[next - 1].to ? &entry->intervals[next - 1] : NULL;
}

static void add_partition(const struct kafka_sessions *sessions, struct kafka_session *session, uint32_t frame,
                          const struct kafka_item *item)
{
    struct session_entry *entry = find_entry(sessions, session, item->partition);

    if (entry == NULL || !is_active(entry)) {
        if (session->intervals == MAX_INTERVALS) {
            session->is_incomplete = true;
            return;
        }
        if (entry == NULL) {
            entry = wmem_new0(sessions->scope, struct session_entry);
            entry->session = session;
            entry->partition = item->partition;
            wmem_map_insert(sessions->entries, entry, entry);
        }
        if (entry->entry_list != session->entry_list) {
            append_entry(sessions, session->entry_list, entry);
        }
        if (entry->count == entry->capacity) {
            entry->capacity = entry->capacity == 0 ? 1 : entry->capacity * 2;
            entry->intervals =
                wmem_realloc(sessions->scope, entry->intervals, entry->capacity * sizeof *entry->intervals);
        }
        entry->intervals[entry->count++] = (struct interval){session->clock, NOT_REMOVED, frame};
        session->intervals++;
        session->partition_count++;
        session->changed_at = session->clock;
    }
    if (entry->superseded == NULL && entry->requested.clock != 0 && session->answered_at + 1 < session->clock) {
        entry->superseded = wmem_alloc0_array(sessions->scope, struct position, MAX_SUPERSEDED);
    }
    if (entry->superseded != NULL) {
        memmove(entry->superseded + 1, entry->superseded, (MAX_SUPERSEDED - 1) * sizeof *entry->superseded);
        entry->superseded[0] = entry->requested;
    }
    entry->requested = (struct position){session->clock, item->offset};
}

static void forget_partition(const struct kafka_sessions *sessions, struct kafka_session *session,
                             const struct kafka_partition *partition)
{
    struct session_entry *entry = find_entry(sessions, session, partition);

    if (entry != NULL && is_active(entry)) {
        entry->intervals[entry->count - 1].to = session->clock;
        session->partition_count--;
        session->changed_at = session->clock;
    }
}

/* Frees a session that the broker declined to open. */
static void free_session(const struct kafka_sessions *sessions, struct kafka_session *session)
{
    for (uint32_t i = 0; i < session->entry_list->count; i++) {
        struct session_entry *entry = session->entry_list->entries[i];
        wmem_map_remove(sessions->entries, entry);
        wmem_free(sessions->scope, entry->intervals);
        wmem_free(sessions->scope, entry);
    }
    wmem_free(sessions->scope, session->entry_list->entries);
    wmem_free(sessions->scope, session->entry_list);
    wmem_free(sessions->scope, session);
}

static void apply_changes(struct kafka_session *session, const struct request *request)
{
    wmem_array_t *forgotten = kafka_contents(request->message)->fetch.forgotten;

    compact_entries(request->sessions, session);
    session->clock++;
    KAFKA_FOR_EACH_ITEM (item, request->message) {
        if (item->partition->topic != NULL) {
            add_partition(request->sessions, session, request->message->info.at.frame, item);
        }
    }
    for (uint32_t i = 0; i < kafka_list_count(forgotten); i++) {
        forget_partition(request->sessions, session, *(struct kafka_partition **)wmem_array_index(forgotten, i));
    }
}

/* Returns the fetch offsets of a sessionless request, or NULL if it has none. */
static struct kafka_fetch_offsets *copy_fetch_offsets(const struct request *request)
{
    const struct kafka_contents *contents = kafka_contents(request->message);
    uint32_t count = contents->item_count;

    if (count == 0) {
        return NULL;
    }
    struct kafka_fetch_offsets *requested =
        wmem_alloc(request->sessions->scope, sizeof *requested + count * sizeof *requested->list);
    requested->count = count;
    requested->next = 0;
    requested->steps = count + MAX_EXTRA_STEPS;
    for (unsigned i = 0; i < count; i++) {
        requested->list[i] = (struct requested_offset){contents->items[i].partition, contents->items[i].offset};
    }
    return requested;
}

static struct kafka_session *new_session(const struct request *request, bool from_start)
{
    struct kafka_session *session = wmem_new0(request->sessions->scope, struct kafka_session);

    session->is_share = request->is_share;
    session->sender = request->message->sender;
    session->from_start = from_start;
    session->first_frame = request->message->info.at.frame;
    compact_entries(request->sessions, session);
    return session;
}

static wmem_map_t *session_map(const struct kafka_connection_sessions *connection, const struct request *request)
{
    return request->is_share ? connection->share : connection->fetch;
}

static const void *session_key(const struct request *request)
{
    return request->is_share ? (const void *)request->message->sender->member : GINT_TO_POINTER(request->id);
}

/* A fetch session is not stored until the response assigns its ID. */
static struct kafka_session *open_session(struct kafka_connection_sessions *connection, const struct request *request)
{
    struct kafka_session *session = new_session(request, true);

    wmem_map_remove(session_map(connection, request), session_key(request));
    if (session->is_share) {
        wmem_map_insert(session_map(connection, request), session_key(request), session);
    } else {
        connection->opening = session;
    }
    return session;
}

/* Returns the session that a request continues or closes, creating it if it predates the capture. */
static struct kafka_session *continue_session(struct kafka_connection_sessions *connection,
                                              const struct request *request)
{
    struct kafka_session *session = wmem_map_lookup(session_map(connection, request), session_key(request));

    if (session == NULL) {
        /* The second request may be captured before the response that assigns the ID. */
        bool is_second = !request->is_share && request->epoch == 1 && connection->opening != NULL;
        session = is_second ? g_steal_pointer(&connection->opening) : new_session(request, false);
        session->id = request->id;
        wmem_map_insert(session_map(connection, request), session_key(request), session);
    }
    return session;
}

/*
 * Applies a request to the fetch or share session that it opens, continues or closes, and returns a snapshot of the
 * result. A skipped epoch or a truncated request leaves the session's partition list incomplete.
 */
static struct kafka_session_snapshot *update_session(struct kafka_connection_sessions *connection,
                                                     const struct request *request)
{
    struct kafka_session_snapshot *snapshot = wmem_new0(request->sessions->scope, struct kafka_session_snapshot);
    bool is_last = request->epoch == KAFKA_SESSION_EPOCH_FINAL;

    snapshot->is_opening = request->epoch == KAFKA_SESSION_EPOCH_INITIAL;
    struct kafka_session *session =
        snapshot->is_opening ? open_session(connection, request) : continue_session(connection, request);
    const struct kafka_identity *sender = request->message->sender;
    snapshot->session = session;
    snapshot->has_other_sender =
        sender->client->id != session->sender->client->id || sender->group != session->sender->group;
    snapshot->epoch = request->epoch;
    snapshot->previous_frame = session->last_frame;
    if (kafka_session_is_incremental(request->epoch) && session->last_frame != 0) {
        snapshot->expected_epoch = kafka_session_next_epoch(session->last_epoch);
        if (snapshot->expected_epoch != request->epoch) {
            session->is_incomplete = true;
            session->gap_at = session->clock;
        }
        /* The epochs in between may be in bytes that have not been captured yet. */
        if (request->message->connection->lost_frame > session->last_frame) {
            snapshot->expected_epoch = 0;
        }
    }
    if (request->message->info.api_key != KAFKA_API_SHARE_ACKNOWLEDGE && !is_last) {
        if (request->is_truncated) {
            session->gap_at = session->clock;
        }
        apply_changes(session, request);
        if (request->is_truncated) {
            session->is_incomplete = true;
        }
    }
    /* After a gap, a closed session is kept for the requests that the closing one may have overtaken. */
    if (!is_last) {
        connection->last = request->message->exchange;
        session->last_epoch = request->epoch;
        session->last_frame = request->message->info.at.frame;
    } else if (session->last_frame == 0 || request->message->connection->lost_frame <= session->last_frame) {
        wmem_map_remove(session_map(connection, request), session_key(request));
    }
    snapshot->id = session->id;
    snapshot->is_share = session->is_share;
    snapshot->first_frame = session->first_frame;
    snapshot->clock = session->clock;
    snapshot->changed_at = session->changed_at;
    snapshot->entry_list = session->entry_list;
    snapshot->partition_count = session->partition_count;
    snapshot->is_complete = session->from_start && !session->is_incomplete && !is_last;
    return snapshot;
}

static struct kafka_connection_sessions *new_connection(wmem_allocator_t *scope)
{
    struct kafka_connection_sessions *connection = wmem_new0(scope, struct kafka_connection_sessions);

    connection->fetch = wmem_map_new(scope, kafka_direct_hash, g_direct_equal);
    connection->share = wmem_map_new(scope, kafka_direct_hash, g_direct_equal);
    return connection;
}

struct kafka_fetch_request kafka_sessions_track_request(const struct kafka_decoded *message)
{
    const struct kafka_contents *contents = kafka_contents(message);
    const struct kafka_fetch_parameters *fetch = &contents->fetch;
    struct kafka_connection *connection = message->connection;
    const struct request request = {
        .sessions = message->history->sessions,
        .message = message,
        .id = fetch->session_id,
        .epoch = fetch->epoch,
        .is_share = message->info.api_key != KAFKA_API_FETCH,
        .is_truncated = contents->result != KAFKA_WALK_COMPLETE,
    };
    struct kafka_fetch_request found = {
        .max_wait = MAX(fetch->max_wait, 0),
        .min_bytes = fetch->min_bytes,
        .replica = fetch->replica,
        .is_consumer = fetch->replica == -1 && !request.is_truncated,
        .reads_committed = fetch->reads_committed,
    };

    if (contents->result == KAFKA_WALK_MALFORMED) {
        return (struct kafka_fetch_request){.replica = -1};
    }
    /* A request that later ones have overtaken must not undo their changes. */
    bool is_overtaken = connection->sessions != NULL && message->exchange->number < connection->sessions->last->number;
    bool uses_session = request.is_share || request.id != 0 || request.epoch == KAFKA_SESSION_EPOCH_INITIAL;
    if (fetch->has_epoch && uses_session && !is_overtaken) {
        if (connection->sessions == NULL) {
            connection->sessions = new_connection(request.sessions->scope);
            connection->sessions->last = message->exchange;
        }
        found.session = update_session(connection->sessions, &request);
    }
    /* The request that closes a fetch session is itself a full, sessionless fetch (KIP-227). */
    if (!request.is_share && (found.session == NULL || request.epoch == KAFKA_SESSION_EPOCH_FINAL)) {
        found.offsets = copy_fetch_offsets(&request);
    }
    return found;
}

bool kafka_sessions_track_response(struct kafka_sessions *sessions, struct kafka_connection_sessions *connection,
                                   struct kafka_session_snapshot *snapshot, int16_t error, int32_t session_id)
{
    struct kafka_session *session = snapshot->session;

    session->answered_at = snapshot->clock;
    if (connection->opening == session) {
        connection->opening = NULL;
    }
    if (snapshot->is_opening && error == 0 && (session->is_share || session_id != 0)) {
        snapshot->is_open = true;
        if (!session->is_share) {
            session->id = session_id;
            snapshot->id = session_id;
            wmem_map_insert(connection->fetch, GINT_TO_POINTER(session_id), session);
        }
    } else if (snapshot->is_opening && !session->is_share && session->id == 0) {
        free_session(sessions, session);
        wmem_free(sessions->scope, snapshot);
        return false;
    }
    if (kafka_session_is_lost(error)) {
        snapshot->error = error;
        /* A lost share session is replaced when the client reopens it under the same key. */
        if (!session->is_share && wmem_map_lookup(connection->fetch, GINT_TO_POINTER(session->id)) == session) {
            wmem_map_remove(connection->fetch, GINT_TO_POINTER(session->id));
        }
    }
    return true;
}

bool kafka_sessions_fetch_offset(const struct kafka_sessions *sessions, const struct kafka_session_snapshot *snapshot,
                                 struct kafka_fetch_offsets *requested, const struct kafka_partition *partition,
                                 int64_t *offset)
{
    if (snapshot != NULL && requested == NULL) {
        const struct session_entry *entry = find_entry(sessions, snapshot->session, partition);
        struct position found = entry != NULL ? entry->requested : (struct position){0, -1};
        for (size_t i = 0; found.clock > snapshot->clock && entry->superseded != NULL && i < MAX_SUPERSEDED; i++) {
            found = entry->superseded[i];
        }
        *offset = found.fetch_offset;
        return found.clock <= snapshot->clock && found.clock > snapshot->session->gap_at && *offset >= 0;
    }
    for (uint32_t i = 0; requested != NULL && i < requested->count && requested->steps > 0; i++, requested->steps--) {
        const struct requested_offset *item = &requested->list[(requested->next + i) % requested->count];
        if (item->partition == partition) {
            requested->next = (requested->next + i + 1) % requested->count;
            *offset = item->fetch_offset;
            return *offset >= 0;
        }
    }
    return false;
}

uint32_t kafka_session_find_added_frame(const struct kafka_sessions *sessions,
                                        const struct kafka_session_snapshot *snapshot,
                                        const struct kafka_partition *partition)
{
    const struct session_entry *entry = find_entry(sessions, snapshot->session, partition);
    const struct interval *interval = entry != NULL ? find_interval(entry, snapshot->clock) : NULL;

    return interval != NULL ? interval->frame : 0;
}

/* An entry and its sort key: the position of its topic's first entry, then its own position. */
struct sort_item {
    const struct session_entry *entry;
    uint32_t topic;
    uint32_t index;
};

static int compare_sort_items(const void *a, const void *b)
{
    const struct sort_item *one = a;
    const struct sort_item *other = b;

    if (one->topic != other->topic) {
        return one->topic < other->topic ? -1 : 1;
    }
    return one->index < other->index ? -1 : one->index > other->index;
}

/* Writes up to `limit` entries of a snapshot to `list`, grouped by topic. Returns their number. */
static uint32_t collect_entries(const struct kafka_session_snapshot *snapshot, uint32_t limit, struct sort_item *list)
{
    GHashTable *first = g_hash_table_new(kafka_direct_hash, g_direct_equal);
    uint32_t count = 0;
    bool is_in_order = true;

    for (uint32_t i = 0; i < snapshot->entry_list->count && count < limit; i++) {
        const struct session_entry *entry = snapshot->entry_list->entries[i];
        if (find_interval(entry, snapshot->changed_at) == NULL) {
            continue;
        }
        uint32_t topic = i + 1;
        if (count > 0 && entry->partition->topic == list[count - 1].entry->partition->topic) {
            topic = list[count - 1].topic;
        } else if (g_hash_table_contains(first, entry->partition->topic)) {
            topic = GPOINTER_TO_UINT(g_hash_table_lookup(first, entry->partition->topic));
            is_in_order = false;
        } else {
            g_hash_table_insert(first, (void *)entry->partition->topic, GUINT_TO_POINTER(topic));
        }
        list[count++] = (struct sort_item){entry, topic, i};
    }
    if (!is_in_order) {
        qsort(list, count, sizeof *list, compare_sort_items);
    }
    g_hash_table_destroy(first);
    return count;
}

const struct kafka_session_partitions *kafka_session_list(const struct kafka_sessions *sessions,
                                                          const struct kafka_session_snapshot *snapshot, uint32_t limit)
{
    struct kafka_session *session = snapshot->session;
    struct kafka_session_partitions *cached = &session->cached;

    limit = MIN(limit, snapshot->partition_count);
    if (session->cached_at == snapshot->changed_at && session->cached_limit == limit) {
        return cached;
    }
    struct sort_item *list = wmem_alloc_array(NULL, struct sort_item, (size_t)limit + 1);
    cached->count = collect_entries(snapshot, limit, list);
    cached->topic_count = 0;
    cached->partitions = wmem_realloc(sessions->scope, cached->partitions, ((size_t)limit + 1) * sizeof(int32_t));
    cached->topics =
        wmem_realloc(sessions->scope, cached->topics, ((size_t)limit + 1) * sizeof(struct kafka_session_topic));
    for (uint32_t i = 0; i < cached->count; i++) {
        if (i == 0 || list[i].topic != list[i - 1].topic) {
            cached->topics[cached->topic_count++].topic = list[i].entry->partition->topic;
        }
        cached->topics[cached->topic_count - 1].end = i + 1;
        cached->partitions[i] = list[i].entry->partition->index;
    }
    wmem_free(NULL, list);
    session->cached_at = snapshot->changed_at;
    session->cached_limit = limit;
    return cached;
}
