/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Extracts mappings from topic IDs to topic names (KIP-516) from messages. */
#ifndef KAFKA_WIRE_TOPIC_NAMES_H
#define KAFKA_WIRE_TOPIC_NAMES_H

#include "wire/body.h"
#include "wire/schema/limits.h"

#define KAFKA_UUID_SIZE 16

/* A topic ID and name found in the same struct. Both point into the message; the name is not NUL-terminated. */
struct kafka_topic_mapping {
    const uint8_t *id;
    const char *name;
    size_t name_length;
};

/* Receives a topic ID and its name. `mapping` is valid only during the call. */
typedef void kafka_topic_mapping_cb(void *context, const struct kafka_topic_mapping *mapping);

/* Returns the topic name field that is a sibling of the topic ID `field` in any version, or NULL. */
const struct kafka_field *kafka_sibling_topic_name_field(const struct kafka_struct *layout,
                                                         const struct kafka_field *field);

/* Returns whether any struct in this version of the message has both a topic ID and a topic name. */
bool kafka_message_has_topic_mappings(const struct kafka_message *message, int16_t version);

/*
 * Invokes `callback` for each mapping in the body. A malformed body yields none. Truncated values, reserved IDs and
 * invalid names are skipped.
 */
void kafka_find_topic_names(const struct kafka_body *body, kafka_topic_mapping_cb *callback, void *context);

/* Returns whether the length and characters of `name` are legal for a topic. */
bool kafka_is_valid_topic_name(const char *name, size_t length);

/*
 * Parses a UUID given as 22 characters of URL-safe base64 (Kafka's format) or as 32 hexadecimal digits with optional
 * hyphens. Returns false on invalid input, leaving `uuid` unspecified.
 */
bool kafka_uuid_parse(const char *text, uint8_t uuid[KAFKA_UUID_SIZE]);

/* Returns whether the ID is one that Kafka reserves: zero (no topic) or that of the cluster metadata topic. */
bool kafka_topic_id_is_reserved(const uint8_t id[KAFKA_UUID_SIZE]);

#endif
