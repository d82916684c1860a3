/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Converts the events of a decoded value to compact JSON. */
#ifndef KAFKA_WIRE_PAYLOAD_JSON_WRITER_H
#define KAFKA_WIRE_PAYLOAD_JSON_WRITER_H

#include <glib.h>

#include "wire/payload/event.h"

/* Initialize with {.out = string} for each value. Owns no memory. */
struct kafka_json_writer {
    GString *out; /* appended to; the JSON is incomplete if the decoder fails */
    unsigned depth;
    bool needs_comma;
    char closers[KAFKA_VALUE_MAX_DEPTH];
};

/*
 * A kafka_value_cb whose context is a struct kafka_json_writer. Scalars other than null, booleans, integers and finite
 * floats become strings in the form of kafka_value_append_text().
 */
void kafka_json_write(void *context, const struct kafka_value_event *event);

#endif
