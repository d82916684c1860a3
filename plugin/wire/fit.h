/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Grades how well bytes fit the schema. Used to distinguish Kafka messages from other data and to choose among the
 * layout variants of a message.
 *
 * In all functions, `bytes` runs from just after the length prefix to the declared end of the message.
 */
#ifndef KAFKA_WIRE_FIT_H
#define KAFKA_WIRE_FIT_H

#include "wire/cursor.h"
#include "wire/schema/schema.h"

/*
 * Limits the trial parsing of one connection in proportion to its bytes. A trial is work on bytes whose meaning is not
 * known: a search for a message, a parse with an assumed length or schema, or another look at buffered bytes. Crafted
 * input can otherwise cause a trial of the whole buffer for each small message.
 *
 * Trials cost what they add to kafka_bytes_examined (walk.h) after kafka_trials_begin(). A trial is never interrupted,
 * so the last one may leave a debt. Must be zero-initialized.
 */
struct kafka_trial_budget {
    int64_t balance;  /* bytes earned minus bytes examined */
    uint64_t mark;    /* kafka_bytes_examined when the balance was last updated */
    bool has_refused; /* a trial was refused since kafka_trials_begin() */
};

/* Adds the allowance for a segment with `captured` bytes of payload. */
void kafka_trials_earn(struct kafka_trial_budget *budget, size_t captured);

/* Waives the cost of the latest trial, up to that of identifying a small message. Call at most once for a message. */
void kafka_trials_refund(struct kafka_trial_budget *budget);

/* Starts to count. Calls must not be nested. */
void kafka_trials_begin(struct kafka_trial_budget *budget);

/* Deducts the cost of the trials so far. */
void kafka_trials_settle(struct kafka_trial_budget *budget);

/* Returns whether only the initial allowance is left, so trials that can wait should. */
static inline bool kafka_trials_are_low(const struct kafka_trial_budget *budget)
{
    return budget->balance < 0;
}

/* Deducts the cost of the trials so far, and returns whether another one may start. */
bool kafka_trials_allow(struct kafka_trial_budget *budget);

/* Ordered by increasing confidence, so values can be compared. */
enum kafka_fit {
    KAFKA_FIT_NONE,
    KAFKA_FIT_HEADER_PREFIX, /* truncated within the header, and valid up to there */
    KAFKA_FIT_HEADER,        /* valid header, but no schema for this version of the body */
    KAFKA_FIT_BODY_PREFIX,   /* truncated within the body, and valid up to there */
    KAFKA_FIT_COMPLETE,      /* valid to the last byte */
};

/* Grades the bytes as a request. The client ID must be plausible: see kafka_is_plausible_request(). */
enum kafka_fit kafka_fit_request(const struct kafka_cursor *bytes);

/* Grades the bytes at a known message boundary as a request. The client ID may contain anything. */
enum kafka_fit kafka_fit_known_request(const struct kafka_cursor *bytes);

/* Returns whether the payload of an Envelope is a request: it has a plausible header, or else a valid body. */
bool kafka_is_forwarded_request(const struct kafka_cursor *bytes);

/* Grades the bytes as a response of the given API and request version. The correlation ID is ignored. */
enum kafka_fit kafka_fit_response(const struct kafka_cursor *bytes, const struct kafka_api *api, int16_t version);

/*
 * Variants of kafka_fit_request() and kafka_fit_response() that also require plausible field values (plausible.h). Use
 * them when there is no other evidence that the bytes are a message.
 */
enum kafka_fit kafka_fit_request_strict(const struct kafka_cursor *bytes);
enum kafka_fit kafka_fit_response_strict(const struct kafka_cursor *bytes, const struct kafka_api *api,
                                         int16_t version);

/* Returns whether the request has a non-empty, textual client ID, which is unlikely to occur by chance. */
bool kafka_request_has_client_id(const struct kafka_cursor *bytes);

/*
 * Returns the layout variant of `message` that fits `body`, or `message` itself if it fits or no variant does. Early
 * Kafka releases used different layouts for the same version, which only trial parsing can distinguish.
 */
const struct kafka_message *kafka_fit_layout(const struct kafka_cursor *body, const struct kafka_message *message,
                                             int16_t version);

#endif
