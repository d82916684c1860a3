/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests identifying the broker of a connection. See tests/history/test_brokers.py for tests on captures. */
#include "fixture.h"

#include "model/brokers.h"
#include "history/cluster/metadata.h"

#define PRODUCE          0
#define METADATA         3
#define FIND_COORDINATOR 10
#define HEARTBEAT        12

struct cluster {
    struct kafka_brokers *brokers;
    struct kafka_history *history;
    uint32_t frame;
};

static struct cluster make_cluster(void **state)
{
    struct kafka_history *history = kafka_history_new(*state);

    return (struct cluster){.brokers = history->model->brokers, .history = history};
}

/* Returns the endpoint 10.0.0.<last_octet>:9092. */
static struct kafka_broker_peer make_endpoint(uint8_t last_octet)
{
    return (struct kafka_broker_peer){.endpoint = {.address = {10, 0, 0, last_octet}, .length = 4, .port = 9092}};
}

static void track(struct cluster *cluster, struct kafka_broker_peer *endpoint, const struct builder *body,
                  int16_t api_key, int16_t version)
{
    const struct kafka_decoded *response =
        make_message(cluster->history, body, api_key, false, version, ++cluster->frame);

    response->connection->broker = *endpoint;
    kafka_metadata_track(response);
    *endpoint = response->connection->broker;
}

static void find_coordinator(struct cluster *cluster, struct kafka_broker_peer *endpoint, int id, const char *host,
                             int port)
{
    struct builder body = {.size = 0};

    put16(&body, id < 0 ? 15 : 0);
    put32(&body, id);
    put_string(&body, host);
    put32(&body, port);
    track(cluster, endpoint, &body, FIND_COORDINATOR, 0);
}

/*
 * Returns the first-pass broker ID after a broker-specific request. Metadata can go to any broker and does not count.
 */
static int32_t resolve_broker(struct cluster *cluster, struct kafka_broker_peer *endpoint)
{
    kafka_brokers_resolve(cluster->brokers, endpoint, METADATA, cluster->frame);
    assert_int_equal(endpoint->frame, 0);
    kafka_brokers_resolve(cluster->brokers, endpoint, HEARTBEAT, ++cluster->frame);
    return kafka_brokers_find(cluster->brokers, endpoint, cluster->frame, false);
}

static void test_hosts(void **state)
{
    static const struct {
        const char *host;
        int port;
        int32_t id;
    } rows[] = {
        {"10.0.0.1", 9092, 5}, {"10.0.0.1", 9093, -1}, {"10.0.0.2", 9092, -1}, {"10.0.0.1.", 9092, -1},
        {"", 9092, -1},        {"10.0.0.1", -1, -1},   {"kafka-1", 9092, -1},  {"10.0.0.1", 74628, -1},
    };

    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        struct cluster cluster = make_cluster(state);
        struct kafka_broker_peer other = make_endpoint(9);
        struct kafka_broker_peer endpoint = make_endpoint(1);
        find_coordinator(&cluster, &other, 5, rows[i].host, rows[i].port);
        assert_int_equal(resolve_broker(&cluster, &endpoint), rows[i].id);
    }
}

static void test_unknown_broker(void **state)
{
    struct cluster cluster = make_cluster(state);
    struct kafka_broker_peer endpoint = make_endpoint(1);
    struct kafka_broker_peer unknown = {.endpoint.port = 9092};

    find_coordinator(&cluster, &endpoint, -1, "10.0.0.1", 9092);
    assert_int_equal(resolve_broker(&cluster, &endpoint), -1);
    find_coordinator(&cluster, &endpoint, 1, "10.0.0.2", 9092);
    assert_int_equal(resolve_broker(&cluster, &unknown), -1);
    assert_int_equal(kafka_brokers_find(cluster.brokers, &unknown, 1, true), -1);
}

static void test_later_passes(void **state)
{
    struct cluster cluster = make_cluster(state);
    struct kafka_broker_peer other = make_endpoint(9);
    struct kafka_broker_peer endpoint = make_endpoint(1);

    assert_int_equal(resolve_broker(&cluster, &endpoint), -1);
    find_coordinator(&cluster, &other, 5, "10.0.0.1", 9092);
    assert_int_equal(kafka_brokers_find(cluster.brokers, &endpoint, cluster.frame, false), -1);
    assert_int_equal(kafka_brokers_find(cluster.brokers, &endpoint, 1, true), 5);
    /* A resolved connection keeps its ID when another broker later takes over the address. */
    assert_int_equal(resolve_broker(&cluster, &endpoint), 5);
    find_coordinator(&cluster, &other, 6, "10.0.0.1", 9092);
    assert_int_equal(kafka_brokers_find(cluster.brokers, &endpoint, cluster.frame, false), 5);
    struct kafka_broker_peer late = make_endpoint(1);
    assert_int_equal(resolve_broker(&cluster, &late), -1);
    assert_int_equal(kafka_brokers_find(cluster.brokers, &late, cluster.frame, true), -1);
}

static void put_new_leader(struct builder *body, int id, const char *host)
{
    put8(body, 1); /* tags: NodeEndpoints */
    put8(body, 0);
    put8(body, (int)(1 + 4 + 1 + strlen(host) + 4 + 1 + 1));
    put8(body, 2);
    put32(body, id);
    put8(body, (int)strlen(host) + 1);
    put_text(body, host);
    put32(body, 9092);
    put8(body, 0);
    put8(body, 0);
}

/* A Produce response from a broker that is not the leader includes the leader's endpoint (KIP-951). */
static void test_new_leader(void **state)
{
    struct cluster cluster = make_cluster(state);
    struct kafka_broker_peer other = make_endpoint(9);
    struct kafka_broker_peer endpoint = make_endpoint(1);
    struct builder body = {.size = 0};

    put8(&body, 1); /* no topics */
    put32(&body, 0);
    put_new_leader(&body, 5, "10.0.0.1");
    track(&cluster, &other, &body, PRODUCE, 10);
    assert_int_equal(resolve_broker(&cluster, &endpoint), 5);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        CAPTURE_TEST(test_hosts),
        CAPTURE_TEST(test_unknown_broker),
        CAPTURE_TEST(test_later_passes),
        CAPTURE_TEST(test_new_leader),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
