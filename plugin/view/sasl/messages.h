/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Shows PLAIN, SCRAM, OAUTHBEARER and AWS_MSK_IAM messages and locates the secrets in them. */
#ifndef KAFKA_VIEW_SASL_MESSAGES_H
#define KAFKA_VIEW_SASL_MESSAGES_H

#include "compat.h"

#include "wire/sasl.h"
#include "view/show.h"

/* Display state for one SASL token. */
struct kafka_sasl_token {
    struct kafka_show *show;
    enum kafka_sasl_family family;
    const char *mechanism;                             /* NULL if unknown */
    const struct kafka_authentication *authentication; /* tracked state, or NULL */
    bool to_broker;
    struct kafka_cursor bytes;
    proto_tree *tree;
    proto_item *item;       /* token item, or the message item if the token field is not wanted */
    struct kafka_span mask; /* secret bytes to mask; a null span if there are none */
};

extern expert_field ei_kafka_sasl_failed;
extern expert_field ei_kafka_sasl_malformed;
extern expert_field ei_kafka_sasl_wrong_nonce;

/* Returns the end offset of the token, clamped to the captured length. */
static inline size_t kafka_sasl_captured_end(const struct kafka_cursor *bytes)
{
    return bytes->captured < bytes->limit ? bytes->captured : bytes->limit;
}

/* Registers the fields. Call once, after kafka_fields_register(). */
void kafka_sasl_messages_register(void);

/* Returns the captured bytes to mask, or a null span if there are none or the show_passwords preference is set. */
struct kafka_span kafka_sasl_find_secret(const struct kafka_sasl_token *token);

/* Shows the fields of a PLAIN, SCRAM, OAUTHBEARER or AWS_MSK_IAM token. Does nothing for other mechanisms. */
void kafka_sasl_show_message(const struct kafka_sasl_token *token);

#endif
