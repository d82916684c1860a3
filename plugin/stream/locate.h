/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Locates message boundaries. Normally each message starts where the previous one ended. If the capture starts
 * mid-connection or lost packets, the stream is resynchronized from its contents (docs/recovery.md). Only the first
 * pass makes decisions; later passes look up the stored results.
 */
#ifndef KAFKA_STREAM_LOCATE_H
#define KAFKA_STREAM_LOCATE_H

#include "compat.h"

#include "stream/decide.h"

/*
 * Prepares a call for kafka_locate(). Returns false if the bytes should be left to other dissectors: the connection was
 * not recognized as Kafka before this frame, and no message starts in them.
 */
bool kafka_locate_begin(struct kafka_call *call);

/*
 * Classifies the bytes at `offset`. The caller must show the result before locating the next boundary. Later passes use
 * this only for decrypted data and exported messages.
 */
struct kafka_boundary kafka_locate(struct kafka_call *call, size_t offset);

/* Returns whether the request just located, `bytes`, may be a false positive of resynchronization. First pass only. */
bool kafka_locate_may_be_misframed(const struct kafka_call *call, const struct kafka_cursor *bytes);

/*
 * Returns whether an identified message starts in a new segment, inside the guess that is being reassembled. A long
 * guess is probed again only when its size doubles, which may be never. `latest` is the state at the end of the stream,
 * or NULL. First pass only.
 */
bool kafka_locate_disproves_guess(struct kafka_call *segment, const struct kafka_direction *latest);

/* Advances the direction past the call, whose bytes are messages that have been decoded already. First pass only. */
void kafka_locate_skip_decoded(struct kafka_call *call);

/* Returns the boundary that a stored PDU stands for. */
struct kafka_boundary kafka_boundary_of_pdu(const struct kafka_pdu *pdu);

/* Stores `size` bytes at `offset` as a PDU for later passes; the connection owns the result. */
struct kafka_pdu *kafka_locate_store(const struct kafka_call *call, size_t offset, enum kafka_pdu_kind kind,
                                     size_t size, struct kafka_exchange *exchange);

/* Records that the bytes from `offset` on wait for `needed` more, as in struct kafka_boundary. First pass only. */
void kafka_locate_wait(const struct kafka_call *call, size_t offset, uint32_t needed);

#endif
