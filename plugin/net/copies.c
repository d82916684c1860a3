/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Each captured version of a translated connection is a leg. The SYN and the first KAFKA_MAX_SIGHTINGS segments of each
 * flow are stored by their sequence and acknowledgment numbers. A segment of another connection with the same numbers
 * links the two if it has the same TCP timestamp and is within MAX_DELAY. Without timestamps, it must have the same
 * first KAFKA_COMPARED_BYTES, be within MAX_FORWARDING_DELAY, and precede the reply. Connections from different ports
 * of one client address are not linked.
 *
 * The original is the leg that sees the client's segments first. If the legs were linked by a server's segment, the
 * choice is provisional, and the client's next data may reverse it.
 */
#include "net/copies.h"

#include "containers/hash.h"
#include "wire/cursor.h"

/*
 * Maximum time between two copies of a segment. With a TCP timestamp, it allows for the offset between two hosts'
 * clocks; otherwise only for forwarding.
 */
#define MAX_DELAY            (50 * KAFKA_MILLISECOND)
#define MAX_FORWARDING_DELAY (KAFKA_MILLISECOND / 2)

/* The latest segment with a given sequence and acknowledgment number. */
struct stored {
    struct kafka_sighting sighting;
    struct kafka_tcp_flow *flow;
};

struct kafka_sightings {
    wmem_map_t *by_numbers; /* kafka_sighting_numbers() → struct stored */
};

static struct stored *find_stored(const struct kafka_tcp_connections *all, const struct kafka_tcp_segment *segment)
{
    int64_t numbers = kafka_sighting_numbers(segment);

    return all->sightings != NULL ? wmem_map_lookup(all->sightings->by_numbers, &numbers) : NULL;
}

static void add_stored(struct kafka_tcp_connections *all, const struct stored *stored)
{
    struct stored *copy = wmem_memdup(all->scope, stored, sizeof *stored);

    if (all->sightings == NULL) {
        all->sightings = wmem_new(all->scope, struct kafka_sightings);
        all->sightings->by_numbers = wmem_map_new(all->scope, kafka_int64_hash, g_int64_equal);
    }
    wmem_map_insert(all->sightings->by_numbers, &copy->sighting.numbers, copy);
}

struct kafka_sighting kafka_sighting_of(const struct kafka_tcp_segment *segment)
{
    uint64_t content = segment->timestamp;

    if (!segment->has_timestamp) {
        content = kafka_fingerprint(segment->flags & (KAFKA_TCP_SYN | KAFKA_TCP_FIN), segment->payload,
                                    MIN(segment->captured, KAFKA_COMPARED_BYTES));
    }
    return (struct kafka_sighting){kafka_sighting_numbers(segment), content, segment->has_timestamp, segment->at};
}

bool kafka_sighting_matches(const struct kafka_sighting *sighting, const struct kafka_tcp_segment *segment)
{
    /* Do not match an RST, because its sequence numbers may be zero. */
    if (sighting->numbers != kafka_sighting_numbers(segment) || (segment->flags & KAFKA_TCP_RST) != 0) {
        return false;
    }
    if (sighting->has_timestamp != segment->has_timestamp || sighting->content != kafka_sighting_of(segment).content) {
        return false;
    }
    int64_t delay = ABS(kafka_time_between(&sighting->at.time, &segment->at.time));
    return delay <= (segment->has_timestamp ? MAX_DELAY : MAX_FORWARDING_DELAY);
}

bool kafka_copies_has_sighting(const struct kafka_tcp_connections *all, const struct kafka_tcp_segment *segment)
{
    const struct stored *stored = find_stored(all, segment);

    return stored != NULL && kafka_sighting_matches(&stored->sighting, segment);
}

struct kafka_tcp_flow *kafka_tcp_original(const struct kafka_tcp_flow *leg)
{
    struct kafka_tcp_flow *flow = kafka_tcp_peer(kafka_tcp_peer(leg));

    while (flow->leg.original != NULL) {
        /* Shorten the path for the next call. */
        if (flow->leg.original->leg.original != NULL) {
            flow->leg.original = flow->leg.original->leg.original;
        }
        flow = flow->leg.original;
    }
    return flow;
}

/*
 * Returns whether two captured legs of one flow were sent by the client. Either leg may show it. Without evidence, the
 * side with the higher port is the client.
 */
static bool is_client(const struct kafka_tcp_flow *one, const struct kafka_tcp_flow *other)
{
    int score = kafka_tcp_client_score(one) + kafka_tcp_client_score(other);

    if (score != 0) {
        return score > 0;
    }
    return MAX(one->sender.port, other->sender.port) >
           MAX(kafka_tcp_peer(one)->sender.port, kafka_tcp_peer(other)->sender.port);
}

/* Returns whether a segment of `flow` was seen before. Without timestamps, the bytes may match by chance. */
static bool is_same_segment(const struct stored *first, const struct kafka_tcp_flow *flow,
                            const struct kafka_tcp_segment *segment)
{
    const struct kafka_tcp_flow *receiver = kafka_tcp_peer(first->flow);

    if (!kafka_sighting_matches(&first->sighting, segment)) {
        return false;
    }
    bool is_answered = MAX(receiver->last.frame, receiver->rst.frame) > first->sighting.at.frame;
    bool has_own_handshake =
        first->flow->syn.frame != 0 && flow->syn.frame != 0 && flow->syn.frame != segment->at.frame;
    return segment->has_timestamp || (!is_answered && !has_own_handshake);
}

