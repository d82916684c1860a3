/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the response time breakdown, derived from the timestamps of request, response and previous response. */
#include "fixture.h"

#include "history/in_flight.h"
#include "history/slow_reason.h"
#include "history/times.h"

static nstime_t time_at(int64_t milliseconds)
{
    return (nstime_t){.secs = (time_t)(milliseconds / 1000), .nsecs = (int)(milliseconds % 1000) * 1000000};
}

static int64_t ms(int64_t milliseconds)
{
    return milliseconds * 1000000;
}

/* Returns a response whose first and last bytes arrived at the given times, in milliseconds. */
static struct kafka_response_timing make_response(uint32_t frame, int64_t first, int64_t last)
{
    return (struct kafka_response_timing){.arrival = {.first = time_at(first), .last = {frame, time_at(last)}}};
}

/* Returns an exchange whose request was complete at 10 s and has no unanswered request ahead of it. */
static struct kafka_exchange make_exchange(void)
{
    return (struct kafka_exchange){
        .api_key = 8, .is_consecutive = true, .request_frame = 5, .request_time = time_at(10000)};
}

static void assert_times(const struct kafka_exchange *exchange, const struct kafka_times *expected)
{
    const struct kafka_times found = kafka_times_get(exchange);

    assert_int_equal(found.queued, expected->queued);
    assert_int_equal(found.throttled, expected->throttled);
    assert_int_equal(found.waiting, expected->waiting);
    assert_int_equal(found.unknown, expected->unknown);
    assert_int_equal(found.transfer, expected->transfer);
    assert_int_equal(found.request_transfer, expected->request_transfer);
}

/* Tracks a response to make_exchange() that follows `previous`, and asserts its time breakdown. */
static void assert_breakdown(wmem_allocator_t *scope, struct kafka_last_response previous,
                             struct kafka_response_timing response, struct kafka_times expected)
{
    struct kafka_exchange exchange = make_exchange();

    kafka_times_track_response(scope, &exchange, &previous, &response);
    assert_times(&exchange, &expected);
}

static void test_processing_time_allocates_nothing(void **state)
{
    struct kafka_last_response previous = {0};
    struct kafka_exchange exchange = make_exchange();
    const struct kafka_response_timing response = make_response(6, 10700, 10700);

    kafka_times_track_response(*state, &exchange, &previous, &response);
    assert_null(exchange.times);
    assert_int_equal(exchange.queued, 0);
    assert_int_equal(previous.frame, 6);
    assert_int_equal(previous.request_frame, 5);
}

static void test_arrival_and_transfer(void **state)
{
    struct kafka_last_response previous = {0};
    struct kafka_exchange exchange = make_exchange();
    const struct kafka_response_timing response = make_response(6, 10700, 11000);
    const nstime_t first = time_at(9960);

    kafka_times_track_request(*state, &exchange, &first);
    kafka_times_track_response(*state, &exchange, &previous, &response);
    assert_times(&exchange, &(struct kafka_times){.transfer = ms(300), .request_transfer = ms(40)});
}

static void test_queued_behind_previous_response(void **state)
{
    const struct kafka_last_response previous = {
        .frame = 4, .request_frame = 3, .api_key = 1, .first = time_at(10100), .last = time_at(10600)};
    struct kafka_last_response last = previous;
    struct kafka_exchange exchange = make_exchange();
    const struct kafka_response_timing response = make_response(6, 10700, 10700);

    kafka_times_track_response(*state, &exchange, &last, &response);
    assert_times(&exchange, &(struct kafka_times){.queued = ms(600)});
    assert_int_equal(exchange.queued_frame, 3);
    assert_int_equal(exchange.queued_api, 1);
    /* Edge cases: both responses share a packet, or the previous response precedes the request. */
    assert_breakdown(*state, previous, make_response(6, 10600, 10600), (struct kafka_times){.queued = ms(600)});
    assert_breakdown(*state, (struct kafka_last_response){.frame = 4, .first = time_at(9000), .last = time_at(9100)},
                     make_response(6, 10600, 10600), (struct kafka_times){0});
}

static void test_throttled(void **state)
{
    struct kafka_last_response previous = {.frame = 4,
                                           .throttling = KAFKA_THROTTLING_MUTES,
                                           .throttle_time = 3000,
                                           .first = time_at(9900),
                                           .last = time_at(10050)};
    struct kafka_response_timing response = make_response(6, 13000, 13000);

    assert_breakdown(*state, previous, response, (struct kafka_times){.queued = ms(50), .throttled = ms(2850)});
    previous.throttling = KAFKA_THROTTLING_UNKNOWN;
    assert_breakdown(*state, previous, response, (struct kafka_times){.queued = ms(50), .unknown = ms(2850)});
    /* Brokers before 2.0 delay the response that carries the throttle time. */
    previous.throttling = KAFKA_THROTTLING_DELAYS;
    response.throttling = KAFKA_THROTTLING_DELAYS;
    response.throttle_time = 2000;
    assert_breakdown(*state, previous, response, (struct kafka_times){.queued = ms(50), .throttled = ms(2000)});
    response.throttling = KAFKA_THROTTLING_UNKNOWN;
    assert_breakdown(*state, previous, response, (struct kafka_times){.queued = ms(50), .unknown = ms(2000)});
}

