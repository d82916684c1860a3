/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Messages embedded in bytes fields: the payloads that group members exchange, whose format depends on the group's
 * protocol type and name, and the principal of a forwarded request.
 */
#ifndef KAFKA_WIRE_NESTED_H
#define KAFKA_WIRE_NESTED_H

#include "wire/cursor.h"
#include "wire/schema/schema.h"

enum kafka_nested_kind {
    KAFKA_NESTED_METADATA,           /* member metadata, sent when joining */
    KAFKA_NESTED_ASSIGNMENT,         /* member assignment */
    KAFKA_NESTED_METADATA_USER_DATA, /* assignor-specific data within the member metadata */
    KAFKA_NESTED_ASSIGNMENT_USER_DATA,
    KAFKA_NESTED_PRINCIPAL, /* Envelope principal in the default principal builder's format (KIP-590) */
};

/* A group's protocol type and name. Each is NULL if unknown and need not be NUL-terminated. */
struct kafka_group_protocol {
    const char *type;
    size_t type_length;
    const char *name;
    size_t name_length;
};

enum kafka_nested_result {
    KAFKA_NESTED_UNKNOWN,   /* no schema is known for these bytes */
    KAFKA_NESTED_FITS,      /* valid up to `end`; any further bytes are newer fields or garbage */
    KAFKA_NESTED_TRUNCATED, /* valid as far as captured */
    KAFKA_NESTED_MALFORMED, /* the bytes match none of the expected messages */
};

struct kafka_nested {
    const struct kafka_message *message; /* NULL when the result is KAFKA_NESTED_UNKNOWN */
    const char *title;                   /* display name, such as "Consumer Subscription" */
    bool has_version;
    int32_t declared_version; /* valid if has_version */
    int16_t version;          /* version to decode with: the declared one, or the nearest that is known or fits */
    size_t start;             /* offset of the message, after any version prefix */
    size_t end;
    /* If the result is KAFKA_NESTED_MALFORMED only because the bytes end before a top-level field: that field. */
    const struct kafka_field *missing;
};

/*
 * Identifies the message between the cursor and its limit. If it has no version field, or several messages are
 * possible, the first candidate that fits is chosen. `group` may be NULL for KAFKA_NESTED_PRINCIPAL.
 */
enum kafka_nested_result kafka_nested_find(const struct kafka_cursor *bytes, enum kafka_nested_kind kind,
                                           const struct kafka_group_protocol *group, struct kafka_nested *nested);

/* Looks up a message in kafka_data_messages[] by name. Returns NULL if there is none. */
const struct kafka_message *kafka_data_message_find(const char *name);

#endif
