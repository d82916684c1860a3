/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The Wireshark fields generated from the schema by tools/schema/compile.py, one per filter name. */
#ifndef KAFKA_VIEW_ITEM_DISPLAY_H
#define KAFKA_VIEW_ITEM_DISPLAY_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "wire/schema/meaning.h"

/* Field types that the schema needs; fields.c maps them to Wireshark's ftenum. */
enum kafka_display_type {
    KAFKA_DISPLAY_BOOLEAN,
    KAFKA_DISPLAY_INT8,
    KAFKA_DISPLAY_INT16,
    KAFKA_DISPLAY_INT32,
    KAFKA_DISPLAY_INT64,
    KAFKA_DISPLAY_UINT8,
    KAFKA_DISPLAY_UINT16,
    KAFKA_DISPLAY_UINT32,
    KAFKA_DISPLAY_UINT64,
    KAFKA_DISPLAY_DOUBLE,
    KAFKA_DISPLAY_GUID,
    KAFKA_DISPLAY_STRING,
    KAFKA_DISPLAY_BYTES,
    KAFKA_DISPLAY_NONE,
    KAFKA_DISPLAY_TIME, /* FT_ABSOLUTE_TIME */
};

#define KAFKA_NO_ALIAS UINT16_MAX

struct kafka_display {
    const char *filter;      /* "kafka.topic_name" */
    const char *label;       /* "Topic Name" */
    const char *description; /* from schema/descriptions.tsv or derived from the schema; never NULL */
    enum kafka_display_type type;
    enum kafka_meaning meaning; /* selects value strings and units */
    uint16_t alias;             /* index of a hidden field that gets the same value, or KAFKA_NO_ALIAS */
    bool is_heading;            /* the field is the heading of a structure (view/headings.h) */
};

/* Sorted by filter name. Indexed by the display and count_display members of struct kafka_field. */
extern const struct kafka_display kafka_displays[];
extern const size_t kafka_display_count;

#endif
