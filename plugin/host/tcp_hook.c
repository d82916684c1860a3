/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "host/tcp_hook.h"

#include <string.h>

#include <epan/epan.h>
#include <wiretap/wtap.h>

#include "net/tls.h"
#include "host/preferences.h"
#include "host/takeover.h"
#include "history/track.h"

#define IP_PROTOCOL_TCP 6
#define TCP_HEADER_SIZE 20

/* How kafka-pcap redact describes each interface. Unlike a file's comment, this survives merging and splitting. */
#define REDACTED_INTERFACE "Redacted by kafka-pcap"

static dissector_handle_t tcp_handle;
static struct kafka_history *open_history;
static struct kafka_tcp_flow *current_flow;
static kafka_tls_failure_cb *tls_failure_callback;
static void (*on_dissected)(packet_info *pinfo);
static kafka_first_payload_cb *on_first_payload;
static kafka_segment_cb *on_annotate;

struct kafka_endpoint kafka_endpoint_of(const address *addr, uint32_t port)
{
    struct kafka_endpoint endpoint = {.port = (uint16_t)port};

    if (addr->type == AT_IPv4 || addr->type == AT_IPv6) {
        endpoint.length = (uint8_t)addr->len;
        memcpy(endpoint.address, addr->data, endpoint.length);
    }
    return endpoint;
}

/* Parses the header (RFC 9293, section 3.1). Returns NULL if it is truncated or invalid. */
static struct kafka_tcp_flow *track_segment(tvbuff_t *tvb, const packet_info *pinfo)
{
    uint32_t captured = tvb_captured_length(tvb);
    uint32_t length = tvb_reported_length(tvb);

    if (captured < TCP_HEADER_SIZE) {
        return NULL;
    }
    const uint8_t *bytes = tvb_get_ptr(tvb, 0, (int)captured);
    uint32_t header_size = (uint32_t)(bytes[12] >> 4) * 4;
    if (header_size < TCP_HEADER_SIZE || header_size > length) {
        return NULL;
    }
    const struct kafka_tcp_segment segment = {
        .at = {pinfo->num, pinfo->abs_ts},
        .source = kafka_endpoint_of(&pinfo->src, kafka_load16(bytes)),
        .destination = kafka_endpoint_of(&pinfo->dst, kafka_load16(bytes + 2)),
        .sequence = kafka_load32(bytes + 4),
        .acknowledgment = kafka_load32(bytes + 8),
        .flags = bytes[13],
        .window = kafka_load16(bytes + 14),
        .length = length - header_size,
        .captured = captured - MIN(header_size, captured),
        .payload = bytes + MIN(header_size, captured),
    };
    if (kafka_overlap_frames() > 0 && pinfo->num > kafka_overlap_frames()) {
        kafka_coverage_end_overlap(open_history->coverage, open_history->tcp);
    }
    struct kafka_tcp_flow *flow = kafka_tcp_track(open_history->tcp, &segment);
    kafka_tls_track(flow, &segment);
    return flow;
}

/* The TLS dissector passes no alerts to subdissectors, but adds each decrypted record as a data source. */
static void track_decryption(struct kafka_tcp_flow *flow, packet_info *pinfo)
{
    bool is_decrypted = flow->tcp->has_tls_handshake && kafka_has_data_source(pinfo, "Decrypted TLS");
    const uint8_t *alert = NULL;

    for (const GSList *source = pinfo->data_src; is_decrypted && alert == NULL && source != NULL;
         source = source->next) {
        tvbuff_t *tvb = get_data_source_tvb(source->data);
        if (tvb_captured_length(tvb) == KAFKA_TLS_ALERT_SIZE) {
            alert = tvb_get_ptr(tvb, 0, KAFKA_TLS_ALERT_SIZE);
        }
    }
    const struct kafka_frame_time now = {pinfo->num, pinfo->abs_ts};
    kafka_tls_end_segment(flow, &now, is_decrypted, alert);
    kafka_track_segment(open_history, flow, &now);
}

