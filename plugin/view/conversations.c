/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "compat.h"

#include "view/conversations.h"

#include <inttypes.h>

#include <epan/conversation_filter.h>

#include "history/produce/transactions.h"
#include "history/exchange_state.h"
#include "view/packet.h"

/* Returns the filter `field == "bytes"`, to be released with g_free(), or NULL if the string is unusable. */
static char *build_string_filter(const char *field, const uint8_t *bytes, size_t length)
{
    GString *filter = g_string_new(NULL);

    /* Invalid UTF-8 is sanitized in the tree, so a filter on the original bytes would not match. */
    if (length == 0 || !g_utf8_validate((const char *)bytes, (gssize)length, NULL)) {
        return g_string_free(filter, TRUE);
    }
    g_string_printf(filter, "%s == \"", field);
    for (size_t i = 0; i < length; i++) {
        if (bytes[i] == '"' || bytes[i] == '\\') {
            g_string_append_c(filter, '\\');
        }
        g_string_append_c(filter, (char)bytes[i]);
    }
    g_string_append_c(filter, '"');
    return g_string_free(filter, FALSE);
}

/* Returns a filter for the given identity of the last PDU in the frame that has one, or NULL. */
static char *build_identity_filter(packet_info *pinfo, enum kafka_identity_kind kind, const char *field)
{
    const struct kafka_pdu *pdu;

    for (uint32_t i = 0; (pdu = kafka_frame_pdu(pinfo, i)) != NULL; i++) {
        const struct kafka_identity *identity = pdu->exchange != NULL ? pdu->exchange->identity : NULL;
        if (identity != NULL && identity->names[kind].length > 0) {
            return build_string_filter(field, identity->names[kind].bytes, identity->names[kind].length);
        }
    }
    return NULL;
}

static char *build_client_filter(packet_info *pinfo)
{
    return build_identity_filter(pinfo, KAFKA_IDENTITY_CLIENT_ID, "kafka.client_id");
}

static char *build_group_filter(packet_info *pinfo)
{
    return build_identity_filter(pinfo, KAFKA_IDENTITY_GROUP_ID, "kafka.consumer_group");
}

/* Returns the transaction of the last PDU in the frame that has one, or NULL. */
static const struct kafka_transaction *find_transaction(packet_info *pinfo)
{
    const struct kafka_pdu *pdu;

    for (uint32_t i = 0; (pdu = kafka_frame_pdu(pinfo, i)) != NULL; i++) {
        const struct kafka_exchange_state *state = pdu->exchange != NULL ? pdu->exchange->state : NULL;
        if (state != NULL && state->transactions.all != NULL) {
            return kafka_transactions_first(state->transactions.all);
        }
    }
    return NULL;
}

static char *build_transaction_filter(packet_info *pinfo)
{
    const struct kafka_transaction *transaction = find_transaction(pinfo);

    if (transaction == NULL) {
        return NULL;
    }
    const char *id = transaction->history->id;
    return build_string_filter("kafka.transaction.id", (const uint8_t *)id, strlen(id));
}

/*
 * Returns a display filter for the packet's producer ID, or NULL if it has none. The ID comes from a record batch or
 * from a transactional request other than InitProducerId.
 */
static char *build_producer_filter(packet_info *pinfo)
{
    const struct kafka_pdu *pdu = kafka_frame_pdu(pinfo, 0);
    bool has_producer_id = pdu != NULL && pdu->kind == KAFKA_PDU_REQUEST && pdu->exchange != NULL &&
                           pdu->exchange->api_key != KAFKA_API_INIT_PRODUCER_ID;
    const struct kafka_transaction *transaction = has_producer_id ? find_transaction(pinfo) : NULL;
    int64_t producer_id = kafka_frame_producer(pinfo);

    if (producer_id < 0 && transaction != NULL) {
        producer_id = transaction->producer_id;
    }
    return producer_id >= 0 ? g_strdup_printf("kafka.producer_id == %" PRId64, producer_id) : NULL;
}

static char *build_exchange_filter(packet_info *pinfo)
{
    GString *frames = g_string_new(NULL);
    const struct kafka_pdu *pdu;

    for (uint32_t i = 0; (pdu = kafka_frame_pdu(pinfo, i)) != NULL; i++) {
        const struct kafka_exchange *exchange = pdu->exchange;
        if (exchange != NULL && exchange->request_frame != 0 && exchange->response_frame != 0) {
            g_string_append_printf(frames, "%s%u, %u", frames->len > 0 ? ", " : "", exchange->request_frame,
                                   exchange->response_frame);
        }
    }
    char *filter = frames->len > 0 ? g_strdup_printf("frame.number in {%s}", frames->str) : NULL;
    g_string_free(frames, TRUE);
    return filter;
}

KAFKA_CONVERSATION_FILTER(client, "Kafka client ID", build_client_filter)
KAFKA_CONVERSATION_FILTER(group, "Kafka group", build_group_filter)
KAFKA_CONVERSATION_FILTER(transaction, "Kafka transactional ID", build_transaction_filter)
KAFKA_CONVERSATION_FILTER(producer, "Kafka producer", build_producer_filter)
KAFKA_CONVERSATION_FILTER(exchange, "Kafka request and response", build_exchange_filter)

void kafka_conversations_register(void)
{
    client_register();
    group_register();
    transaction_register();
    producer_register();
    exchange_register();
}
