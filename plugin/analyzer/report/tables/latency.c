/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "compat.h"

#include "analyzer/report/tables/tables.h"

#include "containers/hash.h"
#include "analyzer/findings/lru.h"
#include "history/times.h"
#include "model/clusters.h"

enum {
    COLUMN_BROKER,
    COLUMN_CLIENT_ID,
    COLUMN_TOPIC,
    COLUMN_API,
    COLUMN_REQUESTS,
    COLUMN_MIN,
    COLUMN_P50,
    COLUMN_P95,
    COLUMN_P99,
    COLUMN_MAX,
    COLUMN_QUEUED,
    COLUMN_THROTTLED,
    COLUMN_WAITING,
    COLUMN_NETWORK,
    COLUMN_TRANSFER,
    COLUMN_UNKNOWN,
    COLUMN_ROUND_TRIP,
    COLUMN_ROUND_TRIP_UNKNOWN,
    COLUMN_CLUSTER_ID,
    COLUMN_COUNT
};

static const struct kafka_column columns[COLUMN_COUNT] = {
    [COLUMN_BROKER] = {"broker", KAFKA_CELL_BROKER, "Broker ID", .text = KAFKA_SHOW_ALWAYS, .shows_address = true,
                       .only_with = "by=broker"},
    [COLUMN_CLIENT_ID] = {"client_id", KAFKA_CELL_STRING, "Client ID", .text = KAFKA_SHOW_ALWAYS,
                          .only_with = "by=client"},
    [COLUMN_TOPIC] = {"topic", KAFKA_CELL_TOPIC, "Topic name", .text = KAFKA_SHOW_ALWAYS, .only_with = "by=topic"},
    [COLUMN_API] = {"api", KAFKA_CELL_STRING, "API name", .text = KAFKA_SHOW_ALWAYS},
    [COLUMN_REQUESTS] = {"requests", KAFKA_CELL_INTEGER, "Number of answered requests", .text = KAFKA_SHOW_ALWAYS},
    [COLUMN_MIN] = {"min", KAFKA_CELL_SECONDS, "Minimum processing time", .text = KAFKA_SHOW_IF_ROOM},
    [COLUMN_P50] = {"p50", KAFKA_CELL_SECONDS, "Median processing time", .text = KAFKA_SHOW_ALWAYS},
    [COLUMN_P95] = {"p95", KAFKA_CELL_SECONDS, "95th percentile of the processing time", .text = KAFKA_SHOW_IF_ROOM},
    [COLUMN_P99] = {"p99", KAFKA_CELL_SECONDS, "99th percentile of the processing time", .text = KAFKA_SHOW_ALWAYS},
    [COLUMN_MAX] = {"max", KAFKA_CELL_SECONDS, "Maximum processing time", .text = KAFKA_SHOW_ALWAYS},
    [COLUMN_QUEUED] = {"queued", KAFKA_CELL_SECONDS, "Total time queued behind earlier requests",
                       .text = KAFKA_SHOW_IF_NOTABLE},
    [COLUMN_THROTTLED] = {"throttled", KAFKA_CELL_SECONDS, "Total time throttled", .text = KAFKA_SHOW_IF_NOTABLE},
    [COLUMN_WAITING] = {"waiting", KAFKA_CELL_SECONDS, "Total time waiting for data, followers or group members",
                        .text = KAFKA_SHOW_IF_NOTABLE},
    [COLUMN_NETWORK] = {"network", KAFKA_CELL_SECONDS, "Total time lost to TCP retransmissions or late ACKs",
                        .text = KAFKA_SHOW_IF_NOTABLE},
    [COLUMN_TRANSFER] = {"transfer", KAFKA_CELL_SECONDS, "Total time transferring responses",
                         .text = KAFKA_SHOW_IF_NOTABLE},
    [COLUMN_UNKNOWN] = {"unknown", KAFKA_CELL_SECONDS, "Total time that cannot be attributed",
                        .text = KAFKA_SHOW_IF_NOTABLE},
    [COLUMN_ROUND_TRIP] = {"round_trip", KAFKA_CELL_SECONDS, "Total time on the way to the broker and back",
                           .text = KAFKA_SHOW_IF_NOTABLE},
    [COLUMN_ROUND_TRIP_UNKNOWN] = {"round_trip_unknown", KAFKA_CELL_INTEGER,
                                   "Requests whose other times include the round trip, because it is unknown",
                                   .text = KAFKA_SHOW_NEVER},
    [COLUMN_CLUSTER_ID] = {"cluster_id", KAFKA_CELL_STRING, "Cluster ID of the broker", .text = KAFKA_SHOW_NEVER,
                           .only_with = "by=broker"},
};

enum { OPTION_BY };
enum { BY_BROKER, BY_CLIENT, BY_TOPIC };

static const struct kafka_option options[] = {
    [OPTION_BY] = {"by", KAFKA_OPTION_CHOICE, "How to group requests", .default_value = "broker",
                   .choices = "broker|client|topic"},
};

