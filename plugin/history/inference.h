/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Infers the API and version of a response whose request was not captured, from the layouts that fit it and the
 * connection's earlier requests. The result is the same in every pass. Inference is expensive, so it runs on demand.
 */
#ifndef KAFKA_HISTORY_INFERENCE_H
#define KAFKA_HISTORY_INFERENCE_H

#include "history/connection.h"
#include "history/history.h"

#include "wire/guess.h"

/* Maximum number of candidates stored; a longer list would not help the user. */
#define KAFKA_MAX_GUESSES 16

struct kafka_assumption {
    uint64_t key;
    size_t count; /* number of candidates, which may exceed KAFKA_MAX_GUESSES; 1 if unambiguous */
    struct kafka_guess guesses[KAFKA_MAX_GUESSES];
};

/*
 * Returns the candidates for an unmatched response, cached in the connection. `bytes` covers the message without its
 * length prefix. Returns NULL if no layout fits or the PDU is not an unmatched response. A response that remains
 * unidentified is counted once in the history's coverage.
 */
const struct kafka_assumption *kafka_infer_response(struct kafka_history *history, struct kafka_connection *connection,
                                                    const struct kafka_pdu *pdu, const struct kafka_cursor *bytes);

/*
 * Determines the API and version of a response, for both the tree and the tables: those of its request or, without
 * one, those of `assumption` (may be NULL) if it is unambiguous. Returns false, leaving the outputs unchanged,
 * otherwise.
 */
bool kafka_response_api(const struct kafka_pdu *pdu, const struct kafka_assumption *assumption, int16_t *api_key,
                        int16_t *version);

/* Number of inferences run since Wireshark started. For tests. */
extern uint64_t kafka_assumptions_made;

/* Returns whether kafka_infer_response() has counted a response as KAFKA_OMITTED_UNIDENTIFIED (coverage.h). */
bool kafka_is_unidentified(const struct kafka_connection *connection, const struct kafka_pdu *pdu);

#endif
