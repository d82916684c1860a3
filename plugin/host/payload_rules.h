/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The preference table that assigns formats to the keys, values and headers of topics. */
#ifndef KAFKA_HOST_PAYLOAD_RULES_H
#define KAFKA_HOST_PAYLOAD_RULES_H

#include <epan/prefs.h>

#include "history/history.h"

void kafka_payload_rules_register(module_t *module);

/* Copies the valid rows into a new history. */
void kafka_payload_rules_apply(struct kafka_history *history);

#endif
