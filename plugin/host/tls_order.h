/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Makes TCP deliver the segments of Kafka's TLS connections in order, by turning on tcp.reassemble_out_of_order for one
 * packet at a time. TLS cannot be decrypted past a gap, so waiting at one costs no messages.
 */
#ifndef KAFKA_HOST_TLS_ORDER_H
#define KAFKA_HOST_TLS_ORDER_H

#include "compat.h"

#include "history/history.h"
#include "net/connections.h"

/*
 * Calls the TCP dissector `tcp`, and passes on its result or exception. The preference is unchanged afterwards.
 * `flow` must have tracked the segment. It is NULL in later passes, which repeat the decision of the first, and
 * `history` is then unused.
 */
int kafka_call_tcp(dissector_handle_t tcp, tvbuff_t *tvb, packet_info *pinfo, proto_tree *tree, void *data,
                   const struct kafka_history *history, struct kafka_tcp_flow *flow);

/*
 * Removes the latest protocol layer if the packet has too many. Call after dissecting a TLS record: each adds a layer,
 * and a segment that fills a gap can release thousands of them.
 */
void kafka_limit_layers(packet_info *pinfo);

#endif
