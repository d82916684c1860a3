/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "compat.h"

#include "report/handles.h"

#include <epan/to_str.h>

#include "containers/hash.h"
#include "model/topic_ids.h"
#include "wire/text/uuid.h"

#define MAX_LISTED_NAMES 20

enum { ID_UNKNOWN = -1, ID_AMBIGUOUS = -2 };

struct broker {
    struct kafka_broker_handle handle;
    struct kafka_endpoint endpoint;
    int32_t observed_id; /* the ID seen at this endpoint; used only in the entry with ID_UNKNOWN */
};

/* The first inferred name that an ID was resolved to. */
struct inference {
    const struct kafka_topic_handle *id;
    const struct kafka_topic_handle *name;
};

static struct kafka_history *const *current_history;
static unsigned references;
static wmem_allocator_t *scope;
static wmem_map_t *topic_names;  /* text → struct kafka_topic_handle */
static wmem_map_t *topic_ids;    /* text → struct kafka_topic_handle */
static wmem_array_t *inferences; /* struct inference */
static wmem_map_t *brokers;      /* set of struct broker */

/* `id` is NULL if `text` is a name. */
static struct kafka_topic_handle *intern_topic(const char *text, const uint8_t *id)
{
    wmem_map_t *map = id != NULL ? topic_ids : topic_names;
    struct kafka_topic_handle *topic = wmem_map_lookup(map, text);

    if (topic == NULL) {
        topic = wmem_new(scope, struct kafka_topic_handle);
        *topic = (struct kafka_topic_handle){.text = wmem_strdup(scope, text), .is_id = id != NULL};
        if (id != NULL) {
            memcpy(topic->id, id, sizeof topic->id);
        }
        wmem_map_insert(map, topic->text, topic);
    }
    return topic;
}

const struct kafka_topic_handle *kafka_topic_handle(const struct kafka_topic_ref *topic)
{
    static const uint8_t zero_id[KAFKA_UUID_SIZE];

    if (topic->bytes == NULL || (topic->is_id && memcmp(topic->bytes, zero_id, sizeof zero_id) == 0)) {
        return NULL;
    }
    if (topic->is_id) {
        char text[KAFKA_UUID_TEXT_SIZE];
        kafka_uuid_to_text(topic->bytes, text);
        return intern_topic(text, topic->bytes);
    }
    char *name = g_utf8_make_valid((const char *)topic->bytes, (gssize)topic->length);
    const struct kafka_topic_handle *handle = intern_topic(name, NULL);
    g_free(name);
    return handle;
}

static const struct kafka_topic_name *find_name(const struct kafka_topic_handle *topic)
{
    /* The history inherits the topic names of its predecessors, so resets need no handling here. */
    return topic != NULL && topic->is_id ? kafka_topic_ids_find((*current_history)->model->topic_ids, topic->id) : NULL;
}

const struct kafka_topic_handle *kafka_topic_handle_resolve(const struct kafka_topic_handle *topic)
{
    const struct kafka_topic_name *known = find_name(topic);

    if (known == NULL) {
        return topic;
    }
    const struct inference inference = {topic, intern_topic(known->name, NULL)};
    if (known->is_inferred && !topic->was_inferred) {
        intern_topic(topic->text, topic->id)->was_inferred = true;
        wmem_array_append_one(inferences, inference);
    }
    return inference.name;
}

uint32_t kafka_topic_handle_inferred_frame(const struct kafka_topic_handle *topic)
{
    const struct kafka_topic_name *known = find_name(topic);

    return known != NULL && known->is_inferred ? known->frame : 0;
}

void kafka_handles_report_inferences(struct kafka_warnings *warnings, bool is_streaming)
{
    GString *names = g_string_new(NULL);
    struct inference first_withdrawn = {0};
    unsigned inferred = 0;
    unsigned withdrawn = 0;

    for (uint32_t i = 0; i < wmem_array_get_count(inferences); i++) {
        const struct inference inference = *(struct inference *)wmem_array_index(inferences, i);
        const struct kafka_topic_name *known = find_name(inference.id);
        if (known != NULL && known->is_inferred && inferred++ < MAX_LISTED_NAMES) {
            g_string_append_printf(names, "%s%s (frame %u)", names->len > 0 ? ", " : "", known->name, known->frame);
        }
        if (is_streaming && (known == NULL || strcmp(known->name, inference.name->text) != 0) && withdrawn++ == 0) {
            first_withdrawn = inference;
        }
    }
    if (first_withdrawn.id != NULL) {
        kafka_warn(warnings,
                   "%u topic name%s inferred and later withdrawn (first: %s for topic ID %s), so earlier rows may be "
                   "wrong; use -2",
                   withdrawn, withdrawn == 1 ? " was" : "s were", first_withdrawn.name->text, first_withdrawn.id->text);
    }
    if (inferred > MAX_LISTED_NAMES) {
        g_string_append_printf(names, " and %u more; see -z kafka,topic_ids", inferred - MAX_LISTED_NAMES);
    }
    if (names->len > 0) {
        kafka_warn(warnings, KAFKA_NOTE_PREFIX "topic names inferred from the traffic: %s", names->str);
    }
    g_string_free(names, TRUE);
}

