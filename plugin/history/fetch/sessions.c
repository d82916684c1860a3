/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "history/fetch/sessions.h"

#include <stdlib.h>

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

#define NOT_REMOVED UINT32_MAX

/* A period during which a partition was in a session. */
struct interval {
    uint32_t from;  /* session clock when the partition was added */
    uint32_t to;    /* session clock when the partition was removed, or NOT_REMOVED */
    uint32_t frame; /* frame of the request that added the partition */
};

/* A current or former partition of a session. */
struct session_entry {
    const struct kafka_session *session;
    struct kafka_topic_partition at;
    const struct kafka_session_entry_list *entry_list; /* newest list that contains this entry */
    uint32_t requested_at;                             /* session clock when a request last listed the partition */
    int64_t fetch_offset;                              /* most recently requested offset */
    struct interval *intervals;                        /* oldest first */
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
    int32_t id;
    bool is_share;
    bool from_start;    /* the opening request was captured */
    bool is_incomplete; /* MAX_INTERVALS was reached, or requests are missing or truncated */
    uint32_t first_frame;
    uint32_t clock; /* logical time: number of fetch requests so far */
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
    struct kafka_topics *topics;
    wmem_map_t *entries; /* set of struct session_entry, keyed by session, topic and partition */
    const struct kafka_field *fetch_id;
    const struct kafka_field *fetch_epoch;
    const struct kafka_field *share_epoch;
    const struct kafka_field *acknowledge_epoch;
    const struct kafka_field *fetch_offset;
    const struct kafka_field *fetch_wait;
    const struct kafka_field *fetch_replica;
    const struct kafka_field *fetch_replica_state;
    const struct kafka_field *fetch_min_bytes;
    const struct kafka_field *fetch_isolation;
    const struct kafka_field *share_wait;
    const struct kafka_field *share_error;
    const struct kafka_field *acknowledge_error;
};

struct kafka_connection_sessions {
    wmem_map_t *fetch; /* session ID → struct kafka_session */
    wmem_map_t *share; /* group and member ID → struct kafka_session */
};

struct change {
    struct kafka_topic_ref topic;
    int32_t partition;
    int64_t fetch_offset;
    bool is_forgotten;
};

/* The session-related fields of a request. */
struct request {
    const struct kafka_sessions *sessions;
    const struct kafka_message_info *info;
    int32_t id;
    int32_t epoch;
    bool has_epoch;
    bool is_truncated;
    int32_t max_wait;
    int32_t min_bytes;
    int32_t replica;
    bool reads_committed;
    struct kafka_topic_ref group;
    struct kafka_topic_ref member;
    wmem_array_t *changes; /* struct change */
    char *share_key;       /* group and member ID, which identify a share session; NULL for Fetch */
};

struct kafka_fetch_offsets {
    uint32_t count;
    uint32_t next;  /* index to try first: responses usually follow the order of the request */
    uint32_t steps; /* remaining search budget */
    struct requested_offset {
        const struct kafka_topic *topic;
        int32_t partition;
        int64_t fetch_offset;
    } list[];
};

static unsigned hash_entry(const void *key)
{
    const struct session_entry *entry = key;

    return KAFKA_HASH_WORDS((uintptr_t)entry->session, (uintptr_t)entry->at.topic, entry->at.partition);
}

static gboolean entries_equal(const void *a, const void *b)
{
    const struct session_entry *one = a;
    const struct session_entry *other = b;

    return one->session == other->session && kafka_topic_partitions_equal(&one->at, &other->at);
}

struct kafka_sessions *kafka_sessions_new(wmem_allocator_t *scope, struct kafka_topics *topics)
{
    struct kafka_sessions *sessions = wmem_new0(scope, struct kafka_sessions);

