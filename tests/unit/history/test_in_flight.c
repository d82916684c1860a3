/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the in-flight queue: a response matches the oldest request with its correlation ID. */
#include "fixture.h"

#include "history/in_flight.h"

/* Enough IDs to force the switch to a map. */
#define IDS 20

/* Enough requests with the same ID that a quadratic algorithm would take minutes. */
#define MANY 300000

static struct kafka_exchange *add_request(struct kafka_in_flight *in_flight, wmem_allocator_t *scope, int32_t id)
{
    struct kafka_exchange *exchange = wmem_new0(scope, struct kafka_exchange);

    exchange->correlation_id = id;
    kafka_in_flight_add(in_flight, scope, exchange);
    return exchange;
}

static void assert_next(struct kafka_in_flight *in_flight, int32_t id, struct kafka_exchange *expected)
{
    assert_ptr_equal(kafka_in_flight_peek(in_flight, id), expected);
    kafka_in_flight_remove(in_flight, expected);
}

static void test_any_order(void **state)
{
    struct kafka_in_flight in_flight = {0};
    struct kafka_exchange *requests[IDS];

    assert_true(kafka_in_flight_is_empty(&in_flight));
    for (int32_t id = 0; id < IDS; id++) {
        requests[id] = add_request(&in_flight, *state, id - 3);
    }
    assert_null(kafka_in_flight_peek(&in_flight, IDS));
    for (int32_t i = 0; i < IDS; i++) {
        int32_t id = i * 7 % IDS;
        assert_false(kafka_in_flight_is_empty(&in_flight));
        assert_next(&in_flight, id - 3, requests[id]);
        assert_null(kafka_in_flight_peek(&in_flight, id - 3));
    }
    assert_true(kafka_in_flight_is_empty(&in_flight));
}

/* Requests with the same ID match in FIFO order, but one that expects no response can be removed from anywhere. */
static void test_duplicate_ids(void **state)
{
    for (int others = 0; others <= IDS; others += IDS) {
        struct kafka_in_flight in_flight = {0};
        struct kafka_exchange *requests[6];
        for (int32_t i = 0; i < others; i++) {
            (void)add_request(&in_flight, *state, 100 + i);
        }
        for (int i = 0; i < 5; i++) {
            requests[i] = add_request(&in_flight, *state, 7);
        }
        kafka_in_flight_remove(&in_flight, requests[2]);
        kafka_in_flight_remove(&in_flight, requests[4]);
        requests[5] = add_request(&in_flight, *state, 7);
        kafka_in_flight_remove(&in_flight, requests[0]);
        assert_next(&in_flight, 7, requests[1]);
        assert_next(&in_flight, 7, requests[3]);
        assert_next(&in_flight, 7, requests[5]);
        assert_null(kafka_in_flight_peek(&in_flight, 7));
    }
}

static void test_many_duplicate_ids(void **state)
{
    struct kafka_in_flight in_flight = {0};
    struct kafka_exchange *first = add_request(&in_flight, *state, 7);

    for (int i = 0; i < MANY; i++) {
        (void)add_request(&in_flight, *state, 7);
    }
    for (int i = 0; i < MANY; i++) {
        kafka_in_flight_remove(&in_flight, first->previous);
    }
    assert_next(&in_flight, 7, first);
    assert_true(kafka_in_flight_is_empty(&in_flight));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        CAPTURE_TEST(test_any_order),
        CAPTURE_TEST(test_duplicate_ids),
        CAPTURE_TEST(test_many_duplicate_ids),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
