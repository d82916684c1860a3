/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "wire/body.h"

#include "wire/fit.h"
#include "wire/header.h"

bool kafka_find_request_body(const struct kafka_cursor *bytes, struct kafka_body *body)
{
    struct kafka_request_header header;

    body->cursor = *bytes;
    if (kafka_read_request_header(&body->cursor, &header) != KAFKA_OK || header.api == NULL ||
        header.known_version != header.api_version || !kafka_skip_request_tags(&body->cursor, &header)) {
        return false;
    }
    body->version = header.api_version;
    body->message = kafka_fit_layout(&body->cursor, header.api->request, body->version);
    return true;
}

bool kafka_find_response_body(const struct kafka_cursor *bytes, const struct kafka_api *api, int16_t version,
                              struct kafka_body *body)
{
    bool is_known = kafka_versions_has(api->response->versions, version);

    version = kafka_clamp_version(api->response, version);
    body->cursor = *bytes;
    if ((!is_known && api->key != KAFKA_API_API_VERSIONS) ||
        kafka_skip_response_header(&body->cursor, api, version) != KAFKA_WALK_COMPLETE) {
        return false;
    }
    body->version = kafka_response_body_version(&body->cursor, api, version);
    body->message = kafka_fit_layout(&body->cursor, api->response, body->version);
    return is_known || body->version == 0;
}