    sessions->scope = scope;
    sessions->topics = topics;
    sessions->entries = wmem_map_new(scope, hash_entry, entries_equal);
    sessions->fetch_id = kafka_field_at(kafka_apis[KAFKA_API_FETCH].request, "SessionId");
    sessions->fetch_epoch = kafka_field_at(kafka_apis[KAFKA_API_FETCH].request, "SessionEpoch");
    sessions->share_epoch = kafka_field_at(kafka_apis[KAFKA_API_SHARE_FETCH].request, "ShareSessionEpoch");
    sessions->acknowledge_epoch = kafka_field_at(kafka_apis[KAFKA_API_SHARE_ACKNOWLEDGE].request, "ShareSessionEpoch");
    sessions->fetch_offset = kafka_field_at(kafka_apis[KAFKA_API_FETCH].request, "Topics.Partitions.FetchOffset");
    sessions->fetch_wait = kafka_field_at(kafka_apis[KAFKA_API_FETCH].request, "MaxWaitMs");
    sessions->fetch_replica = kafka_field_at(kafka_apis[KAFKA_API_FETCH].request, "ReplicaId");
    sessions->fetch_replica_state = kafka_field_at(kafka_apis[KAFKA_API_FETCH].request, "ReplicaState.ReplicaId");
    sessions->fetch_min_bytes = kafka_field_at(kafka_apis[KAFKA_API_FETCH].request, "MinBytes");
    sessions->fetch_isolation = kafka_field_at(kafka_apis[KAFKA_API_FETCH].request, "IsolationLevel");
    sessions->share_wait = kafka_field_at(kafka_apis[KAFKA_API_SHARE_FETCH].request, "MaxWaitMs");
    sessions->share_error = kafka_field_at(kafka_apis[KAFKA_API_SHARE_FETCH].response, "ErrorCode");
    sessions->acknowledge_error = kafka_field_at(kafka_apis[KAFKA_API_SHARE_ACKNOWLEDGE].response, "ErrorCode");
    return sessions;
}

static struct kafka_topic_ref get_string(const struct request *request, const struct kafka_leaf *leaf)
{
    return (struct kafka_topic_ref){request->info->body.cursor.data + leaf->value.offset, leaf->value.length, false};
}

static bool is_epoch(const struct kafka_sessions *sessions, const struct kafka_field *field)
{
    return field == sessions->fetch_epoch || field == sessions->share_epoch || field == sessions->acknowledge_epoch;
}

static void on_request_leaf(void *context, const struct kafka_partition_ref *ref, const struct kafka_leaf *leaf)
{
    struct request *request = context;
    const struct kafka_sessions *sessions = request->sessions;
    const struct kafka_field *field = leaf->field;

    if (field == sessions->fetch_id) {
        request->id = (int32_t)leaf->integer;
    } else if (is_epoch(sessions, field)) {
        request->epoch = (int32_t)leaf->integer;
        request->has_epoch = true;
    } else if (field == sessions->fetch_wait || field == sessions->share_wait) {
        request->max_wait = (int32_t)leaf->integer;
    } else if (field == sessions->fetch_min_bytes) {
        request->min_bytes = (int32_t)leaf->integer;
    } else if (field == sessions->fetch_isolation) {
        request->reads_committed = leaf->integer == 1;
    } else if (field->meaning == KAFKA_MEANING_GROUP_ID) {
        request->group = get_string(request, leaf);
    } else if (field->meaning == KAFKA_MEANING_MEMBER_ID) {
        request->member = get_string(request, leaf);
    } else if (field->meaning == KAFKA_MEANING_PARTITION && ref->topic.bytes != NULL) {
        /* Forgotten partitions are plain array elements; fetched partitions are struct members. */
        struct change change = {ref->topic, ref->partition, -1, leaf->index >= 0};
        wmem_array_append_one(request->changes, change);
    } else if (field == sessions->fetch_offset && wmem_array_get_count(request->changes) > 0) {
        struct change *last = wmem_array_index(request->changes, wmem_array_get_count(request->changes) - 1);
        last->fetch_offset = leaf->integer;
    } else if (field == sessions->fetch_replica || field == sessions->fetch_replica_state) {
        request->replica = (int32_t)leaf->integer;
    }
}

