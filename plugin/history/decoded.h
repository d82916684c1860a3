/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * One message, as the trackers, detectors and tables all see it. It is valid for the current packet. Whatever is
 * derived from its body is computed on first use and then shared: kafka_contents(), kafka_record_sets() in
 * records/sets.h, and kafka_response_errors() in errors.h.
 */
#ifndef KAFKA_HISTORY_DECODED_H
#define KAFKA_HISTORY_DECODED_H

#include "history/connection.h"
#include "history/history.h"
#include "model/clients.h"
#include "model/contents.h"
#include "model/events.h"

struct kafka_assumption;

struct kafka_decoded {
    struct kafka_history *history;
    wmem_allocator_t *pool; /* freed after the packet */
    /* These three are NULL in a log file. They and the sender live as long as the history. */
    struct kafka_connection *connection;
    struct kafka_exchange *exchange; /* also NULL if the request was not captured */
    const struct kafka_pdu *pdu;
    const struct kafka_identity *sender; /* of the request; never NULL, and neither is its client */
    struct kafka_message_info info;      /* if they are unknown, api_key is -1 and body.message is NULL */
    bool has_outcome;                    /* the outcome of a Produce request is known */
    bool is_malformed;                   /* the parse of the body failed; set only while the message is tracked */
    struct kafka_decoded_cache *cache;
};

/* What has been derived from a message so far. Read it through functions such as kafka_contents(). */
struct kafka_decoded_cache {
    bool has_contents;
    bool has_sets;
    struct kafka_contents contents;
    wmem_array_t *sets;
    const struct kafka_response_errors *errors;
};

/* Allocates a message from an unknown sender, without a body or a connection, in `pool`. */
struct kafka_decoded *kafka_decoded_new(wmem_allocator_t *pool, struct kafka_history *history,
                                        const struct kafka_frame_time *at);

/*
 * Completes a new message from a PDU. `bytes` is positioned after the length prefix. `assumption` (may be NULL) gives
 * the layout of a response without a request. Only the valid part of the body is visible (kafka_pdu_valid_bytes()).
 */
void kafka_decoded_set_pdu(struct kafka_decoded *message, struct kafka_connection *connection,
                           const struct kafka_pdu *pdu, const struct kafka_cursor *bytes,
                           const struct kafka_assumption *assumption);

/* Returns the values in the body. Without a body, there are none and the result is KAFKA_WALK_TRUNCATED. */
const struct kafka_contents *kafka_contents(const struct kafka_decoded *message);

/* Returns a cursor for the records of one of its items. */
static inline struct kafka_cursor kafka_item_records(const struct kafka_decoded *message, const struct kafka_item *item)
{
    return kafka_enter_span(&message->info.body.cursor, &item->records);
}

/* Returns the item after `item`, or the first one for NULL. Returns NULL after the last. */
const struct kafka_item *kafka_next_item(const struct kafka_decoded *message, const struct kafka_item *item);

/* NOLINTBEGIN(bugprone-macro-parentheses): `item` is a declarator */
#define KAFKA_FOR_EACH_ITEM(item, message)                                                                             \
    for (const struct kafka_item *item = kafka_next_item((message), NULL); (item) != NULL;                             \
         (item) = kafka_next_item((message), (item)))
/* NOLINTEND(bugprone-macro-parentheses) */

/* Publishes an event with the time and exchange of `message`. The group and member default to the sender's. */
void kafka_decoded_publish(const struct kafka_decoded *message, struct kafka_event event);

#endif
