/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Creates and fills the schema store. See payload/schemas.h for lookups. */
#ifndef KAFKA_PAYLOAD_STORE_STORE_H
#define KAFKA_PAYLOAD_STORE_STORE_H

#include <wsutil/wmem/wmem.h>

#include "payload/budget.h"
#include "payload/schemas.h"

/* Limit for the text of one schema, in bytes. Registries default to about 1 MB. */
#define KAFKA_MAX_SCHEMA_SIZE ((size_t)8 << 20)

/* Limit for the references of one schema, including indirect ones. */
#define KAFKA_MAX_SCHEMA_REFERENCES 1024

/* Begins the key of a registry's schema by the name that files use: a Protobuf import path or the key of an Avro type.
 */
#define KAFKA_REGISTERED "registered "

/* The text of a schema, shared by all keys that it is stored under. */
struct kafka_definition {
    enum kafka_schema_format format;
    const char *text; /* NULL for an unreadable file */
    size_t size;
    size_t values;           /* kafka_json_count_values(); set by the store */
    bool is_descriptor;      /* Protobuf that is not source text; set by the store */
    const char *directory;   /* of its file, or NULL */
    const char **references; /* two keys each; the second, which may be empty, is tried if the first is unknown */
    unsigned reference_count;
    struct kafka_stored_schema *embedded;  /* as the schema of an Avro container, or NULL */
    bool is_confirmed;                     /* under at least one key */
    struct kafka_compilation *compilation; /* defined in compile.c; NULL until needed */
};

struct kafka_stored_schema {
    struct kafka_payload_schema schema; /* must be first */
    struct kafka_definition *definition;
    struct kafka_stored_schema *next; /* same as schema.conflict */
    const char *key;
    unsigned pending_writes; /* that define it and have not been rejected */
};

struct kafka_schemas {
    wmem_allocator_t *scope;
    const char *folder;      /* empty if there is none */
    wmem_map_t *by_key;      /* → struct kafka_stored_schema */
    wmem_map_t *by_id;       /* int64_t → struct kafka_stored_schema; a faster index of by_key */
    wmem_map_t *definitions; /* digest → struct kafka_definition */
    GPtrArray *with_frame;   /* struct kafka_stored_schema whose source has a frame */
    GPtrArray *unindexed;    /* struct kafka_stored_schema, one per confirmed Avro definition without a fingerprint */
    GPtrArray *avro;         /* owns the compiled schemas */
    GPtrArray *protobuf;
    GPtrArray *connect;
    GPtrArray *written; /* during a write to _schemas, receives the struct kafka_stored_schema that it defines */
    struct kafka_budget budget;
    struct kafka_account account; /* the bytes of all sources pay for storing and parsing the schemas */
    uint32_t read_frame;          /* that account.read belongs to */
    size_t text_bytes;
    size_t compiled_bytes;
    uint64_t generation;         /* changes with every addition, confirmation and removal */
    uint64_t indexed_generation; /* when `unindexed` was last examined */
    uint64_t visits;
    const char *problem;
};

/* Returns an empty store, to be freed with kafka_store_free(), which accepts NULL. Does not read `folder`. */
struct kafka_schemas *kafka_store_new(const char *folder, const struct kafka_options *options);
void kafka_store_free(struct kafka_schemas *schemas);

/* Call when frame numbers start over. */
void kafka_store_forget_frames(struct kafka_schemas *schemas);

/* Sets the text of kafka_schemas_problem(), unless there is one. */
void kafka_store_set_problem(struct kafka_schemas *schemas, const char *source, const char *problem);

/* Returns the units of the budget for parsing `size` bytes of schema text with that many JSON `values`. */
static inline size_t kafka_store_parse_cost(size_t size, size_t values)
{
    return 64 + size / 8 + values;
}

/* Spends units of the store's account. Returns false after setting the problem. */
bool kafka_store_spend(struct kafka_schemas *schemas, size_t units);

/* Returns the store's copy of `draft`, or NULL if a limit is reached. */
struct kafka_definition *kafka_store_define(struct kafka_schemas *schemas, const struct kafka_definition *draft);

/*
 * Stores a copy of `schema` under `key`, a phrase for error messages such as "type shop.Order". A different definition
 * for an existing key becomes a conflict. Does nothing if `definition` is NULL.
 */
void kafka_store_add(struct kafka_schemas *schemas, const char *key, const struct kafka_payload_schema *schema,
                     struct kafka_definition *definition);

/* Like kafka_store_add(), under the schema's ID and under `guid`, as far as they are valid. `guid` may be NULL. */
void kafka_store_add_ids(struct kafka_schemas *schemas, const char *guid, const struct kafka_payload_schema *schema,
                         struct kafka_definition *definition);

/*
 * Returns the Avro schema that a record contains, or NULL if a limit is reached or `schemas` is NULL. No lookup finds
 * it. The caller must have spent kafka_store_parse_cost(), which pays for compiling it.
 */
const struct kafka_payload_schema *kafka_store_embed(struct kafka_schemas *schemas, const char *text, size_t size,
                                                     uint32_t frame);

/* Applies the response to a write that defined `stored`. A schema whose writes were all rejected is removed. */
void kafka_store_settle_write(struct kafka_schemas *schemas, struct kafka_stored_schema *stored, bool is_accepted);

/* Returns the decimal schema ID in `text`, or -1. */
int64_t kafka_store_parse_id(const char *text);

#endif
