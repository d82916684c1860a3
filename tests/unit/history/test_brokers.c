/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests identifying the broker of a connection. See tests/history/test_brokers.py for tests on captures. */
#include "fixture.h"

#include "model/brokers.h"
#include "history/cluster/evidence.h"

#define PRODUCE          0
#define FIND_COORDINATOR 10

struct cluster {
    struct kafka_model *model;
    struct kafka_history *history;
    uint32_t frame;
};

static struct cluster make_cluster(void **state)
{
    struct kafka_history *history = kafka_history_new(*state);

    return (struct cluster){.model = history->model, .history = history};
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
    kafka_track_broker(response);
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

/* Returns the broker ID after a request that is not part of bootstrapping. */
static int32_t resolve_broker(struct cluster *cluster, struct kafka_broker_peer *endpoint)
{
    endpoint->is_working = true;
    kafka_peer_update(cluster->model, endpoint, ++cluster->frame);
    return endpoint->known.node.id;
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
    assert_int_equal(kafka_broker_of(cluster.model, &unknown).node.id, -1);
}

static void test_later_passes(void **state)
{
    struct cluster cluster = make_cluster(state);
    struct kafka_broker_peer other = make_endpoint(9);
    struct kafka_broker_peer endpoint = make_endpoint(1);

    assert_int_equal(resolve_broker(&cluster, &endpoint), -1);
    find_coordinator(&cluster, &other, 5, "10.0.0.1", 9092);
    assert_int_equal(kafka_broker_of(cluster.model, &endpoint).node.id, 5);
    /* A resolved connection keeps its ID when another broker later takes over the address. */
    assert_int_equal(resolve_broker(&cluster, &endpoint), 5);
    find_coordinator(&cluster, &other, 6, "10.0.0.1", 9092);
    assert_int_equal(kafka_broker_of(cluster.model, &endpoint).node.id, 5);
    struct kafka_broker_peer late = make_endpoint(1);
    assert_int_equal(resolve_broker(&cluster, &late), -1);
    assert_int_equal(kafka_broker_of(cluster.model, &late).node.id, -1);
}

/* Tries each pair of rules that a connection can have evidence under, with different brokers. */
static void test_strongest_rule_wins(void **state)
{
    for (enum kafka_broker_rule first = KAFKA_RULE_SERVER_NAME; first <= KAFKA_RULE_FETCH; first++) {
        for (enum kafka_broker_rule second = KAFKA_RULE_SERVER_NAME; second <= KAFKA_RULE_FETCH; second++) {
            struct cluster cluster = make_cluster(state);
            struct kafka_broker_peer peer = make_endpoint(1);
            kafka_peer_add_evidence(cluster.model, &peer, first, (struct kafka_broker_id){NULL, 1}, 1);
            kafka_peer_add_evidence(cluster.model, &peer, second, (struct kafka_broker_id){NULL, 2}, 2);
            kafka_peer_add_evidence(cluster.model, &peer, first, (struct kafka_broker_id){NULL, 1}, 3);
            assert_int_equal(resolve_broker(&cluster, &peer), first < second ? 1 : second < first ? 2 : -1);
        }
    }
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
        CAPTURE_TEST(test_hosts),        CAPTURE_TEST(test_unknown_broker),
        CAPTURE_TEST(test_later_passes), CAPTURE_TEST(test_strongest_rule_wins),
        CAPTURE_TEST(test_new_leader),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
