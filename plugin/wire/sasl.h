/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Parsers for the SASL mechanisms that Kafka supports: PLAIN (RFC 4616), SCRAM (RFC 5802), OAUTHBEARER (RFC 7628, with
 * JSON Web Tokens) and GSSAPI (only the token framing of RFC 2743 and the authorization ID of RFC 4752).
 *
 * A message runs from the cursor to its limit and may be truncated. Spans are relative to the cursor's data.
 */
#ifndef KAFKA_WIRE_SASL_H
#define KAFKA_WIRE_SASL_H

#include "wire/cursor.h"

enum kafka_sasl_family {
    KAFKA_SASL_UNKNOWN,
    KAFKA_SASL_PLAIN,
    KAFKA_SASL_SCRAM,
    KAFKA_SASL_OAUTHBEARER,
    KAFKA_SASL_GSSAPI,
    KAFKA_SASL_AWS_MSK_IAM, /* parsed by iam.h */
};

/* Maps a mechanism name, which need not be NUL-terminated, to its family or to KAFKA_SASL_UNKNOWN. */
enum kafka_sasl_family kafka_sasl_family_find(const char *name, size_t length);

/* Infers the family from the content of a client message. Returns KAFKA_SASL_UNKNOWN if that is inconclusive. */
enum kafka_sasl_family kafka_sasl_guess(const struct kafka_cursor *message);

/* Returns whether the message starts with a GSSAPI initial context token for Kerberos or SPNEGO. */
bool kafka_sasl_is_gssapi(const struct kafka_cursor *message);

/* The captured parts of a PLAIN message. */
struct kafka_sasl_plain {
    struct kafka_span authorization_id; /* empty if the user acts as itself */
    struct kafka_span user;
    struct kafka_span password;
    /* Earliest offset at which the password may start. Masking starts here. */
    size_t secret_offset;
};

/*
 * Parses a PLAIN message. Returns KAFKA_OK, KAFKA_TRUNCATED, or KAFKA_SHORT if it does not have exactly three parts or
 * the user or password is empty. `plain` is filled in regardless of the status.
 */
enum kafka_status kafka_sasl_plain_read(const struct kafka_cursor *message, struct kafka_sasl_plain *plain);

/* The GS2 header of a client's first message (RFC 5801): a channel binding flag and an optional authorization ID. */
struct kafka_gs2_header {
    struct kafka_span text; /* the entire header, including the final comma */
    struct kafka_span authorization_id;
};

/* Reads a GS2 header. Returns KAFKA_SHORT if it is malformed. Advances the cursor only on KAFKA_OK. */
enum kafka_status kafka_gs2_header_read(struct kafka_cursor *cursor, struct kafka_gs2_header *header);

/* A SCRAM attribute, such as "r=nonce". Extensions may have multi-letter names. */
struct kafka_scram_attribute {
    struct kafka_span text;
    struct kafka_span name;
    struct kafka_span value;
};

/*
 * Reads an attribute and the comma after it. Returns KAFKA_SHORT if there is no valid attribute, or KAFKA_TRUNCATED if
 * it is not fully captured. Advances the cursor only on KAFKA_OK.
 */
enum kafka_status kafka_scram_attribute_read(struct kafka_cursor *cursor, struct kafka_scram_attribute *attribute);

/*
 * Unescapes a SCRAM name ("=2C" is a comma, "=3D" an equals sign) into `out`, which must hold name->length bytes.
 * Returns the decoded length. The output is not NUL-terminated.
 */
size_t kafka_scram_name_decode(const uint8_t *data, const struct kafka_span *name, uint8_t *out);

/* A key-value pair after the GS2 header of an OAUTHBEARER message: "auth=Bearer ..." or an extension (KIP-342). */
struct kafka_oauth_pair {
    struct kafka_span text;
    struct kafka_span key;
    struct kafka_span value;
};

/*
 * Reads a pair. The cursor must be on the preceding 0x01 separator and is left on the next one. Returns KAFKA_SHORT at
 * the end of the message or on malformed input.
 */
enum kafka_status kafka_oauth_pair_read(struct kafka_cursor *cursor, struct kafka_oauth_pair *pair);

/* Returns whether only the two 0x01 bytes that terminate an OAUTHBEARER client message remain. */
bool kafka_oauth_is_end(const struct kafka_cursor *cursor);

/* Returns whether the message is the single byte with which a client acknowledges an error (RFC 7628, 3.2.3). */
bool kafka_oauth_is_error_ack(const struct kafka_cursor *message);

/*
 * A JSON Web Token (RFC 7519) in compact serialization. All three parts are base64url-encoded. The header and claims
 * are JSON objects; the signature may be empty.
 */
struct kafka_jwt {
    struct kafka_span header;
    struct kafka_span claims;
    struct kafka_span signature;
};

/*
 * Splits the JWT in a "Bearer ..." value into its parts. Returns false if there is no JWT. `*token` is always set: to
 * the text after the scheme, or to the entire value if the scheme is not Bearer.
 */
bool kafka_jwt_read(const uint8_t *data, const struct kafka_span *bearer, struct kafka_span *token,
                    struct kafka_jwt *jwt);

/*
 * Decodes base64 or base64url, with or without padding, into `out`, which must hold KAFKA_BASE64_DECODED_MAX(length)
 * bytes. Returns false on invalid input. `*written` always receives the number of bytes decoded.
 */
#define KAFKA_BASE64_DECODED_MAX(length) ((length) / 4 * 3 + 3)
bool kafka_base64_decode(const uint8_t *text, size_t length, uint8_t *out, size_t *written);

/* Returns whether the pair carries the token, that is, whether its key is "auth" (RFC 7628) in any letter case. */
bool kafka_oauth_is_credential(const struct kafka_oauth_pair *pair, const uint8_t *data);

/* Returns whether the pair's key suggests a password, by the rules of kafka_is_password_config(). */
bool kafka_oauth_is_secret_extension(const struct kafka_oauth_pair *pair, const uint8_t *data);

/* Returns whether a broker message is an OAUTHBEARER error, which is a JSON object. */
bool kafka_oauth_is_error(const struct kafka_cursor *message);

/*
 * Copies the user name from a client message to `out`, which must be as large as the message. Returns its length, or 0
 * if the message or mechanism has none. The output is not NUL-terminated.
 */
size_t kafka_sasl_user(enum kafka_sasl_family family, const struct kafka_cursor *message, uint8_t *out);

/*
 * Returns the combined nonce of a SCRAM message: the client's nonce as extended by the broker, which the client must
 * echo (RFC 5802, 5.1). The span is null for the client's first message and for messages without a nonce.
 */
struct kafka_span kafka_scram_combined_nonce(const struct kafka_cursor *message);

/* The captured bytes of a client message that must be masked; a null span if there are none. */
struct kafka_sasl_secret {
    struct kafka_span bytes;
    bool is_exact; /* the span is exactly a password, token or SCRAM proof, or encloses the AWS_MSK_IAM secrets */
};

/*
 * Locates the secret in a client message. If it cannot be isolated, for example because the message is not valid for
 * the mechanism, the entire message is treated as secret.
 */
struct kafka_sasl_secret kafka_sasl_secret(enum kafka_sasl_family family, const struct kafka_cursor *message);

/*
 * Returns the bytes of a broker message that must be masked, or a null span. Data that the mechanism does not define is
 * masked, because it may echo the client's credentials.
 */
struct kafka_span kafka_sasl_response_secret(enum kafka_sasl_family family, const struct kafka_cursor *message);

#endif
