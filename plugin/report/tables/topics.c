/* SPDX-License-Identifier: GPL-2.0-or-later */
/* kafka,topics: totals for each partition, API and client. */
#include "compat.h"

#include "report/tables/tables.h"

#include "containers/hash.h"
#include "history/group/offsets.h"
#include "model/groups.h"
#include "model/partitions.h"
#include "report/topic_selection.h"
#include "report/totals.h"
#include "wire/schema/errors.h"

enum {
    COLUMN_TOPIC,
    COLUMN_PARTITION,
    COLUMN_API,
    COLUMN_ADDRESS,
    COLUMN_CLIENT_ID,
    COLUMN_GROUP,
    COLUMN_RECORDS,
    COLUMN_LAG,
    COLUMN_END_LAG,
    COLUMN_FETCH_LAG,
    COLUMN_BYTES,
    COLUMN_ABORTED,
    COLUMN_BEFORE_FETCH_OFFSET,
    COLUMN_NOT_ACQUIRED,
    COLUMN_DUPLICATE,
    COLUMN_FAILED,
    COLUMN_UNACKNOWLEDGED,
    COLUMN_ASSUMED,
    COLUMN_REFETCHED,
    COLUMN_SKIPPED,
    COLUMN_BATCHES,
    COLUMN_PER_BATCH,
    COLUMN_UNCOMPRESSED_BYTES,
    COLUMN_CODEC,
    COLUMN_FIRST_OFFSET,
    COLUMN_LAST_OFFSET,
    COLUMN_AGE,
    COLUMN_CORRUPT_BATCHES,
    COLUMN_ERRORS,
    COLUMN_COUNT
};

