/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Pools of subtree types (ett values) for subtrees that can occur thousands of times in a packet. Wireshark remembers
 * the expansion state per type, so if all records shared one type, expanding one record would expand them all the next
 * time the packet is selected. A pool gives neighboring subtrees different types.
 */
#ifndef KAFKA_VIEW_ITEM_SUBTREES_H
#define KAFKA_VIEW_ITEM_SUBTREES_H

#include "compat.h"

#define KAFKA_SUBTREE_TYPES 256

struct kafka_subtrees {
    int types[KAFKA_SUBTREE_TYPES];
};

/* Registers all types in the pool. Call once per pool. */
void kafka_subtrees_register(struct kafka_subtrees *subtrees);

/* Returns the type for a subtree. `index` may be any value, but must be the same in every pass. */
static inline int kafka_subtree_type(const struct kafka_subtrees *subtrees, unsigned index)
{
    return subtrees->types[index % KAFKA_SUBTREE_TYPES];
}

#endif