static unsigned hash_broker(const void *key)
{
    const struct broker *broker = key;

    return KAFKA_HASH_WORDS(broker->handle.id, kafka_endpoint_hash(&broker->endpoint));
}

static gboolean brokers_equal(const void *a, const void *b)
{
    const struct broker *left = a;
    const struct broker *right = b;

    return left->handle.id == right->handle.id && kafka_endpoints_equal(&left->endpoint, &right->endpoint);
}

static const char *format_endpoint(const struct kafka_endpoint *endpoint)
{
    bool is_ipv4 = endpoint->length == 4;
    const address ip = ADDRESS_INIT(is_ipv4 ? AT_IPv4 : AT_IPv6, endpoint->length, endpoint->address);

    return wmem_strdup_printf(scope, is_ipv4 ? "%s:%u" : "[%s]:%u", address_to_str(scope, &ip), endpoint->port);
}

static struct broker *intern_broker(const struct kafka_endpoint *endpoint, int32_t id)
{
    const struct broker key = {.handle.id = id, .endpoint = *endpoint, .observed_id = ID_UNKNOWN};
    struct broker *broker = wmem_map_lookup(brokers, &key);

    if (broker == NULL) {
        broker = wmem_memdup(scope, &key, sizeof key);
        broker->handle.address = endpoint->length > 0 ? format_endpoint(endpoint) : NULL;
        wmem_map_insert(brokers, broker, broker);
    }
    return broker;
}

static int32_t peer_id(const struct kafka_broker_peer *peer)
{
    return peer->frame == 0 ? ID_UNKNOWN : peer->id >= 0 ? peer->id : ID_AMBIGUOUS;
}

static int32_t combine_ids(int32_t a, int32_t b)
{
    return a == ID_UNKNOWN ? b : b == ID_UNKNOWN || a == b ? a : ID_AMBIGUOUS;
}

/* Returns the ID of the only broker ever seen or advertised at the entry's endpoint, or a negative value. */
static int32_t endpoint_id(const struct broker *broker)
{
    const struct kafka_broker_peer peer = {.endpoint = broker->endpoint};

    return combine_ids(broker->observed_id,
                       kafka_brokers_find((*current_history)->model->brokers, &peer, UINT32_MAX, true));
}

void kafka_handles_observe(const struct kafka_broker_peer *peer)
{
    if (references > 0 && peer->endpoint.length > 0) {
        struct broker *broker = intern_broker(&peer->endpoint, ID_UNKNOWN);
        broker->observed_id = combine_ids(broker->observed_id, peer_id(peer));
    }
}

const struct kafka_broker_handle *kafka_broker_handle(const struct kafka_broker_peer *peer)
{
    return &intern_broker(&peer->endpoint, peer_id(peer))->handle;
}

const struct kafka_broker_handle *kafka_broker_handle_resolve(const struct kafka_broker_handle *broker)
{
    const struct broker *entry = (const struct broker *)broker;
    int32_t id = broker != NULL && broker->id == ID_UNKNOWN ? endpoint_id(entry) : ID_UNKNOWN;

    return id >= 0 ? &intern_broker(&entry->endpoint, id)->handle : broker;
}

void kafka_handles_register(struct kafka_history *const *history)
{
    current_history = history;
}

void kafka_handles_ref(void)
{
    if (references++ == 0) {
        scope = wmem_allocator_new(WMEM_ALLOCATOR_BLOCK);
        topic_names = wmem_map_new(scope, kafka_str_hash, g_str_equal);
        topic_ids = wmem_map_new(scope, kafka_str_hash, g_str_equal);
        inferences = wmem_array_new(scope, sizeof(struct inference));
        brokers = wmem_map_new(scope, hash_broker, brokers_equal);
    }
}

void kafka_handles_unref(void)
{
    if (--references == 0) {
        wmem_destroy_allocator(scope);
    }
}

const struct kafka_history *kafka_handles_history(void)
{
    return *current_history;
}
