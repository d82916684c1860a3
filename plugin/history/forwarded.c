/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "history/forwarded.h"

#include <string.h>

#include "wire/key_fields.h"
#include "wire/fit.h"
#include "wire/header.h"
#include "wire/nested.h"
#include "wire/partitions.h"
#include "wire/secret.h"

struct sender_walk {
    wmem_allocator_t *scope;
    const struct kafka_cursor *bytes;
    struct kafka_forwarded *forwarded;
};

static void on_sender_leaf(void *context, const struct kafka_partition_ref *ref _U_, const struct kafka_leaf *leaf)
{
    const struct sender_walk *walk = context;
    struct kafka_cursor value = kafka_enter_span(walk->bytes, &leaf->value);
    size_t length = leaf->value.length;
    struct kafka_nested nested;

    if (leaf->field->meaning == KAFKA_MEANING_CLIENT_ADDRESS && (length == 4 || length == 16)) {
        walk->forwarded->client.length = (uint8_t)length;
        memcpy(walk->forwarded->client.address, value.data + value.offset, length);
    } else if (leaf->field->meaning == KAFKA_MEANING_PRINCIPAL) {
        walk->forwarded->principal =
            (struct kafka_name){wmem_memdup(walk->scope, value.data + value.offset, length), length};
    } else if (leaf->field->meaning == KAFKA_MEANING_ENVELOPE_PRINCIPAL &&
               kafka_nested_find(&value, KAFKA_NESTED_PRINCIPAL, NULL, &nested) == KAFKA_NESTED_FITS) {
        value.offset = nested.start;
        (void)kafka_walk_partitions(&(struct kafka_body){nested.message, nested.version, value}, on_sender_leaf,
                                    context);
    }
}

struct kafka_forwarded *kafka_forwarded_track(wmem_allocator_t *scope, const struct kafka_body *body)
{
    struct kafka_request_header header;
    struct kafka_key_fields key_fields;

    kafka_key_fields_read(body, &key_fields);
    if (key_fields.envelope_request.is_null) {
        return NULL;
    }
    struct kafka_cursor inner = kafka_enter_span(&body->cursor, &key_fields.envelope_request);
    /* If the payload is not shown as a request, the reply must not be parsed as a response. */
    if (!kafka_is_forwarded_request(&inner) || kafka_read_request_header(&inner, &header) != KAFKA_OK) {
        return NULL;
    }
    struct kafka_forwarded *forwarded = wmem_new0(scope, struct kafka_forwarded);
    forwarded->api_key = header.api_key;
    forwarded->api_version = header.api_version;
    struct kafka_identity *known = NULL;
    forwarded->identity = kafka_identity_track(&known, scope, &header, &inner, NULL);
    (void)kafka_walk_partitions(body, on_sender_leaf, &(struct sender_walk){scope, &body->cursor, forwarded});
    return forwarded;
}

/* Makes a body whose parse fails appear truncated. Returns true. */
static bool keep_valid(struct kafka_body *inner, bool is_request)
{
    size_t end = kafka_body_valid_end(inner, is_request);

    inner->cursor.captured = MIN(inner->cursor.captured, end);
    return true;
}

struct kafka_cursor kafka_forwarded_bytes(const struct kafka_body *body)
{
    struct kafka_key_fields key_fields;

    kafka_key_fields_read(body, &key_fields);
    return kafka_enter_span(&body->cursor, &key_fields.envelope_request);
}

bool kafka_forwarded_find_request(const struct kafka_body *body, struct kafka_body *inner)
{
    const struct kafka_cursor request = kafka_forwarded_bytes(body);

    if (!kafka_find_request_body(&request, inner)) {
        return false;
    }
    if (kafka_has_unknown_secrets(&request)) {
        inner->cursor.captured = inner->cursor.offset;
    }
    return keep_valid(inner, true);
}

bool kafka_forwarded_find_response(const struct kafka_forwarded *forwarded, const struct kafka_body *body,
                                   struct kafka_body *inner)
{
    const struct kafka_api *api = forwarded != NULL ? kafka_api_find(forwarded->api_key) : NULL;
    struct kafka_key_fields key_fields;

    if (api == NULL) {
        return false;
    }
    kafka_key_fields_read(body, &key_fields);
    const struct kafka_cursor cursor = kafka_enter_span(&body->cursor, &key_fields.envelope_response);
    return !key_fields.envelope_response.is_null &&
           kafka_find_response_body(&cursor, api, forwarded->api_version, inner) && keep_valid(inner, false);
}
