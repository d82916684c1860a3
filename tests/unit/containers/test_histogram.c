/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "containers/histogram.h"

#include <stdlib.h>

#define COUNT 1001

static int compare(const void *one, const void *other)
{
    int64_t a = *(const int64_t *)one;
    int64_t b = *(const int64_t *)other;

    return (a > b) - (a < b);
}

/* Compares the merged halves of random values of any magnitude and sign with the sorted values. */
static void test_against_sorting(void **state G_GNUC_UNUSED)
{
    wmem_allocator_t *scope = wmem_allocator_new(WMEM_ALLOCATOR_SIMPLE);
    GRand *random = g_rand_new_with_seed(1);

    for (int round = 0; round < 200; round++) {
        struct kafka_histogram halves[2] = {0};
        int64_t values[COUNT];
        int bits = g_rand_int_range(random, 1, 31);
        for (int i = 0; i < COUNT; i++) {
            values[i] = (int64_t)g_rand_int_range(random, -(1 << bits) / 4, 1 << bits) * (round % 2 ? 1000003 : -1);
            kafka_histogram_add(&halves[i % 2], scope, values[i], 1);
        }
        kafka_histogram_merge(&halves[0], scope, &halves[1]);
        qsort(values, COUNT, sizeof *values, compare);
        assert_int_equal(halves[0].count, COUNT);
        assert_int_equal(halves[0].minimum, values[0]);
        assert_int_equal(halves[0].maximum, values[COUNT - 1]);
        assert_true(ABS(kafka_histogram_median(&halves[0]) - values[COUNT / 2]) <= ABS(values[COUNT / 2]) / 50);
    }
    g_rand_free(random);
    wmem_destroy_allocator(scope);
}

static void test_weights_and_extremes(void **state G_GNUC_UNUSED)
{
    wmem_allocator_t *scope = wmem_allocator_new(WMEM_ALLOCATOR_SIMPLE);
    struct kafka_histogram histogram = {0};

    kafka_histogram_add(&histogram, scope, 5, 0);
    assert_int_equal(histogram.count, 0);
    kafka_histogram_add(&histogram, scope, 123456, 1);
    assert_int_equal(kafka_histogram_median(&histogram), 123456);
    kafka_histogram_add(&histogram, scope, INT64_MIN, 1);
    kafka_histogram_add(&histogram, scope, INT64_MAX, 1);
    kafka_histogram_add(&histogram, scope, 7, 2);
    assert_int_equal(kafka_histogram_median(&histogram), 7);
    wmem_destroy_allocator(scope);
}

static void test_size_is_bounded(void **state G_GNUC_UNUSED)
{
    wmem_allocator_t *scope = wmem_allocator_new(WMEM_ALLOCATOR_SIMPLE);
    struct kafka_histogram histogram = {0};

    for (int64_t value = 0; value < 1 << 20; value++) {
        kafka_histogram_add(&histogram, scope, value, 1);
    }
    assert_int_equal(histogram.bucket_count, 64 + 14 * 32);
    wmem_destroy_allocator(scope);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_against_sorting),
        cmocka_unit_test(test_weights_and_extremes),
        cmocka_unit_test(test_size_is_bounded),
    };

    wmem_init();
    return cmocka_run_group_tests(tests, NULL, NULL);
}
