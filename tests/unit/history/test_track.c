/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests kafka_track(): the state that the first pass attaches to each exchange of a connection. */
#include "fixture.h"

#include "history/pairing/pending.h"
#include "history/track.h"
#include "history/fetch/response.h"
#include "containers/list.h"
#include "history/produce/acks.h"
#include "history/produce/request.h"
#include "history/produce/producers.h"
#include "history/exchange_state.h"
#include "history/produce/transactions.h"
#include "wire/header.h"
#include "history/group/offsets.h"
#include "model/partitions.h"

struct fixture {
    struct kafka_history *history;
    struct kafka_connection *connection;
    uint32_t frame;
    int32_t correlation_id;
};

static struct fixture make_fixture(wmem_allocator_t *scope)
{
    return (struct fixture){.history = kafka_history_new(scope), .connection = kafka_connection_new(scope)};
}

static void track(struct fixture *fixture, struct kafka_exchange *exchange, bool is_request,
                  const struct builder *frame)
{
    const nstime_t time = {.secs = (time_t)fixture->frame};
    struct kafka_pdu *pdu =
        kafka_pdu_store(fixture->connection, fixture->frame, is_request ? KAFKA_PDU_REQUEST : KAFKA_PDU_RESPONSE, 0);

    pdu->exchange = exchange;
    const struct kafka_received_pdu message = {
        .connection = fixture->connection,
        .pdu = pdu,
        .arrival = {.first = time, .last = {fixture->frame, time}},
        .bytes = {.data = frame->data, .offset = KAFKA_LENGTH_SIZE, .limit = frame->size, .captured = frame->size},
        .to_broker = is_request,
    };
    (void)kafka_track(fixture->history, fixture->history->scope, &message);
}

/* Sends a request with a v1 header. */
static struct kafka_exchange *send_request(struct fixture *fixture, int api_key, int version,
                                           const struct builder *body)
{
    struct kafka_frame_time now = {.frame = ++fixture->frame};
    struct builder frame = {.size = 0};

    put32(&frame, 0);
    put16(&frame, api_key);
    put16(&frame, version);
    put32(&frame, ++fixture->correlation_id);
    put_string(&frame, "client");
    put_bytes(&frame, body->data, body->size);
    struct kafka_cursor cursor = {
        .data = frame.data, .offset = KAFKA_LENGTH_SIZE, .limit = frame.size, .captured = frame.size};
    struct kafka_exchange *exchange = kafka_connection_add_request(fixture->connection, &now, &cursor);
    track(fixture, exchange, true, &frame);
    return exchange;
}

static void receive_response(struct fixture *fixture, struct kafka_exchange *exchange, const struct builder *body)
{
    struct builder frame = {.size = 0};

    put32(&frame, 0);
    put32(&frame, exchange->correlation_id);
    put_bytes(&frame, body->data, body->size);
    const struct kafka_cursor cursor = {frame.data, KAFKA_LENGTH_SIZE, frame.size, frame.size};
    assert_ptr_equal(kafka_pending_match_response(fixture->connection, ++fixture->frame, 0, &cursor), exchange);
    track(fixture, exchange, false, &frame);
}

/* Sends a transactional Produce v3 request with one batch of two records for "orders" partition 0. */
static struct kafka_exchange *produce(struct fixture *fixture, int32_t sequence)
{
    const struct batch_values values = {
        .last_offset_delta = 1, .producer_id = 7, .base_sequence = sequence, .record_count = 2};
    struct builder records = {.size = 0};
    struct builder set = {.size = 0};
    struct builder body = {.size = 0};

    put_record(&records, 0, 0, "key", "value");
    put_record(&records, 0, 1, "key", "value");
    put_batch(&set, &values, records.data, records.size);
    put_string(&body, "pay");
    put16(&body, -1);
    put32(&body, 1000);
    put32(&body, 1);
    put_string(&body, "orders");
    put32(&body, 1);
    put32(&body, 0);
    put32(&body, (int64_t)set.size);
    put_bytes(&body, set.data, set.size);
    return send_request(fixture, KAFKA_API_PRODUCE, 3, &body);
}

static void test_produce(void **state)
{
    struct fixture fixture = make_fixture(*state);
    const struct kafka_exchange *first = produce(&fixture, 0);
    const struct kafka_exchange *second = produce(&fixture, 5);

    assert_null(first->state->anomalies);
    const struct kafka_transaction *transaction = kafka_transactions_first(first->state->transactions.all);
    assert_string_equal(transaction->history->id, "pay");
    assert_int_equal(transaction->producer_id, 7);
    assert_ptr_equal(kafka_transactions_first(second->state->transactions.all), transaction);
    assert_int_equal(kafka_list_count(second->state->anomalies), 1);
    const struct kafka_batch_anomaly *anomaly = wmem_array_index(second->state->anomalies, 0);
    assert_int_equal(anomaly->report.status, KAFKA_PRODUCER_GAP);
    assert_int_equal(anomaly->report.frame, 1);

    assert_int_equal(kafka_sent_offsets(first->sent, make_partition(fixture.history, "orders", 0)), 2);
    assert_int_equal(kafka_sent_offsets(first->sent, make_partition(fixture.history, "orders", 1)), 0);
}

