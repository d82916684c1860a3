/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "history/unfinished.h"

#include <inttypes.h>

#include "net/close.h"
#include "net/track/conflicts.h"

/* A sender that is able to continue does so within this time. */
#define MIN_SILENCE (1000 * KAFKA_MILLISECOND)

/* Returns the bytes that the flow has sent after the length prefix at `sequence`. */
static int64_t count_received(const struct kafka_tcp_flow *sender, uint32_t sequence)
{
    return sender->sent.end - kafka_tcp_offset(sender, sequence) - KAFKA_LENGTH_SIZE;
}

/* Returns whether TCP may keep the flow from sending: its data is unacknowledged, or the receiver's window is zero. */
static bool may_be_blocked(const struct kafka_tcp_flow *sender)
{
    return sender->acknowledged < sender->sent.end || kafka_tcp_peer(sender)->window.zero_since.frame != 0;
}

bool kafka_find_unfinished(const struct kafka_connection *connection, const struct kafka_exchange *exchange,
                           struct kafka_unfinished *unfinished)
{
    const struct kafka_partial_response *partial = exchange->partial_response;
    bool is_request = kafka_unfinished_request(connection) == exchange;

    if ((!is_request && partial == NULL) || kafka_may_lack_messages(connection, is_request)) {
        return false;
    }
    const struct kafka_tcp *tcp = connection->tcp;
    const struct kafka_tcp_flow *sender = is_request ? tcp->client : kafka_tcp_peer(tcp->client);
    uint32_t sequence = is_request ? exchange->request_sequence : partial->sequence;
    *unfinished = (struct kafka_unfinished){
        .is_request = is_request,
        .announced = is_request ? exchange->request_size - KAFKA_LENGTH_SIZE : partial->length,
        .received = tcp->is_decrypted ? -1 : count_received(sender, sequence),
        .at = sender->last_payload,
    };
    /* An alert that closes TLS is payload too. */
    if (tcp->is_decrypted && sender->tls.alert.frame != 0) {
        unfinished->at = (struct kafka_frame_time){sender->tls.data_frame, sender->tls.data_time};
    }
    const nstime_t until = kafka_tcp_observed_until(tcp->client);
    unfinished->silence = kafka_time_between(&unfinished->at.time, &until);
    bool is_last = is_request || exchange->number > connection->last_answered;
    bool is_short = is_last && unfinished->received < unfinished->announced && !kafka_has_conflict(tcp, UINT32_MAX);
    bool is_acknowledged = !may_be_blocked(sender) || sender->tls.alert.frame != 0;
    unfinished->has_stopped = is_short && is_acknowledged && unfinished->silence >= MIN_SILENCE;
    unfinished->is_unsent =
        unfinished->has_stopped && kafka_time_between(&unfinished->at.time, &sender->last.time) >= MIN_SILENCE;
    return true;
}

const char *kafka_describe_unfinished(wmem_allocator_t *scope, const struct kafka_unfinished *unfinished)
{
    const char *received =
        unfinished->received >= 0 ? wmem_strdup_printf(scope, "%" PRId64, unfinished->received) : "fewer";

    return wmem_strdup_printf(scope, "%" PRIu32 " bytes were announced and %s %s", unfinished->announced, received,
                              unfinished->is_unsent ? "sent" : "received");
}
