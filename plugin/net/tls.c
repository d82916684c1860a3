/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Reads the header of each TLS record. During the handshake, segments after a gap are buffered and read in order. TLS
 * 1.3 encrypts alerts and Finished messages, so these are recognized by their lengths.
 *
 * A connection is established once both sides have sent an encrypted record, and the server can no longer reject a
 * client certificate. Before that, a readable error alert is a failed handshake. So is a close after the Client Hello,
 * if both directions were captured in full. If both sides have sent encrypted records, a close counts only if it comes
 * from the server, without a readable alert, within MAX_REJECTION_DELAY.
 */
#include "net/tls.h"

#include <string.h>

#include "net/close.h"
#include "net/turns.h"
#include "wire/proxy.h"

enum { LEVEL_WARNING = 1, LEVEL_FATAL = 2 };
enum { CLOSE_NOTIFY = 0, USER_CANCELED = 90 };

/* Lengths of an encrypted TLS 1.3 alert: 2 bytes, the real type and a 16-byte tag. Java adds 16 bytes of padding. */
enum { ALERT_LENGTH = 19, PADDED_ALERT_LENGTH = 35 };

/* Lengths of an encrypted TLS 1.3 Finished message, which has a 4-byte header and a hash of 32 or 48 bytes. */
enum { FINISHED_LENGTH = 53, LONG_FINISHED_LENGTH = 69, PADDED_LONG_FINISHED_LENGTH = 85 };

/* A close counts as a rejection only this soon after the client's handshake. A later one may be an idle timeout. */
#define MAX_REJECTION_DELAY (5000 * KAFKA_MILLISECOND)

/* Limits for the handshake segments that wait at a gap: the first segments of a flow, and the bytes of all flows. */
#define MAX_HANDSHAKE_SEGMENTS 32
#define MAX_HELD_SIZE          ((size_t)16 * 1024 * 1024)

struct kafka_tls_held {
    struct kafka_tls_held *next;
    int64_t start; /* stream offset */
    struct kafka_tcp_segment segment;
    uint8_t payload[];
};

/* The body of a Client Hello, as far as it is in its first record. */
struct kafka_tls_hello {
    struct kafka_tcp_span missing; /* the rest of that record */
    size_t length;                 /* of the whole body */
    size_t size;                   /* of `bytes` */
    uint8_t *bytes;
};

static void set_server_name(struct kafka_tcp *tcp, const char *name)
{
    tcp->lacks_server_name = name[0] == '\0';
    tcp->server_name = wmem_map_lookup(tcp->all->server_names, name);
    if (tcp->server_name == NULL && !tcp->lacks_server_name) {
        char *copy = wmem_strdup(tcp->all->scope, name);
        wmem_map_insert(tcp->all->server_names, copy, copy);
        tcp->server_name = copy;
    }
}

/* Adds a segment at stream offset `start` to the Client Hello. Frees the hello unless more bytes can give its name. */
static void read_hello(struct kafka_tcp_flow *flow, const struct kafka_tcp_segment *segment, int64_t start)
{
    struct kafka_tcp_connections *all = flow->tcp->all;
    struct kafka_tls_hello *hello = flow->tls.hello;
    char name[KAFKA_TLS_NAME_SIZE];

    if (hello == NULL || hello->missing.start < start || hello->missing.start >= start + segment->captured) {
        return;
    }
    size_t size = (size_t)(MIN(start + segment->captured, hello->missing.end) - hello->missing.start);
    hello->bytes = wmem_realloc(all->scope, hello->bytes, hello->size + size);
    memcpy(hello->bytes + hello->size, segment->payload + (hello->missing.start - start), size);
    hello->size += size;
    hello->missing.start += (int64_t)size;
    all->tls.held_size += size;
    enum kafka_status status =
        kafka_tls_read_server_name((struct kafka_cursor){hello->bytes, 0, hello->length, hello->size}, name);
    if (status == KAFKA_OK) {
        set_server_name(flow->tcp, name);
    }
    if (status != KAFKA_TRUNCATED || hello->missing.start == hello->missing.end ||
        segment->captured < segment->length || all->tls.held_size > MAX_HELD_SIZE / 2) {
        all->tls.held_size -= hello->size;
        wmem_free(all->scope, hello->bytes);
        wmem_free(all->scope, g_steal_pointer(&flow->tls.hello));
    }
}

