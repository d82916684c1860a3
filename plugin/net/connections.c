/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "net/connections.h"

#include "containers/hash.h"

/* A longer silence counts as a pause of the capture, because consumers send heartbeats more often by default. */
#define MAX_CAPTURE_PAUSE (6000 * KAFKA_MILLISECOND)

struct kafka_tcp_connections *kafka_tcp_connections_new(wmem_allocator_t *scope)
{
    struct kafka_tcp_connections *all = wmem_new0(scope, struct kafka_tcp_connections);

    all->scope = scope;
    all->by_endpoints = wmem_map_new(scope, kafka_endpoint_pair_hash, kafka_endpoint_pairs_equal);
    all->sources = wmem_map_new(scope, kafka_endpoint_hash, kafka_endpoints_equal);
    all->name_uses = wmem_map_new(scope, kafka_direct_hash, g_direct_equal);
    all->tls_failures = wmem_map_new(scope, kafka_direct_hash, g_direct_equal);
    all->server_names = wmem_map_new(scope, kafka_str_hash, g_str_equal);
    return all;
}

int64_t kafka_tcp_ensure_offset(struct kafka_tcp_flow *flow, uint32_t sequence)
{
    if (!flow->has_origin) {
        flow->has_origin = true;
        flow->origin = sequence;
    }
    return kafka_tcp_offset(flow, sequence);
}

int kafka_tcp_client_score(const struct kafka_tcp_flow *flow)
{
    bool (*is_kafka_port)(uint16_t port) = flow->tcp->all->is_kafka_port;

    if (flow->tcp->client != NULL) {
        return flow->tcp->client == flow ? 3 : -3;
    }
    return is_kafka_port != NULL ? is_kafka_port(kafka_tcp_peer(flow)->sender.port) - is_kafka_port(flow->sender.port)
                                 : 0;
}

struct kafka_tcp_flow *kafka_tcp_select_flow(struct kafka_tcp *tcp, const struct kafka_endpoint *source,
                                             const struct kafka_endpoint *destination)
{
    /* Check both endpoints, because in a redirected connection only the client's may match. */
    bool is_first = kafka_endpoints_equal(&tcp->flows[0].sender, source) ||
                    kafka_endpoints_equal(&tcp->flows[1].sender, destination);

    return &tcp->flows[is_first ? 0 : 1];
}

struct kafka_tcp_flow *kafka_tcp_find(const struct kafka_tcp_connections *all, const struct kafka_endpoint *source,
                                      const struct kafka_endpoint *destination)
{
    const struct kafka_endpoint key[2] = {*source, *destination};
    struct kafka_tcp *tcp = wmem_map_lookup(all->by_endpoints, key);

    return tcp != NULL ? kafka_tcp_select_flow(tcp, source, destination) : NULL;
}

bool kafka_tcp_is_syn_retry(const struct kafka_tcp_flow *flow, const struct kafka_tcp_segment *syn)
{
    return flow->syn_count > 0 && kafka_time_between(&flow->last.time, &syn->at.time) >= KAFKA_TCP_MIN_LOSS_TIME;
}

bool kafka_tcp_is_complete(const struct kafka_tcp_flow *flow)
{
    return flow->defects.truncated.count == 0 && !kafka_tcp_lacks(flow, flow->sent);
}

void kafka_tcp_track_time(struct kafka_tcp_connections *all, const struct kafka_tcp_segment *segment)
{
    if (!all->has_segments) {
        all->has_segments = true;
        all->first_time = segment->at.time;
    }
    if (kafka_time_between(&all->last_time, &segment->at.time) > MAX_CAPTURE_PAUSE) {
        all->pause_frame = segment->at.frame;
    }
    all->last_time = segment->at.time;
    all->has_empty_segments |= segment->length == 0;
}
