/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The thresholds of lag-growing. */
#include "builder.h"

#include "analyzer/findings/consumers/trend.h"

/* The lag grows by `rate` per second and falls to zero every `period` seconds. */
static bool rises(int64_t seconds, int64_t rate, int64_t period, int64_t throughput)
{
    struct kafka_trend trend = {0};

    for (int64_t i = 0; i <= seconds; i++) {
        kafka_trend_add(&trend, &(struct kafka_lag_sample){{1, {i, 0}}, i % period * rate, i * throughput, 0});
    }
    return kafka_trend_find_rise(&trend) != NULL;
}

static void test_thresholds(void **state)
{
    (void)state;
    assert_true(rises(15, 7, 9999, 10));
    assert_true(rises(3600, 7, 9999, 10));
    assert_false(rises(14, 100, 9999, 10));
    assert_false(rises(15, 6, 9999, 10));
    assert_false(rises(15, 7, 9999, 1000));
    assert_false(rises(59, 100, 10, 10));
    assert_false(rises(31, 100, 30, 10));
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_thresholds)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
