/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Framing does not use tcp_dissect_pdus(), which waits forever on a zero length, reports short messages as malformed
 * and cannot skip bytes.
 */
#include "compat.h"

#include "stream/dissector.h"

#include "history/coverage.h"
#include "history/track.h"
#include "history/violations/violation.h"
#include "host/live.h"
#include "host/preferences.h"
#include "host/subdissectors.h"
#include "host/tcp.h"
#include "host/tcp_hook.h"
#include "host/tls_order.h"
#include "host/tree.h"
#include "analyzer/analyzer.h"
#include "stream/exported_pdus.h"
#include "stream/foreign.h"
#include "stream/framing.h"
#include "stream/locate.h"
#include "stream/plaintext.h"
#include "stream/proxy.h"
#include "stream/roles.h"
#include "view/capture.h"
#include "view/item/expert.h"
#include "view/packet.h"
#include "view/pdu/pdu.h"
#include "view/pdu/request_start.h"

/* Adds the expert info if a trial was refused in this frame. The limit on expert infos does not apply. */
static void show_trial_limit(const struct kafka_call *call)
{
    if (kafka_connection_is_untried(call->connection, call->pinfo->num)) {
        expert_add_info(call->pinfo, kafka_tree_last_item(call->tree), &ei_kafka_trial_limit);
    }
}

/* Dissects decrypted data or an exported message, which the caller reassembles. Returns false if it is not Kafka. */
static bool dissect_in_order(struct kafka_call *call)
{
    if (!kafka_locate_begin(call)) {
        return false;
    }
    for (size_t offset = 0; offset < call->length;) {
        const struct kafka_boundary boundary = kafka_locate(call, offset);
        kafka_show_boundary(call, offset, &boundary);
        if (boundary.kind == KAFKA_BOUNDARY_WAIT) {
            call->pinfo->desegment_offset = (int)offset;
            call->pinfo->desegment_len = boundary.needed;
            break;
        }
        offset += boundary.size;
    }
    return true;
}

/*
 * Returns the absolute sequence number of the call's first byte. Relative numbers are unsuitable because their base can
 * change when ports are reused. The built-in PROXY dissector strips its header without adjusting tcp->seq.
 */
static uint32_t sequence_of(const struct kafka_call *call, const struct tcpinfo *tcp)
{
    bool follows_proxy_header = !tcp->is_reassembled && kafka_proxy_is_at_start(call->connection, call->pinfo) &&
                                kafka_proxy_is_caller(call->pinfo);
    uint32_t reported = follows_proxy_header ? tcp->nxtseq - (uint32_t)call->length : tcp->seq;
    uint32_t end;

    /* Inside a tunnel, only differences between the reported numbers are reliable. */
    if (kafka_tcp_hook_payload_end(call->pinfo, &end)) {
        return end + (reported - tcp->nxtseq);
    }
    return kafka_tcp_absolute_sequence(call->connection, call->pinfo, reported);
}

static struct kafka_call new_call(tvbuff_t *tvb, packet_info *pinfo, proto_tree *tree)
{
    unsigned captured = tvb_captured_length(tvb);
    struct kafka_connection *connection = kafka_connection_get(pinfo);

    if (!pinfo->fd->visited) {
        kafka_trials_earn(&connection->trials, captured);
        connection->untried_total = &kafka_capture->coverage->untried_frames;
    }
    return (struct kafka_call){
        .tvb = tvb,
        .pinfo = pinfo,
        .tree = tree,
        .connection = connection,
        .data = captured > 0 ? tvb_get_ptr(tvb, 0, (int)captured) : NULL,
        .length = tvb_reported_length(tvb),
        .captured = captured,
        .can_reassemble = pinfo->can_desegment > 0,
        .flow = kafka_tcp_hook_flow(pinfo),
        .first_pass = !pinfo->fd->visited,
        .is_wanted = kafka_pdu_is_wanted(pinfo, tree) || kafka_analyzer_is_listening(),
    };
}

/*
 * Dissects the bytes of one call. `tcp` is NULL if they have no sequence numbers, as over TLS. Returns their length, or
 * 0 to reject them as not Kafka.
 */
