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
    KAFKA_READING_FIELD, /* the presence, length or tag section of one field */
};

struct kafka_reading {
    enum kafka_reading_kind kind;
    struct kafka_header_reading header;
    struct kafka_message layout;
    int16_t version;
};

/* The start of every list of readings. */
#define KAFKA_WOULD_PARSE "would parse "

struct kafka_readings {
    struct kafka_clause mistake; /* lists them, as in "would parse as version 1, 2"; empty if there are none */
    unsigned count;              /* consecutive versions with the same layout count once */
    unsigned kinds;              /* bit n is set if a reading has kind n */
    struct kafka_reading first;  /* valid unless `count` is 0 */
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

/* Finds the other versions in which a body without a header is valid, such as one that is nested in a message. */
struct kafka_readings kafka_find_versions(const struct kafka_body *body);

#endif