/* Makes the connection of `client` a copy of that of `original`. Both are client flows, and neither is a copy yet. */
static void make_copy(struct kafka_tcp_flow *client, struct kafka_tcp_flow *original)
{
    struct kafka_tcp *copy = client->tcp;
    struct kafka_tcp_flow *flows[][2] = {{client, original}, {kafka_tcp_peer(client), kafka_tcp_peer(original)}};
    const struct kafka_endpoint *server = copy->translated.length > 0 ? &copy->translated : &flows[1][0]->sender;

    if (!kafka_endpoints_equal(server, &flows[1][1]->sender)) {
        original->tcp->translated = *server;
    }
    original->tcp->has_copy = true;
    for (size_t i = 0; i < G_N_ELEMENTS(flows); i++) {
        struct kafka_tcp_flow *from = flows[i][0];
        struct kafka_tcp_flow *to = flows[i][1];
        int64_t end =
            from->decoding.decoded.count > 0 ? from->decoding.decoded.spans[from->decoding.decoded.count - 1].end : 0;
        if (MAX(end, from->leg.counted_end) > 0 && to->has_origin) {
            to->leg.counted_end = kafka_tcp_offset(to, from->origin + (uint32_t)MAX(end, from->leg.counted_end));
        }
        from->leg.original = to;
        from->source = wmem_new0(copy->all->scope, struct kafka_tcp_source);
    }
    if (copy->previous != NULL) {
        copy->previous->next = copy->next;
    }
    *(copy->next != NULL ? &copy->next->previous : &copy->all->newest) = copy->previous;
}

/*
 * Makes a copy the original, after it has seen the client's data first. The leg that seemed to be the client's may
 * carry only responses, as on a bridge that translates addresses.
 */
static void promote(struct kafka_tcp_flow *client, struct kafka_tcp_flow *original)
{
    struct kafka_tcp *tcp = client->tcp;

    for (struct kafka_tcp_flow *flow = tcp->flows; flow < tcp->flows + 2; flow++) {
        flow->leg.original = NULL;
        flow->source = wmem_map_lookup(tcp->all->sources, &flow->sender);
    }
    tcp->previous = original->tcp;
    tcp->next = original->tcp->next;
    *(tcp->next != NULL ? &tcp->next->previous : &tcp->all->newest) = tcp;
    original->tcp->next = tcp;
    tcp->is_client_side = true;
    make_copy(original, client);
}

static void track_copy(struct kafka_tcp_flow *flow, const struct kafka_tcp_segment *segment)
{
    struct kafka_tcp_flow *original = kafka_tcp_original(flow);

    if (segment->length == 0 || !original->has_origin || !is_client(original, flow)) {
        return;
    }
    int64_t start = kafka_tcp_offset(original, segment->sequence);
    if (start >= original->sent.end && !original->tcp->is_client_side) {
        promote(flow, original);
        return;
    }
    original->tcp->is_client_side = true;
    original->leg.copied_end = MAX(original->leg.copied_end, start + segment->length);
}

/*
 * Links two legs that saw a segment in this order. The one nearest to the client becomes the original: it is the first
 * to see the client's segments, and the last to see the server's.
 */
static void link_legs(struct kafka_tcp_flow *first, struct kafka_tcp_flow *second)
{
    bool is_from_client = is_client(first, second);
    struct kafka_tcp_flow *one = is_from_client ? first : kafka_tcp_peer(first);
    struct kafka_tcp_flow *other = is_from_client ? second : kafka_tcp_peer(second);

    /* Reject the match if only the client's port differs, because translation would also change its address. */
    if (kafka_addresses_equal(&one->sender, &other->sender) && one->sender.port != other->sender.port) {
        return;
    }
    one->tcp->is_client_side |= is_from_client;
    if (one->tcp->is_client_side || (one->last.frame != 0 && other->last.frame == 0)) {
        make_copy(other, one);
    } else {
        make_copy(one, other);
    }
}

void kafka_copies_track(struct kafka_tcp_flow *flow, const struct kafka_tcp_segment *segment)
{
    struct kafka_tcp_connections *all = flow->tcp->all;
    bool is_usable = (segment->flags & KAFKA_TCP_RST) == 0 && flow->leg.original == NULL;
    bool is_early = flow->leg.sightings < KAFKA_MAX_SIGHTINGS || (segment->flags & KAFKA_TCP_SYN) != 0;
    struct stored *earlier = is_usable ? find_stored(all, segment) : NULL;

    if (flow->leg.original != NULL && (segment->flags & KAFKA_TCP_RST) == 0) {
        track_copy(flow, segment);
    }
    if (!is_usable || (earlier == NULL && !is_early)) {
        return;
    }
    const struct stored now = {kafka_sighting_of(segment), flow};
    if (earlier == NULL) {
        add_stored(all, &now);
        flow->leg.sightings++;
        return;
    }
    struct kafka_tcp_flow *first = kafka_tcp_original(earlier->flow);
    if (first->tcp != flow->tcp && is_same_segment(earlier, flow, segment)) {
        link_legs(first, flow);
    }
    if (is_early && flow->leg.original == NULL) {
        *earlier = now;
    }
}