static bool is_error(int code)
{
    return code > CLOSE_NOTIFY && code != USER_CANCELED;
}

/* Reads the level and code of the current alert, and forgets it unless it ends the connection. */
static void read_alert(struct kafka_tls_flow *tls, const uint8_t *alert)
{
    if (alert != NULL && (alert[0] == LEVEL_FATAL || (alert[0] == LEVEL_WARNING && !is_error(alert[1])))) {
        tls->alert_code = alert[1];
        tls->is_alert_inferred = false;
    } else {
        tls->alert.frame = 0;
    }
}

static void track_alert(struct kafka_tls_flow *tls, const struct kafka_frame_time *now)
{
    if (tls->alert.frame != 0) {
        return;
    }
    tls->alert = *now;
    tls->alert_code = -1;
    tls->is_alert_inferred = tls->head.bytes[0] == KAFKA_TLS_DATA;
    if (kafka_tls_record_length(tls->head.bytes) == KAFKA_TLS_ALERT_SIZE) {
        read_alert(tls, tls->head.bytes + KAFKA_TLS_HEADER_SIZE);
    }
}

static void track_encrypted(struct kafka_tcp_flow *flow, const struct kafka_frame_time *now)
{
    struct kafka_tls_flow *tls = &flow->tls;
    const struct kafka_tls_flow *peer = &kafka_tcp_peer(flow)->tls;
    uint16_t length = kafka_tls_record_length(tls->head.bytes);
    bool lacks_certificate = tls->finished.frame == 0 && (length == FINISHED_LENGTH || length == LONG_FINISHED_LENGTH ||
                                                          length == PADDED_LONG_FINISHED_LENGTH);

    tls->is_in_data = tls->head.bytes[0] == KAFKA_TLS_DATA;
    if (tls->finished.frame == 0) {
        tls->finished = *now;
        tls->has_legacy_finished = !tls->is_in_data;
    }
    /*
     * Mark the connection as established once both sides have finished. If a TLS 1.3 client may have sent a
     * certificate, wait for the server's next record, which shows that it was accepted.
     */
    flow->tcp->is_tls_established |=
        peer->finished.frame != 0 && (flow != flow->tcp->client || tls->has_legacy_finished || lacks_certificate);
}

/* Returns whether the current record is an alert. In TLS 1.3, only its length distinguishes one from data. */
static bool is_alert(const struct kafka_tls_flow *tls)
{
    uint8_t type = tls->head.bytes[0];
    uint32_t length = kafka_tls_record_length(tls->head.bytes);

    if (type == KAFKA_TLS_DATA && !tls->has_legacy_finished) {
        return length == ALERT_LENGTH || length == PADDED_ALERT_LENGTH;
    }
    return type == KAFKA_TLS_ALERT;
}

/* Returns whether the current record starts the hello of the flow's side. */
static bool is_hello(const struct kafka_tcp_flow *flow)
{
    const struct kafka_tls_flow *tls = &flow->tls;
    const uint8_t *body = tls->head.bytes + KAFKA_TLS_HEADER_SIZE;
    uint32_t length = kafka_tls_record_length(tls->head.bytes);
    uint8_t hello_type = flow == flow->tcp->client ? KAFKA_TLS_CLIENT_HELLO : KAFKA_TLS_SERVER_HELLO;

    if (tls->head.bytes[0] != KAFKA_TLS_HANDSHAKE || length < 4 || body[0] != hello_type) {
        return false;
    }
    /* After a Hello Retry Request, a hello follows Change Cipher Spec. Unlike encrypted data, it has a valid length. */
    return !tls->has_changed_cipher || (kafka_load32(body) & 0xffffff) == length - 4;
}

