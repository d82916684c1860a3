/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "compat.h"

#include "stream/roles.h"

#include "wire/fit.h"
#include "wire/guess.h"
#include "wire/header.h"
#include "stream/probe.h"
#include "host/tcp.h"
#include "host/tcp_hook.h"

struct kafka_client_side {
    uint32_t first_frame; /* frame in which the client was identified */
    uint16_t port;
    address address;
};

/*
 * Returns whether the packet goes from client to broker. Until the client is known, the port that selected this
 * dissector is assumed to be the broker's.
 */
static bool is_to_broker(const struct kafka_connection *connection, const packet_info *pinfo)
{
    const struct kafka_client_side *client = connection->client;

    if (client != NULL && pinfo->num >= client->first_frame) {
        /* The ports decide if they can, because Wireshark 4.6 replaces the addresses inside an HTTP tunnel. */
        return pinfo->srcport == client->port &&
               (pinfo->srcport != pinfo->destport || addresses_equal(&pinfo->src, &client->address));
    }
    return pinfo->destport == pinfo->match_uint;
}

static void set_endpoints(struct kafka_connection *connection, const packet_info *pinfo, bool to_broker)
{
    struct kafka_endpoint source = kafka_endpoint_of(&pinfo->src, pinfo->srcport);
    struct kafka_endpoint destination = kafka_endpoint_of(&pinfo->dst, pinfo->destport);

    connection->client_endpoint = to_broker ? source : destination;
    connection->broker.endpoint = to_broker ? destination : source;
    connection->broker.generation = 0;
}

void kafka_connection_set_client(struct kafka_connection *connection, const packet_info *pinfo, bool to_broker)
{
    if (pinfo->fd->visited || connection->client != NULL) {
        return;
    }
    struct kafka_client_side *client = wmem_new(connection->scope, struct kafka_client_side);
    client->first_frame = pinfo->num;
    client->port = (uint16_t)(to_broker ? pinfo->srcport : pinfo->destport);
    copy_address_wmem(connection->scope, &client->address, to_broker ? &pinfo->src : &pinfo->dst);
    connection->client = client;
    set_endpoints(connection, pinfo, to_broker);
}

static bool has_produce_key(const struct kafka_cursor *bytes)
{
    int16_t key;

    return kafka_peek_api_key(bytes, &key) && key == KAFKA_API_PRODUCE;
}

/* Returns whether the call starts with an unambiguous request. */
static bool begins_with_request(struct kafka_call *call)
{
    int32_t length;
    bool to_broker = call->to_broker;

    call->to_broker = true;
    bool has_length = kafka_probe_length(call, 0, &length) == KAFKA_MATCH_YES;
    call->to_broker = to_broker;
    if (!has_length) {
        return false;
    }
    struct kafka_cursor bytes = kafka_pdu_at(call, 0, length);
    if (!kafka_request_has_client_id(&bytes) || !kafka_may_begin_request(&bytes) ||
        kafka_fit_request_strict(&bytes) < KAFKA_FIT_BODY_PREFIX) {
        return false;
    }
    /* A response with a small correlation ID looks like API key 0 (Produce) followed by a version. */
    return to_broker || !has_produce_key(&bytes) ||
           kafka_fit_any_response(&bytes, &call->connection->last_fit) < KAFKA_FIT_BODY_PREFIX;
}

/* Shorter responses are too easily mimicked by the small integers inside other messages. */
#define MIN_RESPONSE_LENGTH 20

/*
 * Returns whether the call is unambiguously a response despite being sent to a Kafka port: its small correlation ID
 * reads as a Produce header, but the body fits only a response schema.
 */
static bool is_response(struct kafka_call *call)
{
    int32_t length;

    if (!call->to_broker || kafka_probe_length(call, 0, &length) != KAFKA_MATCH_YES) {
        return false;
    }
    struct kafka_cursor bytes = kafka_pdu_at(call, 0, length);
    return length >= MIN_RESPONSE_LENGTH && bytes.limit == call->length &&
           kafka_need(&bytes, KAFKA_REQUEST_FIXED_SIZE) == KAFKA_OK && has_produce_key(&bytes) &&
           kafka_fit_request(&bytes) < KAFKA_FIT_BODY_PREFIX &&
           kafka_fit_any_response(&bytes, &call->connection->last_fit) == KAFKA_FIT_COMPLETE;
}

/* Identifies the client from the TCP handshake or, failing that, from the payload. */
static void find_client(struct kafka_call *call)
{
    struct kafka_connection *connection = call->connection;
    uint16_t server_port = kafka_tcp_server_port(connection, call->pinfo);
    bool by_port = call->to_broker;

    if (server_port != 0 && call->pinfo->srcport != call->pinfo->destport) {
        call->to_broker = call->pinfo->destport == server_port;
        kafka_connection_set_client(connection, call->pinfo, call->to_broker);
    } else if (begins_with_request(call)) {
        call->to_broker = true;
        kafka_connection_set_client(connection, call->pinfo, true);
    } else if (is_response(call)) {
        call->to_broker = false;
        kafka_connection_set_client(connection, call->pinfo, false);
    }
    if (call->to_broker != by_port) {
        /* The guess based on the port was wrong, so swap the state collected so far. */
        struct kafka_direction other = connection->directions[0];
        connection->directions[0] = connection->directions[1];
        connection->directions[1] = other;
        struct kafka_stream *stream = connection->streams[0];
        connection->streams[0] = connection->streams[1];
        connection->streams[1] = stream;
    }
}

void kafka_find_client(struct kafka_call *call)
{
    call->to_broker = is_to_broker(call->connection, call->pinfo);
    if (call->first_pass && call->connection->client == NULL) {
        kafka_trials_begin(&call->connection->trials);
        find_client(call);
        (void)kafka_connection_end_trials(call->connection, call->pinfo->num);
        /* Fall back on the port. That gives the same result for every packet, so once is enough. */
        if (call->connection->client == NULL && call->connection->broker.endpoint.length == 0) {
            set_endpoints(call->connection, call->pinfo, call->to_broker);
        }
    }
    call->direction = &call->connection->directions[call->to_broker ? 1 : 0];
}
