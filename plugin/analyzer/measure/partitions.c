/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Merges a meter's partition rows under the names known so far, and computes the lag of groups.
 *
 * A consumer's row is attributed to those of the client's groups that have an offset for the partition. If there is
 * exactly one, the lag is the distance from its commit to the high watermark. The lag at the end also includes later
 * writes that the same broker acknowledged. Lag is unknown for a topic that was recreated or read in several clusters.
 */
#include "analyzer/measure/rows.h"

#include "model/partitions.h"

/* Counts the offsets that several parts received as refetched, unless the parts have different topic IDs. */
static void merge_offsets(struct kafka_partition_row *sum, struct kafka_metered_partition *part)
{
    struct kafka_metered_partition *first = sum->source;

    if (first == NULL || (first->key.topic != part->key.topic && first->key.topic != sum->key.topic &&
                          part->key.topic != sum->key.topic)) {
        sum->source = part;
    } else {
        kafka_add_known(&sum->reading.refetched, kafka_offset_set_merge(&first->delivered, &part->delivered));
    }
}

static void merge_reading(struct kafka_reading *sum, const struct kafka_reading *part)
{
    struct kafka_connection *latest =
        part->connections[0] != NULL ? kafka_connection_original(part->connections[0]) : NULL;

    if (sum->connections[0] != latest || part->connections[1] != NULL) {
        sum->connections[1] = part->connections[1] != NULL ? part->connections[1] : sum->connections[0];
        sum->connections[0] = latest;
    }
    if (part->lag_frame > sum->lag_frame) {
        sum->fetch_lag = part->fetch_lag;
        sum->lag_frame = part->lag_frame;
    }
    if (part->has_age) {
        sum->max_age = sum->has_age ? MAX(sum->max_age, part->max_age) : part->max_age;
        sum->has_age = true;
    }
    kafka_add_known(&sum->refetched, part->refetched);
    sum->redelivered += part->redelivered;
    sum->skipped = kafka_add64(sum->skipped, part->skipped);
    sum->frame = MAX(sum->frame, part->frame);
    sum->may_have_skipped |= part->may_have_skipped;
    sum->is_concurrent |= part->is_concurrent;
}

static void add_part(const struct kafka_meter *meter, const struct kafka_rows *rows,
                     struct kafka_metered_partition *part)
{
    bool is_replication = (part->topic != NULL && part->topic->is_replication) || kafka_is_replica_key(part->key);

    if (is_replication && !meter->options.followers) {
        return;
    }
    struct kafka_partition_row *row = kafka_rows_get(rows, kafka_meter_resolve(meter, part->key));
    if (row->totals.scope == NULL) {
        *row = (struct kafka_partition_row){row->key, part->origin, .shown = row->key.topic,
                                            .is_commit = part->topic == NULL, .reading.fetch_lag = -1};
        kafka_totals_init(&row->totals, rows->scope);
    }
    row->shown = kafka_shown_topic(row->shown, part->key.topic);
    row->is_replication |= is_replication;
    kafka_totals_merge(&row->totals, meter->history, &part->totals);
    merge_reading(&row->reading, &part->reading);
    KAFKA_FOR_EACH (const struct kafka_jump, provisional, part->provisional) {
        const struct kafka_jump jump = kafka_jump_resolve(meter->history->model, provisional);
        kafka_reading_add_jump(&row->reading, &jump);
    }
    if (meter->options.counts_refetched) {
        merge_offsets(row, part);
    }
}

static const struct kafka_partition *partition_of(const struct kafka_meter *meter, struct kafka_row_key key)
{
    return kafka_partition_get(meter->history->model->topics, key.topic, key.partition);
}

static int compare_groups(const void *one, const void *other)
{
    return kafka_names_compare((*(const struct kafka_group *const *)one)->id,
                               (*(const struct kafka_group *const *)other)->id);
}

/*
 * Sets row->groups. Fetch requests name no group, so this uses the client's groups that have an offset for the
 * partition, or else all of them.
 */
static void find_groups(const struct kafka_meter *meter, wmem_allocator_t *scope, struct kafka_partition_row *row)
{
    wmem_array_t *all = row->origin == KAFKA_SET_FETCH ? row->key.client->groups : NULL;
    wmem_array_t *others = NULL;

    if (row->key.group != NULL) {
        kafka_list_add(&row->groups, scope, (const void *)&row->key.group, sizeof(void *));
        row->has_offsets = row->is_commit;
        return;
    }
    if (kafka_list_count(all) > KAFKA_MAX_CLIENT_GROUPS) {
        return;
    }
    KAFKA_FOR_EACH (const struct kafka_group, group, all) {
        bool has_offset =
            kafka_meter_find_commits(meter, group, partition_of(meter, row->key)).latest.committed.frame != 0;
        kafka_list_add(has_offset ? &row->groups : &others, scope, (const void *)&group, sizeof(void *));
    }
    row->has_offsets = row->groups != NULL;
    if (!row->has_offsets) {
        row->groups = others;
    }
    if (row->groups != NULL) {
        wmem_array_sort(row->groups, compare_groups);
    }
}

/* Returns end - offset, or -1 if `end` is below the offset and therefore stale. */
static int64_t distance(int64_t offset, int64_t end)
{
    return end >= offset ? end - offset : -1;
}

/*
 * Returns the lag at the time of a commit, or -1. If the meter had no high watermark then, as when the topic's name was
 * unknown, uses the model's, or else the meter's first.
 */
