/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Avro schema files do not list their references, so they are linked by the names of their types. */
#ifndef KAFKA_PAYLOAD_STORE_AVRO_NAMES_H
#define KAFKA_PAYLOAD_STORE_AVRO_NAMES_H

#include <glib.h>

/* Begins the store key of the file that defines a type. The full name follows. */
#define KAFKA_AVRO_TYPE_KEY "type "

/*
 * Appends to `references` (may be NULL) two keys for each type that a schema uses without defining it, as in struct
 * kafka_definition. Returns the key of its root type, or NULL if that has no name. Free all keys with g_free().
 */
char *kafka_avro_names_find(const char *text, size_t size, GPtrArray *references);

#endif