static int dissect(tvbuff_t *tvb, packet_info *pinfo, proto_tree *tree, const struct tcpinfo *tcp)
{
    struct kafka_call call = new_call(tvb, pinfo, tree);

    if (call.captured == 0) {
        return 0;
    }
    if (tcp != NULL) {
        call.has_sequence = true;
        call.sequence = sequence_of(&call, tcp);
        call.segment_sequence = call.sequence;
        /* A file of exported PDUs has the segments and their sequence numbers, but no TCP header. */
        if (!call.can_reassemble && !proto_is_frame_protocol(pinfo->layers, "tcp")) {
            call.can_reassemble = kafka_tcp_reassembles();
        }
    }
    kafka_find_client(&call);
    bool is_kafka = tcp != NULL ? kafka_plaintext_dissect(&call) : dissect_in_order(&call);
    if (!is_kafka) {
        return 0;
    }
    show_trial_limit(&call);
    return (int)tvb_reported_length(tvb);
}

/* Dissects the bytes after a PROXY header of `size` bytes. */
static void dissect_after_proxy(tvbuff_t *tvb, packet_info *pinfo, proto_tree *tree, const struct tcpinfo *tcp,
                                size_t size)
{
    tvbuff_t *rest = tvb_new_subset_remaining(tvb, (int)size);
    struct tcpinfo payload_info = {0};

    if (tvb_captured_length(rest) == 0) {
        return;
    }
    if (tcp != NULL) {
        payload_info = *tcp;
        payload_info.seq += (uint32_t)size;
    }
    struct tcpinfo *data = tcp != NULL ? &payload_info : NULL;
    if (kafka_try_tls(rest, pinfo, tree, data, pinfo->num + 1) == 0 && dissect(rest, pinfo, tree, data) == 0) {
        call_data_dissector(rest, pinfo, tree);
    }
    if (pinfo->desegment_len > 0) {
        pinfo->desegment_offset += (int)size;
    }
}

/* Appends the protocol of a rejected packet to TCP's Info text. A dissector that accepts the packet overwrites it. */
static void append_foreign_info(tvbuff_t *tvb, packet_info *pinfo)
{
    int captured = (int)tvb_captured_length(tvb);
    const char *protocol =
        captured > 0 ? kafka_foreign_protocol_or_text(tvb_get_ptr(tvb, 0, captured), (size_t)captured) : NULL;

    if (protocol == NULL) {
        return;
    }
    /* TCP may call the dissector twice: once for the conversation and once for the port. */
    const char *suffix = wmem_strdup_printf(pinfo->pool, " [Not Kafka: looks like %s]", protocol);
    const char *info = col_get_text(pinfo->cinfo, COL_INFO);
    if (info == NULL || !g_str_has_suffix(info, suffix)) {
        col_append_str(pinfo->cinfo, COL_INFO, suffix);
    }
}

static int dissect_payload(tvbuff_t *tvb, packet_info *pinfo, proto_tree *tree, struct tcpinfo *data)
{
    kafka_tcp_hook_set_delivered(true);
    /* An ICMP error only quotes the start of an earlier packet. */
    if (pinfo->flags.in_error_pkt) {
        return (int)tvb_captured_length(tvb);
    }
    kafka_tcp_hook_resume(pinfo, KAFKA_RESUME_PORT);
    /* Fast path: a length below 16 MiB starts with a zero byte, which PROXY headers and TLS records never do. */
    if (tvb_captured_length(tvb) > 0 && *tvb_get_ptr(tvb, 0, 1) == 0) {
        return dissect(tvb, pinfo, tree, data);
    }
    size_t proxy_size = kafka_proxy_show(tvb, pinfo, tree, data);
    if (proxy_size > 0) {
        dissect_after_proxy(tvb, pinfo, tree, data, proxy_size);
        return (int)tvb_captured_length(tvb);
    }
    if (kafka_proxy_wait(tvb, pinfo)) {
        return (int)tvb_captured_length(tvb);
    }
    int consumed = kafka_try_tls(tvb, pinfo, tree, data, 0);
    if (consumed == 0) {
        consumed = dissect(tvb, pinfo, tree, data);
    }
    if (consumed == 0) {
        append_foreign_info(tvb, pinfo);
    }
    return consumed;
}

