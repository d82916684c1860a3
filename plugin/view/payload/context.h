/* SPDX-License-Identifier: GPL-2.0-or-later */
/* State and limits shared by the modules that display one decoded key, value or header. */
#ifndef KAFKA_VIEW_PAYLOAD_CONTEXT_H
#define KAFKA_VIEW_PAYLOAD_CONTEXT_H

#include "payload/resolve.h"
#include "view/record/context.h"

struct kafka_payload_view {
    const struct kafka_records_view *records;
    struct kafka_payload_input input;
    struct kafka_payload payload;
    size_t offset;    /* of the input in records->tvb */
    proto_tree *tree; /* parent of new items, or NULL */
    proto_item *item; /* for expert infos, or NULL */
    tvbuff_t *body;   /* payload.body; NULL without a tree */
};

/* Text of this many bytes takes about as much memory as an item, and is counted as one. */
#define KAFKA_BYTES_PER_ITEM 256

/*
 * Counts `count` items against the packet's limit for decoded contents. Returns false if there is no tree or they do
 * not fit, and reports the latter once per packet.
 */
bool kafka_payload_reserve_items(const struct kafka_payload_view *view, uint64_t count);

#endif
