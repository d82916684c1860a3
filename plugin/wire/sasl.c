/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "wire/sasl.h"

#include <string.h>

#include "wire/iam.h"
#include "wire/schema/password_configs.h"

/* Field separators. */
#define PLAIN_SEPARATOR '\0'
#define OAUTH_SEPARATOR 0x01

/* Returns the end offset of the captured part of the message. */
static size_t captured_end(const struct kafka_cursor *message)
{
    return message->captured < message->limit ? message->captured : message->limit;
}

static bool is_truncated(const struct kafka_cursor *message)
{
    return message->captured < message->limit;
}

/* Returns the offset of the first `byte` in [offset, end), or `end` if there is none. */
static size_t find_byte(const uint8_t *data, size_t offset, size_t end, uint8_t byte)
{
    const uint8_t *found = offset < end ? memchr(data + offset, byte, end - offset) : NULL;

    return found != NULL ? (size_t)(found - data) : end;
}

static struct kafka_span span_between(size_t start, size_t end)
{
    return (struct kafka_span){.offset = start, .length = end - start};
}

enum kafka_sasl_family kafka_sasl_family_find(const char *name, size_t length)
{
    static const struct {
        const char *name;
        enum kafka_sasl_family family;
    } names[] = {
        {"PLAIN", KAFKA_SASL_PLAIN},         {"SCRAM-SHA-256", KAFKA_SASL_SCRAM},
        {"SCRAM-SHA-512", KAFKA_SASL_SCRAM}, {"OAUTHBEARER", KAFKA_SASL_OAUTHBEARER},
        {"GSSAPI", KAFKA_SASL_GSSAPI},       {"AWS_MSK_IAM", KAFKA_SASL_AWS_MSK_IAM},
    };

    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        if (strlen(names[i].name) == length && memcmp(names[i].name, name, length) == 0) {
            return names[i].family;
        }
    }
    return KAFKA_SASL_UNKNOWN;
}

bool kafka_sasl_is_gssapi(const struct kafka_cursor *message)
{
    /* The OIDs 1.2.840.113554.1.2.2 and 1.3.6.1.5.5.2, with DER tag and length. */
    static const uint8_t kerberos[] = {0x06, 0x09, 0x2a, 0x86, 0x48, 0x86, 0xf7, 0x12, 0x01, 0x02, 0x02};
    static const uint8_t spnego[] = {0x06, 0x06, 0x2b, 0x06, 0x01, 0x05, 0x05, 0x02};
    size_t end = captured_end(message);
    size_t pos = message->offset;

    if (pos + 2 > end || message->data[pos] != 0x60) {
        return false;
    }
    /* DER length: a single byte below 0x80, or 0x80 + n followed by n bytes. */
    size_t length_bytes = message->data[pos + 1] < 0x80 ? 1 : 1 + (size_t)(message->data[pos + 1] & 0x7f);
    if (length_bytes > 5) {
        return false;
    }
    pos += 1 + length_bytes;
    return (pos + sizeof kerberos <= end && memcmp(message->data + pos, kerberos, sizeof kerberos) == 0) ||
           (pos + sizeof spnego <= end && memcmp(message->data + pos, spnego, sizeof spnego) == 0);
}

/* Returns whether the span is free of control characters. */
static bool is_printable(const struct kafka_cursor *message, const struct kafka_span *span)
{
    for (size_t i = 0; i < span->length; i++) {
        uint8_t byte = message->data[span->offset + i];
        if (byte < 0x20 || byte == 0x7f) {
            return false;
        }
    }
    return true;
}

/* Returns whether a SCRAM client-final message starts at the cursor. */
static bool is_scram_client_final(const struct kafka_cursor *pos)
{
    return kafka_need(pos, 2) == KAFKA_OK && memcmp(pos->data + pos->offset, "c=", 2) == 0;
}

static struct kafka_span iam_user(const struct kafka_cursor *message)
{
    struct kafka_iam_message iam;

    (void)kafka_iam_read(message, &iam);
    return iam.access_key_id;
}

enum kafka_sasl_family kafka_sasl_guess(const struct kafka_cursor *message)
{
    struct kafka_cursor pos = *message;
    struct kafka_gs2_header header;
    struct kafka_sasl_plain plain;

