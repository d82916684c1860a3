/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the life cycle and fetch offsets of fetch and share sessions. See test_sessions.c for their partition sets. */
#include "fixture.h"

#include "history/fetch/sessions.h"
#include "wire/session.h"

#define FETCH       1
#define SHARE_FETCH 78

struct client {
    struct kafka_sessions *sessions;
    struct kafka_history *history;
    struct kafka_connection *connection;
    uint32_t frame; /* frame number of the latest request */
};

/* A partition listed in a request. The offset is unused for forgotten partitions. */
struct fetch_partition {
    const char *topic;
    int32_t partition;
    int64_t offset;
};

static struct client open_client(wmem_allocator_t *scope)
{
    struct kafka_history *history = kafka_history_new(scope);

    return (struct client){
        .history = history, .sessions = history->sessions, .connection = kafka_connection_new(scope)};
}

/* Tracks a Fetch v7 request that has a separate topic entry for each partition. */
static struct kafka_fetch_request fetch(struct client *client, int32_t id, int32_t epoch,
                                        const struct fetch_partition *partitions, size_t count,
                                        const struct fetch_partition *forgotten, size_t forgotten_count)
{
    struct builder body = {.size = 0};

    put32(&body, -1);
    put32(&body, 500);
    put32(&body, 1);
    put32(&body, 1 << 20);
    put8(&body, 0);
    put32(&body, id);
    put32(&body, epoch);
    put32(&body, (int64_t)count);
    for (size_t i = 0; i < count; i++) {
        put_string(&body, partitions[i].topic);
        put32(&body, 1);
        put32(&body, partitions[i].partition);
        put64(&body, partitions[i].offset);
        put64(&body, -1);
        put32(&body, 1 << 20);
    }
    put32(&body, (int64_t)forgotten_count);
    for (size_t i = 0; i < forgotten_count; i++) {
        put_string(&body, forgotten[i].topic);
        put32(&body, 1);
        put32(&body, forgotten[i].partition);
    }
    struct kafka_decoded *request = make_message(client->history, &body, FETCH, true, 7, ++client->frame);
    request->connection = client->connection;
    return kafka_sessions_track_request(request);
}

/* Tracks the response to `request` and asserts that it belongs to a session. */
static void receive_response(struct client *client, const struct kafka_fetch_request *request, int16_t error,
                             int32_t id)
{
    assert_true(
        kafka_sessions_track_response(client->sessions, client->connection->sessions, request->session, error, id));
}

static const struct fetch_partition first[] = {{"orders", 0, 10}, {"payments", 0, 20}, {"orders", 1, 30}};

static void test_fetch_offsets(void **state)
{
    struct client client = open_client(*state);
    const struct kafka_partition *partition = make_partition(client.history, "orders", 1);
    const struct kafka_partition *other = make_partition(client.history, "orders", 2);
    int64_t offset = 0;

    struct kafka_fetch_request initial = fetch(&client, 0, 0, first, 3, NULL, 0);
    assert_int_equal(initial.max_wait, 500);
    assert_true(kafka_sessions_fetch_offset(client.sessions, initial.session, initial.offsets, partition, &offset));
    assert_int_equal(offset, 30);
    assert_false(kafka_sessions_fetch_offset(client.sessions, initial.session, initial.offsets, other, &offset));
    receive_response(&client, &initial, 0, 7);
    /* A later request for the same partition overwrites the earlier fetch offset. */
    struct kafka_fetch_request next = fetch(&client, 7, 1, &(struct fetch_partition){"orders", 1, 31}, 1, NULL, 0);
    assert_false(kafka_sessions_fetch_offset(client.sessions, initial.session, initial.offsets, partition, &offset));
    assert_true(kafka_sessions_fetch_offset(client.sessions, next.session, next.offsets, partition, &offset));
    assert_int_equal(offset, 31);
    /* Without a session, the offsets come from the request alone. */
    struct kafka_fetch_request sessionless = fetch(&client, 0, -1, first, 3, NULL, 0);
    assert_null(sessionless.session);
    assert_true(
        kafka_sessions_fetch_offset(client.sessions, sessionless.session, sessionless.offsets, partition, &offset));
    assert_int_equal(offset, 30);
    assert_false(
        kafka_sessions_fetch_offset(client.sessions, sessionless.session, sessionless.offsets, other, &offset));
}

