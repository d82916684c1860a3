/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The formats of keys, values and headers, and decoders for those that need no schema. */
#ifndef KAFKA_WIRE_PAYLOAD_FORMAT_H
#define KAFKA_WIRE_PAYLOAD_FORMAT_H

#include "wire/payload/event.h"

/*
 * X(identifier, name). From STRING on, these are the serializers of org.apache.kafka.common.serialization and the
 * windowed keys of Kafka Streams (WindowKeySchema and SessionKeySchema).
 */
#define KAFKA_PAYLOAD_FORMATS(X)                                                                                       \
    X(BYTES, "bytes") /* not decoded */                                                                                \
    X(AVRO, "avro")                                                                                                    \
    X(PROTOBUF, "protobuf")                                                                                            \
    X(JSON, "json")                                                                                                    \
    X(STRING, "string")                                                                                                \
    X(BOOLEAN, "boolean")                                                                                              \
    X(SHORT, "short")                                                                                                  \
    X(INTEGER, "integer")                                                                                              \
    X(LONG, "long")                                                                                                    \
    X(FLOAT, "float")                                                                                                  \
    X(DOUBLE, "double")                                                                                                \
    X(TIME_WINDOW, "time-window")           /* key, start */                                                           \
    X(WINDOW_CHANGELOG, "window-changelog") /* key, start, sequence number */                                          \
    X(SESSION_WINDOW, "session-window")     /* key, end, start */

enum kafka_payload_format {
#define KAFKA_PAYLOAD_FORMAT_ENUM(identifier, name) KAFKA_PAYLOAD_##identifier,
    KAFKA_PAYLOAD_FORMATS(KAFKA_PAYLOAD_FORMAT_ENUM)
#undef KAFKA_PAYLOAD_FORMAT_ENUM
};

/* Returns the format's static name. */
const char *kafka_payload_format_name(enum kafka_payload_format format);

/* Looks up a format by name, ignoring case. Returns false, leaving `format` unchanged, if there is none. */
bool kafka_payload_format_find(const char *name, enum kafka_payload_format *format);

/* Returns the format from STRING to DOUBLE that has this name, or KAFKA_PAYLOAD_BYTES. */
enum kafka_payload_format kafka_scalar_format_find(const char *name);

/* Decodes BYTES, or a format from STRING to DOUBLE, as a single event. */
enum kafka_value_status kafka_scalar_walk(enum kafka_payload_format format, const uint8_t *bytes, size_t size,
                                          struct kafka_value_walk *walk);

/* Returns the number of bytes that follow the inner key, or 0 if the format is not a window. */
size_t kafka_window_size(enum kafka_payload_format format);

/* Emits the members of the window whose kafka_window_size() bytes are at `offset` in `bytes`. */
void kafka_window_emit(enum kafka_payload_format format, const uint8_t *bytes, size_t offset, kafka_value_cb *callback,
                       void *context);

#endif
