/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A SYN with a new sequence number or after a FIN begins a new connection on the
 * same ports. If the capture lacks that SYN, so does a segment whose numbers cannot belong to the previous connection.
 */
#include "net/track/assign.h"

#include "net/copies.h"
#include "net/track/sources.h"

/* A sequence number this far from those of a flow exceeds common windows, so reordering does not explain it. */
#define MAX_SEQUENCE_DISTANCE (INT64_C(64) * 1024 * 1024)

/* The same after an RST. This allows for one dropped packet, and is less than Linux adds when it reuses ports. */
#define MAX_DISTANCE_AFTER_RESET 65535

uint64_t kafka_tracked_connections;

struct kafka_tcp_order {
    wmem_tree_t *by_first_frame; /* inverted frame number → struct kafka_tcp */
};

/* Returns by how many bytes a sequence number precedes (negative) or follows those of the flow, or else 0. */
static int64_t distance_from(const struct kafka_tcp_flow *flow, uint32_t sequence)
{
    int64_t offset = flow->has_origin ? kafka_tcp_offset(flow, sequence) : 0;

    /* The SYN and the FIN each take one number. */
    return offset - CLAMP(offset, -1, flow->sent.end + 1);
}

bool kafka_tcp_is_distant(const struct kafka_tcp_flow *flow, uint32_t sequence)
{
    return ABS(distance_from(flow, sequence)) > MAX_SEQUENCE_DISTANCE;
}

/* Returns whether a sequence number is too far from those of the flow. Less is tolerated once the flow has ended. */
static bool is_out_of_range(const struct kafka_tcp_flow *flow, uint32_t sequence)
{
    int64_t distance = distance_from(flow, sequence);
    bool is_reset = flow->rst.frame != 0 || kafka_tcp_peer(flow)->rst.frame != 0;
    bool may_predate_capture = distance < 0 && flow->syn.frame == 0;

    if (flow->fin.frame != 0 && !may_predate_capture) {
        return distance != 0;
    }
    if (is_reset && !may_predate_capture) {
        return ABS(distance) > MAX_DISTANCE_AFTER_RESET;
    }
    return ABS(distance) > MAX_SEQUENCE_DISTANCE;
}

static bool is_ack_out_of_range(const struct kafka_tcp_flow *flow, const struct kafka_tcp_segment *segment)
{
    return (segment->flags & KAFKA_TCP_ACK) != 0 && is_out_of_range(kafka_tcp_peer(flow), segment->acknowledgment);
}

/* Returns whether the segment belongs to another connection between the same endpoints. */
static bool reuses_ports(struct kafka_tcp_flow *flow, const struct kafka_tcp_segment *segment)
{
    if ((segment->flags & KAFKA_TCP_SYN) != 0) {
        return kafka_tcp_ensure_offset(flow, segment->sequence + 1) != 0 || flow->fin.frame != 0;
    }
    const struct kafka_tcp_flow *peer = kafka_tcp_peer(flow);
    bool has_ended = peer->fin.frame != 0 || peer->rst.frame != 0 || flow->rst.frame != 0;
    bool is_first_packet = flow->last.frame == 0 && !has_ended;
    if ((segment->flags & KAFKA_TCP_RST) != 0 || is_first_packet) {
        return false;
    }
    /* One number alone may jump ahead because the capture paused, but no data precedes the start or follows a FIN. */
    int64_t distance = distance_from(flow, segment->sequence);
    bool precedes_start = segment->length > 0 && distance < -MAX_SEQUENCE_DISTANCE;
    bool follows_fin = flow->fin.frame != 0 && distance > 0;
    bool both_jump = is_out_of_range(flow, segment->sequence) && is_ack_out_of_range(flow, segment);
    return precedes_start || follows_fin || both_jump;
}

