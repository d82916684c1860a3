/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Shows consumer lag, derived from Fetch responses and from committed offsets. */
#ifndef KAFKA_VIEW_ANALYSIS_LAG_H
#define KAFKA_VIEW_ANALYSIS_LAG_H

#include "compat.h"

#include "wire/walk.h"

struct kafka_show;
struct kafka_topic_ref;

/* Lag state during the walk of one message; zero-initialize it. */
struct kafka_lag_walk {
    bool has_high_watermark;
    int64_t high_watermark; /* for the current partition of a Fetch response */
    uint32_t commits;       /* number of committed offsets visited */
};

/*
 * Stores a high watermark in `walk`, or adds the lag of a committed offset under `item` (under `tree` if `item` is
 * NULL).
 */
void kafka_lag_show_offset(struct kafka_lag_walk *walk, struct kafka_show *show, proto_tree *tree, proto_item *item,
                           const struct kafka_leaf *leaf);

/* Adds to `tree` the lag that remains after the record set in `leaf`. Does nothing outside a Fetch response. */
void kafka_lag_show_records(const struct kafka_lag_walk *walk, struct kafka_show *show, proto_tree *tree,
                            const struct kafka_leaf *leaf);

/* Registers the fields. Call once. */
void kafka_lag_register(void);

#endif
