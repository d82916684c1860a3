/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "wire/payload/json_writer.h"

#include <math.h>

#include "wire/payload/text.h"
#include "wire/text/escape.h"

static bool is_literal(const struct kafka_value_event *event)
{
    switch (event->kind) {
    case KAFKA_VALUE_STRING:
    case KAFKA_VALUE_BYTES:
    case KAFKA_VALUE_UUID:
    case KAFKA_VALUE_DECIMAL:
    case KAFKA_VALUE_DATE:
    case KAFKA_VALUE_TIME:
    case KAFKA_VALUE_TIMESTAMP:
    case KAFKA_VALUE_LOCAL_TIMESTAMP:
        return false;
    case KAFKA_VALUE_FLOAT:
    case KAFKA_VALUE_DOUBLE:
        return isfinite(event->real);
    default:
        return true;
    }
}

static void write_scalar(GString *out, const struct kafka_value_event *event)
{
    if (event->kind == KAFKA_VALUE_STRING && event->size > 0) {
        kafka_append_escaped(out, (const char *)event->bytes, event->size, KAFKA_QUOTE_JSON);
    } else if (is_literal(event)) {
        kafka_value_append_text(out, event);
    } else {
        g_string_append_c(out, '"');
        kafka_value_append_text(out, event);
        g_string_append_c(out, '"');
    }
}

void kafka_json_write(void *context, const struct kafka_value_event *event)
{
    struct kafka_json_writer *writer = context;
    GString *out = writer->out;

    if (event->kind == KAFKA_VALUE_END) {
        g_return_if_fail(writer->depth > 0);
        writer->depth--;
        g_string_append_c(out, writer->closers[writer->depth]);
        writer->needs_comma = true;
        return;
    }
    if (writer->needs_comma) {
        g_string_append_c(out, ',');
    }
    if (event->name != NULL && writer->depth > 0) {
        kafka_append_escaped(out, event->name, event->name_length, KAFKA_QUOTE_JSON);
        g_string_append_c(out, ':');
    }
    if (event->kind == KAFKA_VALUE_OBJECT || event->kind == KAFKA_VALUE_ARRAY) {
        const char *brackets = event->kind == KAFKA_VALUE_OBJECT ? "{}" : "[]";
        g_return_if_fail(writer->depth < KAFKA_VALUE_MAX_DEPTH);
        g_string_append_c(out, brackets[0]);
        writer->closers[writer->depth++] = brackets[1];
        writer->needs_comma = false;
    } else {
        write_scalar(out, event);
        writer->needs_comma = true;
    }
}
