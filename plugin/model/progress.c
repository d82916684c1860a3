/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "model/progress.h"

#include "containers/hash.h"
#include "wire/record/batch.h"

struct entry {
    struct key {
        const void *holder; /* a connection, group or client */
        const struct kafka_partition *partition;
    } key;
    struct kafka_progress progress;
};

struct kafka_group_progress {
    wmem_map_t *entries; /* struct key → struct entry, for each group and partition */
};

static unsigned hash_key(const void *key)
{
    return kafka_hash(key, sizeof(struct key));
}

static gboolean keys_equal(const void *a, const void *b)
{
    return memcmp(a, b, sizeof(struct key)) == 0;
}

static struct kafka_progress *find(const struct kafka_model *model, const struct kafka_group *group,
                                   const struct kafka_partition *partition)
{
    struct entry *entry =
        model->progress != NULL ? wmem_map_lookup(model->progress->entries, &(struct key){group, partition}) : NULL;

    return entry != NULL ? &entry->progress : NULL;
}

struct kafka_progress *kafka_progress_ensure(struct kafka_model *model, const struct kafka_group *group,
                                             const struct kafka_partition *partition)
{
    struct kafka_progress *progress = find(model, group, partition);

    if (progress != NULL) {
        return progress;
    }
    if (model->progress == NULL) {
        model->progress = wmem_new(model->scope, struct kafka_group_progress);
        model->progress->entries = wmem_map_new(model->scope, hash_key, keys_equal);
    }
    struct entry *entry = wmem_new0(model->scope, struct entry);
    entry->key = (struct key){group, partition};
    wmem_map_insert(model->progress->entries, &entry->key, entry);
    return &entry->progress;
}

const struct kafka_start *kafka_start_find(const struct kafka_model *model, const struct kafka_client *client,
                                           const struct kafka_partition *partition)
{
    return model->positions != NULL ? wmem_map_lookup(model->positions, &(struct key){client, partition}) : NULL;
}

/* Returns the state that a connection, group or client has in a partition, or NULL. */
static void *find_position(const struct kafka_model *model, const void *holder, const struct kafka_partition *partition)
{
    const struct kafka_partition_forms forms = kafka_partition_forms(partition);
    void *position = NULL;

    /* If both forms had a position before they were linked, that of the ID stays in use. */
    for (unsigned i = 0; model->positions != NULL && i < forms.count; i++) {
        void *found = wmem_map_lookup(model->positions, &(struct key){holder, forms.all[i]});
        if (found != NULL && (position == NULL || forms.all[i]->topic->ref.is_id)) {
            position = found;
        }
    }
    return position;
}

/* Like find_position(), but adds `size` zeroed bytes if there is none. */
static void *ensure_position(struct kafka_model *model, const void *holder, const struct kafka_partition *partition,
                             size_t size)
{
    void *position = find_position(model, holder, partition);

    if (position != NULL) {
        return position;
    }
    if (model->positions == NULL) {
        model->positions = wmem_map_new(model->scope, hash_key, keys_equal);
    }
    position = wmem_alloc0(model->scope, size);
    wmem_map_insert(model->positions, wmem_memdup(model->scope, &(struct key){holder, partition}, sizeof(struct key)),
                    position);
    return position;
}

const struct kafka_group *kafka_fetching_group(const struct kafka_model *model,
                                               const struct kafka_connection *connection,
                                               const struct kafka_partition *partition)
{
    const struct kafka_position *position = find_position(model, connection, partition);

    return position != NULL ? position->group : NULL;
}

struct kafka_position *kafka_connection_position(struct kafka_model *model, const struct kafka_connection *connection,
                                                 const struct kafka_partition *partition)
{
    return ensure_position(model, connection, partition, sizeof(struct kafka_position));
}

/* The groups of a partition. It is stored as the position whose holder is NULL. */
struct group_list {
    const struct kafka_group_position *newest;
};

struct kafka_group_position *kafka_group_position(struct kafka_model *model, const struct kafka_group *group,
                                                  const struct kafka_partition *partition)
{
    struct kafka_group_position *position = ensure_position(model, group, partition, sizeof *position);

    if (position->group == NULL) {
        struct group_list *list = ensure_position(model, NULL, partition, sizeof *list);
        position->group = group;
        position->earlier = list->newest;
        list->newest = position;
    }
    return position;
}

bool kafka_has_other_group(const struct kafka_model *model, const struct kafka_group *group,
                           const struct kafka_partition *partition)
{
    const struct group_list *list = find_position(model, NULL, partition);

    return list != NULL && (list->newest->group != group || list->newest->earlier != NULL);
}

struct kafka_start *kafka_start_ensure(struct kafka_model *model, const struct kafka_client *client,
                                       const struct kafka_partition *partition)
{
    return ensure_position(model, client, partition, sizeof(struct kafka_start));
}

/*
 * Merges a group's progress under one form (topic name or ID) of a partition into `sum`: the latest commit, the current
 * owner and the share group's counts. `part` may be NULL. A commit from before `first_frame` is ignored.
 */
static void add(struct kafka_progress *sum, const struct kafka_progress *part, uint32_t first_frame)
{
    if (part == NULL) {
        return;
    }
    if (part->committed.at.frame > sum->committed.at.frame && part->committed.at.frame >= first_frame) {
        sum->committed = part->committed;
    }
    const struct kafka_member *owner = part->owner;
    bool still_owns = owner != NULL && owner->is_active && owner->assignment == part->owner_assignment;
    if (still_owns && (sum->owner == NULL || owner->generation > sum->owner->generation)) {
        sum->owner = owner;
    }
    sum->acquired = kafka_add64(sum->acquired, part->acquired);
    sum->released = kafka_add64(sum->released, part->released);
    sum->rejected = kafka_add64(sum->rejected, part->rejected);
}

struct kafka_progress kafka_group_progress(const struct kafka_model *model, const struct kafka_group *group,
                                           const struct kafka_partition *partition)
{
    const struct kafka_partition_forms forms = kafka_partition_forms(partition);
    struct kafka_progress sum = {0};

    for (unsigned i = 0; i < forms.count; i++) {
        add(&sum, find(model, group, forms.all[i]), i > 0 ? kafka_topic_first_frame(partition->topic) : 0);
    }
    return sum;
}
