/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "history/unconfirmed.h"

#include "containers/list.h"
#include "history/authentications.h"
#include "history/forwarded.h"
#include "net/copies.h"
#include "wire/body.h"
#include "wire/text/uuid.h"

struct kafka_unconfirmed {
    wmem_array_t *confirmations; /* struct kafka_confirmation * that have names, or NULL */
    uint32_t first_new_name;     /* index in kafka_strings.ever_unconfirmed at which the current message began */
};

static struct kafka_unconfirmed *ensure_state(struct kafka_history *history)
{
    if (history->unconfirmed == NULL) {
        history->unconfirmed = wmem_new0(history->scope, struct kafka_unconfirmed);
    }
    return history->unconfirmed;
}

struct kafka_confirmation *kafka_chain_add(struct kafka_chain *chain, wmem_allocator_t *scope, uint32_t position,
                                           uint32_t size, bool starts_stream)
{
    bool follows = chain->size > 0 && position == chain->position + chain->size;
    struct kafka_confirmation *previous = chain->confirmation;

    if (starts_stream || (follows && !kafka_is_unconfirmed(previous))) {
        chain->confirmation = NULL;
    } else if (chain->size == 0 || position != chain->position) {
        chain->confirmation = wmem_new0(scope, struct kafka_confirmation);
        if (follows) {
            previous->next = chain->confirmation;
        }
    }
    chain->position = position;
    chain->size = size;
    return chain->confirmation;
}

static struct kafka_string *string_at(wmem_array_t *list, uint32_t index)
{
    return *(struct kafka_string **)wmem_array_index(list, index);
}

static void confirm(const struct kafka_history *history, struct kafka_confirmation *confirmation)
{
    for (; kafka_is_unconfirmed(confirmation); confirmation = confirmation->next) {
        confirmation->is_confirmed = true;
        for (uint32_t i = 0; i < kafka_list_count(confirmation->names); i++) {
            kafka_strings_confirm(history->model->strings, string_at(confirmation->names, i));
        }
    }
}

void kafka_unconfirmed_track_response(const struct kafka_history *history, struct kafka_connection *connection,
                                      const struct kafka_pdu *response, struct kafka_confirmation *confirmation)
{
    const struct kafka_exchange *exchange = response->exchange;

    /* A counter in a record may equal the correlation ID of a real request. Brokers respond in order. */
    if (response->valid_size == 0 && (!kafka_is_unconfirmed(exchange->confirmation) ||
                                      (exchange->number == connection->last_answered &&
                                       kafka_connection_peek(connection, exchange->correlation_id) == NULL))) {
        confirm(history, confirmation);
        confirm(history, exchange->confirmation);
    }
}

struct walk {
    struct kafka_strings *strings;
    struct kafka_confirmation *confirmation;
    const struct kafka_cursor *bytes;
};

static void add_name(const struct kafka_strings *strings, struct kafka_confirmation *confirmation,
                     const struct kafka_string *name)
{
    kafka_list_add(&confirmation->names, strings->scope, (const void *)&name, sizeof(struct kafka_string *));
}

static void track_text(const struct walk *walk, const char *text)
{
    struct kafka_string *known = wmem_map_lookup(walk->strings->all, text);

    if (!kafka_is_unconfirmed(walk->confirmation)) {
        kafka_strings_confirm(walk->strings, known);
    } else if (known == NULL) {
        (void)kafka_strings_intern(walk->strings, text, true);
    } else if (known->is_unconfirmed) {
        add_name(walk->strings, walk->confirmation, known);
    }
}

static void track_name(const struct walk *walk, const struct kafka_span *span)
{
    if (span->length > 0 && span->offset + span->length <= walk->bytes->captured) {
        char *text = kafka_name_to_text(NULL, walk->bytes->data + span->offset, span->length);
        track_text(walk, text);
        wmem_free(NULL, text);
    }
}

