/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Sets item labels directly, avoiding the cost of printf. */
#ifndef KAFKA_HOST_LABEL_H
#define KAFKA_HOST_LABEL_H

#include "compat.h"

#include <string.h>

#include "wire/text/builder.h"

/*
 * Sets the label of an item in a visible tree. Replaces proto_item_set_text(), which costs more than all other work on
 * the item. `text` is copied; kafka_escape_labels() makes it safe to print later. No-op if `item` is NULL or `length`
 * is ITEM_LABEL_LENGTH or more.
 */
static inline void kafka_item_set_label(proto_item *item, const char *text, size_t length)
{
    field_info *info = item != NULL ? PITEM_FINFO(item) : NULL;

    if (info == NULL || length >= ITEM_LABEL_LENGTH) {
        return;
    }
    if (info->rep == NULL) {
        info->rep = wmem_new(PNODE_POOL(item), item_label_t);
    }
    memcpy(info->rep->representation, text, length);
    info->rep->representation[length] = '\0';
    kafka_label_set_value(info->rep, 0, 0);
}

/*
 * Initializes `text` to write directly into the label of an item in a visible tree. Returns false, leaving `text`
 * uninitialized, if the item is NULL or cannot have a label.
 */
static inline bool kafka_label_begin(struct kafka_text *text, proto_item *item)
{
    field_info *info = item != NULL ? PITEM_FINFO(item) : NULL;

    if (info == NULL) {
        return false;
    }
    if (info->rep == NULL) {
        info->rep = wmem_new(PNODE_POOL(item), item_label_t);
    }
    kafka_text_init(text, info->rep->representation, sizeof info->rep->representation);
    kafka_label_set_value(info->rep, 0, 0);
    return true;
}

/* Sets the label to a decimal number between `prefix` and `suffix`. */
static inline void kafka_item_label_number(proto_item *item, const char *prefix, int64_t number, const char *suffix)
{
    struct kafka_text text;

    if (kafka_label_begin(&text, item)) {
        kafka_text_string(&text, prefix);
        kafka_text_number(&text, number);
        kafka_text_string(&text, suffix);
    }
}

/* Adds a text-only item. Set its label with kafka_item_set_label(). */
static inline proto_item *kafka_add_label(proto_tree *tree, tvbuff_t *tvb, size_t offset, size_t length)
{
    return proto_tree_add_item(tree, hf_text_only, tvb, (int)offset, (int)length, ENC_NA);
}

#endif
