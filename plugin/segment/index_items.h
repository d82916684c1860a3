/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Shows the offset, time and transaction index entries, and the notes, that refer to a log segment chunk. */
#ifndef KAFKA_SEGMENT_INDEX_ITEMS_H
#define KAFKA_SEGMENT_INDEX_ITEMS_H

#include "view/show.h"
#include "wire/segment/pseudo_header.h"

/* Adds an item for each index entry in `header`, and an expert info for each mismatch and note. */
void kafka_indexes_show(struct kafka_show *show, const struct kafka_pseudo_header *header);

/* Registers the fields and expert infos. Call once. */
void kafka_indexes_register(int proto);

#endif
