/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Decides which TCP connections are tracked, so that other traffic costs little.
 *
 * A connection is tracked if one of its ports is followed. A port is followed once it may be a broker's: it is
 * configured or conventional, a broker advertises it, or a Kafka request goes to it.
 *
 * Every other connection is deferred: its segments are stored in a journal. When a port becomes followed, the journals
 * of its connections are replayed through the trackers. They are merged in capture order, because the connections to
 * one server share state (struct kafka_tcp_source).
 *
 * A single connection is replayed and tracked if it is a leg or half of a tracked one (address translation), if its TLS
 * handshake may have failed, or on request.
 *
 * A deferred connection that is clearly not Kafka is ignored from then on, and its journal is freed.
 */
#ifndef KAFKA_NET_DEFERRED_DEFERRED_H
#define KAFKA_NET_DEFERRED_DEFERRED_H

#include "net/connections.h"

struct kafka_deferred;

/* Tracks a segment from a journal. The segment is valid only during the call, which must not follow a port. */
typedef void kafka_replay_cb(void *context, const struct kafka_tcp_segment *segment);

/* Returns an empty set that lives as long as the scope of `tracked`. */
struct kafka_deferred *kafka_deferred_new(struct kafka_tcp_connections *tracked, kafka_replay_cb *replay,
                                          void *context);

/* Returns whether to track a segment, after replaying what precedes it. If not, call kafka_deferred_store() later. */
bool kafka_deferred_admit(struct kafka_deferred *deferred, const struct kafka_tcp_segment *segment);

/* Stores a segment that was not admitted. Returns false if it must be tracked after all. */
bool kafka_deferred_store(struct kafka_deferred *deferred, const struct kafka_tcp_segment *segment);

/* Follows a port. Takes time linear in the payload of the replayed connections. */
void kafka_deferred_follow_port(struct kafka_deferred *deferred, uint16_t port);

enum kafka_resumption {
    KAFKA_RESUME_CONNECTION,
    KAFKA_RESUME_PORT, /* also follow the server's port, or both ports if the roles are unknown */
};

/* Starts to track the connection of a segment that was not admitted. An ignored one has no earlier segments. */
void kafka_deferred_resume(struct kafka_deferred *deferred, const struct kafka_tcp_segment *segment,
                           enum kafka_resumption extent);

/* Returns whether the start of a possible request is missing before a segment that was not admitted. */
bool kafka_deferred_follows_gap(const struct kafka_deferred *deferred, const struct kafka_tcp_segment *segment);

/* Returns the first frame of a deferred or ignored connection between two endpoints, or 0 if there is none. */
uint32_t kafka_deferred_first_frame(const struct kafka_deferred *deferred, const struct kafka_endpoint *one,
                                    const struct kafka_endpoint *other);

typedef void kafka_port_cb(void *context, uint16_t port);

/* Calls `callback` with the server's port of each TLS connection that is not tracked, but not for its other legs. */
void kafka_deferred_for_each_tls(const struct kafka_deferred *deferred, kafka_port_cb *callback, void *context);

#endif
