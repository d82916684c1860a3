/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "history/exchange_state.h"

#include "history/fetch/sessions.h"

struct kafka_exchange_state *kafka_exchange_state_ensure(struct kafka_history *history, struct kafka_exchange *exchange)
{
    if (exchange->state == NULL) {
        exchange->state = wmem_new0(history->scope, struct kafka_exchange_state);
    }
    return exchange->state;
}

const struct kafka_exchange_state *kafka_exchange_state(const struct kafka_decoded *message)
{
    static const struct kafka_exchange_state none;

    return message->exchange != NULL && message->exchange->state != NULL ? message->exchange->state : &none;
}

void kafka_exchange_state_track_session_response(const struct kafka_decoded *message, int16_t error, int32_t session_id)
{
    struct kafka_exchange_state *state = message->exchange->state;

    if (state != NULL && state->fetch.session != NULL &&
        !kafka_sessions_track_response(message->history->sessions, message->connection->sessions, state->fetch.session,
                                       error, session_id)) {
        state->fetch.session = NULL;
    }
}
