/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Feeds TCP segments, ICMP errors and UDP datagrams to net/ as host/tcp_hook.c does, and then runs the detectors.
 *
 * The input is a series of struct step, each followed by its TCP options and its payload. Sequence numbers are relative
 * to counters that all connections share, so that valid streams and copies of segments are likely.
 */
#include "fuzz.h"

#include <string.h>

#include "analyzer/findings/findings.h"
#include "history/coverage.h"
#include "history/segments.h"
#include "history/track.h"
#include "net/close.h"
#include "net/copies.h"
#include "net/deferred/deferred.h"
#include "net/tls.h"
#include "net/tunnel.h"

enum { FROM_SERVER = 1, IPV6 = 2, DECRYPTED = 4, DECODED = 8, SAME_FRAME = 16, ZERO_WINDOW = 32, ICMP = 64, UDP = 128 };

struct step {
    uint8_t mode;      /* the bits above */
    uint8_t endpoints; /* two bits each, from the lowest: the client's address and port, then the server's */
    uint8_t flags;     /* of TCP */
    /* These three are numbers for expand(). */
    uint8_t delay[2];          /* microseconds since the previous step */
    uint8_t sequence[2];       /* from the end of the previous segment in this direction */
    uint8_t acknowledgment[2]; /* likewise, for the opposite direction */
    uint8_t missing;           /* the square root of the payload bytes that were not captured */
    uint8_t options_length;
    uint8_t captured;
};

struct capture {
    struct kafka_history *history;
    uint32_t frame;
    uint32_t steps;
    uint64_t microseconds;
    uint32_t next[2]; /* sequence numbers, by FROM_SERVER */
};

/* Shifts the first byte, which is signed, left by the second. The result is modulo 2^64. */
static uint64_t expand(const uint8_t number[2])
{
    return (uint64_t)(int8_t)number[0] << number[1] % 64;
}

static bool is_kafka_port(uint16_t port)
{
    return port == 9092;
}

static struct kafka_endpoint endpoint_of(const struct step *step, bool is_server)
{
    static const char *const hosts[2][4] = {{"10.0.0.1", "10.0.0.2", "10.0.0.3", "localhost"},
                                            {"fd00::1", "fd00::2", "::1", "no address"}};
    static const uint16_t ports[2][4] = {{50000, 50001, 50002, 9092}, {9092, 9093, 443, 50000}};
    unsigned bits = is_server ? step->endpoints >> 4 : step->endpoints;
    uint16_t port = ports[is_server][bits >> 2 & 3];
    struct kafka_endpoint at[2] = {{.port = port}};

    (void)kafka_parse_endpoints(hosts[(step->mode & IPV6) != 0][bits & 3], port, at);
    return at[0];
}

/* Each step may add at most one span. */
static void check_ranges(const struct capture *capture, const struct kafka_ranges *ranges)
{
    REQUIRE(ranges->count <= ranges->capacity && ranges->count <= capture->steps);
    for (uint32_t i = 0; i < ranges->count; i++) {
        const struct kafka_tcp_span span = ranges->spans[i];
        REQUIRE(span.start < span.end && (i == 0 || ranges->spans[i - 1].end < span.start));
        REQUIRE(kafka_ranges_next_gap(ranges, span.start) == span.end);
        REQUIRE(kafka_ranges_overlap(ranges, span) == span.end - span.start);
    }
}