/*
 * Updates the handshake state from the start of the record in `flow->tls.head`: an alert, a hello or encrypted data.
 * For a Client Hello, prepares to collect the rest of the record, which has the server name.
 */
static void track_record(struct kafka_tcp_flow *flow, const struct kafka_frame_time *now)
{
    struct kafka_tls_flow *tls = &flow->tls;
    const uint8_t *body = tls->head.bytes + KAFKA_TLS_HEADER_SIZE;
    uint8_t type = tls->head.bytes[0];
    uint32_t length = kafka_tls_record_length(tls->head.bytes);

    if (is_alert(tls)) {
        track_alert(tls, now);
        return;
    }
    /* An alert ends the connection only if no other kind of record follows it. */
    tls->alert.frame = 0;
    if (is_hello(flow)) {
        if (!tls->has_hello && body[0] == KAFKA_TLS_CLIENT_HELLO && length > 4) {
            tls->hello = wmem_new0(flow->tcp->all->scope, struct kafka_tls_hello);
            tls->hello->missing.start = tls->next + tls->head.size;
            tls->hello->missing.end = tls->next + KAFKA_TLS_HEADER_SIZE + length;
            /* A handshake message starts with a 1-byte type and a 3-byte length. */
            tls->hello->length = kafka_load32(body) & 0xffffff;
        }
        tls->has_hello = true;
        flow->tcp->has_tls_handshake = true;
    } else if (type == KAFKA_TLS_DATA || (type == KAFKA_TLS_HANDSHAKE && tls->has_changed_cipher)) {
        track_encrypted(flow, now);
    }
    tls->has_changed_cipher |= type == KAFKA_TLS_CHANGE_CIPHER;
}

static bool starts_with_hello(const struct kafka_tcp_segment *segment)
{
    const uint8_t *bytes = segment->payload;

    if (segment->captured <= KAFKA_TLS_HEADER_SIZE || !kafka_is_tls_record(bytes, segment->captured) ||
        bytes[0] != KAFKA_TLS_HANDSHAKE) {
        return false;
    }
    uint8_t message_type = bytes[KAFKA_TLS_HEADER_SIZE];
    return message_type == KAFKA_TLS_CLIENT_HELLO || message_type == KAFKA_TLS_SERVER_HELLO;
}

/* Sets the TLS version if the hello at the start of the segment is the server's. */
static void read_version(struct kafka_tcp *tcp, const struct kafka_tcp_segment *segment)
{
    const uint8_t *hello = segment->payload + KAFKA_TLS_HEADER_SIZE;
    size_t size = MIN(segment->captured - KAFKA_TLS_HEADER_SIZE, kafka_tls_record_length(segment->payload));

    if (size > 4 && hello[0] == KAFKA_TLS_SERVER_HELLO) {
        size_t length = kafka_load32(hello) & 0xffffff;
        tcp->tls_version = kafka_tls_read_version((struct kafka_cursor){hello + 4, 0, length, MIN(size - 4, length)});
    }
}

