/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "history/secrets.h"

#include <string.h>

#include "wire/schema/password_configs.h"
#include "wire/secret.h"

struct search {
    struct kafka_cursor bytes;
    wmem_allocator_t *scope;
    bool is_inner;        /* inside an Envelope; nested Envelopes are not followed */
    bool wants_passwords; /* collect known secrets rather than the values of configs that Kafka does not define */
    struct kafka_config config;
    struct kafka_secrets found;
};

static void add_secret(struct search *search, struct kafka_span value)
{
    if (value.length > 0 && search->found.count < KAFKA_MAX_SECRETS) {
        search->found.all[search->found.count++] = (struct kafka_secret){
            wmem_memdup(search->scope, search->bytes.data + value.offset, value.length), value.length};
    } else if (value.length > 0) {
        search->found.has_more = true;
    }
}

static void walk(struct search *search, const struct kafka_body *body);

static void walk_envelope(struct search *search, struct kafka_span request)
{
    const struct kafka_cursor inner = kafka_enter_span(&search->bytes, &request);
    struct kafka_body body;

    if (!search->is_inner && kafka_find_request_body(&inner, &body)) {
        search->is_inner = true;
        walk(search, &body);
    }
}

static void on_leaf(void *context, const struct kafka_leaf *leaf)
{
    struct search *search = context;
    size_t captured = search->bytes.captured;
    struct kafka_span value = leaf->value;

    if (leaf->field->meaning == KAFKA_MEANING_ENVELOPE_REQUEST) {
        walk_envelope(search, value);
        return;
    }
    if (value.offset + value.length > captured) {
        value.length = captured - value.offset;
    }
    if (leaf->field->meaning == KAFKA_MEANING_CONFIG_NAME) {
        search->config.name = value;
    } else if (kafka_may_be_secret(leaf->field) &&
               kafka_is_secret(&search->config, search->bytes.data, leaf, captured)) {
        const char *name = (const char *)search->bytes.data + search->config.name.offset;
        bool is_password =
            leaf->field->meaning == KAFKA_MEANING_SECRET || kafka_is_password_config(name, search->config.name.length);
        if (is_password == search->wants_passwords) {
            add_secret(search, value);
        }
    }
}

static void walk(struct search *search, const struct kafka_body *body)
{
    struct kafka_visitor visitor = kafka_noop_visitor;
    struct kafka_cursor cursor = body->cursor;

    visitor.leaf = on_leaf;
    enum kafka_walk_result result = kafka_walk(&cursor, body->message, body->version, &visitor, search);
    /* Secrets may follow the point at which the capture ends. */
    search->found.has_more |= result == KAFKA_WALK_TRUNCATED && kafka_has_secrets(body->message->body) &&
                              body->message != kafka_apis[KAFKA_API_PRODUCE].request;
}

struct kafka_secrets *kafka_secrets_track(wmem_allocator_t *scope, const struct kafka_body *body)
{
    struct search search = {.bytes = body->cursor, .scope = scope, .wants_passwords = true};

    /* Passwords come first, because the list is limited. */
    walk(&search, body);
    search.wants_passwords = search.is_inner = false;
    walk(&search, body);
    if (search.found.count == 0 && !search.found.has_more) {
        return NULL;
    }
    return wmem_memdup(scope, &search.found, sizeof search.found);
}

struct masking {
    const struct kafka_cursor *original;
    uint8_t *copy;
};

static void mask_leaf(void *context, const struct kafka_leaf *leaf)
{
    const struct masking *masking = context;

    if (leaf->field->type == KAFKA_TYPE_STRING || leaf->field->meaning == KAFKA_MEANING_ENVELOPE_RESPONSE) {
        const struct kafka_cursor text = kafka_enter_span(masking->original, &leaf->value);
        memset(masking->copy + text.offset, '*', kafka_captured_remaining(&text));
    }
}

void kafka_secrets_mask_text(wmem_allocator_t *scope, struct kafka_body *body)
{
    struct masking masking = {&body->cursor, wmem_memdup(scope, body->cursor.data, body->cursor.captured)};
    struct kafka_visitor visitor = kafka_noop_visitor;
    struct kafka_cursor cursor = body->cursor;

    visitor.leaf = mask_leaf;
    (void)kafka_walk(&cursor, body->message, body->version, &visitor, &masking);
    body->cursor.data = masking.copy;
}
