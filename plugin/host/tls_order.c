/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "host/tls_order.h"

#include <epan/conversation.h>
#include <epan/dissectors/packet-tcp.h>
#include <epan/exceptions.h>
#include <epan/prefs.h>
#include <epan/prefs-int.h>
#include <wiretap/wtap.h>

#include "history/coverage.h"
#include "host/preferences.h"
#include "host/takeover.h"
#include "host/tcp.h"
#include "net/tls.h"

/* Add a series only after tests/stream/transport/test_tls_order.py has passed with it, including the sweeps. */
#define IS_TESTED_SERIES                                                                                               \
    (!KAFKA_WIRESHARK_AT_LEAST(4, 1) ||                                                                                \
     (WIRESHARK_VERSION_MAJOR == 4 && (WIRESHARK_VERSION_MINOR == 4 || WIRESHARK_VERSION_MINOR == 6)))

/* A gap is permanent after more data than common windows allow. TCP searches its queue for each segment. */
#define MAX_QUEUED_SEGMENTS 8192
#define MAX_QUEUED_BYTES    (INT64_C(16) * 1024 * 1024)

/* A gap is also permanent this long after the receiver acknowledged it. */
#define MAX_GAP_WAIT (1000 * KAFKA_MILLISECOND)

/* A Kafka client's first request has been decrypted by then, even after a handshake with certificates. */
#define MAX_OPENING_TURNS 3
#define MAX_OPENING_BYTES 65536

/* If at least this many initial bytes are missing, they may be a hello. A first Kafka request is usually shorter. */
#define MIN_SEGMENT_SIZE 500

/* Wireshark allows 500 layers in a packet by default. */
#define MAX_LAYERS 300

/* Wireshark has no API that lists its keys, so any pcapng file may have some. */
static bool may_have_embedded_keys(const packet_info *pinfo)
{
    return (pinfo->rec->presence_flags & WTAP_HAS_INTERFACE_ID) != 0;
}

static pref_t *out_of_order;
static pref_t *ignores_mac;
static dissector_handle_t gate_handle;

/* Replaces a conversation's dissector for one packet of the first pass, so that bytes can wait for the peer's hello. */
static struct gate {
    conversation_t *conversation; /* NULL unless the gate is installed */
    dissector_handle_t replaced;
    uint32_t frame; /* from which `replaced` applies */
    struct kafka_tls_order *order;
    bool is_closed;
} gate;

/* Returns whether a TLS hello was seen, or may be in bytes that are missing at the start of the connection. */
static bool may_have_hello(const struct kafka_tcp_flow *client, const struct kafka_tcp_flow *server)
{
    if (client->tcp->has_tls_handshake || client->tls.order.hello_end > 0 || server->tls.order.hello_end > 0) {
        return true;
    }
    bool has_syn = client->syn.frame != 0 || server->syn.frame != 0;
    if (!has_syn || server->source->is_plaintext) {
        return false;
    }
    const struct kafka_ranges *first = client->captured.count > 0 ? &client->captured : &server->captured;
    return first->count > 0 && first->spans[0].start >= MIN_SEGMENT_SIZE;
}

static bool may_be_broker(const struct kafka_history *history, const struct kafka_tcp_flow *server)
{
    const struct kafka_coverage_settings settings = {.is_kafka_port = kafka_is_configured_port};

    return kafka_is_related_port(server->tcp->all, &settings, server->sender.port) ||
           kafka_brokers_is_known(history->model->brokers, &server->sender);
}

static bool may_have_keys(const packet_info *pinfo)
{
    bool has_key_log = g_strcmp0(kafka_tls_key_log(), "") > 0;

    return has_key_log || may_have_embedded_keys(pinfo);
}

/* Returns whether a connection on which no Kafka has been decrypted so far may be in a handshake that leads to it. */
static bool may_be_opening(const struct kafka_history *history, const struct kafka_tcp *tcp, const packet_info *pinfo)
{
    const struct kafka_tcp_flow *client = tcp->client;

    if (client == NULL || tcp->messages > 0 || tcp->has_request || client->tls.order.is_past_opening) {
        return false;
    }
    const struct kafka_tcp_flow *server = kafka_tcp_peer(client);
    return may_have_hello(client, server) && may_be_broker(history, server) && may_have_keys(pinfo);
}

/* Notes when TLS has received enough to show that the keys are missing, or that the protocol is not Kafka. */
static void check_opening(struct kafka_tcp_flow *flow, packet_info *pinfo)
{
    struct kafka_tcp_flow *peer = kafka_tcp_peer(flow);
    bool lacks_keys = flow->tls.data_frame == pinfo->num && !kafka_has_data_source(pinfo, "Decrypted TLS");
    bool is_all_delivered =
        flow->tls.order.delivered >= flow->tls.order.end && peer->tls.order.delivered >= peer->sent.end;
    bool is_request_overdue = flow->tcp->tls_turns > MAX_OPENING_TURNS || flow->sent.end > MAX_OPENING_BYTES;

    if (is_all_delivered && (lacks_keys || is_request_overdue)) {
        flow->tls.order.is_past_opening = peer->tls.order.is_past_opening = true;
    }
}

