/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Detects group members that were idle for longer than their session timeout. The coordinator evicts such a member,
 * whose next request then fails.
 */
#ifndef KAFKA_HISTORY_GROUP_SESSION_TIMEOUTS_H
#define KAFKA_HISTORY_GROUP_SESSION_TIMEOUTS_H

#include <wsutil/wmem/wmem.h>

#include "history/message_info.h"
#include "history/group/members.h"

struct kafka_session_timeout {
    uint32_t last_frame; /* frame of the last message from or to the member */
    int64_t idle_ms;     /* time from last_frame to the member's next request */
    int64_t timeout_ms;
};

struct kafka_session_timeouts;

/* Allocates empty state that lives as long as `scope`. Borrows `members`. */
struct kafka_session_timeouts *kafka_session_timeouts_new(wmem_allocator_t *scope, const struct kafka_members *members);

/*
 * Tracks a member's request. Returns the timeout that expired before it, or NULL. A timeout continues to be returned
 * until the coordinator accepts a request. `identity` may be NULL. First pass only.
 */
const struct kafka_session_timeout *
kafka_session_timeouts_track_request(struct kafka_session_timeouts *session_timeouts,
                                     const struct kafka_identity *identity, const struct kafka_frame_time *now);

/* Tracks a response. Success clears the timeout, since the member was not evicted. First pass only. */
void kafka_session_timeouts_track_response(struct kafka_session_timeouts *session_timeouts,
                                           const struct kafka_identity *identity,
                                           const struct kafka_message_info *info);

#endif
