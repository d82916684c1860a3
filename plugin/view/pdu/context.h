/* SPDX-License-Identifier: GPL-2.0-or-later */
/* State and helpers shared by the code that shows requests and responses. */
#ifndef KAFKA_VIEW_PDU_CONTEXT_H
#define KAFKA_VIEW_PDU_CONTEXT_H

#include "wire/guess.h"
#include "wire/header.h"
#include "wire/mistakes/body.h"
#include "history/inference.h"
#include "history/violations/violation.h"
#include "view/item/fields.h"
#include "wire/text/builder.h"
#include "view/item/field_group.h"
#include "view/show.h"

/* State of the PDU being shown. */
struct kafka_pdu_view {
    struct kafka_show show;
    struct kafka_cursor cursor;
    const struct kafka_connection *connection; /* NULL for a forwarded message */
    const struct kafka_violation *violation;   /* from kafka_find_violation(), or NULL */
    bool wants_header;                         /* cached result of kafka_wants_header() */
    bool is_copy;                              /* see net/copies.h; only what is needed to decode it was tracked */
    size_t header_offset;                      /* offset of the header */
    bool has_header;                           /* at least the fixed part of a request header was parsed */
    struct kafka_request_header header;        /* valid if has_header is set */
    const struct kafka_assumption *assumption; /* candidate APIs for an unmatched response, or NULL */
    const struct kafka_api *api;               /* NULL if unknown */
    int16_t version;                           /* API version from the request, or the assumed one */
    struct kafka_text title;
    proto_item *last_header_item;          /* last tree item before the body, or NULL */
    const struct kafka_readings *readings; /* of an invalid message; NULL for a valid or forwarded one */
    const struct kafka_reading *reading;   /* the one of `readings` with which the message is shown, or NULL */
};

/* Returns whether a header field is wanted. Fast in the common case that none is. */
static inline bool kafka_pdu_wants(const struct kafka_pdu_view *view, int hf)
{
    return view->wants_header && kafka_is_visible_or_referenced(&view->show, hf);
}

/* Returns whether the message has a violation of the given kind. */
static inline bool kafka_pdu_violates(const struct kafka_pdu_view *view, enum kafka_violation_kind kind)
{
    return view->violation != NULL && view->violation->kind == kind;
}

/* Returns a cursor over the whole message, positioned at its header. */
static inline struct kafka_cursor kafka_pdu_view_bytes(const struct kafka_pdu_view *view)
{
    return (struct kafka_cursor){view->cursor.data, view->header_offset, view->cursor.limit, view->cursor.captured};
}

/* Add a header field, either backed by bytes or generated. Return its item, or the PDU's item if it is not wanted. */
proto_item *kafka_pdu_add_int(struct kafka_pdu_view *view, int hf, size_t offset, size_t length, int32_t value);
proto_item *kafka_pdu_add_generated(struct kafka_pdu_view *view, int hf, int32_t value);

/* Adds a hidden alias of a header field, if wanted. A `length` of 0 marks it as generated. */
void kafka_pdu_add_alias(const struct kafka_pdu_view *view, int hf, size_t offset, int length, int32_t value);

/* Ends the header section: adds the broker information (top-level messages only) and sets last_header_item. */
void kafka_pdu_end_header(struct kafka_pdu_view *view);

/* Adds an expert info to `item` if `message` has no schema for the PDU's version. view->api must not be NULL. */
void kafka_pdu_check_version(struct kafka_pdu_view *view, proto_item *item, const struct kafka_message *message);

/*
 * Sets view->readings and view->reading if the message is invalid. Call once the API and version are known. If there is
 * a reading, moves the cursor to the end of the header's fields according to it.
 */
void kafka_pdu_find_readings(struct kafka_pdu_view *view);

/* Adds the generated field kafka.header_version, if wanted. */
void kafka_pdu_show_header_version(struct kafka_pdu_view *view, uint8_t version);

/* Sets view->show.state and shows the state tracked for the exchange, such as in-flight requests and fetch session. */
void kafka_pdu_show_state(struct kafka_pdu_view *view, const struct kafka_exchange *exchange);

/* Ends the header section and shows the body at the cursor, decoded as the given version of `message`. */
void kafka_pdu_show_body(struct kafka_pdu_view *view, const struct kafka_message *message, int16_t version);

/* Ends the header section and shows the remaining captured bytes as a raw body. */
void kafka_pdu_show_unknown(struct kafka_pdu_view *view);

/* Like kafka_pdu_show_unknown(), but also adds the readings, if any, to the Info column. */
void kafka_pdu_show_after_invalid_header(struct kafka_pdu_view *view);

/* Like kafka_pdu_show_unknown(), but also reports a truncated message. Use it if no parser has reported that. */
void kafka_pdu_show_unparsed(struct kafka_pdu_view *view);

#endif
