/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "net/track/sources.h"

#include "containers/hash.h"

void kafka_sources_set_sender(struct kafka_tcp_flow *flow, const struct kafka_endpoint *sender)
{
    struct kafka_tcp_connections *all = flow->tcp->all;

    flow->sender = *sender;
    flow->source = wmem_map_lookup(all->sources, sender);
    if (flow->source == NULL) {
        flow->source = wmem_new0(all->scope, struct kafka_tcp_source);
        wmem_map_insert(all->sources, wmem_memdup(all->scope, sender, sizeof *sender), flow->source);
    }
    flow->source->latest = flow;
    flow->restarts = flow->source->restarts;
}

/* Sets flow->named if the flow is that of a server with a name. */
static void find_named_source(struct kafka_tcp_flow *flow)
{
    struct kafka_tcp_source *source = flow->source;
    const struct kafka_tcp *tcp = flow->tcp;

    if (tcp->server_name == NULL || flow == tcp->client || flow->named != NULL) {
        return;
    }
    if (source->by_name == NULL) {
        source->by_name = wmem_map_new(tcp->all->scope, kafka_direct_hash, g_direct_equal);
    }
    flow->named = wmem_map_lookup(source->by_name, tcp->server_name);
    if (flow->named == NULL) {
        flow->named = wmem_new0(tcp->all->scope, struct kafka_tcp_source);
        source->sole_name = wmem_map_size(source->by_name) == 0 ? tcp->server_name : NULL;
        wmem_map_insert(source->by_name, tcp->server_name, flow->named);
        if (!wmem_map_contains(tcp->all->name_uses, tcp->server_name)) {
            wmem_map_insert(tcp->all->name_uses, tcp->server_name, wmem_new0(tcp->all->scope, struct kafka_name_use));
        }
        source->use = flow->named->use = wmem_map_lookup(tcp->all->name_uses, tcp->server_name);
    }
}

/* Marks a source that is the first to close a connection, or has not answered a SYN. */
static void track_interruption(const struct kafka_tcp_flow *flow, const struct kafka_tcp_segment *segment)
{
    const struct kafka_tcp_flow *peer = kafka_tcp_peer(flow);

    flow->source->is_interrupted |=
        (segment->flags & (KAFKA_TCP_FIN | KAFKA_TCP_RST)) != 0 && peer->fin.frame == 0 && peer->tls.alert.frame == 0;
    peer->source->is_interrupted |=
        (segment->flags & (KAFKA_TCP_SYN | KAFKA_TCP_ACK)) == KAFKA_TCP_SYN && kafka_tcp_is_syn_retry(flow, segment);
}

void kafka_sources_track_segment(struct kafka_tcp_flow *flow, const struct kafka_tcp_segment *segment)
{
    find_named_source(flow);
    track_interruption(flow, segment);
}

/* Tracks new data from a server with a name. */
static void track_named_source(const struct kafka_tcp_flow *flow, const struct kafka_frame_time *now)
{
    struct kafka_name_use *use = flow->named->use;

    if (flow->segments > 1 && use->latest != NULL && !kafka_addresses_equal(&use->latest->sender, &flow->sender)) {
        use->concurrent[0] = use->latest->source;
        use->concurrent[1] = flow->source;
    }
    use->latest = flow;
    kafka_tcp_track_source(flow->named, now, false);
}

void kafka_sources_track_data(struct kafka_tcp_flow *flow, const struct kafka_frame_time *now)
{
    bool is_first = flow->segments == 1;

    kafka_tcp_track_source(flow->source, now, is_first && kafka_tcp_peer(flow)->syn.frame != 0);
    if (is_first) {
        flow->restarts = flow->source->restarts;
    }
    if (flow->named != NULL && flow->leg.original == NULL) {
        track_named_source(flow, now);
    }
}

void kafka_sources_track_empty(const struct kafka_tcp_flow *flow, const struct kafka_frame_time *now)
{
    kafka_tcp_track_sign_of_life(flow->source, now);
    if (flow->named != NULL) {
        kafka_tcp_track_sign_of_life(flow->named, now);
    }
}

const char *kafka_tcp_server_name(const struct kafka_tcp_flow *server)
{
    const struct kafka_tcp_source *source = server->source;
    const struct kafka_tcp_source *const *pair = source->sole_name != NULL ? source->use->concurrent : NULL;

    /* Ignore a name that two addresses serve concurrently, unless one also serves other names, as a router does. */
    if (pair != NULL && pair[0] != NULL && pair[0]->sole_name != NULL && pair[1]->sole_name != NULL) {
        return NULL;
    }
    return server->has_origin || server->tcp->talker != NULL ? server->tcp->server_name : source->sole_name;
}
