/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Makes kafka.topic, kafka.group and kafka.partition match wherever the longer names of the built-in dissector do.
 * They are visible as headings (headings.h) and added as hidden items everywhere else.
 */
#ifndef KAFKA_VIEW_SHORT_NAMES_H
#define KAFKA_VIEW_SHORT_NAMES_H

#include "view/show.h"

/*
 * Returns the ID of the short name of field `hf` for the value at `offset`. Returns -1 if the field has none, it is not
 * wanted, or the enclosing heading already carries that value.
 */
int kafka_short_name(const struct kafka_show *show, int hf, size_t offset);

/* Adds `text` to `tree` as a hidden item under the short name of the string field `hf`, if kafka_short_name() has one.
 */
void kafka_add_short_name(const struct kafka_show *show, proto_tree *tree, int hf, size_t offset, size_t length,
                          const char *text);

/* Call once, after the schema fields are registered. */
void kafka_short_names_register(void);

#endif
