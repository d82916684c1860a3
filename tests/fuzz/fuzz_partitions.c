/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Fuzzes kafka_walk_partitions() on requests and responses. See fuzz_body.c for the input format. */
#include "fuzz.h"
#include "wire/header.h"
#include "wire/partitions.h"
#include "wire/topic_names.h"

struct counter {
    const struct kafka_cursor *frame;
    size_t leaves;
};

static void on_partition_leaf(void *context, const struct kafka_partition_ref *partition_ref,
                              const struct kafka_leaf *leaf)
{
    struct counter *counter = context;
    const struct kafka_cursor *frame = counter->frame;

    counter->leaves++;
    REQUIRE(leaf->field->type == KAFKA_TYPE_RECORDS || leaf->value.offset + leaf->value.length <= frame->captured);
    if (partition_ref->topic.bytes == NULL) {
        REQUIRE(partition_ref->topic.length == 0);
        return;
    }
    REQUIRE(partition_ref->topic.bytes >= frame->data);
    struct kafka_span topic = {(size_t)(partition_ref->topic.bytes - frame->data), partition_ref->topic.length, false};
    touch_span(frame->data, &topic, frame->captured);
    REQUIRE(topic.length > 0 && (!partition_ref->topic.is_id || topic.length == KAFKA_UUID_SIZE));
    REQUIRE(leaf->field->meaning != KAFKA_MEANING_PARTITION || partition_ref->partition == (int32_t)leaf->integer);
}

static void on_leaf(void *context, const struct kafka_leaf *leaf)
{
    struct counter *counter = context;

    if (leaf->field->type == KAFKA_TYPE_RECORDS ||
        leaf->value.offset + leaf->value.length <= counter->frame->captured) {
        counter->leaves++;
    }
}

/* kafka_walk_partitions() must report the same number of leaves and return the same result as kafka_walk(). */
static void check_partitions(const struct kafka_cursor *frame, const struct kafka_body *body)
{
    struct counter actual = {.frame = frame};
    struct counter expected = {.frame = frame};
    struct kafka_visitor visitor = kafka_noop_visitor;
    struct kafka_cursor cursor = body->cursor;

    visitor.leaf = on_leaf;
    enum kafka_walk_result result = kafka_walk_partitions(body, on_partition_leaf, &actual);
    REQUIRE(kafka_walk(&cursor, body->message, body->version, &visitor, &expected) == result);
    REQUIRE(actual.leaves == expected.leaves);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct kafka_cursor frame;
    struct kafka_body body;

    if (size < 3 || !open_input(data + 3, size - 3, &frame)) {
        return 0;
    }
    if (kafka_find_request_body(&frame, &body)) {
        check_partitions(&frame, &body);
    }
    const struct kafka_api *api = kafka_api_find((int16_t)kafka_load16(data));
    if (api != NULL && kafka_find_response_body(&frame, api, (int8_t)data[2], &body)) {
        check_partitions(&frame, &body);
    }
    return 0;
}