    if (kafka_sasl_is_gssapi(message)) {
        return KAFKA_SASL_GSSAPI;
    }
    if (kafka_gs2_header_read(&pos, &header) == KAFKA_OK && kafka_need(&pos, 1) == KAFKA_OK) {
        uint8_t next = pos.data[pos.offset];
        return next == OAUTH_SEPARATOR ? KAFKA_SASL_OAUTHBEARER : KAFKA_SASL_SCRAM;
    }
    if (iam_user(message).length > 0) {
        return KAFKA_SASL_AWS_MSK_IAM;
    }
    if (is_scram_client_final(&pos)) {
        return KAFKA_SASL_SCRAM;
    }
    if (kafka_sasl_plain_read(message, &plain) != KAFKA_SHORT && plain.secret_offset > message->offset &&
        is_printable(message, &plain.authorization_id) && is_printable(message, &plain.user) &&
        is_printable(message, &plain.password)) {
        return KAFKA_SASL_PLAIN;
    }
    return KAFKA_SASL_UNKNOWN;
}

enum kafka_status kafka_sasl_plain_read(const struct kafka_cursor *message, struct kafka_sasl_plain *plain)
{
    size_t end = captured_end(message);
    size_t first = find_byte(message->data, message->offset, end, PLAIN_SEPARATOR);
    size_t second = first < end ? find_byte(message->data, first + 1, end, PLAIN_SEPARATOR) : end;

    *plain = (struct kafka_sasl_plain){
        .authorization_id = span_between(message->offset, first),
        .user = span_between(first < end ? first + 1 : end, second),
        .password = span_between(second < end ? second + 1 : end, end),
    };
    /* If a part is missing, any of the others could be the password, as in "user NUL password NUL". */
    plain->secret_offset = message->offset;
    bool has_password = second + 1 < end ? message->data[second + 1] != PLAIN_SEPARATOR : is_truncated(message);
    if (second < end && (has_password || first == message->offset)) {
        plain->secret_offset = second + 1;
    }
    if (second == end) {
        return is_truncated(message) ? KAFKA_TRUNCATED : KAFKA_SHORT;
    }
    if (is_truncated(message)) {
        return KAFKA_TRUNCATED;
    }
    bool has_more = find_byte(message->data, second + 1, end, PLAIN_SEPARATOR) < end;
    return has_more || plain->user.length == 0 || plain->password.length == 0 ? KAFKA_SHORT : KAFKA_OK;
}

/*
 * Returns whether the channel binding flag of a GS2 header is valid: "n", "y", or "p=" and a binding type. `length`
 * counts the bytes before the comma or, unless `is_complete`, those that are available.
 */
static bool is_valid_binding_flag(const uint8_t *flag, size_t length, bool is_complete)
{
    if (flag[0] == 'n' || flag[0] == 'y') {
        return length == 1;
    }
    if (flag[0] != 'p' || (length > 1 && flag[1] != '=')) {
        return false;
    }
    return !is_complete || length >= 3;
}

enum kafka_status kafka_gs2_header_read(struct kafka_cursor *cursor, struct kafka_gs2_header *header)
{
    size_t end = captured_end(cursor);
    enum kafka_status missing = is_truncated(cursor) ? KAFKA_TRUNCATED : KAFKA_SHORT;
    size_t start = cursor->offset;

    if (start == end) {
        return missing;
    }
    /* Most other data fails here, without a search for the comma. */
    uint8_t flag = cursor->data[start];
    if (flag != 'n' && flag != 'y' && flag != 'p') {
        return KAFKA_SHORT;
    }
    size_t first = find_byte(cursor->data, start, end, ',');
    if (!is_valid_binding_flag(cursor->data + start, first - start, first < end)) {
        return KAFKA_SHORT;
    }
    size_t second = first < end ? find_byte(cursor->data, first + 1, end, ',') : end;
    if (second == end) {
        return missing;
    }
    struct kafka_span id = span_between(first + 1, second);
    if (id.length == 1 || (id.length > 1 && memcmp(cursor->data + id.offset, "a=", 2) != 0)) {
        return KAFKA_SHORT;
    }
    if (id.length > 1) {
        id = span_between(id.offset + 2, second);
    }
    header->text = span_between(start, second + 1);
    header->authorization_id = id;
    cursor->offset = second + 1;
    return KAFKA_OK;
}