/* Returns whether a segment with new endpoints fits a flow that has had no packets, according to the peer's. */
static bool is_missing_half(const struct kafka_tcp_flow *flow, const struct kafka_tcp_segment *segment)
{
    const struct kafka_tcp_flow *peer = kafka_tcp_peer(flow);

    if (flow->last.frame != 0 || flow->rst.frame != 0 || peer->last.frame == 0 ||
        (segment->flags & KAFKA_TCP_ACK) == 0) {
        return false;
    }
    int64_t unacknowledged = peer->sent.end - kafka_tcp_offset(peer, segment->acknowledgment);
    if (!flow->has_origin) {
        return unacknowledged == 0;
    }
    int64_t distance = kafka_tcp_offset(flow, segment->sequence) - flow->sent.end;
    bool fits_peer = unacknowledged >= -1 && unacknowledged <= KAFKA_TCP_MAX_IN_FLIGHT;
    return fits_peer && ABS(distance) <= KAFKA_TCP_MAX_IN_FLIGHT;
}

/*
 * Returns the flow of a redirected connection that the segment belongs to, or NULL. If a host redirects its own
 * connections, as for a sidecar, the client's packets are captured with the translated destination, and the server's
 * with the address that the client used.
 */
static struct kafka_tcp_flow *find_missing_half(const struct kafka_tcp_connections *all,
                                                const struct kafka_tcp_segment *segment, bool is_from_client)
{
    const struct kafka_endpoint *client_end = is_from_client ? &segment->source : &segment->destination;
    const struct kafka_endpoint *server_end = is_from_client ? &segment->destination : &segment->source;
    const struct kafka_tcp_source *source = wmem_map_lookup(all->sources, client_end);
    struct kafka_tcp_flow *client = source != NULL ? source->latest : NULL;

    if (client == NULL || !kafka_endpoints_equal(&client->sender, client_end)) {
        return NULL;
    }
    struct kafka_tcp_flow *server = kafka_tcp_peer(client);
    struct kafka_tcp_flow *half = is_from_client ? client : server;
    int score = kafka_tcp_client_score(client);
    bool is_client = score != 0 ? score > 0 : client->sender.port > server->sender.port;
    bool has_other_server = !kafka_endpoints_equal(&server->sender, server_end);
    return is_client && has_other_server && is_missing_half(half, segment) ? half : NULL;
}

bool kafka_tcp_completes_connection(const struct kafka_tcp_connections *all, const struct kafka_tcp_segment *segment)
{
    return find_missing_half(all, segment, true) != NULL || find_missing_half(all, segment, false) != NULL;
}

/* If the segment is the missing half of a redirected connection, records that and returns its flow; otherwise NULL. */
static struct kafka_tcp_flow *join_redirected(const struct kafka_tcp_connections *all,
                                              const struct kafka_tcp_segment *segment)
{
    struct kafka_tcp_flow *client = find_missing_half(all, segment, true);

    if (client != NULL) {
        client->tcp->is_redirected = true;
        client->tcp->translated = segment->destination;
        return client;
    }
    struct kafka_tcp_flow *server = find_missing_half(all, segment, false);
    if (server != NULL) {
        server->tcp->is_redirected = true;
        server->tcp->translated = server->sender;
        kafka_sources_set_sender(server, &segment->source);
    }
    return server;
}

/* Adds a connection to the list, in the order of the first frames. One that was deferred may precede others. */
static void insert_in_order(struct kafka_tcp_connections *all, struct kafka_tcp *tcp)
{
    if (all->order == NULL) {
        all->order = wmem_new(all->scope, struct kafka_tcp_order);
        all->order->by_first_frame = wmem_tree_new(all->scope);
    }
    wmem_tree_t *by_first_frame = all->order->by_first_frame;
    /* The keys are inverted, because the tree finds only the next lower one. */
    uint32_t key = ~tcp->first.frame;
    const struct kafka_tcp *later = key > 0 ? wmem_tree_lookup32_le(by_first_frame, key - 1) : NULL;

    if (later != NULL) {
        tcp->next = kafka_tcp_original(later->flows)->tcp;
        tcp->previous = tcp->next->previous;
        tcp->next->previous = tcp;
    } else {
        tcp->previous = all->newest;
        all->newest = tcp;
    }
    if (tcp->previous != NULL) {
        tcp->previous->next = tcp;
    }
    if (wmem_tree_lookup32(by_first_frame, key) == NULL) {
        wmem_tree_insert32(by_first_frame, key, tcp);
    }
}

