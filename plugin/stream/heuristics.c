/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Heuristics run on every packet of an unclaimed connection, so these examine only the first bytes. They claim the
 * connection at the first unambiguous request, after which no other heuristic sees it. That request must pass
 * kafka_request_is_unambiguous(), and have a client ID or end with the packet. Over TLS, a valid response that was
 * captured before the first request also counts. A connection to a known broker is claimed at its first payload,
 * unless the server's port belongs to another protocol or the user has assigned the client's.
 *
 * Wireshark tries the most recently successful heuristic first, and three built-in ones misidentify Kafka and then wait
 * for data that never arrives: SMPP matches Produce requests and many mid-message segments, DCE/RPC matches a 5
 * followed by zeros, and LBMSRS matches responses. They are wrapped so that they skip Kafka ports and packets that
 * parse as Kafka.
 */
#include "compat.h"

#include "stream/heuristics.h"

#include <epan/conversation.h>

#include "wire/fit.h"
#include "wire/guess.h"
#include "wire/header.h"
#include "net/copies.h"
#include "stream/roles.h"
#include "view/packet.h"
#include "view/item/fields.h"
#include "stream/dissector.h"
#include "host/preferences.h"
#include "stream/plaintext.h"
#include "stream/proxy.h"
#include "host/subdissectors.h"
#include "host/takeover.h"
#include "host/tcp.h"
#include "host/tcp_hook.h"
#include "view/capture.h"

#define MAX_HELD_BYTES 65536 /* exceeds TCP's initial window */

/* Key of conversation data. As in view/packet.c, it is a field's ID, which never collides with a protocol's. */
#define FIRST_TLS_FRAME_KEY hf_kafka_correlation_id

static heur_dissector_t smpp_heuristic;
static heur_dissector_t dcerpc_heuristic;
static heur_dissector_t lbmsrs_heuristic;
static dissector_table_t tcp_ports;
static dissector_table_t tls_ports;
static dissector_handle_t tcp_handle;
static dissector_handle_t stream_handle;

/* Returns whether an unambiguous request starts at `offset`. */
static bool is_certain_request(tvbuff_t *tvb, size_t offset)
{
    size_t captured = tvb_captured_length(tvb);

    if (captured < offset + KAFKA_LENGTH_SIZE + KAFKA_REQUEST_FIXED_SIZE) {
        return false;
    }
    const uint8_t *data = tvb_get_ptr(tvb, 0, (int)captured);
    size_t start = offset + KAFKA_LENGTH_SIZE;
    uint32_t length = tvb_get_ntohl(tvb, (int)offset);
    if (length < KAFKA_REQUEST_FIXED_SIZE || length > kafka_options().max_request_size) {
        return false;
    }
    size_t end = start + length;
    struct kafka_cursor bytes = {.data = data, .offset = start, .limit = end, .captured = MIN(end, captured)};
    /* A request without a client ID must end exactly at the end of the packet. */
    return kafka_request_is_unambiguous(&bytes) &&
           (kafka_request_has_client_id(&bytes) || end == tvb_reported_length(tvb));
}

/* Assigns the connection to this dissector if `tvb` starts with an unambiguous request. Returns whether it did. */
static bool claim_by_request(tvbuff_t *tvb, packet_info *pinfo)
{
    bool is_quoted = pinfo->flags.in_error_pkt || kafka_is_inside_record();

    if (kafka_options().use_builtin || is_quoted || !is_certain_request(tvb, kafka_proxy_header_size(tvb))) {
        return false;
    }
    kafka_tcp_hook_resume(pinfo, KAFKA_RESUME_PORT);
    /*
     * With conversation_set_dissector(), later passes would deliver earlier frames that were not buffered. If the
     * built-in PROXY dissector is the caller, it must see this frame again in later passes, so start at the next one.
     */
    bool via_proxy = kafka_proxy_is_caller(pinfo);
    uint32_t first_frame = via_proxy ? pinfo->num + 1 : pinfo->num;
    conversation_set_dissector_from_frame_number(kafka_conversation_get(pinfo), first_frame, tcp_handle);
    const struct kafka_tcp_flow *flow = kafka_tcp_hook_flow(pinfo);
    if (!via_proxy && flow != NULL && flow->tcp->held_frame != 0) {
        conversation_set_dissector_from_frame_number(kafka_conversation_get(pinfo), flow->tcp->held_frame, tcp_handle);
    }
    kafka_connection_set_client(kafka_connection_get(pinfo), pinfo, true);
    return true;
}

