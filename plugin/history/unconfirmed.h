/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tracks which messages may really be parts of records. Where a capture starts or has a gap, framing searches for the
 * next message, and may find a value that resembles one. A message is confirmed if it starts its stream, belongs to a
 * matched exchange, or directly follows a confirmed one. All functions that change state are for the first pass.
 */
#ifndef KAFKA_HISTORY_UNCONFIRMED_H
#define KAFKA_HISTORY_UNCONFIRMED_H

#include "history/connection.h"
#include "history/history.h"
#include "history/inference.h"

/* The state of a message that was unconfirmed when it arrived. */
struct kafka_confirmation {
    bool is_confirmed;
    bool is_listed;                  /* among those that kafka_unconfirmed_count() examines */
    struct kafka_confirmation *next; /* of the message that directly follows it, or NULL */
    wmem_array_t *names;             /* its struct kafka_string * that were unconfirmed, or NULL */
};

/* Returns whether a message is still unconfirmed. Here and below, NULL means that it was confirmed on arrival. */
static inline bool kafka_is_unconfirmed(const struct kafka_confirmation *confirmation)
{
    return confirmation != NULL && !confirmation->is_confirmed;
}

/*
 * Makes a message of `size` bytes at `position` the latest of its direction, unless it already is. Returns its state,
 * which lives as long as `scope`, or NULL.
 */
struct kafka_confirmation *kafka_chain_add(struct kafka_chain *chain, wmem_allocator_t *scope, uint32_t position,
                                           uint32_t size, bool starts_stream);

/* Confirms the exchange of a tracked response, and the messages after it, unless the match may be accidental. */
void kafka_unconfirmed_track_response(const struct kafka_history *history, struct kafka_connection *connection,
                                      const struct kafka_pdu *response, struct kafka_confirmation *confirmation);

/*
 * Call these before and after a message is tracked, if its names may have to be hidden. The names that an unconfirmed
 * message adds to the model are unconfirmed until it is confirmed, or a confirmed message has them too. `bytes` is
 * positioned after the length prefix. `assumption` is that of an unmatched response, or NULL.
 */
void kafka_unconfirmed_begin(struct kafka_history *history, struct kafka_confirmation *confirmation,
                             const struct kafka_pdu *pdu, const struct kafka_cursor *bytes,
                             const struct kafka_assumption *assumption);
void kafka_unconfirmed_end(struct kafka_history *history, struct kafka_confirmation *confirmation,
                           const struct kafka_connection *connection);

/* Returns whether a message has a name that is still unconfirmed. */
bool kafka_has_unconfirmed_name(const struct kafka_confirmation *confirmation);

/* Returns the number of messages with a name that is still unconfirmed. */
uint64_t kafka_unconfirmed_count(const struct kafka_history *history);

#endif
