/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Each exported packet has the usual tags for its endpoints, and TCP's tag with its sequence numbers. At layer 7, that
 * tag holds what the dissector cannot derive without the TCP headers:
 * - the sequence number is that of the message's first byte, also in its later packets;
 * - the acknowledgment number identifies the connection, because ports are reused;
 * - PSH marks the last packet of a message;
 * - URG marks a packet from the client.
 */
#include "compat.h"

#include "stream/exported_pdus.h"

#include <string.h>

#include <epan/dissectors/packet-tcp.h>
#include <epan/exported_pdu.h>
#include <epan/proto_data.h>
#include <epan/reassemble.h>
#include <epan/tap.h>

#include "containers/hash.h"
#include "host/registration.h"
#include "host/takeover.h"
#include "host/tcp.h"
#include "host/tcp_hook.h"
#include "view/packet.h"

/* Message bytes in one packet. Wireshark writes no packet of more than 262,144 bytes, including its tags. */
#define PART_SIZE 260000U

/* The layout of EXP_PDU_TAG_TCP_INFO_DATA (wsutil/exported_pdu_tlvs.h), including its tag and length. */
#define TAG_HEADER_SIZE  4
#define TCP_INFO_SIZE    23
#define TCP_INFO_VERSION 1

#define LAST_PART   TH_PUSH
#define FROM_CLIENT TH_URG

static int layer_4_tap;
static int layer_7_tap;
static const char *tcp_dissector;
static const char *stream_dissector;

static reassembly_table parts;
static wmem_map_t *connections; /* int64_t identity → struct kafka_connection */

static int tcp_info_size(packet_info *pinfo _U_, void *info _U_)
{
    return TCP_INFO_SIZE;
}

static int write_tcp_info(packet_info *pinfo _U_, void *data, uint8_t *out, uint32_t capacity _U_)
{
    const struct tcpinfo *info = data;

    memset(out, 0, TCP_INFO_SIZE);
    kafka_store(out, EXP_PDU_TAG_TCP_INFO_DATA, 2);
    kafka_store(out + 2, TCP_INFO_SIZE - TAG_HEADER_SIZE, 2);
    kafka_store(out + 4, TCP_INFO_VERSION, 2);
    kafka_store(out + 6, info->seq, 4);
    kafka_store(out + 10, info->nxtseq, 4);
    kafka_store(out + 14, info->lastackseq, 4);
    kafka_store(out + 19, info->flags, 2);
    return TCP_INFO_SIZE;
}

/* Returns a packet for `dissector` with the bytes of `tvb`. It lives as long as the current packet. */
static exp_pdu_data_t *new_packet(packet_info *pinfo, const char *dissector, tvbuff_t *tvb, struct tcpinfo info)
{
    const exp_pdu_data_item_t tcp_info = {tcp_info_size, write_tcp_info, &info};
    const exp_pdu_data_item_t *tags[] = {
        &exp_pdu_data_src_ip,
        &exp_pdu_data_dst_ip,
        &exp_pdu_data_port_type,
        &exp_pdu_data_src_port,
        &exp_pdu_data_dst_port,
        &exp_pdu_data_orig_frame_num,
        &tcp_info,
        NULL,
    };
    exp_pdu_data_t *packet = export_pdu_create_tags(pinfo, dissector, EXP_PDU_TAG_DISSECTOR_NAME, tags);

    packet->pdu_tvb = tvb;
    packet->tvb_captured_length = tvb_captured_length(tvb);
    packet->tvb_reported_length = tvb_reported_length(tvb);
    return packet;
}

/*
 * Splits a message into packets small enough to export, and appends them to an array of exp_pdu_data_t. `info`
 * describes its first byte. With `is_layer_4` they are TCP segments; at layer 7 they share one sequence number.
 */
static void add_packets(wmem_array_t *packets, packet_info *pinfo, bool is_layer_4, tvbuff_t *message,
                        struct tcpinfo info)
{
    unsigned captured = tvb_captured_length(message);
    const char *dissector = is_layer_4 ? tcp_dissector : KAFKA_EXPORTED_DISSECTOR;
    uint32_t start = info.seq;

    for (unsigned offset = 0; offset < captured; offset += PART_SIZE) {
        bool is_last = captured - offset <= PART_SIZE;
        tvbuff_t *part = is_last ? tvb_new_subset_remaining(message, (int)offset)
                                 : tvb_new_subset_length(message, (int)offset, PART_SIZE);
        info.seq = is_layer_4 ? start + offset : start;
        info.nxtseq = start + offset + tvb_reported_length(part);
        if (is_last) {
            info.flags |= LAST_PART;
        }
        wmem_array_append(packets, new_packet(pinfo, dissector, part, info), 1);
    }
}

