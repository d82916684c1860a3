/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "analyzer/fixture.h"

struct input {
    struct kafka_occurrence occurrence;
    int number;
};

static void expect_next(void *state, const void *input)
{
    int *processed = state;

    assert_int_equal(((const struct input *)input)->number, *processed);
    (*processed)++;
}

static void test_inputs_are_delayed_in_order(void **state)
{
    const int totals[] = {3, 2 * KAFKA_BACKLOG_SIZE + 10, 2 * KAFKA_BACKLOG_SIZE + 15};
    int processed = 0;
    int added = 0;
    struct kafka_history *history = kafka_history_new(*state);
    struct kafka_backlog *backlog = kafka_backlog_new(history, sizeof(struct input), expect_next, &processed);

    for (size_t i = 0; i < G_N_ELEMENTS(totals); i++) {
        int flushed = added;
        for (; added < totals[i]; added++) {
            kafka_backlog_add(backlog, &(struct input){.number = added});
        }
        assert_int_equal(processed, MAX(flushed, added - KAFKA_BACKLOG_SIZE));
        kafka_backlogs_flush(history, false);
        assert_int_equal(processed, added);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {CAPTURE_TEST(test_inputs_are_delayed_in_order)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
