/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "wire/schema/errors.h"

#include <stdlib.h>

static int compare_code(const void *code, const void *error)
{
    int64_t one = *(const int64_t *)code;
    int64_t other = ((const struct kafka_error *)error)->code;

    return (one > other) - (one < other);
}

const struct kafka_error *kafka_error_find(int64_t code)
{
    return bsearch(&code, kafka_errors, kafka_error_count, sizeof *kafka_errors, compare_code);
}

enum kafka_severity kafka_error_severity(const struct kafka_error *error, int16_t api_key)
{
    for (size_t i = 0; i < kafka_error_exception_count; i++) {
        const struct kafka_error_exception *exception = &kafka_error_exceptions[i];
        if (exception->code == error->code && exception->api_key == api_key) {
            return exception->severity;
        }
    }
    return error->severity;
}

bool kafka_error_can_have_severity(const struct kafka_error *error, enum kafka_severity severity)
{
    bool may_have = error->severity == severity;

    for (size_t i = 0; i < kafka_error_exception_count; i++) {
        const struct kafka_error_exception *exception = &kafka_error_exceptions[i];
        if (exception->code == error->code && exception->severity == severity) {
            may_have = true;
        }
    }
    return may_have;
}

const char *kafka_error_cause_in(const struct kafka_error *error, int16_t api_key)
{
    for (size_t i = 0; i < kafka_error_cause_count; i++) {
        if (kafka_error_causes[i].code == error->code && kafka_error_causes[i].api_key == api_key) {
            return kafka_error_causes[i].text;
        }
    }
    return NULL;
}
