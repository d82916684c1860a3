/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "net/track/content.h"

#include <string.h>

#include "wire/guess.h"
#include "wire/tls.h"

/*
 * Limits the turns in which `head_end` advances. The rest of one message can alternate with the peer's pipelined
 * messages, of which there are five by default.
 */
#define MAX_HEAD_TURNS 12

/* Segments of a flow to check for a Kafka request. A client in mid-request usually begins another by then. */
#define MAX_PROBED_SEGMENTS 8

/*
 * Notes whether the connection carries a TLS handshake or TLS data, and counts how often the sender of data changes.
 * Checks only the start of the segment (stream offset `start`), where every write by the application puts a record.
 */
static void track_tls(struct kafka_tcp_flow *flow, const struct kafka_tcp_segment *segment, int64_t start)
{
    struct kafka_tcp *tcp = flow->tcp;
    /* A record in plaintext Kafka may hold anything. */
    bool is_plaintext = flow->decoding.decoded.count > 0 && !tcp->is_decrypted;

    if (is_plaintext || !kafka_is_tls_record(segment->payload, segment->captured)) {
        return;
    }
    uint16_t length = kafka_tls_record_length(segment->payload);
    if (segment->payload[0] == KAFKA_TLS_HANDSHAKE && !tcp->has_tls_data) {
        tcp->has_tls_handshake = true;
        if (tcp->client == NULL) {
            tcp->client = flow;
        }
    } else if (kafka_tls_is_data(segment->payload)) {
        tcp->has_tls_data = true;
        bool is_clients_turn = tcp->tls_turns % 2 == 0;
        if (is_clients_turn ? flow == tcp->client : flow != tcp->client) {
            tcp->tls_turns++;
        }
        if (flow->decoding.tls_record.end == 0) {
            flow->decoding.tls_record = (struct kafka_tcp_span){start, start + KAFKA_TLS_HEADER_SIZE + length};
        }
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

void kafka_content_track(struct kafka_tcp_flow *flow, const struct kafka_tcp_segment *segment, int64_t start)
{
    struct kafka_tcp *tcp = flow->tcp;
    bool is_unidentified = tcp->messages == 0 && !tcp->has_request;
    bool may_be_client = tcp->client != kafka_tcp_peer(flow);

    /* Treat a nonzero first byte as a preamble, because the length of a first Kafka message is far below 16 MiB. */
    if (flow->syn.frame != 0 && start == 0 && segment->captured > 0) {
        flow->has_preamble = segment->payload[0] != 0;
        flow->is_http = is_http(segment);
    }
    if (is_unidentified && may_be_client && flow->segments <= MAX_PROBED_SEGMENTS &&
        kafka_starts_with_request(segment->payload, segment->captured)) {
        tcp->has_request = true;
        tcp->client = flow;
    }
    if (!flow->decoding.is_framed && (flow->syn.frame == 0 || flow->has_preamble) && tcp->turns <= MAX_HEAD_TURNS) {
        flow->decoding.head_end = flow->sent.end;
    }
    track_tls(flow, segment, start);
}
