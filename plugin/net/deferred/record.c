/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A connection is clearly not Kafka in two cases:
 * - Each side begins with bytes that cannot lead to Kafka. A broker would close such a connection without an answer.
 * - Its Client Hello offers HTTP, and the handshake succeeds. If Wireshark has the keys, the dissector decides instead,
 *   because a Kafka client may share its TLS settings with an HTTP client.
 */
#include "net/deferred/record.h"

#include <string.h>

#include "net/deferred/excerpts.h"
#include "wire/proxy.h"

enum { SOCKS_4 = 4, SOCKS_5 = 5 };

/* What the payloads show. The arrays are indexed by side. */
struct kafka_deferred_data {
    struct kafka_excerpt_state excerpts[2];
    bool has_data[2];
    bool is_foreign[2]; /* the first bytes cannot lead to Kafka */
    bool has_tls_data[2];
    bool is_decrypted;
    bool offers_http;     /* in the Client Hello */
    bool is_in_handshake; /* of TLS: it has begun, and the server has not answered encrypted data of the client */
};

static bool has_origin(const struct kafka_deferred_record *record, unsigned side)
{
    return (record->known_origins & 1U << side) != 0;
}

static void set_origin(struct kafka_deferred_record *record, unsigned side, uint32_t sequence)
{
    record->origins[side] = sequence;
    record->known_origins |= 1U << side;
}

static void set_client(struct kafka_deferred_record *record, unsigned side)
{
    record->has_client = true;
    record->client = side != 0;
}

unsigned kafka_deferred_client(const struct kafka_deferred_record *record)
{
    if (record->has_client) {
        return record->client;
    }
    return record->ends[0].port > record->ends[1].port ? 0 : 1;
}

bool kafka_deferred_is_reused(const struct kafka_deferred_record *record, const struct kafka_tcp_segment *segment)
{
    if ((segment->flags & (KAFKA_TCP_SYN | KAFKA_TCP_ACK)) != KAFKA_TCP_SYN) {
        return false;
    }
    unsigned side = kafka_deferred_side(record, segment);
    bool has_sent = (record->senders & 1U << side) != 0;
    bool has_other_origin = !has_origin(record, side) || record->origins[side] != segment->sequence + 1;
    return record->state == KAFKA_IGNORED || (has_sent && has_other_origin);
}

bool kafka_deferred_lacks_opening(const struct kafka_deferred_record *record, const struct kafka_tcp_segment *segment)
{
    const struct kafka_deferred_data *data = record->data;
    unsigned side = kafka_deferred_side(record, segment);
    bool is_client = record->has_client && record->client == side && has_origin(record, side);

    if (record->state != KAFKA_DEFERRED || !is_client || record->is_tls) {
        return false;
    }
    int32_t offset = (int32_t)(segment->sequence - record->origins[side]);
    if (data == NULL) {
        return offset > 0;
    }
    return !data->has_data[!side] && !data->is_foreign[side] && offset > (int64_t)data->excerpts[side].end;
}

/* Returns whether the first bytes of a stream may be a Kafka message, or a handshake after which one can follow. */
static bool may_lead_to_kafka(const uint8_t *bytes, size_t size)
{
    static const char http_tunnel[] = "CONNECT";
    struct kafka_proxy_header header;

    if (size == 0 || bytes[0] == 0 || kafka_may_begin_tls_record(bytes, size)) {
        return true;
    }
    if (bytes[0] == SOCKS_4 || bytes[0] == SOCKS_5 || memcmp(bytes, http_tunnel, MIN(size, strlen(http_tunnel))) == 0) {
        return true;
    }
    return kafka_proxy_header_read(bytes, size, &header) > 0 || kafka_proxy_header_is_prefix(bytes, size);
}

bool kafka_deferred_may_fail(const struct kafka_deferred_record *record, const struct kafka_tcp_segment *segment)
{
    const uint32_t alert_size = KAFKA_TLS_HEADER_SIZE + KAFKA_TLS_ALERT_SIZE;
    bool is_close = (segment->flags & (KAFKA_TCP_FIN | KAFKA_TCP_RST)) != 0;

    if (record->data != NULL && record->data->is_in_handshake && (is_close || segment->has_alert)) {
        return true;
    }
    if (segment->captured < alert_size) {
        return false;
    }
    /* An alert that is not encrypted is the last record that its sender writes. It may also answer plaintext. */
    const uint8_t *last = segment->payload + segment->captured - alert_size;
    return last[0] == KAFKA_TLS_ALERT && kafka_is_tls_record(last, alert_size) &&
           kafka_tls_record_length(last) == KAFKA_TLS_ALERT_SIZE;
}

