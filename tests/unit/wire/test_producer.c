/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests producer sequence analysis: duplicates, gaps, epochs and wraparound. */
#include "builder.h"

#include "wire/record/producer.h"

struct fixture {
    struct kafka_producer producer;
    uint32_t frame;
};

static void reset_fixture(struct fixture *fixture)
{
    free(fixture->producer.cache);
    *fixture = (struct fixture){0};
}

/* Tracks a batch of `count` records in the next frame. */
static struct kafka_sequence_result add_batch(struct fixture *fixture, int16_t epoch, int32_t first, int32_t count)
{
    struct kafka_producer_batch batch = {first, (int32_t)(((uint32_t)first + (uint32_t)count - 1) & INT32_MAX),
                                         ++fixture->frame, 0, NULL};
    struct kafka_sequence_result report;
    uint32_t capacity = kafka_producer_needed_capacity(&fixture->producer);

    if (capacity > fixture->producer.cache_capacity) {
        fixture->producer.cache = realloc(fixture->producer.cache, capacity * sizeof batch);
        assert_non_null(fixture->producer.cache);
        fixture->producer.cache_capacity = capacity;
    }
    assert_true(fixture->producer.cache_capacity <= KAFKA_PRODUCER_MAX_CACHED);
    kafka_producer_add_batch(&fixture->producer, epoch, &batch, &report);
    return report;
}

static void test_in_order(void **state)
{
    struct fixture fixture = {0};

    (void)state;
    /* The capture may start at any sequence number. */
    assert_int_equal(add_batch(&fixture, 3, 50, 10).status, KAFKA_PRODUCER_IN_ORDER);
    assert_int_equal(add_batch(&fixture, 3, 60, 1).status, KAFKA_PRODUCER_IN_ORDER);
    assert_int_equal(add_batch(&fixture, 3, 61, 100).status, KAFKA_PRODUCER_IN_ORDER);
    reset_fixture(&fixture);
}

static void test_duplicate(void **state)
{
    struct fixture fixture = {0};

    (void)state;
    add_batch(&fixture, 0, 0, 5);
    add_batch(&fixture, 0, 5, 5);
    add_batch(&fixture, 0, 10, 5);
    struct kafka_sequence_result report = add_batch(&fixture, 0, 5, 5);
    assert_int_equal(report.status, KAFKA_PRODUCER_DUPLICATE);
    assert_int_equal(report.frame, 2);
    /* A second duplicate still refers to the original, and the expected sequence is unchanged. */
    report = add_batch(&fixture, 0, 5, 5);
    assert_int_equal(report.status, KAFKA_PRODUCER_DUPLICATE);
    assert_int_equal(report.frame, 2);
    assert_int_equal(add_batch(&fixture, 0, 15, 5).status, KAFKA_PRODUCER_IN_ORDER);
    reset_fixture(&fixture);
}

static void test_duplicate_history_limit(void **state)
{
    struct fixture fixture = {0};

    (void)state;
    for (int32_t i = 0; i < 2 * KAFKA_PRODUCER_MAX_CACHED; i++) {
        assert_int_equal(add_batch(&fixture, 0, i, 1).status, KAFKA_PRODUCER_IN_ORDER);
    }
    struct kafka_sequence_result report = add_batch(&fixture, 0, KAFKA_PRODUCER_MAX_CACHED, 1);
    assert_int_equal(report.status, KAFKA_PRODUCER_DUPLICATE);
    assert_int_equal(report.frame, KAFKA_PRODUCER_MAX_CACHED + 1);
    /* A duplicate of an evicted batch is reported as out of order. */
    assert_int_equal(add_batch(&fixture, 0, KAFKA_PRODUCER_MAX_CACHED - 1, 1).status, KAFKA_PRODUCER_OUT_OF_ORDER);
    reset_fixture(&fixture);
}

static void test_gap_and_out_of_order(void **state)
{
    struct fixture fixture = {0};

    (void)state;
    add_batch(&fixture, 0, 0, 5);
    struct kafka_sequence_result report = add_batch(&fixture, 0, 8, 5);
    assert_int_equal(report.status, KAFKA_PRODUCER_GAP);
    assert_int_equal(report.expected, 5);
    assert_int_equal(report.frame, 1);
    assert_int_equal(add_batch(&fixture, 0, 13, 1).status, KAFKA_PRODUCER_IN_ORDER);
    report = add_batch(&fixture, 0, 6, 2);
    assert_int_equal(report.status, KAFKA_PRODUCER_OUT_OF_ORDER);
    assert_int_equal(report.expected, 14);
    /* The original sequence may continue after an out-of-order batch. */
    assert_int_equal(add_batch(&fixture, 0, 14, 1).status, KAFKA_PRODUCER_IN_ORDER);
    /* The sequence may also continue from the out-of-order batch. */
    assert_int_equal(add_batch(&fixture, 0, 0, 2).status, KAFKA_PRODUCER_OUT_OF_ORDER);
    assert_int_equal(add_batch(&fixture, 0, 2, 2).status, KAFKA_PRODUCER_IN_ORDER);
    reset_fixture(&fixture);
}

