/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Kafka error codes. tools/schema/compile.py generates the tables from Kafka's names (schema/errors.tsv) and this
 * project's descriptions (schema/error-descriptions.tsv) and severities (schema/error-severities.tsv).
 */
#ifndef KAFKA_WIRE_SCHEMA_ERRORS_H
#define KAFKA_WIRE_SCHEMA_ERRORS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum kafka_severity {
    KAFKA_SEVERITY_CHAT,    /* part of normal operation */
    KAFKA_SEVERITY_NOTE,    /* transient: clients recover automatically */
    KAFKA_SEVERITY_WARNING, /* requires intervention */
    KAFKA_SEVERITY_COUNT
};

struct kafka_error {
    int16_t code;
    const char *name;             /* "UNKNOWN_TOPIC_OR_PARTITION" */
    enum kafka_severity severity; /* default severity; see kafka_error_severity() */
    const char *meaning;          /* one-sentence description */
    bool is_retriable;            /* according to Kafka */
};

/* Overrides the severity of an error for one API. */
struct kafka_error_exception {
    int16_t code;
    int16_t api_key;
    enum kafka_severity severity;
};

extern const struct kafka_error kafka_errors[]; /* sorted by code */
extern const size_t kafka_error_count;

extern const struct kafka_error_exception kafka_error_exceptions[];
extern const size_t kafka_error_exception_count;

/* An API-specific explanation of an error. */
struct kafka_error_cause {
    int16_t api_key;
    int16_t code;
    const char *text; /* one sentence */
};

extern const struct kafka_error_cause kafka_error_causes[];
extern const size_t kafka_error_cause_count;

/* Returns the API-specific explanation that supplements the error's description, or NULL. The string is static. */
const char *kafka_error_cause_in(const struct kafka_error *error, int16_t api_key);

/* Looks up an error by code. Returns NULL if it is unknown. */
const struct kafka_error *kafka_error_find(int64_t code);

/* Returns the severity of the error in the given API. */
enum kafka_severity kafka_error_severity(const struct kafka_error *error, int16_t api_key);

/* Returns whether the error has the given severity in any API. */
bool kafka_error_can_have_severity(const struct kafka_error *error, enum kafka_severity severity);

#endif
