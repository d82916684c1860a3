/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Finds the request that a faulty broker is answering, if its response matches none in flight. Use this only on an
 * intact connection: on any other, the request may be missing from the capture.
 */
#ifndef KAFKA_HISTORY_VIOLATIONS_PAIRING_H
#define KAFKA_HISTORY_VIOLATIONS_PAIRING_H

#include "history/connection.h"
#include "wire/mistakes/mistake.h"

/*
 * Returns the unanswered request with acks=0 that has the response's correlation ID; or else the only pending request,
 * if the response fits it as far as it was captured; or NULL. `bytes` is positioned after the length prefix.
 */
struct kafka_exchange *kafka_find_assumed_request(const struct kafka_connection *connection,
                                                  const struct kafka_cursor *bytes);

/*
 * Explains the correlation ID of a response that has no exchange, or has_wrong_id. `bytes` is positioned after the
 * length prefix, and must have room for the ID.
 */
struct kafka_clause kafka_explain_correlation_id(const struct kafka_pdu *pdu, const struct kafka_cursor *bytes);

#endif