static void on_leaf(void *context, const struct kafka_leaf *leaf)
{
    const struct walk *walk = context;

    if (leaf->field->type == KAFKA_TYPE_STRING) {
        track_name(walk, &leaf->value);
    } else if (leaf->field->meaning == KAFKA_MEANING_TOPIC_ID &&
               leaf->value.offset + KAFKA_UUID_SIZE <= walk->bytes->captured) {
        char text[KAFKA_UUID_TEXT_SIZE];
        kafka_uuid_to_text(walk->bytes->data + leaf->value.offset, text);
        track_text(walk, text);
    }
}

static void track_body(struct walk *walk, struct kafka_body body)
{
    struct kafka_visitor visitor = kafka_noop_visitor;

    visitor.leaf = on_leaf;
    (void)kafka_walk(&body.cursor, body.message, body.version, &visitor, walk);
}

static void track_request(struct walk *walk)
{
    struct kafka_cursor cursor = *walk->bytes;
    struct kafka_request_header header;
    struct kafka_body body;

    if (kafka_read_request_header(&cursor, &header) != KAFKA_OK) {
        return;
    }
    if (header.client_id_status == KAFKA_OK) {
        track_name(walk, &header.client_id);
    }
    if (kafka_find_request_body(walk->bytes, &body)) {
        track_body(walk, body);
        if (header.api_key == KAFKA_API_ENVELOPE && kafka_forwarded_find_request(&body, &body)) {
            track_body(walk, body);
        }
    }
}

void kafka_unconfirmed_begin(struct kafka_history *history, struct kafka_confirmation *confirmation,
                             const struct kafka_pdu *pdu, const struct kafka_cursor *bytes,
                             const struct kafka_assumption *assumption)
{
    struct walk walk = {history->model->strings, confirmation, bytes};
    struct kafka_body body;
    int16_t api_key;
    int16_t version;

    walk.strings->in_unconfirmed_message = kafka_is_unconfirmed(confirmation);
    ensure_state(history)->first_new_name = kafka_list_count(walk.strings->ever_unconfirmed);
    if (!walk.strings->in_unconfirmed_message && walk.strings->unconfirmed_count == 0) {
        return;
    }
    if (pdu->kind == KAFKA_PDU_REQUEST) {
        track_request(&walk);
    } else if (pdu->kind == KAFKA_PDU_RESPONSE && kafka_response_api(pdu, assumption, &api_key, &version) &&
               kafka_api_find(api_key) != NULL &&
               kafka_find_response_body(bytes, kafka_api_find(api_key), version, &body)) {
        track_body(&walk, body);
    }
}

void kafka_unconfirmed_end(struct kafka_history *history, struct kafka_confirmation *confirmation,
                           const struct kafka_connection *connection)
{
    struct kafka_strings *strings = history->model->strings;

    if (!strings->in_unconfirmed_message) {
        return;
    }
    /* The user in a raw SASL token would otherwise enter the model with the next request. */
    const struct kafka_name *user = kafka_authentications_user(connection->authentications);
    if (user != NULL) {
        (void)kafka_model_intern(history->model, *user);
    }
    strings->in_unconfirmed_message = false;
    for (uint32_t i = ensure_state(history)->first_new_name; i < kafka_list_count(strings->ever_unconfirmed); i++) {
        add_name(strings, confirmation, string_at(strings->ever_unconfirmed, i));
    }
    if (confirmation->names != NULL && !confirmation->is_listed && !kafka_tcp_is_copy(connection->tcp)) {
        confirmation->is_listed = true;
        kafka_list_add(&ensure_state(history)->confirmations, history->scope, (const void *)&confirmation,
                       sizeof(struct kafka_confirmation *));
    }
}

bool kafka_has_unconfirmed_name(const struct kafka_confirmation *confirmation)
{
    for (uint32_t i = 0; confirmation != NULL && i < kafka_list_count(confirmation->names); i++) {
        if (string_at(confirmation->names, i)->is_unconfirmed) {
            return true;
        }
    }
    return false;
}

uint64_t kafka_unconfirmed_count(const struct kafka_history *history)
{
    uint64_t count = 0;

    if (history->unconfirmed == NULL) {
        return 0;
    }
    KAFKA_FOR_EACH (const struct kafka_confirmation, confirmation, history->unconfirmed->confirmations) {
        if (kafka_has_unconfirmed_name(confirmation)) {
            count++;
        }
    }
    return count;
}
