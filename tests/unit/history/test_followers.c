/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests inferring from follower fetch offsets which follower was the last to replicate produced records. */
#include "fixture.h"

#include "history/fetch/followers.h"
#include "model/topic_ids.h"

#define PRODUCE  0
#define FETCH    1
#define METADATA 3

static wmem_allocator_t *test_scope;

static struct kafka_followers *make_followers(wmem_allocator_t *scope)
{
    test_scope = scope;
    return kafka_followers_new(scope, kafka_topics_new(scope, kafka_topic_ids_new(scope)));
}

/* Tracks a follower's Fetch v0 request for partitions 0 and 1 of "orders". */
static void fetch(struct kafka_followers *followers, int32_t replica, int64_t offset, uint32_t frame)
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
    const struct kafka_message_info info = make_info(&body, FETCH, true, 0, frame);
    kafka_followers_track(followers, &info, kafka_fetcher_track(kafka_connection_new(test_scope), replica, &info.at));
}

/*
 * Returns the last follower to replicate the records that a Produce v0 request in `request_frame` appended at `offset`
 * of "orders" partition 0.
 */
static struct kafka_cause find_last_since(struct kafka_followers *followers, uint32_t request_frame, int64_t offset,
                                          int error)
{
    const struct kafka_exchange exchange = {.request_frame = request_frame};
    struct builder body = {.size = 0};

    put32(&body, 1);
    put_string(&body, "orders");
    put32(&body, 1);
    put32(&body, 0);
    put16(&body, error);
    put64(&body, offset);
    const struct kafka_message_info info = make_info(&body, PRODUCE, false, 0, 99);
    return kafka_followers_track_produce(followers, kafka_connection_new(test_scope), &exchange, &info).cause;
}

/* Calls find_last_since() for a Produce request in a late frame. */
static struct kafka_cause find_last(struct kafka_followers *followers, int64_t offset, int error)
{
    return find_last_since(followers, 98, offset, error);
}

static void test_last_of_two(void **state)
{
    struct kafka_followers *followers = make_followers(*state);

    assert_false(kafka_followers_any_seen(followers));
    fetch(followers, 2, 10, 1);
    fetch(followers, 3, 10, 2);
    fetch(followers, 2, 15, 3);
    assert_true(kafka_followers_any_seen(followers));
    assert_int_equal(find_last(followers, 10, 0).follower, 2);
    assert_int_equal(find_last(followers, 10, 0).frame, 3);
    fetch(followers, 3, 15, 4);
    fetch(followers, 2, 15, 5);
    fetch(followers, 2, 20, 6);
    assert_int_equal(find_last(followers, 10, 0).follower, 3);
    assert_int_equal(find_last(followers, 10, 0).frame, 4);
}

/* Metadata reports three in-sync replicas, so the result is unknown until both followers have fetched. */
static void test_follower_not_captured(void **state)
{
    struct kafka_followers *followers = make_followers(*state);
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
    const struct kafka_message_info info = make_info(&body, METADATA, false, 0, 1);
    kafka_followers_track_isr(followers, &info.body);
    assert_false(kafka_followers_any_seen(followers));
    fetch(followers, 2, 10, 2);
    fetch(followers, 2, 11, 3);
    assert_int_equal(find_last(followers, 10, 0).frame, 0);
    fetch(followers, 3, 10, 4);
    fetch(followers, 3, 11, 5);
    assert_int_equal(find_last(followers, 10, 0).frame, 5);
}

/* A follower's first captured fetch that is already past the records counts only if it follows the Produce request. */
static void test_first_fetch_past_records(void **state)
{
    struct kafka_followers *followers = make_followers(*state);

    fetch(followers, 2, 11, 5);
    fetch(followers, 3, 11, 7);
    fetch(followers, 3, 12, 9);
    assert_int_equal(find_last_since(followers, 4, 10, 0).frame, 7);
    assert_int_equal(find_last_since(followers, 6, 10, 0).frame, 0);
}

/* The most recently reported ISR size applies. It includes the leader. */
static void test_isr_size(void **state)
{
    struct kafka_followers *followers = make_followers(*state);
    const struct kafka_partition_ref partition_ref = {make_topic_ref("orders"), 0};

    kafka_followers_set_isr_size(followers, &partition_ref, 3);
    fetch(followers, 2, 10, 1);
    fetch(followers, 2, 11, 2);
    assert_int_equal(find_last(followers, 10, 0).frame, 0);
    kafka_followers_set_isr_size(followers, &partition_ref, 2);
    assert_int_equal(find_last(followers, 10, 0).frame, 2);
    kafka_followers_set_isr_size(followers, &partition_ref, 1);
    assert_int_equal(find_last(followers, 10, 0).frame, 0);
}

static void test_last_follower_unknown(void **state)
{
    struct kafka_followers *followers = make_followers(*state);

    assert_int_equal(find_last(followers, 10, 0).frame, 0);
    fetch(followers, 2, 10, 1);
    assert_int_equal(find_last(followers, 10, 0).frame, 0);
    fetch(followers, 2, 11, 2);
    assert_int_equal(find_last(followers, 10, 6).frame, 0);
    /* The records were replicated before the capture started, or too long ago to be in the offset history. */
    assert_int_equal(find_last(followers, 5, 0).frame, 0);
    for (int offset = 12; offset < 20; offset++) {
        fetch(followers, 2, offset, 3);
    }
    assert_int_equal(find_last(followers, 10, 0).frame, 0);
}

/* The result is unknown once there are more followers than can be tracked. */
static void test_too_many_followers(void **state)
{
    struct kafka_followers *followers = make_followers(*state);

    for (int32_t replica = 1; replica <= 101; replica++) {
        if (replica == 100) {
            assert_int_equal(find_last(followers, 10, 0).follower, 99);
        }
        fetch(followers, replica, 10, 1);
        fetch(followers, replica, 11, (uint32_t)replica + 1);
    }
    assert_int_equal(find_last(followers, 10, 0).frame, 0);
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
