/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The schemas of keys and values that are known so far. The store owns everything it returns, which stays valid as
 * long as the history that refers to the store. Lookups accept a NULL store and return NULL if there is no such schema.
 */
#ifndef KAFKA_PAYLOAD_SCHEMAS_H
#define KAFKA_PAYLOAD_SCHEMAS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum kafka_schema_format {
    KAFKA_SCHEMA_AVRO,
    KAFKA_SCHEMA_PROTOBUF,
    KAFKA_SCHEMA_JSON,
};

/* Where a schema was first seen. */
struct kafka_schema_source {
    const char *name; /* "_schemas topic", "registry response", "Avro container" or a file name; valid UTF-8 */
    uint32_t frame;   /* 0 for a file, and for a frame before the last state reset */
    /* Apicurio's global IDs are a separate sequence. Only a registry URI shows which kind an ID is. */
    enum { KAFKA_ID_ANY, KAFKA_ID_GLOBAL, KAFKA_ID_CONTENT } id_kind;
};

struct kafka_payload_schema {
    enum kafka_schema_format format;
    int64_t id;          /* -1 if unknown */
    const char *subject; /* the first one seen, or NULL */
    int32_t version;     /* within `subject`; 0 if unknown */
    struct kafka_schema_source source;
    /*
     * Another definition of the same ID or GUID, or NULL. It may come from a second registry, or be another spelling of
     * the same schema. A decoded value is a guess unless all definitions agree on it.
     */
    const struct kafka_payload_schema *conflict;
    bool is_unconfirmed; /* known only from writes to _schemas that were not acknowledged, or were rejected later */
    bool has_dropped_conflict; /* a further definition exceeded the limit */
};

#define KAFKA_UNCONFIRMED_SCHEMA "the write of the schema to _schemas was not acknowledged"

/* A parsed schema. At most one pointer is set; none for a JSON Schema without logical types. */
struct kafka_compiled_schema {
    struct kafka_avro_schema *avro;
    struct kafka_protobuf_schema *protobuf;
    struct json_t *connect; /* the logical types of a JSON Schema, as a Connect schema */
    const char *error;      /* why the schema is unusable, or NULL */
    bool is_by_name;        /* a file is used instead of a registry's schema, or the reverse */
    bool is_unconfirmed;    /* a reference is; see struct kafka_payload_schema */
    bool is_limit;          /* the error is a resource limit; the schema may be valid */
};

struct kafka_schemas;

const struct kafka_payload_schema *kafka_schemas_find_id(struct kafka_schemas *schemas, int64_t id);

/* Finds a schema by Confluent's GUID or by AWS Glue's schema version UUID. */
const struct kafka_payload_schema *kafka_schemas_find_guid(struct kafka_schemas *schemas, const uint8_t guid[16]);

/* Finds an Avro schema by the CRC-64 of its canonical form. First compiles those that have no fingerprint yet. */
const struct kafka_payload_schema *kafka_schemas_find_fingerprint(struct kafka_schemas *schemas, uint64_t fingerprint);

/*
 * Reads a schema file at first use. `path` is absolute or relative to the schema folder. If the file is unreadable,
 * compiling the result says why.
 */
const struct kafka_payload_schema *kafka_schemas_find_file(struct kafka_schemas *schemas, const char *path,
                                                           enum kafka_schema_format format);

/* Parses a schema and its references at first use, and again once a missing reference is known. Cheap otherwise. */
struct kafka_compiled_schema kafka_schemas_compile(struct kafka_schemas *schemas,
                                                   const struct kafka_payload_schema *schema);

/* Returns why schemas may be missing (an unreadable file, the memory limit), or NULL. */
const char *kafka_schemas_problem(const struct kafka_schemas *schemas);

#endif
