/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Fuzzes the SASL parsers by passing the input to every mechanism. */
#include "fuzz.h"
#include "wire/iam.h"
#include "wire/sasl.h"

static void read_plain(const struct kafka_cursor *message, size_t end)
{
    struct kafka_sasl_plain plain;
    enum kafka_status status = kafka_sasl_plain_read(message, &plain);

    touch_span(message->data, &plain.authorization_id, end);
    touch_span(message->data, &plain.user, end);
    touch_span(message->data, &plain.password, end);
    REQUIRE(plain.secret_offset <= end);
    REQUIRE(status != KAFKA_OK || plain.secret_offset == plain.password.offset);
}

/* Decodes into minimally sized buffers so that sanitizers catch an overflow. */
static void decode(const uint8_t *data, const struct kafka_span *value)
{
    uint8_t *name = malloc(value->length + 1);
    uint8_t *bytes = malloc(KAFKA_BASE64_DECODED_MAX(value->length));
    size_t written;

    REQUIRE(name != NULL && bytes != NULL);
    REQUIRE(kafka_scram_name_decode(data, value, name) <= value->length);
    (void)kafka_base64_decode(data + value->offset, value->length, bytes, &written);
    REQUIRE(written <= KAFKA_BASE64_DECODED_MAX(value->length));
    free(bytes);
    free(name);
}

static void read_scram(struct kafka_cursor cursor, size_t end)
{
    struct kafka_gs2_header header;
    struct kafka_scram_attribute attribute;

    if (kafka_gs2_header_read(&cursor, &header) == KAFKA_OK) {
        touch_span(cursor.data, &header.text, end);
        touch_span(cursor.data, &header.authorization_id, end);
        REQUIRE(cursor.offset == header.text.offset + header.text.length);
    }
    size_t before = cursor.offset;
    while (cursor.offset < cursor.limit && kafka_scram_attribute_read(&cursor, &attribute) == KAFKA_OK) {
        REQUIRE(cursor.offset > before && cursor.offset <= end);
        before = cursor.offset;
        touch_span(cursor.data, &attribute.text, end);
        touch_span(cursor.data, &attribute.name, end);
        touch_span(cursor.data, &attribute.value, end);
        decode(cursor.data, &attribute.value);
    }
    REQUIRE(cursor.offset == before);
}

static void read_oauth(struct kafka_cursor cursor, size_t end)
{
    struct kafka_gs2_header header;
    struct kafka_oauth_pair pair;
    struct kafka_span token;
    struct kafka_jwt jwt;

    (void)kafka_oauth_is_error_ack(&cursor);
    if (kafka_gs2_header_read(&cursor, &header) != KAFKA_OK) {
        return;
    }
    size_t before = cursor.offset;
    while (kafka_oauth_pair_read(&cursor, &pair) == KAFKA_OK) {
        REQUIRE(cursor.offset > before && cursor.offset < end);
        before = cursor.offset;
        touch_span(cursor.data, &pair.text, end);
        touch_span(cursor.data, &pair.key, end);
        touch_span(cursor.data, &pair.value, end);
        bool is_jwt = kafka_jwt_read(cursor.data, &pair.value, &token, &jwt);
        touch_span(cursor.data, &token, end);
        if (is_jwt) {
            touch_span(cursor.data, &jwt.header, end);
            touch_span(cursor.data, &jwt.claims, end);
            touch_span(cursor.data, &jwt.signature, end);
        }
    }
    (void)kafka_oauth_is_end(&cursor);
}

static void read_iam(const struct kafka_cursor *message, size_t end)
{
    struct kafka_iam_message iam;

    (void)kafka_iam_read(message, &iam);
    for (size_t i = 0; i < iam.count; i++) {
        touch_span(message->data, &iam.members[i].value, end);
    }
    uint8_t *secrets = malloc(iam.secrets.length + 1);
    REQUIRE(secrets != NULL && kafka_iam_copy_secrets(message->data, &iam, secrets) <= iam.secrets.length);
    free(secrets);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct kafka_cursor message;

    if (!open_input(data, size, &message)) {
        return 0;
    }
    size_t end = message.captured;
    (void)kafka_sasl_is_gssapi(&message);
    (void)kafka_sasl_guess(&message);
    read_plain(&message, end);
    read_scram(message, end);
    read_oauth(message, end);
    read_iam(&message, end);
    return 0;
}
