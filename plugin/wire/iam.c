/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "wire/iam.h"

#include <string.h>

static const char *const names[KAFKA_IAM_OTHER] = {
    [KAFKA_IAM_VERSION] = "version",
    [KAFKA_IAM_HOST] = "host",
    [KAFKA_IAM_USER_AGENT] = "user-agent",
    [KAFKA_IAM_ACTION] = "action",
    [KAFKA_IAM_ALGORITHM] = "x-amz-algorithm",
    [KAFKA_IAM_CREDENTIAL] = "x-amz-credential",
    [KAFKA_IAM_DATE] = "x-amz-date",
    [KAFKA_IAM_SIGNED_HEADERS] = "x-amz-signedheaders",
    [KAFKA_IAM_EXPIRES] = "x-amz-expires",
    [KAFKA_IAM_REQUEST_ID] = "request-id",
    [KAFKA_IAM_SECURITY_TOKEN] = "x-amz-security-token",
    [KAFKA_IAM_SIGNATURE] = "x-amz-signature",
};

/* Skips any of the characters. Returns the span skipped. */
static struct kafka_span skip_any(struct kafka_cursor *pos, const char *characters)
{
    size_t start = pos->offset;

    while (kafka_need(pos, 1) == KAFKA_OK && pos->data[pos->offset] != '\0' &&
           strchr(characters, pos->data[pos->offset]) != NULL) {
        pos->offset++;
    }
    return (struct kafka_span){.offset = start, .length = pos->offset - start};
}

#define WHITESPACE " \t\r\n"

/* Skips whitespace, and then `byte` if it is next. Returns whether it was. */
static bool consume(struct kafka_cursor *pos, uint8_t byte)
{
    (void)skip_any(pos, WHITESPACE);
    bool is_next = kafka_need(pos, 1) == KAFKA_OK && pos->data[pos->offset] == byte;
    pos->offset += is_next;
    return is_next;
}

/* Reads a string, or an unquoted value such as 900 or null. */
static bool read_scalar(struct kafka_cursor *pos, struct kafka_span *text)
{
    if (!consume(pos, '"')) {
        *text = skip_any(pos, "0123456789.-abcdefghijklmnopqrstuvwxyz");
        return text->length > 0 && kafka_need(pos, 1) == KAFKA_OK;
    }
    *text = (struct kafka_span){.offset = pos->offset};
    for (bool is_escaped = false; kafka_need(pos, 1) == KAFKA_OK; text->length++) {
        uint8_t byte = pos->data[pos->offset++];
        if (byte == '"' && !is_escaped) {
            return true;
        }
        is_escaped = byte == '\\' && !is_escaped;
    }
    return false;
}

static enum kafka_iam_key find_key(const uint8_t *name, size_t length)
{
    unsigned key = 0;

    while (key < KAFKA_IAM_OTHER && (strlen(names[key]) != length || memcmp(names[key], name, length) != 0)) {
        key++;
    }
    return (enum kafka_iam_key)key;
}

static bool read_member(struct kafka_cursor *pos, struct kafka_iam_message *iam)
{
    struct kafka_span name;
    struct kafka_span value;

    if (iam->count == KAFKA_IAM_MAX_MEMBERS || !read_scalar(pos, &name) || !consume(pos, ':') ||
        !read_scalar(pos, &value)) {
        return false;
    }
    enum kafka_iam_key key = find_key(pos->data + name.offset, name.length);
    iam->members[iam->count++] = (struct kafka_iam_member){key, value};
    if (key == KAFKA_IAM_CREDENTIAL) {
        /* The key ID ends at the first slash, which JSON may escape. */
        const uint8_t *text = pos->data + value.offset;
        size_t length = 0;
        while (length < value.length && text[length] != '/' && text[length] != '\\') {
            length++;
        }
        iam->access_key_id = (struct kafka_span){.offset = value.offset, .length = length};
    } else if (kafka_iam_is_secret(key) && value.length > 0) {
        size_t start = iam->secrets.is_null ? value.offset : iam->secrets.offset;
        iam->secrets = (struct kafka_span){.offset = start, .length = value.offset + value.length - start};
    }
    return true;
}

bool kafka_iam_read(const struct kafka_cursor *message, struct kafka_iam_message *iam)
{
    struct kafka_cursor pos = *message;

    *iam = (struct kafka_iam_message){.secrets.is_null = true};
    bool is_valid = consume(&pos, '{') && read_member(&pos, iam);
    while (is_valid && !consume(&pos, '}')) {
        is_valid = consume(&pos, ',') && read_member(&pos, iam);
    }
    (void)skip_any(&pos, WHITESPACE);
    return is_valid && pos.offset == pos.limit;
}

size_t kafka_iam_copy_secrets(const uint8_t *data, const struct kafka_iam_message *iam, uint8_t *out)
{
    size_t length = 0;

    for (size_t i = 0; i < iam->count; i++) {
        const struct kafka_iam_member *member = &iam->members[i];
        if (kafka_iam_is_secret(member->key)) {
            memcpy(out + length, data + member->value.offset, member->value.length);
            length += member->value.length;
        }
    }
    return length;
}
