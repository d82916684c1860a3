/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The compiled form of a Protobuf schema, and the functions with which the parsers build it. */
#ifndef KAFKA_WIRE_PAYLOAD_PROTOBUF_MODEL_H
#define KAFKA_WIRE_PAYLOAD_PROTOBUF_MODEL_H

#include <glib.h>

#include "wire/payload/event.h"
#include "wire/payload/protobuf/import.h"

#define KAFKA_PB_MAX_NAME   512  /* bytes in a full name */
#define KAFKA_PB_MAX_ONEOFS 1024 /* per message */

/* Numbered like FieldDescriptorProto.Type. */
enum kafka_pb_type {
    KAFKA_PB_UNRESOLVED,
    KAFKA_PB_DOUBLE,
    KAFKA_PB_FLOAT,
    KAFKA_PB_INT64,
    KAFKA_PB_UINT64,
    KAFKA_PB_INT32,
    KAFKA_PB_FIXED64,
    KAFKA_PB_FIXED32,
    KAFKA_PB_BOOL,
    KAFKA_PB_STRING,
    KAFKA_PB_GROUP,
    KAFKA_PB_MESSAGE,
    KAFKA_PB_BYTES,
    KAFKA_PB_UINT32,
    KAFKA_PB_ENUM,
    KAFKA_PB_SFIXED32,
    KAFKA_PB_SFIXED64,
    KAFKA_PB_SINT32,
    KAFKA_PB_SINT64,
};

/* Numbered like FeatureSet.FieldPresence. */
enum kafka_pb_presence { KAFKA_PB_INHERITED, KAFKA_PB_EXPLICIT, KAFKA_PB_IMPLICIT, KAFKA_PB_REQUIRED };

/* How a well-known type is shown. */
enum kafka_pb_form {
    KAFKA_PB_PLAIN,
    KAFKA_PB_WRAPPER, /* as its only field */
    KAFKA_PB_UNION,   /* as the field that is set */
    KAFKA_PB_ANY,     /* with its value decoded */
    KAFKA_PB_NULL,
    KAFKA_PB_TIMESTAMP,
    KAFKA_PB_DURATION,
    KAFKA_PB_DATE,
    KAFKA_PB_TIME,
    KAFKA_PB_DECIMAL,
    KAFKA_PB_VARIABLE_DECIMAL, /* Debezium's, which has the scale first */
};

/* A field, an extension or an enum value. */
struct kafka_pb_field {
    const char *name;
    size_t name_length;
    int32_t number;
    enum kafka_pb_type type; /* once linked, groups are KAFKA_PB_MESSAGE */
    enum kafka_pb_presence presence;
    unsigned oneof; /* from 1; 0 if none */
    bool is_repeated;
    bool requires_utf8;
    const char *type_name;                       /* as written; NULL for scalars */
    const char *extendee;                        /* as written; NULL unless this is an extension */
    struct kafka_protobuf_message *owner;        /* for an extension, the declaring scope until it is linked */
    const struct kafka_protobuf_message *target; /* what `type_name` refers to */
};

/* A scope: a message, an enum or one component of a package name. */
struct kafka_protobuf_message {
    enum kafka_pb_type type; /* KAFKA_PB_UNRESOLVED for a package */
    enum kafka_pb_form form;
    const struct kafka_protobuf_schema *schema; /* NULL for the root */
    const struct kafka_protobuf_message *parent;
    const char *full_name;
    const char *name; /* the last component */
    size_t name_length;
    unsigned id;
    unsigned file; /* 0 is the main file */
    unsigned depth;
    unsigned oneof_count;
    bool is_map_entry;                   /* once linked, it has exactly a key and a value */
    const struct kafka_pb_field *fields; /* by ascending number */
    size_t field_count;
    GPtrArray *nested[2]; /* messages of the main file, without and with map entries; NULL if empty */
};

struct kafka_protobuf_schema {
    GStringChunk *strings;
    GPtrArray *scopes; /* in order of declaration */
    GTree *names;      /* scopes by parent and name */
    GArray *fields;
    GArray *imports;   /* struct kafka_protobuf_import */
    GPtrArray *sorted; /* messages of the main file, by full name */
    struct kafka_protobuf_message root;
    const struct kafka_protobuf_message *package; /* of the main file */
    const char *missing_type;
    size_t size;          /* in bytes */
    unsigned source;      /* index of the source being parsed */
    unsigned file;        /* index of the file being parsed */
    unsigned first_field; /* of that file */
    char error[KAFKA_VALUE_ERROR_SIZE];
};

/* The functions below record the first error in the schema and still return a usable result. */
static inline bool kafka_pb_ok(const struct kafka_protobuf_schema *schema)
{
    return schema->error[0] == '\0';
}

void kafka_pb_fail(struct kafka_protobuf_schema *schema, const char *format, ...) G_GNUC_PRINTF(2, 3);

void kafka_pb_init(struct kafka_protobuf_schema *schema);
void kafka_pb_clear(struct kafka_protobuf_schema *schema);

/* Validates a possibly dotted name and returns a copy that the schema owns. */
char *kafka_pb_name(struct kafka_protobuf_schema *schema, const char *text, size_t length);

void kafka_pb_add_import(struct kafka_protobuf_schema *schema, const char *text, size_t length);
struct kafka_protobuf_message *kafka_pb_add_package(struct kafka_protobuf_schema *schema, const char *name);

/* Adds a message or enum; `name` must live as long as the schema. If an earlier file defines the same name, lookups
 * keep finding that definition. */
struct kafka_protobuf_message *kafka_pb_add_type(struct kafka_protobuf_schema *schema,
                                                 const struct kafka_protobuf_message *parent, const char *name,
                                                 enum kafka_pb_type type);

/* The field's strings must live as long as the schema. */
void kafka_pb_add_field(struct kafka_protobuf_schema *schema, struct kafka_pb_field field);

/* Applies the defaults of the current file to its fields, and starts the next file. */
void kafka_pb_end_file(struct kafka_protobuf_schema *schema, const struct kafka_protobuf_message *package,
                       bool is_proto3, enum kafka_pb_presence presence);

/* Finds a message or enum, from `scope` outward or, after a leading dot, from the root. Returns NULL if there is none.
 */
struct kafka_protobuf_message *kafka_pb_find_type(const struct kafka_protobuf_schema *schema,
                                                  const struct kafka_protobuf_message *scope, const char *name);

/* Finds a field or enum value in a linked schema. Returns NULL if there is none. */
const struct kafka_pb_field *kafka_pb_find_field(const struct kafka_protobuf_message *message, int32_t number);

#endif
