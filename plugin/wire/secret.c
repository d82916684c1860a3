/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "wire/secret.h"

#include "wire/schema/password_configs.h"

/* In a response, the read-only flag and the config source lie between a config's value and its sensitive flag. */
#define BYTES_BEFORE_SENSITIVE 2

static bool has_sensitive_flag(const uint8_t *data, const struct kafka_leaf *leaf, size_t captured)
{
    size_t offset = leaf->offset + leaf->length + BYTES_BEFORE_SENSITIVE;

    /* Assume that the value is sensitive if the flag was not captured. */
    return offset >= captured || data[offset] != 0;
}

bool kafka_is_secret(struct kafka_config *config, const uint8_t *data, const struct kafka_leaf *leaf, size_t captured)
{
    if (leaf->field->meaning == KAFKA_MEANING_DESCRIBED_CONFIG_VALUE) {
        config->is_sensitive = has_sensitive_flag(data, leaf, captured);
    }
    if (leaf->value.is_null || leaf->value.length == 0) {
        return false;
    }
    return leaf->field->meaning == KAFKA_MEANING_SECRET || config->is_sensitive ||
           kafka_is_password_config((const char *)data + config->name.offset, config->name.length);
}

bool kafka_has_secrets(const struct kafka_struct *structure)
{
    for (size_t i = 0; i < structure->count; i++) {
        const struct kafka_field *field = &structure->fields[i];
        if (kafka_may_be_secret(field) || field->meaning == KAFKA_MEANING_SASL_BYTES ||
            field->meaning == KAFKA_MEANING_ENVELOPE_REQUEST || field->meaning == KAFKA_MEANING_ENVELOPE_RESPONSE ||
            field->type == KAFKA_TYPE_RECORDS || (field->members != NULL && kafka_has_secrets(field->members))) {
            return true;
        }
    }
    return false;
}