static bool is_letter(uint8_t byte)
{
    return (byte >= 'a' && byte <= 'z') || (byte >= 'A' && byte <= 'Z');
}

enum kafka_status kafka_scram_attribute_read(struct kafka_cursor *cursor, struct kafka_scram_attribute *attribute)
{
    size_t end = captured_end(cursor);
    size_t start = cursor->offset;
    size_t name_end = start;

    while (name_end < end && is_letter(cursor->data[name_end])) {
        name_end++;
    }
    if (name_end == end) {
        return is_truncated(cursor) ? KAFKA_TRUNCATED : KAFKA_SHORT;
    }
    if (name_end == start || cursor->data[name_end] != '=') {
        return KAFKA_SHORT;
    }
    size_t value_end = find_byte(cursor->data, name_end + 1, end, ',');
    if (value_end == end && is_truncated(cursor)) {
        return KAFKA_TRUNCATED;
    }
    if (value_end + 1 == cursor->limit) {
        /* Trailing comma. */
        return KAFKA_SHORT;
    }
    attribute->text = span_between(start, value_end);
    attribute->name = span_between(start, name_end);
    attribute->value = span_between(name_end + 1, value_end);
    cursor->offset = value_end < end ? value_end + 1 : end;
    return KAFKA_OK;
}

size_t kafka_scram_name_decode(const uint8_t *data, const struct kafka_span *name, uint8_t *out)
{
    const uint8_t *text = data + name->offset;
    size_t written = 0;

    for (size_t i = 0; i < name->length; i++) {
        out[written] = text[i];
        if (text[i] == '=' && i + 2 < name->length) {
            if (memcmp(text + i, "=2C", 3) == 0) {
                out[written] = ',';
                i += 2;
            } else if (memcmp(text + i, "=3D", 3) == 0) {
                i += 2;
            }
        }
        written++;
    }
    return written;
}

enum kafka_status kafka_oauth_pair_read(struct kafka_cursor *cursor, struct kafka_oauth_pair *pair)
{
    size_t end = captured_end(cursor);
    size_t start = cursor->offset + 1;

    if (cursor->offset >= end || cursor->data[cursor->offset] != OAUTH_SEPARATOR) {
        return is_truncated(cursor) && cursor->offset >= end ? KAFKA_TRUNCATED : KAFKA_SHORT;
    }
    size_t pair_end = find_byte(cursor->data, start, end, OAUTH_SEPARATOR);
    if (pair_end == end) {
        return is_truncated(cursor) ? KAFKA_TRUNCATED : KAFKA_SHORT;
    }
    size_t key_end = find_byte(cursor->data, start, pair_end, '=');
    if (key_end == pair_end || key_end == start) {
        return KAFKA_SHORT;
    }
    pair->text = span_between(start, pair_end);
    pair->key = span_between(start, key_end);
    pair->value = span_between(key_end + 1, pair_end);
    cursor->offset = pair_end;
    return KAFKA_OK;
}

bool kafka_oauth_is_end(const struct kafka_cursor *cursor)
{
    return kafka_declared_remaining(cursor) == 2 && kafka_need(cursor, 2) == KAFKA_OK &&
           cursor->data[cursor->offset] == OAUTH_SEPARATOR && cursor->data[cursor->offset + 1] == OAUTH_SEPARATOR;
}

bool kafka_oauth_is_error_ack(const struct kafka_cursor *message)
{
    return kafka_declared_remaining(message) == 1 && kafka_need(message, 1) == KAFKA_OK &&
           message->data[message->offset] == OAUTH_SEPARATOR;
}

/* Returns whether a token part starts like a base64-encoded JSON object. Opaque tokens can contain dots too. */
static bool is_encoded_object(const uint8_t *data, const struct kafka_span *part)
{
    uint8_t first = 0;
    size_t length;

    return part->length >= 2 && kafka_base64_decode(data + part->offset, 2, &first, &length) && first == '{';
}

bool kafka_jwt_read(const uint8_t *data, const struct kafka_span *bearer, struct kafka_span *token,
                    struct kafka_jwt *jwt)
{
    static const char scheme[] = "bearer ";
    size_t start = bearer->offset;
    size_t end = start + bearer->length;

