/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests transaction tracking: the requests and log markers that belong to a transaction, and its outcome. */
#include "fixture.h"

#include "containers/list.h"
#include "history/produce/transaction_log.h"
#include "history/produce/transactions.h"

#define PRODUCE           0
#define FETCH             1
#define INIT_PRODUCER_ID  22
#define ADD_OFFSETS       25
#define END_TXN           26
#define WRITE_TXN_MARKERS 27

#define INVALID_TXN_STATE 48

struct broker {
    struct kafka_transactions *transactions;
    struct kafka_history *history;
    uint32_t frame; /* frame number of the latest message */
    size_t missing; /* bytes missing from the capture at the end of each message */
};

static struct broker open_broker(wmem_allocator_t *scope)
{
    struct kafka_history *history = kafka_history_new(scope);

    return (struct broker){history->transactions, history, 0, 0};
}

static struct kafka_message_info next_info(struct broker *broker, int16_t api_key, bool is_request,
                                           const struct builder *body)
{
    struct kafka_message_info info = make_info(body, api_key, is_request, 0, ++broker->frame);

    info.body.cursor.captured -= broker->missing;
    return info;
}

/* Tracks a request. Returns its transaction, or NULL. */
static struct kafka_transaction *send_request(struct broker *broker, int16_t api_key, const struct builder *body)
{
    struct kafka_message_info info = next_info(broker, api_key, true, body);
    struct kafka_transaction_refs uses = {0};

    kafka_transactions_track_request(broker->transactions, &info, &uses);
    return uses.all != NULL ? kafka_transactions_first(uses.all) : NULL;
}

static struct kafka_transaction *init_producer(struct broker *broker, const char *id)
{
    struct builder body = {.size = 0};

    put_string(&body, id);
    put32(&body, 60000);
    return send_request(broker, INIT_PRODUCER_ID, &body);
}

static void receive_init_response(struct broker *broker, struct kafka_transaction *transaction, int error,
                                  int64_t producer_id, int epoch)
{
    struct builder body = {.size = 0};

    put32(&body, 0);
    put16(&body, error);
    put64(&body, producer_id);
    put16(&body, epoch);
    struct kafka_message_info info = next_info(broker, INIT_PRODUCER_ID, false, &body);
    kafka_transactions_track_init(broker->transactions, &info, transaction);
}

static struct kafka_transaction *add_offsets(struct broker *broker, const char *id, int64_t producer_id, int epoch)
{
    struct builder body = {.size = 0};

    put_string(&body, id);
    put64(&body, producer_id);
    put16(&body, epoch);
    put_string(&body, "group");
    return send_request(broker, ADD_OFFSETS, &body);
}

static struct kafka_transaction *end_txn(struct broker *broker, const char *id, int64_t producer_id, int epoch,
                                         bool is_committed)
{
    struct builder body = {.size = 0};

    put_string(&body, id);
    put64(&body, producer_id);
    put16(&body, epoch);
    put8(&body, is_committed);
    return send_request(broker, END_TXN, &body);
}

static void receive_end_response(struct broker *broker, struct kafka_transaction *transaction, int error)
{
    struct builder body = {.size = 0};

    put32(&body, 0);
    put16(&body, error);
    struct kafka_message_info info = next_info(broker, END_TXN, false, &body);
    kafka_transactions_track_end(broker->transactions, &info, transaction);
}

static struct kafka_transaction *write_marker(struct broker *broker, int64_t producer_id, int epoch, bool is_committed)
{
    struct builder body = {.size = 0};

    put32(&body, 1);
    put64(&body, producer_id);
    put16(&body, epoch);
    put8(&body, is_committed);
    put32(&body, 0);
    put32(&body, 0);
    return send_request(broker, WRITE_TXN_MARKERS, &body);
}

static void test_from_init_to_end(void **state)
{
    struct broker broker = open_broker(*state);
    struct kafka_transaction *transaction = init_producer(&broker, "pay");

    receive_init_response(&broker, transaction, 0, 7, 0);
    assert_ptr_equal(add_offsets(&broker, "pay", 7, 0), transaction);
    assert_ptr_equal(end_txn(&broker, "pay", 7, 0, true), transaction);
    receive_end_response(&broker, transaction, 0);
    assert_int_equal(transaction->init_frame, 1);
    assert_int_equal(transaction->first_frame, 3);
    assert_int_equal(transaction->end_frame, 4);
    assert_int_equal(transaction->complete_frame, 5);
    assert_int_equal(transaction->duration.secs, 2);
    assert_int_equal(transaction->state, KAFKA_TRANSACTION_COMPLETE_COMMIT);
    /* The coordinator's marker belongs to this transaction, but the producer's next request starts a new one. */
    assert_ptr_equal(write_marker(&broker, 7, 0, true), transaction);
    assert_null(write_marker(&broker, 7, 0, false));
    struct kafka_transaction *next = add_offsets(&broker, "pay", 7, 0);
    assert_ptr_not_equal(next, transaction);
    assert_int_equal(next->init_frame, 1);
}