static void announce_tls_failure(packet_info *pinfo)
{
    const struct kafka_tls_failure *failure =
        wmem_map_lookup(open_history->tcp->tls_failures, GUINT_TO_POINTER(pinfo->num));

    /* The frame number of a packet that a read filter dropped is reused. */
    if (failure != NULL && nstime_cmp(&failure->at.time, &pinfo->abs_ts) == 0) {
        tls_failure_callback(pinfo, failure);
    }
}

void kafka_tcp_hook_on_first_payload(kafka_first_payload_cb *callback)
{
    on_first_payload = callback;
}

void kafka_tcp_hook_on_dissected(void (*callback)(packet_info *pinfo))
{
    on_dissected = callback;
}

void kafka_tcp_hook_on_annotate(kafka_segment_cb *callback)
{
    on_annotate = callback;
}

/* A SYN is excluded because TCP may be about to replace the conversation. */
static void announce_first_payload(packet_info *pinfo, const struct kafka_tcp_flow *flow)
{
    if (flow != NULL && flow->tcp->first_payload_frame == pinfo->num && flow->syn.frame != pinfo->num) {
        pinfo->ptype = PT_TCP;
        pinfo->srcport = flow->sender.port;
        pinfo->destport = kafka_tcp_peer(flow)->sender.port;
        on_first_payload(pinfo, flow);
    }
}

static void check_for_redaction(const packet_info *pinfo, const struct kafka_tcp_flow *flow)
{
    if (flow != NULL && flow->tcp->first_payload_frame == pinfo->num &&
        (pinfo->rec->presence_flags & WTAP_HAS_INTERFACE_ID) != 0) {
        open_history->is_redacted |= g_strcmp0(kafka_interface_description(pinfo), REDACTED_INTERFACE) == 0;
    }
}

static int dissect_segment(tvbuff_t *tvb, packet_info *pinfo, proto_tree *tree, void *data)
{
    bool is_new = !pinfo->fd->visited && !pinfo->flags.in_error_pkt && open_history != NULL;
    struct kafka_tcp_flow *flow = is_new ? track_segment(tvb, pinfo) : NULL;

    current_flow = flow;
    check_for_redaction(pinfo, flow);
    announce_first_payload(pinfo, flow);
    int consumed = call_dissector_only(tcp_handle, tvb, pinfo, tree, data);
    if (flow != NULL) {
        track_decryption(flow, pinfo);
        on_dissected(pinfo);
    }
    if (open_history != NULL) {
        announce_tls_failure(pinfo);
        on_annotate(tvb, pinfo, tree);
    }
    return consumed;
}

struct kafka_tcp_flow *kafka_tcp_hook_flow(const packet_info *pinfo)
{
    return current_flow != NULL && current_flow->last.frame == pinfo->num ? current_flow : NULL;
}

void kafka_tcp_hook_add_coverage(struct kafka_coverage *total)
{
    const struct kafka_coverage_settings settings = {kafka_tcp_reassembles_out_of_order(), kafka_is_configured_port};

    if (open_history != NULL) {
        kafka_coverage_count(open_history->coverage, open_history->tcp, &settings, total);
        total->is_redacted |= open_history->is_redacted;
    }
}

/* Unlike a cleanup routine, this runs after the reports have read the coverage. */
static kafka_wmem_result on_history_freed(wmem_allocator_t *scope _U_, wmem_cb_event_t event _U_, void *context _U_)
{
    open_history = NULL;
    current_flow = NULL;
    return false;
}

void kafka_tcp_hook_begin(struct kafka_history *history)
{
    open_history = history;
    wmem_register_callback(history->scope, on_history_freed, NULL);
}

void kafka_tcp_hook_handoff(kafka_tls_failure_cb *on_tls_failure)
{
    tls_failure_callback = on_tls_failure;
    tcp_handle = dissector_get_default_uint_handle("ip.proto", IP_PROTOCOL_TCP);
    /* A handle without a protocol adds no layer to frame.protocols and cannot be disabled. */
    dissector_add_uint("ip.proto", IP_PROTOCOL_TCP,
                       register_dissector_with_description("kafka.plugin.tcp", "TCP (observed by the Kafka plugin)",
                                                           dissect_segment, -1));
}
