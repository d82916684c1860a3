/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "history/authentications.h"

#include <string.h>

#include <wsutil/wsjson.h>

#include "containers/list.h"
#include "wire/key_fields.h"
#include "wire/iam.h"

struct kafka_authentications {
    wmem_allocator_t *scope;
    wmem_array_t *all; /* struct kafka_authentication *, oldest first */
    const struct kafka_authentication *accepted;
};

static struct kafka_authentications *ensure_list(struct kafka_authentications **authentications,
                                                 wmem_allocator_t *scope)
{
    if (*authentications == NULL) {
        *authentications = wmem_new0(scope, struct kafka_authentications);
        (*authentications)->scope = scope;
    }
    return *authentications;
}

/* Returns the authentication attempt with a 1-based number, or NULL. */
static struct kafka_authentication *find(const struct kafka_authentications *list, uint32_t number)
{
    if (number == 0 || number > kafka_list_count(list->all)) {
        return NULL;
    }
    return *(struct kafka_authentication **)wmem_array_index(list->all, number - 1);
}

static struct kafka_authentication *begin_authentication(struct kafka_authentications *list)
{
    struct kafka_authentication *authentication = wmem_new0(list->scope, struct kafka_authentication);

    authentication->previous = list->accepted;
    if (list->accepted != NULL) {
        authentication->user = list->accepted->user;
    }
    kafka_list_add(&list->all, list->scope, &authentication, sizeof(struct kafka_authentication *));
    return authentication;
}

static struct kafka_authentication *begin_with_handshake(struct kafka_authentications *list,
                                                         const struct kafka_message_info *info,
                                                         const struct kafka_key_fields *key_fields)
{
    struct kafka_authentication *authentication = begin_authentication(list);
    const struct kafka_span *mechanism = &key_fields->sasl_mechanism;

    if (mechanism->length > 0) {
        authentication->mechanism =
            (const char *)kafka_name_copy(list->scope, info->body.cursor.data + mechanism->offset, mechanism->length)
                .bytes;
        authentication->family = kafka_sasl_family_find(authentication->mechanism, strlen(authentication->mechanism));
    }
    return authentication;
}

/* Points *token at the message's SASL token. Returns false if it has none. */
static bool find_token(const struct kafka_message_info *info, const struct kafka_key_fields *key_fields,
                       struct kafka_cursor *token)
{
    bool has_token = !key_fields->sasl_bytes.is_null;

    *token = has_token ? kafka_enter_span(&info->body.cursor, &key_fields->sasl_bytes) : info->body.cursor;
    return has_token || info->api_key < 0;
}

/* Returns the name of a family's mechanism if it can be inferred without a handshake, otherwise NULL. */
static const char *implied_mechanism(enum kafka_sasl_family family)
{
    switch (family) {
    case KAFKA_SASL_GSSAPI:
        return "GSSAPI";
    case KAFKA_SASL_AWS_MSK_IAM:
        return "AWS_MSK_IAM";
    default:
        return NULL;
    }
}

/* Returns the attempt that a message belongs to, starting one if needed. `token` is a client token or NULL. */
static struct kafka_authentication *find_authentication(struct kafka_authentications *list,
                                                        const struct kafka_cursor *token)
{
    struct kafka_authentication *current = find(list, kafka_list_count(list->all));

    if (current == NULL || (current->mechanism == NULL && current->family == KAFKA_SASL_UNKNOWN)) {
        enum kafka_sasl_family family = token != NULL ? kafka_sasl_guess(token) : KAFKA_SASL_UNKNOWN;
        /* Start a new attempt, so that earlier tokens are dissected the same way in later passes. */
        if (current == NULL || family != KAFKA_SASL_UNKNOWN) {
            current = begin_authentication(list);
            current->family = family;
            current->mechanism = implied_mechanism(family);
        }
    }
    return current;
}

/* Stores the secret in a client token so that it can be redacted if the broker echoes it. */
static void track_secret(const struct kafka_authentications *list, struct kafka_authentication *authentication,
                         const struct kafka_cursor *token)
{
    struct kafka_sasl_secret secret = kafka_sasl_secret(authentication->family, token);

    if (secret.bytes.is_null) {
        authentication->has_public_token = true;
    }
    /* Use the longest secret: shorter tokens are acknowledgments or continuations. */
    if (!secret.bytes.is_null && secret.bytes.length > authentication->secret_length) {
        struct kafka_iam_message iam;
        uint8_t *copy = wmem_memdup(list->scope, token->data + secret.bytes.offset, secret.bytes.length);
        authentication->secret = copy;
        authentication->secret_length = secret.bytes.length;
        if (authentication->family == KAFKA_SASL_AWS_MSK_IAM && kafka_iam_read(token, &iam)) {
            /* The broker may repeat the public members between the secrets. */
            authentication->secret_length = kafka_iam_copy_secrets(token->data, &iam, copy);
        }
        /* A truncated SCRAM proof counts as exact: masking all long words would make the response unparsable. */
        authentication->is_secret_exact =
            secret.is_exact && (token->captured >= token->limit || authentication->family == KAFKA_SASL_SCRAM);
    }
}

/* Limit on JSON tokens (names and values, including nested ones) when parsing JWT claims. */
#define MAX_JSON_TOKENS 1024