/* The totals of a row. WITHOUT_ROUND_TRIP counts requests. */
enum {
    PROCESSING,
    QUEUED,
    THROTTLED,
    WAITING,
    NETWORK,
    TRANSFER,
    UNKNOWN,
    ROUND_TRIP,
    WITHOUT_ROUND_TRIP,
    COMPONENT_COUNT
};

/* All members are interned. At most one of the last three is set. */
struct key {
    const char *api;
    const struct kafka_broker_peer *broker;
    const char *client_id;
    const struct kafka_topic *topic;
};

/* The response times of one row, in nanoseconds. */
struct series {
    struct key key;
    GArray *processing; /* int64_t */
    int64_t totals[COMPONENT_COUNT];
    const char *cluster; /* label (model/clusters.h); a load balancer may lead to several */
};

struct latency {
    GHashTable *series; /* struct key → struct series */
    const struct kafka_tapped *message;
    bool lacks_round_trip;
};

static unsigned hash_key(const void *key)
{
    return kafka_hash(key, sizeof(struct key));
}

static gboolean keys_equal(const void *a, const void *b)
{
    return memcmp(a, b, sizeof(struct key)) == 0;
}

static void free_series(void *data)
{
    struct series *series = data;

    g_array_unref(series->processing);
    g_free(series);
}

/* Returns the series that received the samples. */
static struct series *add_samples(GHashTable *all, const struct key *key, const void *samples, unsigned count,
                                  const int64_t totals[COMPONENT_COUNT])
{
    struct series *series = g_hash_table_lookup(all, key);

    if (series == NULL) {
        series = g_new0(struct series, 1);
        series->key = *key;
        series->processing = g_array_new(FALSE, FALSE, sizeof(int64_t));
        g_hash_table_insert(all, &series->key, series);
    }
    g_array_append_vals(series->processing, samples, count);
    for (size_t i = 0; i < COMPONENT_COUNT; i++) {
        series->totals[i] += CLAMP(totals[i], 0, INT64_MAX - series->totals[i]);
    }
    return series;
}

static void add_response(struct latency *latency, struct key key)
{
    const struct kafka_exchange *exchange = latency->message->pdu->exchange;
    const struct kafka_times times = kafka_times_get(exchange);
    const nstime_t elapsed = kafka_response_time(exchange, &latency->message->pinfo->abs_ts);
    int64_t processing = MAX(kafka_times_processing(&times, &elapsed), 0);
    const int64_t components[COMPONENT_COUNT] = {processing,    times.queued,     times.throttled,
                                                 times.waiting, times.network,    times.transfer,
                                                 times.unknown, times.round_trip, !times.has_round_trip};
    key.api = kafka_api_text(exchange->api_key);
    latency->lacks_round_trip |= !times.has_round_trip;
    (void)add_samples(latency->series, &key, &processing, 1, components);
}

static void on_topic(void *latency, const struct kafka_topic *topic)
{
    add_response(latency, (struct key){.topic = topic});
}

static void on_message(struct kafka_table_run *run, const struct kafka_tapped *message)
{
    struct latency *latency = run->state;

    if (message->pdu->kind != KAFKA_PDU_RESPONSE || message->pdu->exchange == NULL) {
        return;
    }
    latency->message = message;
    if (run->options[OPTION_BY].number == BY_BROKER) {
        add_response(latency, (struct key){.broker = &message->connection->broker});
    } else if (run->options[OPTION_BY].number == BY_CLIENT) {
        add_response(latency, (struct key){.client_id = kafka_identity_name(message, KAFKA_IDENTITY_CLIENT_ID)});
    } else {
        kafka_each_topic(message, on_topic, latency);
    }
}

static int compare_times(const void *a, const void *b)
{
    int64_t left = *(const int64_t *)a;
    int64_t right = *(const int64_t *)b;

    return (left > right) - (left < right);
}

static const char *key_name(const struct key *key)
{
    if (key->broker != NULL) {
        return kafka_table_broker(key->broker).address;
    }
    if (key->topic != NULL) {
        return key->topic->text;
    }
    return key->client_id;
}

/* Sorts by descending total processing time. */
static int compare_series(const void *a, const void *b)
{
    const struct series *left = a;
    const struct series *right = b;
    int order = compare_times(&right->totals[PROCESSING], &left->totals[PROCESSING]);

    if (order == 0) {
        order = strcmp(left->key.api, right->key.api);
    }
    if (order == 0) {
        order = g_strcmp0(key_name(&left->key), key_name(&right->key));
    }
    return order;
}

/* Returns a nearest-rank percentile. */
static int64_t percentile(const GArray *sorted, unsigned percent)
{
    unsigned rank = (unsigned)(((uint64_t)sorted->len * percent + 99) / 100);

    return g_array_index(sorted, int64_t, rank > 0 ? rank - 1 : 0);
}

