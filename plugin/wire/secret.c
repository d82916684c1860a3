/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "wire/secret.h"

#include <string.h>

#include <glib.h>

#include "wire/body.h"
#include "wire/header.h"
#include "wire/schema/password_configs.h"

/* In a response, the read-only flag and the config source lie between a config's value and its sensitive flag. */
#define BYTES_BEFORE_SENSITIVE 2

static bool has_sensitive_flag(const uint8_t *data, const struct kafka_leaf *leaf, size_t captured)
{
    size_t offset = leaf->offset + leaf->length + BYTES_BEFORE_SENSITIVE;

    /* Assume that the value is sensitive if the flag was not captured. */
    return offset >= captured || data[offset] != 0;
}

bool kafka_is_harmless_config_value(const uint8_t *data, const struct kafka_span *value, size_t captured)
{
    static const char *const words[] = {"true", "false", "True",  "False", "TRACE", "DEBUG",
                                        "INFO", "WARN",  "ERROR", "FATAL", NULL};
    char text[sizeof "-9223372036854775808"] = "";

    if (value->length >= sizeof text || value->offset + value->length > captured) {
        return false;
    }
    memcpy(text, data + value->offset, value->length);
    return strspn(text, "0123456789.-") == value->length ||
           (strlen(text) == value->length && g_strv_contains(words, text));
}

bool kafka_is_secret(struct kafka_config *config, const uint8_t *data, const struct kafka_leaf *leaf, size_t captured)
{
    if (leaf->field->meaning == KAFKA_MEANING_DESCRIBED_CONFIG_VALUE) {
        config->is_described = true;
        config->is_sensitive = has_sensitive_flag(data, leaf, captured);
    }
    if (leaf->value.is_null || leaf->value.length == 0) {
        return false;
    }
    const char *name = (const char *)data + config->name.offset;
    if (leaf->field->meaning == KAFKA_MEANING_SECRET || config->is_sensitive ||
        kafka_is_password_config(name, config->name.length)) {
        return true;
    }
    return !config->is_described && !kafka_is_plain_config(name, config->name.length) &&
           !kafka_is_harmless_config_value(data, &leaf->value, captured);
}

/* Returns whether a field can hold a secret, or a SASL token or forwarded message that contains one. */
static bool may_hold_credentials(const struct kafka_field *field)
{
    return kafka_may_be_secret(field) || field->meaning == KAFKA_MEANING_SASL_BYTES ||
           field->meaning == KAFKA_MEANING_ENVELOPE_REQUEST || field->meaning == KAFKA_MEANING_ENVELOPE_RESPONSE;
}

static bool holds_records(const struct kafka_field *field)
{
    return field->type == KAFKA_TYPE_RECORDS;
}

/* Returns whether a field at any depth matches. */
static bool has_field(const struct kafka_struct *structure, bool (*matches)(const struct kafka_field *))
{
    for (size_t i = 0; i < structure->count; i++) {
        const struct kafka_field *field = &structure->fields[i];
        if (matches(field) || (field->members != NULL && has_field(field->members, matches))) {
            return true;
        }
    }
    return false;
}

bool kafka_has_credentials(const struct kafka_struct *structure)
{
    return has_field(structure, may_hold_credentials);
}

bool kafka_has_secrets(const struct kafka_struct *structure)
{
    return kafka_has_credentials(structure) || has_field(structure, holds_records);
}

bool kafka_has_secret_fields(const struct kafka_struct *structure)
{
    return has_field(structure, kafka_may_be_secret);
}

bool kafka_api_has_secrets(int16_t api_key)
{
    const struct kafka_api *api = kafka_api_find(api_key);

    return api != NULL && kafka_has_credentials(api->request->body);
}

bool kafka_has_unknown_secrets(const struct kafka_cursor *request)
{
    struct kafka_body body;
    int16_t api_key;

    if (!kafka_peek_api_key(request, &api_key) || !kafka_api_has_secrets(api_key)) {
        return false;
    }
    return !kafka_find_request_body(request, &body) ||
           kafka_check_fit(&body.cursor, body.message, body.version) == KAFKA_WALK_MALFORMED;
}