static void test_overlap_is_not_duplicate(void **state)
{
    struct fixture fixture = {0};

    (void)state;
    add_batch(&fixture, 0, 0, 5);
    add_batch(&fixture, 0, 5, 5);
    assert_int_equal(add_batch(&fixture, 0, 5, 2).status, KAFKA_PRODUCER_OUT_OF_ORDER);
    reset_fixture(&fixture);
}

static void test_wraparound(void **state)
{
    struct fixture fixture = {0};

    (void)state;
    add_batch(&fixture, 0, INT32_MAX - 1, 2);
    assert_int_equal(add_batch(&fixture, 0, 0, 3).status, KAFKA_PRODUCER_WRAPPED);
    assert_int_equal(add_batch(&fixture, 0, 3, 3).status, KAFKA_PRODUCER_IN_ORDER);
    reset_fixture(&fixture);
    /* The sequence wraps inside a batch. */
    add_batch(&fixture, 0, INT32_MAX - 9, 5);
    assert_int_equal(add_batch(&fixture, 0, INT32_MAX - 4, 10).status, KAFKA_PRODUCER_WRAPPED);
    assert_int_equal(add_batch(&fixture, 0, 5, 1).status, KAFKA_PRODUCER_IN_ORDER);
    reset_fixture(&fixture);
    /* A gap spans the wraparound. */
    add_batch(&fixture, 0, INT32_MAX - 9, 5);
    assert_int_equal(add_batch(&fixture, 0, 7, 1).status, KAFKA_PRODUCER_GAP);
    assert_int_equal(add_batch(&fixture, 0, INT32_MAX - 2, 1).status, KAFKA_PRODUCER_OUT_OF_ORDER);
    reset_fixture(&fixture);
}

static void test_epochs(void **state)
{
    struct fixture fixture = {0};

    (void)state;
    add_batch(&fixture, 4, 0, 5);
    struct kafka_sequence_result report = add_batch(&fixture, 5, 0, 5);
    assert_int_equal(report.status, KAFKA_PRODUCER_NEW_EPOCH);
    assert_int_equal(report.last_epoch, 4);
    assert_int_equal(report.frame, 1);
    /* Each epoch has its own sequence numbers. */
    assert_int_equal(add_batch(&fixture, 5, 5, 5).status, KAFKA_PRODUCER_IN_ORDER);
    report = add_batch(&fixture, 4, 5, 5);
    assert_int_equal(report.status, KAFKA_PRODUCER_FENCED);
    assert_int_equal(report.last_epoch, 5);
    assert_int_equal(report.frame, 2);
    assert_int_equal(add_batch(&fixture, 5, 10, 5).status, KAFKA_PRODUCER_IN_ORDER);
    assert_int_equal(add_batch(&fixture, 9, 3, 5).status, KAFKA_PRODUCER_NEW_EPOCH_NOT_AT_ZERO);
    assert_int_equal(add_batch(&fixture, 9, 8, 5).status, KAFKA_PRODUCER_IN_ORDER);
    assert_int_equal(add_batch(&fixture, 9, 3, 5).status, KAFKA_PRODUCER_DUPLICATE);
    reset_fixture(&fixture);
}

static void test_zero_capacity(void **state)
{
    struct kafka_producer producer = {0};
    struct kafka_sequence_result report;

    (void)state;
    for (int32_t i = 0; i < 3; i++) {
        struct kafka_producer_batch batch = {i, i, (uint32_t)i + 1, 0, NULL};
        kafka_producer_add_batch(&producer, 0, &batch, &report);
        assert_int_equal(report.status, KAFKA_PRODUCER_IN_ORDER);
    }
    struct kafka_producer_batch duplicate = {1, 1, 4, 0, NULL};
    kafka_producer_add_batch(&producer, 0, &duplicate, &report);
    assert_int_equal(report.status, KAFKA_PRODUCER_OUT_OF_ORDER);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_in_order),
        cmocka_unit_test(test_duplicate),
        cmocka_unit_test(test_duplicate_history_limit),
        cmocka_unit_test(test_gap_and_out_of_order),
        cmocka_unit_test(test_overlap_is_not_duplicate),
        cmocka_unit_test(test_wraparound),
        cmocka_unit_test(test_epochs),
        cmocka_unit_test(test_zero_capacity),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
