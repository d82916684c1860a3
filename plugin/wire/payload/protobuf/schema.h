/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Protobuf schemas: compiling a file with its imports, and finding its message types. */
#ifndef KAFKA_WIRE_PAYLOAD_PROTOBUF_SCHEMA_H
#define KAFKA_WIRE_PAYLOAD_PROTOBUF_SCHEMA_H

#include "wire/payload/event.h"
#include "wire/payload/protobuf/import.h"

struct kafka_protobuf_schema;
struct kafka_protobuf_message; /* a message type; owned by its schema */

/*
 * The text of a .proto file, or a FileDescriptorProto or FileDescriptorSet, either binary or in base64. The form is
 * detected. The main file of a set is its last.
 */
struct kafka_protobuf_source {
    const char *data;
    size_t size;
};

/*
 * Compiles sources[0]. The other sources are its direct and indirect imports, in any order; they are matched by type
 * name, not by file name. The types of builtin.h need no source. A missing import is not an
 * error: fields of its types are decoded like unknown fields, but keep their names.
 *
 * Returns NULL and sets `error` on failure. The sources are not used after the call.
 */
struct kafka_protobuf_schema *kafka_protobuf_schema_new(const struct kafka_protobuf_source *sources, size_t count,
                                                        char error[KAFKA_VALUE_ERROR_SIZE]);

/* Accepts NULL. */
void kafka_protobuf_schema_free(struct kafka_protobuf_schema *schema);

/* Approximate memory use, in bytes. */
size_t kafka_protobuf_schema_size(const struct kafka_protobuf_schema *schema);

/* The imports of all sources, by index from 0; NULL after the last. The schema owns them. */
const struct kafka_protobuf_import *kafka_protobuf_schema_import(const struct kafka_protobuf_schema *schema,
                                                                 size_t index);

/* The first type that is used but not defined, or NULL. */
const char *kafka_protobuf_schema_missing_type(const struct kafka_protobuf_schema *schema);

/* Finds a type by its full name, or by its name relative to the main file's package. Returns NULL if there is none. */
const struct kafka_protobuf_message *kafka_protobuf_find_name(const struct kafka_protobuf_schema *schema,
                                                              const char *name);

/*
 * Finds a type of the main file by Confluent's message indexes; an empty path means [0]. Clients disagree on whether
 * the implicit entry types of maps count as nested types (Python: yes, Node: no). Returns NULL if there is no such
 * type or it is a map entry.
 */
const struct kafka_protobuf_message *kafka_protobuf_find_indexes(const struct kafka_protobuf_schema *schema,
                                                                 const int32_t *indexes, size_t count,
                                                                 bool count_map_entries);

/* Finds a type of the main file by its position in order of full names, counting nested types. May return NULL. */
const struct kafka_protobuf_message *kafka_protobuf_find_sorted(const struct kafka_protobuf_schema *schema,
                                                                size_t index);

/* The full name, such as "shop.Order". */
const char *kafka_protobuf_message_name(const struct kafka_protobuf_message *message);

#endif