/* Reads the record headers in a segment at stream offset `start`. */
static void read_segment(struct kafka_tcp_flow *flow, const struct kafka_tcp_segment *segment, int64_t start)
{
    struct kafka_tls_flow *tls = &flow->tls;
    struct kafka_proxy_header header;

    if (start == 0 && tls->next == 0 && kafka_proxy_header_read(segment->payload, segment->captured, &header) > 0) {
        flow->tcp->has_proxy_header = true;
        tls->next = (int64_t)header.length;
    }
    read_hello(flow, segment, start);
    tls->has_skipped |= kafka_tcp_lacks(flow, (struct kafka_tcp_span){flow->sent.start, start});
    /* After a loss, try the start of each segment, where every write by the application puts a record. */
    if (tls->next + tls->head.size < start) {
        tls->next = start;
        tls->head.size = 0;
    }
    while (tls->next <= start + segment->length) {
        int64_t position = tls->next + tls->head.size - start;
        if (tls->is_in_data) {
            tls->is_in_data = false;
            tls->data_frame = segment->at.frame;
            tls->data_end = tls->next;
            tls->data_received = kafka_tcp_peer(flow)->acknowledged;
            tls->data_time = segment->at.time;
        }
        if (position >= segment->captured) {
            return;
        }
        if (!kafka_tls_head_add(&tls->head, segment->payload[position])) {
            return;
        }
        if (kafka_tls_head_is_complete(&tls->head)) {
            track_record(flow, &segment->at);
            read_hello(flow, segment, start);
            tls->next += KAFKA_TLS_HEADER_SIZE + kafka_tls_record_length(tls->head.bytes);
            tls->head.size = 0;
        }
    }
}

/*
 * Returns whether a segment, captured at `time`, should wait for the bytes before offset `start`. The outcome of a
 * handshake depends on the order of its records. A gap is permanent if it is not filled soon after its ACK.
 */
static bool must_wait(const struct kafka_tcp_flow *flow, int64_t start, const nstime_t *time)
{
    const struct kafka_tcp *tcp = flow->tcp;
    const struct kafka_tcp_flow *peer = kafka_tcp_peer(flow);

    if (tcp->is_tls_established || flow->segments > MAX_HANDSHAKE_SEGMENTS || flow->tls.has_skipped ||
        peer->syn.frame == 0 || flow->rst.frame != 0 || peer->rst.frame != 0 ||
        tcp->all->tls.held_size > MAX_HELD_SIZE) {
        return false;
    }
    int64_t gap = kafka_ranges_next_gap(&flow->captured, flow->sent.start);
    bool has_reply = gap < flow->answered && !tcp->all->has_early_acks;
    bool is_overdue = (flow->fin.frame != 0 && peer->fin.frame != 0) ||
                      kafka_time_between(time, &tcp->all->last_time) >= KAFKA_TCP_MAX_SKEW;
    return gap < start && !has_reply && !(gap < flow->acknowledged && is_overdue);
}

static void hold(struct kafka_tcp_flow *flow, const struct kafka_tcp_segment *segment, int64_t start)
{
    struct kafka_tls_held *held = wmem_alloc(flow->tcp->all->scope, sizeof *held + segment->captured);
    struct kafka_tls_held **link = &flow->tls.held;

    while (*link != NULL && (*link)->start < start) {
        link = &(*link)->next;
    }
    *held = (struct kafka_tls_held){*link, start, *segment};
    held->segment.payload = memcpy(held->payload, segment->payload, segment->captured);
    flow->tcp->all->tls.held_size += sizeof *held + segment->captured;
    *link = held;
}

/* Reads and frees the held segments that need not wait any longer. */
static void release(struct kafka_tcp_flow *flow)
{
    struct kafka_tls_held *held;

    while ((held = flow->tls.held) != NULL && !must_wait(flow, held->start, &held->segment.at.time)) {
        read_segment(flow, &held->segment, held->start);
        flow->tls.held = held->next;
        flow->tcp->all->tls.held_size -= sizeof *held + held->segment.captured;
        wmem_free(flow->tcp->all->scope, held);
    }
}