static kafka_heuristic_result recognize_tcp(tvbuff_t *tvb, packet_info *pinfo, proto_tree *tree, void *data)
{
    return claim_by_request(tvb, pinfo) && kafka_dissect_tcp(tvb, pinfo, tree, data) > 0;
}

/* Returns the dissector that TCP selects by port, or NULL. Without a handshake, another protocol's port wins. */
static dissector_handle_t select_by_port(const struct kafka_tcp_flow *client)
{
    dissector_handle_t by_client = dissector_get_uint_handle(tcp_ports, client->sender.port);
    dissector_handle_t by_server = dissector_get_uint_handle(tcp_ports, kafka_tcp_peer(client)->sender.port);

    if (by_server == NULL) {
        return by_client;
    }
    if (by_client == NULL || by_client == tcp_handle) {
        return by_server;
    }
    bool has_handshake = client->syn.frame != 0 || kafka_tcp_peer(client)->syn.frame != 0;
    bool is_user_choice = by_client != dissector_get_default_uint_handle("tcp.port", client->sender.port);
    return has_handshake && !is_user_choice ? by_server : by_client;
}

bool kafka_heuristics_may_claim(uint16_t server_port)
{
    return dissector_get_uint_handle(tcp_ports, server_port) == NULL && kafka_heuristic_is_enabled("kafka_tcp");
}

/* Returns whether the connection has carried TLS, or `tvb` starts with a TLS record. */
static bool is_tls(const struct kafka_tcp *tcp, tvbuff_t *tvb)
{
    unsigned captured = tvb_captured_length(tvb);

    return tcp->has_tls_handshake || tcp->has_tls_data ||
           kafka_is_tls_record(tvb_get_ptr(tvb, 0, (int)captured), captured);
}

/* Returns whether a segment of the client's first data was captured before the bytes that precede it. */
static bool overtakes_stream_start(const struct kafka_tcp_flow *flow)
{
    bool is_first_turn = flow == flow->tcp->client && flow->syn.frame != 0 && flow->tcp->turns == 1;

    return is_first_turn && flow->segment_end <= MAX_HELD_BYTES &&
           kafka_tcp_lacks(flow, (struct kafka_tcp_span){0, flow->segment_end});
}

bool kafka_heuristics_select(tvbuff_t *tvb, packet_info *pinfo, bool is_unread)
{
    struct kafka_tcp_flow *flow = kafka_tcp_hook_flow(pinfo);
    struct kafka_tcp *tcp = flow->tcp;
    dissector_handle_t by_port = select_by_port(tcp->client != NULL ? tcp->client : flow);
    bool may_claim = by_port == tcp_handle || (by_port == NULL && kafka_heuristic_is_enabled("kafka_tcp"));

    /* A request at the start of the stream overrules whatever the later segments resembled. */
    if (tcp->held_frame != 0 && flow == tcp->client && flow->segment_end == tvb_reported_length(tvb) &&
        claim_by_request(tvb, pinfo)) {
        tcp->has_tls_handshake = tcp->has_tls_data = false;
        return true;
    }
    if (is_unread && !is_tls(tcp, tvb)) {
        dissector_handle_t assigned = conversation_get_dissector(kafka_conversation_get(pinfo), pinfo->num);
        /* The built-in PROXY dissector keeps the conversation, but would have passed the payload on. */
        if (kafka_proxy_is_builtin(assigned)) {
            assigned = NULL;
        }
        if (tcp->candidate != NULL || assigned == tcp_handle) {
            return true;
        }
        bool is_available = assigned == NULL && may_claim;
        if (is_available && (by_port == tcp_handle || claim_by_request(tvb, pinfo))) {
            return true;
        }
    }
    if (may_claim && overtakes_stream_start(flow)) {
        kafka_plaintext_hold(tvb, pinfo, flow);
    }
    return false;
}

