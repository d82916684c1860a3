/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The preference table of custom fields, which registers a field kafka.field.NAME for a path in decoded records. */
#ifndef KAFKA_HOST_CUSTOM_FIELDS_H
#define KAFKA_HOST_CUSTOM_FIELDS_H

#include "compat.h"

#include <epan/prefs.h>

struct kafka_custom_field {
    char *path; /* in the form of kafka.decoded.path, such as "value.items.price" */
    int hf;     /* FT_STRING, FT_INT64, FT_UINT64, FT_DOUBLE, FT_BOOLEAN or FT_ABSOLUTE_TIME */
};

/* Returns the fields and sets `count`. They are valid until the preferences change. */
const struct kafka_custom_field *kafka_custom_fields(size_t *count);

/* Adds the table to the preferences. Call once. */
void kafka_custom_fields_register(module_t *module);

#endif
