/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Shows topics that the broker auto-created in response to a Metadata request. */
#ifndef KAFKA_VIEW_ANALYSIS_AUTO_CREATE_H
#define KAFKA_VIEW_ANALYSIS_AUTO_CREATE_H

#include "compat.h"

struct kafka_show;

/*
 * Shows auto-created topics in the first response that lists them. `topics` is a non-NULL array of struct
 * kafka_created_topic (history/cluster/auto_create.h).
 */
void kafka_auto_create_show(struct kafka_show *show, wmem_array_t *topics);

/* Registers the fields. Call once. */
void kafka_auto_create_register(void);

#endif
