/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Follows the sequence and acknowledgment numbers of each flow (one direction of a connection), and infers:
 * - Port reuse: a SYN with a new sequence number or after a FIN begins a new connection. If the capture lacks that SYN,
 *   so does a segment whose numbers cannot belong to the previous connection.
 * - An ignored RST: both sides exchange new data MIN_SURVIVAL or more after it. An ignored FIN: data continues there.
 * - The client: the side that sends the SYN, or else the first TLS handshake record or Kafka request.
 * - Network loss: the first unacknowledged byte is retransmitted after MIN_LOSS_TIME or more, with the window open.
 * - A late ACK: a burst is acknowledged after KAFKA_TCP_LATE_ACK or more, without a loss or a zero window.
 * - A capture drop: bytes are acknowledged, but are not in the capture.
 *
 * Some captures have ACKs before their data (has_early_acks), so a later segment can retract a drop or a late ACK.
 */
#include "net/connections.h"

#include <string.h>

#include "containers/hash.h"
#include "wire/guess.h"
#include "wire/tls.h"

/*
 * Limits the turns in which `head_end` advances. The rest of one message can alternate with the peer's pipelined
 * messages, of which there are five by default.
 */
#define MAX_HEAD_TURNS 12

/* A sequence number this far from those of a flow exceeds common windows, so reordering does not explain it. */
#define MAX_SEQUENCE_DISTANCE (INT64_C(64) * 1024 * 1024)

/* The same after an RST. This allows for one dropped packet, and is less than Linux adds when it reuses ports. */
#define MAX_DISTANCE_AFTER_RESET 65535

/* Packets that were in flight when a connection was reset have arrived after this time. */
#define MIN_SURVIVAL (1000 * KAFKA_MILLISECOND)

/* Maximum plausible unacknowledged bytes. This exceeds Linux's default limits for the socket buffers. */
#define MAX_IN_FLIGHT (INT64_C(16) * 1024 * 1024)

/* Segments of a flow to check for a Kafka request. A client in mid-request usually begins another by then. */
#define MAX_PROBED_SEGMENTS 8

/* TLS 1.3 disguises alerts and key updates as data records. With Java's padding, they have up to this length. */
#define MAX_TLS_CONTROL_LENGTH 38

/* Minimum wait for a loss. A quicker repeat may be reordering, duplicate capture or a delayed ACK (40 ms on Linux). */
#define MIN_LOSS_TIME (50 * KAFKA_MILLISECOND)

/* A longer silence counts as a pause of the capture, because consumers send heartbeats more often by default. */
#define MAX_CAPTURE_PAUSE (6000 * KAFKA_MILLISECOND)

/* Segments that follow within this time are timed together, because they may share an ACK. */
#define MAX_TIMED_BURST (10 * KAFKA_MILLISECOND)

/* Without TCP timestamps, old data that follows sooner than this counts as reordered or duplicated. */
#define MAX_REORDERING (3 * KAFKA_MILLISECOND)

/* Maximum number of drops that late data can still retract. Older drops become final. */
#define MAX_RECENT_DROPS 256

/* Hashes an array of two endpoints, regardless of their order. */
static unsigned hash_key(const void *key)
{
    const struct kafka_endpoint *ends = key;

    return kafka_endpoint_hash(&ends[0]) + kafka_endpoint_hash(&ends[1]);
}

static gboolean is_same_key(const void *first, const void *second)
{
    const struct kafka_endpoint *a = first;
    const struct kafka_endpoint *b = second;

    return (kafka_endpoints_equal(&a[0], &b[0]) && kafka_endpoints_equal(&a[1], &b[1])) ||
           (kafka_endpoints_equal(&a[0], &b[1]) && kafka_endpoints_equal(&a[1], &b[0]));
}

static unsigned hash_endpoint(const void *key)
{
    return kafka_endpoint_hash(key);
}

static gboolean is_same_endpoint(const void *first, const void *second)
{
    return kafka_endpoints_equal(first, second);
}

struct kafka_tcp_connections *kafka_tcp_connections_new(wmem_allocator_t *scope)
{
    struct kafka_tcp_connections *all = wmem_new0(scope, struct kafka_tcp_connections);

    all->scope = scope;
    all->by_endpoints = wmem_map_new(scope, hash_key, is_same_key);
    all->sources = wmem_map_new(scope, hash_endpoint, is_same_endpoint);
    all->name_uses = wmem_map_new(scope, kafka_direct_hash, g_direct_equal);
    all->sightings = wmem_map_new(scope, kafka_int64_hash, g_int64_equal);
    all->tls_failures = wmem_map_new(scope, kafka_direct_hash, g_direct_equal);
    all->server_names = wmem_map_new(scope, kafka_str_hash, g_str_equal);
    return all;
}

uint32_t kafka_tcp_timestamp(const struct kafka_tcp_segment *segment)
{
    const uint8_t *value = kafka_tcp_find_option(segment, KAFKA_TCP_TIMESTAMPS, 4);

    return value != NULL ? kafka_load32(value) : 0;
}

/* Converts a sequence number to a stream offset. The first one seen becomes offset 0. */
static int64_t offset_of(struct kafka_tcp_flow *flow, uint32_t sequence)
{
    if (!flow->has_origin) {
        flow->has_origin = true;
        flow->origin = sequence;
    }
    return kafka_tcp_offset(flow, sequence);
}

