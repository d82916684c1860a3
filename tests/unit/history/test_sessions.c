/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests reconstructing the partition set of a fetch session as of any of its requests. */
#include "fixture.h"

#include "history/fetch/sessions.h"

#define FETCH   1
#define VERSION 7 /* first version with sessions */

#define SESSION 9

struct client {
    struct kafka_sessions *sessions;
    struct kafka_history *history;
    struct kafka_connection *connection;
    uint32_t frame;
    size_t missing; /* bytes missing from the capture at the end of each request */
};

static struct client open_client(wmem_allocator_t *scope)
{
    struct kafka_history *history = kafka_history_new(scope);

    return (struct client){
        .history = history, .sessions = history->sessions, .connection = kafka_connection_new(scope)};
}

/* Tracks a Fetch request that adds one partition and forgets another. A negative partition is omitted. */
static struct kafka_session_snapshot *fetch(struct client *client, int epoch, const char *topic, int added,
                                            int forgotten)
{
    struct builder body = {.size = 0};

    put32(&body, -1);
    put32(&body, 500);
    put32(&body, 1);
    put32(&body, 1000);
    put8(&body, 0);
    put32(&body, epoch == 0 ? 0 : SESSION);
    put32(&body, epoch);
    put32(&body, added >= 0);
    if (added >= 0) {
        put_string(&body, topic);
        put32(&body, 1);
        put32(&body, added);
        put64(&body, 0);
        put64(&body, -1);
        put32(&body, 1000);
    }
    put32(&body, forgotten >= 0);
    if (forgotten >= 0) {
        put_string(&body, topic);
        put32(&body, 1);
        put32(&body, forgotten);
    }
    struct kafka_decoded *request = make_message(client->history, &body, FETCH, true, VERSION, ++client->frame);
    request->connection = client->connection;
    request->info.body.cursor.captured -= client->missing;
    struct kafka_session_snapshot *use = kafka_sessions_track_request(request).session;
    if (epoch == 0) {
        assert_true(kafka_sessions_track_response(client->sessions, client->connection->sessions, use, 0, SESSION));
    }
    return use;
}

static void assert_partitions(const struct client *client, const struct kafka_session_snapshot *use, int first,
                              int count)
{
    const struct kafka_session_partitions *list = kafka_session_list(client->sessions, use, UINT32_MAX);

    assert_int_equal(use->partition_count, count);
    assert_int_equal(list->count, count);
    assert_int_equal(list->topic_count, 1);
    assert_int_equal(list->topics[0].end, count);
    for (int i = 0; i < count; i++) {
        assert_int_equal(list->partitions[i], first + i);
    }
}

static void test_partitions_grouped_by_topic(void **state)
{
    struct client client = open_client(*state);

    fetch(&client, 0, "orders", 3, -1);
    fetch(&client, 1, "payments", 0, -1);
    const struct kafka_session_snapshot *use = fetch(&client, 2, "orders", 1, -1);
    const struct kafka_session_partitions *list = kafka_session_list(client.sessions, use, UINT32_MAX);
    assert_int_equal(list->topic_count, 2);
    assert_memory_equal(list->topics[0].topic->ref.bytes, "orders", 6);
    assert_int_equal(list->topics[0].end, 2);
    assert_int_equal(list->topics[1].end, 3);
    assert_int_equal(list->partitions[0], 3);
    assert_int_equal(list->partitions[1], 1);
    assert_int_equal(list->partitions[2], 0);
    assert_int_equal(kafka_session_list(client.sessions, use, 2)->count, 2);
    assert_int_equal(kafka_session_list(client.sessions, use, UINT32_MAX)->count, 3);
}

/* A window of ten partitions advances by one per request. The sets of earlier requests must remain available. */
static void test_sliding_partition_set(void **state)
{
    enum { WINDOW = 10, REQUESTS = 2000 };
    struct client client = open_client(*state);
    const struct kafka_session_snapshot *uses[REQUESTS];

    for (int i = 0; i < REQUESTS; i++) {
        uses[i] = fetch(&client, i, "orders", i, i - WINDOW);
    }
    for (int i = WINDOW - 1; i < REQUESTS; i += 97) {
        assert_partitions(&client, uses[i], i - WINDOW + 1, WINDOW);
    }
    assert_partitions(&client, uses[0], 0, 1);

    assert_int_equal(
        kafka_session_find_added_frame(client.sessions, uses[50], make_partition(client.history, "orders", 45)), 46);
    assert_int_equal(
        kafka_session_find_added_frame(client.sessions, uses[50], make_partition(client.history, "orders", 40)), 0);
    assert_int_equal(
        kafka_session_find_added_frame(client.sessions, uses[50], make_partition(client.history, "orders", 51)), 0);
    /* Forget a partition, then add it back. */
    assert_partitions(&client, fetch(&client, REQUESTS, "orders", -1, REQUESTS - 1), REQUESTS - WINDOW, WINDOW - 1);
    assert_partitions(&client, fetch(&client, REQUESTS + 1, "orders", REQUESTS - 1, -1), REQUESTS - WINDOW, WINDOW);
}

/* After a truncated request the partition set is no longer fully known. */
static void test_truncated_request(void **state)
{
    struct client client = open_client(*state);

    assert_true(fetch(&client, 0, "orders", 3, -1)->is_complete);
    assert_true(fetch(&client, 1, "orders", -1, -1)->is_complete);
    client.missing = 2;
    assert_false(fetch(&client, 2, "orders", 4, -1)->is_complete);
    client.missing = 0;
    assert_false(fetch(&client, 3, "orders", -1, -1)->is_complete);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        CAPTURE_TEST(test_partitions_grouped_by_topic),
        CAPTURE_TEST(test_sliding_partition_set),
        CAPTURE_TEST(test_truncated_request),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
