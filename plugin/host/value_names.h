/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Symbolic names for enumerations, error codes, API keys and reserved UUIDs. */
#ifndef KAFKA_HOST_VALUE_NAMES_H
#define KAFKA_HOST_VALUE_NAMES_H

#include "compat.h"

#include "wire/text/uuid.h"
#include "wire/schema/errors.h"
#include "wire/schema/meaning.h"

/* The header_field_info display settings for integers with a given meaning. */
struct kafka_value_style {
    int base;            /* BASE_*, optionally with BASE_UNIT_STRING, BASE_SPECIAL_VALS or BASE_EXT_STRING */
    const void *strings; /* value_string, value_string_ext or unit_name_string, depending on `base`; or NULL */
};

/* Generated from schema/values.tsv; NULL for other meanings. Use the functions below instead. */
extern const value_string *const kafka_enumerations[KAFKA_MEANING_COUNT];

/* Builds the name tables that are derived from the schema. Call once, before registering fields. */
void kafka_values_init(void);

/* Returns the display base and the value names or unit for integer fields with the given meaning. */
struct kafka_value_style kafka_value_style(enum kafka_meaning meaning);

/* Returns the symbolic name of a value as a static string, or NULL if it has none. */
const char *kafka_value_name(enum kafka_meaning meaning, int64_t value);

/* Returns the static name of an API, or "Unknown API N" allocated in `scope`. */
const char *kafka_api_name(wmem_allocator_t *scope, int16_t key);

/* Returns the static name of a reserved topic or directory UUID (KIP-516, KIP-858), or NULL if it is not reserved. */
const char *kafka_uuid_reserved_name(const uint8_t uuid[16], enum kafka_meaning meaning);

#endif
