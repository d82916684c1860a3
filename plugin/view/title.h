/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Formats message titles such as "Fetch v11 Response". */
#ifndef KAFKA_VIEW_TITLE_H
#define KAFKA_VIEW_TITLE_H

#include "compat.h"

#include "history/inference.h"
#include "wire/text/builder.h"

/* Appends a message title. The API and version may be unknown. `scope` is used for temporary allocations. */
void kafka_title_append(struct kafka_text *text, wmem_allocator_t *scope, int16_t api_key, int16_t version,
                        bool is_request);

/* Formats a candidate API and its version range, such as "Fetch v13–18". The result is allocated in `scope`. */
const char *kafka_format_candidate(wmem_allocator_t *scope, const struct kafka_guess *guess);

/*
 * Formats up to `limit` candidates, such as "Heartbeat v0, LeaveGroup v0 or one of 3 more". The result is allocated in
 * `scope`.
 */
const char *kafka_format_candidates(wmem_allocator_t *scope, const struct kafka_assumption *assumption, size_t limit);

#endif
