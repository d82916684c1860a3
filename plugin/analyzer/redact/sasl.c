/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "analyzer/redact/sasl.h"

#include <jansson.h>

#include "wire/iam.h"

static size_t end_of(const struct kafka_span *span)
{
    return span->offset + span->length;
}

static void redact_plain(struct kafka_copy *copy, const struct kafka_cursor *token)
{
    struct kafka_sasl_plain plain;

    if (kafka_sasl_plain_read(token, &plain) != KAFKA_SHORT) {
        kafka_keep(copy, token->offset, plain.secret_offset);
    }
}

/* Copies the GS2 header of a client's first message, and advances past it. Returns false if there is none. */
static bool keep_gs2_header(struct kafka_copy *copy, struct kafka_cursor *token)
{
    struct kafka_gs2_header header;

    if (kafka_gs2_header_read(token, &header) != KAFKA_OK) {
        return false;
    }
    kafka_keep_text(copy, &header.text);
    return true;
}

/* Returns whether a SCRAM attribute (RFC 5802) may be kept, because it reveals nothing about the password. */
static bool is_public_attribute(const uint8_t *data, const struct kafka_scram_attribute *attribute,
                                bool is_first_message)
{
    const size_t max_iteration_digits = 7;

    if (kafka_span_equals(data, &attribute->name, "n") && is_first_message) {
        return true; /* the user name */
    }
    if (kafka_span_equals(data, &attribute->name, "i") && attribute->value.length <= max_iteration_digits) {
        return true; /* the iteration count */
    }
    /* These constants mean that there is no channel binding, and that the client uses a delegation token. */
    return kafka_span_equals(data, &attribute->text, "c=biws") ||
           kafka_span_equals(data, &attribute->text, "tokenauth=true");
}

/*
 * Keeps the structure and public attributes of a SCRAM message. The nonce becomes a serial, a placeholder that is the
 * same for equal values. Other values are not kept.
 */
static void redact_scram(struct kafka_serials *serials, struct kafka_copy *copy, struct kafka_cursor token)
{
    bool is_first = keep_gs2_header(copy, &token);
    struct kafka_scram_attribute attribute;

    while (token.offset < token.limit && kafka_scram_attribute_read(&token, &attribute) == KAFKA_OK) {
        const struct kafka_span *name = &attribute.name;
        if (is_public_attribute(copy->data, &attribute, is_first)) {
            kafka_keep_text(copy, &attribute.text);
        } else {
            /* Keep the '=', and the name only if it is one letter, as in RFC 5802. A longer one could be anything. */
            size_t start = name->length == 1 ? name->offset : end_of(name);
            kafka_keep(copy, start, attribute.value.offset);
        }
        if (kafka_span_equals(copy->data, name, "r")) {
            kafka_write_serial(serials, copy, &attribute.value); /* the client must echo the nonce */
        }
        kafka_keep(copy, end_of(&attribute.text), token.offset);
    }
}

/* Replaces a part of a JWT with a JSON object that has at most the subject, padded with spaces. */
static void write_jwt_part(const struct kafka_copy *copy, const struct kafka_span *part,
                           const struct kafka_name *subject)
{
    size_t size = part->length * 3 / 4;
    char *text = memset(g_malloc(size + 2), ' ', size + 2);
    json_t *object = subject != NULL ? json_pack("{ss%}", "sub", subject->bytes, subject->length) : NULL;

    if (object == NULL || json_dumpb(object, text, size, JSON_COMPACT) > size) {
        memset(text, ' ', size);
        text[0] = '{';
        text[1] = '}';
    }
    char *encoded = g_base64_encode((const uint8_t *)text, size);
    g_strdelimit(g_strdelimit(encoded, "+", '-'), "/", '_');
    memcpy(copy->out + part->offset, encoded, MIN(strlen(encoded), part->length));
    g_free(encoded);
    json_decref(object);
    g_free(text);
}

/* The claims may be personal data, and an unsecured token consists of nothing else. */
static void redact_bearer(struct kafka_copy *copy, const struct kafka_span *bearer, const struct kafka_name *user)
{
    struct kafka_span token;
    struct kafka_jwt jwt;
    bool is_jwt = kafka_jwt_read(copy->data, bearer, &token, &jwt);

    kafka_keep(copy, bearer->offset, token.offset);
    if (is_jwt) {
        write_jwt_part(copy, &jwt.header, NULL);
        kafka_keep(copy, end_of(&jwt.header), jwt.claims.offset);
        write_jwt_part(copy, &jwt.claims, user->length > 0 ? user : NULL);
        kafka_keep(copy, end_of(&jwt.claims), jwt.signature.offset);
    }
}

