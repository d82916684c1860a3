/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Resynchronization: scans for the next message when its position is unknown. The searches draw on the connection's
 * budget for trials, which must have begun. They find nothing once it runs out.
 */
#ifndef KAFKA_STREAM_SEARCH_H
#define KAFKA_STREAM_SEARCH_H

#include "compat.h"

#include "stream/probe.h"

/* Returns KAFKA_HINT_SEGMENT if a TCP segment is known to start at `offset`, otherwise KAFKA_HINT_NONE. */
enum kafka_hint kafka_hint_at(const struct kafka_call *call, size_t offset);

/*
 * Returns the offset of the first anchor (see kafka_is_anchor()) that starts in [from, end), or `end` if there is none.
 * A candidate message that overlaps an anchor is a false match.
 */
size_t kafka_find_anchor(struct kafka_call *call, size_t from, size_t end);

/*
 * Returns the offset of the first message at or after `from`, or call->length if there is none. `hint` applies only to
 * `from`. Sets `*unsure` to the first offset that had too few bytes to decide, or to call->length.
 */
size_t kafka_search(struct kafka_call *call, size_t from, enum kafka_hint hint, size_t *unsure);

#endif