static const struct kafka_column columns[COLUMN_COUNT] = {
    [COLUMN_TOPIC] = {"topic", KAFKA_CELL_TOPIC, "Topic name", .text = KAFKA_SHOW_ALWAYS},
    [COLUMN_PARTITION] = {"partition", KAFKA_CELL_INTEGER, "Partition index", .text = KAFKA_SHOW_ALWAYS},
    [COLUMN_API] = {"api", KAFKA_CELL_STRING, "API name; null in a log file", .text = KAFKA_SHOW_IF_NOTABLE},
    [COLUMN_ADDRESS] = {"address", KAFKA_CELL_STRING, "IP address of the client", .text = KAFKA_SHOW_IF_NOTABLE},
    [COLUMN_CLIENT_ID] = {"client_id", KAFKA_CELL_STRING, "Client ID", .text = KAFKA_SHOW_IF_NOTABLE},
    [COLUMN_GROUP] = {"group", KAFKA_CELL_STRINGS, "Groups that the client may be consuming for; null if over 100",
                      .text = KAFKA_SHOW_IF_ROOM},
    [COLUMN_RECORDS] = {"records", KAFKA_CELL_INTEGER, "Records delivered, acknowledged, sent with acks=0 or stored",
                        .text = KAFKA_SHOW_ALWAYS},
    [COLUMN_LAG] = {"lag", KAFKA_CELL_INTEGER, "High watermark minus the group's committed offset, at its last commit",
                    .text = KAFKA_SHOW_IF_NOTABLE, .unit = "offsets"},
    [COLUMN_END_LAG] = {"end_lag", KAFKA_CELL_INTEGER, "Like `lag`, but at the end of the capture or period",
                        .text = KAFKA_SHOW_IF_NOTABLE, .unit = "offsets"},
    [COLUMN_FETCH_LAG] = {"fetch_lag", KAFKA_CELL_INTEGER,
                          "High watermark minus the client's fetch position in the last response",
                          .text = KAFKA_SHOW_IF_NOTABLE, .unit = "offsets"},
    [COLUMN_BYTES] = {"bytes", KAFKA_CELL_INTEGER, "Size of all valid batches on the wire", .text = KAFKA_SHOW_IF_ROOM,
                      .unit = "bytes"},
    [COLUMN_ABORTED] = {"aborted", KAFKA_CELL_INTEGER,
                        "Records of aborted transactions, for read_committed and in log files",
                        .text = KAFKA_SHOW_IF_NOTABLE},
    [COLUMN_BEFORE_FETCH_OFFSET] = {"before_fetch_offset", KAFKA_CELL_INTEGER,
                                    "Records that precede the fetch offset in their batch", .text = KAFKA_SHOW_NEVER},
    [COLUMN_NOT_ACQUIRED] = {"not_acquired", KAFKA_CELL_INTEGER,
                             "Records sent to a share consumer that did not acquire them", .text = KAFKA_SHOW_NEVER},
    [COLUMN_DUPLICATE] = {"duplicate", KAFKA_CELL_INTEGER,
                          "Records in idempotent retries of a batch that was already acknowledged",
                          .text = KAFKA_SHOW_IF_NOTABLE},
    [COLUMN_FAILED] = {"failed", KAFKA_CELL_INTEGER, "Produced records that got an error, counting each attempt",
                       .text = KAFKA_SHOW_IF_NOTABLE},
    [COLUMN_UNACKNOWLEDGED] = {"unacknowledged", KAFKA_CELL_INTEGER,
                               "Produced records whose expected response is not in the capture",
                               .text = KAFKA_SHOW_IF_NOTABLE},
    [COLUMN_ASSUMED] = {"assumed", KAFKA_CELL_INTEGER,
                        "Of `records`, those assumed delivered because the fetch offset was not captured",
                        .text = KAFKA_SHOW_IF_NOTABLE},
    [COLUMN_REFETCHED] = {"refetched", KAFKA_CELL_INTEGER,
                          "Of `records`, those delivered to this client before; null if it may be several consumers",
                          .text = KAFKA_SHOW_IF_NOTABLE},
    [COLUMN_SKIPPED] = {"skipped", KAFKA_CELL_INTEGER, "Offsets that the client jumped over after OFFSET_OUT_OF_RANGE",
                        .text = KAFKA_SHOW_IF_NOTABLE, .unit = "offsets"},
    [COLUMN_BATCHES] = {"batches", KAFKA_CELL_INTEGER, "Number of valid batches, including transaction markers",
                        .text = KAFKA_SHOW_NEVER},
    [COLUMN_PER_BATCH] = {"per_batch", KAFKA_CELL_INTEGER, "Average number of records per batch",
                          .text = KAFKA_SHOW_NEVER},
    [COLUMN_UNCOMPRESSED_BYTES] = {"uncompressed_bytes", KAFKA_CELL_INTEGER, "Size without compression",
                                   .text = KAFKA_SHOW_ALWAYS, .unit = "bytes", .only_with = "decompress=yes"},
    [COLUMN_CODEC] = {"codec", KAFKA_CELL_STRINGS, "Compression codecs", .text = KAFKA_SHOW_NEVER},
    [COLUMN_FIRST_OFFSET] = {"first_offset", KAFKA_CELL_INTEGER, "Lowest log offset of `records`",
                             .text = KAFKA_SHOW_NEVER},
    [COLUMN_LAST_OFFSET] = {"last_offset", KAFKA_CELL_INTEGER, "Highest log offset of `records`",
                            .text = KAFKA_SHOW_NEVER},
    [COLUMN_AGE] = {"age", KAFKA_CELL_SECONDS, "Maximum time from record creation to fetch", .text = KAFKA_SHOW_NEVER},
    [COLUMN_CORRUPT_BATCHES] = {"corrupt_batches", KAFKA_CELL_INTEGER,
                                "Batches that are malformed or have a bad checksum", .text = KAFKA_SHOW_IF_NOTABLE},
    [COLUMN_ERRORS] = {"errors", KAFKA_CELL_STRINGS, "Errors of the partition and their counts",
                       .text = KAFKA_SHOW_IF_NOTABLE},
};

enum { OPTION_TOPIC, OPTION_GROUP, OPTION_DECOMPRESS, OPTION_FOLLOWERS };

static const struct kafka_option options[] = {
    [OPTION_TOPIC] = {"topic", KAFKA_OPTION_STRING, .description = "Only this topic, given by name or ID"},
    [OPTION_GROUP] = {"group", KAFKA_OPTION_STRING, .description = "Only the consumers of this group"},
    [OPTION_DECOMPRESS] = {"decompress", KAFKA_OPTION_CHOICE, "Decompress batches to measure and validate them",
                           .default_value = "no", .choices = "no|yes"},
    [OPTION_FOLLOWERS] = KAFKA_FOLLOWERS_OPTION,
};

