/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Shows how a plaintext message was reassembled: its bytes, its segments, and a link from each of them. */
#ifndef KAFKA_VIEW_PDU_FRAGMENTS_H
#define KAFKA_VIEW_PDU_FRAGMENTS_H

#include "compat.h"

#include "history/connection.h"
#include "net/reassembly.h"

/* The sequence numbers of some bytes in the current frame. */
struct kafka_segment_range {
    const struct kafka_connection *connection;
    bool to_broker;
    uint32_t sequence;
    size_t length;
};

/* Call once, when the protocol is registered. */
void kafka_fragments_register(void);

/* Links the message's earlier frames to it for later passes. `message` must live as long as the connection. */
void kafka_fragments_track(struct kafka_connection *connection, const struct kafka_reassembled *message);

/*
 * Adds the message's data source and its list of segments, and makes an export of this frame include them. Returns the
 * message as a child of `segment`. `tree` may be NULL.
 */
tvbuff_t *kafka_fragments_show(tvbuff_t *segment, packet_info *pinfo, proto_tree *tree,
                               const struct kafka_reassembled *message);

/*
 * Returns how many bytes of `range` belong to messages in later frames. Unless `tree` is NULL, adds a link to each of
 * those frames.
 */
size_t kafka_fragments_show_links(tvbuff_t *segment, const packet_info *pinfo, proto_tree *tree,
                                  const struct kafka_segment_range *range);

#endif