/*
 * Returns whether a Kafka broker behind address translation (NAT) sends this flow. The evidence is a Kafka message or a
 * configured Kafka port on either side of the translation.
 */
static bool is_translated_broker(const struct kafka_tcp_flow *server)
{
    const struct kafka_tcp *tcp = server->tcp;
    const struct kafka_tcp *original = kafka_tcp_original(server)->tcp;
    bool is_server = kafka_tcp_client_score(server) < 0;
    bool is_translated = original->has_copy || tcp->is_redirected;

    if (!is_server || !is_translated) {
        return false;
    }
    if (original->messages > 0 || kafka_is_configured_port(original->translated.port)) {
        return true;
    }
    return tcp->is_redirected && kafka_is_configured_port(server->sender.port);
}

/* Returns whether a known broker sends this flow, and TCP's port table may fail to select this dissector for it. */
static bool needs_assignment(const struct kafka_tcp_flow *server)
{
    if (is_translated_broker(server)) {
        return true;
    }
    if (server == server->tcp->client || !kafka_brokers_is_known(kafka_capture->model->brokers, &server->sender)) {
        return false;
    }
    uint16_t client_port = kafka_tcp_peer(server)->sender.port;
    dissector_handle_t by_client = dissector_get_uint_handle(tcp_ports, client_port);
    dissector_handle_t by_server = dissector_get_uint_handle(tcp_ports, server->sender.port);
    bool is_user_choice = by_client != dissector_get_default_uint_handle("tcp.port", client_port);
    /* A server port of another protocol is left to it: it may be a proxy, or TLS shared with other services. */
    return !is_user_choice && (by_server == NULL || (by_server == tcp_handle && by_client != NULL));
}

/* Assigns a connection to a known broker to this dissector. TCP tries that before either port and any heuristic. */
static void recognize_broker(packet_info *pinfo, const struct kafka_tcp_flow *flow)
{
    bool to_broker = needs_assignment(kafka_tcp_peer(flow));

    if ((!to_broker && !needs_assignment(flow)) || !kafka_is_enabled() || !kafka_heuristic_is_enabled("kafka_tcp")) {
        return;
    }
    conversation_t *conversation = kafka_conversation_get(pinfo);
    struct kafka_connection *connection = kafka_connection_get(pinfo);
    if (conversation_get_dissector(conversation, pinfo->num) != NULL) {
        return;
    }
    if (connection->client == NULL || flow->tcp->is_redirected) {
        conversation_set_dissector(conversation, tcp_handle);
    }
    kafka_connection_set_client(connection, pinfo, to_broker);
}

/* Returns whether the user assigned the port to another dissector. TLS tries heuristics before its port table. */
static bool is_assigned_elsewhere(uint32_t port)
{
    dissector_handle_t handle = dissector_get_uint_handle(tls_ports, port);

    return handle != NULL && handle != stream_handle && handle != dissector_get_default_uint_handle("tls.port", port);
}

/* Returns whether a TLS record may be the length of a client's first request, which Java sent separately before 2.8. */
static bool is_lone_length(tvbuff_t *tvb)
{
    const uint32_t max_first_request = 1024;
    uint32_t length = tvb_captured_length(tvb) == KAFKA_LENGTH_SIZE ? tvb_get_ntohl(tvb, 0) : 0;

    return length >= KAFKA_REQUEST_FIXED_SIZE && length <= max_first_request;
}

