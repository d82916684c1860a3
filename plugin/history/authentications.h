/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tracks SASL authentication per connection. SaslHandshake selects the mechanism, which determines how the following
 * tokens are parsed (KIP-43, KIP-152). A connection may reauthenticate (KIP-368).
 */
#ifndef KAFKA_HISTORY_AUTHENTICATIONS_H
#define KAFKA_HISTORY_AUTHENTICATIONS_H

#include <wsutil/wmem/wmem.h>

#include "history/message_info.h"
#include "model/identity.h"
#include "wire/sasl.h"

/* One authentication attempt: the handshake, if there is one, and its tokens. */
struct kafka_authentication {
    const char *mechanism;                       /* NULL if unknown */
    enum kafka_sasl_family family;               /* from the mechanism, or guessed from the client's token */
    struct kafka_name user;                      /* inherited from `previous` until a token names a user */
    uint32_t user_frame;                         /* frame of the token that names the user, or 0 */
    uint32_t accepted_frame;                     /* frame in which the broker accepted the attempt, or 0 */
    bool is_rejected;                            /* the last SaslAuthenticate response had an error */
    struct kafka_name nonce;                     /* SCRAM nonce that the client must echo */
    uint32_t nonce_frame;                        /* frame in which the broker sent the nonce, or 0 */
    uint32_t wrong_nonce_frame;                  /* frame in which the client sent a different nonce, or 0 */
    const struct kafka_authentication *previous; /* last successful authentication before this one, or NULL */
    const uint8_t *secret;                       /* sensitive part of the client's tokens, or NULL */
    size_t secret_length;
    uint32_t unread_frame; /* first request that is malformed or whose token was not found, or 0 */
    bool is_secret_exact;  /* the secret was fully captured and its bounds are known */
    bool has_public_token; /* the client sent a token that contains no secret */
};

/* All authentication attempts of a connection. NULL represents an empty list. */
struct kafka_authentications;

/*
 * Tracks a SASL message or a raw token and returns the 1-based number of its authentication attempt. Allocates
 * *authentications in `scope` on first use. First pass only.
 *
 * info->body.message is NULL for an unknown API version. For a raw token, info->api_key is -1 and info->body.cursor
 * covers the token. Pass a malformed SaslAuthenticate request in full, so that its secret is stored.
 */
uint32_t kafka_authentications_track(struct kafka_authentications **authentications, wmem_allocator_t *scope,
                                     const struct kafka_message_info *info);

/* Returns the attempt with the given 1-based number, or NULL. */
const struct kafka_authentication *kafka_authentications_find(const struct kafka_authentications *authentications,
                                                              uint32_t number);

/* Returns the user of the latest attempt, which may still be in progress, or NULL if unknown or rejected. */
const struct kafka_name *kafka_authentications_user(const struct kafka_authentications *authentications);

/* Returns whether the API is SaslHandshake or SaslAuthenticate. */
static inline bool kafka_is_sasl_api(int16_t api_key)
{
    return api_key == KAFKA_API_SASL_HANDSHAKE || api_key == KAFKA_API_SASL_AUTHENTICATE;
}

/* Returns the number of the latest attempt, or 0. `authentications` may be NULL. */
uint32_t kafka_authentications_count(const struct kafka_authentications *authentications);

#endif
