/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Thresholds of the request detectors. Those that need TCP or message bodies are in tests/analyzer/findings/. */
#include "analyzer/fixture.h"

static void fail_produce(struct rig *rig, int16_t code, int64_t time_ms)
{
    const struct kafka_decoded *message = rig_message(rig, KAFKA_API_PRODUCE, false, time_ms);
    const struct kafka_response_error error = {.code = code, .ref = {make_topic_ref("orders"), 2}};

    rig->detector->on_error(rig->state, message, &error);
}

static void test_transactional_errors_must_last(void **state)
{
    struct rig rig = make_rig(*state, &kafka_not_enough_replicas_detector);

    rig.sender->transactional_id = "tx";
    fail_produce(&rig, 19, 0);
    fail_produce(&rig, 19, 4999);
    rig_expect(&rig, 0);
    fail_produce(&rig, 19, 5000);
    rig_expect(&rig, 1);
}

static void test_a_pause_resets_only_an_unreported_series(void **state)
{
    struct rig rig = make_rig(*state, &kafka_persistent_error_detector);

    fail_produce(&rig, 56, 0);
    fail_produce(&rig, 56, 60001);
    fail_produce(&rig, 56, 70000);
    assert_int_equal(rig_expect(&rig, 1)->severity, KAFKA_FINDING_WARNING);
    fail_produce(&rig, 56, 70001);
    fail_produce(&rig, 56, 900000);
    assert_int_equal(rig_expect(&rig, 1)->count, 4);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        CAPTURE_TEST(test_transactional_errors_must_last),
        CAPTURE_TEST(test_a_pause_resets_only_an_unreported_series),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
