/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tree for one record of a batch. */
#ifndef KAFKA_VIEW_RECORD_RECORD_H
#define KAFKA_VIEW_RECORD_RECORD_H

#include "view/record/context.h"

/* Shows one data or control record. Returns its item, or view->item if the tree is not visible. */
proto_item *kafka_show_record(const struct kafka_records_view *view, const struct kafka_batch *batch,
                              const struct kafka_record *record);

#endif
