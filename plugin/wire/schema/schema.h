/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tables that tools/schema/compile.py generates from schema/: the fields of each message version and their meanings.
 * They describe only the protocol; see view/item/display.h for presentation.
 */
#ifndef KAFKA_WIRE_SCHEMA_SCHEMA_H
#define KAFKA_WIRE_SCHEMA_SCHEMA_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <schema/keys.h>

#include "wire/schema/meaning.h"

/* Field types in Kafka's message definitions. */
enum kafka_type {
    KAFKA_TYPE_BOOL,
    KAFKA_TYPE_INT8,
    KAFKA_TYPE_INT16,
    KAFKA_TYPE_INT32,
    KAFKA_TYPE_INT64,
    KAFKA_TYPE_UINT16,
    KAFKA_TYPE_UINT32,
    KAFKA_TYPE_FLOAT64,
    KAFKA_TYPE_UUID,
    KAFKA_TYPE_STRING,
    KAFKA_TYPE_BYTES,
    KAFKA_TYPE_RECORDS,
    KAFKA_TYPE_STRUCT
};

/* An inclusive range of versions; empty when last < first; "12+" has last = INT16_MAX. */
struct kafka_versions {
    int16_t first;
    int16_t last;
};

struct kafka_struct;

/* A field in Kafka's message definitions. See KIP-482 for tagged fields and flexible versions. */
struct kafka_field {
    const char *name;     /* Kafka's name, "ErrorCode" */
    enum kafka_type type; /* for an array, the element type */
    bool is_array;
    uint16_t path;                      /* enum kafka_path, such as KAFKA_PATH_FetchResponse_ErrorCode */
    struct kafka_versions versions;     /* versions that have the field */
    struct kafka_versions nullable;     /* versions in which the field is nullable */
    struct kafka_versions tagged;       /* versions in which the field is tagged */
    int32_t tag;                        /* -1 if never tagged */
    enum kafka_meaning meaning;         /* for an array, applies to each element */
    uint16_t display;                   /* kafka_displays[] index for the value or for each array element */
    uint16_t count_display;             /* kafka_displays[] index for an array's count */
    const char *label;                  /* display name, such as "Topics" */
    const char *element_label;          /* element display name ("Topic") in an array of structs; otherwise NULL */
    const char *count_label;            /* likewise, for the number of elements ("Topics") */
    const struct kafka_struct *members; /* NULL unless the type is KAFKA_TYPE_STRUCT */
};

struct kafka_struct {
    const struct kafka_field *fields;
    size_t count;
    const uint8_t *keys; /* indexes of the fields that identify an instance, in order of preference */
    size_t key_count;
};

/* Ways in which a faulty encoder departs from the schema. Each inverts one rule. */
enum kafka_deviation_flag {
    KAFKA_DEVIATION_COMPACT = 1 << 0,  /* a length is compact although it must be fixed-size, or the reverse */
    KAFKA_DEVIATION_PLUS_ONE = 1 << 1, /* a compact length is not incremented */
    KAFKA_DEVIATION_WIDTH = 1 << 2,    /* a fixed-size length is an int16 instead of an int32, or the reverse */
    KAFKA_DEVIATION_PRESENCE = 1 << 3, /* a field is missing although the version has it, or the reverse */
    /* A tag section is missing although the version is flexible, or the reverse. */
    KAFKA_DEVIATION_INNER_TAGS = 1 << 4, /* of nested structures */
    KAFKA_DEVIATION_FINAL_TAGS = 1 << 5, /* of the message itself */
    KAFKA_DEVIATION_CHARACTERS = 1 << 6, /* the length of a string counts its characters instead of its bytes */
    KAFKA_DEVIATION_TYPE = 1 << 7,       /* an integer has another width */
};

/* The fields to which a deviation applies. */
enum kafka_deviation_scope { KAFKA_SCOPE_ALL, KAFKA_SCOPE_STRINGS, KAFKA_SCOPE_ARRAYS, KAFKA_SCOPE_FIELD };

struct kafka_deviation {
    unsigned flags; /* bitmask of enum kafka_deviation_flag */
    enum kafka_deviation_scope scope;
    const struct kafka_field *field; /* for KAFKA_SCOPE_FIELD; otherwise NULL */
    enum kafka_type type;            /* for KAFKA_DEVIATION_TYPE: the one that was sent */
};

/* The schema of a request, response or data message. */
struct kafka_message {
    const char *name;               /* "MetadataResponse" */
    struct kafka_versions versions; /* all versions that any release has supported */
    struct kafka_versions flexible; /* versions with compact lengths and tag sections */
    uint32_t changes;               /* bit n is set if version n (below 32) decodes differently from n - 1 */
    const struct kafka_struct *body;
    const struct kafka_message *variant; /* alternative layout that a release used for some versions, or NULL */
    struct kafka_deviation deviation;    /* zero, except in the copies that wire/mistakes/body.c makes */
};

struct kafka_api {
    int16_t key;
    const char *name; /* "Metadata" */
    const struct kafka_message *request;
    const struct kafka_message *response;
};

extern const struct kafka_api kafka_apis[]; /* indexed by API key; kafka_apis[k].key == k, no gaps */
extern const size_t kafka_api_count;

/* Messages other than requests and responses, such as control record values and consumer protocol payloads. */
extern const struct kafka_message kafka_data_messages[];
extern const size_t kafka_data_message_count;

/* A record type of an internal topic. */
struct kafka_record_type {
    int16_t type;
    const char *name;                  /* "OffsetCommit" */
    const struct kafka_message *key;   /* NULL if the key has no schema */
    const struct kafka_message *value; /* also defines the valid value versions */
};

struct kafka_record_topic {
    const char *name; /* "__consumer_offsets" */
    const struct kafka_record_type *types;
    size_t count;
};

extern const struct kafka_record_topic kafka_record_topics[];
extern const size_t kafka_record_topic_count;

static inline bool kafka_is_integer(enum kafka_type type)
{
    return type >= KAFKA_TYPE_INT8 && type <= KAFKA_TYPE_UINT32;
}

/* Returns whether the inclusive range contains `version`. */
static inline bool kafka_versions_has(struct kafka_versions range, int version)
{
    return version >= range.first && version <= range.last;
}

/* Returns whether the field exists in this version as a regular, untagged field. */
static inline bool kafka_is_untagged(const struct kafka_field *field, int version)
{
    return kafka_versions_has(field->versions, version) &&
           (field->tag < 0 || !kafka_versions_has(field->tagged, version));
}

/* Looks up an API by key. Returns NULL if it is unknown. */
static inline const struct kafka_api *kafka_api_find(int key)
{
    return key >= 0 && (size_t)key < kafka_api_count ? &kafka_apis[key] : NULL;
}

#endif