static void test_epochs(void **state)
{
    struct client client = open_client(*state);
    struct kafka_fetch_request initial = fetch(&client, 0, 0, first, 3, NULL, 0);

    receive_response(&client, &initial, 0, 7);
    struct kafka_fetch_request next = fetch(&client, 7, 1, NULL, 0, NULL, 0);
    assert_int_equal(next.session->expected_epoch, 1);
    assert_int_equal(next.session->previous_frame, 1);
    struct kafka_fetch_request late = fetch(&client, 7, 5, NULL, 0, NULL, 0);
    assert_int_equal(late.session->expected_epoch, 2);
    assert_false(late.session->is_complete);
    /* Epoch -1 closes the session. A later request with the same ID belongs to a new session. */
    struct kafka_fetch_request last = fetch(&client, 7, -1, NULL, 0, NULL, 0);
    assert_ptr_equal(last.session->session, initial.session->session);
    assert_ptr_not_equal(fetch(&client, 7, 3, NULL, 0, NULL, 0).session->session, initial.session->session);
}

static void test_session_predates_capture(void **state)
{
    struct client client = open_client(*state);
    struct kafka_fetch_request request = fetch(&client, 7, 12, first, 1, NULL, 0);

    assert_false(request.session->is_complete);
    assert_int_equal(request.session->expected_epoch, 0);
    assert_int_equal(request.session->partition_count, 1);
    assert_int_equal(request.session->id, 7);
}

static void test_rejected_and_evicted_sessions(void **state)
{
    struct client client = open_client(*state);
    struct kafka_fetch_request rejected = fetch(&client, 0, 0, first, 3, NULL, 0);

    assert_false(kafka_sessions_track_response(client.sessions, client.connection->sessions, rejected.session, 0, 0));
    struct kafka_fetch_request initial = fetch(&client, 0, 0, first, 3, NULL, 0);
    receive_response(&client, &initial, 0, 7);
    struct kafka_fetch_request next = fetch(&client, 7, 1, NULL, 0, NULL, 0);
    receive_response(&client, &next, KAFKA_ERROR_FETCH_SESSION_ID_NOT_FOUND, 0);
    assert_int_equal(next.session->error, KAFKA_ERROR_FETCH_SESSION_ID_NOT_FOUND);
    assert_ptr_not_equal(fetch(&client, 7, 2, NULL, 0, NULL, 0).session->session, initial.session->session);
}

/* Tracks a ShareFetch v1 request for partition 0 of one topic. */
static struct kafka_fetch_request share_fetch(struct client *client, const char *member, int32_t epoch)
{
    static const char group[] = "group";
    struct builder body = {.size = 0};

    put_uvarint(&body, sizeof group);
    put_text(&body, group);
    put_uvarint(&body, strlen(member) + 1);
    put_text(&body, member);
    put32(&body, epoch);
    for (int i = 0; i < 5; i++) {
        put32(&body, 500);
    }
    put_uvarint(&body, 2);
    for (int i = 0; i < 16; i++) {
        put8(&body, 9);
    }
    put_uvarint(&body, 2);
    put32(&body, 0);
    put_uvarint(&body, 1);
    put8(&body, 0);
    put8(&body, 0);
    put_uvarint(&body, 1);
    put8(&body, 0);
    struct kafka_decoded *request = make_message(client->history, &body, SHARE_FETCH, true, 1, ++client->frame);
    request->sender = make_sender(client->history, "group", member);
    request->connection = client->connection;
    return kafka_sessions_track_request(request);
}

/* Each group member has its own share session. */
static void test_share_sessions(void **state)
{
    struct client client = open_client(*state);
    struct kafka_fetch_request initial = share_fetch(&client, "one", 0);

    assert_non_null(initial.session);
    assert_true(initial.session->is_share);
    assert_int_equal(initial.session->partition_count, 1);
    receive_response(&client, &initial, 0, 0);
    assert_true(initial.session->is_open);
    assert_ptr_equal(share_fetch(&client, "one", 1).session->session, initial.session->session);
    assert_ptr_not_equal(share_fetch(&client, "two", 1).session->session, initial.session->session);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        CAPTURE_TEST(test_fetch_offsets),
        CAPTURE_TEST(test_epochs),
        CAPTURE_TEST(test_session_predates_capture),
        CAPTURE_TEST(test_rejected_and_evicted_sessions),
        CAPTURE_TEST(test_share_sessions),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
