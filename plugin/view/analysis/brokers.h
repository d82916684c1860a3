/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Shows the node ID of the broker that sends or receives a message. */
#ifndef KAFKA_VIEW_ANALYSIS_BROKERS_H
#define KAFKA_VIEW_ANALYSIS_BROKERS_H

#include "view/show.h"

/* Adds what is known of the broker's node ID, its evidence and its cluster. */
void kafka_brokers_show(struct kafka_show *show);

/* Registers the field. Call once, after kafka_fields_register(). */
void kafka_brokers_register(void);

#endif
