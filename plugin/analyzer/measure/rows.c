/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "analyzer/measure/rows.h"

#include "containers/hash.h"
#include "model/clusters.h"

#include <string.h>

static unsigned hash_key(const void *key)
{
    return kafka_hash(key, sizeof(struct kafka_row_key));
}

static gboolean keys_equal(const void *a, const void *b)
{
    return memcmp(a, b, sizeof(struct kafka_row_key)) == 0;
}

struct kafka_rows kafka_rows_new(wmem_allocator_t *scope, size_t size)
{
    return (struct kafka_rows){scope, size, wmem_map_new(scope, hash_key, keys_equal),
                               wmem_array_new(scope, sizeof(void *))};
}

void *kafka_rows_find(const struct kafka_rows *rows, struct kafka_row_key key)
{
    return wmem_map_lookup(rows->map, &key);
}

void *kafka_rows_get(const struct kafka_rows *rows, struct kafka_row_key key)
{
    struct kafka_row_key *row = kafka_rows_find(rows, key);

    if (row == NULL) {
        row = wmem_alloc0(rows->scope, rows->size);
        *row = key;
        wmem_map_insert(rows->map, row, row);
        wmem_array_append(rows->list, (const void *)&row, 1);
    }
    return row;
}

const struct kafka_metered_log *kafka_meter_find_log(const struct kafka_meter *meter,
                                                     const struct kafka_partition *partition)
{
    const struct kafka_partition_forms forms = kafka_partition_forms(partition);
    const struct kafka_metered_log *latest = NULL;

    for (unsigned i = 0; i < forms.count; i++) {
        const struct kafka_metered_log *log = kafka_rows_find(&meter->logs, kafka_partition_key(forms.all[i], NULL));
        if (log != NULL && log->latest.frame != 0) {
            if (latest == NULL || log->latest.frame > latest->latest.frame) {
                latest = log;
            }
        }
    }
    return latest;
}

bool kafka_meter_mixes(const struct kafka_meter *meter, const struct kafka_topic *topic)
{
    return (meter->lacks_cluster || kafka_clusters_are_several(meter->cluster)) &&
           kafka_topic_is_shared(topic, KAFKA_USE_READ);
}

struct kafka_metered_commits kafka_meter_find_commits(const struct kafka_meter *meter, const struct kafka_group *group,
                                                      const struct kafka_partition *partition)
{
    const struct kafka_partition_forms forms = kafka_partition_forms(partition);
    struct kafka_metered_commits all = {0};

    for (unsigned i = 0; i < forms.count; i++) {
        const struct kafka_metered_commits *part =
            kafka_rows_find(&meter->commits, kafka_partition_key(forms.all[i], group));
        if (part != NULL) {
            bool is_earlier = all.first.committed.frame == 0 || part->first.committed.frame < all.first.committed.frame;
            if (is_earlier) {
                all.first = part->first;
            }
            if (part->latest.committed.frame > all.latest.committed.frame) {
                all.latest = part->latest;
            }
        }
    }
    return all;
}

const struct kafka_group *kafka_meter_find_committer(const struct kafka_meter *meter, const struct kafka_client *client,
                                                     const struct kafka_partition *partition)
{
    const struct kafka_group *found = NULL;

    if (kafka_list_count(client->groups) > KAFKA_MAX_CLIENT_GROUPS) {
        return NULL;
    }
    KAFKA_FOR_EACH (const struct kafka_group, group, client->groups) {
        if (kafka_meter_find_commits(meter, group, partition).latest.committed.frame == 0) {
            continue;
        }
        if (found != NULL) {
            return NULL;
        }
        found = group;
    }
    return found;
}

struct kafka_row_key kafka_meter_resolve(const struct kafka_meter *meter, struct kafka_row_key key)
{
    struct kafka_model *model = meter->history->model;

    if (key.connection != NULL) {
        struct kafka_connection *connection = kafka_connection_original(key.connection);
        const struct kafka_identity *sender =
            connection->identity != NULL ? connection->identity : kafka_connection_sender(connection, model, NULL);
        key.client = sender->client;
        key.group = key.api_key == KAFKA_API_SHARE_FETCH ? sender->group : NULL;
        key.connection = NULL;
    }
    key.topic = kafka_topic_named(kafka_topic_normalize(model->topics, key.topic));
    return key;
}

bool kafka_is_replica_key(struct kafka_row_key key)
{
    return key.connection != NULL && kafka_connection_original(key.connection)->is_replication;
}

const struct kafka_topic *kafka_shown_topic(const struct kafka_topic *shown, const struct kafka_topic *form)
{
    return shown != NULL && form != NULL && form->ref.is_id ? form : shown;
}

void kafka_reading_add_jump(struct kafka_reading *reading, const struct kafka_jump *jump)
{
    reading->skipped = kafka_add64(reading->skipped, jump->skipped);
    reading->may_have_skipped |= jump->is_unexplained;
}

void kafka_setting_merge(struct kafka_setting *sum, struct kafka_setting part)
{
    if (part.is_known) {
        *sum = sum->is_known
                   ? (struct kafka_setting){true, MIN(sum->lowest, part.lowest), MAX(sum->highest, part.highest)}
                   : part;
    }
}

void kafka_occurrences_merge(struct kafka_occurrences *sum, const struct kafka_occurrences *part)
{
    if (part->count > 0) {
        if (sum->count == 0 || part->first.frame < sum->first.frame) {
            sum->first = part->first;
        }
        if (part->last.frame >= sum->last.frame) {
            sum->last = part->last;
        }
        sum->count += part->count;
    }
}