int kafka_dissect_tcp(tvbuff_t *tvb, packet_info *pinfo, proto_tree *tree, void *data)
{
    if (kafka_is_inside_record()) {
        return call_data_dissector(tvb, pinfo, tree);
    }
    if (data != NULL || !kafka_tcp_hook_is_payload(tvb, pinfo)) {
        return dissect_payload(tvb, pinfo, tree, data);
    }
    /* A Lua dissector that wraps this one passes on neither TCP's data nor its permission to reassemble. */
    struct tcpinfo info = {.nxtseq = tvb_reported_length(tvb)};
    pinfo->can_desegment = pinfo->saved_can_desegment;
    return dissect_payload(tvb, pinfo, tree, &info);
}

/* Returns whether this pass shows the request as complete, because only its length is too large. */
static bool is_shown_whole(packet_info *pinfo, const struct kafka_request_start *start)
{
    const struct kafka_overlong *overlong =
        kafka_is_final_pass_or_retap(pinfo) ? kafka_find_overlong(start->connection, true) : NULL;

    return overlong != NULL && overlong->pdu.exchange == start->exchange;
}

void kafka_annotate_segment(tvbuff_t *tvb, packet_info *pinfo, proto_tree *tree)
{
    const struct kafka_request_start *start =
        kafka_find_request_start(kafka_capture, &(struct kafka_frame_time){pinfo->num, pinfo->abs_ts});

    if (start != NULL && !pinfo->flags.in_error_pkt && !is_shown_whole(pinfo, start) &&
        kafka_should_annotate(pinfo, start)) {
        kafka_request_start_show(tvb, pinfo, tree, start);
        kafka_analyzer_tap_request_start(pinfo, start);
    }
    kafka_analyzer_show_findings(tvb, pinfo, tree);
}

int kafka_dissect_stream(tvbuff_t *tvb, packet_info *pinfo, proto_tree *tree, void *data _U_)
{
    if (kafka_is_inside_record()) {
        return call_data_dissector(tvb, pinfo, tree);
    }
    kafka_tcp_hook_resume(pinfo, KAFKA_RESUME_PORT);
    int consumed = dissect(tvb, pinfo, tree, NULL);
    if (consumed > 0) {
        kafka_export_claim_decrypted(pinfo);
    }
    kafka_limit_layers(pinfo);
    return consumed;
}

int kafka_dissect_exported(tvbuff_t *tvb, packet_info *pinfo, proto_tree *tree, void *data)
{
    if (data == NULL || kafka_is_inside_record()) {
        return call_data_dissector(tvb, pinfo, tree);
    }
    const struct kafka_exported_message message = kafka_read_exported(tvb, pinfo, data);
    if (message.tvb == NULL) {
        col_set_str(pinfo->cinfo, COL_PROTOCOL, "Kafka");
        col_set_str(pinfo->cinfo, COL_INFO, "[Kafka fragment]");
        return (int)tvb_captured_length(tvb);
    }
    kafka_frame_set_connection(pinfo, message.connection);
    kafka_connection_set_client(message.connection, pinfo, message.to_broker);
    struct kafka_call call = new_call(message.tvb, pinfo, tree);
    call.is_exported = true;
    call.has_sequence = true;
    call.sequence = message.sequence;
    call.segment_sequence = message.sequence;
    call.to_broker = message.to_broker;
    call.direction = &call.connection->directions[call.to_broker ? 1 : 0];
    if (call.captured < KAFKA_LENGTH_SIZE) {
        return call_data_dissector(message.tvb, pinfo, tree);
    }
    (void)dissect_in_order(&call);
    show_trial_limit(&call);
    kafka_analyzer_show_findings(tvb, pinfo, tree);
    return (int)tvb_captured_length(tvb);
}
