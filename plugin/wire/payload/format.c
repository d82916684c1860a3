/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "wire/payload/format.h"

#include <glib.h>
#include <string.h>

#include "wire/cursor.h"

#define NAME(identifier, name) name,
static const char *const names[] = {KAFKA_PAYLOAD_FORMATS(NAME)};

const char *kafka_payload_format_name(enum kafka_payload_format format)
{
    return names[format];
}

bool kafka_payload_format_find(const char *name, enum kafka_payload_format *format)
{
    for (size_t i = 0; i < G_N_ELEMENTS(names); i++) {
        if (g_ascii_strcasecmp(name, names[i]) == 0) {
            *format = (enum kafka_payload_format)i;
            return true;
        }
    }
    return false;
}

enum kafka_payload_format kafka_scalar_format_find(const char *name)
{
    enum kafka_payload_format format = KAFKA_PAYLOAD_BYTES;

    kafka_payload_format_find(name, &format);
    return format >= KAFKA_PAYLOAD_STRING && format <= KAFKA_PAYLOAD_DOUBLE ? format : KAFKA_PAYLOAD_BYTES;
}

/* Unlike GLib, accepts NUL characters. */
static bool is_utf8(const uint8_t *bytes, size_t size)
{
    const char *stop;

    for (size_t at = 0; at < size && !g_utf8_validate((const char *)bytes + at, (gssize)(size - at), &stop);) {
        if (*stop != '\0') {
            return false;
        }
        at = (size_t)(stop - (const char *)bytes) + 1;
    }
    return true;
}

/* Sets the event's kind and value from its bytes, which have the right size. Returns false if they are invalid. */
static bool convert(enum kafka_payload_format format, struct kafka_value_event *event)
{
    union {
        uint32_t bits32;
        uint64_t bits64;
        float real32;
        double real64;
    } number;

    event->kind = KAFKA_VALUE_INTEGER;
    switch (format) {
    case KAFKA_PAYLOAD_STRING:
        event->kind = KAFKA_VALUE_STRING;
        return is_utf8(event->bytes, event->size);
    case KAFKA_PAYLOAD_BOOLEAN:
        event->kind = KAFKA_VALUE_BOOLEAN;
        event->integer = event->bytes[0];
        return event->integer <= 1;
    case KAFKA_PAYLOAD_SHORT:
        event->integer = (int16_t)kafka_load16(event->bytes);
        return true;
    case KAFKA_PAYLOAD_INTEGER:
        event->integer = (int32_t)kafka_load32(event->bytes);
        return true;
    case KAFKA_PAYLOAD_LONG:
        event->integer = (int64_t)kafka_load64(event->bytes);
        return true;
    case KAFKA_PAYLOAD_FLOAT:
        number.bits32 = kafka_load32(event->bytes);
        event->kind = KAFKA_VALUE_FLOAT;
        event->real = (double)number.real32;
        return true;
    case KAFKA_PAYLOAD_DOUBLE:
        number.bits64 = kafka_load64(event->bytes);
        event->kind = KAFKA_VALUE_DOUBLE;
        event->real = number.real64;
        return true;
    default:
        event->kind = KAFKA_VALUE_BYTES;
        return true;
    }
}

enum kafka_value_status kafka_scalar_walk(enum kafka_payload_format format, const uint8_t *bytes, size_t size,
                                          struct kafka_value_walk *walk)
{
    static const size_t sizes[] = {
        [KAFKA_PAYLOAD_BOOLEAN] = 1, [KAFKA_PAYLOAD_SHORT] = 2, [KAFKA_PAYLOAD_INTEGER] = 4,
        [KAFKA_PAYLOAD_LONG] = 8,    [KAFKA_PAYLOAD_FLOAT] = 4, [KAFKA_PAYLOAD_DOUBLE] = 8,
    };
    struct kafka_value_event event = {.length = size, .bytes = bytes, .size = size};
    const char *name = kafka_payload_format_name(format);

    if (sizes[format] != 0 && size != sizes[format]) {
        g_snprintf(walk->error, sizeof walk->error, "the size is %zu, but %s requires %zu", size, name, sizes[format]);
        return KAFKA_VALUE_MISMATCH;
    }
    if (!convert(format, &event)) {
        g_snprintf(walk->error, sizeof walk->error, "not a valid %s", name);
        return KAFKA_VALUE_MISMATCH;
    }
    if (walk->callback != NULL) {
        walk->callback(walk->context, &event);
    }
    return KAFKA_VALUE_OK;
}

size_t kafka_window_size(enum kafka_payload_format format)
{
    switch (format) {
    case KAFKA_PAYLOAD_TIME_WINDOW:
        return sizeof(int64_t);
    case KAFKA_PAYLOAD_WINDOW_CHANGELOG:
        return sizeof(int64_t) + sizeof(int32_t);
    case KAFKA_PAYLOAD_SESSION_WINDOW:
        return 2 * sizeof(int64_t);
    default:
        return 0;
    }
}

static void emit_time(const char *name, const uint8_t *bytes, size_t offset, kafka_value_cb *callback, void *context)
{
    int64_t milliseconds = (int64_t)kafka_load64(bytes + offset);
    int32_t fraction = (int32_t)(milliseconds % 1000);
    const struct kafka_value_event event = {
        .kind = KAFKA_VALUE_TIMESTAMP,
        .name = name,
        .name_length = strlen(name),
        .offset = offset,
        .length = sizeof(int64_t),
        .integer = milliseconds / 1000 - (fraction < 0),
        .nanoseconds = (fraction + 1000) % 1000 * 1000000,
    };
    callback(context, &event);
}

void kafka_window_emit(enum kafka_payload_format format, const uint8_t *bytes, size_t offset, kafka_value_cb *callback,
                       void *context)
{
    size_t second = offset + sizeof(int64_t);

    emit_time("window_start", bytes, format == KAFKA_PAYLOAD_SESSION_WINDOW ? second : offset, callback, context);
    if (format == KAFKA_PAYLOAD_SESSION_WINDOW) {
        emit_time("window_end", bytes, offset, callback, context);
    } else if (format == KAFKA_PAYLOAD_WINDOW_CHANGELOG) {
        const struct kafka_value_event event = {
            .kind = KAFKA_VALUE_INTEGER,
            .name = "sequence",
            .name_length = strlen("sequence"),
            .offset = second,
            .length = sizeof(int32_t),
            .integer = (int32_t)kafka_load32(bytes + second),
        };
        callback(context, &event);
    }
}
