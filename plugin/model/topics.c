/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "model/topics.h"

#include <string.h>

#include "containers/hash.h"
#include "containers/list.h"
#include "wire/text/uuid.h"

/* Slots of the cache that spares most partition lookups the hash function. */
#define RECENT_PARTITIONS 1024

struct kafka_topics {
    wmem_allocator_t *scope;
    struct kafka_topic_ids *ids;
    wmem_map_t *all;        /* struct kafka_topic_ref → struct kafka_topic */
    wmem_map_t *partitions; /* set of struct kafka_partition */
    const struct kafka_topic *latest;
    struct kafka_partition *recent[RECENT_PARTITIONS];
};

struct kafka_topic_link {
    struct kafka_topics *topics;
    wmem_array_t *ids; /* of a name */
    /* Of an ID: */
    const struct kafka_topic *name; /* NULL if unknown */
    uint32_t inferred_frame;
    uint64_t generation; /* kafka_topic_ids_generation() when they were looked up */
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

static unsigned hash_partition(const void *key)
{
    const struct kafka_partition *partition = key;

    return KAFKA_HASH_WORDS((uintptr_t)partition->topic, partition->index);
}

static gboolean is_same_partition(const void *a, const void *b)
{
    const struct kafka_partition *one = a;
    const struct kafka_partition *other = b;

    return one->topic == other->topic && one->index == other->index;
}

struct kafka_topics *kafka_topics_new(wmem_allocator_t *scope, struct kafka_topic_ids *ids)
{
    struct kafka_topics *topics = wmem_new0(scope, struct kafka_topics);

    topics->scope = scope;
    topics->ids = ids;
    topics->all = wmem_map_new(scope, hash_ref, refs_equal);
    topics->partitions = wmem_map_new(scope, hash_partition, is_same_partition);
    return topics;
}

static const char *format_topic(wmem_allocator_t *scope, const struct kafka_topic_ref *ref)
{
    if (ref->is_id) {
        char *text = wmem_alloc(scope, KAFKA_UUID_TEXT_SIZE);
        kafka_uuid_to_text(ref->bytes, text);
        return text;
    }
    char *valid = g_utf8_make_valid((const char *)ref->bytes, (gssize)ref->length);
    const char *text = wmem_strdup(scope, valid);
    g_free(valid);
    return text;
}

static const struct kafka_topic *ensure_topic(struct kafka_topics *topics, const struct kafka_topic_ref *ref)
{
    struct kafka_topic *topic = wmem_map_lookup(topics->all, ref);

    if (topic == NULL) {
        topic = wmem_new(topics->scope, struct kafka_topic);
        topic->ref = *ref;
        topic->ref.bytes = wmem_memdup(topics->scope, ref->bytes, ref->length);
        topic->text = format_topic(topics->scope, ref);
        topic->link = wmem_new(topics->scope, struct kafka_topic_link);
        *topic->link = (struct kafka_topic_link){.topics = topics, .generation = UINT64_MAX};
        wmem_map_insert(topics->all, &topic->ref, topic);
    }
    return topic;
}

/* Returns the current name of an ID, or NULL. Adds the ID to a name that is new for it. */
static const struct kafka_topic *update_link(const struct kafka_topic *id)
{
    struct kafka_topic_link *link = id->link;
    struct kafka_topics *topics = link->topics;
    uint64_t generation = kafka_topic_ids_generation(topics->ids);

    if (!id->ref.is_id || link->generation == generation) {
        return link->name;
    }
    const struct kafka_topic_name *known = kafka_topic_ids_find(topics->ids, id->ref.bytes);
    const struct kafka_topic *name =
        known != NULL
            ? ensure_topic(topics, &(struct kafka_topic_ref){(const uint8_t *)known->name, strlen(known->name), false})
            : NULL;
    if (name != NULL && name != link->name) {
        kafka_list_add(&name->link->ids, topics->scope, (const void *)&id, sizeof(struct kafka_topic *));
    }
    link->name = name;
    link->inferred_frame = known != NULL && known->is_inferred ? known->frame : 0;
    link->generation = generation;
    return name;
}

const struct kafka_topic *kafka_topic_intern(struct kafka_topics *topics, const struct kafka_topic_ref *ref)
{
    if (ref->bytes == NULL) {
        return NULL;
    }
    /* Messages group their partitions by topic. */
    if (topics->latest == NULL || !refs_equal(&topics->latest->ref, ref)) {
        topics->latest = ensure_topic(topics, ref);
    }
    (void)update_link(topics->latest);
    return topics->latest;
}

void kafka_topics_add_name(struct kafka_topics *topics, const struct kafka_topic_mapping *mapping, uint32_t frame)
{
    kafka_topic_ids_add(topics->ids, mapping, frame);
    (void)kafka_topic_intern(topics, &(struct kafka_topic_ref){mapping->id, KAFKA_UUID_SIZE, true});
}

void kafka_topics_infer_name(struct kafka_topics *topics, const struct kafka_topic *id,
                             const struct kafka_topic_ref *name, uint32_t frame)
{
    kafka_topic_ids_set_inferred(topics->ids, id->ref.bytes, name, frame);
    (void)update_link(id);
}

const struct kafka_topic *kafka_topic_named(const struct kafka_topic *topic)
{
    const struct kafka_topic *name = topic != NULL ? update_link(topic) : NULL;

    return name != NULL ? name : topic;
}

uint32_t kafka_topic_inferred_frame(const struct kafka_topic *topic)
{
    return topic != NULL && update_link(topic) != NULL ? topic->link->inferred_frame : 0;
}

wmem_array_t *kafka_topic_ids_of(const struct kafka_topic *name)
{
    return name != NULL ? name->link->ids : NULL;
}

const struct kafka_topic *kafka_topic_other(const struct kafka_topic *topic)
{
    const struct kafka_topic *name = kafka_topic_named(topic);
    wmem_array_t *ids = kafka_topic_ids_of(name);

    if (ids == NULL) {
        return NULL;
    }
    const struct kafka_topic *newest = *(const struct kafka_topic **)wmem_array_index(ids, kafka_list_count(ids) - 1);
    if (topic == name) {
        return update_link(newest) == name ? newest : NULL;
    }
    return topic == newest ? name : NULL;
}

const struct kafka_topic *kafka_topic_resolve(const struct kafka_topic *topic)
{
    const struct kafka_topic *id = topic != NULL && topic->ref.is_id ? topic : kafka_topic_other(topic);

    if (id == NULL) {
        return topic;
    }
    return kafka_topic_inferred_frame(id) != 0 ? id->link->name : id;
}

static struct kafka_partition *find_partition(struct kafka_topics *topics, const struct kafka_partition *key)
{
    struct kafka_partition **recent =
        &topics->recent[((uintptr_t)key->topic / sizeof(void *) + (uint32_t)key->index) % RECENT_PARTITIONS];

