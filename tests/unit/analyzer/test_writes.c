/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The detectors that are driven by acknowledged writes. */
#include "analyzer/fixture.h"

static void acknowledge(struct rig *rig, int64_t first, int64_t end, uint32_t crc)
{
    rig_publish(rig, KAFKA_API_PRODUCE, 0,
                (struct kafka_event){KAFKA_EVENT_WRITE_ACKNOWLEDGED, .write = {first, end, crc, false, -1}});
}

static void test_offsets_that_another_leader_assigns_again_are_lost(void **state)
{
    struct rig rig = make_rig(*state, &kafka_lost_writes_detector);

    acknowledge(&rig, 10, 12, 1);
    acknowledge(&rig, 12, 15, 2);
    rig_connect(&rig, 9093);
    acknowledge(&rig, 12, 13, 3);
    const struct kafka_finding *finding = rig_expect(&rig, 1);
    assert_string_equal(finding->topic, "orders");
    assert_int_equal(finding->offset, 12);
    assert_int_equal(finding->count, 3);
    assert_true(g_str_has_prefix(finding->title, "3 acknowledged records"));
}

static void test_a_proxy_or_a_recreated_topic_loses_nothing(void **state)
{
    struct rig rig = make_rig(*state, &kafka_lost_writes_detector);

    acknowledge(&rig, 10, 15, 1);
    rig_connect(&rig, 9093);
    acknowledge(&rig, 10, 15, 1);
    rig_connect(&rig, 9094);
    acknowledge(&rig, 0, 12, 2);
    acknowledge(&rig, 3, 4, 3);
    rig_expect(&rig, 0);
}

static void test_a_name_may_be_learned_after_the_loss(void **state)
{
    struct rig rig = make_rig(*state, &kafka_lost_writes_detector);

    acknowledge(&rig, 10, 15, 1);
    rig_connect(&rig, 9093);
    rig.partition = rig_partition_by_id(&rig, 1);
    acknowledge(&rig, 12, 13, 2);
    rig_learn_name(&rig, rig.partition);
    assert_int_equal(rig_expect(&rig, 1)->count, 3);
}

/* The name stands for the ID that it had at the time of each write, although both are processed later. */
static void test_a_name_may_get_a_new_id(void **state)
{
    struct rig rig = make_rig(*state, &kafka_lost_writes_detector);

    rig_learn_name(&rig, rig_partition_by_id(&rig, 1));
    acknowledge(&rig, 10, 15, 1);
    rig_learn_name(&rig, rig_partition_by_id(&rig, 2));
    rig_connect(&rig, 9093);
    acknowledge(&rig, 12, 13, 2);
    rig_expect(&rig, 0);
}

static void store_ack(const struct rig *rig, int64_t offset)
{
    struct builder body = {0};

    put32(&body, 1); /* topics */
    put_string(&body, "orders");
    put32(&body, 1); /* partitions */
    put32(&body, 0); /* index */
    put16(&body, 0); /* error */
    put64(&body, offset);
    rig->exchange->acks = kafka_acks_store(make_message(rig->history, &body, KAFKA_API_PRODUCE, false, 0, 0));
}

/* Sends the same record in a new request, and acknowledges it unless `offset` is negative. */
static void send_record(struct rig *rig, int64_t time_ms, int64_t offset)
{
    const struct kafka_decoded *request = rig_message(rig, KAFKA_API_PRODUCE, true, time_ms);
    const struct kafka_record_set set = {.origin = KAFKA_SET_PRODUCE, .partition = rig->partition};
    const struct kafka_data_record record = {.data = (const uint8_t *)"text", .v2 = &(struct kafka_record){.end = 4}};

    rig->exchange->expects_response = true;
    rig->detector->on_record(rig->state, request, &(struct kafka_entries){.set = &set}, &record);
    if (offset >= 0) {
        store_ack(rig, offset);
        acknowledge(rig, offset, offset + 1, 0);
    }
}

static void test_a_gap_in_the_offsets_shows_a_duplicate(void **state)
{
    for (int gap = 0; gap < 2; gap++) {
        struct rig rig = make_rig(*state, &kafka_retry_duplicates_detector);
        acknowledge(&rig, 5, 10, 0);
        send_record(&rig, 0, -1);
        rig_connect(&rig, 9092);
        send_record(&rig, 500, 10 + gap);
        rig_expect(&rig, (unsigned)gap);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        CAPTURE_TEST(test_offsets_that_another_leader_assigns_again_are_lost),
        CAPTURE_TEST(test_a_proxy_or_a_recreated_topic_loses_nothing),
        CAPTURE_TEST(test_a_name_may_be_learned_after_the_loss),
        CAPTURE_TEST(test_a_name_may_get_a_new_id),
        CAPTURE_TEST(test_a_gap_in_the_offsets_shows_a_duplicate),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
