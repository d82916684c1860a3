/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "history/clients.h"

#include "history/connection.h"

struct kafka_client_state *kafka_client_state_get(const struct kafka_tracking *tracking)
{
    const struct kafka_history *history = tracking->history;
    struct kafka_connection *connection = tracking->connection;
    const struct kafka_endpoint *at = &connection->client_endpoint;
    const struct kafka_identity *identity = tracking->exchange->identity;

    if (connection->client_state != NULL || at->length == 0 || identity == NULL ||
        identity->names[KAFKA_IDENTITY_CLIENT_ID].length == 0) {
        return connection->client_state;
    }
    const struct kafka_name *id = &identity->names[KAFKA_IDENTITY_CLIENT_ID];
    wmem_strbuf_t *key = wmem_strbuf_new(history->scope, "");
    for (size_t i = 0; i < at->length; i++) {
        wmem_strbuf_append_printf(key, "%02x", at->address[i]);
    }
    wmem_strbuf_append_len(key, (const char *)id->bytes, id->length);
    connection->client_state = wmem_map_lookup(history->clients, wmem_strbuf_get_str(key));
    if (connection->client_state != NULL) {
        wmem_strbuf_destroy(key);
        return connection->client_state;
    }
    connection->client_state = wmem_new0(history->scope, struct kafka_client_state);
    wmem_map_insert(history->clients, wmem_strbuf_finalize(key), connection->client_state);
    return connection->client_state;
}
