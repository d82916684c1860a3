/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Headings: the items at the top of structure subtrees. A heading is a real field whose value identifies the structure,
 * so users can copy it, filter on it or apply it as a column. schema/headings.tsv selects the field.
 */
#ifndef KAFKA_VIEW_HEADINGS_H
#define KAFKA_VIEW_HEADINGS_H

#include "view/show.h"

/* The value that identifies a structure. */
struct kafka_heading {
    const struct kafka_field *key; /* field of the structure or of its first nested structure; NULL if none */
    const char *label;             /* the key's label if it is a plain number, otherwise NULL */
    const char *text;              /* the key's value as text; valid for the current packet */
};

/*
 * Adds a zero-length heading item for the structure at `offset` and fills in *heading. `field` is the structure or the
 * array that contains it. Returns NULL if the structure has no key or the heading is not wanted.
 */
proto_item *kafka_add_heading(struct kafka_show *show, proto_tree *tree, const struct kafka_field *field, size_t offset,
                              bool is_null, struct kafka_heading *heading);

/* Returns whether any heading field is referenced. */
bool kafka_wants_headings(void);

/* Call once, after the schema fields are registered. */
void kafka_headings_register(void);

#endif