/* Returns whether the segment answers a hello that TLS has not received, without which it cannot select the keys. */
static bool precedes_hello(const struct kafka_tcp_flow *flow)
{
    const struct kafka_tcp_flow *peer = kafka_tcp_peer(flow);
    const struct kafka_tls_order *other = &peer->tls.order;

    return other->delivered < MAX(other->hello_end, 1) && peer->acknowledged > other->delivered + 1 &&
           (flow != flow->tcp->client || flow->tls.order.contiguous >= MAX(flow->tls.order.hello_end, 1));
}

/* Returns the number of bytes after the last complete record. */
static unsigned count_unfinished(tvbuff_t *tvb)
{
    unsigned rest = tvb_captured_length(tvb);
    const uint8_t *end = tvb_get_ptr(tvb, 0, (int)rest) + rest;

    while (rest >= KAFKA_TLS_HEADER_SIZE && kafka_tls_record_length(end - rest) <= rest - KAFKA_TLS_HEADER_SIZE) {
        rest -= KAFKA_TLS_HEADER_SIZE + (unsigned)kafka_tls_record_length(end - rest);
    }
    return rest;
}

static void install_gate(conversation_t *conversation, const packet_info *pinfo, struct kafka_tcp_flow *flow)
{
    dissector_handle_t replaced = conversation_get_dissector(conversation, pinfo->num);
    /* A new entry for this frame would hide a dissector that is later assigned to all frames. */
    uint32_t frame = replaced == conversation_get_dissector(conversation, 0) ? 0 : pinfo->num;

    gate = (struct gate){conversation, replaced, frame, &flow->tls.order, precedes_hello(flow)};
    conversation_set_dissector_from_frame_number(conversation, frame, gate_handle);
}

static void remove_gate(void)
{
    if (gate.conversation != NULL) {
        conversation_set_dissector_from_frame_number(gate.conversation, gate.frame, gate.replaced);
        gate.conversation = NULL;
    }
}

/* Releases the bytes only with a segment that completes a record, because TCP would otherwise deliver them twice. */
static int dissect_at_gate(tvbuff_t *tvb, packet_info *pinfo, proto_tree *tree, void *data)
{
    if (pinfo->can_desegment > 0 &&
        (gate.is_closed || count_unfinished(tvb) >= gate.order->contiguous - gate.order->start)) {
        pinfo->desegment_offset = 0;
        pinfo->desegment_len = DESEGMENT_ONE_MORE_SEGMENT;
        return (int)tvb_captured_length(tvb);
    }
    remove_gate();
    pinfo->can_desegment = pinfo->saved_can_desegment;
    gate.order->delivered = gate.order->contiguous;
    gate.order->overdue.frame = 0;
    return gate.replaced != NULL ? call_dissector_only(gate.replaced, tvb, pinfo, tree, data) : 0;
}

/* Returns whether the bytes that the flow is waiting for cannot be in the capture. `start` is that of the segment. */
static bool is_gap_permanent(struct kafka_tcp_flow *flow, int64_t start, const tcp_flow_t *side)
{
    struct kafka_tls_order *order = &flow->tls.order;
    bool lacks_hello = precedes_hello(flow);
    bool follows_gap = start > order->contiguous;
    bool is_gap_acknowledged = follows_gap && flow->acknowledged > order->contiguous;

    if (order->overdue.frame == 0 && (lacks_hello || is_gap_acknowledged)) {
        order->overdue = flow->last;
    }
    if (flow->defects.truncated.count > 0) {
        return true;
    }
    if (!follows_gap && !lacks_hello) {
        return false;
    }
    int64_t max_bytes = flow->tcp->is_decrypted && !lacks_hello ? MAX_QUEUED_BYTES : MAX_OPENING_BYTES;
    if (order->end - order->delivered > max_bytes || wmem_list_count(side->ooo_segments) >= MAX_QUEUED_SEGMENTS) {
        return true;
    }
    return order->overdue.frame != 0 && kafka_time_between(&order->overdue.time, &flow->last.time) > MAX_GAP_WAIT;
}

/*
 * Sets up Wireshark's TCP state for out-of-order reassembly, which TCP maintains only if that preference is on from the
 * start of a connection. Returns the conversation, or NULL if the segment is not to be ordered.
 */
