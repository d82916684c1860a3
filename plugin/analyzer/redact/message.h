/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Redacts a request, a response or a raw SASL token. */
#ifndef KAFKA_ANALYZER_REDACT_MESSAGE_H
#define KAFKA_ANALYZER_REDACT_MESSAGE_H

#include "history/inference.h"
#include "analyzer/redact/records.h"

/* A message and what the first pass knows about it. */
struct kafka_unredacted {
    const struct kafka_history *history;
    const struct kafka_connection *connection;
    const struct kafka_pdu *pdu;
    const struct kafka_assumption *assumption; /* of a response without a request, or NULL */
    struct kafka_cursor bytes;                 /* after the length prefix, which is at offset 0; may be truncated */
    bool to_broker;
};

/*
 * Writes the redacted message, with its length prefix, to the message->bytes.captured bytes at `out`. Returns how many
 * of them were copied from the original. Appends the advertised hosts to `hosts` (may be NULL), each followed by a NUL.
 */
size_t kafka_redact_message(struct kafka_redactor *redactor, const struct kafka_unredacted *message, uint8_t *out,
                            GString *hosts);

#endif