    *token = *bearer;
    for (size_t i = 0; i < sizeof scheme - 1; i++) {
        /* The scheme is case-insensitive (RFC 7235). */
        if (i >= bearer->length || (data[start + i] | (is_letter(data[start + i]) ? 0x20 : 0)) != scheme[i]) {
            return false;
        }
    }
    start += sizeof scheme - 1;
    *token = span_between(start, end);
    size_t first = find_byte(data, start, end, '.');
    size_t second = first < end ? find_byte(data, first + 1, end, '.') : end;
    if (second == end || find_byte(data, second + 1, end, '.') < end) {
        return false;
    }
    jwt->header = span_between(start, first);
    jwt->claims = span_between(first + 1, second);
    jwt->signature = span_between(second + 1, end);
    return is_encoded_object(data, &jwt->header) && is_encoded_object(data, &jwt->claims);
}

/* Returns the 6-bit value of a base64 or base64url character, or -1. */
static int base64_value(uint8_t character)
{
    if (character >= 'A' && character <= 'Z') {
        return character - 'A';
    }
    if (character >= 'a' && character <= 'z') {
        return character - 'a' + 26;
    }
    if (character >= '0' && character <= '9') {
        return character - '0' + 52;
    }
    switch (character) {
    case '+':
    case '-':
        return 62;
    case '/':
    case '_':
        return 63;
    default:
        return -1;
    }
}

bool kafka_base64_decode(const uint8_t *text, size_t length, uint8_t *out, size_t *written)
{
    uint32_t bits = 0;
    unsigned bit_count = 0;

    *written = 0;
    for (unsigned padding = 0; padding < 2 && length > 0 && text[length - 1] == '='; padding++) {
        length--;
    }
    for (size_t i = 0; i < length; i++) {
        int value = base64_value(text[i]);
        if (value < 0) {
            return false;
        }
        bits = bits << 6 | (uint32_t)value;
        bit_count += 6;
        if (bit_count >= 8) {
            bit_count -= 8;
            out[(*written)++] = (uint8_t)(bits >> bit_count);
        }
    }
    /* A final group of one character cannot encode a byte. */
    return length % 4 != 1;
}

bool kafka_oauth_is_credential(const struct kafka_oauth_pair *pair, const uint8_t *data)
{
    static const char key[] = "auth";

    if (pair->key.length != sizeof key - 1) {
        return false;
    }
    for (size_t i = 0; i < pair->key.length; i++) {
        if ((data[pair->key.offset + i] | 0x20) != key[i]) {
            return false;
        }
    }
    return true;
}

bool kafka_oauth_is_secret_extension(const struct kafka_oauth_pair *pair, const uint8_t *data)
{
    return kafka_is_password_config((const char *)data + pair->key.offset, pair->key.length);
}

bool kafka_oauth_is_error(const struct kafka_cursor *message)
{
    return message->offset < captured_end(message) && message->data[message->offset] == '{';
}

static struct kafka_span captured_span(const struct kafka_cursor *message)
{
    struct kafka_span span = span_between(message->offset, captured_end(message));

    span.is_null = span.length == 0;
    return span;
}

static struct kafka_span null_span(void)
{
    return (struct kafka_span){.is_null = true};
}

/* Fallback for a message whose secret cannot be isolated. */
static struct kafka_sasl_secret entirely_secret(const struct kafka_cursor *message)
{
    return (struct kafka_sasl_secret){.bytes = captured_span(message)};
}

static struct kafka_sasl_secret plain_secret(const struct kafka_cursor *message)
{
    struct kafka_cursor rest = *message;
    struct kafka_sasl_plain plain;
    enum kafka_status status = kafka_sasl_plain_read(message, &plain);

    rest.offset = plain.secret_offset;
    return (struct kafka_sasl_secret){.bytes = captured_span(&rest), .is_exact = status == KAFKA_OK};
}

static struct kafka_sasl_secret iam_secret(const struct kafka_cursor *message)
{
    struct kafka_iam_message iam;

    if (!kafka_iam_read(message, &iam)) {
        return entirely_secret(message);
    }
    return (struct kafka_sasl_secret){.bytes = iam.secrets, .is_exact = iam.access_key_id.length > 0};
}

