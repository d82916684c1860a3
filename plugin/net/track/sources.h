/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Maintains what the flows of one endpoint, or of one TLS server name, share (struct kafka_tcp_source). */
#ifndef KAFKA_NET_TRACK_SOURCES_H
#define KAFKA_NET_TRACK_SOURCES_H

#include "net/connections.h"

/* Sets the endpoint that sends a flow, and the source that belongs to it. */
void kafka_sources_set_sender(struct kafka_tcp_flow *flow, const struct kafka_endpoint *sender);

/* Tracks a segment before it is applied to its flow. */
void kafka_sources_track_segment(struct kafka_tcp_flow *flow, const struct kafka_tcp_segment *segment);

/* Tracks new data, after it was counted in its flow. */
void kafka_sources_track_data(struct kafka_tcp_flow *flow, const struct kafka_frame_time *now);

/* Tracks a packet without payload, other than an RST. */
void kafka_sources_track_empty(const struct kafka_tcp_flow *flow, const struct kafka_frame_time *now);

/* Returns the source that shows whether a server was silent. Behind a router, each server name has its own. */
static inline const struct kafka_tcp_source *kafka_tcp_server_source(const struct kafka_tcp_flow *server)
{
    return server->named != NULL && server->source->sole_name == NULL ? server->named : server->source;
}

/*
 * Returns the TLS server name that identifies this server, or NULL. A failed attempt inherits the endpoint's
 * name if there is exactly one. A name that a client sends to all of its servers does not count.
 */
const char *kafka_tcp_server_name(const struct kafka_tcp_flow *server);

#endif