/* Truncation can hide both the outcome of a transaction and whether the broker accepted EndTxn. */
static void test_truncated_messages(void **state)
{
    struct broker broker = open_broker(*state);
    struct kafka_transaction *transaction = add_offsets(&broker, "pay", 7, 0);

    broker.missing = 1;
    assert_ptr_equal(end_txn(&broker, "pay", 7, 0, true), transaction);
    assert_int_equal(transaction->end_frame, 2);
    assert_true(transaction->is_outcome_unknown);
    broker.missing = 2;
    receive_end_response(&broker, transaction, INVALID_TXN_STATE);
    assert_false(kafka_transaction_is_complete(transaction));
    /* The marker reveals the outcome. */
    broker.missing = 0;
    assert_ptr_equal(write_marker(&broker, 7, 0, true), transaction);
    assert_false(transaction->is_outcome_unknown);
    assert_true(kafka_transaction_commits(transaction));
    /* A producer ID is ignored if its epoch is truncated. */
    struct kafka_transaction *next = add_offsets(&broker, "pay", 7, 5);
    broker.missing = 2;
    assert_ptr_equal(end_txn(&broker, "pay", 8, 0, true), next);
    assert_int_equal(next->epoch, 5);
    /* A response is ignored if its error code is truncated. */
    struct kafka_transaction *other = init_producer(&broker, "order");
    broker.missing = 12;
    receive_init_response(&broker, other, 0, 9, 3);
    assert_int_equal(other->producer_id, -1);
}

static void test_transactional_ids_are_independent(void **state)
{
    struct broker broker = open_broker(*state);
    struct kafka_transaction *one = add_offsets(&broker, "pay", 7, 0);

    assert_ptr_not_equal(add_offsets(&broker, "order", 8, 0), one);
    assert_ptr_equal(add_offsets(&broker, "pay", 7, 0), one);
}

static void test_end_txn_retry(void **state)
{
    struct broker broker = open_broker(*state);
    struct kafka_transaction *transaction = add_offsets(&broker, "pay", 7, 0);

    end_txn(&broker, "pay", 7, 0, false);
    receive_end_response(&broker, transaction, INVALID_TXN_STATE);
    assert_true(transaction->is_rejected);
    assert_ptr_equal(end_txn(&broker, "pay", 7, 0, false), transaction);
    receive_end_response(&broker, transaction, 0);
    assert_false(transaction->is_rejected);
    assert_int_equal(transaction->state, KAFKA_TRANSACTION_COMPLETE_ABORT);
    assert_int_equal(transaction->end_frame, 2);
    assert_int_equal(transaction->complete_frame, 5);
}

static void test_new_producer_fences_old_one(void **state)
{
    struct broker broker = open_broker(*state);
    struct kafka_transaction *old = add_offsets(&broker, "pay", 7, 0);
    struct kafka_transaction *new = init_producer(&broker, "pay");

    assert_ptr_not_equal(new, old);
    assert_int_equal(old->end_frame, 0);
    receive_init_response(&broker, new, 0, 7, 2);
    assert_int_equal(old->end_frame, 3);
    assert_int_equal(old->state, KAFKA_TRANSACTION_COMPLETE_ABORT);
    /* Further requests from the fenced producer belong to the aborted transaction. */
    assert_ptr_equal(add_offsets(&broker, "pay", 7, 0), old);
    assert_ptr_equal(add_offsets(&broker, "pay", 7, 2), new);
}

static void test_rejected_init_does_not_fence(void **state)
{
    struct broker broker = open_broker(*state);
    struct kafka_transaction *old = add_offsets(&broker, "pay", 7, 0);
    struct kafka_transaction *new = init_producer(&broker, "pay");

    receive_init_response(&broker, new, 51, -1, -1);
    assert_int_equal(old->end_frame, 0);
    /* A retry belongs to the same transaction. */
    assert_ptr_equal(init_producer(&broker, "pay"), new);
}

