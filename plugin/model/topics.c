/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "model/topics.h"

#include <string.h>

#include "containers/hash.h"
#include "containers/list.h"
#include "wire/text/uuid.h"

/* Slots of the cache that spares most partition lookups the hash function. */
#define RECENT_PARTITIONS 1024

/* Only this many of a name's newest IDs are considered. */
#define MAX_IDS 32

/*
 * Maximum number of partitions that kafka_partition_resolve() creates for new topic IDs before a message names the
 * partition again. Otherwise, each periodic report after a new ID would duplicate every partition.
 */
#define MAX_DERIVED_FORMS 4

struct kafka_topics {
    wmem_allocator_t *scope;
    struct kafka_topic_ids *ids;
    struct kafka_strings *strings;
    wmem_map_t *all;        /* struct kafka_topic_ref → struct kafka_topic */
    wmem_map_t *partitions; /* set of struct kafka_partition */
    const struct kafka_topic *latest;
    struct kafka_partition *recent[RECENT_PARTITIONS];
};

struct kafka_topic_link {
    struct kafka_topics *topics;
    wmem_array_t *usages;
    wmem_array_t *ids; /* of a name */
    /* Of an ID: */
    const struct kafka_topic *name; /* NULL if unknown */
    const char *cluster;            /* NULL if unknown */
    uint32_t frame;                 /* that supplied the name, or 0 */
    bool is_inferred;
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
           (one->length == 0 || memcmp(one->bytes, other->bytes, one->length) == 0);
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

struct kafka_topics *kafka_topics_new(wmem_allocator_t *scope, struct kafka_topic_ids *ids,
                                      struct kafka_strings *strings)
{
    struct kafka_topics *topics = wmem_new0(scope, struct kafka_topics);

    topics->scope = scope;
    topics->ids = ids;
    topics->strings = strings;
    topics->all = wmem_map_new(scope, hash_ref, refs_equal);
    topics->partitions = wmem_map_new(scope, hash_partition, is_same_partition);
    return topics;
}

static const char *format_topic(struct kafka_strings *strings, const struct kafka_topic_ref *ref, bool is_quoted)
{
    if (ref->is_id) {
        char text[KAFKA_UUID_TEXT_SIZE];
        kafka_uuid_to_text(ref->bytes, text);
        return kafka_strings_intern(strings, text, is_quoted)->text;
    }
    char *valid = g_utf8_make_valid((const char *)ref->bytes, (gssize)ref->length);
    const char *text = kafka_strings_intern(strings, valid, is_quoted)->text;
    g_free(valid);
    return text;
}

/* `is_quoted` is true if the current message has this form of the topic. */
static const struct kafka_topic *ensure_topic(struct kafka_topics *topics, const struct kafka_topic_ref *ref,
                                              bool is_quoted)
{
    struct kafka_topic *topic = wmem_map_lookup(topics->all, ref);

    if (topic == NULL) {
        topic = wmem_new(topics->scope, struct kafka_topic);
        topic->ref = *ref;
        topic->ref.bytes = wmem_memdup(topics->scope, ref->bytes, ref->length);
        topic->text = format_topic(topics->strings, ref, is_quoted);
        topic->link = wmem_new(topics->scope, struct kafka_topic_link);
        *topic->link = (struct kafka_topic_link){.topics = topics, .generation = UINT64_MAX};
        topic->usages = &topic->link->usages;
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
            ? ensure_topic(topics, &(struct kafka_topic_ref){(const uint8_t *)known->name, strlen(known->name), false},
                           false)
            : NULL;
    if (name != NULL && name != link->name) {
        kafka_list_add(&name->link->ids, topics->scope, (const void *)&id, sizeof(struct kafka_topic *));
    }
    link->name = name;
    link->frame = known != NULL ? known->frame : 0;
    link->is_inferred = known != NULL && known->is_inferred;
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
        topics->latest = ensure_topic(topics, ref, true);
    }
    (void)update_link(topics->latest);
    return topics->latest;
}

void kafka_topics_for_each(const struct kafka_topics *topics, GHFunc callback, void *context)
{
    wmem_map_foreach(topics->all, callback, context);
}

void kafka_topics_add_name(struct kafka_topics *topics, const struct kafka_topic_mapping *mapping, const char *cluster,
                           uint32_t frame)
{
    kafka_topic_ids_add(topics->ids, mapping, frame);
    const struct kafka_topic *id =
        kafka_topic_intern(topics, &(struct kafka_topic_ref){mapping->id, KAFKA_UUID_SIZE, true});
    if (id->link->cluster == NULL) {
        id->link->cluster = cluster;
    }
}

void kafka_topics_infer_name(struct kafka_topics *topics, const struct kafka_topic *id,
                             const struct kafka_topic_ref *name, uint32_t frame)
{
    kafka_topic_ids_set_inferred(topics->ids, id->ref.bytes, name, frame);
    (void)update_link(id);
}

const struct kafka_topic *kafka_topic_normalize(struct kafka_topics *topics, const struct kafka_topic *topic)
{
    static const uint8_t zero_id[KAFKA_UUID_SIZE];

    if (topic == NULL || topic->ref.is_id) {
        return topic != NULL && memcmp(topic->ref.bytes, zero_id, sizeof zero_id) != 0 ? topic : NULL;
    }
    /* Replacing invalid UTF-8 lengthens a name. */
    const char *name = kafka_name_key(topic->text);
    const struct kafka_topic_ref text = {(const uint8_t *)name, strlen(name), false};
    return text.length == topic->ref.length ? topic : kafka_topic_intern(topics, &text);
}

const struct kafka_topic *kafka_topic_named(const struct kafka_topic *topic)
{
    const struct kafka_topic *name = topic != NULL ? update_link(topic) : NULL;

    return name != NULL ? name : topic;
}

uint32_t kafka_topic_inferred_frame(const struct kafka_topic *topic)
{
    return topic != NULL && update_link(topic) != NULL && topic->link->is_inferred ? topic->link->frame : 0;
}

wmem_array_t *kafka_topic_ids_of(const struct kafka_topic *name)
{
    return name != NULL ? name->link->ids : NULL;
}

/* Iterates over the IDs that still have this name, newest first. `position` starts at 0. Returns NULL at the end. */
static const struct kafka_topic *next_id(const struct kafka_topic *name, uint32_t *position)
{
    wmem_array_t *ids = kafka_topic_ids_of(name);

    while (*position < MIN(kafka_list_count(ids), MAX_IDS)) {
        const struct kafka_topic *id =
            *(const struct kafka_topic **)wmem_array_index(ids, kafka_list_count(ids) - ++*position);
        if (update_link(id) == name) {
            return id;
        }
    }
    return NULL;
}

static bool may_share_cluster(const struct kafka_topic *one, const struct kafka_topic *other)
{
    return one->link->cluster == NULL || other->link->cluster == NULL || one->link->cluster == other->link->cluster;
}

/* Returns a topic name, followed by its newest ID in each cluster. Older IDs there are from before it was recreated. */
static struct kafka_topic_forms forms_of_name(const struct kafka_topic *name)
{
    struct kafka_topic_forms forms = {1, {name}};
    uint32_t position = 0;

