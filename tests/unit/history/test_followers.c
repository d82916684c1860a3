/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests inferring from follower fetch offsets which follower was the last to replicate produced records. */
#include "fixture.h"

#include "history/fetch/followers.h"
#include "history/cluster/metadata.h"
#include "model/partitions.h"

#define PRODUCE  0
#define FETCH    1
#define METADATA 3

/* Tracks a follower's Fetch v0 request for partitions 0 and 1 of "orders". */
static void fetch(struct kafka_history *history, int32_t replica, int64_t offset, uint32_t frame)
{
    struct builder body = {.size = 0};

    put32(&body, replica);
    put32(&body, 500);
    put32(&body, 1);
    put32(&body, 1);
    put_string(&body, "orders");
    put32(&body, 2);
    for (int partition = 0; partition < 2; partition++) {
        put32(&body, partition);
        put64(&body, offset);
        put32(&body, 1000);
    }
    const struct kafka_decoded *request = make_message(history, &body, FETCH, true, 0, frame);
    kafka_followers_track(request, kafka_fetcher_track(request->connection, replica, &request->info.at));
}

/*
 * Returns the last follower to replicate the records that a Produce v0 request in `request_frame` appended at `offset`
 * of "orders" partition 0.
 */
static struct kafka_cause find_last_since(struct kafka_history *history, uint32_t request_frame, int64_t offset,
                                          int error)
{

    struct builder body = {.size = 0};

    put32(&body, 1);
    put_string(&body, "orders");
    put32(&body, 1);
    put32(&body, 0);
    put16(&body, error);
    put64(&body, offset);
    const struct kafka_decoded *response = make_message(history, &body, PRODUCE, false, 0, 99);
    response->exchange->request_frame = request_frame;
    return kafka_followers_track_produce(response).cause;
}

/* Calls find_last_since() for a Produce request in a late frame. */
static struct kafka_cause find_last(struct kafka_history *history, int64_t offset, int error)
{
    return find_last_since(history, 98, offset, error);
}

static void set_isr_size(const struct kafka_history *history, uint32_t size)
{
    static const uint8_t replicas[] = {0, 0, 0, 1, 0, 0, 0, 2, 0, 0, 0, 3, 0, 0, 0, 4};

    (void)kafka_partition_update(history->model, make_partition(history, "orders", 0),
                                 &(struct kafka_leadership_update){1, -1, replicas, size, NULL},
                                 &(struct kafka_frame_time){.frame = 1});
}

static void test_last_of_two(void **state)
{
    struct kafka_history *history = kafka_history_new(*state);

    assert_false(history->has_followers);
    fetch(history, 2, 10, 1);
    fetch(history, 3, 10, 2);
    fetch(history, 2, 15, 3);
    assert_true(history->has_followers);
    assert_int_equal(find_last(history, 10, 0).follower, 2);
    assert_int_equal(find_last(history, 10, 0).frame, 3);
    fetch(history, 3, 15, 4);
    fetch(history, 2, 15, 5);
    fetch(history, 2, 20, 6);
    assert_int_equal(find_last(history, 10, 0).follower, 3);
    assert_int_equal(find_last(history, 10, 0).frame, 4);
}

/* Metadata reports three in-sync replicas, so the result is unknown until both followers have fetched. */
static void test_follower_not_captured(void **state)
{
    struct kafka_history *history = kafka_history_new(*state);
    struct builder body = {.size = 0};

    put32(&body, 0); /* brokers */
    put32(&body, 1);
    put16(&body, 0);
    put_string(&body, "orders");
    put32(&body, 1);
    put16(&body, 0);
    put32(&body, 0);
    put32(&body, 1);
    for (int list = 0; list < 2; list++) {
        put32(&body, 3);
        for (int node = 1; node <= 3; node++) {
            put32(&body, node);
        }
    }
    kafka_metadata_track(make_message(history, &body, METADATA, false, 0, 1));
    assert_false(history->has_followers);
    fetch(history, 2, 10, 2);
    fetch(history, 2, 11, 3);
    assert_int_equal(find_last(history, 10, 0).frame, 0);
    fetch(history, 3, 10, 4);
    fetch(history, 3, 11, 5);
    assert_int_equal(find_last(history, 10, 0).frame, 5);
}

/* A follower's first captured fetch that is already past the records counts only if it follows the Produce request. */
static void test_first_fetch_past_records(void **state)
{
    struct kafka_history *history = kafka_history_new(*state);

    fetch(history, 2, 11, 5);
    fetch(history, 3, 11, 7);
    fetch(history, 3, 12, 9);
    assert_int_equal(find_last_since(history, 4, 10, 0).frame, 7);
    assert_int_equal(find_last_since(history, 6, 10, 0).frame, 0);
}

/* The most recently reported ISR size applies. It includes the leader. */
static void test_isr_size(void **state)
{
    struct kafka_history *history = kafka_history_new(*state);

    set_isr_size(history, 3);
    fetch(history, 2, 10, 1);
    fetch(history, 2, 11, 2);
    assert_int_equal(find_last(history, 10, 0).frame, 0);
    set_isr_size(history, 2);
    assert_int_equal(find_last(history, 10, 0).frame, 2);
    set_isr_size(history, 1);
    assert_int_equal(find_last(history, 10, 0).frame, 0);
}

static void test_last_follower_unknown(void **state)
{
    struct kafka_history *history = kafka_history_new(*state);

    assert_int_equal(find_last(history, 10, 0).frame, 0);
    fetch(history, 2, 10, 1);
    assert_int_equal(find_last(history, 10, 0).frame, 0);
    fetch(history, 2, 11, 2);
    assert_int_equal(find_last(history, 10, 6).frame, 0);
    /* The records were replicated before the capture started, or too long ago to be in the offset history. */
    assert_int_equal(find_last(history, 5, 0).frame, 0);
    for (int offset = 12; offset < 20; offset++) {
        fetch(history, 2, offset, 3);
    }
    assert_int_equal(find_last(history, 10, 0).frame, 0);
}

/* The result is unknown once there are more followers than can be tracked. */
static void test_too_many_followers(void **state)
{
    struct kafka_history *history = kafka_history_new(*state);

    for (int32_t replica = 1; replica <= 101; replica++) {
        if (replica == 100) {
            assert_int_equal(find_last(history, 10, 0).follower, 99);
        }
        fetch(history, replica, 10, 1);
        fetch(history, replica, 11, (uint32_t)replica + 1);
    }
    assert_int_equal(find_last(history, 10, 0).frame, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        CAPTURE_TEST(test_last_of_two),
        CAPTURE_TEST(test_follower_not_captured),
        CAPTURE_TEST(test_first_fetch_past_records),
        CAPTURE_TEST(test_isr_size),
        CAPTURE_TEST(test_last_follower_unknown),
        CAPTURE_TEST(test_too_many_followers),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
