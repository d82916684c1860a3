/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "findings/subjects.h"

#include <string.h>

#include <wsutil/inet_addr.h>

#include "containers/hash.h"
#include "wire/topic_names.h"

const char *kafka_subject_intern(struct kafka_history *history, struct kafka_name name)
{
    if (name.length == 0) {
        return NULL;
    }
    if (history->subjects == NULL) {
        history->subjects = wmem_map_new(history->scope, kafka_str_hash, g_str_equal);
    }
    char *valid = kafka_name_to_text(NULL, name.bytes, name.length);
    char *interned = wmem_map_lookup(history->subjects, valid);
    if (interned == NULL) {
        interned = wmem_strdup(history->scope, valid);
        wmem_map_insert(history->subjects, interned, interned);
    }
    wmem_free(NULL, valid);
    return interned;
}

/* The text is empty if the address is unknown. */
static void format_address(const struct kafka_endpoint *endpoint, char text[WS_INET6_ADDRSTRLEN])
{
    text[0] = '\0';
    if (endpoint->length == 4) {
        ws_inet_ntop4(endpoint->address, text, WS_INET6_ADDRSTRLEN);
    } else if (endpoint->length == 16) {
        ws_inet_ntop6(endpoint->address, text, WS_INET6_ADDRSTRLEN);
    }
}

static struct kafka_sender *new_sender(struct kafka_history *history, const struct kafka_connection *connection,
                                       const struct kafka_identity *identity)
{
    struct kafka_sender *sender = wmem_new0(history->scope, struct kafka_sender);
    char address[WS_INET6_ADDRSTRLEN];

    format_address(&connection->client_endpoint, address);
    sender->address = kafka_subject_intern(history, (struct kafka_name){(const uint8_t *)address, strlen(address)});
    if (identity != NULL) {
        sender->client_id = kafka_subject_intern(history, identity->names[KAFKA_IDENTITY_CLIENT_ID]);
        sender->group = kafka_subject_intern(history, identity->names[KAFKA_IDENTITY_GROUP_ID]);
        sender->member = kafka_subject_intern(history, identity->names[KAFKA_IDENTITY_MEMBER_ID]);
        sender->transactional_id = kafka_subject_intern(history, identity->names[KAFKA_IDENTITY_TRANSACTIONAL_ID]);
        sender->user = kafka_subject_intern(history, identity->names[KAFKA_IDENTITY_USER]);
    }
    return sender;
}

const struct kafka_sender *kafka_sender_get(struct kafka_history *history, const struct kafka_connection *connection,
                                            const struct kafka_exchange *exchange)
{
    static const struct kafka_sender unknown;
    const struct kafka_identity *identity = exchange != NULL ? exchange->identity : NULL;
    /* An identity belongs to one connection. */
    const void *key = identity != NULL ? (const void *)identity : connection;

    if (connection == NULL) {
        return &unknown;
    }
    if (history->senders == NULL) {
        history->senders = wmem_map_new(history->scope, kafka_direct_hash, g_direct_equal);
    }
    struct kafka_sender *sender = wmem_map_lookup(history->senders, key);
    if (sender == NULL) {
        sender = new_sender(history, connection, identity);
        wmem_map_insert(history->senders, key, sender);
    }
    return sender;
}

const char *kafka_describe_client(const struct kafka_finding_report *report, const struct kafka_sender *sender)
{
    const char *name = sender->client_id != NULL ? sender->client_id : "a client";

    return sender->address != NULL ? wmem_strdup_printf(report->scope, "%s at %s", name, sender->address) : name;
}

const char *kafka_describe_address(const struct kafka_finding_report *report, const struct kafka_endpoint *endpoint)
{
    char address[WS_INET6_ADDRSTRLEN];

    format_address(endpoint, address);
    return wmem_strdup(report->scope, address);
}

const char *kafka_describe_endpoint(const struct kafka_finding_report *report, const struct kafka_endpoint *endpoint)
{
    char address[WS_INET6_ADDRSTRLEN];

    format_address(endpoint, address);
    return wmem_strdup_printf(report->scope, endpoint->length == 16 ? "[%s]:%u" : "%s:%u", address, endpoint->port);
}

int32_t kafka_finding_broker_id(const struct kafka_finding_report *report, const struct kafka_broker_peer *peer)
{
    return peer != NULL ? kafka_brokers_find(report->history->model->brokers, peer, UINT32_MAX, true) : -1;
}

const char *kafka_describe_broker(const struct kafka_finding_report *report, const struct kafka_broker_peer *peer)
{
    int32_t id = kafka_finding_broker_id(report, peer);

    if (id >= 0) {
        return wmem_strdup_printf(report->scope, "broker %d", id);
    }
    if (peer == NULL || peer->endpoint.length == 0) {
        return "a broker";
    }
    return wmem_strdup_printf(report->scope, "broker %s", kafka_describe_endpoint(report, &peer->endpoint));
}
