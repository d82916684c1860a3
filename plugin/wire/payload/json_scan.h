/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Validates JSON (RFC 8259) without allocating, and measures what parsing it would cost. jansson can do neither. */
#ifndef KAFKA_WIRE_PAYLOAD_JSON_SCAN_H
#define KAFKA_WIRE_PAYLOAD_JSON_SCAN_H

#include "wire/payload/event.h"

/* Limit for the values in one document. jansson allocates up to 250 bytes for each. */
#define KAFKA_JSON_MAX_VALUES 500000

/* Returns an upper bound for the values in text that need not be valid JSON, such as a schema with comments. */
size_t kafka_json_count_values(const char *text, size_t size);

/* Receives the text of a number, which is part of the input. */
typedef void kafka_json_number_cb(void *context, const char *text, size_t length);

struct kafka_json_scan {
    kafka_json_number_cb *on_number; /* may be NULL */
    void *context;
    /* Results. */
    bool is_envelope; /* an object that consists of a Kafka Connect "schema" and a "payload" */
};

/*
 * Checks one JSON value, charges walk->budget for all its events, and sets the walk's error on failure. Does not use
 * the walk's callback. On success, jansson accepts the text (apart from numbers that overflow), and the value or the
 * envelope's payload is at most KAFKA_VALUE_MAX_DEPTH deep.
 */
enum kafka_value_status kafka_json_scan(const uint8_t *bytes, size_t size, struct kafka_value_walk *walk,
                                        struct kafka_json_scan *scan);

#endif
