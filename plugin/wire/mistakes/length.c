/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "wire/mistakes/length.h"

#include <inttypes.h>

#include "wire/body.h"
#include "wire/fit.h"
#include "wire/header.h"

static void on_problem(void *context, const struct kafka_problem *problem)
{
    bool *is_valid = context;

    if (problem->kind != KAFKA_PROBLEM_TRAILING_BYTES) {
        *is_valid = false;
    }
}

/* Returns the distance from `start` to the end of the body at `cursor`, or 0 if that is invalid or incomplete. */
static size_t measure(size_t start, struct kafka_cursor cursor, const struct kafka_message *message, int16_t version)
{
    struct kafka_visitor visitor = kafka_noop_visitor;
    bool is_valid = kafka_versions_has(message->versions, version);

    visitor.problem = on_problem;
    if (is_valid) {
        (void)kafka_walk(&cursor, message, version, &visitor, &is_valid);
    }
    return is_valid ? cursor.offset - start : 0;
}

static struct kafka_cursor all_captured(const struct kafka_cursor *bytes)
{
    return (struct kafka_cursor){bytes->data, bytes->offset, MAX(bytes->offset, bytes->captured), bytes->captured};
}

size_t kafka_measure_request(const struct kafka_cursor *bytes)
{
    struct kafka_cursor cursor = all_captured(bytes);
    struct kafka_request_header header;

    if (kafka_read_request_header(&cursor, &header) != KAFKA_OK || header.api == NULL ||
        !kafka_skip_request_tags(&cursor, &header)) {
        return 0;
    }
    /* Any run of zeros is a valid Produce request of version 0. */
    if (header.api_key == 0 && header.api_version == 0 && header.client_id.length == 0) {
        return 0;
    }
    return measure(bytes->offset, cursor, header.api->request, header.api_version);
}

size_t kafka_measure_response(const struct kafka_cursor *bytes, int16_t api_key, int16_t version)
{
    const struct kafka_api *api = kafka_api_find(api_key);
    struct kafka_cursor cursor = all_captured(bytes);

    if (api == NULL || kafka_skip_response_header(&cursor, api, version) != KAFKA_WALK_COMPLETE) {
        return 0;
    }
    return measure(bytes->offset, cursor, api->response, version);
}

struct kafka_clause kafka_name_length_mistake(const struct kafka_cursor *bytes, size_t header_size, bool is_request)
{
    uint32_t length = (uint32_t)kafka_declared_remaining(bytes);
    uint32_t fixed_size = is_request ? KAFKA_REQUEST_FIXED_SIZE : KAFKA_RESPONSE_FIXED_SIZE;
    const char *without_fixed_part =
        is_request ? "the length omits the API key, version and correlation ID" : "the length omits the correlation ID";
    const struct {
        uint32_t declared;
        const char *text; /* NULL if the row repeats another */
    } mistakes[] = {
        {GUINT32_SWAP_LE_BE(length), "the length would be right in the other byte order"},
        {length + KAFKA_LENGTH_SIZE, "the length counts its own 4 bytes"},
        {length - (uint32_t)header_size, "the length omits the header"},
        {length - fixed_size, fixed_size != header_size ? without_fixed_part : NULL},
        {length + (uint32_t)header_size,
         header_size != KAFKA_LENGTH_SIZE ? "the length counts the header twice" : NULL},
    };
    struct kafka_clause clause = {""};
    int32_t declared;

    if (!kafka_peek_length(bytes, &declared)) {
        return clause;
    }
    for (size_t i = 0; i < G_N_ELEMENTS(mistakes); i++) {
        if ((uint32_t)declared == mistakes[i].declared && mistakes[i].text != NULL) {
            (void)kafka_clause_add_possibility(&clause, mistakes[i].text);
        }
    }
    if (kafka_clause_is_empty(&clause)) {
        kafka_clause_append(&clause, "the length is %" PRId32 ", but the message is complete after %" PRIu32 " bytes",
                            declared, length);
    }
    return clause;
}
