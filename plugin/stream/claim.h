/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Decides whether traffic on a Kafka port really is Kafka. */
#ifndef KAFKA_STREAM_CLAIM_H
#define KAFKA_STREAM_CLAIM_H

#include "compat.h"

#include "stream/call.h"

/*
 * Returns whether the call is at the start of its direction's byte stream and a message can be assumed there. On a
 * connection not yet recognized as Kafka, the bytes must also resemble a message.
 */
bool kafka_is_first_message(const struct kafka_call *call);

/* Returns whether the connection was recognized as Kafka in the current frame or before. */
static inline bool kafka_is_claimed(const struct kafka_call *call)
{
    return call->connection->first_frame != 0 && call->pinfo->num >= call->connection->first_frame;
}

/*
 * Returns whether to claim a connection not yet recognized as Kafka. May update the direction's sync state. First pass
 * only.
 */
bool kafka_should_claim(struct kafka_call *call);

/*
 * Returns whether the byte at `offset` is the first after the sender's SYN and any PROXY header. False if the handshake
 * was not captured.
 */
bool kafka_is_stream_start(const struct kafka_call *call, size_t offset);

#endif
