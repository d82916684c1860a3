/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "compat.h"

#include "stream/foreign.h"

#include <epan/conversation.h>

#include <string.h>

#include "wire/header.h"
#include "wire/tls.h"
#include "view/packet.h"
#include "host/tcp.h"
#include "host/tcp_hook.h"

/* Declared in packet-tls-utils.h, which needs gcrypt headers that Wireshark's development files do not include. */
WS_DLL_PUBLIC void tls_set_appdata_dissector(dissector_handle_t tls_handle, packet_info *pinfo,
                                             dissector_handle_t app_handle);

static dissector_handle_t tls_handle;
static dissector_handle_t stream_handle;

void kafka_foreign_handoff(dissector_handle_t stream)
{
    tls_handle = find_dissector("tls");
    stream_handle = stream;
}

bool kafka_request_next_segment(tvbuff_t *tvb, packet_info *pinfo)
{
    const struct kafka_tcp_flow *flow = kafka_tcp_hook_flow(pinfo);
    /* After a gap, the bytes are more likely the middle of a Kafka message, which needs them. */
    bool follows_gap = flow != NULL && kafka_ranges_next_gap(&flow->captured, flow->sent.start) < flow->segment_end;

    if (pinfo->can_desegment == 0 || tvb_captured_length(tvb) < tvb_reported_length(tvb) || follows_gap) {
        return false;
    }
    pinfo->desegment_offset = 0;
    pinfo->desegment_len = DESEGMENT_ONE_MORE_SEGMENT;
    return true;
}

/* Expands to a string literal, which may contain NUL bytes, and its length. */
#define SIGNATURE(literal) (literal), (sizeof(literal) - 1)

const char *kafka_foreign_protocol(const uint8_t *bytes, size_t length)
{
    static const struct {
        const char *start;
        size_t length;
        const char *protocol;
    } signatures[] = {
        {SIGNATURE("GET "), "HTTP"},
        {SIGNATURE("HEAD "), "HTTP"},
        {SIGNATURE("POST "), "HTTP"},
        {SIGNATURE("PUT "), "HTTP"},
        {SIGNATURE("DELETE "), "HTTP"},
        {SIGNATURE("OPTIONS "), "HTTP"},
        {SIGNATURE("PATCH "), "HTTP"},
        {SIGNATURE("CONNECT "), "HTTP"},
        {SIGNATURE("HTTP/"), "HTTP"},
        {SIGNATURE("PRI * HTTP/2"), "HTTP/2"},
        {SIGNATURE("SSH-"), "SSH"},
        {SIGNATURE("PROXY "), "the PROXY protocol"},
        {SIGNATURE("\r\n\r\n\0\r\nQUIT\n"), "the PROXY protocol"},
        {SIGNATURE("*1\r\n$"), "Redis"},
        {SIGNATURE("+OK\r\n"), "Redis"},
        {SIGNATURE("-ERR "), "Redis"},
    };

    for (size_t i = 0; i < array_length(signatures); i++) {
        size_t start_length = signatures[i].length;
        if (length >= start_length && memcmp(bytes, signatures[i].start, start_length) == 0) {
            return signatures[i].protocol;
        }
    }
    if (!kafka_is_tls_record(bytes, length)) {
        return NULL;
    }
    return bytes[0] == KAFKA_TLS_ALERT ? "a TLS alert (this port uses TLS)" : "TLS";
}

/* Number of leading bytes examined to classify data as text. */
#define TEXT_PROBE_SIZE 32

const char *kafka_foreign_protocol_or_text(const uint8_t *bytes, size_t length)
{
    const char *protocol = kafka_foreign_protocol(bytes, length);
    bool is_text = length >= KAFKA_LENGTH_SIZE;

    for (size_t i = 0; is_text && i < length && i < TEXT_PROBE_SIZE; i++) {
        is_text = g_ascii_isprint((char)bytes[i]) || g_ascii_isspace((char)bytes[i]);
    }
    return protocol == NULL && is_text ? "text" : protocol;
}

/*
 * Returns whether a connection claimed as Kafka may actually be TLS: if the capture starts inside a record, ciphertext
 * can resemble the start of a message. Always false in later passes, which use the dissector assigned in the first.
 */
static bool may_be_misidentified(const struct kafka_connection *connection, const packet_info *pinfo)
{
    return !pinfo->fd->visited && connection->versions == NULL && !connection->is_confirmed;
}

int kafka_try_tls(tvbuff_t *tvb, packet_info *pinfo, proto_tree *tree, void *data, uint32_t first_frame)
{
    int length = (int)tvb_captured_length(tvb);

    if (tls_handle == NULL || length == 0 || !kafka_may_begin_tls_record(tvb_get_ptr(tvb, 0, length), (size_t)length)) {
        return 0;
    }
    /* Decrypted data also sets first_frame, so later passes must compare it with the current frame. */
    const struct kafka_connection *connection = kafka_connection_get(pinfo);
    if (connection->is_confirmed || (connection->first_frame != 0 && connection->first_frame <= pinfo->num)) {
        if (length < KAFKA_TLS_HEADER_SIZE || !may_be_misidentified(connection, pinfo)) {
            return 0;
        }
        first_frame = pinfo->num;
    }
    if (length < KAFKA_TLS_HEADER_SIZE) {
        return kafka_request_next_segment(tvb, pinfo) ? length : 0;
    }
    conversation_set_dissector_from_frame_number(kafka_conversation_get(pinfo), first_frame, tls_handle);
    tls_set_appdata_dissector(tls_handle, pinfo, stream_handle);
    kafka_tcp_hook_set_delivered(first_frame != 0);
    /* Wireshark allows reassembly only for the dissector directly above TCP, which TLS becomes with the next packet. */
    pinfo->can_desegment = pinfo->saved_can_desegment;
    return call_dissector_with_data(tls_handle, tvb, pinfo, tree, data);
}
