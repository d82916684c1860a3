/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Avro schema files do not list their references, so they are linked by the names of their types. */
#ifndef KAFKA_HISTORY_PAYLOAD_STORE_AVRO_NAMES_H
#define KAFKA_HISTORY_PAYLOAD_STORE_AVRO_NAMES_H

#include <glib.h>

/*
 * Appends to `references` the store keys of the types that a schema uses without defining them. Returns the key of its
 * root type, or NULL if that has no name. Free all keys with g_free().
 */
char *kafka_avro_names_find(const char *text, size_t size, GPtrArray *references);

#endif
