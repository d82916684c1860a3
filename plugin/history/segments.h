/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Passes the TCP segments of the first pass to the trackers, at once or later (net/deferred/deferred.h). */
#ifndef KAFKA_HISTORY_SEGMENTS_H
#define KAFKA_HISTORY_SEGMENTS_H

#include "history/history.h"
#include "net/deferred/deferred.h"

/*
 * Call before a segment is dissected. Sets its `dns_answer`. Returns the sender's flow, or NULL if the connection is
 * not tracked. A segment that an ICMP error quotes needs no further call.
 */
struct kafka_tcp_flow *kafka_segments_begin(struct kafka_history *history, struct kafka_tcp_segment *segment);

/* Starts to track the connection of the segment that is being dissected, which had no flow. Returns the flow. */
struct kafka_tcp_flow *kafka_segments_resume(struct kafka_history *history, const struct kafka_tcp_segment *segment,
                                             enum kafka_resumption extent);

/* Call after the segment was dissected, and the members about decryption were set. `flow` may be NULL. */
void kafka_segments_end(struct kafka_history *history, const struct kafka_tcp_segment *segment,
                        struct kafka_tcp_flow *flow);

/* Tracks a deferred segment of the struct kafka_history in `context`. Publishes no event, because it would be late. */
void kafka_segments_replay(void *context, const struct kafka_tcp_segment *segment);

/* Returns whether a connection between two endpoints, tracked or not, began in `frame` or before. */
bool kafka_segments_has_connection(const struct kafka_history *history, const struct kafka_endpoint *source,
                                   const struct kafka_endpoint *destination, uint32_t frame);

#endif