static void track_payload(struct kafka_tcp_flow *flow, const struct kafka_tcp_segment *segment)
{
    struct kafka_tls_flow *tls = &flow->tls;
    int64_t start = flow->segment_end - segment->length;

    if (segment->length == 0 || (segment->flags & KAFKA_TCP_RST) != 0) {
        return;
    }
    /* In plaintext Kafka, read only a flow's start, where a TLS listener sends its alert. The rest can resemble TLS. */
    if (flow->tcp->messages > 0 && !flow->tcp->is_decrypted && (start > 0 || flow->syn.frame == 0)) {
        return;
    }
    tls->order.frame = segment->at.frame;
    tls->order.start = start;
    if (tls->order.hello_end == 0 && starts_with_hello(segment)) {
        tls->order.hello_end = start + KAFKA_TLS_HEADER_SIZE + kafka_tls_record_length(segment->payload);
        read_version(flow->tcp, segment);
    }
    if (tls->held == NULL && !must_wait(flow, start, &segment->at.time)) {
        read_segment(flow, segment, start);
    } else if (flow->last_payload.frame == segment->at.frame) {
        hold(flow, segment, start);
    }
    if (flow->last_payload.frame == segment->at.frame) {
        kafka_turns_track(flow, start);
    }
}

void kafka_tls_track(struct kafka_tcp_flow *flow, const struct kafka_tcp_segment *segment)
{
    release(kafka_tcp_peer(flow));
    track_payload(flow, segment);
    release(flow);
    if (flow != flow->tcp->client && flow->last_payload.frame == segment->at.frame && flow->tls.alert.frame == 0) {
        flow->source->may_accept_proxy_header |= flow->tcp->has_proxy_header || flow->syn.frame == 0;
        flow->source->may_accept_no_name |= flow->tcp->server_name == NULL;
    }
}

/* Returns whether all records of a flow were seen, so that the absence of one is evidence. */
static bool is_intact(const struct kafka_tcp_flow *flow)
{
    return !flow->tls.has_skipped && kafka_tcp_is_complete(flow);
}

/*
 * Completes `failure` for a TLS connection that closed before it was known to be established. Returns false if the
 * close does not show a failed handshake. Frame 0 means not captured; a negative alert code means not decrypted.
 */
static bool classify_close(struct kafka_tls_failure *failure)
{
    const struct kafka_tcp_flow *client = failure->client;
    const struct kafka_tcp_flow *server = kafka_tcp_peer(client);
    const struct kafka_close_info closed = kafka_tcp_find_close(client->tcp);
    const struct kafka_tls_flow *closer = closed.by_client ? &client->tls : &server->tls;
    bool may_be_complete = client->tls.finished.frame != 0 && server->tls.finished.frame != 0;
    bool has_alert = closer->alert.frame != 0;

    if (closed.frame == 0 || !client->tls.has_hello || closed.is_one_way || !is_intact(client) || !is_intact(server)) {
        return false;
    }
    if (may_be_complete) {
        /* Only a prompt close by the server, without a readable alert, counts as a rejection. */
        bool has_readable_alert = has_alert && closer->alert_code >= 0;
        bool is_late = kafka_time_between(&client->tls.finished.time, &closed.time) > MAX_REJECTION_DELAY;
        if (closed.by_client || has_readable_alert || is_late) {
            return false;
        }
    }
    failure->by_client = closed.by_client;
    failure->is_inferred = may_be_complete || (has_alert && closer->is_alert_inferred);
    if (has_alert && closer->alert_code < 0) {
        failure->kind = KAFKA_TLS_FAILED_ALERT;
    } else if (server->tls.has_hello || server->tls.alert.frame != 0) {
        failure->kind = KAFKA_TLS_FAILED_CLOSED;
    } else {
        failure->kind = KAFKA_TLS_FAILED_NO_SERVER_HELLO;
    }
    return true;
}

/* Returns whether the flow's segment in `frame` closes the connection, or may supply what was sent before the close. */
static bool may_complete_close(const struct kafka_tcp_flow *flow, uint32_t frame)
{
    return flow->fin.frame == frame || flow->rst.frame == frame || flow->overtaken_frame == frame ||
           flow->delivery.last_retransmission.frame == frame;
}