/* Overwrites the NUL-terminated `claims` with the value of "sub". Returns its length, or 0 if it is absent. */
static size_t read_subject(char *claims, size_t length)
{
    jsmntok_t *tokens = wmem_alloc0_array(NULL, jsmntok_t, MAX_JSON_TOKENS);
    /* An embedded NUL would hide the rest from the parser. */
    int count = strlen(claims) == length ? json_parse(claims, tokens, MAX_JSON_TOKENS) : 0;
    const char *subject = count > 0 ? json_get_string(claims, tokens, "sub") : NULL;
    size_t subject_length = subject != NULL ? strlen(subject) : 0;

    if (subject != NULL) {
        memmove(claims, subject, subject_length + 1);
    }
    wmem_free(NULL, tokens);
    return subject_length;
}

/*
 * Writes the user of an OAUTHBEARER message to `out` and returns its length, or 0 if there is none. By default Kafka
 * uses the token's subject as the principal (KIP-255).
 */
static size_t find_subject(const struct kafka_cursor *message, uint8_t *out)
{
    struct kafka_cursor cursor = *message;
    struct kafka_gs2_header header;
    struct kafka_oauth_pair pair;
    struct kafka_span token;
    struct kafka_jwt jwt;
    size_t length;

    if (kafka_gs2_header_read(&cursor, &header) != KAFKA_OK) {
        return 0;
    }
    while (kafka_oauth_pair_read(&cursor, &pair) == KAFKA_OK) {
        if (kafka_oauth_is_credential(&pair, cursor.data) && kafka_jwt_read(cursor.data, &pair.value, &token, &jwt) &&
            kafka_base64_decode(cursor.data + jwt.claims.offset, jwt.claims.length, out, &length)) {
            out[length] = '\0';
            return read_subject((char *)out, length);
        }
    }
    return 0;
}

/* Stores the user name if this client token contains one. */
static void track_user(const struct kafka_authentications *list, struct kafka_authentication *authentication,
                       const struct kafka_cursor *token, uint32_t frame)
{
    size_t end = token->limit < token->captured ? token->limit : token->captured;
    size_t captured = end > token->offset ? end - token->offset : 0;
    /* Base64 decoding may need three extra bytes, plus one for the NUL. */
    uint8_t *user = wmem_alloc(NULL, captured + 4);
    size_t length = authentication->family == KAFKA_SASL_OAUTHBEARER
                        ? find_subject(token, user)
                        : kafka_sasl_user(authentication->family, token, user);

    if (length > 0) {
        authentication->user = kafka_name_copy(list->scope, user, length);
        authentication->user_frame = frame;
    }
    wmem_free(NULL, user);
}

/* Stores the broker's SCRAM nonce and checks that the client echoes it. */
static void track_nonce(const struct kafka_authentications *list, struct kafka_authentication *authentication,
                        const struct kafka_cursor *token, const struct kafka_message_info *info)
{
    struct kafka_span span = kafka_scram_combined_nonce(token);
    struct kafka_name nonce = {token->data + span.offset, span.length};

    if (authentication->family != KAFKA_SASL_SCRAM || span.is_null) {
        return;
    }
    if (!info->is_request) {
        authentication->nonce = (struct kafka_name){wmem_memdup(list->scope, nonce.bytes, nonce.length), nonce.length};
        authentication->nonce_frame = info->at.frame;
    } else if (authentication->nonce_frame != 0 && !kafka_names_equal(&authentication->nonce, &nonce)) {
        authentication->wrong_nonce_frame = info->at.frame;
    }
}

uint32_t kafka_authentications_track(struct kafka_authentications **authentications, wmem_allocator_t *scope,
                                     const struct kafka_message_info *info)
{
    struct kafka_authentications *list = ensure_list(authentications, scope);
    struct kafka_key_fields key_fields = {.sasl_mechanism = {.is_null = true}, .sasl_bytes = {.is_null = true}};
    struct kafka_authentication *current;

    if (info->body.message != NULL) {
        kafka_key_fields_read(&info->body, &key_fields);
    }
    if (info->is_request && info->api_key == KAFKA_API_SASL_HANDSHAKE) {
        current = begin_with_handshake(list, info, &key_fields);
    } else {
        struct kafka_cursor token;
        bool has_token = find_token(info, &key_fields, &token);
        current = find_authentication(list, has_token && info->is_request ? &token : NULL);
        bool is_valid = has_token &&
                        (info->body.message == NULL || kafka_body_valid_end(&info->body, info->is_request) == SIZE_MAX);
        if (has_token && info->is_request) {
            track_secret(list, current, &token);
        }
        if (is_valid) {
            track_nonce(list, current, &token, info);
        }
        if (is_valid && info->is_request) {
            track_user(list, current, &token, info->at.frame);
        } else if (info->is_request && current->unread_frame == 0) {
            current->unread_frame = info->at.frame;
        }
    }
    if (!info->is_request && info->api_key == KAFKA_API_SASL_AUTHENTICATE && key_fields.has_error) {
        /* A mechanism may need several round trips; the last one determines the result. */
        bool is_accepted = key_fields.error == 0;
        current->accepted_frame = is_accepted ? info->at.frame : 0;
        current->is_rejected = !is_accepted;
        list->accepted = is_accepted ? current : current->previous;
    }
    return kafka_list_count(list->all);
}

const struct kafka_authentication *kafka_authentications_find(const struct kafka_authentications *authentications,
                                                              uint32_t number)
{
    return authentications != NULL ? find(authentications, number) : NULL;
}

uint32_t kafka_authentications_count(const struct kafka_authentications *authentications)
{
    return authentications != NULL ? kafka_list_count(authentications->all) : 0;
}

const struct kafka_name *kafka_authentications_user(const struct kafka_authentications *authentications)
{
    const struct kafka_authentication *last =
        authentications != NULL ? find(authentications, kafka_list_count(authentications->all)) : NULL;

    return last != NULL && !last->is_rejected && last->user.length > 0 ? &last->user : NULL;
}
