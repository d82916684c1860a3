/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Heuristic dissectors that recognize Kafka requests on any port, over TCP or TLS. */
#ifndef KAFKA_STREAM_HEURISTICS_H
#define KAFKA_STREAM_HEURISTICS_H

#include "compat.h"

/*
 * Registers the heuristics, which assign recognized connections to `tcp` or `stream` (TLS). Call once, during handoff.
 */
void kafka_heuristics_handoff(dissector_handle_t tcp, dissector_handle_t stream);

/*
 * Returns whether a payload that TCP withheld is meant for this dissector, going by the conversation, the ports and the
 * heuristic, which also claims the connection. If not, it is buffered if it may have overtaken a first request.
 * `is_unread` is false if another dissector has taken the payload. First pass only.
 */
bool kafka_heuristics_select(tvbuff_t *tvb, packet_info *pinfo, bool is_unread);

/* Returns whether the TCP heuristic may see the connections to a port, because no dissector has that port. */
bool kafka_heuristics_may_claim(uint16_t server_port);

#endif