static void check_flow(const struct capture *capture, const struct kafka_tcp_flow *flow)
{
    const struct kafka_tcp *tcp = flow->tcp;
    const struct kafka_period lifetime = {tcp->first.time, kafka_tcp_observed_until(flow)};
    const struct kafka_close_info closed = kafka_tcp_find_close_for(flow);
    int64_t lost = kafka_periods_overlap(&flow->delivery.losses, lifetime);

    check_ranges(capture, &flow->captured);
    check_ranges(capture, &flow->defects.late);
    check_ranges(capture, &flow->defects.truncated);
    REQUIRE(flow->captured.count == 0 || flow->captured.spans[flow->captured.count - 1].end <= flow->sent.end);
    REQUIRE(lost >= 0 && lost <= kafka_period_length(lifetime));
    REQUIRE(closed.frame <= capture->frame && (closed.frame != 0) == (closed.description != NULL));
    REQUIRE(flow->tls.head.size < sizeof flow->tls.head.bytes && flow->waits.long_count <= flow->waits.count);
    REQUIRE(kafka_tcp_client_score(flow) == -kafka_tcp_client_score(kafka_tcp_peer(flow)));
    REQUIRE(!kafka_tcp_is_delivered(flow, capture->frame));
    for (size_t i = 0; flow->delivery.delays != NULL && i < KAFKA_TCP_DELAY_KINDS; i++) {
        REQUIRE(flow->delivery.delays[i].longest >= 0 &&
                flow->delivery.delays[i].longest <= flow->delivery.delays[i].total);
    }
    if (flow->icmp != NULL) {
        REQUIRE(flow->icmp->since.frame <= flow->icmp->at.frame);
        REQUIRE(strstr(kafka_icmp_describe(tcp->all->scope, flow->icmp), flow->icmp->name) != NULL);
    }
    if (tcp->server_name != NULL) {
        REQUIRE(!tcp->lacks_server_name &&
                wmem_map_lookup(tcp->all->server_names, tcp->server_name) == tcp->server_name);
    }
    if (tcp->tls_failure != NULL) {
        REQUIRE(g_str_has_prefix(kafka_tls_failure_name(tcp->all->scope, tcp->tls_failure), "TLS_"));
    }
}

/* The list of connections must be intact, have no copies, and contain the flow's original. */
static void check_list(const struct kafka_tcp_flow *flow)
{
    const struct kafka_tcp_flow *original = kafka_tcp_original(flow);
    const struct kafka_tcp *next = NULL;
    bool is_listed = false;

    for (const struct kafka_tcp *tcp = flow->tcp->all->newest; tcp != NULL; next = tcp, tcp = tcp->previous) {
        REQUIRE(tcp->next == next && !kafka_tcp_is_copy(tcp));
        is_listed |= tcp == original->tcp;
    }
    REQUIRE(is_listed && kafka_tcp_original(kafka_tcp_peer(flow)) == kafka_tcp_peer(original));
}

/* Imitates the dissector finding a message. */
static void decode(const struct kafka_history *history, struct kafka_tcp_flow *flow,
                   const struct kafka_tcp_segment *segment)
{
    if (flow->tcp->client != NULL && flow->last_payload.frame == segment->at.frame) {
        flow->tcp->messages++;
        kafka_ranges_add(&flow->decoding.decoded, history->scope,
                         (struct kafka_tcp_span){flow->segment_end - segment->length, flow->segment_end});
    }
}

static void send_segment(struct kafka_history *history, struct kafka_tcp_segment *segment, uint8_t mode)
{
    struct kafka_tcp_flow *flow = kafka_segments_begin(history, segment);

    REQUIRE(kafka_segments_has_connection(history, &segment->source, &segment->destination, segment->at.frame));
    if (flow == NULL) {
        (void)kafka_deferred_follows_gap(history->deferred, segment);
    }
    if ((mode & DECODED) != 0) {
        flow = flow != NULL ? flow : kafka_segments_resume(history, segment, KAFKA_RESUME_PORT);
        decode(history, flow, segment);
    }
    segment->is_decrypted = (mode & DECRYPTED) != 0;
    segment->has_alert = segment->is_decrypted && segment->captured >= KAFKA_TLS_ALERT_SIZE;
    if (segment->has_alert) {
        memcpy(segment->alert, segment->payload + segment->captured - KAFKA_TLS_ALERT_SIZE, KAFKA_TLS_ALERT_SIZE);
    }
    kafka_segments_end(history, segment, flow);
    if (flow != NULL) {
        REQUIRE(kafka_tcp_find(history->tcp, &segment->source, &segment->destination)->tcp == flow->tcp);
        check_list(flow);
    }
}

