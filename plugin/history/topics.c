/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "history/topics.h"

#include <string.h>

#include "containers/hash.h"
#include "history/topic_ids.h"

struct kafka_topics {
    wmem_allocator_t *scope;
    const struct kafka_topic_ids *ids;
    wmem_map_t *all; /* struct kafka_topic_ref → struct kafka_topic */
};

/* Omits is_id, so at most two keys share their bytes. */
static unsigned hash_ref(const void *key)
{
    const struct kafka_topic_ref *ref = key;

    return kafka_hash(ref->bytes, ref->length);
}

static gboolean refs_equal(const void *a, const void *b)
{
    const struct kafka_topic_ref *one = a;
    const struct kafka_topic_ref *other = b;

    return one->is_id == other->is_id && one->length == other->length &&
           memcmp(one->bytes, other->bytes, one->length) == 0;
}

struct kafka_topics *kafka_topics_new(wmem_allocator_t *scope, const struct kafka_topic_ids *ids)
{
    struct kafka_topics *topics = wmem_new0(scope, struct kafka_topics);

    topics->scope = scope;
    topics->ids = ids;
    topics->all = wmem_map_new(scope, hash_ref, refs_equal);
    return topics;
}

const struct kafka_topic *kafka_topic_intern(struct kafka_topics *topics, const struct kafka_topic_ref *ref)
{
    if (ref->bytes == NULL) {
        return NULL;
    }
    struct kafka_topic *topic = wmem_map_lookup(topics->all, ref);
    if (topic == NULL) {
        topic = wmem_new0(topics->scope, struct kafka_topic);
        topic->ref = *ref;
        topic->ref.bytes = wmem_memdup(topics->scope, ref->bytes, ref->length);
        wmem_map_insert(topics->all, &topic->ref, topic);
    }
    return topic;
}

const struct kafka_topic *kafka_topic_find(const struct kafka_topics *topics, const struct kafka_topic_ref *ref)
{
    return ref->bytes != NULL ? wmem_map_lookup(topics->all, ref) : NULL;
}

const struct kafka_topic *kafka_topic_intern_name(struct kafka_topics *topics, const struct kafka_topic_ref *ref)
{
    const struct kafka_topic_name *named =
        ref->bytes != NULL && ref->is_id ? kafka_topic_ids_find(topics->ids, ref->bytes) : NULL;

    if (named == NULL) {
        return kafka_topic_intern(topics, ref);
    }
    struct kafka_topic_ref name = {.bytes = (const uint8_t *)named->name, .length = strlen(named->name)};
    return kafka_topic_intern(topics, &name);
}

unsigned kafka_topic_partition_hash(const void *key)
{
    const struct kafka_topic_partition *at = key;

    return KAFKA_HASH_WORDS((uintptr_t)at->topic, at->partition);
}

gboolean kafka_topic_partitions_equal(const void *a, const void *b)
{
    const struct kafka_topic_partition *one = a;
    const struct kafka_topic_partition *other = b;

    return one->topic == other->topic && one->partition == other->partition;
}

unsigned kafka_producer_partition_hash(const void *key)
{
    const struct kafka_producer_partition *partition = key;

    return KAFKA_HASH_WORDS(partition->producer_id, (uintptr_t)partition->topic_partition.topic,
                            partition->topic_partition.partition);
}

gboolean kafka_producer_partitions_equal(const void *a, const void *b)
{
    const struct kafka_producer_partition *one = a;
    const struct kafka_producer_partition *other = b;

    return one->producer_id == other->producer_id &&
           kafka_topic_partitions_equal(&one->topic_partition, &other->topic_partition);
}
