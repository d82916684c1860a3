/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Parses a response with every layout of every API, and keeps those that consume it exactly and have plausible values
 * (plausible.h). Versions that parse alike form one candidate. Within an API, versions that know all of the response's
 * tagged fields replace those that do not.
 */
#include "wire/guess.h"

#include "wire/header.h"
#include "wire/plausible.h"
#include "wire/walk.h"

/* Maximum number of layouts per API: one for each bit of a version mask. */
#define MAX_LAYOUTS 32

int16_t kafka_guess_min_version(const struct kafka_guess *guess)
{
    int16_t version = 0;

    while (version < 31 && (guess->versions >> version & 1) == 0) {
        version++;
    }
    return version;
}

int16_t kafka_guess_max_version(const struct kafka_guess *guess)
{
    int16_t version = 31;

    while (version > 0 && (guess->versions >> version & 1) == 0) {
        version--;
    }
    return version;
}

/*
 * Parses the bytes as the response to a request of this API and version. An ApiVersions body may use an older version.
 */
static struct kafka_trial_parse parse_as(const struct kafka_cursor *bytes, const struct kafka_api *api, int16_t version)
{
    struct kafka_cursor cursor = *bytes;
    int16_t body_version = version;
    enum kafka_walk_result result = kafka_skip_response_header(&cursor, api, version);

    if (result != KAFKA_WALK_COMPLETE) {
        return (struct kafka_trial_parse){.result = result};
    }
    if (api->key == KAFKA_API_API_VERSIONS) {
        body_version = kafka_response_body_version(&cursor, api, version);
    }
    return kafka_check_plausibility(&cursor, kafka_fit_layout(&cursor, api->response, body_version), body_version,
                                    false);
}

/* Returns whether `version` may decode a response differently from the preceding version. */
static bool layout_may_differ(const struct kafka_api *api, int16_t version)
{
    /* The body of an ApiVersions response can have a different version than the request. */
    return api->key == KAFKA_API_API_VERSIONS || version >= MAX_LAYOUTS || (api->response->changes >> version & 1) != 0;
}

/* The layouts of one API that fit a message. */
struct layouts {
    uint64_t layout[MAX_LAYOUTS];
    uint32_t versions[MAX_LAYOUTS];
    size_t count;
    bool has_unknown_tags;
};

/* Adds a matching version. Versions that know every tag supersede those that do not. */
static void add_version(struct layouts *layouts, const struct kafka_trial_parse *trial, int16_t version)
{
    size_t i = 0;

    if (layouts->has_unknown_tags && !trial->has_unknown_tags) {
        layouts->count = 0;
    } else if (layouts->count > 0 && layouts->has_unknown_tags != trial->has_unknown_tags) {
        return;
    }
    layouts->has_unknown_tags = trial->has_unknown_tags;
    while (i < layouts->count && layouts->layout[i] != trial->layout) {
        i++;
    }
    if (i == layouts->count) {
        layouts->layout[i] = trial->layout;
        layouts->versions[i] = 0;
        layouts->count++;
    }
    layouts->versions[i] |= 1U << version;
}

static void find_layouts(const struct kafka_cursor *bytes, const struct kafka_api *api, struct layouts *layouts)
{
    struct kafka_trial_parse trial = {.result = KAFKA_WALK_MALFORMED};

    layouts->count = 0;
    layouts->has_unknown_tags = false;
    for (int16_t version = api->response->versions.first; version <= api->response->versions.last; version++) {
        if (layout_may_differ(api, version)) {
            trial = parse_as(bytes, api, version);
        }
        if (trial.result == KAFKA_WALK_COMPLETE && version >= 0 && version < MAX_LAYOUTS) {
            add_version(layouts, &trial, version);
        }
    }
}

size_t kafka_guess_response(const struct kafka_cursor *bytes, struct kafka_guess *guesses, size_t capacity)
{
    size_t count = 0;

    for (size_t key = 0; key < kafka_api_count; key++) {
        const struct kafka_api *api = &kafka_apis[key];
        struct layouts layouts;
        find_layouts(bytes, api, &layouts);
        for (size_t i = 0; i < layouts.count; i++, count++) {
            if (count < capacity) {
                guesses[count] = (struct kafka_guess){api, layouts.versions[i]};
            }
        }
    }
    return count;
}

/* Grades the bytes as a response of one API and version. */
static enum kafka_fit fit_as(const struct kafka_cursor *bytes, const struct kafka_api *api, int16_t version)
{
    /* A fully captured message can only match completely, and a truncated one only as a prefix. */
    enum kafka_fit fit = bytes->captured >= bytes->limit ? KAFKA_FIT_COMPLETE : KAFKA_FIT_BODY_PREFIX;

    return parse_as(bytes, api, version).result != KAFKA_WALK_MALFORMED ? fit : KAFKA_FIT_NONE;
}

enum kafka_fit kafka_fit_any_response(const struct kafka_cursor *bytes, struct kafka_layout *last)
{
    enum kafka_fit fit = last->api != NULL ? fit_as(bytes, last->api, last->version) : KAFKA_FIT_NONE;

    if (fit != KAFKA_FIT_NONE) {
        return fit;
    }
    for (size_t key = 0; key < kafka_api_count; key++) {
        const struct kafka_api *api = &kafka_apis[key];
        for (int16_t version = api->response->versions.first; version <= api->response->versions.last; version++) {
            if (!layout_may_differ(api, version)) {
                continue;
            }
            fit = fit_as(bytes, api, version);
            if (fit != KAFKA_FIT_NONE) {
                *last = (struct kafka_layout){api, version};
                return fit;
            }
        }
    }
    return KAFKA_FIT_NONE;
}

bool kafka_request_is_unambiguous(const struct kafka_cursor *bytes)
{
    int16_t key;

    /* Fast rejection of almost all non-Kafka traffic. */
    if (!kafka_may_begin_request(bytes) || !kafka_peek_api_key(bytes, &key)) {
        return false;
    }
    if (kafka_request_has_client_id(bytes)) {
        struct kafka_layout none = {0};
        return kafka_fit_request_strict(bytes) >= KAFKA_FIT_BODY_PREFIX &&
               (key != KAFKA_API_PRODUCE || kafka_fit_any_response(bytes, &none) < KAFKA_FIT_COMPLETE);
    }
    return (key == KAFKA_API_METADATA || key == KAFKA_API_FIND_COORDINATOR || key == KAFKA_API_API_VERSIONS) &&
           kafka_fit_request_strict(bytes) == KAFKA_FIT_COMPLETE;
}

bool kafka_starts_with_request(const uint8_t *data, size_t size)
{
    if (size < KAFKA_LENGTH_SIZE + KAFKA_REQUEST_FIXED_SIZE || data[0] != 0) {
        return false;
    }
    size_t end = KAFKA_LENGTH_SIZE + (size_t)kafka_load32(data);
    const struct kafka_cursor bytes = {data, KAFKA_LENGTH_SIZE, end, end < size ? end : size};
    return kafka_request_has_client_id(&bytes) && kafka_request_is_unambiguous(&bytes);
}
