/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Stores the secrets in a request so that they can be redacted if the broker echoes them in an error message. */
#ifndef KAFKA_HISTORY_SECRETS_H
#define KAFKA_HISTORY_SECRETS_H

#include <wsutil/wmem/wmem.h>

#include "wire/body.h"

struct kafka_secret {
    const uint8_t *bytes; /* captured part of the value */
    size_t length;
};

/* Bounds the cost of searching the response. Enough for the configuration of a broker with many listeners. */
#define KAFKA_MAX_SECRETS 32

struct kafka_secrets {
    struct kafka_secret all[KAFKA_MAX_SECRETS];
    size_t count;
    bool has_more; /* the request has more than KAFKA_MAX_SECRETS secrets, or is truncated and may have others */
};

/* Copies a request's secrets, including those inside an Envelope, into `scope`. Returns NULL if it can have none. */
struct kafka_secrets *kafka_secrets_track(wmem_allocator_t *scope, const struct kafka_body *body);

/*
 * Points the body of a response to a copy in `scope`, in which all strings and a forwarded response consist of
 * asterisks. The broker may repeat a misread secret in any of them.
 */
void kafka_secrets_mask_text(wmem_allocator_t *scope, struct kafka_body *body);

/* Longer requests are not copied to kafka_exchange_state.invalid_request. */
#define KAFKA_MAX_INVALID_REQUEST 4096

#endif
