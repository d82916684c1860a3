/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Owns the schema store, and feeds it the schema folder and the HTTP traffic of registries. */
#ifndef KAFKA_HOST_SCHEMA_SOURCES_H
#define KAFKA_HOST_SCHEMA_SOURCES_H

#include "history/history.h"

/* Call once, during handoff. */
void kafka_schema_sources_handoff(void);

/* Sets history->schemas. Call with each new history. */
void kafka_schema_sources_begin(struct kafka_history *history);

#endif
