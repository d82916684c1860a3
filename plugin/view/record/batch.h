/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tree for a record batch (magic 2). */
#ifndef KAFKA_VIEW_RECORD_BATCH_H
#define KAFKA_VIEW_RECORD_BATCH_H

#include "view/record/context.h"

/* Shows a batch and its records, with expert infos for any problems. The batch may be truncated or malformed. */
void kafka_show_batch(const struct kafka_records_view *view, const struct kafka_batch *batch);

#endif
