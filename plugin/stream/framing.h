/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Pairs, tracks and shows the messages that locate.c finds, and shows the bytes between them. */
#ifndef KAFKA_STREAM_FRAMING_H
#define KAFKA_STREAM_FRAMING_H

#include "compat.h"

#include "stream/decide.h"

/* Shows the bytes at `offset`. The first pass also tracks and stores them. An incomplete message is only tracked. */
void kafka_show_boundary(struct kafka_call *call, size_t offset, const struct kafka_boundary *boundary);

/*
 * Returns the call's tree, or NULL if another PDU header might exceed Wireshark's item limit, which would be reported
 * as a dissector bug. Adds an expert info the first time this happens in a frame.
 */
proto_tree *kafka_tree_unless_full(const struct kafka_call *call);

#endif
