/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Decoded keys and values as a stream of events. Every format produces the same events, so that the tree, the filters
 * and the JSON output need no knowledge of formats.
 */
#ifndef KAFKA_WIRE_PAYLOAD_EVENT_H
#define KAFKA_WIRE_PAYLOAD_EVENT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Maximum number of open containers. */
#define KAFKA_VALUE_MAX_DEPTH  64
#define KAFKA_VALUE_ERROR_SIZE 160

/*
 * The comments name the members of struct kafka_value_event that hold the value. In JSON, the kinds from INTEGER to
 * DOUBLE are numbers, and those from STRING on are strings.
 */
enum kafka_value_kind {
    KAFKA_VALUE_OBJECT, /* opens a record, message or map */
    KAFKA_VALUE_ARRAY,  /* opens an array */
    KAFKA_VALUE_END,    /* closes the innermost container; `offset` and `length` cover all of it */
    KAFKA_VALUE_NULL,
    KAFKA_VALUE_BOOLEAN,         /* integer */
    KAFKA_VALUE_INTEGER,         /* integer */
    KAFKA_VALUE_UNSIGNED,        /* integer, to be cast to uint64_t */
    KAFKA_VALUE_FLOAT,           /* real, of single precision */
    KAFKA_VALUE_DOUBLE,          /* real */
    KAFKA_VALUE_STRING,          /* bytes: valid UTF-8; also enum symbols */
    KAFKA_VALUE_BYTES,           /* bytes */
    KAFKA_VALUE_UUID,            /* bytes: exactly 16 */
    KAFKA_VALUE_DECIMAL,         /* bytes: big-endian two's complement, to be divided by 10^scale */
    KAFKA_VALUE_DATE,            /* integer: days since 1970-01-01 */
    KAFKA_VALUE_TIME,            /* integer and nanoseconds: seconds since midnight */
    KAFKA_VALUE_TIMESTAMP,       /* integer and nanoseconds: seconds since the Unix epoch */
    KAFKA_VALUE_LOCAL_TIMESTAMP, /* like KAFKA_VALUE_TIMESTAMP, but without a time zone */
};

/* Strings are not NUL-terminated unless noted, and all pointers are valid only during the call. */
struct kafka_value_event {
    enum kafka_value_kind kind;
    const char *name; /* field name or map key in valid UTF-8; NULL for the root, array elements and KAFKA_VALUE_END */
    size_t name_length;
    const char *type; /* NUL-terminated name of a record, message type or union branch, or NULL */
    size_t offset;    /* of the encoded value in the input, in bytes */
    size_t length;    /* 0 if the value has no bytes or they are unknown, as when a container opens */
    bool is_default;  /* absent from the input and implied by the schema, as in proto3 */
    int64_t integer;
    int32_t nanoseconds; /* 0 to 999,999,999 */
    int32_t scale;
    double real;
    const uint8_t *bytes;
    size_t size; /* of `bytes` */
};

typedef void kafka_value_cb(void *context, const struct kafka_value_event *event);

enum kafka_value_status {
    KAFKA_VALUE_OK,
    KAFKA_VALUE_MISMATCH, /* the bytes do not fit the schema, or some are left over */
    KAFKA_VALUE_LIMIT,    /* too deep, or the budget is spent; the value may be valid */
};

/* One run of a decoder. After a failure, containers may remain open. */
struct kafka_value_walk {
    kafka_value_cb *callback; /* NULL only checks that the bytes fit */
    void *context;
    /* Remaining work: one unit per event and per 16 bytes of its name and data. It is 0 if it did not suffice. */
    size_t budget;
    /* Results. */
    unsigned unknown_fields;            /* Protobuf fields that the schema lacks; they are named by number */
    const char *note;                   /* static text if a part of the value remains raw, otherwise unchanged */
    char error[KAFKA_VALUE_ERROR_SIZE]; /* set unless the status is KAFKA_VALUE_OK */
};

#endif
