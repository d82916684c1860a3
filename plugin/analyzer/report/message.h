/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The "kafka" tap, which passes each dissected message and its first-pass state to the tables. No table needs a
 * protocol tree. The dissector feeds it through analyzer.h.
 */
#ifndef KAFKA_ANALYZER_REPORT_MESSAGE_H
#define KAFKA_ANALYZER_REPORT_MESSAGE_H

#include "compat.h"

#include "history/connection.h"
#include "history/history.h"
#include "wire/body.h"
#include "wire/partitions.h"
#include "wire/schema/errors.h"
#include "wire/segment/pseudo_header.h"
#include "history/inference.h"
#include "history/errors.h"
#include "history/exchange_state.h"
#include "net/tls_state.h"
#include "analyzer/report/warnings.h"

/*
 * Data passed to tap listeners, valid for the current packet. Listeners are called once per packet and must follow
 * `next`, because Wireshark's queue holds only 5,000 entries for all protocols and drops the rest.
 */
struct kafka_tapped {
    packet_info *pinfo;                  /* set when it is queued */
    const struct kafka_decoded *decoded; /* without a body in a log file */
    struct kafka_history *history;
    struct kafka_connection *connection; /* NULL in a log file */
    const struct kafka_pdu *pdu;
    const struct kafka_assumption *assumption;       /* of a response without a request, or NULL */
    struct kafka_cursor bytes;                       /* the message after its length prefix, or a chunk's record set */
    const struct kafka_partition_ref *stored;        /* the partition of a log file; NULL in a capture */
    int64_t position;                                /* file offset of the chunk */
    bool is_corrupt;                                 /* the chunk contains no recognizable entry */
    struct kafka_chunk_problems problems;            /* of the chunk */
    wmem_array_t *sets;                              /* the chunk as a struct kafka_record_set; use kafka_scan_sets() */
    const struct kafka_tls_failure *tls_failure;     /* if not NULL, only pinfo and an empty pdu are set too */
    const struct kafka_request_start *request_start; /* if not NULL, only pinfo and an empty pdu are set too */
    /* Set when it is queued. */
    uint64_t packet;    /* identifies the packet; unlike frame numbers, it does not restart with tshark -M */
    bool is_later_pass; /* pinfo->fd->visited is always set by the time taps run */
    const struct kafka_tapped *next; /* the packet's next message, or NULL */
};

/* Registers the tap. Call once, when the protocol is registered. */
void kafka_tap_register(void);

/* Also sends messages to a tap that Wireshark has registered for the plugin. */
void kafka_tap_add(int tap);

/*
 * Warns about transactions in a log file whose abort marker came after their records had been tapped as stored. The
 * count ignores filters. Call after the last packet if the output depends on statuses.
 */
void kafka_tap_warn_about_aborts(struct kafka_warnings *warnings);

/* Gets the API and version of a request or response, including an assumed one. Returns false if they are unknown. */
bool kafka_tapped_api(const struct kafka_tapped *message, int16_t *api_key, int16_t *version);

/* Returns the API key from kafka_tapped_api(), or -1. */
int16_t kafka_tapped_api_key(const struct kafka_tapped *message);

/* Returns whether this is a response whose API was inferred from its layout. Its pdu->exchange is NULL. */
bool kafka_tapped_is_assumed(const struct kafka_tapped *message);

/* Finds the body of a request or response, including an assumed one. Returns false if its layout is unknown. */
bool kafka_tapped_body(const struct kafka_tapped *message, struct kafka_body *body);

typedef void kafka_error_cb(void *context, const struct kafka_response_error *error);

/* Invokes `callback` for each of kafka_response_errors(), and returns them. */
struct kafka_response_errors kafka_tapped_errors(const struct kafka_tapped *message, kafka_error_cb *callback,
                                                 void *context);

/* Returns the state of the message's exchange, or an empty one. Never NULL. */
const struct kafka_exchange_state *kafka_tapped_state(const struct kafka_tapped *message);

#endif