/* Looks for a TLS record at the start of a segment, as net/track/content.c does. */
static void detect_tls(struct kafka_deferred_record *record, const struct kafka_tcp_segment *segment, unsigned side)
{
    if (record->is_tls || !kafka_is_tls_record(segment->payload, segment->captured)) {
        return;
    }
    bool is_handshake = segment->payload[0] == KAFKA_TLS_HANDSHAKE;
    if (is_handshake && !record->has_client) {
        set_client(record, side);
    }
    record->data->is_in_handshake = is_handshake;
    record->is_tls = is_handshake || kafka_tls_is_data(segment->payload);
}

static void track_tls_data(const struct kafka_deferred_record *record, unsigned side)
{
    struct kafka_deferred_data *data = record->data;

    data->has_tls_data[side] = true;
    if (side != record->client && data->has_tls_data[record->client]) {
        data->is_in_handshake = false;
    }
}

static void track_opening(struct kafka_deferred_data *data, const struct kafka_tcp_segment *segment, unsigned side)
{
    data->offers_http |= kafka_tls_offers_http(segment->payload, segment->captured);
    data->is_foreign[side] = !may_lead_to_kafka(segment->payload, segment->captured);
}

static bool is_other_protocol(const struct kafka_deferred_data *data)
{
    bool is_https = data->offers_http && !data->is_in_handshake && !data->is_decrypted;

    return is_https || (data->is_foreign[0] && data->is_foreign[1]);
}

/* Selects the excerpts of a segment with data. Returns false if the connection is clearly not Kafka. */
static bool track_payload(struct kafka_deferred_record *record, const struct kafka_tcp_segment *segment, unsigned side,
                          GByteArray *excerpts)
{
    if (record->data == NULL) {
        record->data = g_new0(struct kafka_deferred_data, 1);
    }
    struct kafka_deferred_data *data = record->data;
    struct kafka_excerpt_state *state = &data->excerpts[side];
    if (!data->has_data[side]) {
        data->has_data[side] = true;
        state->has_handshake = has_origin(record, side);
        state->origin = state->has_handshake ? record->origins[side] : segment->sequence;
    }
    detect_tls(record, segment, side);
    data->is_decrypted |= segment->is_decrypted;
    if (state->has_handshake && kafka_excerpts_offset(state, segment) == 0) {
        track_opening(data, segment, side);
    }
    if (kafka_excerpts_select(excerpts, state, segment)) {
        track_tls_data(record, side);
    }
    return !is_other_protocol(data);
}

static void track_syn(struct kafka_deferred_record *record, const struct kafka_tcp_segment *syn, unsigned side)
{
    set_origin(record, side, syn->sequence + 1);
    if ((syn->flags & KAFKA_TCP_ACK) == 0) {
        set_client(record, side);
        return;
    }
    set_client(record, !side);
    if (!has_origin(record, !side)) {
        set_origin(record, !side, syn->acknowledgment);
    }
}

void kafka_deferred_add(struct kafka_deferred_record *record, const struct kafka_tcp_segment *segment,
                        GByteArray *scratch)
{
    unsigned side = kafka_deferred_side(record, segment);
    bool has_data = segment->length > 0 && segment->error == NULL && (segment->flags & KAFKA_TCP_RST) == 0;

    record->senders |= 1U << side;
    if ((segment->flags & KAFKA_TCP_SYN) != 0) {
        track_syn(record, segment, side);
    }
    g_byte_array_set_size(scratch, 0);
    if (has_data && !track_payload(record, segment, side, scratch)) {
        kafka_deferred_end(record, KAFKA_IGNORED);
        return;
    }
    kafka_journal_append(&record->journal, segment, side, scratch);
}

void kafka_deferred_end(struct kafka_deferred_record *record, enum kafka_deferral state)
{
    g_free(g_steal_pointer(&record->journal));
    g_free(g_steal_pointer(&record->data));
    record->state = state;
}
