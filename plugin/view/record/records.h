/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Entry point for displaying record sets. Work is done on demand: checksums are verified only if their status is
 * wanted, and batches are decompressed only if their records are.
 */
#ifndef KAFKA_VIEW_RECORD_RECORDS_H
#define KAFKA_VIEW_RECORD_RECORDS_H

#include "view/record/context.h"

/*
 * Shows the record set at `value` in the PDU, which may be truncated, and adds it to the Info summary. `tree` is the
 * subtree of `item`; both may be NULL. `partition` is the topic partition that the records belong to.
 */
void kafka_show_record_set(struct kafka_show *show, proto_tree *tree, proto_item *item,
                           const struct kafka_partition_ref *partition, const struct kafka_span *value);

#endif