/* A response that arrives before its throttle time has elapsed was not delayed, so the broker mutes the channel. */
static void test_early_response_implies_muting(void **state)
{
    struct kafka_last_response previous = {0};
    struct kafka_exchange exchange = make_exchange();
    struct kafka_response_timing response = make_response(6, 10010, 10010);

    response.throttle_time = 2000;
    kafka_times_track_response(*state, &exchange, &previous, &response);
    assert_int_equal(previous.throttling, KAFKA_THROTTLING_MUTES);
    assert_int_equal(exchange.times->throttling, KAFKA_THROTTLING_MUTES);
    assert_int_equal(exchange.times->throttled, 0);
}

static void test_waiting(void **state)
{
    const struct kafka_last_response previous = {.frame = 4, .first = time_at(10100), .last = time_at(10100)};
    struct kafka_response_timing response = make_response(6, 10800, 10900);

    response.wait.max_ms = 500;
    assert_breakdown(*state, previous, response,
                     (struct kafka_times){.queued = ms(100), .waiting = ms(500), .transfer = ms(100)});
    response.wait.is_uncertain = true;
    assert_breakdown(*state, previous, response,
                     (struct kafka_times){.queued = ms(100), .unknown = ms(500), .transfer = ms(100)});
    response.wait = (struct kafka_wait){.max_ms = KAFKA_WAIT_UNBOUNDED};
    assert_breakdown(*state, previous, response,
                     (struct kafka_times){.queued = ms(100), .waiting = ms(700), .transfer = ms(100)});
}

static void test_unknown_after_missing_response(void **state)
{
    struct kafka_last_response previous = {.frame = 4, .first = time_at(10100), .last = time_at(10100)};
    struct kafka_exchange exchange = make_exchange();
    struct kafka_response_timing response = make_response(6, 10800, 10900);

    exchange.is_consecutive = false;
    response.wait.max_ms = 500;
    kafka_times_track_response(*state, &exchange, &previous, &response);
    assert_times(&exchange, &(struct kafka_times){.queued = ms(100), .unknown = ms(700), .transfer = ms(100)});
}

/* Clock adjustments, merged captures and corrupt files can produce arbitrary timestamps. */
static void test_inconsistent_timestamps(void **state)
{
    const struct kafka_last_response late = {.frame = 4, .first = time_at(20000), .last = time_at(20000)};
    const struct kafka_last_response none = {0};
    struct kafka_response_timing extreme = make_response(6, 0, 0);

    assert_breakdown(*state, late, make_response(6, 9000, 9500), (struct kafka_times){0});
    assert_breakdown(*state, late, make_response(6, 10500, 10200), (struct kafka_times){.queued = ms(200)});
    assert_breakdown(*state, none, make_response(6, 9000, 10200), (struct kafka_times){.transfer = ms(200)});
    extreme.arrival.last.time.secs = (time_t)1 << 60;
    extreme.arrival.first.secs = -((time_t)1 << 60);
    extreme.throttle_time = INT64_MIN;
    extreme.wait.max_ms = INT64_MAX;
    assert_breakdown(*state, late, extreme, (struct kafka_times){.transfer = INT64_C(1000000000000000000)});
}

/* A duration too large to represent in nanoseconds is clamped. */
static void test_huge_duration_saturates(void **state)
{
    const struct kafka_times times = {.queued = ms(1000)};
    const nstime_t elapsed = {.secs = (time_t)1 << 60, .nsecs = 999999999};

    assert_int_equal(kafka_times_processing(&times, &elapsed), INT64_C(999999999000000000));
    assert_int_equal(kafka_times_busy(&times, &elapsed), INT64_C(1000000000000000000));
    assert_string_equal(kafka_times_reason(*state, &times, &elapsed, 6), "11574.1 days broker processing");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        CAPTURE_TEST(test_processing_time_allocates_nothing), CAPTURE_TEST(test_arrival_and_transfer),
        CAPTURE_TEST(test_queued_behind_previous_response),   CAPTURE_TEST(test_throttled),
        CAPTURE_TEST(test_early_response_implies_muting),     CAPTURE_TEST(test_waiting),
        CAPTURE_TEST(test_unknown_after_missing_response),    CAPTURE_TEST(test_inconsistent_timestamps),
        CAPTURE_TEST(test_huge_duration_saturates),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
