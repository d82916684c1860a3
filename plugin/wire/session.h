/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Epochs, which number the requests of a fetch session (KIP-227) or share session (KIP-932). */
#ifndef KAFKA_WIRE_SESSION_H
#define KAFKA_WIRE_SESSION_H

#include <stdbool.h>
#include <stdint.h>

#include <schema/keys.h>

#define KAFKA_SESSION_EPOCH_INITIAL 0    /* opens a session: every partition is listed */
#define KAFKA_SESSION_EPOCH_FINAL   (-1) /* closes a session, or fetches without one */

/* Returns whether a request with this epoch updates an existing session rather than opening or closing one. */
static inline bool kafka_session_is_incremental(int32_t epoch)
{
    return epoch > KAFKA_SESSION_EPOCH_INITIAL;
}

/* Returns the epoch of the next request. INT32_MAX wraps to 1, because 0 would open a new session. */
static inline int32_t kafka_session_next_epoch(int32_t epoch)
{
    return epoch == INT32_MAX || epoch < 0 ? 1 : epoch + 1;
}

/* Returns whether an error code means that the session is no longer usable. */
static inline bool kafka_session_is_lost(int16_t error)
{
    return error == KAFKA_ERROR_FETCH_SESSION_ID_NOT_FOUND || error == KAFKA_ERROR_INVALID_FETCH_SESSION_EPOCH ||
           error == KAFKA_ERROR_SHARE_SESSION_NOT_FOUND || error == KAFKA_ERROR_INVALID_SHARE_SESSION_EPOCH;
}

#endif