static void test_transaction_timeout(void **state)
{
    struct broker broker = open_broker(*state);
    struct kafka_transaction *transaction = add_offsets(&broker, "pay", 7, 0);

    assert_ptr_equal(write_marker(&broker, 7, 1, false), transaction);
    assert_int_equal(transaction->end_frame, 2);
    assert_int_equal(transaction->complete_frame, 2);
    assert_int_equal(transaction->state, KAFKA_TRANSACTION_COMPLETE_ABORT);
}

/* Tracks a Produce response that acknowledges a batch at `offset` of "orders" partition 0. */
static void acknowledge_batch(struct broker *broker, struct kafka_transaction *transaction, int64_t offset)
{
    struct builder body = {.size = 0};

    put32(&body, 1);
    put_string(&body, "orders");
    put32(&body, 1);
    put32(&body, 0);
    put16(&body, 0);
    put64(&body, offset);
    kafka_transaction_log_track_produce(make_message(broker->history, &body, PRODUCE, false, 0, ++broker->frame),
                                        transaction);
}

/* Tracks a fetched marker at `offset` of "orders" partition 0. Returns its transaction, or NULL. */
static const struct kafka_transaction *fetch_marker(struct broker *broker, int64_t offset, int epoch, bool is_committed)
{
    const uint8_t key[] = {0, 0, 0, is_committed};
    const uint8_t value[] = {0, 0, 0, 0, 0, 0};
    struct builder set = {.size = 0};
    struct builder records = {.size = 0};
    struct builder record = {.size = 0};
    struct batch_values values = {.base_offset = offset,
                                  .attributes = 0x30,
                                  .producer_id = 7,
                                  .producer_epoch = epoch,
                                  .base_sequence = -1,
                                  .record_count = 1};

    wmem_array_t *markers = NULL;

    put8(&record, 0);
    put_varint(&record, 0);
    put_varint(&record, 0);
    put_varint(&record, sizeof key);
    put_bytes(&record, key, sizeof key);
    put_varint(&record, sizeof value);
    put_bytes(&record, value, sizeof value);
    put_varint(&record, 0);
    put_record_body(&records, &record);
    put_batch(&set, &values, records.data, records.size);
    const struct kafka_item item = {make_partition(broker->history, "orders", 0), .records.length = set.size};
    kafka_transaction_log_track_fetch(make_message(broker->history, &set, FETCH, false, 4, ++broker->frame), &item,
                                      &markers);
    const struct kafka_transaction_marker *found = kafka_list_find(markers, 0, sizeof *found);
    return found != NULL ? found->transaction : NULL;
}

static void test_markers_in_the_log(void **state)
{
    struct broker broker = open_broker(*state);
    struct kafka_transaction *first = add_offsets(&broker, "pay", 7, 0);

    acknowledge_batch(&broker, first, 10);
    end_txn(&broker, "pay", 7, 0, true);
    receive_end_response(&broker, first, 0);
    struct kafka_transaction *second = add_offsets(&broker, "pay", 7, 0);
    acknowledge_batch(&broker, second, 20);
    end_txn(&broker, "pay", 7, 0, false);
    receive_end_response(&broker, second, 0);
    assert_ptr_equal(fetch_marker(&broker, 15, 0, true), first);
    assert_ptr_equal(fetch_marker(&broker, 25, 0, false), second);
    assert_null(fetch_marker(&broker, 25, 0, true));
    assert_null(fetch_marker(&broker, 5, 0, true));
}

/* A fetched marker ends the transaction if no earlier message did. */
static void test_fetched_marker_ends_transaction(void **state)
{
    struct broker broker = open_broker(*state);
    struct kafka_transaction *transaction = add_offsets(&broker, "pay", 7, 0);

    acknowledge_batch(&broker, transaction, 10);
    assert_ptr_equal(fetch_marker(&broker, 15, 1, false), transaction);
    assert_int_equal(transaction->end_frame, 3);
    assert_int_equal(transaction->state, KAFKA_TRANSACTION_COMPLETE_ABORT);
    assert_int_equal(transaction->complete_frame, 3);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        CAPTURE_TEST(test_from_init_to_end),
        CAPTURE_TEST(test_truncated_messages),
        CAPTURE_TEST(test_transactional_ids_are_independent),
        CAPTURE_TEST(test_end_txn_retry),
        CAPTURE_TEST(test_new_producer_fences_old_one),
        CAPTURE_TEST(test_rejected_init_does_not_fence),
        CAPTURE_TEST(test_transaction_timeout),
        CAPTURE_TEST(test_markers_in_the_log),
        CAPTURE_TEST(test_fetched_marker_ends_transaction),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