/* Queues an array's packets for a tap, starting at index `first`. */
static void queue_packets(int tap, packet_info *pinfo, wmem_array_t *packets, unsigned first)
{
    for (unsigned i = first; i < wmem_array_get_count(packets); i++) {
        tap_queue_packet(tap, pinfo, wmem_array_index(packets, i));
    }
}

static void export_at_layer_4(const struct kafka_call *call, tvbuff_t *message, const struct kafka_pdu *pdu)
{
    wmem_array_t *packets = wmem_array_new(call->pinfo->pool, sizeof(exp_pdu_data_t));
    /* The numbers must match those of TCP's packets, which may be relative. */
    uint32_t base = kafka_tcp_absolute_sequence(call->connection, call->pinfo, 0);

    add_packets(packets, call->pinfo, true, message, (struct tcpinfo){.seq = pdu->sequence - base});
    queue_packets(layer_4_tap, call->pinfo, packets, 0);
}

/* Returns the packets that wait for the end of the segment. Their array exists once Kafka data has been decrypted. */
static wmem_array_t *ensure_waiting(packet_info *pinfo)
{
    wmem_array_t *waiting = p_get_proto_data(pinfo->pool, pinfo, proto_kafka, KAFKA_KEY_EXPORTS);

    if (waiting == NULL) {
        waiting = wmem_array_new(pinfo->pool, sizeof(exp_pdu_data_t));
        p_add_proto_data(pinfo->pool, pinfo, proto_kafka, KAFKA_KEY_EXPORTS, waiting);
    }
    return waiting;
}

static void export_at_layer_7(const struct kafka_call *call, tvbuff_t *message, const struct kafka_pdu *pdu)
{
    packet_info *pinfo = call->pinfo;
    wmem_array_t *packets =
        call->has_sequence ? wmem_array_new(pinfo->pool, sizeof(exp_pdu_data_t)) : ensure_waiting(pinfo);
    const struct tcpinfo info = {
        .seq = pdu->sequence, .lastackseq = call->connection->first_frame, .flags = call->to_broker ? FROM_CLIENT : 0};

    add_packets(packets, pinfo, false, message, info);
    if (call->has_sequence) {
        queue_packets(layer_7_tap, pinfo, packets, 0);
    }
}

void kafka_export_message(const struct kafka_call *call, size_t offset, const struct kafka_pdu *pdu, bool is_duplicate)
{
    bool is_in_tcp_export = call->reassembled == NULL && !kafka_tcp_hook_is_withheld(call->pinfo);
    bool needs_layer_4 = call->has_sequence && !is_in_tcp_export && have_tap_listener(layer_4_tap);
    bool needs_layer_7 = !is_duplicate && have_tap_listener(layer_7_tap);

    if (!needs_layer_4 && !needs_layer_7) {
        return;
    }
    size_t captured = MIN(pdu->size, call->captured - offset);
    tvbuff_t *message = tvb_new_child_real_data(call->tvb, call->data + offset, (unsigned)captured, (int)pdu->size);
    if (needs_layer_4) {
        export_at_layer_4(call, message, pdu);
    }
    if (needs_layer_7) {
        export_at_layer_7(call, message, pdu);
    }
}

/* Returns whether the first tag of a packet names this dissector or heuristic. */
static bool names_dissector(const exp_pdu_data_t *packet, const char *name)
{
    size_t length = strlen(name);

    return packet->tlv_buffer_len >= TAG_HEADER_SIZE + length &&
           memcmp(packet->tlv_buffer + TAG_HEADER_SIZE, name, length) == 0;
}