/* The key of all maps; each uses some of the members. Strings are interned, and there is no padding. */
struct key {
    const struct kafka_topic *topic;
    intptr_t partition;
    const char *api;
    const struct kafka_client *client;   /* NULL in a log file */
    const char *group;                   /* in a row: the share group, or the group of a commit */
    struct kafka_connection *connection; /* in a row: stands in for the client if the request is missing */
};

/* A value and the number of the message that it came from, which is 0 if there is no value. */
struct sample {
    int64_t value;
    uint32_t clock;
};

struct row {
    struct key key;
    enum kafka_set_origin origin;
    const struct kafka_topic *topic_id; /* the ID that key.topic was resolved from, or NULL */
    struct kafka_totals totals;
    struct sample fetch_lag;
    int64_t out_of_range; /* fetch offset that was just rejected, or -1 */
    int64_t skipped;
    uint32_t ports[2];  /* client ports of the current and the previous connection, or 0 */
    bool is_concurrent; /* two connections alternated, so the row covers several consumers */
};

struct topics {
    uint32_t clock;
    /* The high watermarks that pass the filter, which may select a cluster. Their "frames" are values of `clock`. */
    struct kafka_model *watermarks;
    GHashTable *watermark_topics; /* set of its struct kafka_topic */
    GHashTable *rows;             /* set of struct row */
    GHashTable *commits;          /* partition and group → the last struct sample */
    GHashTable *fetched;          /* set of the partitions and groups of Fetch rows; filled at the end */
    struct kafka_topic_selection selection;
    uint64_t without_group; /* consumers' rows that group= skipped because their group is unknown */
};

static unsigned hash_key(const void *key)
{
    return kafka_hash(key, sizeof(struct key));
}

static gboolean keys_equal(const void *a, const void *b)
{
    return memcmp(a, b, sizeof(struct key)) == 0;
}

static struct sample latest(struct sample one, struct sample other)
{
    return one.clock > other.clock ? one : other;
}

static void set_commit(const struct topics *topics, const struct key *key, struct sample commit)
{
    struct sample *known = g_hash_table_lookup(topics->commits, key);

    if (known != NULL) {
        *known = latest(*known, commit);
    } else {
        g_hash_table_insert(topics->commits, g_memdup2(key, sizeof *key), g_memdup2(&commit, sizeof commit));
    }
}

/* Returns the partition of a key in topics->watermarks. The key must have a topic. */
static struct kafka_partition *watermark_partition(const struct topics *topics, const struct key *key)
{
    return kafka_partition_intern(topics->watermarks->topics,
                                  &(struct kafka_partition_ref){key->topic->ref, (int32_t)key->partition});
}

static void add_watermark(struct kafka_report *report, const struct key *key, int64_t offset)
{
    struct topics *topics = report->state;

    if (topics->watermarks == NULL) {
        topics->watermarks = wmem_new0(report->scope, struct kafka_model);
        topics->watermarks->scope = report->scope;
        topics->watermarks->topics = kafka_topics_new(report->scope, kafka_report_history()->model->topic_ids,
                                                      kafka_report_history()->model->strings);
    }
    struct kafka_partition *partition = watermark_partition(topics, key);
    if (partition->log == NULL) {
        g_hash_table_add(topics->watermark_topics, (void *)partition->topic);
    }
    kafka_partition_set_watermark(topics->watermarks, partition, offset, topics->clock);
}

static struct row *ensure_row(const struct topics *topics, const struct key *key, enum kafka_set_origin origin)
{
    struct row *row = g_hash_table_lookup(topics->rows, key);

    if (row == NULL) {
        row = g_memdup2(&(struct row){*key, origin, .out_of_range = -1}, sizeof *row);
        kafka_totals_init(&row->totals);
        g_hash_table_add(topics->rows, row);
    }
    return row;
}

static void free_row(void *row)
{
    kafka_totals_clear(&((struct row *)row)->totals);
    g_free(row);
}

