/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Determines which field values are secret, from the field's meaning or, for a config, from its name. */
#ifndef KAFKA_WIRE_SECRET_H
#define KAFKA_WIRE_SECRET_H

#include "wire/walk.h"

/* The current config entry during a walk. Must initially be zeroed. */
struct kafka_config {
    struct kafka_span name; /* the captured part of the name */
    bool is_described;      /* the message has the broker's sensitive flags, which also cover unknown configs */
    bool is_sensitive;      /* the broker flagged the config as sensitive */
};

/*
 * Returns whether a leaf's value is secret, based on the field's meaning or on the config's name and sensitive flag.
 * Call it for each leaf that satisfies kafka_may_be_secret(), and update config->name at each config name. `data` and
 * `captured` come from the walk's cursor. Null and empty values are never secret.
 */
bool kafka_is_secret(struct kafka_config *config, const uint8_t *data, const struct kafka_leaf *leaf, size_t captured);

/* Returns whether a config's value is a short number, version, boolean or log level. */
bool kafka_is_harmless_config_value(const uint8_t *data, const struct kafka_span *value, size_t captured);

/* Returns whether the field can hold a secret value. */
static inline bool kafka_may_be_secret(const struct kafka_field *field)
{
    return field->meaning == KAFKA_MEANING_SECRET || field->meaning == KAFKA_MEANING_CONFIG_VALUE ||
           field->meaning == KAFKA_MEANING_DESCRIBED_CONFIG_VALUE;
}

/*
 * Returns whether a struct can contain secrets at any depth: secret fields, SASL tokens, Envelope payloads, or records
 * (which may be cluster metadata).
 */
bool kafka_has_secrets(const struct kafka_struct *structure);

/* Returns whether a struct has a field at any depth that satisfies kafka_may_be_secret(). */
bool kafka_has_secret_fields(const struct kafka_struct *structure);

/* Like kafka_has_secrets(), but records do not count. */
bool kafka_has_credentials(const struct kafka_struct *structure);

/* Where any value may be a secret, a number up to this size is still shown. It reveals at most two bytes. */
#define KAFKA_MAX_HARMLESS_NUMBER UINT16_MAX

static inline bool kafka_is_harmless_number(int64_t number)
{
    return number >= -KAFKA_MAX_HARMLESS_NUMBER && number <= KAFKA_MAX_HARMLESS_NUMBER;
}

/* Returns whether the requests of an API can carry passwords, tokens or configs. Records do not count. */
bool kafka_api_has_secrets(int16_t api_key);

/*
 * Returns whether any byte of a request may be a secret: its API has secrets, and it is invalid or has an unknown
 * version, so the schema does not show where they are. `request` is positioned after the length prefix.
 */
bool kafka_has_unknown_secrets(const struct kafka_cursor *request);

#endif
