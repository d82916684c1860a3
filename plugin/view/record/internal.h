/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tree for the records of internal topics. */
#ifndef KAFKA_VIEW_RECORD_INTERNAL_H
#define KAFKA_VIEW_RECORD_INTERNAL_H

#include "view/record/context.h"

/* A record's key and value with their tree items. The items may be NULL. */
struct kafka_key_value {
    const struct kafka_span *key;
    const struct kafka_span *value;
    proto_item *key_item;
    proto_item *value_item;
};

/* Returns whether a filter, column or tap references a field that can occur in a record of an internal topic. */
bool kafka_wants_internal_records(void);

/* Decodes a complete record of the topic view->internal, which must be set, under its key and value items. */
void kafka_show_internal(const struct kafka_records_view *view, const struct kafka_key_value *record);

/* Registers fields and expert infos. Call once, after kafka_fields_register(). */
void kafka_internal_register(int proto);

#endif
