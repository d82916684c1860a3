/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "findings/cluster/metadata.h"

#include <string.h>

#include "containers/hash.h"

struct reader {
    const struct kafka_observation *seen;
    const struct kafka_field *id_field;
    const struct kafka_field *cluster_field;
    const struct kafka_field *leader_field;
    const char *cluster_id;
    struct kafka_advertised current;
    wmem_array_t *brokers;
    wmem_map_t *numbers; /* broker ID → 1-based position in `brokers` */
};

static const char *intern(const struct reader *reader, const struct kafka_leaf *leaf)
{
    const struct kafka_name name = {reader->seen->info.body.cursor.data + leaf->value.offset, leaf->value.length};

    return kafka_subject_intern(reader->seen->history, name);
}

static void add_broker(struct reader *reader, uint16_t port)
{
    struct kafka_advertised *broker = &reader->current;
    struct kafka_endpoint at[2];

    if (broker->host != NULL && broker->id >= 0) {
        broker->endpoint =
            kafka_parse_endpoints(broker->host, port, at) > 0 ? at[0] : (struct kafka_endpoint){.port = port};
        wmem_array_append(reader->brokers, broker, 1);
        wmem_map_insert(reader->numbers, GINT_TO_POINTER(broker->id),
                        GUINT_TO_POINTER(wmem_array_get_count(reader->brokers)));
    }
}

static void add_leader(const struct reader *reader, const struct kafka_partition_ref *ref, int32_t id)
{
    unsigned number = GPOINTER_TO_UINT(wmem_map_lookup(reader->numbers, GINT_TO_POINTER(id)));
    struct kafka_advertised *broker = number != 0 ? wmem_array_index(reader->brokers, number - 1) : NULL;

    if (broker != NULL && broker->led++ < G_N_ELEMENTS(broker->first_led)) {
        broker->first_led[broker->led - 1].topic =
            kafka_topic_intern_name(reader->seen->history->model->topics, &ref->topic);
        broker->first_led[broker->led - 1].partition = ref->partition;
    }
}

static void on_leaf(void *context, const struct kafka_partition_ref *ref, const struct kafka_leaf *leaf)
{
    struct reader *reader = context;

    if (leaf->field == reader->leader_field) {
        add_leader(reader, ref, (int32_t)leaf->integer);
    } else if (leaf->field == reader->id_field) {
        reader->current.id = (int32_t)leaf->integer;
    } else if (leaf->field == reader->cluster_field) {
        reader->cluster_id = intern(reader, leaf);
    } else if (leaf->field->meaning == KAFKA_MEANING_HOST) {
        reader->current.host = intern(reader, leaf);
    } else if (leaf->field->meaning == KAFKA_MEANING_PORT) {
        add_broker(reader, (uint16_t)leaf->integer);
    }
}

struct kafka_metadata kafka_metadata_read(const struct kafka_observation *seen)
{
    const struct kafka_body *body = &seen->info.body;

    if (seen->info.api_key != KAFKA_API_METADATA || seen->info.is_request || !seen->errors.is_complete) {
        return (struct kafka_metadata){0};
    }
    struct reader reader = {
        .seen = seen,
        .id_field = kafka_field_at(body->message, "Brokers.NodeId"),
        .cluster_field = kafka_field_at(body->message, "ClusterId"),
        .leader_field = kafka_field_at(body->message, "Topics.Partitions.LeaderId"),
        .brokers = wmem_array_new(seen->pool, sizeof(struct kafka_advertised)),
        .numbers = wmem_map_new(seen->pool, kafka_direct_hash, g_direct_equal),
    };
    (void)kafka_walk_partitions(body, on_leaf, &reader);
    return (struct kafka_metadata){reader.cluster_id, wmem_array_get_raw(reader.brokers),
                                   wmem_array_get_count(reader.brokers)};
}

struct kafka_key kafka_endpoint_key(const struct kafka_endpoint *endpoint)
{
    struct kafka_key key = {.refs = {GUINT_TO_POINTER((unsigned)endpoint->length << 16 | endpoint->port)}};

    memcpy(key.numbers, endpoint->address, endpoint->length);
    return key;
}