/* A response may list partitions in any order. Only accepted ones get a base offset and log append time. */
static void test_acknowledged_offsets(void **state)
{
    static const struct {
        int32_t partition;
        int16_t error;
        int64_t base_offset;
        int64_t append_time;
    } responses[] = {{2, 0, 40, 1700}, {0, 0, 7, -1}, {1, 6, 99, -1}, {9, 0, 5, -1}};
    struct fixture fixture = make_fixture(*state);
    struct builder body = {.size = 0};

    put_string(&body, NULL);
    put16(&body, 1);
    put32(&body, 1000);
    put32(&body, 1);
    put_string(&body, "orders");
    put32(&body, 3);
    for (int i = 0; i < 3; i++) {
        put32(&body, i);
        put32(&body, 1);
        put8(&body, 0);
    }
    struct kafka_exchange *exchange = send_request(&fixture, KAFKA_API_PRODUCE, 3, &body);
    const struct kafka_ack *acks[3];
    assert_null(exchange->acks);

    body.size = 0;
    put32(&body, 1);
    put_string(&body, "orders");
    put32(&body, sizeof responses / sizeof *responses);
    for (size_t i = 0; i < sizeof responses / sizeof *responses; i++) {
        put32(&body, responses[i].partition);
        put16(&body, responses[i].error);
        put64(&body, responses[i].base_offset);
        put64(&body, responses[i].append_time);
    }
    put32(&body, 0);
    receive_response(&fixture, exchange, &body);
    for (int i = 0; i < 3; i++) {

        acks[i] = kafka_acks_find(exchange->acks, make_partition(fixture.history, "orders", i));
    }
    assert_int_equal(acks[0]->base_offset, 7);
    assert_int_equal(acks[1]->base_offset, -1);
    assert_int_not_equal(acks[1]->error, 0);
    assert_int_equal(acks[2]->base_offset, 40);
    assert_int_equal(acks[0]->append_time, -1);
    assert_int_equal(acks[2]->append_time, 1700);
}

/* A sessionless Fetch v4 from offset 10 returns no records, then an OffsetCommit v0 commits offset 12. */
static void test_fetch_and_commit(void **state)
{
    struct fixture fixture = make_fixture(*state);
    struct builder body = {.size = 0};

    put32(&body, -1);
    put32(&body, 500);
    put32(&body, 1);
    put32(&body, 1000);
    put8(&body, 0);
    put32(&body, 1);
    put_string(&body, "orders");
    put32(&body, 1);
    put32(&body, 0);
    put64(&body, 10);
    put32(&body, 1000);
    struct kafka_exchange *fetch = send_request(&fixture, KAFKA_API_FETCH, 4, &body);
    assert_int_equal(fetch->state->fetch.max_wait, 500);

    body.size = 0;
    put32(&body, 0);
    put32(&body, 1);
    put_string(&body, "orders");
    put32(&body, 1);
    put32(&body, 0);
    put16(&body, 0);
    put64(&body, 25);
    put64(&body, 25);
    put32(&body, -1);
    put32(&body, 0);
    receive_response(&fixture, fetch, &body);
    assert_int_equal(kafka_list_count(fetch->state->positions), 1);
    assert_int_equal(((struct kafka_fetch_position *)wmem_array_index(fetch->state->positions, 0))->fetch_offset, 10);
    assert_null(fetch->state->fetch.offsets);

    body.size = 0;
    put_string(&body, "group");
    put32(&body, 1);
    put_string(&body, "orders");
    put32(&body, 1);
    put32(&body, 0);
    put64(&body, 12);
    put_string(&body, NULL);
    const struct kafka_exchange *commit = send_request(&fixture, KAFKA_API_OFFSET_COMMIT, 0, &body);
    const struct kafka_group_offset *offset = wmem_array_index(commit->state->commits, 0);
    const struct kafka_log_offset lag = kafka_partition_lag(offset->partition, offset->offset, commit->request_frame);
    assert_int_equal(lag.offset, 13);
    assert_int_equal(lag.frame, 2);
}

/* Most messages have nothing to track and must not allocate state. */
static void test_nothing_to_track(void **state)
{
    struct fixture fixture = make_fixture(*state);
    struct builder body = {.size = 0};

    put_string(&body, "group");
    put32(&body, 1);
    put_string(&body, "member");
    struct kafka_exchange *heartbeat = send_request(&fixture, KAFKA_API_HEARTBEAT, 0, &body);
    body.size = 0;
    put16(&body, 0);
    receive_response(&fixture, heartbeat, &body);
    assert_null(heartbeat->state);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        CAPTURE_TEST(test_produce),
        CAPTURE_TEST(test_acknowledged_offsets),
        CAPTURE_TEST(test_fetch_and_commit),
        CAPTURE_TEST(test_nothing_to_track),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
