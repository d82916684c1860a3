/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests extracting the key fields of a message. */
#include "builder.h"

#include "wire/key_fields.h"

#define JOIN_GROUP        11
#define SYNC_GROUP        14
#define SASL_HANDSHAKE    17
#define SASL_AUTHENTICATE 36
#define ENVELOPE          58

static bool read_request(const struct kafka_cursor *frame, struct kafka_key_fields *fields)
{
    struct kafka_body body;

    *fields = (struct kafka_key_fields){.has_error = false};
    if (!kafka_find_request_body(frame, &body)) {
        return false;
    }
    kafka_key_fields_read(&body, fields);
    return true;
}

static bool read_response(const struct kafka_cursor *frame, int api_key, int16_t version,
                          struct kafka_key_fields *fields)
{
    struct kafka_body body;

    *fields = (struct kafka_key_fields){.has_error = false};
    if (!kafka_find_response_body(frame, kafka_api_find(api_key), version, &body)) {
        return false;
    }
    kafka_key_fields_read(&body, fields);
    return true;
}

static void put_string(struct builder *builder, const char *text)
{
    put16(builder, text == NULL ? -1 : (int)strlen(text));
    if (text != NULL) {
        put_text(builder, text);
    }
}

static void put_compact(struct builder *builder, const char *text)
{
    put_uvarint(builder, text == NULL ? 0 : strlen(text) + 1);
    if (text != NULL) {
        put_text(builder, text);
    }
}

static void put_request_header(struct builder *builder, int api_key, int version)
{
    put16(builder, api_key);
    put16(builder, version);
    put32(builder, 7);
    put_string(builder, "client");
}

static void test_join_group(void **state)
{
    struct builder builder = {.size = 0};
    struct kafka_key_fields fields;

    (void)state;
    put_request_header(&builder, JOIN_GROUP, 0);
    put_string(&builder, "group");
    put32(&builder, 30000);
    put_string(&builder, "member");
    put_string(&builder, "consumer");
    put32(&builder, 1);
    put_string(&builder, "range");
    put32_text(&builder, "bytes");
    struct kafka_cursor cursor = open_truncated(&builder, builder.size);
    assert_true(read_request(&cursor, &fields));
    assert_span(cursor.data, &fields.group_id, "group");
    assert_span(cursor.data, &fields.protocol_type, "consumer");
    /* The array lists the protocols that the member supports, not the one selected for the group. */
    assert_true(fields.protocol_name.is_null);
    assert_false(fields.has_error);
    close_cursor(&cursor);
}

static void test_join_group_response(void **state)
{
    struct builder builder = {.size = 0};
    struct kafka_key_fields fields;

    (void)state;
    put32(&builder, 7);
    put8(&builder, 0);
    put32(&builder, 0);
    put16(&builder, 27);
    put32(&builder, 5);
    put_compact(&builder, "consumer");
    put_compact(&builder, "sticky");
    put_compact(&builder, "leader");
    struct kafka_cursor cursor = open_truncated(&builder, builder.size);
    /* The message ends early, but the fields before that point are still found. */
    assert_true(read_response(&cursor, JOIN_GROUP, 7, &fields));
    assert_span(cursor.data, &fields.protocol_type, "consumer");
    assert_span(cursor.data, &fields.protocol_name, "sticky");
    assert_true(fields.group_id.is_null);
    assert_true(fields.has_error);
    assert_int_equal(fields.error, 27);
    close_cursor(&cursor);
}

static void test_null_and_truncated(void **state)
{
    struct builder builder = {.size = 0};
    struct kafka_key_fields fields;

    (void)state;
    put_request_header(&builder, SYNC_GROUP, 5);
    put8(&builder, 0);
    put_compact(&builder, "group");
    put32(&builder, 1);
    put_compact(&builder, "member");
    put_compact(&builder, NULL);
    put_compact(&builder, NULL);
    size_t before = builder.size;
    put_compact(&builder, "range");
    struct kafka_cursor cursor = open_truncated(&builder, before + 3);
    assert_true(read_request(&cursor, &fields));
    assert_span(cursor.data, &fields.group_id, "group");
    assert_true(fields.protocol_type.is_null);
    assert_true(fields.protocol_name.is_null);
    close_cursor(&cursor);
}

static void test_sasl(void **state)
{
    struct builder handshake = {.size = 0};
    struct builder authenticate = {.size = 0};
    struct builder response = {.size = 0};
    struct kafka_key_fields fields;

    (void)state;
    put_request_header(&handshake, SASL_HANDSHAKE, 1);
    put_string(&handshake, "PLAIN");
    struct kafka_cursor cursor = open_truncated(&handshake, handshake.size);
    assert_true(read_request(&cursor, &fields));
    assert_span(cursor.data, &fields.sasl_mechanism, "PLAIN");
    close_cursor(&cursor);

    put_request_header(&authenticate, SASL_AUTHENTICATE, 0);
    put32_text(&authenticate, "token");
    cursor = open_truncated(&authenticate, authenticate.size);
    assert_true(read_request(&cursor, &fields));
    assert_span(cursor.data, &fields.sasl_bytes, "token");
    close_cursor(&cursor);

    put32(&response, 7);
    put16(&response, 0);
    put_string(&response, NULL);
    put32(&response, 0);
    put64(&response, 3600000);
    cursor = open_truncated(&response, response.size);
    assert_true(read_response(&cursor, SASL_AUTHENTICATE, 1, &fields));
    assert_true(fields.has_error);
    assert_int_equal(fields.error, 0);
    close_cursor(&cursor);
}

/* A mechanism that the broker offers must not be reported as the one in use. */
static void test_offered_mechanisms(void **state)
{
    struct builder builder = {.size = 0};
    struct kafka_key_fields fields;

    (void)state;
    put32(&builder, 7);
    put16(&builder, 0);
    put32(&builder, 1);
    put_string(&builder, "PLAIN");
    struct kafka_cursor cursor = open_truncated(&builder, builder.size);
    assert_true(read_response(&cursor, SASL_HANDSHAKE, 1, &fields));
    assert_true(fields.sasl_mechanism.is_null);
    close_cursor(&cursor);
}

static void test_envelope(void **state)
{
    struct builder builder = {.size = 0};
    struct kafka_key_fields fields;

    (void)state;
    put_request_header(&builder, ENVELOPE, 0);
    put8(&builder, 0);
    put_compact(&builder, "a whole request");
    size_t end = builder.size;
    put_compact(&builder, "principal");
    /* The embedded request is reported even if truncated, because its start may be sufficient. */
    struct kafka_cursor cursor = open_truncated(&builder, end - 3);
    assert_true(read_request(&cursor, &fields));
    assert_int_equal(fields.envelope_request.length, 15);
    assert_int_equal(fields.envelope_request.offset, end - 15);
    close_cursor(&cursor);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_join_group),         cmocka_unit_test(test_join_group_response),
        cmocka_unit_test(test_null_and_truncated), cmocka_unit_test(test_sasl),
        cmocka_unit_test(test_offered_mechanisms), cmocka_unit_test(test_envelope),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
