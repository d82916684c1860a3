/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests locating message bodies and fields, attributing fields to a topic partition, and session epochs. */
#include "builder.h"

#include <stdio.h>

#include "wire/partitions.h"
#include "wire/session.h"

#define PRODUCE      0
#define FETCH        1
#define API_VERSIONS 18

/* Appends a Fetch v7 request that fetches partitions a-3, a-4 and b-5 and forgets c-6. */
static void put_fetch(struct builder *builder)
{
    static const char names[] = "ab";

    put16(builder, FETCH);
    put16(builder, 7);
    put32(builder, 99);
    put16(builder, 2);
    put_bytes(builder, "id", 2);
    put32(builder, -1);
    put32(builder, 500);
    put32(builder, 1);
    put32(builder, 1000);
    put8(builder, 0);
    put32(builder, 77);
    put32(builder, 2);
    put32(builder, 2);
    for (int topic = 0; topic < 2; topic++) {
        put16(builder, 1);
        put_bytes(builder, names + topic, 1);
        put32(builder, 2 - topic);
        for (int partition = 0; partition < 2 - topic; partition++) {
            put32(builder, 3 + 2 * topic + partition);
            put64(builder, 1000 + partition);
            put64(builder, -1);
            put32(builder, 1 << 20);
        }
    }
    put32(builder, 1);
    put16(builder, 1);
    put_bytes(builder, "c", 1);
    put32(builder, 1);
    put32(builder, 6);
}

struct collector {
    char text[100];
};

static void on_leaf(void *context, const struct kafka_partition_ref *partition_ref, const struct kafka_leaf *leaf)
{
    struct collector *collector = context;

    if (leaf->field->path == KAFKA_PATH_FetchRequest_Topics_Partitions_FetchOffset ||
        leaf->field->path == KAFKA_PATH_FetchRequest_ForgottenTopicsData_Partitions) {
        size_t used = strlen(collector->text);
        assert_int_equal(partition_ref->topic.length, 1);
        assert_false(partition_ref->topic.is_id);
        (void)snprintf(collector->text + used, sizeof collector->text - used, "%c%d:%d ", partition_ref->topic.bytes[0],
                       partition_ref->partition, (int)leaf->integer);
    }
}

static void test_walk_partitions(void **state)
{
    static struct builder builder;
    const struct kafka_message *fetch = kafka_apis[FETCH].request;
    struct collector collector = {0};
    struct kafka_body body;

    (void)state;
    put_fetch(&builder);
    struct kafka_cursor frame = {builder.data, 0, builder.size, builder.size};
    assert_true(kafka_find_request_body(&frame, &body));
    assert_ptr_equal(body.message, fetch);
    assert_int_equal(body.version, 7);
    assert_int_equal(body.cursor.offset, 12);
    assert_int_equal(kafka_walk_partitions(&body, on_leaf, &collector), KAFKA_WALK_COMPLETE);
    assert_string_equal(collector.text, "a3:1000 a4:1001 b5:1000 c6:6 ");
}

static void test_zero_id_next_to_name(void **state)
{
    uint8_t data[1 + 2 * 16] = {'a'};
    const struct kafka_leaf name = {.value = {.offset = 0, .length = 1}};
    const struct kafka_leaf id = {.offset = 1, .value = {.offset = 1, .length = 16}};
    const struct kafka_leaf next_id = {.offset = 17, .value = {.offset = 17, .length = 16}};
    struct kafka_topic_ref topic = {0};

    (void)state;
    kafka_partition_ref_set_topic(&topic, data, &name, false);
    kafka_partition_ref_set_topic(&topic, data, &id, true);
    assert_false(topic.is_id);
    assert_ptr_equal(topic.bytes, data);

    /* A zero ID elsewhere belongs to another topic. */
    kafka_partition_ref_set_topic(&topic, data, &next_id, true);
    assert_true(topic.is_id);

    /* A nonzero ID replaces the name. */
    data[16] = 7;
    kafka_partition_ref_set_topic(&topic, data, &name, false);
    kafka_partition_ref_set_topic(&topic, data, &id, true);
    assert_true(topic.is_id);
}