static void add_fetch(struct row *row, const struct kafka_record_set *set, uint32_t port, uint32_t clock)
{
    if (set->high_watermark >= 0 && set->error == 0) {
        row->fetch_lag = (struct sample){set->fetch_lag, clock};
    }
    if (row->out_of_range >= 0 && set->fetch_offset > row->out_of_range) {
        row->skipped = kafka_add64(row->skipped, set->fetch_offset - row->out_of_range);
    }
    row->out_of_range = set->error == KAFKA_ERROR_OFFSET_OUT_OF_RANGE ? set->fetch_offset : -1;
    if (port != row->ports[0]) {
        row->is_concurrent = row->is_concurrent || port == row->ports[1];
        row->ports[1] = row->ports[0];
        row->ports[0] = port;
    }
}

static void add_set(struct kafka_report *report, const struct kafka_tapped *message, const struct kafka_record_set *set,
                    struct key key)
{
    struct topics *topics = report->state;

    key.topic = kafka_report_topic(set->partition->topic);
    key.partition = set->ref.partition;
    if (set->high_watermark >= 0 && set->error == 0 && key.topic != NULL) {
        add_watermark(report, &key, set->high_watermark);
    }
    if (set->origin == KAFKA_SET_SNAPSHOT || (set->is_replication && report->options[OPTION_FOLLOWERS].number == 0)) {
        return;
    }
    struct row *row = ensure_row(topics, &key, set->origin);
    kafka_totals_add(&row->totals, &report->scan, message, set, report->options[OPTION_DECOMPRESS].number != 0);
    if (set->origin == KAFKA_SET_FETCH) {
        add_fetch(row, set, message->pinfo->destport, topics->clock);
    }
}

static void add_commits(const struct topics *topics, const struct kafka_tapped *response)
{
    const struct kafka_exchange *exchange = response->pdu->exchange;
    wmem_array_t *commits = exchange->state->offsets;
    int16_t api_key = exchange->api_key == KAFKA_API_END_TXN ? KAFKA_API_TXN_OFFSET_COMMIT : KAFKA_API_OFFSET_COMMIT;

    for (uint32_t i = 0; i < kafka_list_count(commits); i++) {
        const struct kafka_group_offset *commit = wmem_array_index(commits, i);
        struct key key = {kafka_report_topic(commit->partition->topic), commit->partition->index,
                          .group = commit->group->id};
        set_commit(topics, &key, (struct sample){commit->offset, topics->clock});
        if (exchange->api_key != KAFKA_API_OFFSET_FETCH) {
            key.api = kafka_api_text(api_key);
            key.client = response->decoded->sender->client;
            (void)ensure_row(topics, &key, KAFKA_SET_FETCH);
        }
    }
}

static void on_message(struct kafka_report *report, const struct kafka_tapped *message)
{
    struct topics *topics = report->state;
    const struct kafka_exchange *exchange = message->pdu->exchange;
    wmem_array_t *sets = kafka_scan_sets(message);
    struct key key = {0};

    topics->clock++;
    if (message->pdu->kind == KAFKA_PDU_RESPONSE && exchange != NULL && exchange->state != NULL) {
        add_commits(topics, message);
    }
    if (message->connection != NULL && sets != NULL) {
        key.api = kafka_api_text(kafka_tapped_api_key(message));
        key.client = exchange != NULL ? message->decoded->sender->client : NULL;
        key.group = kafka_identity_name(message, KAFKA_IDENTITY_GROUP_ID);
        key.connection = exchange == NULL ? message->connection : NULL;
    }
    for (uint32_t i = 0; i < kafka_list_count(sets); i++) {
        add_set(report, message, wmem_array_index(sets, i), key);
    }
}

/* Merges a row into the one with another key, and frees it. */
static void move_row(const struct topics *topics, struct row *row, const struct key *key)
{
    struct row *target = ensure_row(topics, key, row->origin);

    if (target->ports[0] != row->ports[0] || row->ports[1] != 0) {
        target->ports[1] = row->ports[1] != 0 ? row->ports[1] : target->ports[0];
        target->ports[0] = row->ports[0];
    }
    if (row->key.topic != key->topic) {
        /* Under another topic ID, the same offsets are different records. */
        if (target->topic_id != NULL && target->topic_id != row->key.topic) {
            kafka_offset_set_clear(&target->totals.delivered);
        }
        target->topic_id = row->key.topic;
    }
    kafka_totals_merge(&target->totals, &row->totals);
    target->fetch_lag = latest(target->fetch_lag, row->fetch_lag);
    target->skipped = kafka_add64(target->skipped, row->skipped);
    target->is_concurrent = target->is_concurrent || row->is_concurrent;
    g_hash_table_remove(topics->rows, row);
}