/* Sends an error that quotes the segment, whose payload serves as the ICMP header. */
static void send_error(struct kafka_history *history, struct kafka_tcp_segment segment, bool is_v6)
{
    struct kafka_icmp error = {.sender = segment.destination, .at = segment.at};

    if (segment.captured >= KAFKA_ICMP_HEADER_SIZE) {
        kafka_icmp_read(&error, segment.payload, is_v6);
    }
    if (error.kind != KAFKA_ICMP_OTHER) {
        segment.error = &error;
        (void)kafka_segments_begin(history, &segment);
    }
}

static void run_step(struct capture *capture, const struct step *step, const uint8_t *bytes)
{
    bool from_server = (step->mode & FROM_SERVER) != 0;
    /* Separate allocations let AddressSanitizer detect reads past their ends. */
    uint8_t *options = g_memdup2(bytes, step->options_length);
    uint8_t *payload = g_memdup2(bytes + step->options_length, step->captured);

    capture->steps++;
    capture->frame += capture->frame == 0 || (step->mode & SAME_FRAME) == 0;
    capture->microseconds += expand(step->delay);
    struct kafka_tcp_segment segment = {
        .at = {capture->frame,
               {(time_t)(capture->microseconds / 1000000), (int)(capture->microseconds % 1000000 * 1000)}},
        .source = endpoint_of(step, from_server),
        .destination = endpoint_of(step, !from_server),
        .sequence = capture->next[from_server] + (uint32_t)expand(step->sequence),
        .acknowledgment = capture->next[!from_server] + (uint32_t)expand(step->acknowledgment),
        .flags = step->flags,
        .window = (step->mode & ZERO_WINDOW) != 0 ? 0 : UINT16_MAX,
        .length = step->captured + (uint32_t)step->missing * step->missing,
        .captured = step->captured,
        .payload = payload != NULL ? payload : bytes,
    };
    kafka_tcp_read_options(&segment, options, step->options_length);
    if ((step->mode & UDP) != 0) {
        kafka_tunnel_track(capture->history->tcp, segment.destination.port, payload, step->captured);
    } else if ((step->mode & ICMP) != 0) {
        send_error(capture->history, segment, (step->mode & IPV6) != 0);
    } else {
        send_segment(capture->history, &segment, step->mode);
        capture->next[from_server] = segment.sequence + segment.length + ((step->flags & KAFKA_TCP_SYN) != 0);
    }
    g_free(options);
    g_free(payload);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    wmem_allocator_t *scope = wmem_allocator_new(WMEM_ALLOCATOR_SIMPLE);
    struct kafka_history *history = kafka_history_new(scope);
    struct kafka_findings *findings = kafka_findings_new(history);
    struct capture capture = {history, .microseconds = UINT64_C(1700000000000000), .next = {1000, UINT32_MAX - 50}};
    struct kafka_coverage coverage = {0};
    struct step step;

    history->tcp->is_kafka_port = is_kafka_port;
    for (size_t offset = 0; size - offset >= sizeof step; offset += (size_t)step.options_length + step.captured) {
        memcpy(&step, data + offset, sizeof step);
        offset += sizeof step;
        step.options_length = (uint8_t)MIN(step.options_length % 41U, size - offset);
        step.captured = (uint8_t)MIN(step.captured, size - offset - step.options_length);
        run_step(&capture, &step, data + offset);
    }
    /* Half of the inputs end as if a broker had advertised the port. The others leave journals to be freed. */
    if (size % 2 == 0) {
        kafka_deferred_follow_port(history->deferred, 443);
    }
    for (const struct kafka_tcp *tcp = history->tcp->newest; tcp != NULL; tcp = tcp->previous) {
        check_flow(&capture, &tcp->flows[0]);
        check_flow(&capture, &tcp->flows[1]);
    }
    kafka_coverage_count(history->coverage, history->tcp, &(struct kafka_coverage_settings){false, is_kafka_port},
                         &coverage);
    wmem_array_t *found = kafka_findings_report(findings, scope, (struct kafka_findings_request){0}).findings;
    KAFKA_FOR_EACH (const struct kafka_finding, finding, found) {
        REQUIRE(finding->evidence.first.frame <= finding->evidence.last.frame);
        REQUIRE(finding->evidence.last.frame <= capture.frame);
    }
    (void)kafka_findings_timeline(findings, scope, (struct kafka_findings_request){0});
    wmem_destroy_allocator(scope);
    return 0;
}
