/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tracks the request embedded in an Envelope (KIP-590), which is needed to parse the embedded response. */
#ifndef KAFKA_HISTORY_FORWARDED_H
#define KAFKA_HISTORY_FORWARDED_H

#include <wsutil/wmem/wmem.h>

#include "model/brokers.h"
#include "model/identity.h"
#include "wire/body.h"

struct kafka_forwarded {
    int16_t api_key;
    int16_t api_version;
    const struct kafka_identity *identity; /* original sender */
    struct kafka_name principal;           /* its name; empty unless the broker uses the default principal builder */
    struct kafka_endpoint client;          /* its address, without a port */
};

/* Describes the request embedded in an Envelope request, allocating in `scope`. Returns NULL if there is none. */
struct kafka_forwarded *kafka_forwarded_track(wmem_allocator_t *scope, const struct kafka_body *body);

/* Sets *inner to the body of the request embedded in an Envelope request. Returns false if it cannot be read. */
bool kafka_forwarded_find_request(const struct kafka_body *body, struct kafka_body *inner);

/*
 * Sets *inner to the body of the response embedded in an Envelope response. Returns false if `forwarded` is NULL or no
 * embedded response can be read.
 */
bool kafka_forwarded_find_response(const struct kafka_forwarded *forwarded, const struct kafka_body *body,
                                   struct kafka_body *inner);

/* Returns the bytes of the request in an Envelope request's `body`. They have no length prefix, and may be empty. */
struct kafka_cursor kafka_forwarded_bytes(const struct kafka_body *body);

#endif
