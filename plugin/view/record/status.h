/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Shows the status of records in the tree and in the Info column. */
#ifndef KAFKA_VIEW_RECORD_STATUS_H
#define KAFKA_VIEW_RECORD_STATUS_H

#include "view/record/context.h"
#include "wire/text/builder.h"

/* Returns the record set whose records start at byte `position` of the message being shown, or NULL. Packet scope. */
const struct kafka_record_set *kafka_status_find_set(struct kafka_show *show, size_t position);

/* Adds the wanted status fields of the data record with log offset `offset`, which starts at byte `position`. */
void kafka_status_show(const struct kafka_records_view *view, int64_t offset, size_t position);

/* Appends the statuses other than the normal one, such as ", 3 aborted" or ", failed". */
void kafka_status_summarize(struct kafka_text *text, packet_info *pinfo, const struct kafka_record_set *set);

#endif