/* Returns the signature of a JWT, or otherwise everything that could be a token. */
static struct kafka_sasl_secret oauth_secret(const struct kafka_cursor *message)
{
    struct kafka_sasl_secret secret = {.bytes = null_span()};
    unsigned count = 0;
    struct kafka_cursor pos = *message;
    struct kafka_gs2_header header;
    struct kafka_oauth_pair pair;
    struct kafka_span span;
    struct kafka_jwt jwt;

    if (kafka_oauth_is_error_ack(message)) {
        return secret;
    }
    if (kafka_gs2_header_read(&pos, &header) == KAFKA_OK) {
        while (kafka_oauth_pair_read(&pos, &pair) == KAFKA_OK) {
            if (kafka_oauth_is_secret_extension(&pair, pos.data)) {
                return entirely_secret(message);
            }
            if (!kafka_oauth_is_credential(&pair, pos.data)) {
                continue;
            }
            if (count++ > 0) {
                return entirely_secret(message);
            }
            secret.bytes = kafka_jwt_read(pos.data, &pair.value, &span, &jwt) ? jwt.signature : span;
            /* With a scheme other than Bearer, the start of the secret is unknown. */
            secret.is_exact = span.offset > pair.value.offset;
        }
    }
    secret.bytes.is_null = secret.bytes.length == 0;
    /* An incomplete extension could be secret. */
    bool is_fully_parsed = kafka_oauth_is_end(&pos) || pos.offset + 1 >= captured_end(&pos);
    return count > 0 && is_fully_parsed ? secret : entirely_secret(message);
}

/* Returns whether the captured part of a client message is valid SCRAM. A complete one always has a nonce. */
static bool is_scram(const struct kafka_cursor *message)
{
    struct kafka_cursor pos = *message;
    struct kafka_gs2_header header;
    struct kafka_scram_attribute attribute;
    enum kafka_status status = KAFKA_OK;
    bool has_valid_start = kafka_gs2_header_read(&pos, &header) == KAFKA_OK || is_scram_client_final(&pos);
    bool has_nonce = false;

    while (pos.offset < pos.limit && (status = kafka_scram_attribute_read(&pos, &attribute)) == KAFKA_OK) {
        if (!is_printable(message, &attribute.text)) {
            return false;
        }
        if (attribute.name.length == 1 && pos.data[attribute.name.offset] == 'r') {
            has_nonce = true;
        }
    }
    return status == KAFKA_TRUNCATED ? has_valid_start : status == KAFKA_OK && has_nonce;
}

/* Returns the bytes from the client proof or server signature onward. Either allows offline password guessing. */
static struct kafka_sasl_secret scram_secret(const struct kafka_cursor *message)
{
    struct kafka_cursor pos = *message;
    struct kafka_gs2_header header;
    size_t end = captured_end(message);

    /* In a GS2 header, "p=" introduces a channel binding type. */
    (void)kafka_gs2_header_read(&pos, &header);
    for (size_t at = pos.offset; at + 2 < end; at = find_byte(pos.data, at, end, ',') + 1) {
        if ((pos.data[at] == 'p' || pos.data[at] == 'v') && pos.data[at + 1] == '=') {
            return (struct kafka_sasl_secret){.bytes = span_between(at + 2, end), .is_exact = true};
        }
    }
    return (struct kafka_sasl_secret){.bytes = null_span()};
}

/*
 * Returns whether a client message is a GSSAPI initial token, a subsequent SPNEGO token or a Wrap token (RFC 4121,
 * 4.2.6.2).
 */
static bool is_gssapi(const struct kafka_cursor *message)
{
    enum { SPNEGO_CONTINUATION = 0xa1, WRAPPED = 0x0504 };
    const uint8_t *token = message->data + message->offset;

    return kafka_sasl_is_gssapi(message) ||
           (kafka_need(message, 2) == KAFKA_OK && (token[0] == SPNEGO_CONTINUATION || kafka_load16(token) == WRAPPED));
}

static size_t scram_user(const struct kafka_cursor *message, uint8_t *out)
{
    struct kafka_cursor pos = *message;
    struct kafka_gs2_header header;
    struct kafka_scram_attribute attribute;

    (void)kafka_gs2_header_read(&pos, &header);
    while (pos.offset < pos.limit && kafka_scram_attribute_read(&pos, &attribute) == KAFKA_OK) {
        if (attribute.name.length == 1 && message->data[attribute.name.offset] == 'n') {
            return kafka_scram_name_decode(message->data, &attribute.value, out);
        }
    }
    return 0;
}