static int64_t lag_at(const struct kafka_meter *meter, const struct kafka_commit *commit,
                      const struct kafka_metered_log *log)
{
    if (commit->watermark >= 0) {
        return distance(commit->committed.offset, commit->watermark);
    }
    const struct kafka_log_offset known =
        kafka_partition_watermark(partition_of(meter, log->key), commit->committed.frame);
    bool is_usable = known.frame >= log->first.frame && !kafka_topic_is_shared(log->key.topic, KAFKA_USE_READ);
    return distance(commit->committed.offset, is_usable ? known.offset : log->first.offset);
}

struct kafka_lags kafka_meter_find_lags(const struct kafka_meter *meter, const struct kafka_rows *written,
                                        struct kafka_row_key key)
{
    const struct kafka_partition *partition = partition_of(meter, key);
    const struct kafka_metered_log *log = key.topic != NULL ? kafka_meter_find_log(meter, partition) : NULL;
    const struct kafka_metered_commits commits = kafka_meter_find_commits(meter, key.group, partition);

    /* Report the lags as unknown if an offset is missing, or may belong to another cluster or a deleted topic. */
    if (log == NULL || commits.latest.committed.frame == 0 || kafka_meter_mixes(meter, key.topic) ||
        kafka_topic_predecessor(kafka_topic_resolve(key.topic)) != NULL) {
        return (struct kafka_lags){-1, -1, -1};
    }
    /*
     * Extend the log to the highest acknowledged write, because a consumer that stopped fetching sees no new high
     * watermark. Require the same broker, because another one may be in a different cluster.
     */
    const struct kafka_written_end *write = kafka_rows_find(written, kafka_partition_key(partition, NULL));
    bool has_write = write != NULL && kafka_peers_equal(&write->connection->broker, &log->source->broker);
    return (struct kafka_lags){
        lag_at(meter, &commits.first, log), lag_at(meter, &commits.latest, log),
        distance(commits.latest.committed.offset, MAX(log->latest.offset, has_write ? write->offset : -1))};
}

static void add_write(const struct kafka_rows *written, const struct kafka_partition_row *row)
{
    struct kafka_written_end *end =
        kafka_rows_get(written, (struct kafka_row_key){.topic = row->key.topic, .partition = row->key.partition});

    if (row->totals.last_offset >= end->offset) {
        end->offset = row->totals.last_offset + 1;
        end->connection = row->reading.connections[0];
    }
}

/*
 * Returns whether a row of commits has a matching Fetch row. A transactional commit comes from a producer, so it is
 * matched by group instead of by client, in `fetched`: a set of groups and partitions.
 */
static bool is_covered(const struct kafka_rows *rows, const struct kafka_rows *fetched, struct kafka_row_key key)
{
    if (key.api_key == KAFKA_API_TXN_OFFSET_COMMIT) {
        return kafka_rows_find(
                   fetched,
                   (struct kafka_row_key){.group = key.group, .topic = key.topic, .partition = key.partition}) != NULL;
    }
    key.api_key = KAFKA_API_FETCH;
    key.group = NULL;
    return kafka_rows_find(rows, key) != NULL;
}

wmem_array_t *kafka_meter_read_partitions(const struct kafka_meter *meter, const struct kafka_rows *written)
{
    wmem_allocator_t *scope = written->scope;
    const struct kafka_rows rows = kafka_rows_new(scope, sizeof(struct kafka_partition_row));
    const struct kafka_rows fetched = kafka_rows_new(scope, sizeof(struct kafka_row_key));

    KAFKA_FOR_EACH (struct kafka_metered_partition, part, meter->partitions.list) {
        add_part(meter, &rows, part);
    }
    KAFKA_FOR_EACH (struct kafka_partition_row, row, rows.list) {
        find_groups(meter, scope, row);
        if (row->reading.connections[1] != NULL && kafka_meter_mixes(meter, row->key.topic)) {
            row->reading.refetched = row->reading.skipped = row->reading.fetch_lag = -1;
        }
        if (row->origin != KAFKA_SET_FETCH || (row->reading.skipped > 0 && row->reading.is_concurrent)) {
            row->reading.skipped = -1;
        }
        if (row->origin == KAFKA_SET_PRODUCE && row->totals.last_offset >= 0 && row->totals.last_offset < INT64_MAX) {
            add_write(written, row);
        }
        /* Skip rows without committed offsets. Otherwise, each group would add an entry for every partition. */
        bool may_cover = !row->is_commit && row->has_offsets;
        KAFKA_FOR_EACH (const struct kafka_group, group, may_cover ? row->groups : NULL) {
            (void)kafka_rows_get(
                &fetched,
                (struct kafka_row_key){.group = group, .topic = row->key.topic, .partition = row->key.partition});
        }
    }
    KAFKA_FOR_EACH (struct kafka_partition_row, row, rows.list) {
        struct kafka_row_key key = row->key;
        key.group = row->has_offsets && kafka_list_count(row->groups) == 1
                        ? *(const struct kafka_group **)wmem_array_index(row->groups, 0)
                        : NULL;
        row->is_covered = row->is_commit && is_covered(&rows, &fetched, row->key);
        row->lags = key.group != NULL ? kafka_meter_find_lags(meter, written, key) : (struct kafka_lags){-1, -1, -1};
    }
    return rows.list;
}
