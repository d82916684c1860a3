/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "findings/fixture.h"

static void expect_next(void *state, const void *input)
{
    int *processed = state;

    assert_int_equal(*(const int *)input, *processed);
    (*processed)++;
}

static void test_inputs_are_delayed_in_order(void **state)
{
    const int totals[] = {3, 2 * KAFKA_BACKLOG_SIZE + 10, 2 * KAFKA_BACKLOG_SIZE + 15};
    int processed = 0;
    int added = 0;
    struct kafka_backlog *backlog = kafka_backlog_new(*state, sizeof added, expect_next, &processed);

    for (size_t i = 0; i < G_N_ELEMENTS(totals); i++) {
        int flushed = added;
        for (; added < totals[i]; added++) {
            kafka_backlog_add(backlog, &added);
        }
        assert_int_equal(processed, MAX(flushed, added - KAFKA_BACKLOG_SIZE));
        kafka_backlog_flush(backlog);
        assert_int_equal(processed, added);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {CAPTURE_TEST(test_inputs_are_delayed_in_order)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
