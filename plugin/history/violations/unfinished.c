/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "history/violations/unfinished.h"

#include <inttypes.h>

#include "net/close.h"
#include "net/reassembly.h"
#include "net/track/conflicts.h"

/* A sender that is able to continue does so within this time. */
#define MIN_SILENCE (1000 * KAFKA_MILLISECOND)

/* Returns whether framing waits for the rest of a message. Sets `*received` as in struct kafka_unfinished. */
static bool is_in_message(const struct kafka_connection *connection, bool to_broker, int64_t *received)
{
    const struct kafka_stream *stream = connection->streams[to_broker];
    struct kafka_fragment pending;

    if (connection->tcp->is_decrypted) {
        const struct kafka_tcp_flow *client = connection->tcp->client;
        const struct kafka_tcp_flow *sender = to_broker ? client : kafka_tcp_peer(client);
        *received = -1;
        return connection->directions[to_broker].awaits_end && sender->tls.undecrypted_frame == 0;
    }
    if (stream == NULL || !kafka_stream_find_pending(stream, &pending)) {
        return false;
    }
    const struct kafka_direction *direction = kafka_stream_last_state(stream);
    *received = (int64_t)pending.length - KAFKA_LENGTH_SIZE;
    return direction->sync == KAFKA_SYNC_CONFIRMED;
}

/* Sets the exchange and the announced length of the message, if its header has identified it. */
static void identify(const struct kafka_connection *connection, bool to_broker, struct kafka_unfinished *unfinished)
{
    const struct kafka_exchange *request = kafka_unfinished_request(connection);
    const struct kafka_exchange *receiving = connection->receiving;

    if (to_broker && request != NULL) {
        unfinished->exchange = request;
        unfinished->announced = request->request_size - KAFKA_LENGTH_SIZE;
    } else if (!to_broker && receiving != NULL && receiving->partial_response != NULL) {
        unfinished->exchange = receiving;
        unfinished->announced = receiving->partial_response->length;
    }
}

/* Returns whether TCP may keep the flow from sending: its data is unacknowledged, or the receiver's window is zero. */
static bool may_be_blocked(const struct kafka_tcp_flow *sender)
{
    /* An alert that closes TLS need not be acknowledged any more. */
    bool is_unacknowledged = sender->acknowledged < sender->sent.end && sender->tls.alert.frame == 0;

    return is_unacknowledged || kafka_tcp_peer(sender)->window.zero_since.frame != 0;
}

/* Returns since when a flow whose last data was sent at `last` has been free to send more. */
static nstime_t free_since(const struct kafka_tcp_flow *sender, const struct kafka_frame_time *last)
{
    const struct kafka_tcp_delays *delays = sender->delivery.delays;
    const struct kafka_frame_time *reopened = delays != NULL ? &delays[KAFKA_TCP_DELAY_ZERO_WINDOW].last : last;

    return reopened->frame > last->frame ? reopened->time : last->time;
}

bool kafka_find_unfinished(const struct kafka_connection *connection, bool to_broker,
                           struct kafka_unfinished *unfinished)
{
    const struct kafka_tcp *tcp = connection->tcp;

    *unfinished = (struct kafka_unfinished){0};
    if (kafka_may_lack_messages(connection, to_broker) || kafka_has_conflict(tcp, UINT32_MAX)) {
        return false;
    }
    const struct kafka_tcp_flow *sender = to_broker ? tcp->client : kafka_tcp_peer(tcp->client);
    if (!is_in_message(connection, to_broker, &unfinished->received) || may_be_blocked(sender)) {
        return false;
    }
    identify(connection, to_broker, unfinished);
    /* An alert that closes TLS is payload too. */
    bool has_alert = tcp->is_decrypted && sender->tls.alert.frame != 0;
    unfinished->at =
        has_alert ? (struct kafka_frame_time){sender->tls.data_frame, sender->tls.data_time} : sender->last_payload;
    const nstime_t since = free_since(sender, &unfinished->at);
    const nstime_t until = kafka_tcp_observed_until(tcp->client);
    unfinished->silence = kafka_time_between(&since, &until);
    /* The sequence number of a retransmission does not show how much has been sent. */
    bool is_retransmission = sender->delivery.last_retransmission.frame == sender->last.frame;
    unfinished->is_unsent = !is_retransmission && kafka_time_between(&since, &sender->last.time) >= MIN_SILENCE;
    return unfinished->silence >= MIN_SILENCE;
}

const char *kafka_describe_unfinished(wmem_allocator_t *scope, const struct kafka_unfinished *unfinished)
{
    const char *verb = unfinished->is_unsent ? "sent" : "received";

    /* The length of an unidentified message may really be a part of a password. */
    if (unfinished->exchange == NULL) {
        return wmem_strdup_printf(scope, "only the start was %s", verb);
    }
    if (unfinished->received < 0) {
        return wmem_strdup_printf(scope, "only a part of the %" PRIu32 " announced bytes was %s", unfinished->announced,
                                  verb);
    }
    return wmem_strdup_printf(scope, "%" PRIu32 " bytes were announced and %" PRId64 " %s", unfinished->announced,
                              unfinished->received, verb);
}
