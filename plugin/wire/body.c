/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "wire/body.h"

#include "wire/fit.h"
#include "wire/header.h"
#include "wire/walk.h"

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

struct check {
    bool is_request;
    bool has_failed;
};

bool kafka_problem_fails_parse(const struct kafka_problem *problem, bool is_request)
{
    if (problem->kind == KAFKA_PROBLEM_TRAILING_BYTES) {
        return !is_request;
    }
    return problem->kind >= KAFKA_PROBLEM_SHORT && problem->kind <= KAFKA_PROBLEM_COUNT;
}

size_t kafka_failed_body_end(const struct kafka_body *body)
{
    bool has_error_code = body->message == kafka_apis[KAFKA_API_API_VERSIONS].response;

    return body->cursor.offset + (has_error_code ? sizeof(int16_t) : 0);
}

static void on_problem(void *context, const struct kafka_problem *problem)
{
    struct check *check = context;

    check->has_failed |= kafka_problem_fails_parse(problem, check->is_request);
}

size_t kafka_body_valid_end(const struct kafka_body *body, bool is_request)
{
    struct kafka_visitor visitor = kafka_noop_visitor;
    struct kafka_cursor cursor = body->cursor;
    struct check check = {.is_request = is_request};

    visitor.problem = on_problem;
    (void)kafka_walk(&cursor, body->message, body->version, &visitor, &check);
    return check.has_failed ? kafka_failed_body_end(body) : SIZE_MAX;
}