    if (*recent == NULL || !is_same_partition(*recent, key)) {
        *recent = wmem_map_lookup(topics->partitions, key);
    }
    return *recent;
}

struct kafka_partition *kafka_partition_get(struct kafka_topics *topics, const struct kafka_topic *topic, int32_t index)
{
    const struct kafka_partition key = {.topic = topic, .index = index};
    struct kafka_partition *partition = find_partition(topics, &key);

    if (partition == NULL) {
        partition = wmem_memdup(topics->scope, &key, sizeof key);
        wmem_map_insert(topics->partitions, partition, partition);
    }
    return partition;
}

struct kafka_partition *kafka_partition_intern(struct kafka_topics *topics, const struct kafka_partition_ref *ref)
{
    return kafka_partition_get(topics, kafka_topic_intern(topics, &ref->topic), ref->partition);
}

struct kafka_partition *kafka_partition_in(const struct kafka_partition *partition, const struct kafka_topic *topic)
{
    return partition != NULL && topic != NULL
               ? find_partition(topic->link->topics,
                                &(struct kafka_partition){.topic = topic, .index = partition->index})
               : NULL;
}

const struct kafka_partition *kafka_partition_resolve(const struct kafka_partition *partition)
{
    const struct kafka_topic *topic = partition != NULL ? kafka_topic_resolve(partition->topic) : NULL;

    return topic == NULL || topic == partition->topic
               ? partition
               : kafka_partition_get(topic->link->topics, topic, partition->index);
}

struct kafka_partition *kafka_partition_other(const struct kafka_partition *partition)
{
    return partition != NULL ? kafka_partition_in(partition, kafka_topic_other(partition->topic)) : NULL;
}

unsigned kafka_producer_partition_hash(const void *key)
{
    const struct kafka_producer_partition *producer = key;

    return KAFKA_HASH_WORDS(producer->producer_id, (uintptr_t)producer->partition);
}

gboolean kafka_producer_partitions_equal(const void *a, const void *b)
{
    const struct kafka_producer_partition *one = a;
    const struct kafka_producer_partition *other = b;

    return one->producer_id == other->producer_id && one->partition == other->partition;
}
