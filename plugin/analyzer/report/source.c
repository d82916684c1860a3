/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "compat.h"

#include "analyzer/report/source.h"

#include "analyzer/report/names.h"

void kafka_connection_cells(struct kafka_cell *cells, wmem_allocator_t *scope,
                            const struct kafka_connection *connection)
{
    const struct kafka_endpoint *client = &connection->client_endpoint;

    cells[0] = kafka_cell_string(kafka_format_address(scope, client));
    cells[1] = kafka_cell_if(client->length > 0, kafka_cell_integer(client->port));
    cells[2] = kafka_cell_broker(&connection->broker);
}

void kafka_source_begin(struct kafka_cell *cells, const struct kafka_tapped *message)
{
    if (message->connection != NULL) {
        kafka_connection_cells(cells, message->pinfo->pool, message->connection);
        cells[KAFKA_CONNECTION_COLUMN_COUNT] = kafka_cell_message_key(message);
    }
    cells[KAFKA_SOURCE_COLUMN_COUNT - 1] = kafka_cell_integer(0);
}

static struct kafka_cell key_cell(wmem_allocator_t *scope, bool is_request, int32_t correlation_id, uint32_t sequence)
{
    return kafka_cell_string(wmem_strdup_printf(scope, "%c%d:%u", is_request ? 'q' : 'r', correlation_id, sequence));
}

struct kafka_cell kafka_cell_message_key(const struct kafka_tapped *message)
{
    return key_cell(message->pinfo->pool, message->pdu->kind == KAFKA_PDU_REQUEST,
                    (int32_t)kafka_cell_correlation_id(message).integer, message->pdu->sequence);
}

struct kafka_cell kafka_cell_request_key(wmem_allocator_t *scope, const struct kafka_exchange *exchange)
{
    return key_cell(scope, true, exchange->correlation_id, exchange->request_sequence);
}

struct kafka_cell kafka_cell_correlation_id(const struct kafka_tapped *message)
{
    struct kafka_cursor cursor = message->bytes;
    int32_t id = 0;

    if (message->pdu->exchange != NULL) {
        return kafka_cell_integer(message->pdu->exchange->correlation_id);
    }
    bool is_known = message->pdu->kind == KAFKA_PDU_RESPONSE && kafka_read_int32(&cursor, &id) == KAFKA_OK;
    return kafka_cell_if(is_known, kafka_cell_integer(id));
}

struct kafka_cell kafka_cell_packet_time(const struct kafka_tapped *message)
{
    return kafka_cell_if(message->pinfo->fd->has_ts, kafka_cell_time(&message->pinfo->abs_ts));
}

struct kafka_cell kafka_cell_follower(const struct kafka_tapped *message, const struct kafka_record_set *set)
{
    return kafka_cell_if(set->is_replication || set->origin != KAFKA_SET_FETCH || message->pdu->exchange != NULL,
                         kafka_cell_boolean(set->is_replication));
}
