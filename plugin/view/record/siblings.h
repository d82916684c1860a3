/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Groups long lists of records into subtrees. */
#ifndef KAFKA_VIEW_RECORD_SIBLINGS_H
#define KAFKA_VIEW_RECORD_SIBLINGS_H

#include "view/record/context.h"

/*
 * Grouping state for one list of entries or records; zero-initialize it. Older Wireshark versions
 * (KAFKA_HAS_SLOW_SIBLINGS) locate each row of an expanded subtree by a linear search: in 4.0, selecting a packet with
 * 35,000 records took 9 s. For those versions, each thousand items after the first thousand get their own subtree.
 */
struct kafka_siblings {
    proto_tree *tree; /* subtree of the current group, or NULL */
    proto_item *item;
    unsigned count;
};

/*
 * Returns the parent tree for the next item, which spans bytes [start, end). A new group is labeled with the record
 * offset `offset`.
 */
proto_tree *kafka_siblings_next(struct kafka_siblings *siblings, const struct kafka_records_view *view, size_t start,
                                size_t end, int64_t offset);

#endif
