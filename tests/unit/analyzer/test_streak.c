/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The thresholds of a run of wasteful requests. */
#include "history/fixture.h"

#include "analyzer/findings/waste/streak.h"

/* Returns the length of the run among evenly spaced requests, of which every `period`th is not wasteful. */
static int64_t run_length(int requests, int interval_ms, int period)
{
    const struct kafka_streak_rule rule = {.rate = 10, .requests = 100, .seconds = 2};
    struct kafka_streak streak = {0};

    for (int i = 1; i <= requests; i++) {
        const struct kafka_frame_time at = {(uint32_t)i, {i * interval_ms / 1000, i * interval_ms % 1000 * 1000000}};
        kafka_streak_add(&streak, &rule, &at, i % period != 0);
    }
    return kafka_streak_longest(&streak, &rule).requests;
}

static void test_thresholds(void **state G_GNUC_UNUSED)
{
    assert_int_equal(run_length(100, 100, 4), 100);
    assert_int_equal(run_length(99, 100, 4), 0);
    assert_int_equal(run_length(100, 110, 4), 0);
    assert_int_equal(run_length(100, 20, 4), 0);
    assert_int_equal(run_length(100, 100, 2), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_thresholds)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