    for (const struct kafka_topic *id; forms.count < KAFKA_MAX_FORMS && (id = next_id(name, &position)) != NULL;) {
        bool is_replaced = false;
        for (unsigned i = 1; i < forms.count && !is_replaced; i++) {
            is_replaced = may_share_cluster(id, forms.all[i]);
        }
        if (!is_replaced) {
            forms.all[forms.count++] = id;
        }
    }
    return forms;
}

static bool has_form(const struct kafka_topic_forms *forms, const struct kafka_topic *topic)
{
    for (unsigned i = 0; i < forms->count; i++) {
        if (forms->all[i] == topic) {
            return true;
        }
    }
    return false;
}

struct kafka_topic_forms kafka_topic_forms(const struct kafka_topic *topic)
{
    if (topic == NULL) {
        return (struct kafka_topic_forms){0};
    }
    const struct kafka_topic *name = kafka_topic_named(topic);
    const struct kafka_topic_forms forms = forms_of_name(name);
    if (topic == name) {
        return forms;
    }
    return (struct kafka_topic_forms){has_form(&forms, topic) ? 2 : 1, {topic, name}};
}

const struct kafka_topic *kafka_topic_predecessor(const struct kafka_topic *topic)
{
    const struct kafka_topic *name = kafka_topic_named(topic);
    bool is_older = false;
    uint32_t position = 0;

    for (const struct kafka_topic *id; (id = next_id(name, &position)) != NULL;) {
        if (is_older && id != topic && may_share_cluster(id, topic)) {
            return id;
        }
        if (id == topic) {
            is_older = true;
        }
    }
    return NULL;
}

uint32_t kafka_topic_first_frame(const struct kafka_topic *topic)
{
    return kafka_topic_predecessor(topic) != NULL ? topic->link->frame : 0;
}

const struct kafka_topic *kafka_topic_resolve(const struct kafka_topic *topic)
{
    /* A name without IDs has no other form. */
    if (topic == NULL || (!topic->ref.is_id && topic->link->ids == NULL)) {
        return topic;
    }
    const struct kafka_topic *name = kafka_topic_named(topic);
    const struct kafka_topic_forms forms = forms_of_name(name);
    if (forms.count == 1 || !has_form(&forms, topic)) {
        return topic;
    }
    return forms.count > 2 || forms.all[1]->link->is_inferred ? name : forms.all[1];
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
    struct kafka_partition *partition =
        kafka_partition_get(topics, kafka_topic_intern(topics, &ref->topic), ref->partition);

    partition->derived_forms = 0;
    return partition;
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

    if (topic == NULL || topic == partition->topic) {
        return partition;
    }
    const struct kafka_partition *known = kafka_partition_in(partition, topic);
    if (known != NULL || partition->derived_forms == MAX_DERIVED_FORMS) {
        return known != NULL ? known : partition;
    }
    kafka_partition_get(topic->link->topics, partition->topic, partition->index)->derived_forms++;
    return kafka_partition_get(topic->link->topics, topic, partition->index);
}

struct kafka_partition_forms kafka_partition_forms(const struct kafka_partition *partition)
{
    const struct kafka_topic_forms topics = kafka_topic_forms(partition != NULL ? partition->topic : NULL);
    struct kafka_partition_forms forms = {0};

    for (unsigned i = 0; i < topics.count; i++) {
        struct kafka_partition *form = kafka_partition_in(partition, topics.all[i]);
        if (form != NULL) {
            forms.all[forms.count++] = form;
        }
    }
    return forms;
}

unsigned kafka_producer_partition_hash(const void *key)
{
    const struct kafka_producer_partition *producer = key;

    return KAFKA_HASH_WORDS(producer->producer_id, (uintptr_t)producer->partition, (uintptr_t)producer->cluster);
}

gboolean kafka_producer_partitions_equal(const void *a, const void *b)
{
    const struct kafka_producer_partition *one = a;
    const struct kafka_producer_partition *other = b;

    return one->producer_id == other->producer_id && one->partition == other->partition &&
           one->cluster == other->cluster;
}
