/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "findings/fixture.h"

/* The log has the offsets from 20 to 50. */
static void fetch(struct rig *rig, int64_t offset)
{
    const struct kafka_decoded *message = rig_message(rig, KAFKA_API_FETCH, false, 0);
    const struct kafka_record_set set = {.origin = KAFKA_SET_FETCH,
                                         .partition = rig->partition,
                                         .fetch_offset = offset,
                                         .log_start_offset = 20,
                                         .error = offset < 20 || offset > 50 ? KAFKA_ERROR_OFFSET_OUT_OF_RANGE : 0};

    rig->detector->on_set(rig->state, message, &set);
}

static void resume(struct rig *rig, int64_t offset)
{
    rig_publish(rig, KAFKA_API_OFFSET_FETCH, 0,
                (struct kafka_event){KAFKA_EVENT_OFFSET_FETCHED, .offset = {offset, -1}});
}

static void test_reset_without_an_error_counts_once(void **state)
{
    struct rig rig = make_rig(*state, &kafka_offset_reset_detector);

    for (int start = 0; start < 2; start++) {
        rig_connect(&rig, 9092);
        resume(&rig, 19);
        fetch(&rig, 50);
        assert_int_equal(rig_expect(&rig, 1)->count, 31);
    }
}

static void test_seeks_are_not_resets(void **state)
{
    struct rig rig = make_rig(*state, &kafka_offset_reset_detector);

    resume(&rig, 20);
    fetch(&rig, 50);
    fetch(&rig, 0);
    fetch(&rig, 20);
    rig_expect(&rig, 0);
}

static void test_rewind_with_a_shared_client_id(void **state)
{
    struct rig rig = make_rig(*state, &kafka_offset_reset_detector);
    struct kafka_connection *healthy = rig.connection;

    fetch(&rig, 40);
    rig_connect(&rig, 9092);
    fetch(&rig, 60);
    rig.connection = healthy;
    fetch(&rig, 45);
    rig_expect(&rig, 0);
    rig_connect(&rig, 9092);
    fetch(&rig, 20);
    assert_int_equal(rig_expect(&rig, 1)->count, 40);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        CAPTURE_TEST(test_reset_without_an_error_counts_once),
        CAPTURE_TEST(test_seeks_are_not_resets),
        CAPTURE_TEST(test_rewind_with_a_shared_client_id),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
