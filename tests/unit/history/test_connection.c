/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests request/response matching and PDU lookup. See test_in_flight.c for the in-flight queues. */
#include "fixture.h"

#include "history/connection.h"
#include "history/pairing/pending.h"

#define PRODUCE  0
#define METADATA 3

/* Adds a request to the connection: v3 for Produce, v0 for other APIs. */
static struct kafka_exchange *send_request(struct kafka_connection *connection, int api_key, int32_t id, int acks,
                                           uint32_t frame)
{
    const struct kafka_frame_time now = {.frame = frame, .time = {.secs = (time_t)frame}};
    struct builder body = {.size = 0};

    put16(&body, api_key);
    put16(&body, api_key == PRODUCE ? 3 : 0);
    put32(&body, id);
    put_string(&body, "client");
    if (api_key == PRODUCE) {
        put_string(&body, NULL);
        put16(&body, acks);
    }
    struct kafka_cursor cursor = {.data = body.data, .limit = body.size, .captured = body.size};
    return kafka_connection_add_request(connection, &now, &cursor);
}

static struct kafka_exchange *receive_response(struct kafka_connection *connection, uint32_t frame, int32_t id)
{
    struct builder header = {.size = 0};

    put32(&header, id);
    const struct kafka_cursor cursor = {.data = header.data, .limit = header.size, .captured = header.size};
    return kafka_pending_match_response(connection, frame, 0, &cursor);
}

static void test_request_response_matching(void **state)
{
    struct kafka_connection *connection = kafka_connection_new(*state);
    struct kafka_exchange *first = send_request(connection, METADATA, 1, 0, 1);
    struct kafka_exchange *second = send_request(connection, METADATA, 2, 0, 2);

    assert_int_equal(second->in_flight_after_request, 2);
    assert_true(kafka_connection_awaits_response(connection));
    assert_null(receive_response(connection, 3, 9));
    assert_ptr_equal(kafka_connection_peek(connection, 1), first);
    assert_ptr_equal(receive_response(connection, 3, 1), first);
    assert_int_equal(first->response_frame, 3);
    assert_int_equal(first->request_time.secs, 1);
    assert_int_equal(first->in_flight_after_response, 1);
    assert_ptr_equal(receive_response(connection, 4, 2), second);
    assert_false(kafka_connection_awaits_response(connection));
}

static void test_duplicate_correlation_ids(void **state)
{
    struct kafka_connection *connection = kafka_connection_new(*state);
    struct kafka_exchange *first = send_request(connection, METADATA, 5, 0, 1);
    struct kafka_exchange *second = send_request(connection, METADATA, 5, 0, 2);

    assert_ptr_equal(receive_response(connection, 3, 5), first);
    assert_ptr_equal(receive_response(connection, 4, 5), second);
    assert_null(receive_response(connection, 5, 5));
}

/* Brokers respond in order, so a response implies that pending responses to earlier requests were lost. */
static void test_lost_responses_are_not_in_flight(void **state)
{
    struct kafka_connection *connection = kafka_connection_new(*state);

    send_request(connection, METADATA, 1, 0, 1);
    send_request(connection, METADATA, 2, 0, 2);
    send_request(connection, METADATA, 3, 0, 3);
    assert_int_equal(receive_response(connection, 4, 2)->in_flight_after_response, 1);
}

static void test_no_response_without_acks(void **state)
{
    struct kafka_connection *connection = kafka_connection_new(*state);

    assert_false(send_request(connection, PRODUCE, 1, 0, 1)->expects_response);
    assert_false(kafka_connection_awaits_response(connection));
    assert_true(send_request(connection, PRODUCE, 2, -1, 2)->expects_response);
    assert_int_equal(kafka_connection_versions(connection, PRODUCE, 1), 0);
    assert_int_equal(kafka_connection_versions(connection, PRODUCE, 2), 1 << 3);
    assert_int_equal(kafka_connection_versions(connection, METADATA, 2), 0);
}

static void test_pdu_lookup(void **state)
{
    struct kafka_connection *connection = kafka_connection_new(*state);

    for (uint32_t frame = 1; frame <= 100; frame++) {
        for (uint32_t key = 0; key < frame % 3; key++) {
            kafka_pdu_store(connection, frame, KAFKA_PDU_REQUEST, key)->size = 1000 * frame + key;
        }
    }
    for (uint32_t frame = 1; frame <= 101; frame++) {
        uint32_t previous = KAFKA_NO_PDU;
        for (uint32_t key = 0; key < (frame <= 100 ? frame % 3 : 0); key++) {
            previous = kafka_connection_find_pdu(connection, frame, key, key > 0 ? &previous : NULL);
            assert_int_not_equal(previous, KAFKA_NO_PDU);
            assert_int_equal(kafka_connection_pdu(connection, previous)->size, 1000 * frame + key);
        }
        assert_int_equal(kafka_connection_find_pdu(connection, frame, 3, NULL), KAFKA_NO_PDU);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        CAPTURE_TEST(test_request_response_matching),
        CAPTURE_TEST(test_duplicate_correlation_ids),
        CAPTURE_TEST(test_lost_responses_are_not_in_flight),
        CAPTURE_TEST(test_no_response_without_acks),
        CAPTURE_TEST(test_pdu_lookup),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
