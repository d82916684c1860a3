/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The compiled form of an Avro schema. Private to this directory. */
#ifndef KAFKA_WIRE_PAYLOAD_AVRO_TYPE_H
#define KAFKA_WIRE_PAYLOAD_AVRO_TYPE_H

#include <glib.h>

#include "wire/payload/event.h"

enum kafka_avro_encoding {
    KAFKA_AVRO_NULL,
    KAFKA_AVRO_BOOLEAN,
    KAFKA_AVRO_INT,
    KAFKA_AVRO_LONG,
    KAFKA_AVRO_FLOAT,
    KAFKA_AVRO_DOUBLE,
    KAFKA_AVRO_BYTES,
    KAFKA_AVRO_STRING,
    KAFKA_AVRO_RECORD,
    KAFKA_AVRO_ENUM,
    KAFKA_AVRO_FIXED,
    KAFKA_AVRO_ARRAY,
    KAFKA_AVRO_MAP,
    KAFKA_AVRO_UNION,
    KAFKA_AVRO_BIG_DECIMAL, /* bytes that contain the unscaled value as bytes and the scale as an int */
    KAFKA_AVRO_UINT32,      /* little-endian; a part of a duration */
};

/*
 * A record field, an enum symbol (without a type), an element type (without a name) or a union branch. A branch has a
 * name, that of its type, only if its values could be mistaken for those of another.
 */
struct kafka_avro_member {
    const char *name;
    size_t name_length;
    const struct kafka_avro_type *type;
};

/* Types may form cycles, but only through records. A union never directly contains a union. */
struct kafka_avro_type {
    const char *name;
    enum kafka_avro_encoding encoding;
    enum kafka_value_kind kind;
    int32_t per_second; /* units of a time or timestamp; otherwise 0 or 1 */
    int32_t scale;      /* of a decimal */
    int32_t size;       /* of a fixed, in bytes */
    size_t count;       /* of `members` */
    const struct kafka_avro_member *members;
};

struct kafka_avro_schema {
    const struct kafka_avro_type *root;
    GPtrArray *allocations;
    size_t size; /* of the allocations, in bytes */
};

#endif