/* Completes a row's totals. If its requests are missing, moves it to the client that uses its connection. */
static void settle_row(void *data, void *context)
{
    const struct kafka_report *report = context;
    const struct topics *topics = report->state;
    struct row *row = data;
    struct kafka_model *model = kafka_report_history()->model;
    struct kafka_connection *connection =
        row->key.connection != NULL ? kafka_connection_original(row->key.connection) : NULL;
    struct key key = row->key;

    kafka_totals_settle(&row->totals);
    if (connection == NULL) {
        return;
    }
    if (connection->is_replication && report->options[OPTION_FOLLOWERS].number == 0) {
        g_hash_table_remove(topics->rows, row);
        return;
    }
    const struct kafka_identity *sender =
        connection->identity != NULL ? connection->identity : kafka_connection_sender(connection, model, NULL);
    key.connection = NULL;
    key.client = sender->client;
    key.group = row->origin == KAFKA_SET_SHARE_FETCH && sender->group != NULL ? sender->group->id : NULL;
    move_row(topics, row, &key);
}

/* Moves a row to its topic's name, if that is known by now. */
static void resolve_row(void *data, void *topics)
{
    struct row *row = data;
    struct key key = row->key;

    key.topic = kafka_use_topic_name(key.topic);
    if (key.topic != row->key.topic) {
        move_row(topics, row, &key);
    }
}

static void resolve_commit(void *data, void *context)
{
    const struct topics *topics = context;
    struct key resolved = *(const struct key *)data;

    resolved.topic = kafka_use_topic_name(resolved.topic);
    set_commit(topics, &resolved, *(struct sample *)g_hash_table_lookup(topics->commits, data));
}

/* A name finds the high watermarks of its IDs only once these have looked it up. */
static void link_topic(void *topic, void *context _U_)
{
    (void)kafka_topic_named(topic);
}

/* Invokes a callback that may modify the set. */
static void for_each(GHashTable *set, GFunc callback, void *context)
{
    GList *members = g_hash_table_get_keys(set);

    g_list_foreach(members, callback, context);
    g_list_free(members);
}

static int compare_rows(const void *a, const void *b)
{
    const struct key *one = a;
    const struct key *other = b;
    int order =
        g_strcmp0(one->topic != NULL ? one->topic->text : NULL, other->topic != NULL ? other->topic->text : NULL);

    order = order != 0 ? order : (one->partition > other->partition) - (one->partition < other->partition);
    order = order != 0 ? order : (int)((const struct row *)a)->origin - (int)((const struct row *)b)->origin;
    order = order != 0 ? order : g_strcmp0(one->api, other->api);
    if (one->client != NULL && other->client != NULL) {
        order = order != 0 ? order : g_strcmp0(one->client->id, other->client->id);
        order = order != 0 ? order : g_strcmp0(one->client->address, other->client->address);
    }
    return order != 0 ? order : g_strcmp0(one->group, other->group);
}

/* Returns the struct kafka_group * of a fetching client, or NULL. Only its other requests name them. */
static wmem_array_t *client_groups(const struct row *row)
{
    return row->origin == KAFKA_SET_FETCH ? row->key.client->groups : NULL;
}