/* Stores a failure if either side sent an error alert, or if this segment completes a close during the handshake. */
static void track_failure(const struct kafka_tcp_flow *flow, const struct kafka_frame_time *now)
{
    struct kafka_tcp *tcp = flow->tcp;
    const struct kafka_tcp_flow *client = tcp->client;
    const struct kafka_tcp_flow *alert_sender = is_error(flow->tls.alert_code) ? flow : kafka_tcp_peer(flow);
    struct kafka_tls_failure failure = {
        .at = *now, .client = client, .by_client = alert_sender == client, .alert_code = -1};

    if (alert_sender->tls.alert.frame != 0 && is_error(alert_sender->tls.alert_code)) {
        bool is_plaintext = tcp->messages > 0 && !client->tls.has_hello;
        failure.kind = is_plaintext ? KAFKA_TLS_FAILED_PLAINTEXT : KAFKA_TLS_FAILED_ALERT;
        failure.alert_code = alert_sender->tls.alert_code;
    } else if (!may_complete_close(flow, now->frame) || !classify_close(&failure)) {
        return;
    }
    tcp->tls_failure = wmem_memdup(tcp->all->scope, &failure, sizeof failure);
    wmem_map_insert(tcp->all->tls_failures, GUINT_TO_POINTER(now->frame), tcp->tls_failure);
}

void kafka_tls_track_order(struct kafka_tcp_flow *flow, enum kafka_tls_ordering ordering)
{
    struct kafka_tls_order *order = &flow->tls.order;
    int64_t contiguous = kafka_ranges_next_gap(&flow->captured, MAX(order->contiguous, flow->sent.start));

    if (ordering != KAFKA_TLS_GATED && contiguous > order->contiguous) {
        order->delivered = contiguous;
        order->overdue.frame = 0;
    }
    order->contiguous = contiguous;
    order->end = MAX(order->end, flow->segment_end);
    order->is_on = ordering != KAFKA_TLS_UNORDERED;
    if (!order->is_on) {
        order->unordered_end = order->end;
    }
}

void kafka_tls_end_segment(struct kafka_tcp_flow *flow, const struct kafka_tcp_segment *segment)
{
    struct kafka_tls_flow *tls = &flow->tls;
    const struct kafka_tcp *tcp = flow->tcp;
    const struct kafka_frame_time *now = &segment->at;

    if (segment->is_decrypted && tcp->has_tls_handshake) {
        tls->undecrypted_frame = 0;
        /* Read an encrypted alert once its record is complete, because that is when Wireshark decrypts it. */
        if (tls->alert.frame != 0 && tls->alert_code < 0 && tls->next <= flow->reached) {
            tls->alert = *now;
            read_alert(tls, segment->has_alert ? segment->alert : NULL);
        }
    } else if (tls->data_frame == now->frame) {
        tls->undecrypted_frame = now->frame;
    }
    if (tcp->client != NULL && !tcp->is_tls_established && tcp->tls_failure == NULL) {
        track_failure(flow, now);
    }
}

const char *kafka_tls_failure_name(wmem_allocator_t *scope, const struct kafka_tls_failure *failure)
{
    static const char *const names[] = {
        [KAFKA_TLS_FAILED_ALERT] = "TLS_ENCRYPTED_ALERT",
        [KAFKA_TLS_FAILED_NO_SERVER_HELLO] = "TLS_NO_SERVER_HELLO",
        [KAFKA_TLS_FAILED_CLOSED] = "TLS_HANDSHAKE_CLOSED",
        [KAFKA_TLS_FAILED_PLAINTEXT] = "TLS_REQUIRED",
    };

    if (failure->kind != KAFKA_TLS_FAILED_ALERT || failure->alert_code < 0) {
        return names[failure->kind];
    }
    const char *name = kafka_tls_alert_name((uint8_t)failure->alert_code);
    return name != NULL ? name : wmem_strdup_printf(scope, "TLS_ALERT_%d", failure->alert_code);
}
