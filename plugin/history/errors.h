/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds the errors in a response, each with the subject that it refers to.  Any pass. */
#ifndef KAFKA_HISTORY_ERRORS_H
#define KAFKA_HISTORY_ERRORS_H

#include "history/in_flight.h"
#include "model/identity.h"
#include "wire/partitions.h"
#include "history/decoded.h"
#include "wire/schema/errors.h"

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
    struct kafka_name message;  /* the broker's text, unmasked: it may echo a secret of the request (secrets.h) */
    int32_t offline_replica;    /* of a partition in a Metadata response: the first broker ID, or -1 */
};

/*
 * An item is a struct with a main (first) error code. It succeeds if that code is 0, it contains no other items, and no
 * enclosing item has failed before it.
 */
struct kafka_response_errors {
    wmem_array_t *list; /* struct kafka_response_error, each at the end of the struct that contains it; or NULL */
    uint32_t failed;    /* items */
    uint32_t succeeded; /* items; counted only if there is a list */
    bool is_complete;   /* the whole response was decoded, including any embedded one */
};

/* Returns the errors of a response; never NULL. Anything else has none, and is not complete. */
const struct kafka_response_errors *kafka_response_errors(const struct kafka_decoded *message);

/* Returns whether an error has at least this severity, or is unknown. */
bool kafka_error_is_at_least(const struct kafka_response_error *error, enum kafka_severity severity);

/* Returns the number of errors in a response, without the routine ones. */
uint32_t kafka_count_errors(const struct kafka_decoded *message);

#endif
