/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Passes every TCP segment to net/ in the first pass, by wrapping the TCP dissector in the "ip.proto" table.
 * Subdissectors do not see empty or retransmitted segments, postdissectors need a tree to see the header, and taps do
 * not run in the first of two passes. ICMP and UDP are wrapped too, for DNS and for quoted or tunneled segments.
 */
#ifndef KAFKA_HOST_TCP_HOOK_H
#define KAFKA_HOST_TCP_HOOK_H

#include "compat.h"

#include "history/history.h"
#include "history/coverage.h"
#include "net/deferred/deferred.h"

typedef void kafka_tls_failure_cb(packet_info *pinfo, const struct kafka_tls_failure *failure);

/* Call once, during handoff. The callback runs in every pass, for each packet in which a TLS handshake failed. */
void kafka_tcp_hook_handoff(kafka_tls_failure_cb *on_tls_failure);

/* Receives the sender's flow. The ports in `pinfo` are set, so the connection's conversation can be looked up. */
typedef void kafka_first_payload_cb(packet_info *pinfo, const struct kafka_tcp_flow *flow);

/* Sets the function to call in the first pass before TCP dissects a connection's first payload, unless in a SYN. */
void kafka_tcp_hook_on_first_payload(kafka_first_payload_cb *callback);

/* Sets the function to call in the first pass after TCP has dissected data on a connection without Kafka messages. */
void kafka_tcp_hook_on_dissected(void (*callback)(packet_info *pinfo));

/* Sets the function to call in every pass when a segment is finished, even by an exception. It must not throw. */
void kafka_tcp_hook_on_finished(void (*callback)(packet_info *pinfo));

typedef void kafka_segment_cb(tvbuff_t *tvb, packet_info *pinfo, proto_tree *tree);

/*
 * Sets the function that receives, in every pass, each payload that TCP did not pass to the plugin. If the connection
 * is not tracked, the first pass calls it only if kafka_tcp_hook_follows_gap().
 */
void kafka_tcp_hook_on_withheld(kafka_segment_cb *callback);

/* Records whether the plugin has read the current payload. If not, the payload is handled as withheld. */
void kafka_tcp_hook_set_delivered(bool is_delivered);

/* Returns whether `tvb` is the current segment's whole payload. */
bool kafka_tcp_hook_is_payload(tvbuff_t *tvb, const packet_info *pinfo);

/* Returns whether the current payload is being handled as withheld. */
bool kafka_tcp_hook_is_withheld(const packet_info *pinfo);

/*
 * Sets `*sequence` to the number in the current TCP header plus the payload's length. Returns false if the packet has
 * no such header or payload.
 */
bool kafka_tcp_hook_payload_end(const packet_info *pinfo, uint32_t *sequence);

/* Sets the function that may add to the tree of any segment, even an empty one. It is called last, in every pass. */
void kafka_tcp_hook_on_annotate(kafka_segment_cb *callback);

/* Tracks segments in `history` until the capture is closed or reset. With Kafka disabled, the hook does nothing. */
void kafka_tcp_hook_begin(struct kafka_history *history);

/*
 * Returns the flow of the segment being dissected. NULL in later passes, for packets without a TCP header, and if the
 * connection is not tracked (net/deferred/deferred.h).
 */
struct kafka_tcp_flow *kafka_tcp_hook_flow(const packet_info *pinfo);

/* Makes the connection of the segment being dissected a tracked one, unless it is already or this is a later pass. */
void kafka_tcp_hook_resume(const packet_info *pinfo, enum kafka_resumption extent);

/* Returns whether the connection is not tracked, and the segment follows a gap in the client's first data. */
bool kafka_tcp_hook_follows_gap(const packet_info *pinfo);

/* Adds the counts for the packets since the capture was opened or reset. */
void kafka_tcp_hook_add_coverage(struct kafka_coverage *total);

/* Converts an address and port. The length of the result is 0 unless the address is IPv4 or IPv6. */
struct kafka_endpoint kafka_endpoint_of(const address *addr, uint32_t port);

#endif
