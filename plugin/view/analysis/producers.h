/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Shows producer sequence analysis (duplicates, gaps, epoch changes) and the broker that allocated a producer ID. */
#ifndef KAFKA_VIEW_ANALYSIS_PRODUCERS_H
#define KAFKA_VIEW_ANALYSIS_PRODUCERS_H

#include "compat.h"

#include "wire/partitions.h"
#include "wire/record/batch.h"

struct kafka_show;

/*
 * Adds the sequence analysis of a batch and the broker that allocated its producer ID to `tree`, which may be NULL.
 * Expert infos attach to `item`, normally the base sequence.
 */
void kafka_producers_show(struct kafka_show *show, proto_tree *tree, proto_item *item, const struct kafka_batch *batch,
                          const struct kafka_partition_ref *partition);

/* Adds the broker that allocated producer_id, if known, over the ID's bytes at `offset`. `tree` may be NULL. */
void kafka_producers_show_broker(const struct kafka_show *show, proto_tree *tree, int64_t producer_id, size_t offset);

/* If `leaf` is the base offset in a Produce response, adds the last assigned offset to the Info summary. */
void kafka_producers_summarize_last_offset(const struct kafka_show *show, const struct kafka_partition_ref *partition,
                                           const struct kafka_leaf *leaf);

/* Registers fields and expert infos. Call once. */
void kafka_producers_register(int proto);

#endif
