/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "wire/schema/errors.h"

const struct kafka_error *kafka_error_find(int64_t code)
{
    size_t low = 0;
    size_t high = kafka_error_count;

    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (kafka_errors[middle].code == code) {
            return &kafka_errors[middle];
        }
        if (kafka_errors[middle].code < code) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return NULL;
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
        may_have = may_have || (exception->code == error->code && exception->severity == severity);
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
