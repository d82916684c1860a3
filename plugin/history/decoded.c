/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "history/decoded.h"

#include "history/inference.h"
#include "history/secrets.h"

struct kafka_decoded *kafka_decoded_new(wmem_allocator_t *pool, struct kafka_history *history,
                                        const struct kafka_frame_time *at)
{
    struct allocation {
        struct kafka_decoded message;
        struct kafka_decoded_cache cache;
    } *both = wmem_new0(pool, struct allocation);

    both->message.history = history;
    both->message.pool = pool;
    both->message.sender = history->unknown_sender;
    both->message.info.at = *at;
    both->message.info.api_key = -1;
    both->message.cache = &both->cache;
    return &both->message;
}

void kafka_decoded_set_pdu(struct kafka_decoded *message, struct kafka_connection *connection,
                           const struct kafka_pdu *pdu, const struct kafka_cursor *bytes,
                           const struct kafka_assumption *assumption)
{
    struct kafka_message_info *info = &message->info;
    const struct kafka_cursor valid = kafka_pdu_valid_bytes(pdu, bytes);
    int16_t version;

    message->connection = connection;
    message->exchange = pdu->exchange;
    message->pdu = pdu;
    message->sender = kafka_connection_sender(connection, message->history->model, pdu->exchange);
    info->is_request = pdu->kind == KAFKA_PDU_REQUEST;
    info->start = bytes->offset - KAFKA_LENGTH_SIZE;
    if ((!info->is_request && pdu->kind != KAFKA_PDU_RESPONSE) ||
        !kafka_response_api(pdu, assumption, &info->api_key, &version)) {
        return;
    }
    const struct kafka_api *api = kafka_api_find(info->api_key);
    if (api == NULL || !(info->is_request ? kafka_find_request_body(&valid, &info->body)
                                          : kafka_find_response_body(&valid, api, version, &info->body))) {
        info->body.message = NULL;
        return;
    }
    if (pdu->may_echo_secrets) {
        kafka_secrets_mask_text(message->pool, &info->body);
    }
}

const struct kafka_contents *kafka_contents(const struct kafka_decoded *message)
{
    static const struct kafka_contents none = {.result = KAFKA_WALK_TRUNCATED, .fetch.replica = -1};
    struct kafka_decoded_cache *cache = message->cache;

    if (message->info.body.message == NULL) {
        return &none;
    }
    if (!cache->has_contents) {
        cache->has_contents = true;
        kafka_contents_read(&cache->contents, message->pool, message->history->model, &message->info.body,
                            message->info.is_request);
    }
    return &cache->contents;
}

const struct kafka_item *kafka_next_item(const struct kafka_decoded *message, const struct kafka_item *item)
{
    const struct kafka_contents *contents = kafka_contents(message);
    size_t next = item != NULL ? (size_t)(item - contents->items) + 1 : 0;

    return next < contents->item_count ? &contents->items[next] : NULL;
}

void kafka_decoded_publish(const struct kafka_decoded *message, struct kafka_event event)
{
    event.at = message->info.at;
    event.sender = message->sender;
    event.connection = message->connection;
    event.exchange = message->exchange;
    if (event.group == NULL) {
        event.group = message->sender->group;
        event.member = message->sender->member;
    }
    kafka_events_publish(message->history->model, &event);
}
