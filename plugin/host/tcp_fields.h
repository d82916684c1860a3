/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The fields that TCP adds if a dissector uses its reassembly, as the built-in Kafka dissector does. Existing filters
 * and scripts read them, so the plugin supplies them, hidden, whenever one is asked for.
 */
#ifndef KAFKA_HOST_TCP_FIELDS_H
#define KAFKA_HOST_TCP_FIELDS_H

#include "compat.h"

enum kafka_tcp_field {
    KAFKA_TCP_PDU_SIZE,
    KAFKA_TCP_SEGMENTS,
    KAFKA_TCP_SEGMENT,
    KAFKA_TCP_SEGMENT_COUNT,
    KAFKA_TCP_REASSEMBLED_LENGTH,
    KAFKA_TCP_REASSEMBLED_DATA,
    KAFKA_TCP_REASSEMBLED_IN,
    KAFKA_TCP_FIELDS,
};

/* Call once, during handoff. */
void kafka_tcp_fields_handoff(void);

/* Returns whether a filter, column, script or -e option names the field. */
bool kafka_wants_tcp_field(enum kafka_tcp_field field);

/*
 * Adds a field that covers all of `tvb`, if it is wanted. `value` is ignored unless
 * the field is a number. `tree` is the packet's top-level tree, or NULL. Does nothing in a packet without a TCP header.
 */
void kafka_add_tcp_field(proto_tree *tree, const packet_info *pinfo, enum kafka_tcp_field field, tvbuff_t *tvb,
                         uint32_t value);

#endif
