/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "compat.h"

#include "analyzer/report/names.h"

#include "wire/schema/errors.h"
#include "view/capture.h"

const struct kafka_history *kafka_table_history(void)
{
    return kafka_capture;
}

const struct kafka_topic *kafka_table_topic(const struct kafka_topic *topic)
{
    return kafka_topic_normalize(kafka_capture->model->topics, topic);
}

const struct kafka_topic *kafka_table_topic_of(const struct kafka_topic_ref *ref)
{
    return kafka_table_topic(kafka_topic_intern(kafka_capture->model->topics, ref));
}

struct kafka_broker kafka_table_broker(const struct kafka_broker_peer *peer)
{
    return kafka_broker_of(kafka_capture->model, peer);
}

const char *kafka_name_text(const struct kafka_tapped *message, const uint8_t *bytes, size_t length)
{
    return kafka_name_to_text(message->pinfo->pool, bytes, length);
}

const char *kafka_identity_name(const struct kafka_tapped *message, enum kafka_identity_kind kind)
{
    return kafka_exchange_name(message->pdu->exchange, kind);
}

const char *kafka_exchange_name(const struct kafka_exchange *exchange, enum kafka_identity_kind kind)
{
    const struct kafka_identity *identity = exchange != NULL ? exchange->identity : NULL;

    if (identity == NULL) {
        return NULL;
    }
    return kind == KAFKA_IDENTITY_CLIENT_ID ? identity->client->id
                                            : kafka_model_intern(kafka_capture->model, identity->names[kind]);
}

struct topic_walk {
    const uint8_t *bytes;               /* location of the previous topic's name or ID in the message */
    const struct kafka_topic *previous; /* resolved */
    kafka_topic_cb *callback;
    void *context;
};

static void on_leaf(void *context, const struct kafka_partition_ref *partition, const struct kafka_leaf *leaf _U_)
{
    struct topic_walk *walk = context;

    if (partition->topic.bytes == walk->bytes) {
        return;
    }
    walk->bytes = partition->topic.bytes;
    const struct kafka_topic *topic = kafka_table_topic_of(&partition->topic);
    const struct kafka_topic *resolved = kafka_use_topic_name(topic);
    /* Some messages have both the name and the ID. */
    if (topic != NULL && resolved != walk->previous) {
        walk->previous = resolved;
        walk->callback(walk->context, topic);
    }
}

void kafka_each_topic(const struct kafka_tapped *message, kafka_topic_cb *callback, void *context)
{
    struct topic_walk walk = {.callback = callback, .context = context};
    struct kafka_body body;

    if (kafka_tapped_body(message, &body)) {
        (void)kafka_walk_partitions(&body, on_leaf, &walk);
    }
}

/* Interned strings are never freed, but the range of `number` bounds their count. */
static const char *intern_number(const char *prefix, int16_t number)
{
    char *text = g_strdup_printf("%s%d", prefix, number);
    const char *interned = g_intern_string(text);

    g_free(text);
    return interned;
}

const char *kafka_api_text(int16_t api_key)
{
    const struct kafka_api *api = kafka_api_find(api_key);

    return api != NULL ? api->name : intern_number("API ", api_key);
}

const char *kafka_error_text(int16_t code)
{
    const struct kafka_error *error = kafka_error_find(code);

    return error != NULL ? error->name : intern_number("", code);
}

struct kafka_cell kafka_cell_api(const struct kafka_tapped *message)
{
    int16_t api_key;
    int16_t version;

    return kafka_cell_string(kafka_tapped_api(message, &api_key, &version) ? kafka_api_text(api_key) : NULL);
}

struct kafka_cell kafka_cell_client_id(const struct kafka_tapped *message)
{
    return kafka_cell_string(kafka_identity_name(message, KAFKA_IDENTITY_CLIENT_ID));
}

struct kafka_cell kafka_cell_name(const struct kafka_tapped *message, struct kafka_name name)
{
    return kafka_cell_string(name.length > 0 ? kafka_name_text(message, name.bytes, name.length) : NULL);
}

struct kafka_cell kafka_cell_error(int64_t code)
{
    return kafka_cell_string(code != 0 ? kafka_error_text((int16_t)code) : NULL);
}
