/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "compat.h"

#include "analyzer/report/overview/paths.h"

#include "analyzer/measure/totals.h"
#include "net/track/delivery.h"

/* Counts up to the last captured or acknowledged byte, so that packets missing from the capture are included. */
static int64_t count_bytes(const struct kafka_tcp_flow *flow)
{
    int64_t captured = flow->captured.count > 0 ? flow->captured.spans[flow->captured.count - 1].end : 0;
    int64_t size = MIN(MAX(captured, flow->acknowledged), flow->sent.end) - flow->sent.start;

    return size > 1 ? size : 0; /* a keep-alive or an uncaptured FIN looks like one byte */
}

void kafka_tcp_path_add(struct kafka_tcp_path *path, wmem_allocator_t *scope, const struct kafka_link *link)
{
    const struct kafka_tcp *tcp = link->tcp;

    if (path->first == NULL) {
        path->first = link;
        path->broker = link->broker;
    } else if (link->broker.node.id != path->broker.node.id) {
        path->broker.node.id = -1;
    }
    path->connections++;
    path->bytes_sent = kafka_add64(path->bytes_sent, count_bytes(link->client));
    path->bytes_received = kafka_add64(path->bytes_received, count_bytes(link->server));
    for (const struct kafka_tcp_flow *flow = tcp->flows; flow < tcp->flows + 2; flow++) {
        int64_t zero_windows = kafka_flow_delays(flow, KAFKA_TCP_DELAY_ZERO_WINDOW).count;
        bool is_missing = flow->last.frame == 0 && count_bytes(flow) > 0;
        kafka_add_known(&path->retransmissions, is_missing ? -1 : kafka_tcp_retransmissions(flow));
        kafka_add_known(&path->zero_windows, tcp->all->has_empty_segments && !is_missing ? zero_windows : -1);
    }
    kafka_round_trip_merge(&path->to_broker, link->client->round_trip.result);
    kafka_round_trip_merge(&path->to_client, link->server->round_trip.result);
    path->round_trip = kafka_round_trip_sum(path->to_client, path->to_broker);
    if (tcp->has_tls_data && (link->is_encrypted || tcp->is_decrypted) && !kafka_link_is_one_way(link)) {
        path->has_turns = true;
        kafka_turns_add(&path->turns, scope, link->client);
    }
}

/* Sorts encrypted paths first, then by descending bytes, and then in the order of their first connections. */
static int compare_paths(const void *one, const void *other)
{
    const struct kafka_tcp_path *a = *(const struct kafka_tcp_path *const *)one;
    const struct kafka_tcp_path *b = *(const struct kafka_tcp_path *const *)other;
    int64_t a_bytes = kafka_add64(a->bytes_sent, a->bytes_received);
    int64_t b_bytes = kafka_add64(b->bytes_sent, b->bytes_received);
    int order = (int)b->first->is_encrypted - (int)a->first->is_encrypted;

    if (order == 0) {
        order = (a_bytes < b_bytes) - (a_bytes > b_bytes);
    }
    if (order == 0) {
        order = (a->first > b->first) - (a->first < b->first);
    }
    return order;
}

wmem_array_t *kafka_tcp_paths_collect(const struct kafka_finding_report *report, struct kafka_links links)
{
    struct kafka_lru *paths = kafka_lru_new_totals(report->scope, sizeof(struct kafka_tcp_path));
    wmem_array_t *list = wmem_array_new(report->scope, sizeof(struct kafka_tcp_path *));

    for (const struct kafka_link *link = links.begin; link < links.end; link++) {
        if (link->tcp->talker == NULL) {
            continue;
        }
        struct kafka_key key = kafka_route_key(report, link, link->broker.target);
        key.category = link->is_encrypted;
        struct kafka_tcp_path *path = kafka_lru_get(paths, &key);
        if (path->first == NULL) {
            wmem_array_append(list, (const void *)&path, 1);
        }
        kafka_tcp_path_add(path, report->scope, link);
    }
    wmem_array_sort(list, compare_paths);
    return list;
}

void kafka_tcp_path_set_cells(const struct kafka_tcp_path *path, struct kafka_cell cells[KAFKA_TCP_PATH_COLUMN_COUNT])
{
    const struct kafka_round_trip round_trip = path->round_trip;
    const struct kafka_cell time = kafka_cell_nanoseconds(round_trip.time);
    const struct kafka_turns *turns = &path->turns;

    cells[KAFKA_TCP_PATH_BYTES_SENT] = kafka_cell_integer(path->bytes_sent);
    cells[KAFKA_TCP_PATH_BYTES_RECEIVED] = kafka_cell_integer(path->bytes_received);
    cells[KAFKA_TCP_PATH_RTT] = kafka_cell_if(round_trip.quality == KAFKA_ROUND_TRIP_MEASURED, time);
    cells[KAFKA_TCP_PATH_RTT_AT_MOST] = kafka_cell_if(round_trip.quality == KAFKA_ROUND_TRIP_UPPER_BOUND, time);
    cells[KAFKA_TCP_PATH_RETRANSMISSIONS] = kafka_cell_nonnegative(path->retransmissions);
    cells[KAFKA_TCP_PATH_ZERO_WINDOWS] = kafka_cell_nonnegative(path->zero_windows);
    cells[KAFKA_TCP_PATH_TURNS] = kafka_cell_if(path->has_turns, kafka_cell_integer(turns->sent.count));
    if (turns->sent.count > 0) {
        int64_t wait = kafka_turns_median_wait(turns);
        cells[KAFKA_TCP_PATH_TURN_WAIT] = kafka_cell_if(wait >= 0, kafka_cell_nanoseconds(wait));
        cells[KAFKA_TCP_PATH_TURN_SENT] = kafka_cell_integer(kafka_histogram_median(&turns->sent));
        cells[KAFKA_TCP_PATH_TURN_RECEIVED] = kafka_cell_integer(kafka_histogram_median(&turns->received));
    }
}
