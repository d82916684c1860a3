/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "wire/header.h"

/* How far a version may exceed the newest known one and still be considered plausible. */
#define VERSION_HEADROOM 100

/* Maximum client ID length in bytes where a message boundary has to be guessed. */
#define CLIENT_ID_MAX 512

static enum kafka_status read_client_id(struct kafka_cursor *cursor, struct kafka_span *client_id)
{
    struct kafka_cursor copy = *cursor;
    int32_t length;
    enum kafka_status status = kafka_read_length16(&copy, true, &length);

    if (status != KAFKA_OK) {
        return status;
    }
    *client_id = (struct kafka_span){copy.offset, length > 0 ? (size_t)length : 0, length < 0};
    status =
        client_id->length > kafka_declared_remaining(&copy) ? KAFKA_BAD_LENGTH : kafka_need(&copy, client_id->length);
    if (status == KAFKA_OK) {
        cursor->offset = copy.offset + client_id->length;
    }
    return status;
}

enum kafka_status kafka_read_request_header(struct kafka_cursor *cursor, struct kafka_request_header *header)
{
    enum kafka_status status = kafka_need(cursor, KAFKA_REQUEST_FIXED_SIZE);
    if (status != KAFKA_OK) {
        return status;
    }
    const uint8_t *p = cursor->data + cursor->offset;
    header->api_key = (int16_t)kafka_load16(p);
    header->api_version = (int16_t)kafka_load16(p + 2);
    header->correlation_id = (int32_t)kafka_load32(p + 4);
    header->api = kafka_api_find(header->api_key);
    header->known_version = header->api_version;
    header->version = 1;
    if (header->api != NULL) {
        header->known_version = kafka_clamp_version(header->api->request, header->api_version);
        header->version = kafka_request_header_version(header->api, header->known_version);
    }
    cursor->offset += KAFKA_REQUEST_FIXED_SIZE;
    header->client_id = (struct kafka_span){.is_null = true};
    header->client_id_status = header->version > 0 ? read_client_id(cursor, &header->client_id) : KAFKA_OK;
    return KAFKA_OK;
}

static enum kafka_walk_result skip_tags(struct kafka_cursor *cursor)
{
    return kafka_walk_header_tags(cursor, &kafka_noop_visitor, NULL);
}

bool kafka_skip_request_tags(struct kafka_cursor *cursor, const struct kafka_request_header *header)
{
    return header->client_id_status == KAFKA_OK && (header->version < 2 || skip_tags(cursor) == KAFKA_WALK_COMPLETE);
}

enum kafka_walk_result kafka_skip_response_header(struct kafka_cursor *cursor, const struct kafka_api *api,
                                                  int16_t version)
{
    enum kafka_status status = kafka_need(cursor, KAFKA_RESPONSE_FIXED_SIZE);

    if (status != KAFKA_OK) {
        return status == KAFKA_TRUNCATED ? KAFKA_WALK_TRUNCATED : KAFKA_WALK_MALFORMED;
    }
    cursor->offset += KAFKA_RESPONSE_FIXED_SIZE;
    return kafka_response_header_version(api, version) == 1 ? skip_tags(cursor) : KAFKA_WALK_COMPLETE;
}

int16_t kafka_clamp_version(const struct kafka_message *message, int16_t version)
{
    if (version < message->versions.first) {
        return message->versions.first;
    }
    if (version > message->versions.last) {
        return message->versions.last;
    }
    return version;
}

uint8_t kafka_request_header_version(const struct kafka_api *api, int16_t version)
{
    /* ControlledShutdown v0 predates the client ID header field. */
    if (api->key == KAFKA_API_CONTROLLED_SHUTDOWN && version == 0) {
        return 0;
    }
    return kafka_versions_has(api->request->flexible, version) ? 2 : 1;
}

uint8_t kafka_response_header_version(const struct kafka_api *api, int16_t version)
{
    /* The client must be able to parse the response even if the broker does not support its version (KIP-511). */
    if (api->key == KAFKA_API_API_VERSIONS) {
        return 0;
    }
    return kafka_versions_has(api->response->flexible, version) ? 1 : 0;
}

int16_t kafka_response_body_version(const struct kafka_cursor *cursor, const struct kafka_api *api, int16_t version)
{
    if (version == 0) {
        return 0;
    }
    bool is_negotiation = api->key == KAFKA_API_API_VERSIONS;
    int16_t error;
    bool is_unsupported =
        is_negotiation && kafka_peek_int16(cursor, cursor->offset, &error) && error == KAFKA_ERROR_UNSUPPORTED_VERSION;

    if (is_unsupported && kafka_check_fit(cursor, api->response, 0) != KAFKA_WALK_MALFORMED) {
        return 0;
    }
    if ((is_negotiation || version == 1) && kafka_check_fit(cursor, api->response, version) == KAFKA_WALK_MALFORMED) {
        for (int16_t older = (int16_t)(version - 1); older >= 0; older--) {
            if (kafka_check_fit(cursor, api->response, older) != KAFKA_WALK_MALFORMED) {
                return older;
            }
        }
    }
    return version;
}

