/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests sequence tracking per producer and partition. See tests/unit/wire/test_producer.c for the sequence rules. */
#include "fixture.h"

#include "containers/list.h"
#include "history/produce/producers.h"

struct fixture {
    struct kafka_history *history;
    wmem_array_t *anomalies;
    uint32_t frame;
};

static struct fixture make_fixture(wmem_allocator_t *scope)
{
    return (struct fixture){.history = kafka_history_new(scope)};
}

/* Tracks a single-record batch in the next frame, using the frame number as its offset in the message. */
static void add_batch(struct fixture *fixture, int64_t producer_id, const char *topic, int32_t partition,
                      int32_t sequence)
{

    struct kafka_batch batch = {.producer_id = producer_id, .base_sequence = sequence, .record_count = 1};

    fixture->frame++;
    struct kafka_exchange exchange = {.request_frame = fixture->frame};
    struct kafka_connection connection = {.last_request = &exchange};
    const struct kafka_decoded request = {
        .history = fixture->history, .connection = &connection, .exchange = &exchange};

    batch.offset = fixture->frame;
    kafka_producers_track_batch(&request, make_partition(fixture->history, topic, partition), &batch,
                                &fixture->anomalies);
}

static void test_partitions_are_independent(void **state)
{
    struct fixture fixture = make_fixture(*state);

    add_batch(&fixture, 1, "orders", 0, 0);
    add_batch(&fixture, 1, "orders", 1, 5);
    add_batch(&fixture, 1, "payments", 0, 9);
    add_batch(&fixture, 2, "orders", 0, 7);
    add_batch(&fixture, 1, "orders", 0, 1);
    add_batch(&fixture, 1, "orders", 1, 6);
    add_batch(&fixture, 1, "payments", 0, 10);
    add_batch(&fixture, 2, "orders", 0, 8);
    assert_null(fixture.anomalies);
}

static void test_anomaly_lookup_by_offset(void **state)
{
    struct fixture fixture = make_fixture(*state);

    add_batch(&fixture, 1, "orders", 0, 0);
    add_batch(&fixture, 1, "orders", 0, 1);
    add_batch(&fixture, 1, "orders", 0, 0);
    add_batch(&fixture, 1, "orders", 0, 2);
    add_batch(&fixture, 1, "orders", 0, 9);
    assert_int_equal(kafka_list_count(fixture.anomalies), 2);
    assert_null(kafka_list_find(fixture.anomalies, 4, sizeof(struct kafka_batch_anomaly)));
    const struct kafka_batch_anomaly *duplicate = kafka_list_find(fixture.anomalies, 3, sizeof *duplicate);
    assert_int_equal(duplicate->report.status, KAFKA_PRODUCER_DUPLICATE);
    assert_int_equal(duplicate->report.frame, 1);
    const struct kafka_batch_anomaly *gap = kafka_list_find(fixture.anomalies, 5, sizeof *gap);
    assert_int_equal(gap->report.status, KAFKA_PRODUCER_GAP);
    assert_int_equal(gap->report.expected, 3);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        CAPTURE_TEST(test_partitions_are_independent),
        CAPTURE_TEST(test_anomaly_lookup_by_offset),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