/* Returns by how many bytes a sequence number precedes (negative) or follows those of the flow, or else 0. */
static int64_t distance_from(const struct kafka_tcp_flow *flow, uint32_t sequence)
{
    int64_t offset = flow->has_origin ? kafka_tcp_offset(flow, sequence) : 0;

    /* The SYN and the FIN each take one number. */
    return offset - CLAMP(offset, -1, flow->sent.end + 1);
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
        return offset_of(flow, segment->sequence + 1) != 0 || flow->fin.frame != 0;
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

int kafka_tcp_client_score(const struct kafka_tcp_flow *flow)
{
    bool (*is_kafka_port)(uint16_t port) = flow->tcp->all->is_kafka_port;

    if (flow->tcp->client != NULL) {
        return flow->tcp->client == flow ? 3 : -3;
    }
    return is_kafka_port != NULL ? is_kafka_port(kafka_tcp_peer(flow)->sender.port) - is_kafka_port(flow->sender.port)
                                 : 0;
}

static struct kafka_tcp_flow *select_flow(struct kafka_tcp *tcp, const struct kafka_endpoint *source,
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

    return tcp != NULL ? select_flow(tcp, source, destination) : NULL;
}

static void set_sender(struct kafka_tcp_flow *flow, const struct kafka_endpoint *sender)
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

/* Returns whether a segment with new endpoints fits a flow that has had no packets, according to the peer's. */
static bool is_missing_half(const struct kafka_tcp_flow *flow, const struct kafka_tcp_segment *segment)
{
    const struct kafka_tcp_flow *peer = kafka_tcp_peer(flow);

    if (flow->last.frame != 0 || flow->rst.frame != 0 || peer->last.frame == 0 ||
        (segment->flags & KAFKA_TCP_ACK) == 0) {
        return false;
    }
    int64_t unacknowledged = peer->sent.end - kafka_tcp_offset(peer, segment->acknowledgment);
    return flow->has_origin ? unacknowledged >= -1 && unacknowledged <= MAX_IN_FLIGHT &&
                                  ABS(kafka_tcp_offset(flow, segment->sequence) - flow->sent.end) <= MAX_IN_FLIGHT
                            : unacknowledged == 0;
}

/*
 * Returns the flow of a redirected connection that the segment belongs to, or NULL. If a host redirects its own
 * connections, as for a sidecar, the client's packets are captured with the translated destination, and the server's
 * with the address that the client used.
 */
static struct kafka_tcp_flow *find_redirected(const struct kafka_tcp_connections *all,
                                              const struct kafka_tcp_segment *segment)
{
    const struct kafka_endpoint *ends[] = {&segment->source, &segment->destination};

    for (size_t i = 0; i < G_N_ELEMENTS(ends); i++) {
        const struct kafka_tcp_source *source = wmem_map_lookup(all->sources, ends[i]);
        struct kafka_tcp_flow *client = source != NULL ? source->latest : NULL;
        if (client == NULL || !kafka_endpoints_equal(&client->sender, ends[i])) {
            continue;
        }
        struct kafka_tcp_flow *server = kafka_tcp_peer(client);
        int score = kafka_tcp_client_score(client);
        bool is_client = score != 0 ? score > 0 : client->sender.port > server->sender.port;
        if (is_client && !kafka_endpoints_equal(&server->sender, ends[1 - i]) &&
            is_missing_half(i == 0 ? client : server, segment)) {
            client->tcp->is_redirected = true;
            client->tcp->translated = i == 0 ? segment->destination : server->sender;
            if (i == 1) {
                set_sender(server, &segment->source);
            }
            return i == 0 ? client : server;
        }
    }
    return NULL;
}

static struct kafka_tcp_flow *add_connection(struct kafka_tcp_connections *all, const struct kafka_tcp_segment *segment)
{
    struct kafka_tcp *tcp = wmem_new(all->scope, struct kafka_tcp);

    *tcp = (struct kafka_tcp){
        .all = all, .first = segment->at, .previous = all->newest, .flows = {{.tcp = tcp}, {.tcp = tcp}}};
    set_sender(&tcp->flows[0], &segment->source);
    set_sender(&tcp->flows[1], &segment->destination);
    if (all->newest != NULL) {
        all->newest->next = tcp;
    } else {
        all->first_time = segment->at.time;
    }
    all->newest = tcp;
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
    struct kafka_tcp_flow *flow = select_flow(current->replaced, &segment->source, &segment->destination);
    bool fits = flow->has_origin && !is_out_of_range(flow, segment->sequence) && !is_ack_out_of_range(flow, segment);
    return fits ? flow : NULL;
}

static struct kafka_tcp_flow *ensure_flow(struct kafka_tcp_connections *all, const struct kafka_tcp_segment *segment)
{
    struct kafka_tcp_flow *current = kafka_tcp_find(all, &segment->source, &segment->destination);

    if (current != NULL && !reuses_ports(current, segment)) {
        return current;
    }
    const struct kafka_endpoint key[2] = {segment->source, segment->destination};
    struct kafka_tcp_flow *flow = current != NULL ? find_replaced(current->tcp, segment) : NULL;
    if (flow == NULL) {
        flow = find_redirected(all, segment);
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

static void set_once(struct kafka_frame_time *event, const struct kafka_tcp_segment *segment)
{
    if (event->frame == 0) {
        *event = segment->at;
    }
}

/* Records that the bytes before `end` were sent. Nothing follows a FIN, although it consumes a sequence number. */
static void extend(struct kafka_tcp_flow *flow, int64_t end)
{
    if (flow->fin.frame == 0) {
        flow->sent.end = MAX(flow->sent.end, end);
    }
}

/* Looks for a TLS record at the start of a segment, where every write by the application puts one. */
static void track_tls(struct kafka_tcp_flow *flow, const struct kafka_tcp_segment *segment, int64_t start)
{
    struct kafka_tcp *tcp = flow->tcp;
    /* A record in plaintext Kafka may hold anything. */
    bool is_plaintext = flow->decoded.count > 0 && !tcp->is_decrypted;

    if (is_plaintext || !kafka_is_tls_record(segment->payload, segment->captured)) {
        return;
    }
    uint16_t length = kafka_tls_record_length(segment->payload);
    if (segment->payload[0] == KAFKA_TLS_HANDSHAKE && !tcp->has_tls_data) {
        tcp->has_tls_handshake = true;
        tcp->client = tcp->client != NULL ? tcp->client : flow;
    } else if (segment->payload[0] == KAFKA_TLS_DATA && length > MAX_TLS_CONTROL_LENGTH) {
        tcp->has_tls_data = true;
        bool is_clients_turn = tcp->tls_turns % 2 == 0;
        if (is_clients_turn ? flow == tcp->client : flow != tcp->client) {
            tcp->tls_turns++;
        }
        if (flow->tls_record.end == 0) {
            flow->tls_record = (struct kafka_tcp_span){start, start + KAFKA_TLS_HEADER_SIZE + length};
        }
    }
}

/* An extra element of `delays` has the late ACKs before the latest one, so that the latest can be retracted. */
enum { EARLIER_LATE_ACKS = KAFKA_TCP_DELAY_KINDS };

static void add_delay(struct kafka_tcp_flow *flow, enum kafka_tcp_delay_kind kind, const struct kafka_frame_time *start,
                      const struct kafka_frame_time *end)
{
    int64_t length = kafka_period_length((struct kafka_period){start->time, end->time});

    if (flow->delays == NULL) {
        flow->delays = wmem_alloc0(flow->tcp->all->scope, (EARLIER_LATE_ACKS + 1) * sizeof *flow->delays);
    }
    if (kind == KAFKA_TCP_DELAY_LATE_ACK) {
        flow->delays[EARLIER_LATE_ACKS] = flow->delays[kind];
    }
    kafka_tcp_delays_merge(&flow->delays[kind],
                           &(struct kafka_tcp_delays){1, end->frame, length, length, *start, *end});
}

/* Records a loss if a retransmission has the byte that the receiver waited for, even if its ACK was captured first. */
static void track_loss(struct kafka_tcp_flow *flow, const struct kafka_tcp_segment *segment, struct kafka_tcp_span span)
{
    bool is_acknowledged =
        flow->hole_since.frame != 0 && span.start <= flow->hole && flow->hole < span.end &&
        flow->tcp->all->has_early_acks &&
        (kafka_tcp_lacks(flow, span) || kafka_time_between(&flow->hole_ack, &segment->at.time) < MIN_LOSS_TIME);
    const struct kafka_frame_time *since = is_acknowledged ? &flow->hole_since : &flow->progress;
    const struct kafka_period loss = {since->time, segment->at.time};

    if (since->frame != 0 && (is_acknowledged || (span.start <= flow->acknowledged && flow->acknowledged < span.end)) &&
        kafka_tcp_peer(flow)->zero_window_since.frame == 0 && kafka_period_length(loss) >= MIN_LOSS_TIME) {
        kafka_periods_add(&flow->losses, flow->tcp->all->scope, loss);
        /* Count the delay here, unless track_delivery() already did for an earlier retransmission. */
        if (is_acknowledged && flow->loss_frame <= since->frame) {
            add_delay(flow, KAFKA_TCP_DELAY_LOSS, since, &segment->at);
            /* Retract the late ACK. It seemed late only because the retransmission had not been captured yet. */
            if (flow->delays[KAFKA_TCP_DELAY_LATE_ACK].last.frame > since->frame) {
                flow->delays[KAFKA_TCP_DELAY_LATE_ACK] = flow->delays[EARLIER_LATE_ACKS];
            }
        }
        flow->progress = is_acknowledged ? segment->at : flow->progress;
        flow->loss_frame = segment->at.frame;
        flow->loss_length = segment->length;
    }
}

/* Returns whether a segment was sent after all previous ones, and if so, records it. False for a captured duplicate. */
static bool track_newest(struct kafka_tcp_resent *resent, const struct kafka_tcp_segment *segment,
                         struct kafka_tcp_span span)
{
    uint32_t timestamp = kafka_tcp_timestamp(segment);
    int32_t order = timestamp != 0 && resent->newest_timestamp != 0
                        ? (int32_t)(timestamp - resent->newest_timestamp)
                        : kafka_time_between(&resent->newest_time, &segment->at.time) >= MAX_REORDERING;

    if (order < 0 || (order == 0 && span.start < resent->newest_end)) {
        return false;
    }
    resent->newest_timestamp = timestamp;
    resent->newest_time = segment->at.time;
    resent->newest_end = span.end;
    return true;
}

/*
 * Counts a segment that repeats captured bytes. One that fills a gap counts if it was sent later than the data after
 * the gap, because the original was then lost before the capture point, and not merely overtaken.
 */
static void count_retransmission(struct kafka_tcp_flow *flow, const struct kafka_tcp_segment *segment,
                                 struct kafka_tcp_span span, bool is_newest)
{
    struct kafka_tcp_resent *resent = &flow->resent;

    if (!kafka_tcp_lacks(flow, span)) {
        resent->count++;
        resent->copies += !is_newest;
    } else if (resent->gap_timestamp != 0) {
        resent->count += (int32_t)(kafka_tcp_timestamp(segment) - resent->gap_timestamp) > 0;
    } else if (resent->gap.frame != 0) {
        resent->count += kafka_time_between(&resent->gap.time, &segment->at.time) >= MAX_REORDERING;
    }
}

static void time_payload(struct kafka_tcp_flow *flow, const struct kafka_tcp_segment *segment)
{
    struct kafka_tcp_timer *timer = &flow->timer;

    flow->segments++;
    flow->last_payload = segment->at;
    flow->max_length = MAX(flow->max_length, segment->length);
    if (flow->segment_end <= flow->acknowledged) {
        return;
    }
    set_once(&timer->start, segment);
    if (kafka_time_between(&timer->start.time, &segment->at.time) <= MAX_TIMED_BURST) {
        timer->end = flow->sent.end;
    } else if (kafka_time_between(&timer->next.time, &segment->at.time) > MAX_TIMED_BURST) {
        timer->next = segment->at;
    }
}

static bool is_http(const struct kafka_tcp_segment *segment)
{
    static const char methods[][5] = {"GET ", "HEAD", "POST", "PUT "};

    for (size_t i = 0; i < G_N_ELEMENTS(methods) && segment->captured >= 4; i++) {
        if (memcmp(segment->payload, methods[i], 4) == 0) {
            return true;
        }
    }
    return false;
}

static void track_waits(struct kafka_tcp_flow *flow, const struct kafka_tcp_segment *segment,
                        struct kafka_tcp_span span)
{
    struct kafka_tcp_flow *peer = kafka_tcp_peer(flow);

    kafka_tcp_track_waits(
        &flow->waits, &peer->waits, kafka_tcp_server_source(flow),
        &(struct kafka_tcp_data){segment->at, span.start, peer->sent.end, flow->burst.frame == segment->at.frame});
    kafka_tcp_track_source(flow->source, &segment->at, flow->segments == 1 && peer->syn.frame != 0);
    flow->restarts = flow->segments == 1 ? flow->source->restarts : flow->restarts;
    if (flow->named != NULL && flow->original == NULL) {
        track_named_source(flow, &segment->at);
    }
    /* If the reply to this data was captured first, mark the peer as the waiting side. */
    if (peer->last_payload.frame != 0 && span.end <= flow->answered) {
        flow->waits.current.start.frame = 0;
        peer->waits.current = (struct kafka_tcp_wait){.start = peer->last_payload, .bursts = 1};
        peer->waits.awaited = flow->answered;
    }
}

static void track_payload(struct kafka_tcp_flow *flow, const struct kafka_tcp_segment *segment,
                          struct kafka_tcp_span span)
{
    struct kafka_tcp *tcp = flow->tcp;
    wmem_allocator_t *scope = tcp->all->scope;
    struct kafka_tcp_flow *peer = kafka_tcp_peer(flow);
    /* Do not count a repeat of the last byte as a retransmission: it may be a keep-alive (RFC 9293, section 3.8.4). */
    bool may_be_keep_alive = segment->length == 1 && span.end == flow->sent.end;
    bool is_newest = track_newest(&flow->resent, segment, span);

    if (span.start < flow->reached || (may_be_keep_alive && span.end <= flow->sent.start)) {
        if (!may_be_keep_alive) {
            flow->last_retransmission = segment->at;
            track_loss(flow, segment, span);
            count_retransmission(flow, segment, span, is_newest);
        }
        if (kafka_ranges_next_gap(&flow->captured, MAX(span.start, flow->sent.start)) >= span.end) {
            return;
        }
        /* Mark the segment as late, unless it overlaps only the byte of a rejected window probe. */
        if (flow->probe_end != flow->sent.end || span.start + 1 != flow->probe_end) {
            kafka_ranges_add(&flow->late, scope, span);
        }
    } else if (segment->length == 1 && peer->zero_window_since.frame != 0) {
        flow->probe_end = span.end;
    } else if (segment->length > 1 && span.end <= flow->acknowledged) {
        tcp->all->has_early_acks = true;
    }
    kafka_ranges_add(&flow->captured, scope, span);
    flow->sent.end = MAX(flow->sent.end, span.end);
    time_payload(flow, segment);
    if (segment->captured < segment->length) {
        tcp->unreadable.final_frame = segment->at.frame;
        flow->truncated_packets++;
        kafka_ranges_add(&flow->truncated, scope, span);
    }
    /* Treat a nonzero first byte as a preamble, because the length of a first Kafka message is far below 16 MiB. */
    if (flow->syn.frame != 0 && span.start == 0 && segment->captured > 0) {
        flow->has_preamble = segment->payload[0] != 0;
        flow->is_http = is_http(segment);
    }
    if (tcp->messages == 0 && !tcp->has_request && flow->segments <= MAX_PROBED_SEGMENTS && tcp->client != peer) {
        tcp->has_request = kafka_starts_with_request(segment->payload, segment->captured);
        tcp->client = tcp->has_request ? flow : tcp->client;
    }
    if (flow->acknowledged >= span.start || flow->burst.frame == 0) {
        int64_t idle = tcp->talker != NULL ? kafka_time_between(&tcp->last_data, &segment->at.time) : 0;
        flow->burst = (struct kafka_tcp_burst){segment->at.frame, span.start, idle};
    }
    track_waits(flow, segment, span);
    tcp->last_data = segment->at.time;
    if (tcp->talker == NULL) {
        tcp->first_payload_frame = segment->at.frame;
    }
    tcp->turns += tcp->talker != flow;
    tcp->talker = flow;
    if (!flow->is_framed && (flow->syn.frame == 0 || flow->has_preamble) && tcp->turns <= MAX_HEAD_TURNS) {
        flow->head_end = flow->sent.end;
    }
    track_tls(flow, segment, span.start);
}

const uint8_t *kafka_tcp_find_option(const struct kafka_tcp_segment *segment, uint8_t kind, uint32_t size)
{
    const uint8_t *options = segment->options;

    for (uint32_t i = 0; i + 2 + size <= segment->options_length && options[i] != KAFKA_TCP_OPTIONS_END;
         i += options[i] == KAFKA_TCP_NOP ? 1U : MAX(options[i + 1], 2U)) {
        if (options[i] == kind) {
            return options + i + 2;
        }
    }
    return NULL;
}

static void start_round_trip(struct kafka_tcp_flow *flow, const struct kafka_tcp_segment *segment, int64_t offset)
{
    struct kafka_tcp_flow *peer = kafka_tcp_peer(flow);

    if (offset < 0 ? peer->syn.frame != 0 && flow == flow->tcp->client : offset < flow->acknowledged) {
        kafka_round_trip_add_early(&flow->round_trip, &peer->round_trip,
                                   kafka_time_between(&peer->last.time, &segment->at.time));
    } else {
        kafka_round_trip_start(&flow->round_trip, &segment->at, offset);
    }
}

static void stop_round_trip(struct kafka_tcp_flow *flow, const struct kafka_tcp_segment *segment, int64_t acknowledged)
{
    struct kafka_tcp_flow *peer = kafka_tcp_peer(flow);
    bool is_empty = segment->length == 0 && (segment->flags & KAFKA_TCP_FIN) == 0;
    bool is_next = flow == flow->tcp->client ? peer->syn.frame == segment->at.frame
                                             : is_empty && peer->segment_end == 0 && flow->sent.end == 0;
    const struct kafka_round_trip_ack ack = {segment->at.time, acknowledged,
                                             is_empty,         kafka_tcp_timestamp(segment) != 0,
                                             flow->max_length, is_next && flow->syn_count == 1};

    kafka_round_trip_stop(&flow->round_trip, &peer->round_trip, &ack);
    /* If the handshake is missing, adopt a similar round trip measured from the same host to the same endpoint. */
    const struct kafka_tcp_flow *other = peer->source->measured;
    if (flow->round_trip.result.quality == KAFKA_ROUND_TRIP_MEASURED) {
        peer->source->measured = flow;
    } else if (flow->syn.frame == 0 && flow->round_trip.result.quality == KAFKA_ROUND_TRIP_UPPER_BOUND &&
               other != NULL && kafka_addresses_equal(&other->sender, &flow->sender) &&
               flow->round_trip.result.time <= other->round_trip.result.time + KAFKA_LINUX_ACK_DELAY) {
        kafka_round_trip_merge(&flow->round_trip.result, other->round_trip.result);
    }
}

/* Returns whether a SYN is a retransmission, rather than the first one or a duplicate from another interface. */
static bool is_syn_retry(const struct kafka_tcp_flow *flow, const struct kafka_tcp_segment *syn)
{
    return flow->syn_count > 0 && kafka_time_between(&flow->last.time, &syn->at.time) >= MIN_LOSS_TIME;
}

/*
 * Forgets what the peer's acknowledgments have implied about a flow, if its first packet is far from them. Programs
 * that generate captures often leave the acknowledgment number at zero.
 */
static void check_origin(struct kafka_tcp_flow *flow, const struct kafka_tcp_segment *segment)
{
    if (flow->last.frame == 0 && ABS(distance_from(flow, segment->sequence)) > MAX_SEQUENCE_DISTANCE) {
        flow->has_origin = false;
        flow->sent = (struct kafka_tcp_span){0};
        flow->acknowledged = 0;
        flow->answered = 0;
        flow->read_end = 0;
    }
}

static void track_sequence(struct kafka_tcp_flow *flow, const struct kafka_tcp_segment *segment)
{
    bool is_syn = (segment->flags & KAFKA_TCP_SYN) != 0;
    int64_t start = offset_of(flow, segment->sequence + is_syn);

    if (is_syn) {
        set_once(&flow->syn, segment);
        flow->has_window_scale = kafka_tcp_find_option(segment, KAFKA_TCP_WINDOW_SCALE, 1) != NULL;
        flow->lacks_window_scale = !flow->has_window_scale && !segment->has_truncated_options;
        flow->syn_count += flow->syn_count == 0 || is_syn_retry(flow, segment);
        flow->tcp->client = (segment->flags & KAFKA_TCP_ACK) != 0 ? kafka_tcp_peer(flow) : flow;
    }
    /* Without a handshake, exclude the bytes acknowledged so far, because they may predate the capture. */
    if (flow->last.frame == 0 && kafka_tcp_peer(flow)->syn.frame == 0) {
        flow->sent.start = MAX(start, flow->acknowledged);
        flow->reached = start;
    }
    if (flow->acknowledged >= flow->sent.end && flow->fin.frame == 0) {
        flow->progress = segment->at;
    }
    flow->segment_end = start + segment->length;
    if (start > flow->reached) {
        bool has_gap = kafka_tcp_lacks(flow, (struct kafka_tcp_span){flow->acknowledged, flow->reached});
        flow->resent.gap = has_gap ? flow->resent.gap : segment->at;
        flow->resent.gap_timestamp = kafka_tcp_timestamp(segment);
    }
    if (is_syn ? flow->last.frame == 0 : segment->length > 1 && start >= MAX(flow->reached, flow->sent.start)) {
        start_round_trip(flow, segment, start - is_syn);
    }
    if (segment->length > 0) {
        track_payload(flow, segment, (struct kafka_tcp_span){start, flow->segment_end});
    } else {
        kafka_tcp_track_sign_of_life(flow->source, &segment->at);
        if (flow->named != NULL) {
            kafka_tcp_track_sign_of_life(flow->named, &segment->at);
        }
    }
    extend(flow, flow->segment_end);
    flow->reached = MIN(MAX(flow->reached, flow->segment_end), flow->sent.end);
    if ((segment->flags & KAFKA_TCP_FIN) != 0) {
        if (flow->fin.frame != 0) {
            track_loss(flow, segment, (struct kafka_tcp_span){flow->segment_end, flow->segment_end + 1});
        } else if (kafka_ranges_next_gap(&flow->captured, flow->segment_end) == flow->segment_end &&
                   flow->sent.end == flow->segment_end + 1 && flow->sent.end > 0) {
            flow->sent.end--; /* Remove the byte that an early ACK of this FIN had added. */
        }
        set_once(&flow->fin, segment);
    }
}

/*
 * Stores the error if its sequence number is in flight (RFC 5927, section 4.1). The range includes the SYN at offset
 * -1.
 */
void kafka_tcp_track_icmp(struct kafka_tcp_flow *flow, uint32_t sequence, const struct kafka_icmp *error)
{
    int64_t offset = kafka_tcp_offset(flow, sequence);

    if (flow->has_origin && offset >= flow->acknowledged - 1 && offset <= flow->sent.end + 1) {
        const struct kafka_frame_time since = kafka_tcp_pending_icmp(flow) != NULL ? flow->icmp->since : error->at;
        flow->icmp = flow->icmp != NULL ? flow->icmp : wmem_new(flow->tcp->all->scope, struct kafka_icmp);
        *flow->icmp = *error;
        flow->icmp->since = since;
    }
}

uint64_t kafka_tcp_zero_window(const struct kafka_tcp_flow *flow, const nstime_t *now)
{
    int64_t current = flow->zero_window_since.frame != 0 ? kafka_time_between(&flow->zero_window_since.time, now) : 0;

    return flow->zero_window_total + (uint64_t)MAX(current, 0);
}

bool kafka_tcp_is_complete(const struct kafka_tcp_flow *flow)
{
    return flow->truncated.count == 0 && !kafka_tcp_lacks(flow, flow->sent);
}

void kafka_tcp_delays_merge(struct kafka_tcp_delays *delays, const struct kafka_tcp_delays *other)
{
    if (other->count == 0) {
        return;
    }
    if (delays->count == 0 || other->first.frame < delays->first.frame) {
        delays->first = other->first;
    }
    if (other->last.frame > delays->last.frame) {
        delays->last = other->last;
    }
    if (other->longest > delays->longest) {
        delays->longest = other->longest;
        delays->longest_frame = other->longest_frame;
    }
    delays->count += other->count;
    delays->total += MIN(other->total, INT64_MAX - delays->total);
}

/*
 * Stops timing a burst, and records a delay if its ACK is late. An ACK that has data or covers later data counts only
 * if the previous one was late too, because it may repeat an ACK that the capture lacks.
 */
static void stop_timer(struct kafka_tcp_flow *flow, const struct kafka_tcp_segment *ack, int64_t acknowledged)
{
    struct kafka_tcp_timer *timer = &flow->timer;
    int64_t elapsed = kafka_time_between(&timer->start.time, &ack->at.time);
    const struct kafka_tcp_flow *peer = kafka_tcp_peer(flow);
    /* Detect a keep-alive, which starts one byte early (RFC 9293, section 3.8.4). It and its reply repeat an ACK. */
    bool is_keep_alive = flow->segment_end == flow->sent.end - 1 || peer->segment_end == peer->sent.end - 1;
    bool is_exact =
        !is_keep_alive && ack->length == 0 && (ack->flags & KAFKA_TCP_FIN) == 0 && acknowledged == timer->end;

    if (flow->loss_frame < timer->start.frame && kafka_tcp_peer(flow)->zero_window_since.frame == 0) {
        timer->is_late =
            elapsed >= KAFKA_TCP_LATE_ACK && (is_exact || timer->is_late) && acknowledged <= flow->sent.end;
        if (timer->is_late) {
            add_delay(flow, KAFKA_TCP_DELAY_LATE_ACK, &timer->start, &ack->at);
        }
    }
    /* If the directions are skewed, the burst that this ACK released may already have been captured. Time it next. */
    bool is_released = flow->tcp->all->has_early_acks && timer->next.frame > timer->start.frame &&
                       acknowledged < flow->sent.end &&
                       kafka_time_between(&timer->next.time, &ack->at.time) <= MAX_TIMED_BURST;
    timer->start = is_released ? timer->next : (struct kafka_frame_time){0};
    timer->end = flow->sent.end;
}

/* Records the delays that an acknowledgment ends. Call before it is applied to the flow whose data it covers. */
static void track_delivery(struct kafka_tcp_flow *flow, const struct kafka_tcp_segment *ack, int64_t acknowledged)
{
    const struct kafka_tcp_flow *receiver = kafka_tcp_peer(flow);
    const struct kafka_period *loss = kafka_periods_get(&flow->losses, 0);

    if (loss != NULL && acknowledged > flow->acknowledged && flow->loss_frame > flow->progress.frame &&
        flow->loss_length > 0) {
        add_delay(flow, KAFKA_TCP_DELAY_LOSS, &flow->progress, &(struct kafka_frame_time){flow->loss_frame, loss->end});
    }
    if (flow->timer.start.frame != 0 && acknowledged >= flow->timer.end) {
        stop_timer(flow, ack, acknowledged);
    }
    if (acknowledged >= flow->sent.end) {
        flow->max_delivered = flow->max_length;
        if (ack->length == 0 && flow->acknowledged < flow->sent.end) {
            flow->delivered = ack->at;
            flow->delivered_frame = flow->last_payload.frame;
        }
    }
    if (receiver->zero_window_since.frame != 0 && ack->window != 0) {
        /* If more than a probe got through, the window update is missing, so end at the receiver's previous packet. */
        add_delay(flow, KAFKA_TCP_DELAY_ZERO_WINDOW, &receiver->zero_window_since,
                  acknowledged <= flow->acknowledged + 1 ? &ack->at : &receiver->last);
    }
}

static bool is_dropped(const struct kafka_drop *drop)
{
    const struct kafka_tcp_connections *all = drop->flow->tcp->all;
    bool may_follow = all->has_early_acks && kafka_time_between(&drop->at.time, &all->last_time) < KAFKA_TCP_MAX_SKEW;
    int64_t end = may_follow ? MIN(drop->span.end, drop->flow->reached) : drop->span.end;

    return kafka_tcp_lacks(drop->flow, (struct kafka_tcp_span){drop->span.start, end});
}

static void add_drop(struct kafka_drops *drops, const struct kafka_drop *drop)
{
    if (drops->count == drops->capacity) {
        drops->count = 0;
        for (unsigned i = 0; i < drops->capacity; i++) {
            const struct kafka_drop old = drops->recent[i];
            if (drops->capacity - i <= MAX_RECENT_DROPS / 2 && kafka_tcp_lacks(old.flow, old.span)) {
                drops->recent[drops->count++] = old;
            } else if (is_dropped(&old)) {
                drops->final_frame = MAX(drops->final_frame, old.at.frame);
            }
        }
        drops->capacity = (uint16_t)MAX(2 * drops->count, 2);
        drops->recent = wmem_realloc(drop->flow->tcp->all->scope, drops->recent, drops->capacity * sizeof *drop);
    }
    drops->recent[drops->count++] = *drop;
}

bool kafka_drops_merge(struct kafka_drops *drops, const struct kafka_drops *other)
{
    uint32_t known = drops->count > 0 ? drops->recent[drops->count - 1].at.frame : 0;
    bool is_newer = other->final_frame > drops->final_frame;
    unsigned first = other->count;

    drops->final_frame = MAX(drops->final_frame, other->final_frame);
    while (first > 0 && other->recent[first - 1].at.frame > known) {
        first--;
    }
    for (unsigned i = first; i < other->count; i++) {
        add_drop(drops, &other->recent[i]);
    }
    return is_newer || first < other->count;
}

uint32_t kafka_drops_frame(const struct kafka_drops *drops)
{
    for (unsigned i = drops->count; i-- > 0;) {
        if (is_dropped(&drops->recent[i])) {
            return MAX(drops->final_frame, drops->recent[i].at.frame);
        }
    }
    return drops->final_frame;
}

/* Records acknowledged bytes that are not in the capture. They arrived, so the capture dropped them. */
static void track_drops(const struct kafka_tcp_flow *flow, const struct kafka_tcp_segment *segment,
                        int64_t acknowledged)
{
    int64_t gap = kafka_ranges_next_gap(&flow->captured, MAX(flow->acknowledged, flow->sent.start));
    int64_t missing = MIN(acknowledged, flow->sent.end) - gap;
    const struct kafka_drop drop = {flow, {gap, gap + missing}, segment->at};

    if (missing > 0) {
        add_drop(&flow->tcp->drops, &drop);
        add_drop(&flow->tcp->unreadable, &drop);
    }
    /* Count the drop for the whole capture, unless a keep-alive or a filter for one direction may explain it. */
    if (missing > 1 && flow->last.frame != 0) {
        add_drop(&flow->tcp->all->drops, &drop);
    }
}

static void track_acknowledgment(struct kafka_tcp_flow *flow, const struct kafka_tcp_segment *segment)
{
    struct kafka_tcp_flow *peer = kafka_tcp_peer(flow);
    int64_t acknowledged = offset_of(peer, segment->acknowledgment);

    track_delivery(peer, segment, acknowledged);
    stop_round_trip(peer, segment, acknowledged);
    if (acknowledged > peer->acknowledged && peer->acknowledged < peer->reached &&
        kafka_time_between(&peer->progress.time, &segment->at.time) >= MIN_LOSS_TIME) {
        peer->hole_ack = segment->at.time;
        peer->hole_since = peer->progress;
        peer->hole = peer->acknowledged;
    }
    if (acknowledged > peer->acknowledged || flow->zero_window_since.frame != 0) {
        peer->progress = segment->at;
    }
    if (peer->icmp != NULL && (acknowledged > peer->acknowledged || (segment->flags & KAFKA_TCP_SYN) != 0)) {
        peer->icmp->is_resolved = true;
    }
    extend(peer, acknowledged);
    if (acknowledged > peer->acknowledged) {
        track_drops(peer, segment, acknowledged);
        peer->acknowledged = acknowledged;
    }
    if (flow->last_payload.frame == segment->at.frame) {
        peer->answered = MAX(peer->answered, acknowledged);
    }
    if (segment->window == 0) {
        set_once(&flow->zero_window_since, segment);
    } else {
        flow->zero_window_total = kafka_tcp_zero_window(flow, &segment->at.time);
        flow->zero_window_since.frame = 0;
    }
}

static void track_close_order(const struct kafka_tcp_flow *flow, const struct kafka_tcp_segment *segment)
{
    struct kafka_tcp_flow *peer = kafka_tcp_peer(flow);

    if (flow->fin.frame == 0 && flow->rst.frame == 0 && flow->tls.alert.frame == 0 && peer->has_origin &&
        (segment->flags & KAFKA_TCP_ACK) != 0) {
        peer->read_end = MAX(peer->read_end, kafka_tcp_offset(peer, segment->acknowledgment));
    }
}

/* Marks a source that is the first to close a connection, or has not answered a SYN. */
static void track_interruption(const struct kafka_tcp_flow *flow, const struct kafka_tcp_segment *segment)
{
    const struct kafka_tcp_flow *peer = kafka_tcp_peer(flow);

    flow->source->is_interrupted |=
        (segment->flags & (KAFKA_TCP_FIN | KAFKA_TCP_RST)) != 0 && peer->fin.frame == 0 && peer->tls.alert.frame == 0;
    peer->source->is_interrupted |=
        (segment->flags & (KAFKA_TCP_SYN | KAFKA_TCP_ACK)) == KAFKA_TCP_SYN && is_syn_retry(flow, segment);
}

/*
 * Returns whether the segment acknowledges data that the peer sent long after the flow's RST. The peer has then ignored
 * the RST, as it does if a middlebox forges one with the wrong sequence number (RFC 5961, section 3.2).
 */
static bool disproves_reset(const struct kafka_tcp_flow *flow, const struct kafka_tcp_segment *segment)
{
    const struct kafka_tcp_flow *peer = kafka_tcp_peer(flow);

    if (flow->rst.frame == 0 || peer->last_payload.frame == 0 || (segment->flags & KAFKA_TCP_ACK) == 0) {
        return false;
    }
    int64_t acknowledged = kafka_tcp_offset(peer, segment->acknowledgment);
    bool acknowledges_latest = acknowledged > peer->acknowledged && acknowledged >= peer->reached;
    return acknowledges_latest && kafka_time_between(&flow->rst.time, &peer->last_payload.time) >= MIN_SURVIVAL;
}

/* Returns whether the segment has data right after the flow's FIN. A single byte may be a keep-alive. */
static bool disproves_fin(const struct kafka_tcp_flow *flow, const struct kafka_tcp_segment *segment)
{
    return flow->fin.frame != 0 && segment->length > 1 && kafka_tcp_offset(flow, segment->sequence) >= flow->sent.end;
}

/* Forgets an RST or a FIN that has not ended the flow. */
static void track_survival(struct kafka_tcp_flow *flow, const struct kafka_tcp_segment *segment)
{
    if (disproves_reset(flow, segment)) {
        flow->rst = (struct kafka_frame_time){0};
        flow->tcp->is_end_published = false;
    }
    if (disproves_fin(flow, segment)) {
        flow->fin = (struct kafka_frame_time){0};
        flow->tcp->is_end_published = false;
    }
}

struct kafka_tcp_flow *kafka_tcp_track(struct kafka_tcp_connections *all, const struct kafka_tcp_segment *segment)
{
    struct kafka_tcp_flow *flow = ensure_flow(all, segment);

    if (kafka_time_between(&all->last_time, &segment->at.time) > MAX_CAPTURE_PAUSE) {
        all->pause_frame = segment->at.frame;
    }
    all->last_time = segment->at.time;
    all->has_empty_segments |= segment->length == 0;
    find_named_source(flow);
    track_interruption(flow, segment);
    track_close_order(flow, segment);
    /* Ignore the sequence numbers of an RST, because its sender may not know the connection. */
    if ((segment->flags & KAFKA_TCP_RST) != 0) {
        set_once(&flow->rst, segment);
        return flow;
    }
    track_survival(flow, segment);
    check_origin(flow, segment);
    track_sequence(flow, segment);
    if ((segment->flags & KAFKA_TCP_ACK) != 0) {
        track_acknowledgment(flow, segment);
    }
    bool is_fin = flow->fin.frame == segment->at.frame;
    if ((is_fin || flow->last_payload.frame == segment->at.frame) && flow->segment_end + is_fin <= flow->read_end) {
        flow->read_frame = segment->at.frame;
    }
    flow->last = segment->at;
    return flow;
}