bool kafka_has_request_header(const struct kafka_cursor *cursor)
{
    struct kafka_cursor copy = *cursor;
    struct kafka_request_header header;
    enum kafka_status status = kafka_read_request_header(&copy, &header);

    return (status == KAFKA_OK ? header.client_id_status : status) != KAFKA_TRUNCATED;
}

/* Returns whether the client ID fits in the message and its captured bytes are printable. */
static bool has_plausible_client_id(const struct kafka_cursor *cursor, const struct kafka_request_header *header)
{
    const struct kafka_span *client_id = &header->client_id;
    bool is_truncated = header->client_id_status == KAFKA_TRUNCATED && client_id->length > 0;

    if ((header->client_id_status != KAFKA_OK && !is_truncated) || client_id->length > CLIENT_ID_MAX) {
        return false;
    }
    for (size_t i = client_id->offset; i < client_id->offset + client_id->length && i < cursor->captured; i++) {
        if (cursor->data[i] < 0x20 || cursor->data[i] == 0x7f) {
            return false;
        }
    }
    return true;
}

static bool is_plausible_version(const struct kafka_api *api, int16_t version)
{
    /* Conformance tests send any version of ApiVersions, which the broker must reject with an error (KIP-511). */
    if (api->key == KAFKA_API_API_VERSIONS) {
        return true;
    }
    return version >= 0 && version <= api->request->versions.last + VERSION_HEADROOM;
}

/* Checks the API key and version of a truncated header, as far as they were captured. */
static bool may_begin_fixed_part(const struct kafka_cursor *cursor)
{
    size_t available = kafka_captured_remaining(cursor);
    const uint8_t *p = cursor->data + cursor->offset;
    if (available < 2) {
        return available == 0 || p[0] == 0;
    }
    const struct kafka_api *api = kafka_api_find((int16_t)kafka_load16(p));
    return api != NULL && (available < 4 || is_plausible_version(api, (int16_t)kafka_load16(p + 2)));
}

/* Includes two extra bytes, because the fixed fields are always followed by a client ID length or a body. */
static bool is_truncated_in_fixed_part(const struct kafka_cursor *cursor)
{
    return kafka_need(cursor, KAFKA_REQUEST_FIXED_SIZE + 2) == KAFKA_TRUNCATED;
}

bool kafka_may_begin_request(const struct kafka_cursor *cursor)
{
    return is_truncated_in_fixed_part(cursor) ? may_begin_fixed_part(cursor) : kafka_is_plausible_request(cursor);
}

/* Peeks at a request header. Returns false unless the API is known and the version is plausible. */
static bool read_known_header(const struct kafka_cursor *cursor, struct kafka_request_header *header)
{
    struct kafka_cursor copy = *cursor;

    return kafka_read_request_header(&copy, header) == KAFKA_OK && header->api != NULL &&
           is_plausible_version(header->api, header->api_version);
}

bool kafka_has_known_type(const struct kafka_cursor *cursor)
{
    struct kafka_request_header header;

    return read_known_header(cursor, &header) && header.api_version == header.known_version;
}

bool kafka_can_be_request(const struct kafka_cursor *cursor)
{
    struct kafka_request_header header;

    if (is_truncated_in_fixed_part(cursor)) {
        return may_begin_fixed_part(cursor);
    }
    return read_known_header(cursor, &header) &&
           (header.client_id_status == KAFKA_OK || header.client_id_status == KAFKA_TRUNCATED);
}

bool kafka_is_plausible_request(const struct kafka_cursor *cursor)
{
    struct kafka_request_header header;

    return read_known_header(cursor, &header) && has_plausible_client_id(cursor, &header);
}

bool kafka_has_request_shape(const struct kafka_cursor *cursor)
{
    struct kafka_cursor copy = *cursor;
    struct kafka_request_header header;

    return kafka_read_request_header(&copy, &header) == KAFKA_OK && header.api_version >= 0 &&
           header.api_version <= VERSION_HEADROOM && header.correlation_id >= 0 && header.client_id.length > 0 &&
           has_plausible_client_id(cursor, &header);
}

bool kafka_has_binary_client_id(const struct kafka_cursor *cursor)
{
    struct kafka_cursor copy = *cursor;
    struct kafka_request_header header;

    return kafka_read_request_header(&copy, &header) == KAFKA_OK && header.client_id_status == KAFKA_OK &&
           !has_plausible_client_id(cursor, &header);
}

int16_t kafka_produce_acks(const struct kafka_cursor *cursor, int16_t version)
{
    const struct kafka_message *produce = kafka_apis[KAFKA_API_PRODUCE].request;
    struct kafka_cursor copy = *cursor;
    int16_t acks = 1;
    int32_t length;

    /* Since version 3, the transactional ID precedes acks (KIP-98). */
    if (version >= 3) {
        enum kafka_status status = kafka_versions_has(produce->flexible, version)
                                       ? kafka_read_length_compact(&copy, true, &length)
                                       : kafka_read_length16(&copy, true, &length);
        if (status != KAFKA_OK || (length > 0 && kafka_need(&copy, (size_t)length) != KAFKA_OK)) {
            return acks;
        }
        copy.offset += length > 0 ? (size_t)length : 0;
    }
    (void)kafka_read_int16(&copy, &acks);
    return acks;
}
