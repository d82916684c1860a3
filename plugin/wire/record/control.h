/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Parses the keys of control records and identifies the schema of their values. */
#ifndef KAFKA_WIRE_RECORD_CONTROL_H
#define KAFKA_WIRE_RECORD_CONTROL_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "wire/cursor.h"
#include "wire/record/batch.h"

/* Control record types (KIP-98, KIP-595, KIP-630, KIP-853). */
enum kafka_control {
    KAFKA_CONTROL_ABORT,
    KAFKA_CONTROL_COMMIT,
    KAFKA_CONTROL_LEADER_CHANGE,
    KAFKA_CONTROL_SNAPSHOT_HEADER,
    KAFKA_CONTROL_SNAPSHOT_FOOTER,
    KAFKA_CONTROL_KRAFT_VERSION,
    KAFKA_CONTROL_KRAFT_VOTERS,
    KAFKA_CONTROL_TYPES /* number of types */
};

struct kafka_control_type {
    const char *name;    /* display name, such as "Abort" */
    const char *message; /* name in kafka_data_messages[], such as "EndTxnMarker" */
    int16_t type;
    bool has_version_in_message; /* the value's leading int16 version is a message field rather than a prefix */
};

/* Field offsets and size of a control record key. */
enum kafka_control_key_layout {
    KAFKA_CONTROL_KEY_VERSION = 0,
    KAFKA_CONTROL_KEY_TYPE = 2,
    KAFKA_CONTROL_KEY_SIZE = 4, /* future versions may append fields */
};

struct kafka_control_key {
    int16_t version;
    int16_t type;
    const struct kafka_control_type *definition; /* NULL for an unknown type */
};

struct kafka_control_value {
    int16_t version;   /* message version */
    size_t body_start; /* offset of the message, after any version prefix */
    size_t end;
};

/* Parses the key in a fully captured span of `data`. Returns KAFKA_SHORT if the span is null or too short. */
enum kafka_status kafka_control_key_read(const uint8_t *data, const struct kafka_span *span,
                                         struct kafka_control_key *key);

/*
 * Returns the type of the first record of a control batch, or -1 if it is compressed or unreadable. `data` is the
 * buffer the batch was read from.
 */
int16_t kafka_control_batch_type(const uint8_t *data, const struct kafka_batch *batch);

/*
 * Reads the version and locates the message in a fully captured value. Returns KAFKA_SHORT if the span is null or too
 * short.
 */
enum kafka_status kafka_control_value_read(const uint8_t *data, const struct kafka_span *span,
                                           const struct kafka_control_type *type, struct kafka_control_value *value);

/* Looks up a control record type. Returns NULL if it is unknown. */
const struct kafka_control_type *kafka_control_type_find(int16_t type);

#endif
