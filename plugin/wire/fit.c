/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "wire/fit.h"

#include "wire/header.h"
#include "wire/plausible.h"
#include "wire/text/kind.h"
#include "wire/walk.h"

/* The allowances, in bytes examined. */
#define INITIAL_ALLOWANCE  (INT64_C(256) * 1024)
#define ALLOWANCE_PER_BYTE 64

/* Enough to try every schema, or every common mistake, on one small message. */
#define MESSAGE_ALLOWANCE 8192

/* A segment of this size earns a whole MESSAGE_ALLOWANCE, and a smaller one earns a share. */
#define SMALL_MESSAGE_SIZE 16

void kafka_trials_earn(struct kafka_trial_budget *budget, size_t captured)
{
    size_t share = captured < SMALL_MESSAGE_SIZE ? captured : SMALL_MESSAGE_SIZE;

    budget->balance += ALLOWANCE_PER_BYTE * (int64_t)captured;
    budget->balance += MESSAGE_ALLOWANCE / SMALL_MESSAGE_SIZE * (int64_t)share;
}

void kafka_trials_refund(struct kafka_trial_budget *budget)
{
    uint64_t cost = kafka_bytes_examined - budget->mark;

    budget->mark += cost < MESSAGE_ALLOWANCE ? cost : MESSAGE_ALLOWANCE;
}

void kafka_trials_begin(struct kafka_trial_budget *budget)
{
    budget->mark = kafka_bytes_examined;
    budget->has_refused = false;
}

void kafka_trials_settle(struct kafka_trial_budget *budget)
{
    budget->balance -= (int64_t)(kafka_bytes_examined - budget->mark);
    budget->mark = kafka_bytes_examined;
}

bool kafka_trials_allow(struct kafka_trial_budget *budget)
{
    kafka_trials_settle(budget);
    if (budget->balance + INITIAL_ALLOWANCE <= 0) {
        budget->has_refused = true;
    }
    return !budget->has_refused;
}

const struct kafka_message *kafka_fit_layout(const struct kafka_cursor *body, const struct kafka_message *message,
                                             int16_t version)
{
    if (message->variant == NULL || kafka_check_fit(body, message, version) != KAFKA_WALK_MALFORMED) {
        return message;
    }
    for (const struct kafka_message *variant = message->variant; variant != NULL; variant = variant->variant) {
        if (kafka_versions_has(variant->versions, version) &&
            kafka_check_fit(body, variant, version) != KAFKA_WALK_MALFORMED) {
            return variant;
        }
    }
    return message;
}

/* Validates a body: kafka_check_fit() or a stricter check. */
typedef enum kafka_walk_result (*check_body_cb)(const struct kafka_cursor *body, const struct kafka_message *message,
                                                int16_t version);

static enum kafka_walk_result check_request(const struct kafka_cursor *body, const struct kafka_message *message,
                                            int16_t version)
{
    return kafka_check_plausibility(body, message, version, true).result;
}

static enum kafka_walk_result check_response(const struct kafka_cursor *body, const struct kafka_message *message,
                                             int16_t version)
{
    return kafka_check_plausibility(body, message, version, false).result;
}

static enum kafka_fit fit_body(const struct kafka_cursor *body, const struct kafka_message *message, int16_t version,
                               check_body_cb check)
{
    switch (check(body, kafka_fit_layout(body, message, version), version)) {
    case KAFKA_WALK_COMPLETE:
        return KAFKA_FIT_COMPLETE;
    case KAFKA_WALK_TRUNCATED:
        return KAFKA_FIT_BODY_PREFIX;
    case KAFKA_WALK_MALFORMED:
        break;
    }
    return KAFKA_FIT_NONE;
}

/* The caller must already have validated the API key and version. */
static enum kafka_fit fit_request(const struct kafka_cursor *bytes, check_body_cb check)
{
    struct kafka_cursor cursor = *bytes;
    struct kafka_request_header header;

    if (kafka_read_request_header(&cursor, &header) != KAFKA_OK) {
        return KAFKA_FIT_HEADER_PREFIX;
    }
    if (!kafka_skip_request_tags(&cursor, &header)) {
        return bytes->captured < bytes->limit ? KAFKA_FIT_HEADER_PREFIX : KAFKA_FIT_NONE;
    }
    if (!kafka_versions_has(header.api->request->versions, header.api_version)) {
        return KAFKA_FIT_HEADER;
    }
    return fit_body(&cursor, header.api->request, header.known_version, check);
}

enum kafka_fit kafka_fit_request(const struct kafka_cursor *bytes)
{
    return kafka_may_begin_request(bytes) ? fit_request(bytes, kafka_check_fit) : KAFKA_FIT_NONE;
}

enum kafka_fit kafka_fit_known_request(const struct kafka_cursor *bytes)
{
    return kafka_can_be_request(bytes) ? fit_request(bytes, kafka_check_fit) : KAFKA_FIT_NONE;
}

bool kafka_is_forwarded_request(const struct kafka_cursor *bytes)
{
    return kafka_is_plausible_request(bytes) || kafka_fit_known_request(bytes) >= KAFKA_FIT_HEADER;
}

enum kafka_fit kafka_fit_request_strict(const struct kafka_cursor *bytes)
{
    return kafka_may_begin_request(bytes) ? fit_request(bytes, check_request) : KAFKA_FIT_NONE;
}

/* Characters below '0' do not count: they are indistinguishable from the small integers that fill most messages. */
static bool has_name_character(const uint8_t *text, size_t length)
{
    for (size_t i = 0; i < length; i++) {
        if (text[i] >= '0') {
            return true;
        }
    }
    return false;
}

bool kafka_request_has_client_id(const struct kafka_cursor *bytes)
{
    struct kafka_cursor cursor = *bytes;
    struct kafka_request_header header;

    return kafka_read_request_header(&cursor, &header) == KAFKA_OK && header.client_id_status == KAFKA_OK &&
           header.client_id.length > 0 &&
           kafka_is_text(cursor.data + header.client_id.offset, header.client_id.length) &&
           has_name_character(cursor.data + header.client_id.offset, header.client_id.length);
}

static enum kafka_fit fit_response(const struct kafka_cursor *bytes, const struct kafka_api *api, int16_t version,
                                   check_body_cb check)
{
    struct kafka_cursor cursor = *bytes;
    int16_t known = kafka_clamp_version(api->response, version);

    enum kafka_walk_result result = kafka_skip_response_header(&cursor, api, known);
    if (result != KAFKA_WALK_COMPLETE) {
        return result == KAFKA_WALK_TRUNCATED ? KAFKA_FIT_HEADER_PREFIX : KAFKA_FIT_NONE;
    }
    int16_t body_version = kafka_response_body_version(&cursor, api, known);
    if (known != version && body_version == known) {
        return KAFKA_FIT_HEADER;
    }
    return fit_body(&cursor, api->response, body_version, check);
}

enum kafka_fit kafka_fit_response(const struct kafka_cursor *bytes, const struct kafka_api *api, int16_t version)
{
    return fit_response(bytes, api, version, kafka_check_fit);
}

enum kafka_fit kafka_fit_response_strict(const struct kafka_cursor *bytes, const struct kafka_api *api, int16_t version)
{
    return fit_response(bytes, api, version, check_response);
}
