/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Mistakes in the header or body of a message: finds the other readings under which invalid bytes are valid. */
#ifndef KAFKA_WIRE_MISTAKES_BODY_H
#define KAFKA_WIRE_MISTAKES_BODY_H

#include "wire/body.h"
#include "wire/fit.h"
#include "wire/mistakes/mistake.h"

/* The header of a request or response, as one reading takes it. */
struct kafka_header_reading {
    int8_t version;              /* KAFKA_NO_HEADER if a response starts with its body */
    struct kafka_span client_id; /* of a request */
    size_t fields_end;           /* offset of the tag section, or else of the body */
    size_t end;                  /* offset of the body */
};

#define KAFKA_NO_HEADER (-1)

/* What a reading changes. */
enum kafka_reading_kind {
    KAFKA_READING_VERSION,  /* the version of the body, and perhaps of the header with it */
    KAFKA_READING_ENCODING, /* how lengths or tag sections are encoded */
    KAFKA_READING_HEADER,
    KAFKA_READING_FIELD,    /* the presence, length, width or tag section of one field */
    KAFKA_READING_DECLARED, /* nothing: the sender meant the invalid value */
};

struct kafka_reading {
    enum kafka_reading_kind kind;
    struct kafka_header_reading header;
    struct kafka_message layout;
    int16_t version;
};

/* The start of the clause on a reading. */
#define KAFKA_SENT "sent "

struct kafka_readings {
    /* Lists them, as in "possibly sent as version 1, or sent without Name", or says what they share. */
    struct kafka_clause mistake;
    unsigned count;             /* those with the same layout count once; 0 if `mistake` is empty */
    unsigned kinds;             /* bit n is set if a reading has kind n */
    bool is_first_preferred;    /* it is the only one that changes more than a single field */
    struct kafka_reading first; /* valid unless `count` is 0 */
};

/* The declared type of a request or response. */
struct kafka_message_type {
    const struct kafka_api *api;
    int16_t version;
    bool is_request;
    bool may_lack_header; /* a response does not start with the correlation ID of its request */
};

/*
 * Finds the readings of a message. `bytes` is positioned after the length prefix. There are none if it is valid as
 * declared, has an unknown version, or was not captured completely, or if `budget` runs out. The budget must have
 * begun, or be NULL for no limit.
 */
struct kafka_readings kafka_find_readings(const struct kafka_cursor *bytes, struct kafka_message_type type,
                                          struct kafka_trial_budget *budget);

/* Like kafka_find_readings(), for a request, whose header has its type. */
struct kafka_readings kafka_find_request_readings(const struct kafka_cursor *bytes, struct kafka_trial_budget *budget);

/* Like kafka_find_readings(), for a complete body without a header, such as one that is nested in a message. */
struct kafka_readings kafka_find_body_readings(const struct kafka_body *body, bool is_request);

/*
 * Returns whether an invalid request has a reading in which the header has no client ID, or another one. `bytes` is
 * positioned after the length prefix. This takes a few trials only, so it needs no budget.
 */
bool kafka_may_have_other_client_id(const struct kafka_cursor *bytes);

#endif