/* Returns the client's groups that have an offset for the partition, or else all. The caller frees the sorted list. */
static GList *find_groups(const struct topics *topics, const struct row *row)
{
    wmem_array_t *groups = client_groups(row);
    GList *all = NULL;
    GList *found = NULL;

    if (row->key.group != NULL) {
        return g_list_append(NULL, (void *)row->key.group);
    }
    if (kafka_list_count(groups) > KAFKA_MAX_CLIENT_GROUPS) {
        return NULL;
    }
    for (uint32_t i = 0; i < kafka_list_count(groups); i++) {
        const char *id = (*(const struct kafka_group **)wmem_array_index(groups, i))->id;
        all = g_list_prepend(all, (void *)id);
        if (g_hash_table_contains(topics->commits, &(struct key){row->key.topic, row->key.partition, .group = id})) {
            found = g_list_prepend(found, (void *)id);
        }
    }
    if (found != NULL) {
        g_list_free(all);
    }
    return g_list_sort(found != NULL ? found : all, (GCompareFunc)strcmp);
}

/* A row of commits stands in for a consumer whose Fetches, if any, were not captured or cannot be matched. */
static bool is_commit(const struct row *row)
{
    return row->origin == KAFKA_SET_FETCH && row->key.group != NULL;
}

static void mark_fetched(void *data, void *context)
{
    const struct topics *topics = context;
    const struct row *row = data;
    GList *groups = is_commit(row) ? NULL : find_groups(topics, row);

    for (; groups != NULL; groups = g_list_delete_link(groups, groups)) {
        const struct key key = {row->key.topic, row->key.partition, .group = groups->data};
        void *stored;
        if (g_hash_table_lookup_extended(topics->commits, &key, &stored, NULL)) {
            g_hash_table_add(topics->fetched, stored);
        }
    }
}

/* Returns whether a Fetch row covers a row of commits. In a transaction, a producer commits for the consumer. */
static bool is_covered(const struct topics *topics, struct key key)
{
    if (key.api == kafka_api_text(KAFKA_API_TXN_OFFSET_COMMIT)) {
        return g_hash_table_contains(topics->fetched, &(struct key){key.topic, key.partition, .group = key.group});
    }
    key.api = kafka_api_text(KAFKA_API_FETCH);
    key.group = NULL;
    return g_hash_table_contains(topics->rows, &key);
}

static bool is_selected(const struct kafka_report *report, const struct row *row, GList *groups)
{
    struct topics *topics = report->state;
    const char *group = report->options[OPTION_GROUP].text;
    bool is_consumer = row->origin == KAFKA_SET_FETCH || row->origin == KAFKA_SET_SHARE_FETCH;
    bool is_match = group == NULL || g_list_find(groups, kafka_model_intern(kafka_report_history()->model,
                                                                            kafka_name_of(group))) != NULL;
    bool may_match = is_match || (is_consumer && groups == NULL);

    if (!may_match || (is_commit(row) && is_covered(topics, row->key)) ||
        !kafka_topic_selection_includes_row(&topics->selection, row->key.topic)) {
        return false;
    }
    topics->without_group += !is_match;
    return is_match;
}

/* Negative unless exactly one of the groups has an offset for the partition and the high watermark is up to date. */
static int64_t find_lag(const struct topics *topics, const struct row *row, const GList *groups, bool at_end)
{
    struct key key = {row->key.topic, .partition = row->key.partition};
    const struct sample *commit = NULL;
    unsigned matches = 0;

    for (; groups != NULL; groups = groups->next) {
        key.group = groups->data;
        const struct sample *found = g_hash_table_lookup(topics->commits, &key);
        if (found != NULL) {
            commit = found;
            matches++;
        }
    }
    if (matches != 1 || key.topic == NULL || topics->watermarks == NULL) {
        return -1;
    }
    const struct kafka_partition *partition = watermark_partition(topics, &key);
    /* With several IDs, the name belongs to topics in several clusters, or to one that was recreated. */
    if (kafka_topic_predecessor(kafka_topic_resolve(partition->topic)) != NULL ||
        kafka_partition_watermark(partition, UINT32_MAX).frame == 0) {
        return -1;
    }
    /* A commit that precedes all high watermarks is compared with the first one. */
    uint32_t first;
    KAFKA_LOWER_BOUND(first, topics->clock, kafka_partition_watermark(partition, first).frame == 0);
    const struct kafka_log_offset lag =
        kafka_partition_lag(partition, commit->value, at_end ? UINT32_MAX : MAX(commit->clock, first));
    return lag.frame != 0 ? lag.offset : -1;
}