/* Returns whether this is the connection's first packet with decrypted data, and remembers it for later passes. */
static bool is_first_tls_frame(packet_info *pinfo)
{
    conversation_t *conversation = kafka_conversation_get(pinfo);

    if (conversation_get_proto_data(conversation, FIRST_TLS_FRAME_KEY) == NULL) {
        conversation_add_proto_data(conversation, FIRST_TLS_FRAME_KEY, GUINT_TO_POINTER(pinfo->num));
    }
    return GPOINTER_TO_UINT(conversation_get_proto_data(conversation, FIRST_TLS_FRAME_KEY)) == pinfo->num;
}

/*
 * Returns whether `tvb` consists exactly of messages with a 4-byte length prefix that excludes itself. None of the
 * wrapped protocols is framed that way.
 */
static bool has_kafka_framing(tvbuff_t *tvb)
{
    size_t captured = tvb_captured_length(tvb);
    size_t end = tvb_reported_length(tvb);
    size_t offset = 0;

    while (offset + KAFKA_LENGTH_SIZE + KAFKA_RESPONSE_FIXED_SIZE <= captured) {
        uint32_t length = tvb_get_ntohl(tvb, (int)offset);
        if (length < KAFKA_RESPONSE_FIXED_SIZE || length > end - offset - KAFKA_LENGTH_SIZE) {
            return false;
        }
        offset += KAFKA_LENGTH_SIZE + (size_t)length;
    }
    return offset > 0 && offset == end;
}

/* Returns whether `tvb` has Kafka's framing, which many protocols share, and starts with a valid message. */
static bool has_kafka_messages(tvbuff_t *tvb, packet_info *pinfo)
{
    if (!has_kafka_framing(tvb)) {
        return false;
    }
    size_t captured = tvb_captured_length(tvb);
    size_t end = KAFKA_LENGTH_SIZE + (size_t)tvb_get_ntohl(tvb, 0);
    const struct kafka_cursor bytes = {.data = tvb_get_ptr(tvb, 0, (int)captured),
                                       .offset = KAFKA_LENGTH_SIZE,
                                       .limit = end,
                                       .captured = MIN(end, captured)};
    /* A truncated message fits too easily, so it counts only if the connection's first request was not captured. */
    enum kafka_fit needed = kafka_tcp_missed_handshake(pinfo) ? KAFKA_FIT_BODY_PREFIX : KAFKA_FIT_COMPLETE;
    return kafka_fit_request(&bytes) >= needed || kafka_fit_any_response(&bytes, &(struct kafka_layout){0}) >= needed;
}

/* Returns whether a decrypted record is a response that was captured before the connection's first request. */
static bool is_early_response(tvbuff_t *tvb, packet_info *pinfo)
{
    const struct kafka_tcp_flow *flow = kafka_tcp_hook_flow(pinfo);

    if (flow == NULL || !flow->tls.order.is_on || flow->tcp->is_decrypted) {
        return false;
    }
    const struct kafka_tcp_flow *client = flow->tcp->client;
    if (kafka_tcp_peer(flow) != client) {
        return false;
    }
    bool lacks_request = client->acknowledged > client->tls.order.delivered;
    return lacks_request && has_kafka_messages(tvb, pinfo);
}

