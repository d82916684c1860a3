/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "history/records/offset_set.h"

#define SIZE 200

/* Compares random additions and truncations with an array of flags. */
static void test_against_model(void **state G_GNUC_UNUSED)
{
    GRand *random = g_rand_new_with_seed(1);
    struct kafka_offset_set set = {0};
    int present[SIZE] = {0};

    for (int step = 0; step < 5000; step++) {
        int first = g_rand_int_range(random, 0, SIZE - 10);
        int last = step % 20 == 0 ? SIZE - 1 : first + g_rand_int_range(random, 0, 10);
        int expected = 0;
        for (int i = first; i <= last; i++) {
            expected += present[i];
            present[i] = step % 20 != 0;
        }
        if (step % 20 == 0) {
            kafka_offset_set_truncate(&set, first);
        } else {
            assert_int_equal(kafka_offset_set_add(&set, first, last, 1), expected);
        }
    }
    kafka_offset_set_clear(&set);
    g_rand_free(random);
}

static void test_new_epoch_replaces_the_tail(void **state G_GNUC_UNUSED)
{
    struct kafka_offset_set set = {0};
    struct kafka_offset_set other = {0};

    assert_int_equal(kafka_offset_set_add(&set, 0, 9, 4), 0);
    assert_int_equal(kafka_offset_set_add(&set, 5, 7, 5), 0);
    assert_int_equal(kafka_offset_set_add(&other, 3, 4, 4), 0);
    assert_int_equal(kafka_offset_set_add(&other, 7, 9, 5), 0);
    assert_int_equal(kafka_offset_set_merge(&set, &other), 3);
    assert_int_equal(kafka_offset_set_add(&set, -1, 3, 5), -1);
    kafka_offset_set_clear(&set);
    kafka_offset_set_clear(&other);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_against_model),
                                       cmocka_unit_test(test_new_epoch_replaces_the_tail)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