static void test_truncated_request(void **state)
{
    static struct builder builder;
    struct kafka_body body;

    (void)state;
    put_fetch(&builder);
    for (size_t captured = 0; captured < builder.size; captured++) {
        struct kafka_cursor frame = {builder.data, 0, builder.size, captured};
        struct collector collector = {0};
        assert_int_equal(kafka_find_request_body(&frame, &body), captured >= 12);
        if (captured >= 12) {
            assert_int_equal(kafka_walk_partitions(&body, on_leaf, &collector), KAFKA_WALK_TRUNCATED);
        }
        frame = (struct kafka_cursor){builder.data, 0, captured, captured};
        assert_int_equal(kafka_find_request_body(&frame, &body), captured >= 12);
        if (captured >= 12) {
            assert_int_equal(kafka_walk_partitions(&body, on_leaf, &collector), KAFKA_WALK_MALFORMED);
        }
    }
}

static void test_unknown_api_or_version(void **state)
{
    static struct builder builder;
    struct kafka_body body;

    (void)state;
    put_fetch(&builder);
    struct kafka_cursor frame = {builder.data, 0, builder.size, builder.size};
    assert_true(kafka_find_request_body(&frame, &body));
    builder.data[3] = 99;
    assert_false(kafka_find_request_body(&frame, &body));
    builder.data[3] = 7;
    builder.data[0] = 99;
    assert_false(kafka_find_request_body(&frame, &body));
}

static void test_response_bodies(void **state)
{
    static const uint8_t plain[] = {0, 0, 0, 1, 0, 0, 0, 0, 0, 0};
    static const uint8_t tagged[] = {0, 0, 0, 1, 1, 5, 2, 8, 9, 0};
    struct kafka_cursor frame = {plain, 0, sizeof plain, sizeof plain};
    struct kafka_body body;

    (void)state;
    assert_true(kafka_find_response_body(&frame, &kafka_apis[FETCH], 11, &body));
    assert_int_equal(body.cursor.offset, 4);
    assert_true(kafka_find_response_body(&frame, &kafka_apis[FETCH], 12, &body));
    assert_int_equal(body.cursor.offset, 5);
    assert_true(kafka_find_response_body(&frame, &kafka_apis[API_VERSIONS], 3, &body));
    assert_int_equal(body.cursor.offset, 4);
    assert_false(kafka_find_response_body(&frame, &kafka_apis[FETCH], 999, &body));
    frame.data = tagged;
    assert_true(kafka_find_response_body(&frame, &kafka_apis[FETCH], 12, &body));
    assert_int_equal(body.cursor.offset, 9);
    for (size_t limit = 0; limit < 9; limit++) {
        frame.limit = frame.captured = limit;
        assert_false(kafka_find_response_body(&frame, &kafka_apis[FETCH], 12, &body));
    }
}

static void test_session_epochs(void **state)
{
    (void)state;
    assert_false(kafka_session_is_incremental(KAFKA_SESSION_EPOCH_INITIAL));
    assert_false(kafka_session_is_incremental(KAFKA_SESSION_EPOCH_FINAL));
    assert_true(kafka_session_is_incremental(1));
    assert_int_equal(kafka_session_next_epoch(0), 1);
    assert_int_equal(kafka_session_next_epoch(41), 42);
    assert_int_equal(kafka_session_next_epoch(INT32_MAX), 1);
    assert_true(kafka_session_is_lost(70));
    assert_true(kafka_session_is_lost(123));
    assert_false(kafka_session_is_lost(0));
    assert_false(kafka_session_is_lost(72));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_walk_partitions),        cmocka_unit_test(test_truncated_request),
        cmocka_unit_test(test_unknown_api_or_version), cmocka_unit_test(test_response_bodies),
        cmocka_unit_test(test_session_epochs),         cmocka_unit_test(test_zero_id_next_to_name),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