static void add_row(void *data, void *run)
{
    struct series *series = data;

    g_array_sort(series->processing, compare_times);
    const struct kafka_cell row[COLUMN_COUNT] = {
        [COLUMN_BROKER] = kafka_cell_broker(series->key.broker),
        [COLUMN_CLIENT_ID] = kafka_cell_string(series->key.client_id),
        [COLUMN_TOPIC] = kafka_cell_topic(series->key.topic),
        [COLUMN_API] = kafka_cell_string(series->key.api),
        [COLUMN_REQUESTS] = kafka_cell_integer(series->processing->len),
        [COLUMN_MIN] = kafka_cell_nanoseconds(percentile(series->processing, 0)),
        [COLUMN_P50] = kafka_cell_nanoseconds(percentile(series->processing, 50)),
        [COLUMN_P95] = kafka_cell_nanoseconds(percentile(series->processing, 95)),
        [COLUMN_P99] = kafka_cell_nanoseconds(percentile(series->processing, 99)),
        [COLUMN_MAX] = kafka_cell_nanoseconds(percentile(series->processing, 100)),
        [COLUMN_QUEUED] = kafka_cell_nanoseconds(series->totals[QUEUED]),
        [COLUMN_THROTTLED] = kafka_cell_nanoseconds(series->totals[THROTTLED]),
        [COLUMN_WAITING] = kafka_cell_nanoseconds(series->totals[WAITING]),
        [COLUMN_NETWORK] = kafka_cell_nanoseconds(series->totals[NETWORK]),
        [COLUMN_TRANSFER] = kafka_cell_nanoseconds(series->totals[TRANSFER]),
        [COLUMN_UNKNOWN] = kafka_cell_nanoseconds(series->totals[UNKNOWN]),
        [COLUMN_ROUND_TRIP] = kafka_cell_if(series->totals[WITHOUT_ROUND_TRIP] < series->processing->len,
                                            kafka_cell_nanoseconds(series->totals[ROUND_TRIP])),
        [COLUMN_ROUND_TRIP_UNKNOWN] = kafka_cell_integer(series->totals[WITHOUT_ROUND_TRIP]),
        [COLUMN_CLUSTER_ID] = kafka_cell_string(kafka_cluster_id(series->cluster)),
    };
    kafka_run_add_row(run, row);
}

/* Returns the connection that stands for all those to the same broker: the one with the lowest address so far. */
static const struct kafka_broker_peer *find_representative(struct kafka_lru *brokers,
                                                           const struct kafka_broker_peer *peer)
{
    const struct kafka_broker broker = kafka_table_broker(peer);
    const struct kafka_key key = kafka_broker_key(&broker);
    const struct kafka_broker_peer **lowest = (const struct kafka_broker_peer **)kafka_lru_get(brokers, &key);

    if (*lowest == NULL || g_strcmp0(broker.address, kafka_table_broker(*lowest).address) < 0) {
        *lowest = peer;
    }
    return *lowest;
}

static void finish(struct kafka_table_run *run)
{
    struct latency *latency = run->state;
    GHashTable *merged = g_hash_table_new_full(hash_key, keys_equal, NULL, free_series);
    struct kafka_lru *brokers = kafka_lru_new_totals(run->scope, sizeof(struct kafka_broker_peer *));
    GList *all = g_hash_table_get_values(latency->series);

    for (const GList *each = all; each != NULL; each = each->next) {
        (void)find_representative(brokers, ((const struct series *)each->data)->key.broker);
    }
    for (; all != NULL; all = g_list_delete_link(all, all)) {
        const struct series *series = all->data;
        struct key resolved = series->key;
        resolved.broker = find_representative(brokers, resolved.broker);
        resolved.topic = kafka_use_topic_name(resolved.topic);
        struct series *sum =
            add_samples(merged, &resolved, series->processing->data, series->processing->len, series->totals);
        sum->cluster = kafka_clusters_join(sum->cluster, kafka_table_broker(series->key.broker).node.cluster);
    }
    kafka_run_add_sorted(run, merged, compare_series, add_row);
    g_hash_table_destroy(merged);
    if (run->rows->len > 0 && kafka_format_is_text(run->writer->format)) {
        KAFKA_NOTE(&run->warnings, "legend",
                   latency->lacks_round_trip
                       ? "min to max are processing times plus any unknown round trip, without a Fetch's wait for "
                         "data; the other times are totals"
                       : "min to max are the broker's processing times, without a Fetch's wait for data; the "
                         "other times are totals");
    }
}

static void init(struct kafka_table_run *run)
{
    struct latency *latency = run->state;

    latency->series = g_hash_table_new_full(hash_key, keys_equal, NULL, free_series);
}

static void clear(struct kafka_table_run *run)
{
    struct latency *latency = run->state;

    g_hash_table_destroy(latency->series);
}

const struct kafka_table kafka_latency_table = {
    .name = "kafka,latency",
    .title = "Latency",
    .columns = columns,
    .column_count = array_length(columns),
    .options = options,
    .option_count = array_length(options),
    .state_size = sizeof(struct latency),
    .init = init,
    .on_message = on_message,
    .finish = finish,
    .clear = clear,
};