static struct session_entry *find_entry(const struct kafka_sessions *sessions, const struct kafka_session *session,
                                        const struct kafka_topic *topic, int32_t partition)
{
    const struct session_entry key = {.session = session, .at = {topic, partition}};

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
                          const struct kafka_topic *topic, const struct change *change)
{
    struct session_entry *entry = find_entry(sessions, session, topic, change->partition);

    if (entry == NULL || !is_active(entry)) {
        if (session->intervals == MAX_INTERVALS) {
            session->is_incomplete = true;
            return;
        }
        if (entry == NULL) {
            entry = wmem_new0(sessions->scope, struct session_entry);
            entry->session = session;
            entry->at = (struct kafka_topic_partition){topic, change->partition};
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
    entry->requested_at = session->clock;
    entry->fetch_offset = change->fetch_offset;
}

static void forget_partition(const struct kafka_sessions *sessions, struct kafka_session *session,
                             const struct kafka_topic *topic, int32_t partition)
{
    struct session_entry *entry = find_entry(sessions, session, topic, partition);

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

static const struct change *get_change(const struct request *request, unsigned index)
{
    return wmem_array_index(request->changes, index);
}

/* Partitions are grouped by topic, so `previous` is reused until the topic changes. */
static const struct kafka_topic *intern_topic(const struct request *request, unsigned index,
                                              const struct kafka_topic *previous)
{
    const struct kafka_topic_ref *topic = &get_change(request, index)->topic;

    return index > 0 && topic->bytes == get_change(request, index - 1)->topic.bytes
               ? previous
               : kafka_topic_intern(request->sessions->topics, topic);
}

static void apply_changes(struct kafka_session *session, const struct request *request)
{
    const struct kafka_topic *topic = NULL;

    compact_entries(request->sessions, session);
    session->clock++;
    for (unsigned i = 0; i < wmem_array_get_count(request->changes); i++) {
        const struct change *change = get_change(request, i);
        topic = intern_topic(request, i, topic);
        if (change->is_forgotten) {
            forget_partition(request->sessions, session, topic, change->partition);
        } else {
            add_partition(request->sessions, session, request->info->at.frame, topic, change);
        }
    }
}

/* Returns the fetch offsets of a sessionless request, or NULL if it has none. */
static struct kafka_fetch_offsets *copy_fetch_offsets(const struct request *request)
{
    unsigned count = wmem_array_get_count(request->changes);
    const struct kafka_topic *topic = NULL;

    if (count == 0) {
        return NULL;
    }
    struct kafka_fetch_offsets *requested =
        wmem_alloc(request->sessions->scope, sizeof *requested + count * sizeof *requested->list);
    requested->count = count;
    requested->next = 0;
    requested->steps = count + MAX_EXTRA_STEPS;
    for (unsigned i = 0; i < count; i++) {
        topic = intern_topic(request, i, topic);
        requested->list[i] =
            (struct requested_offset){topic, get_change(request, i)->partition, get_change(request, i)->fetch_offset};
    }
    return requested;
}

static struct kafka_session *new_session(const struct request *request, bool from_start)
{
    struct kafka_session *session = wmem_new0(request->sessions->scope, struct kafka_session);

    session->is_share = request->share_key != NULL;
    session->from_start = from_start;
    session->first_frame = request->info->at.frame;
    compact_entries(request->sessions, session);
    return session;
}

static void drop_session(const struct kafka_connection_sessions *connection, int32_t id, const char *share_key)
{
    if (share_key != NULL) {
        wmem_map_remove(connection->share, share_key);
    } else {
        wmem_map_remove(connection->fetch, GINT_TO_POINTER(id));
    }
}

static void store_session(const struct kafka_connection_sessions *connection, const struct request *request,
                          struct kafka_session *session)
{
    if (request->share_key != NULL) {
        wmem_map_insert(connection->share, wmem_strdup(request->sessions->scope, request->share_key), session);
    } else {
        wmem_map_insert(connection->fetch, GINT_TO_POINTER(request->id), session);
    }
}

/* A fetch session is not stored until the response assigns its ID. */
static struct kafka_session *open_session(const struct kafka_connection_sessions *connection,
                                          const struct request *request)
{
    struct kafka_session *session = new_session(request, true);

    drop_session(connection, request->id, request->share_key);
    if (session->is_share) {
        store_session(connection, request, session);
    }
    return session;
}

/* Returns the session that a request continues or closes, creating it if it predates the capture. */
static struct kafka_session *continue_session(const struct kafka_connection_sessions *connection,
                                              const struct request *request)
{
    struct kafka_session *session = request->share_key != NULL
                                        ? wmem_map_lookup(connection->share, request->share_key)
                                        : wmem_map_lookup(connection->fetch, GINT_TO_POINTER(request->id));

    if (session == NULL) {
        session = new_session(request, false);
        session->id = request->id;
        store_session(connection, request, session);
    }
    return session;
}

static struct kafka_session_snapshot *update_session(struct kafka_connection_sessions *connection,
                                                     const struct request *request)
{
    struct kafka_session_snapshot *snapshot = wmem_new0(request->sessions->scope, struct kafka_session_snapshot);
    bool is_last = request->epoch == KAFKA_SESSION_EPOCH_FINAL;

    snapshot->is_opening = request->epoch == KAFKA_SESSION_EPOCH_INITIAL;
    struct kafka_session *session =
        snapshot->is_opening ? open_session(connection, request) : continue_session(connection, request);
    snapshot->session = session;
    snapshot->epoch = request->epoch;
    snapshot->previous_frame = session->last_frame;
    if (kafka_session_is_incremental(request->epoch) && session->last_frame != 0) {
        snapshot->expected_epoch = kafka_session_next_epoch(session->last_epoch);
        session->is_incomplete = session->is_incomplete || snapshot->expected_epoch != request->epoch;
        session->gap_at = snapshot->expected_epoch != request->epoch ? session->clock : session->gap_at;
    }
    if (request->info->api_key != KAFKA_API_SHARE_ACKNOWLEDGE && !is_last) {
        session->gap_at = request->is_truncated ? session->clock : session->gap_at;
        apply_changes(session, request);
        session->is_incomplete = session->is_incomplete || request->is_truncated;
    }
    if (is_last) {
        drop_session(connection, request->id, request->share_key);
    }
    session->last_epoch = request->epoch;
    session->last_frame = request->info->at.frame;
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
    connection->share = wmem_map_new(scope, kafka_str_hash, g_str_equal);
    return connection;
}

static char *new_share_key(const struct request *request)
{
    return wmem_strdup_printf(NULL, "%.*s %.*s", (int)request->group.length,
                              request->group.bytes != NULL ? (const char *)request->group.bytes : "",
                              (int)request->member.length,
                              request->member.bytes != NULL ? (const char *)request->member.bytes : "");
}

struct kafka_fetch_request kafka_sessions_track_request(struct kafka_sessions *sessions,
                                                        struct kafka_connection_sessions **connection,
                                                        const struct kafka_message_info *info)
{
    struct request request = {
        .sessions = sessions, .info = info, .replica = -1, .changes = wmem_array_new(NULL, sizeof(struct change))};
    struct kafka_fetch_request found = {.replica = -1};
    enum kafka_walk_result result = kafka_walk_partitions(&info->body, on_request_leaf, &request);

    request.is_truncated = result != KAFKA_WALK_COMPLETE;
    if (result != KAFKA_WALK_MALFORMED) {
        bool is_share = info->api_key != KAFKA_API_FETCH;
        found.max_wait = request.max_wait > 0 ? request.max_wait : 0;
        found.min_bytes = request.min_bytes;
        found.replica = request.replica;
        found.is_consumer = request.replica == -1 && !request.is_truncated;
        found.reads_committed = request.reads_committed;
        if (!request.has_epoch || (!is_share && request.id == 0 && request.epoch != KAFKA_SESSION_EPOCH_INITIAL)) {
            found.offsets = copy_fetch_offsets(&request);
        } else {
            *connection = *connection != NULL ? *connection : new_connection(sessions->scope);
            request.share_key = is_share ? new_share_key(&request) : NULL;
            found.session = update_session(*connection, &request);
            /* The request that closes a fetch session is itself a full, sessionless fetch (KIP-227). */
            found.offsets =
                !is_share && request.epoch == KAFKA_SESSION_EPOCH_FINAL ? copy_fetch_offsets(&request) : NULL;
            wmem_free(NULL, request.share_key);
        }
    }
    wmem_destroy_array(request.changes);
    return found;
}

struct share_response {
    const struct kafka_sessions *sessions;
    bool has_error;
    int16_t error;
};

static void on_share_response_leaf(void *context, const struct kafka_partition_ref *ref, const struct kafka_leaf *leaf)
{
    struct share_response *response = context;

    (void)ref;
    if (leaf->field == response->sessions->share_error || leaf->field == response->sessions->acknowledge_error) {
        response->has_error = true;
        response->error = (int16_t)leaf->integer;
    }
}

bool kafka_sessions_share_error(const struct kafka_sessions *sessions, const struct kafka_body *body, int16_t *error)
{
    struct share_response response = {.sessions = sessions};

    (void)kafka_walk_partitions(body, on_share_response_leaf, &response);
    *error = response.error;
    return response.has_error;
}

bool kafka_sessions_track_response(struct kafka_sessions *sessions, struct kafka_connection_sessions *connection,
                                   struct kafka_session_snapshot *snapshot, int16_t error, int32_t session_id)
{
    struct kafka_session *session = snapshot->session;

    if (snapshot->is_opening && error == 0 && (session->is_share || session_id != 0)) {
        snapshot->is_open = true;
        if (!session->is_share) {
            session->id = session_id;
            snapshot->id = session_id;
            wmem_map_insert(connection->fetch, GINT_TO_POINTER(session_id), session);
        }
    } else if (snapshot->is_opening && !session->is_share) {
        free_session(sessions, session);
        wmem_free(sessions->scope, snapshot);
        return false;
    }
    if (kafka_session_is_lost(error)) {
        snapshot->error = error;
        /* A lost share session is replaced when the client reopens it under the same key. */
        if (!session->is_share && wmem_map_lookup(connection->fetch, GINT_TO_POINTER(session->id)) == session) {
            drop_session(connection, session->id, NULL);
        }
    }
    return true;
}

bool kafka_sessions_fetch_offset(const struct kafka_sessions *sessions, const struct kafka_session_snapshot *snapshot,
                                 struct kafka_fetch_offsets *requested, const struct kafka_partition_ref *ref,
                                 int64_t *offset)
{
    const struct kafka_topic *topic = kafka_topic_find(sessions->topics, &ref->topic);

    if (topic == NULL) {
        return false;
    }
    if (snapshot != NULL && requested == NULL) {
        const struct session_entry *entry = find_entry(sessions, snapshot->session, topic, ref->partition);
        *offset = entry != NULL ? entry->fetch_offset : -1;
        /* A later in-flight request may have overwritten the offset. */
        return entry != NULL && entry->requested_at <= snapshot->clock &&
               entry->requested_at > snapshot->session->gap_at && *offset >= 0;
    }
    for (uint32_t i = 0; requested != NULL && i < requested->count && requested->steps > 0; i++, requested->steps--) {
        const struct requested_offset *item = &requested->list[(requested->next + i) % requested->count];
        if (item->topic == topic && item->partition == ref->partition) {
            requested->next = (requested->next + i + 1) % requested->count;
            *offset = item->fetch_offset;
            return *offset >= 0;
        }
    }
    return false;
}

uint32_t kafka_session_find_added_frame(const struct kafka_sessions *sessions,
                                        const struct kafka_session_snapshot *snapshot,
                                        const struct kafka_topic_ref *topic, int32_t partition)
{
    const struct kafka_topic *found = kafka_topic_find(sessions->topics, topic);
    const struct session_entry *entry =
        found != NULL ? find_entry(sessions, snapshot->session, found, partition) : NULL;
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
        if (count > 0 && entry->at.topic == list[count - 1].entry->at.topic) {
            topic = list[count - 1].topic;
        } else if (g_hash_table_contains(first, entry->at.topic)) {
            topic = GPOINTER_TO_UINT(g_hash_table_lookup(first, entry->at.topic));
            is_in_order = false;
        } else {
            g_hash_table_insert(first, (void *)entry->at.topic, GUINT_TO_POINTER(topic));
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

    limit = limit < snapshot->partition_count ? limit : snapshot->partition_count;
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
            cached->topics[cached->topic_count++].topic = list[i].entry->at.topic;
        }
        cached->topics[cached->topic_count - 1].end = i + 1;
        cached->partitions[i] = list[i].entry->at.partition;
    }
    wmem_free(NULL, list);
    session->cached_at = snapshot->changed_at;
    session->cached_limit = limit;
    return cached;
}
