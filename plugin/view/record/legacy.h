/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tree for a legacy record (magic 0 or 1). */
#ifndef KAFKA_VIEW_RECORD_LEGACY_H
#define KAFKA_VIEW_RECORD_LEGACY_H

#include "view/record/context.h"

/* Shows a legacy record. If it is a compressed wrapper, also shows its inner records. */
void kafka_show_legacy_record(const struct kafka_records_view *view, const struct kafka_legacy_record *record);

#endif
