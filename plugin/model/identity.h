/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The identity of a request's sender: the IDs in the request plus the connection's authenticated user. A response has
 * the identity of its request. A connection has few distinct identities, so its requests share them.
 */
#ifndef KAFKA_MODEL_IDENTITY_H
#define KAFKA_MODEL_IDENTITY_H

#include <wsutil/wmem/wmem.h>

#include "wire/header.h"

#include <string.h>

/* A byte string that is not NUL-terminated and may not be valid text. Length 0 means absent. */
struct kafka_name {
    const uint8_t *bytes;
    size_t length;
};

/* Limit for a name that one message defines and any number of later ones repeat. Real names are far shorter. */
#define KAFKA_MAX_STORED_NAME 1024

/* Coordinator types (KIP-98). Share coordinators are ignored: their keys are not plain group IDs (KIP-932). */
enum { KAFKA_COORDINATOR_GROUP, KAFKA_COORDINATOR_TRANSACTION };

enum kafka_identity_kind {
    KAFKA_IDENTITY_CLIENT_ID,
    KAFKA_IDENTITY_GROUP_ID,
    KAFKA_IDENTITY_MEMBER_ID,
    KAFKA_IDENTITY_TRANSACTIONAL_ID,
    KAFKA_IDENTITY_USER, /* SASL user */
    KAFKA_IDENTITY_KINDS,
};

struct kafka_identity {
    struct kafka_name names[KAFKA_IDENTITY_KINDS];
    struct kafka_identity *previous; /* next older identity of the connection, or NULL */
    /* Set by kafka_model_identify(). All but the client are NULL unless the request names them. */
    struct kafka_client *client;
    struct kafka_group *group;
    struct kafka_member *member;
    const char *transactional_id; /* interned */
    const char *user;             /* interned */
};

/* Returns a name that points to a NUL-terminated string, which may be NULL. */
static inline struct kafka_name kafka_name_of(const char *text)
{
    return (struct kafka_name){(const uint8_t *)text, text != NULL ? strlen(text) : 0};
}

/* Compares two names byte by byte. An absent name equals an empty one. */
bool kafka_names_equal(const struct kafka_name *one, const struct kafka_name *other);

/*
 * Finds or adds an entry of `*map`: a zeroed struct of `size` bytes whose first member is a copy of the nonempty name.
 * Creates the map if it is NULL. `scope` owns both.
 */
void *kafka_named_ensure(wmem_allocator_t *scope, wmem_map_t **map, struct kafka_name name, size_t size);

/* Returns a NUL-terminated copy in `scope`. A name longer than KAFKA_MAX_STORED_NAME is truncated with an ellipsis. */
struct kafka_name kafka_name_copy(wmem_allocator_t *scope, const void *bytes, size_t length);

/*
 * Returns a name as valid UTF-8 in `scope`. A name longer than KAFKA_TOPIC_NAME_MAX is truncated with an ellipsis.
 * `bytes` must not be NULL, which it is for a stored name that is empty.
 */
char *kafka_name_to_text(wmem_allocator_t *scope, const void *bytes, size_t length);

/*
 * Returns the identity of a request, reusing a recent one from the connection's list *known (initially NULL) or
 * prepending a new one allocated in `scope`. `cursor` is positioned after `header`. `user` is the authenticated user or
 * NULL.
 */
struct kafka_identity *kafka_identity_track(struct kafka_identity **known, wmem_allocator_t *scope,
                                            const struct kafka_request_header *header,
                                            const struct kafka_cursor *cursor, const struct kafka_name *user);

#endif
