/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Identifies the schema of records in internal topics. Coordinator records have their type in the key and their version
 * in the value. Metadata records have no key; their value starts with a frame version, the type and the version
 * (KIP-631).
 *
 * In all functions, `key` and `value` are fully captured spans of `data`.
 */
#ifndef KAFKA_WIRE_RECORD_INTERNAL_H
#define KAFKA_WIRE_RECORD_INTERNAL_H

#include "wire/cursor.h"
#include "wire/schema/schema.h"
#include "wire/walk.h"

/* Looks up an internal topic by name, which need not be NUL-terminated. Returns NULL for other topics. */
const struct kafka_record_topic *kafka_record_topic_find(const char *name, size_t length);

/* A type or version prefix and its location. */
struct kafka_internal_number {
    int32_t value;
    size_t offset;
    size_t length; /* 0 if absent */
};

struct kafka_internal_record {
    const struct kafka_record_type *definition; /* NULL for a type that is not in the schema */
    struct kafka_internal_number frame;         /* frame version; metadata records only */
    struct kafka_internal_number type;
    struct kafka_internal_number version; /* version of the value */
    size_t key_start;                     /* offset of the key message, after its prefix */
    size_t value_start;
};

/*
 * Reads the prefixes of the key and value. Returns KAFKA_OK if the type and, unless the value is null, the version were
 * read.
 */
enum kafka_status kafka_internal_read(const struct kafka_record_topic *topic, const uint8_t *data,
                                      const struct kafka_span *key, const struct kafka_span *value,
                                      struct kafka_internal_record *record);

/*
 * Walks the key and value messages. Returns false if the type or version is unknown or a message is malformed. Values
 * already passed to the visitor are then unreliable.
 */
bool kafka_internal_walk(const struct kafka_record_topic *topic, const uint8_t *data, const struct kafka_span *key,
                         const struct kafka_span *value, const struct kafka_visitor *visitor, void *context);

/*
 * Returns the coordinator topic whose schema fits a record exactly, or NULL. Tombstones and records whose key names no
 * group or transactional ID are not recognized, because ordinary data could fit by chance.
 */
const struct kafka_record_topic *kafka_internal_recognize(const uint8_t *data, const struct kafka_span *key,
                                                          const struct kafka_span *value);

/* Returns whether any record type of the topic can contain secrets. */
bool kafka_internal_has_secrets(const struct kafka_record_topic *topic);

/*
 * Recognizes a cluster metadata record that may contain secrets by its content, because the directory of a copied log
 * can have any name. Returns the internal topic whose schema fits, or NULL.
 */
const struct kafka_record_topic *kafka_internal_detect_sensitive(const uint8_t *data, const struct kafka_span *key,
                                                                 const struct kafka_span *value);

/*
 * Returns whether a record's value may contain a secret, such as a credential key. In a topic that has secrets, this
 * includes records of unknown type.
 */
bool kafka_internal_may_be_secret(const struct kafka_record_topic *topic, const uint8_t *data,
                                  const struct kafka_span *key, const struct kafka_span *value);

/* Overwrites secrets and undecodable bytes with asterisks in `copy`, the caller's copy of the value. */
void kafka_internal_mask(const struct kafka_record_topic *topic, const uint8_t *data, const struct kafka_span *key,
                         const struct kafka_span *value, uint8_t *copy);

#endif
