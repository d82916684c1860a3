/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Dissects the PROXY protocol header that a load balancer prepends to a connection. wire/proxy.h has the parser. */
#ifndef KAFKA_STREAM_PROXY_H
#define KAFKA_STREAM_PROXY_H

#include "compat.h"

#include <epan/dissectors/packet-tcp.h>

#include "history/connection.h"

/* Returns the size of the PROXY header at the start of `tvb`, or 0 if there is none. */
size_t kafka_proxy_header_size(tvbuff_t *tvb);

/*
 * Shows the PROXY header at the start of `tvb` and returns its size. Returns 0 if there is none or a message precedes
 * it in the stream. `tcp` may be NULL.
 */
size_t kafka_proxy_show(tvbuff_t *tvb, packet_info *pinfo, proto_tree *tree, const struct tcpinfo *tcp);

/* Requests more data if the connection starts with an incomplete PROXY header. Returns whether it did. */
bool kafka_proxy_wait(tvbuff_t *tvb, packet_info *pinfo);

/* Returns whether a PROXY header is still possible, that is, no earlier packet of the connection was Kafka. */
bool kafka_proxy_is_at_start(const struct kafka_connection *connection, const packet_info *pinfo);

/* Returns whether `handle`, which may be NULL, is Wireshark's built-in PROXY protocol dissector. */
bool kafka_proxy_is_builtin(dissector_handle_t handle);

/* Returns whether the caller is Wireshark's built-in PROXY protocol dissector. */
bool kafka_proxy_is_caller(const packet_info *pinfo);

/* Call once, during handoff. */
void kafka_proxy_handoff(void);

#endif
