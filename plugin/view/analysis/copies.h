/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Marks the messages of a connection that was also captured with other addresses (net/copies.h). */
#ifndef KAFKA_VIEW_ANALYSIS_COPIES_H
#define KAFKA_VIEW_ANALYSIS_COPIES_H

#include "view/show.h"

/* Marks the current message as a copy, and links it to the original if that has been dissected. */
void kafka_copies_show(struct kafka_show *show);

/* Registers the fields. Call once. */
void kafka_copies_register(void);

#endif
