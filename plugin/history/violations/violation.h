/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A violation is invalid traffic that is its sender's fault rather than the capture's. kafka_can_blame() decides that.
 *
 * The latest violation of a connection stays unresolved until an exchange succeeds after it. Until then, it explains
 * why requests are unanswered and why the connection ends: close.h and the findings offer no other reason.
 */
#ifndef KAFKA_HISTORY_VIOLATIONS_VIOLATION_H
#define KAFKA_HISTORY_VIOLATIONS_VIOLATION_H

#include "history/connection.h"
#include "net/reassembly.h"
#include "wire/mistakes/mistake.h"

/* A clause on a mistake that both the tree and the findings name. */
#define KAFKA_ACKS_ZERO_RULE "a Produce request with acks=0 must not get a response"

enum kafka_violation_kind {
    KAFKA_VIOLATION_LENGTH,       /* the length prefix does not fit the message */
    KAFKA_VIOLATION_MALFORMED,    /* the header or the body */
    KAFKA_VIOLATION_NESTED,       /* a subscription or assignment, which the broker passes on without reading it */
    KAFKA_VIOLATION_UNMATCHED,    /* a response matches no pending request */
    KAFKA_VIOLATION_ACKS_ZERO,    /* a response to a Produce request with acks=0 */
    KAFKA_VIOLATION_OUT_OF_ORDER, /* a response follows that to a later request */
    KAFKA_VIOLATION_SKIPPED,      /* a response follows a request that has none; the exchange is that request's */
    KAFKA_VIOLATION_NO_MESSAGE,   /* bytes that are no message */
    KAFKA_VIOLATION_TOKEN,        /* a SASL token is in a form that the handshake does not allow */
    KAFKA_VIOLATION_BATCH,        /* only the detectors read batches, so they find these */
    KAFKA_VIOLATION_KINDS,
};

struct kafka_violation {
    enum kafka_violation_kind kind;
    bool by_client;
    struct kafka_frame_time at;
    const struct kafka_pdu *pdu;
    const struct kafka_client *client;     /* of the connection, whoever the sender is; NULL if unknown */
    const struct kafka_exchange *exchange; /* or NULL */
    const char *defect;                    /* a clause on what is invalid, or NULL */
    const char *mistake;                   /* a clause on the encoder's mistake (wire/mistakes/), or NULL */
    int16_t error;                         /* the code with which the broker rejected the request, or 0 */
};

/*
 * A message at the end of a stream that has fewer bytes than its length prefix declares, and is already complete or
 * malformed. Framing keeps waiting for more bytes, so only reports and later passes see it.
 */
struct kafka_overlong {
    struct kafka_violation violation;
    struct kafka_pdu pdu; /* has no `reassembled`; get its bytes with kafka_stream_copy_pending() */
};

/* The state of a connection. */
struct kafka_violations {
    wmem_map_t *by_pdu;                    /* struct kafka_pdu → struct kafka_violation; NULL before the first */
    struct kafka_violation *first;         /* or NULL */
    struct kafka_violation *unresolved;    /* or NULL */
    struct kafka_violation *non_message;   /* for bytes that are no message, after which the connection is not intact */
    struct kafka_pending_check *checks[2]; /* defined in violation.c; indexed like kafka_connection.streams, or NULL */
};

/* Returns whether the bytes of a PDU are those that were sent, and were surely framed and paired correctly. */
bool kafka_is_reliable(const struct kafka_connection *connection, const struct kafka_pdu *pdu);

/*
 * Returns whether the bytes prove a violation of `kind` that shows in `pdu`. They do not if some may be missing or
 * wrong, or if the violation rests on the fields of an unknown API or version. `exchange` may be NULL.
 *
 * Every violation must pass this, and later packets may retract a positive answer. So ask again before showing one.
 */
bool kafka_can_blame(const struct kafka_connection *connection, enum kafka_violation_kind kind,
                     const struct kafka_pdu *pdu, const struct kafka_exchange *exchange);

/* Returns the violation in a PDU according to the packets so far, or NULL. Any pass. */
const struct kafka_violation *kafka_find_violation(const struct kafka_connection *connection,
                                                   const struct kafka_pdu *pdu);

/* Returns whether a connection has had a violation according to the packets so far. Any pass. */
bool kafka_has_violations(const struct kafka_connection *connection);

/* Returns the state of a connection, which it allocates on first use. */
struct kafka_violations *kafka_violations_of(struct kafka_connection *connection);

/*
 * Returns the overlong message in one direction according to the packets so far, or NULL. Any pass. The connection owns
 * the result, and updates it in place.
 */
const struct kafka_overlong *kafka_find_overlong(const struct kafka_connection *connection, bool to_broker);

/* Returns the unresolved violation according to the packets so far, or NULL. Any pass. */
const struct kafka_violation *kafka_unresolved_violation(const struct kafka_connection *connection);

/* Returns whether an error in the response that was just tracked rejects the invalid request of `exchange`. */
bool kafka_is_effect_of_violation(const struct kafka_connection *connection, const struct kafka_exchange *exchange,
                                  int16_t error);

/* Returns what a violation is, such as "a malformed request". The text is static. */
const char *kafka_violation_name(const struct kafka_violation *violation);

/* Returns the client of an exchange (may be NULL), or else the connection's latest; or NULL. */
const struct kafka_client *kafka_violation_client(const struct kafka_connection *connection,
                                                  const struct kafka_exchange *exchange);

/* Returns a copy of a clause that lives as long as the connection, or NULL if it is empty. */
const char *kafka_store_clause(const struct kafka_connection *connection, const struct kafka_clause *clause);

/*
 * Explains the length prefix of a PDU that has_wrong_length. `bytes` is positioned after that prefix, and limited to
 * the real length.
 */
struct kafka_clause kafka_explain_length(const struct kafka_pdu *pdu, const struct kafka_cursor *bytes);

#endif