static conversation_t *prepare(tvbuff_t *tvb, const packet_info *pinfo, struct kafka_tcp_flow *flow, int64_t start)
{
    struct kafka_tls_order *order = &flow->tls.order;
    uint16_t source = tvb_get_ntohs(tvb, 0);
    uint16_t destination = tvb_get_ntohs(tvb, 2);
    conversation_t *conversation =
        find_conversation(pinfo->num, &pinfo->src, &pinfo->dst, CONVERSATION_TCP, source, destination, 0);
    struct tcp_analysis *analysis =
        conversation != NULL ? conversation_get_proto_data(conversation, proto_get_id_by_filter_name("tcp")) : NULL;

    if (analysis == NULL) {
        return NULL;
    }
    /* TCP's first flow is the one from the higher address or, if the addresses are equal, from the higher port. */
    int direction = cmp_address(&pinfo->src, &pinfo->dst);
    bool is_first_flow = direction > 0 || (direction == 0 && source > destination);
    tcp_flow_t *side = is_first_flow ? &analysis->flow1 : &analysis->flow2;
    if (side->ooo_segments == NULL) {
        side->ooo_segments = wmem_list_new(wmem_file_scope());
    }
    order->is_abandoned = is_gap_permanent(flow, start, side);
    if (order->is_abandoned) {
        return NULL;
    }
    /* With 0, TCP takes the segment to be in order. Its base may still be unknown then. */
    uint32_t base = kafka_tcp_uses_relative_sequence() ? side->base_seq : 0;
    side->maxnextseq = start == order->contiguous ? 0 : flow->origin + (uint32_t)order->contiguous - base;
    return conversation;
}

static int call_in_order(dissector_handle_t tcp, tvbuff_t *tvb, packet_info *pinfo, proto_tree *tree, void *data)
{
    volatile int consumed = 0;

    prefs_set_bool_value(out_of_order, true, pref_current);
    TRY
    {
        consumed = call_dissector_only(tcp, tvb, pinfo, tree, data);
    }
    FINALLY
    {
        prefs_set_bool_value(out_of_order, false, pref_current);
        remove_gate();
    }
    ENDTRY;
    return consumed;
}

/* If TLS ignores failed MACs, it decrypts some ciphers past a gap. */
static bool is_available(void)
{
    if (IS_TESTED_SERIES && gate_handle == NULL) {
        out_of_order = prefs_find_preference(prefs_find_module("tcp"), "reassemble_out_of_order");
        ignores_mac = prefs_find_preference(prefs_find_module("tls"), "ignore_ssl_mac_failed");
        gate_handle = create_dissector_handle(dissect_at_gate, -1);
    }
    return out_of_order != NULL && ignores_mac != NULL && !prefs_get_bool_value(out_of_order, pref_current) &&
           !prefs_get_bool_value(ignores_mac, pref_current) && kafka_is_enabled();
}

int kafka_call_tcp(dissector_handle_t tcp, tvbuff_t *tvb, packet_info *pinfo, proto_tree *tree, void *data,
                   const struct kafka_history *history, struct kafka_tcp_flow *flow)
{
    if (pinfo->fd->visited && kafka_segment_get_mark(pinfo, KAFKA_MARK_ORDERED) != NULL && is_available()) {
        return call_in_order(tcp, tvb, pinfo, tree, data);
    }
    if (flow == NULL || flow->tls.order.frame != pinfo->num || !is_available()) {
        return call_dissector_only(tcp, tvb, pinfo, tree, data);
    }
    struct kafka_tls_order *order = &flow->tls.order;
    bool is_wanted = !order->is_abandoned && flow->syn.frame != pinfo->num &&
                     (flow->tcp->is_decrypted || may_be_opening(history, flow->tcp, pinfo));
    conversation_t *conversation = is_wanted ? prepare(tvb, pinfo, flow, order->start) : NULL;

    if (conversation == NULL) {
        kafka_tls_track_order(flow, KAFKA_TLS_UNORDERED);
        return call_dissector_only(tcp, tvb, pinfo, tree, data);
    }
    bool needs_gate = precedes_hello(flow) || order->delivered < order->contiguous;
    if (needs_gate) {
        install_gate(conversation, pinfo, flow);
    }
    kafka_tls_track_order(flow, needs_gate ? KAFKA_TLS_GATED : KAFKA_TLS_ORDERED);
    kafka_segment_set_mark(pinfo, KAFKA_MARK_ORDERED, flow);
    int consumed = call_in_order(tcp, tvb, pinfo, tree, data);
    if (!flow->tcp->is_decrypted) {
        check_opening(flow, pinfo);
    }
    return consumed;
}

void kafka_limit_layers(packet_info *pinfo)
{
    if (wmem_list_count(pinfo->layers) > MAX_LAYERS) {
        wmem_list_remove_frame(pinfo->layers, wmem_list_tail(pinfo->layers));
    }
}
