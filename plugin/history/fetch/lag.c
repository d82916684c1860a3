/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "history/fetch/lag.h"

#include <string.h>

#include "containers/list.h"
#include "wire/topic_names.h"

/* The last high watermark seen for a partition. */
struct watermark {
    struct kafka_topic_partition key;
    int64_t offset;
    uint32_t frame;
    bool has_id; /* the response identified the topic by `id` */
    const struct kafka_topic *id;
    const struct kafka_topic *previous_id; /* another ID that had a high watermark under this name, or NULL */
};

struct kafka_watermarks {
    wmem_allocator_t *scope;
    struct kafka_topics *topics;
    wmem_map_t *all; /* struct kafka_topic_partition → struct watermark */
    const struct kafka_field *committed;
    const struct kafka_field *committed_in_transaction;
};

struct kafka_watermarks *kafka_watermarks_new(wmem_allocator_t *scope, struct kafka_topics *topics)
{
    struct kafka_watermarks *watermarks = wmem_new0(scope, struct kafka_watermarks);

    watermarks->scope = scope;
    watermarks->topics = topics;
    watermarks->all = wmem_map_new(scope, kafka_topic_partition_hash, kafka_topic_partitions_equal);
    watermarks->committed =
        kafka_field_at(kafka_apis[KAFKA_API_OFFSET_COMMIT].request, "Topics.Partitions.CommittedOffset");
    watermarks->committed_in_transaction =
        kafka_field_at(kafka_apis[KAFKA_API_TXN_OFFSET_COMMIT].request, "Topics.Partitions.CommittedOffset");
    return watermarks;
}

uint32_t kafka_watermarks_update(struct kafka_watermarks *watermarks, const struct kafka_topic_partition *key,
                                 const struct kafka_topic_ref *fetched, int64_t offset, uint32_t frame)
{
    struct watermark *watermark = wmem_map_lookup(watermarks->all, key);

    if (watermark == NULL) {
        watermark = wmem_new0(watermarks->scope, struct watermark);
        watermark->key = *key;
        wmem_map_insert(watermarks->all, &watermark->key, watermark);
    }
    uint32_t previous_frame = watermark->frame;
    watermark->offset = offset;
    watermark->frame = frame;
    watermark->has_id = fetched->is_id;
    if (fetched->is_id &&
        (watermark->id == NULL || memcmp(watermark->id->ref.bytes, fetched->bytes, KAFKA_UUID_SIZE) != 0)) {
        watermark->previous_id = watermark->id;
        watermark->id = kafka_topic_intern(watermarks->topics, fetched);
    }
    return previous_frame;
}

bool kafka_commit_lag_is_valid(const struct kafka_watermarks *watermarks, const struct kafka_commit_lag *lag)
{
    return lag->frame != 0 &&
           (lag->topic_id == NULL || lag->topic_id == lag->topic_partition.topic ||
            kafka_topic_intern_name(watermarks->topics, &lag->topic_id->ref) == lag->topic_partition.topic);
}

const struct kafka_commit_lag *kafka_commit_lag_at(const struct kafka_watermarks *watermarks, wmem_array_t *lags,
                                                   uint32_t index)
{
    const struct kafka_commit_lag *lag = index < kafka_list_count(lags) ? wmem_array_index(lags, index) : NULL;

    return lag != NULL && kafka_commit_lag_is_valid(watermarks, lag) ? lag : NULL;
}

/* Returns whether the name belongs to topics in several clusters, or to one that was recreated. */
static bool is_ambiguous(const struct kafka_watermarks *watermarks, const struct watermark *watermark)
{
    return watermark->previous_id != NULL &&
           kafka_topic_intern_name(watermarks->topics, &watermark->previous_id->ref) == watermark->key.topic;
}

/* State for walking an offset commit request. */
struct commit {
    const struct kafka_watermarks *watermarks;
    struct kafka_topic_cache topic;
    wmem_array_t *lags;
};

static void on_leaf(void *context, const struct kafka_partition_ref *ref, const struct kafka_leaf *leaf)
{
    struct commit *commit = context;
    const struct kafka_watermarks *watermarks = commit->watermarks;

    if (leaf->field != watermarks->committed && leaf->field != watermarks->committed_in_transaction) {
        return;
    }
    struct kafka_topic_partition key = {kafka_topic_intern_cached(watermarks->topics, &commit->topic, &ref->topic),
                                        ref->partition};
    const struct watermark *watermark = key.topic != NULL ? wmem_map_lookup(watermarks->all, &key) : NULL;
    struct kafka_commit_lag lag = {.topic_partition = key, .offset = leaf->integer};
    /* A high watermark below the committed offset is stale. */
    if (watermark != NULL && leaf->integer >= 0 && leaf->integer <= watermark->offset &&
        !is_ambiguous(watermarks, watermark)) {
        lag.topic_id = watermark->has_id ? watermark->id : NULL;
        lag.lag = watermark->offset - leaf->integer;
        lag.frame = watermark->frame;
    }
    kafka_list_add(&commit->lags, watermarks->scope, &lag, sizeof lag);
}

wmem_array_t *kafka_watermarks_track_commit(const struct kafka_watermarks *watermarks, const struct kafka_body *body)
{
    struct commit commit = {.watermarks = watermarks};

    (void)kafka_walk_partitions(body, on_leaf, &commit);
    return commit.lags;
}