static kafka_heuristic_result recognize_tls(tvbuff_t *tvb, packet_info *pinfo, proto_tree *tree, void *data)
{
    bool has_other_port = is_assigned_elsewhere(pinfo->srcport) || is_assigned_elsewhere(pinfo->destport);

    if (kafka_options().use_builtin || has_other_port || kafka_is_inside_record()) {
        return false;
    }
    if (pinfo->ptype == PT_TCP && is_first_tls_frame(pinfo) && pinfo->can_desegment && is_lone_length(tvb)) {
        /* This does not claim the connection: TLS offers both records together to all heuristics. */
        pinfo->desegment_offset = 0;
        pinfo->desegment_len = DESEGMENT_ONE_MORE_SEGMENT;
        return true;
    }
    if (is_certain_request(tvb, 0)) {
        kafka_tcp_hook_resume(pinfo, KAFKA_RESUME_PORT);
        kafka_connection_set_client(kafka_connection_get(pinfo), pinfo, true);
    } else if (is_early_response(tvb, pinfo)) {
        kafka_connection_set_client(kafka_connection_get(pinfo), pinfo, false);
    } else {
        return false;
    }
    if (data != NULL) {
        *kafka_tls_app_handle(data) = stream_handle;
    }
    return kafka_dissect_stream(tvb, pinfo, tree, NULL) > 0;
}

/* Returns whether either TCP port is assigned to this dissector. */
static bool has_kafka_port(const packet_info *pinfo)
{
    return dissector_get_uint_handle(tcp_ports, pinfo->srcport) == tcp_handle ||
           dissector_get_uint_handle(tcp_ports, pinfo->destport) == tcp_handle;
}

/* Returns whether the wrapped heuristics should see the packet. */
static bool may_be_other_protocol(tvbuff_t *tvb, packet_info *pinfo)
{
    return !kafka_is_enabled() ||
           !(has_kafka_port(pinfo) || is_certain_request(tvb, 0) || has_kafka_messages(tvb, pinfo));
}

static kafka_heuristic_result recognize_smpp_unless_kafka(tvbuff_t *tvb, packet_info *pinfo, proto_tree *tree,
                                                          void *data)
{
    return may_be_other_protocol(tvb, pinfo) && smpp_heuristic(tvb, pinfo, tree, data);
}

static kafka_heuristic_result recognize_dcerpc_unless_kafka(tvbuff_t *tvb, packet_info *pinfo, proto_tree *tree,
                                                            void *data)
{
    return may_be_other_protocol(tvb, pinfo) && dcerpc_heuristic(tvb, pinfo, tree, data);
}

/*
 * Also skips a packet that starts with three zeros and may be a raw SASL token or the middle of a Kafka message. As an
 * LBMSRS frame it would have length zero, which is invalid, but the heuristic does not check that.
 */
static kafka_heuristic_result recognize_lbmsrs_unless_kafka(tvbuff_t *tvb, packet_info *pinfo, proto_tree *tree,
                                                            void *data)
{
    bool starts_with_zeros = tvb_captured_length(tvb) >= 3 && tvb_get_ntoh24(tvb, 0) == 0;

    if (starts_with_zeros && kafka_is_enabled() && (has_kafka_framing(tvb) || kafka_tcp_missed_handshake(pinfo))) {
        return false;
    }
    return may_be_other_protocol(tvb, pinfo) && lbmsrs_heuristic(tvb, pinfo, tree, data);
}

void kafka_heuristics_handoff(dissector_handle_t tcp, dissector_handle_t stream)
{
    tcp_handle = tcp;
    stream_handle = stream;
    tcp_ports = find_dissector_table("tcp.port");
    tls_ports = find_dissector_table("tls.port");
    heur_dissector_add("tcp", recognize_tcp, "Kafka over TCP", "kafka_tcp", proto_kafka, HEURISTIC_ENABLE);
    kafka_tcp_hook_on_first_payload(recognize_broker);
    kafka_wrap_heuristic("smpp_tcp", &smpp_heuristic, recognize_smpp_unless_kafka);
    kafka_wrap_heuristic("dcerpc_tcp", &dcerpc_heuristic, recognize_dcerpc_unless_kafka);
    kafka_wrap_heuristic("lbmsrs_tcp", &lbmsrs_heuristic, recognize_lbmsrs_unless_kafka);
    heur_dissector_add("tls", recognize_tls, "Kafka over TLS", KAFKA_TLS_HEURISTIC, proto_kafka, HEURISTIC_ENABLE);
}