static struct kafka_tcp_flow *add_connection(struct kafka_tcp_connections *all, const struct kafka_tcp_segment *segment)
{
    struct kafka_tcp *tcp = wmem_new(all->scope, struct kafka_tcp);

    *tcp = (struct kafka_tcp){.all = all, .first = segment->at, .flows = {{.tcp = tcp}, {.tcp = tcp}}};
    kafka_sources_set_sender(&tcp->flows[0], &segment->source);
    kafka_sources_set_sender(&tcp->flows[1], &segment->destination);
    insert_in_order(all, tcp);
    kafka_tracked_connections++;
    return &tcp->flows[0];
}

/*
 * Returns the segment's flow in the connection that `current` has replaced, if the segment fits that; otherwise NULL.
 * The segment may be late, or the capture may have both sides of a firewall that rewrites sequence numbers.
 */
static struct kafka_tcp_flow *find_replaced(const struct kafka_tcp *current, const struct kafka_tcp_segment *segment)
{
    if (current->replaced == NULL || (segment->flags & KAFKA_TCP_SYN) != 0) {
        return NULL;
    }
    struct kafka_tcp_flow *flow = kafka_tcp_select_flow(current->replaced, &segment->source, &segment->destination);
    bool fits = flow->has_origin && !is_out_of_range(flow, segment->sequence) && !is_ack_out_of_range(flow, segment);
    return fits ? flow : NULL;
}

/* Returns whether both numbers of a segment lie within what a connection has sent so far. */
static bool continues(struct kafka_tcp *tcp, const struct kafka_tcp_segment *segment)
{
    const struct kafka_tcp_flow *flow = kafka_tcp_select_flow(tcp, &segment->source, &segment->destination);
    bool has_ack = (segment->flags & KAFKA_TCP_ACK) != 0;

    return distance_from(flow, segment->sequence) == 0 &&
           (!has_ack || distance_from(kafka_tcp_peer(flow), segment->acknowledgment) == 0);
}

/* Returns whether a single packet has replaced a connection, and the segment shows that this connection goes on. */
static bool disproves_reuse(struct kafka_tcp *tcp, const struct kafka_tcp_segment *segment)
{
    bool has_one_packet = tcp->flows[0].last.frame == tcp->first.frame && tcp->flows[1].last.frame == 0;

    if (tcp->replaced == NULL || !has_one_packet || (segment->flags & (KAFKA_TCP_SYN | KAFKA_TCP_RST)) != 0) {
        return false;
    }
    return find_replaced(tcp, segment) != NULL && continues(tcp->replaced, segment) && !continues(tcp, segment);
}

struct kafka_tcp_flow *kafka_tcp_ensure_flow(struct kafka_tcp_connections *all, const struct kafka_tcp_segment *segment)
{
    struct kafka_tcp_flow *current = kafka_tcp_find(all, &segment->source, &segment->destination);

    if (current != NULL && !reuses_ports(current, segment) && !disproves_reuse(current->tcp, segment)) {
        return current;
    }
    const struct kafka_endpoint key[2] = {segment->source, segment->destination};
    struct kafka_tcp_flow *flow = current != NULL ? find_replaced(current->tcp, segment) : NULL;
    if (flow == NULL) {
        flow = join_redirected(all, segment);
    }
    if (flow == NULL) {
        flow = add_connection(all, segment);
    }
    if (current != NULL) {
        flow->tcp->replaced = current->tcp;
    }
    wmem_map_insert(all->by_endpoints, wmem_memdup(all->scope, key, sizeof key), flow->tcp);
    return flow;
}
