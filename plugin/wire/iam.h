/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Parses AWS_MSK_IAM messages, which are flat JSON objects in both directions (see the README of aws-msk-iam-auth).
 * A message runs from the cursor to its limit and may be truncated. Spans are relative to the cursor's data.
 */
#ifndef KAFKA_WIRE_IAM_H
#define KAFKA_WIRE_IAM_H

#include "wire/cursor.h"

enum kafka_iam_key {
    KAFKA_IAM_VERSION,
    KAFKA_IAM_HOST,
    KAFKA_IAM_USER_AGENT,
    KAFKA_IAM_ACTION,
    KAFKA_IAM_ALGORITHM,
    KAFKA_IAM_CREDENTIAL,
    KAFKA_IAM_DATE,
    KAFKA_IAM_SIGNED_HEADERS,
    KAFKA_IAM_EXPIRES,
    KAFKA_IAM_REQUEST_ID,
    KAFKA_IAM_SECURITY_TOKEN,
    KAFKA_IAM_SIGNATURE,
    KAFKA_IAM_OTHER,
    KAFKA_IAM_KEYS
};

/* Unknown members count as secret. */
static inline bool kafka_iam_is_secret(enum kafka_iam_key key)
{
    return key >= KAFKA_IAM_SECURITY_TOKEN;
}

#define KAFKA_IAM_MAX_MEMBERS 32

struct kafka_iam_message {
    struct kafka_iam_member {
        enum kafka_iam_key key;
        struct kafka_span value; /* without quotes; escapes are not decoded */
    } members[KAFKA_IAM_MAX_MEMBERS];
    size_t count;
    struct kafka_span access_key_id; /* empty if absent */
    struct kafka_span secrets;       /* from the first secret value through the last; null if there are none */
};

/*
 * Parses a message. Returns false if it is truncated, malformed or has too many members; `iam` then describes the
 * complete members before that point.
 */
bool kafka_iam_read(const struct kafka_cursor *message, struct kafka_iam_message *iam);

/* Concatenates the secret values in `out`, which must hold iam->secrets.length bytes. Returns their total length. */
size_t kafka_iam_copy_secrets(const uint8_t *data, const struct kafka_iam_message *iam, uint8_t *out);

#endif
