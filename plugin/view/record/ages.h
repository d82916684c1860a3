/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Record age: the time from a record's CreateTime to the Fetch or ShareFetch response that delivers it. */
#ifndef KAFKA_VIEW_RECORD_AGES_H
#define KAFKA_VIEW_RECORD_AGES_H

#include "view/record/context.h"

/*
 * Adds the age of one record over the given byte range. `timestamp` is in milliseconds since the epoch; `attributes`
 * come from the batch or legacy record. Does nothing for LogAppendTime or outside a fetch response.
 */
void kafka_show_age(const struct kafka_records_view *view, uint16_t attributes, int64_t timestamp, size_t offset,
                    size_t length);

/*
 * Adds the minimum and maximum age of the record set in `leaf`, which may be null, to `tree`. Reads only the entry
 * headers.
 */
void kafka_show_ages(struct kafka_show *show, proto_tree *tree, const struct kafka_leaf *leaf);

/* Registers fields and expert infos. Call once. */
void kafka_ages_register(int proto);

#endif