struct kafka_span kafka_scram_combined_nonce(const struct kafka_cursor *message)
{
    struct kafka_cursor pos = *message;
    struct kafka_scram_attribute attribute;

    /* The client's first message ends this loop at once, because its GS2 header is not an attribute. */
    while (pos.offset < pos.limit && kafka_scram_attribute_read(&pos, &attribute) == KAFKA_OK) {
        if (attribute.name.length == 1 && message->data[attribute.name.offset] == 'r') {
            return attribute.value;
        }
    }
    return (struct kafka_span){.is_null = true};
}

/*
 * The final GSSAPI message carries the authorization ID after four bytes of security layer data (RFC 4752, 3.1).
 * Kerberos wraps it without encryption: a 16-byte header is followed by the message and a checksum, which are rotated
 * right together (RFC 4121, 4.2.4 to 4.2.6).
 */
static size_t gssapi_user(const struct kafka_cursor *message, uint8_t *out)
{
    enum { HEADER = 16, SECURITY_LAYERS = 4, IS_ENCRYPTED = 2 };
    const uint8_t *token = message->data + message->offset;
    size_t length = kafka_declared_remaining(message);

    if (length < HEADER || kafka_need(message, length) != KAFKA_OK || kafka_load16(token) != 0x0504 ||
        (token[2] & IS_ENCRYPTED) != 0) {
        return 0;
    }
    size_t checksum = kafka_load16(token + 4);
    size_t rotated = kafka_load16(token + 6);
    /* A rotation beyond the checksum length would split the message in two. */
    if (rotated > checksum || length < HEADER + SECURITY_LAYERS + checksum) {
        return 0;
    }
    length -= HEADER + SECURITY_LAYERS + checksum;
    memcpy(out, token + HEADER + rotated + SECURITY_LAYERS, length);
    return length;
}

size_t kafka_sasl_user(enum kafka_sasl_family family, const struct kafka_cursor *message, uint8_t *out)
{
    struct kafka_sasl_plain plain;

    if (family == KAFKA_SASL_GSSAPI) {
        return gssapi_user(message, out);
    }
    if (family == KAFKA_SASL_SCRAM) {
        return scram_user(message, out);
    }
    if (family == KAFKA_SASL_AWS_MSK_IAM) {
        struct kafka_span user = iam_user(message);
        memcpy(out, message->data + user.offset, user.length);
        return user.length;
    }
    if (family != KAFKA_SASL_PLAIN || kafka_sasl_plain_read(message, &plain) != KAFKA_OK) {
        return 0;
    }
    memcpy(out, message->data + plain.user.offset, plain.user.length);
    return plain.user.length;
}

struct kafka_sasl_secret kafka_sasl_secret(enum kafka_sasl_family family, const struct kafka_cursor *message)
{
    const struct kafka_sasl_secret none = {.bytes = null_span()};

    switch (family) {
    case KAFKA_SASL_PLAIN:
        return plain_secret(message);
    case KAFKA_SASL_OAUTHBEARER:
        return oauth_secret(message);
    case KAFKA_SASL_AWS_MSK_IAM:
        return iam_secret(message);
    case KAFKA_SASL_GSSAPI:
        return is_gssapi(message) ? none : entirely_secret(message);
    case KAFKA_SASL_SCRAM:
        return is_scram(message) ? scram_secret(message) : entirely_secret(message);
    default:
        return entirely_secret(message);
    }
}

struct kafka_span kafka_sasl_response_secret(enum kafka_sasl_family family, const struct kafka_cursor *message)
{
    if (family == KAFKA_SASL_SCRAM) {
        return scram_secret(message).bytes;
    }
    if (family == KAFKA_SASL_AWS_MSK_IAM) {
        return iam_secret(message).bytes;
    }
    bool is_public = family == KAFKA_SASL_GSSAPI || (family == KAFKA_SASL_OAUTHBEARER && kafka_oauth_is_error(message));

    return is_public ? null_span() : captured_span(message);
}
