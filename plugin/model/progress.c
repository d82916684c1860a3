/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "model/progress.h"

#include "containers/hash.h"
#include "wire/record/batch.h"

struct entry {
    struct key {
        const void *holder;
        const struct kafka_partition *partition;
    } key;
    struct kafka_progress progress;
};

static unsigned hash_key(const void *key)
{
    return kafka_hash(key, sizeof(struct key));
}

static gboolean keys_equal(const void *a, const void *b)
{
    return memcmp(a, b, sizeof(struct key)) == 0;
}

static struct kafka_progress *find(const struct kafka_model *model, const void *holder,
                                   const struct kafka_partition *partition)
{
    struct entry *entry =
        model->progress != NULL ? wmem_map_lookup(model->progress, &(struct key){holder, partition}) : NULL;

    return entry != NULL ? &entry->progress : NULL;
}

struct kafka_progress *kafka_progress_ensure(struct kafka_model *model, const void *holder,
                                             const struct kafka_partition *partition)
{
    struct kafka_progress *progress = find(model, holder, partition);

    if (progress != NULL) {
        return progress;
    }
    if (model->progress == NULL) {
        model->progress = wmem_map_new(model->scope, hash_key, keys_equal);
    }
    struct entry *entry = wmem_new0(model->scope, struct entry);
    entry->key = (struct key){holder, partition};
    wmem_map_insert(model->progress, &entry->key, entry);
    return &entry->progress;
}

static void keep_later(struct kafka_mark *mark, const struct kafka_mark *other, uint32_t first_frame)
{
    if (other->at.frame > mark->at.frame && other->at.frame >= first_frame) {
        *mark = *other;
    }
}

/* `part` may be NULL. Its offsets from before `first_frame` are ignored. */
static void add(struct kafka_progress *sum, const struct kafka_progress *part, uint32_t first_frame)
{
    if (part == NULL) {
        return;
    }
    keep_later(&sum->position, &part->position, first_frame);
    keep_later(&sum->written, &part->written, first_frame);
    keep_later(&sum->committed, &part->committed, first_frame);
    if (part->client_frame > sum->client_frame) {
        sum->client = part->client;
        sum->client_frame = part->client_frame;
    }
    const struct kafka_member *owner = part->owner;
    if (owner != NULL && owner->is_active && owner->assignment == part->owner_assignment &&
        (sum->owner == NULL || owner->generation > sum->owner->generation)) {
        sum->owner = owner;
    }
    sum->written_records = kafka_add64(sum->written_records, part->written_records);
    sum->acquired = kafka_add64(sum->acquired, part->acquired);
    sum->accepted = kafka_add64(sum->accepted, part->accepted);
    sum->released = kafka_add64(sum->released, part->released);
    sum->rejected = kafka_add64(sum->rejected, part->rejected);
}

static struct kafka_progress combine_forms(const struct kafka_model *model, const void *holder,
                                           const struct kafka_partition *partition)
{
    const struct kafka_partition_forms forms = kafka_partition_forms(partition);
    struct kafka_progress sum = {0};

    for (unsigned i = 0; i < forms.count; i++) {
        add(&sum, find(model, holder, forms.all[i]), i > 0 ? kafka_topic_first_frame(partition->topic) : 0);
    }
    return sum;
}

struct kafka_progress kafka_client_progress(const struct kafka_model *model, const struct kafka_client *client,
                                            const struct kafka_partition *partition)
{
    return combine_forms(model, client, partition);
}

struct kafka_progress kafka_group_progress(const struct kafka_model *model, const struct kafka_group *group,
                                           const struct kafka_partition *partition)
{
    struct kafka_progress progress = combine_forms(model, group, partition);

    if (group->type != KAFKA_GROUP_SHARE && progress.client != NULL && kafka_client_group(progress.client) == group) {
        progress.position = combine_forms(model, progress.client, partition).position;
    }
    return progress;
}
