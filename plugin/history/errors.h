/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds the errors in a response, each with the subject that it refers to. Stores nothing, so it works in any pass. */
#ifndef KAFKA_HISTORY_ERRORS_H
#define KAFKA_HISTORY_ERRORS_H

#include "history/in_flight.h"
#include "history/identity.h"
#include "wire/partitions.h"

/* A nonzero error code. Names come from the enclosing structs or else from the request; unknown ones are empty. */
struct kafka_response_error {
    int16_t code;
    const struct kafka_field *field; /* distinguishes the codes of one struct, such as AcknowledgeErrorCode */
    bool is_forwarded;               /* the response is an Envelope (KIP-590) whose embedded request is known */
    int16_t api_key;                 /* of the embedded response, if the code is in there */
    struct kafka_partition_ref ref;
    struct kafka_name client_id; /* of the original sender */
    struct kafka_name group;
    struct kafka_name member;
    struct kafka_name instance;
    struct kafka_name transactional_id;
    struct kafka_name resource; /* any other subject: a broker, user, feature, log directory or coordinator key */
};

/* `error` is valid during the call. Its names point into the message or the history. */
typedef void kafka_error_cb(void *context, const struct kafka_response_error *error);

/*
 * An item is a struct with a main (first) error code. It succeeds if that code is 0, it contains no other items, and no
 * enclosing item has failed before it.
 */
struct kafka_error_totals {
    uint32_t succeeded;
    uint32_t failed;
    bool is_complete; /* the whole response was decoded, including any embedded one */
};

/*
 * Invokes `callback` for each error in the body of a response, at the end of the struct that contains it. `exchange` is
 * NULL if the request was not captured.
 */
struct kafka_error_totals kafka_each_error(const struct kafka_exchange *exchange, int16_t api_key,
                                           const struct kafka_body *body, kafka_error_cb *callback, void *context);

#endif
