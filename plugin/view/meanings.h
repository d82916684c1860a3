/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Handlers that run for a value in addition to adding its item. They are selected by meaning, regardless of API. */
#ifndef KAFKA_VIEW_MEANINGS_H
#define KAFKA_VIEW_MEANINGS_H

#include "view/item/node.h"
#include "view/show.h"
#include "view/summary/values.h"

/* Handlers for one meaning. Any of them may be NULL. */
struct kafka_meaning_handlers {
    kafka_annotate_cb *annotate;         /* adds derived items and updates the field state */
    kafka_summary_value_cb *summarize;   /* contributes to the Info column */
    kafka_node_value_cb *append_to_node; /* contributes to the parent's label; defaults to kafka_node_append_default */
    /* Returns whether the item is needed as a parent of derived items even though the field itself is not wanted. */
    bool (*needs_item)(const struct kafka_show *show, const struct kafka_leaf *leaf);
};

extern const struct kafka_meaning_handlers kafka_handlers_by_meaning[KAFKA_MEANING_COUNT];

/* Returns whether a meaning's annotate handler draws conclusions, rather than decoding, formatting or masking. */
bool kafka_annotation_is_analysis(enum kafka_meaning meaning);

#endif
