/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Thresholds of the cluster detectors. Those that need TCP or message bodies are in tests/report/findings/. */
#include "findings/fixture.h"

static void fail_produce(struct rig *rig, int16_t code, int64_t time_ms)
{
    const struct kafka_decoded *message = rig_message(rig, KAFKA_API_PRODUCE, false, time_ms);
    const struct kafka_response_error error = {.code = code, .ref = {make_topic_ref("orders"), 2}};

    rig->detector->on_error(rig->state, message, &error);
}

static void wait_for_follower(struct rig *rig, enum kafka_cause_kind kind, int64_t ms)
{
    const struct kafka_decoded *message = rig_message(rig, KAFKA_API_PRODUCE, false, 0);
    const struct kafka_times times = {.waiting = ms * KAFKA_MILLISECOND, .replication = {kind, 1, 0}};

    rig->exchange->awaits_followers = true;
    rig->exchange->times = wmem_memdup(rig->history->scope, &times, sizeof times);
    rig->detector->on_message(rig->state, message);
}

static void test_transactional_errors_must_last(void **state)
{
    struct rig rig = make_rig(*state, &kafka_not_enough_replicas_detector);

    rig.sender->transactional_id = "tx";
    fail_produce(&rig, 19, 0);
    fail_produce(&rig, 19, 4999);
    rig_expect(&rig, 0);
    fail_produce(&rig, 19, 5000);
    assert_true(rig_expect(&rig, 1)->is_likely);
}

static void test_a_pause_resets_only_an_unreported_series(void **state)
{
    struct rig rig = make_rig(*state, &kafka_persistent_error_detector);

    fail_produce(&rig, 56, 0);
    fail_produce(&rig, 56, 60001);
    fail_produce(&rig, 56, 70000);
    rig_expect(&rig, 0);
    fail_produce(&rig, 56, 70001);
    fail_produce(&rig, 56, 900000);
    assert_int_equal(rig_expect(&rig, 1)->count, 4);
}

static void test_only_a_long_stall_counts(void **state)
{
    struct rig rig = make_rig(*state, &kafka_follower_stalled_detector);

    wait_for_follower(&rig, KAFKA_CAUSE_FOLLOWER, 9000);
    wait_for_follower(&rig, KAFKA_CAUSE_STALLED_FOLLOWER, 1499);
    rig_expect(&rig, 0);
    wait_for_follower(&rig, KAFKA_CAUSE_STALLED_FOLLOWER, 1500);
    assert_int_equal(rig_expect(&rig, 1)->broker, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        CAPTURE_TEST(test_transactional_errors_must_last),
        CAPTURE_TEST(test_a_pause_resets_only_an_unreported_series),
        CAPTURE_TEST(test_only_a_long_stall_counts),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
