/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The input and the result of resolving a key, value or header; see resolve.h. */
#ifndef KAFKA_PAYLOAD_PAYLOAD_H
#define KAFKA_PAYLOAD_PAYLOAD_H

#include "history/history.h"
#include "payload/budget.h"
#include "payload/schemas.h"
#include "wire/partitions.h"
#include "wire/payload/format.h"
#include "wire/payload/framing.h"

enum kafka_payload_part { KAFKA_PART_KEY, KAFKA_PART_VALUE, KAFKA_PART_HEADER };

/* A complete key, value or header that is not null. */
struct kafka_payload_input {
    struct kafka_history *history;
    wmem_allocator_t *scope;       /* of the packet; owns decompressed bodies and error texts */
    struct kafka_account *account; /* of the caller, for the current frame */
    struct kafka_topic_ref topic;  /* name, ID or none */
    enum kafka_payload_part part;
    const uint8_t *bytes; /* with secrets masked */
    size_t size;
    const struct kafka_record *record; /* for schema IDs in headers; NULL for a legacy record */
    const uint8_t *data;               /* the buffer that `record` was read from */
    const uint8_t *header_name;        /* KAFKA_PART_HEADER only */
    size_t header_name_size;
};

enum kafka_payload_problem {
    KAFKA_PAYLOAD_OK,
    KAFKA_PAYLOAD_NO_SCHEMA,  /* the ID is unknown, like all others of the topic; not worth a warning */
    KAFKA_PAYLOAD_BAD_SCHEMA, /* the schema is invalid or ambiguous, or a rule's file or type is missing */
    KAFKA_PAYLOAD_LIMIT,      /* too large or too deep to decode, or an unsupported codec; it may be valid */
    /* Poison pills. */
    KAFKA_PAYLOAD_UNFRAMED,   /* no framing, in a topic that has it; the bytes may still decode as JSON or text */
    KAFKA_PAYLOAD_UNKNOWN_ID, /* the ID is unknown, although others of the topic resolve */
    KAFKA_PAYLOAD_MISMATCH,   /* the bytes do not fit the schema or the rule's format */
};

/* What one record says about its topic. */
enum kafka_payload_shape {
    KAFKA_SHAPE_NONE,
    KAFKA_SHAPE_TEXT,       /* unframed text or JSON, or no bytes */
    KAFKA_SHAPE_BINARY,     /* unframed */
    KAFKA_SHAPE_UNKNOWN_ID, /* framed, without a schema */
    KAFKA_SHAPE_KNOWN_ID,   /* framed, but not decoded by its schema */
    KAFKA_SHAPE_DECODED,    /* framed, and decoded by its schema */
};

/* Pointers are valid as long as the input and its scope. */
struct kafka_payload {
    struct kafka_framing framing;
    bool is_id_inferred;              /* only the look of the prefix suggests the framing */
    enum kafka_payload_format format; /* STRING for plain text, BYTES if unknown; of the inner key in a window */
    enum kafka_payload_format window; /* KAFKA_PAYLOAD_BYTES unless this is a windowed key */
    bool is_from_rule;
    bool is_unconfirmed; /* the schema or one of its references is; see struct kafka_payload_schema */
    bool is_envelope;    /* JSON in a Connect envelope; the events are those of its payload */
    bool is_decodable;   /* the body fits `format`; kafka_payload_walk() may be called */
    const struct kafka_payload_schema *schema; /* with its source; NULL if there is none */
    const char *type_name;                     /* of the Avro type or union branch, or Protobuf message; or NULL */
    const char *guess;       /* what had to be assumed, such as "message indexes are missing", or NULL */
    unsigned unknown_fields; /* Protobuf fields that the type lacks */
    const uint8_t *body;     /* without framing and message indexes; the base of event offsets */
    size_t body_size;        /* includes the window */
    size_t body_offset;      /* of the body, or its compressed form, in the input */
    bool is_decompressed;    /* `body` is not part of the input */
    uint64_t value_count;    /* in the body of an Avro container */
    enum kafka_payload_problem problem;
    const char *error;                             /* describes the problem; NULL if there is none */
    const struct kafka_payload_baseline *baseline; /* of the topic; lives as long as the history; may be NULL */
    enum kafka_payload_shape shape;
    const void *type; /* what the decoder needs of the schema, or NULL */
    size_t work;      /* units of the budget that checking the body took */
};

#endif