/* Consumers of different groups may share a host and a client ID, and each of them receives every record. */
static int64_t find_refetched(const struct row *row, const GList *groups)
{
    wmem_array_t *all = client_groups(row);
    bool has_one_group = kafka_list_count(all) == 1;
    bool is_ambiguous = row->is_concurrent || (groups != NULL ? groups->next != NULL : all != NULL) ||
                        (!has_one_group && row->ports[1] != 0);

    return is_ambiguous && row->totals.refetched != 0 ? -1 : row->totals.refetched;
}

static gboolean list_error(void *code, void *count, void *list)
{
    kafka_elements_add(list, NULL, "%s %zu", kafka_error_text((int16_t)GPOINTER_TO_INT(code)), GPOINTER_TO_SIZE(count));
    return FALSE;
}

static struct kafka_cell count_if(bool applies, int64_t count)
{
    return kafka_cell_nonnegative(applies ? count : -1);
}

static void add_row(void *data, void *context)
{
    struct kafka_report *report = context;
    const struct row *row = data;
    const struct kafka_totals *totals = &row->totals;
    const struct kafka_client *client = row->key.client;
    bool is_produce = row->origin == KAFKA_SET_PRODUCE;
    bool is_fetch = row->origin == KAFKA_SET_FETCH;
    bool is_share = row->origin == KAFKA_SET_SHARE_FETCH;
    GList *groups = find_groups(report->state, row);
    struct kafka_elements group_names = {0};
    struct kafka_elements codecs = {0};
    struct kafka_elements errors = {0};
    int64_t all_records = totals->without_acks;

    for (const GList *group = groups; group != NULL; group = group->next) {
        kafka_elements_add(&group_names, NULL, "%s", (const char *)group->data);
    }
    for (int codec = -1; (codec = g_bit_nth_lsf(totals->codecs, codec)) >= 0;) {
        kafka_elements_add(&codecs, NULL, "%s", kafka_codec_name((enum kafka_codec)codec));
    }
    if (totals->errors != NULL) {
        g_tree_foreach(totals->errors, list_error, &errors);
    }
    for (size_t i = 0; i < KAFKA_STATUS_COUNT; i++) {
        all_records += totals->records[i];
    }
    struct kafka_cell cells[COLUMN_COUNT] = {
        [COLUMN_TOPIC] =
            kafka_cell_topic(kafka_use_topic_name(row->topic_id) == row->key.topic ? row->topic_id : row->key.topic),
        [COLUMN_PARTITION] = kafka_cell_nonnegative(row->key.partition),
        [COLUMN_API] = kafka_cell_string(row->key.api),
        [COLUMN_ADDRESS] = kafka_cell_string(client != NULL ? kafka_client_address(client) : NULL),
        [COLUMN_CLIENT_ID] = kafka_cell_string(client != NULL ? client->id : NULL),
        [COLUMN_GROUP] = kafka_cell_if(groups != NULL, kafka_cell_strings(&group_names)),
        [COLUMN_RECORDS] = count_if(totals->records[KAFKA_STATUS_UNKNOWN] == 0, kafka_totals_records(totals)),
        [COLUMN_LAG] = count_if(is_fetch, find_lag(report->state, row, groups, false)),
        [COLUMN_END_LAG] = count_if(is_fetch, find_lag(report->state, row, groups, true)),
        [COLUMN_FETCH_LAG] = count_if(row->fetch_lag.clock != 0, row->fetch_lag.value),
        [COLUMN_BYTES] = kafka_cell_integer(totals->bytes),
        [COLUMN_ABORTED] = count_if(!is_produce && !is_share, totals->records[KAFKA_STATUS_ABORTED]),
        [COLUMN_BEFORE_FETCH_OFFSET] = count_if(is_fetch, totals->records[KAFKA_STATUS_BEFORE_FETCH_OFFSET]),
        [COLUMN_NOT_ACQUIRED] = count_if(is_share, totals->records[KAFKA_STATUS_NOT_ACQUIRED]),
        [COLUMN_DUPLICATE] = count_if(is_produce, totals->records[KAFKA_STATUS_DUPLICATE]),
        [COLUMN_FAILED] = count_if(is_produce, totals->records[KAFKA_STATUS_FAILED]),
        [COLUMN_UNACKNOWLEDGED] = count_if(is_produce, totals->records[KAFKA_STATUS_UNACKNOWLEDGED]),
        [COLUMN_ASSUMED] = count_if(is_fetch, totals->inferred),
        [COLUMN_REFETCHED] = count_if(is_fetch || is_share, find_refetched(row, groups)),
        [COLUMN_SKIPPED] = count_if(is_fetch && (row->skipped == 0 || !row->is_concurrent), row->skipped),
        [COLUMN_BATCHES] = kafka_cell_integer(totals->batches),
        [COLUMN_PER_BATCH] = count_if(totals->batches > 0, all_records / MAX(totals->batches, 1)),
        [COLUMN_UNCOMPRESSED_BYTES] = kafka_cell_nonnegative(totals->uncompressed_bytes),
        [COLUMN_CODEC] = kafka_cell_strings(&codecs),
        [COLUMN_FIRST_OFFSET] = count_if(totals->last_offset >= 0, totals->first_offset),
        [COLUMN_LAST_OFFSET] = kafka_cell_nonnegative(totals->last_offset),
        [COLUMN_AGE] = kafka_cell_milliseconds(totals->max_age),
        [COLUMN_CORRUPT_BATCHES] = kafka_cell_integer(totals->corrupt_batches),
        [COLUMN_ERRORS] = kafka_cell_strings(&errors),
    };
    for (size_t i = COLUMN_RECORDS; is_commit(row) && i < COLUMN_COUNT; i++) {
        cells[i] = kafka_cell_if(i == COLUMN_LAG || i == COLUMN_END_LAG, cells[i]);
    }
    if (is_selected(report, row, groups)) {
        kafka_report_add_row(report, cells);
    }
    kafka_elements_clear(&group_names);
    kafka_elements_clear(&codecs);
    kafka_elements_clear(&errors);
    g_list_free(groups);
}