static void redact_oauth_request(struct kafka_copy *copy, struct kafka_cursor token, const struct kafka_name *user)
{
    struct kafka_oauth_pair pair;

    if (kafka_oauth_is_error_ack(&token)) {
        kafka_keep(copy, token.offset, token.limit);
    }
    if (!keep_gs2_header(copy, &token)) {
        return;
    }
    while (kafka_oauth_pair_read(&token, &pair) == KAFKA_OK) {
        bool is_credential = kafka_oauth_is_credential(&pair, copy->data);
        kafka_keep(copy, pair.text.offset - 1, pair.text.offset);
        kafka_keep(copy, is_credential ? pair.key.offset : end_of(&pair.key), pair.value.offset);
        if (is_credential) {
            redact_bearer(copy, &pair.value, user);
        }
    }
    if (kafka_oauth_is_end(&token)) {
        kafka_keep(copy, token.offset, token.limit);
    }
}

/* The broker's error is a JSON object (RFC 7628, section 3.2.2). Only its usual status remains. */
static void redact_oauth_response(struct kafka_copy *copy, const struct kafka_cursor *token)
{
    static const char usual[] = "{\"status\":\"invalid_token\"";
    size_t size = kafka_captured_remaining(token);

    if (size < 2 || !kafka_oauth_is_error(token)) {
        return;
    }
    bool is_usual = size > strlen(usual) && memcmp(copy->data + token->offset, usual, strlen(usual)) == 0;
    memset(copy->out + token->offset, ' ', size);
    kafka_keep(copy, token->offset, token->offset + (is_usual ? strlen(usual) : 1));
    copy->out[token->offset + size - 1] = '}';
}

/* A Kerberos ticket allows offline guessing of the service's password, so only the framing remains (RFC 2743, 4121). */
static void redact_gssapi(struct kafka_copy *copy, const struct kafka_cursor *token)
{
    enum { WRAP_HEADER_SIZE = 16, ROTATION_OFFSET = 6, SECURITY_LAYERS_SIZE = 4 };
    const uint8_t *bytes = copy->data + token->offset;

    if (kafka_sasl_is_gssapi(token)) {
        size_t oid = 2 + (bytes[1] < 0x80 ? 0U : bytes[1] & 0x7fU);
        kafka_keep(copy, token->offset, token->offset + oid + 2 + bytes[oid + 1]);
        return;
    }
    uint8_t *user = g_malloc(kafka_captured_remaining(token) + 1);
    size_t length = kafka_sasl_user(KAFKA_SASL_GSSAPI, token, user);
    if (length > 0) {
        size_t start = token->offset + WRAP_HEADER_SIZE + kafka_load16(bytes + ROTATION_OFFSET) + SECURITY_LAYERS_SIZE;
        kafka_keep(copy, token->offset, token->offset + ROTATION_OFFSET + 2);
        kafka_keep_text(copy, &(struct kafka_span){.offset = start, .length = length});
    }
    g_free(user);
}

static void redact_iam(struct kafka_copy *copy, const struct kafka_cursor *token)
{
    struct kafka_iam_message iam;
    size_t position = token->offset;

    if (!kafka_iam_read(token, &iam)) {
        return;
    }
    for (const struct kafka_iam_member *member = iam.members; member < iam.members + iam.count; member++) {
        kafka_keep(copy, position, kafka_iam_is_secret(member->key) ? member->value.offset : end_of(&member->value));
        position = end_of(&member->value);
    }
    kafka_keep(copy, position, token->limit);
}

void kafka_redact_sasl(struct kafka_serials *serials, struct kafka_copy *copy, const struct kafka_cursor *token,
                       const struct kafka_authentication *authentication, bool is_request)
{
    enum kafka_sasl_family family = authentication->family;

    if (family == KAFKA_SASL_PLAIN && is_request) {
        redact_plain(copy, token);
    } else if (family == KAFKA_SASL_SCRAM) {
        redact_scram(serials, copy, *token);
    } else if (family == KAFKA_SASL_OAUTHBEARER && is_request) {
        redact_oauth_request(copy, *token, &authentication->user);
    } else if (family == KAFKA_SASL_OAUTHBEARER) {
        redact_oauth_response(copy, token);
    } else if (family == KAFKA_SASL_GSSAPI && is_request) {
        redact_gssapi(copy, token);
    } else if (family == KAFKA_SASL_AWS_MSK_IAM) {
        redact_iam(copy, token);
    }
}
