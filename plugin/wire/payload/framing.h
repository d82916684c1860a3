/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The ways in which serializers attach a schema's identity to a key or value. Sources: the "Wire format" section of
 * Confluent's Schema Registry manual, Apicurio Registry's SerDes manual, the AWS Glue Schema Registry library, and
 * the Avro specification.
 */
#ifndef KAFKA_WIRE_PAYLOAD_FRAMING_H
#define KAFKA_WIRE_PAYLOAD_FRAMING_H

#include "wire/record/record.h"

enum kafka_framing_kind {
    KAFKA_FRAMING_NONE,
    KAFKA_FRAMING_CONFLUENT,        /* 0 and a 4-byte ID */
    KAFKA_FRAMING_CONFLUENT_HEADER, /* __key_schema_id or __value_schema_id: 1 and a GUID, or 0 and an ID */
    KAFKA_FRAMING_APICURIO,         /* 0 and an 8-byte ID */
    KAFKA_FRAMING_APICURIO_HEADER,  /* apicurio.key.globalId, apicurio.value.contentId and so on: an 8-byte ID */
    KAFKA_FRAMING_GLUE,             /* 3, a compression byte and a schema version UUID */
    KAFKA_FRAMING_AVRO_SINGLE,      /* C3 01 and the schema's fingerprint: 8 bytes, little-endian */
    KAFKA_FRAMING_AVRO_CONTAINER,   /* "Obj", 1 and a header that contains the schema; there is no ID */
};

/* Pointers refer to the record. */
struct kafka_framing {
    enum kafka_framing_kind kind;
    int64_t id;          /* -1 if there is none */
    const uint8_t *guid; /* 16 bytes, or NULL */
    const uint8_t
        *id_bytes; /* the encoded ID, GUID or fingerprint, in the prefix or in a header; NULL without framing */
    size_t id_size;
    size_t prefix_size;     /* bytes before the message indexes or the body; 0 if the ID is in a header */
    const uint8_t *indexes; /* CONFLUENT_HEADER: the rest of the header, which holds any message indexes */
    size_t indexes_size;
    bool is_global_id;  /* Apicurio numbers artifact versions (global IDs) separately from their contents */
    bool is_compressed; /* GLUE: the body is a zlib stream */
};

#define KAFKA_NO_FRAMING ((struct kafka_framing){.id = -1})

/* Returns a static name such as "confluent" or "apicurio-header", or "none". */
const char *kafka_framing_name(enum kafka_framing_kind kind);

/* Returns the framing that the bytes appear to begin with. Unframed data can look the same. IDs are positive. */
struct kafka_framing kafka_framing_of_prefix(const uint8_t *bytes, size_t size);

/* Returns the framing in the last valid schema header for the key or the value. `data` is the record's buffer. */
struct kafka_framing kafka_framing_of_headers(const struct kafka_record *record, const uint8_t *data, bool is_key);

#define KAFKA_MESSAGE_INDEXES_MAX 32

/* The path to a Protobuf message type: its position in the file, then in each enclosing message. */
struct kafka_message_indexes {
    int32_t path[KAFKA_MESSAGE_INDEXES_MAX];
    size_t count; /* at least 1 */
    size_t size;  /* encoded bytes */
};

/* Reads a count and that many indexes, as zigzag or plain varints. A lone 0 means [0]. Returns false if invalid. */
bool kafka_message_indexes_read(const uint8_t *bytes, size_t size, bool is_zigzag,
                                struct kafka_message_indexes *indexes);

/*
 * Reads the delimited message with which Apicurio's Protobuf serializer names the type. The body follows `name`.
 * Returns false if the bytes do not begin with one.
 */
bool kafka_message_name_read(const uint8_t *bytes, size_t size, struct kafka_span *name);

#endif