static void finish(struct kafka_report *report)
{
    struct topics *topics = report->state;

    for_each(topics->rows, settle_row, report);
    for_each(topics->rows, resolve_row, topics);
    for_each(topics->commits, resolve_commit, topics);
    for_each(topics->watermark_topics, link_topic, NULL);
    for_each(topics->rows, mark_fetched, topics);
    kafka_report_add_sorted(report, topics->rows, compare_rows, add_row);
    kafka_tap_warn_about_aborts(&report->warnings);
    kafka_topic_selection_warn(&topics->selection, &report->warnings, "row", "rows");
    if (topics->without_group > 0) {
        kafka_warn(&report->warnings,
                   "group= skipped %" PRIu64
                   " row%s of consumers whose group is unknown; omit it, or also capture the group's coordinator",
                   topics->without_group, topics->without_group == 1 ? "" : "s");
    }
}

static void init(struct kafka_report *report)
{
    struct topics *topics = report->state;

    topics->rows = g_hash_table_new_full(hash_key, keys_equal, free_row, NULL);
    topics->commits = g_hash_table_new_full(hash_key, keys_equal, g_free, g_free);
    topics->fetched = g_hash_table_new(hash_key, keys_equal);
    topics->watermark_topics = g_hash_table_new(kafka_direct_hash, g_direct_equal);
    kafka_topic_selection_init(&topics->selection, report->options[OPTION_TOPIC].text);
}

static void clear(struct kafka_report *report)
{
    struct topics *topics = report->state;

    g_hash_table_destroy(topics->rows);
    g_hash_table_destroy(topics->commits);
    g_hash_table_destroy(topics->fetched);
    g_hash_table_destroy(topics->watermark_topics);
    kafka_topic_selection_clear(&topics->selection);
}

const struct kafka_table kafka_topics_table = {
    .name = "kafka,topics",
    .title = "Topics",
    .dialog_order = "topic partition api client_id group records bytes lag end_lag failed duplicate assumed errors",
    .columns = columns,
    .column_count = array_length(columns),
    .options = options,
    .option_count = array_length(options),
    .dialog_arguments = ",decompress=yes",
    .reads_records = true,
    .supports_log_files = true,
    .state_size = sizeof(struct topics),
    .init = init,
    .on_message = on_message,
    .finish = finish,
    .clear = clear,
};
