/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests that TCP reassembly delivers each complete message once, in linear time and bounded memory. */
#include "fixture.h"

#include "../../fuzz/stream_model.h"

static void add(struct model *model, uint32_t index, uint32_t segment_size)
{
    model_add(model, index * segment_size, segment_size, segment_size);
}

static void test_random_order_with_overlaps(void **state)
{
    enum { SEGMENTS = 200, SIZE = 30 };
    GRand *generator = g_rand_new_with_seed(1);

    (void)state;
    for (uint32_t message_size = 1; message_size < 400; message_size += 3) {
        struct model model = model_new(message_size, SIZE_MAX);
        uint32_t order[SEGMENTS] = {0};
        for (int32_t i = 0; i < SEGMENTS; i++) {
            int32_t other = g_rand_int_range(generator, 0, i + 1);
            order[i] = order[other];
            order[other] = (uint32_t)i;
        }
        for (size_t i = 0; i < SEGMENTS; i++) {
            uint32_t overlap = order[i] > 1 ? g_rand_int(generator) % (2 * SIZE) : 0;
            model_add(&model, order[i] * SIZE - overlap, SIZE + overlap, SIZE + overlap);
        }
        assert_int_equal(g_hash_table_size(model.decoded), SEGMENTS * SIZE / message_size);
        model_free(&model);
    }
    g_rand_free(generator);
}

static void test_decoded_messages_are_freed(void **state)
{
    struct model model = model_new(1000, SIZE_MAX);

    (void)state;
    for (uint32_t i = 0; i < 100; i++) {
        add(&model, i ^ 1, 100);
    }
    assert_int_equal(g_hash_table_size(model.decoded), 10);
    assert_int_equal(kafka_stream_pool_size(model.pool), 0);
    model_free(&model);
}

static void test_a_drop_keeps_little_memory(void **state)
{
    struct model model = model_new(1000, SIZE_MAX);

    (void)state;
    model.is_acknowledged = true;
    add(&model, 0, 1000);
    for (uint32_t i = 2; i < 100; i++) {
        add(&model, i, 1000);
    }
    assert_true(kafka_stream_pool_size(model.pool) < 2000);
    model_free(&model);
}

static void test_reverse_order_is_linear(void **state)
{
    enum { SEGMENTS = 20000, SIZE = 100, TOTAL = SEGMENTS * SIZE };
    static const uint32_t message_sizes[] = {40, SIZE, 250, TOTAL};

    (void)state;
    for (size_t i = 0; i < G_N_ELEMENTS(message_sizes); i++) {
        struct model model = model_new(message_sizes[i], SIZE_MAX);
        add(&model, 0, SIZE);
        for (uint32_t index = SEGMENTS - 1; index > 0; index--) {
            add(&model, index, SIZE);
        }
        assert_int_equal(g_hash_table_size(model.decoded), TOTAL / message_sizes[i]);
        assert_true(model.work < UINT64_C(5) * TOTAL);
        model_free(&model);
    }
}

static void test_pool_discards_the_oldest_bytes(void **state)
{
    struct model model = model_new(3000, 3000);
    struct kafka_stream *idle = model.stream;

    (void)state;
    add(&model, 0, 2000);
    model.stream = kafka_stream_new(model.pool);
    add(&model, 0, 1500);
    add(&model, 1, 1500);
    assert_int_equal(g_hash_table_size(model.decoded), 1);
    assert_true(model_has_discarded(idle, 0, 3000));
    assert_false(model_has_discarded(model.stream, 0, 3000));
    model_free(&model);
}

static void test_bytes_after_a_gap_are_limited(void **state)
{
    struct model model = model_new(UINT32_MAX, SIZE_MAX);

    (void)state;
    for (uint32_t i = 1; i < 1200; i++) {
        add(&model, i, 60000);
    }
    assert_true(kafka_stream_pool_size(model.pool) <= KAFKA_STREAM_WINDOW + 120000);
    assert_true(model_has_discarded(model.stream, 60000, 60000));
    model_free(&model);
}

static void test_first_of_too_many_gaps_is_given_up(void **state)
{
    const uint32_t count = 2 * (KAFKA_STREAM_MAX_GAPS + 1) + 1;
    struct model model = model_new(10, SIZE_MAX);

    (void)state;
    for (uint32_t i = 0; i < count; i += 2) {
        assert_false(model_has_discarded(model.stream, 0, count * 10));
        add(&model, i, 10);
    }
    for (uint32_t i = 0; i < count; i++) {
        add(&model, i, 10);
    }
    assert_int_equal(g_hash_table_size(model.decoded), count - 1);
    assert_true(model_has_discarded(model.stream, 10, 10));
    assert_false(model_has_discarded(model.stream, 20, count * 10));
    model_free(&model);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_random_order_with_overlaps),         cmocka_unit_test(test_decoded_messages_are_freed),
        cmocka_unit_test(test_a_drop_keeps_little_memory),         cmocka_unit_test(test_reverse_order_is_linear),
        cmocka_unit_test(test_pool_discards_the_oldest_bytes),     cmocka_unit_test(test_bytes_after_a_gap_are_limited),
        cmocka_unit_test(test_first_of_too_many_gaps_is_given_up),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