/* A queued packet cannot be withdrawn, so each of those from TLS is overwritten with a message, or else emptied. */
static void replace_tls_packets(packet_info *pinfo)
{
    wmem_array_t *waiting =
        have_tap_listener(layer_7_tap) ? p_get_proto_data(pinfo->pool, pinfo, proto_kafka, KAFKA_KEY_EXPORTS) : NULL;

    if (waiting == NULL) {
        return;
    }
    unsigned count = wmem_array_get_count(waiting);
    unsigned next = 0;
    exp_pdu_data_t *queued;

    for (int i = 0; (queued = (exp_pdu_data_t *)fetch_tapped_data(layer_7_tap, i)) != NULL; i++) {
        if (!names_dissector(queued, stream_dissector) && !names_dissector(queued, KAFKA_TLS_HEURISTIC)) {
            continue;
        }
        if (next < count) {
            *queued = *(exp_pdu_data_t *)wmem_array_index(waiting, next++);
        } else {
            tvbuff_t *empty = tvb_new_subset_length(queued->pdu_tvb, 0, 0);
            *queued = *new_packet(pinfo, KAFKA_EXPORTED_DISSECTOR, empty, (struct tcpinfo){0});
        }
    }
    queue_packets(layer_7_tap, pinfo, waiting, next);
    p_remove_proto_data(pinfo->pool, pinfo, proto_kafka, KAFKA_KEY_EXPORTS);
}

void kafka_export_claim_decrypted(packet_info *pinfo)
{
    uint32_t end;

    if (!have_tap_listener(layer_7_tap)) {
        return;
    }
    (void)ensure_waiting(pinfo);
    /* If the plugin does not see the segment, as with a Decode As rule for TCP, it will not see its end either. */
    if (!kafka_tcp_hook_payload_end(pinfo, &end)) {
        replace_tls_packets(pinfo);
    }
}

/* The client's port is part of the identity, so that the exports of several captures can be merged. */
static struct kafka_connection *get_connection(uint32_t number, uint32_t client_port)
{
    int64_t identity = (int64_t)number << 16 | (uint16_t)client_port;
    struct kafka_connection *connection = wmem_map_lookup(connections, &identity);

    if (connection == NULL) {
        connection = kafka_connection_new(wmem_file_scope());
        wmem_map_insert(connections, wmem_memdup(wmem_file_scope(), &identity, sizeof identity), connection);
    }
    return connection;
}

/* Returns the parts that the packet completes, or NULL. */
static tvbuff_t *reassemble(tvbuff_t *part, packet_info *pinfo, const struct tcpinfo *info)
{
    unsigned captured = tvb_captured_length(part);
    bool is_last = (info->flags & LAST_PART) != 0;

    /* Only full parts are collected, because Wireshark takes quadratic time for many small ones. */
    if (captured == 0 || (!is_last && captured != PART_SIZE)) {
        return NULL;
    }
    const fragment_head *head = fragment_add_seq_next(&parts, part, 0, pinfo, info->seq, NULL, captured, !is_last);
    if (head == NULL || !is_last) {
        return NULL;
    }
    if (head->next == NULL) {
        return part;
    }
    unsigned size = tvb_captured_length(head->tvb_data);
    unsigned missing = tvb_reported_length(part) - captured;
    const uint8_t *bytes = tvb_get_ptr(head->tvb_data, 0, (int)size);
    tvbuff_t *message = tvb_new_child_real_data(part, bytes, size, (int)MIN((uint64_t)size + missing, INT32_MAX));
    kafka_frame_add_source(pinfo, message, "Reassembled Kafka");
    return message;
}

struct kafka_exported_message kafka_read_exported(tvbuff_t *tvb, packet_info *pinfo, const void *data)
{
    const struct tcpinfo *info = data;
    struct kafka_exported_message message = {.to_broker = (info->flags & FROM_CLIENT) != 0, .sequence = info->seq};
    tvbuff_t *joined = reassemble(tvb, pinfo, info);

    /* The size differs if a part has been removed from the file. */
    if (joined != NULL && tvb_reported_length(joined) == info->nxtseq - info->seq) {
        message.tvb = joined;
        message.connection = get_connection(info->lastackseq, message.to_broker ? pinfo->srcport : pinfo->destport);
    }
    return message;
}

static void on_new_capture(void)
{
    connections = wmem_map_new(wmem_file_scope(), kafka_int64_hash, g_int64_equal);
}

void kafka_exported_pdus_handoff(dissector_handle_t tcp, dissector_handle_t stream)
{
    layer_4_tap = find_tap_id(EXPORT_PDU_TAP_NAME_LAYER_4);
    layer_7_tap = find_tap_id(EXPORT_PDU_TAP_NAME_LAYER_7);
    tcp_dissector = dissector_handle_get_dissector_name(tcp);
    stream_dissector = dissector_handle_get_dissector_name(stream);
    reassembly_table_register(&parts, &addresses_ports_reassembly_table_functions);
    register_init_routine(on_new_capture);
    kafka_tcp_hook_on_finished(replace_tls_packets);
}
