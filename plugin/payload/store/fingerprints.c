/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Indexes the stored Avro schemas by their fingerprints, once a record has one. */
#include <inttypes.h>

#include "payload/store/store.h"
#include "wire/payload/avro/fingerprint.h"

/* Of the budget; the checksum is computed bit by bit. */
#define BYTES_PER_UNIT 8

#define KEY_SIZE sizeof "fingerprint 0123456789abcdef"

static char *make_key(uint64_t fingerprint, char key[KEY_SIZE])
{
    g_snprintf(key, KEY_SIZE, "fingerprint %016" PRIx64, fingerprint);
    return key;
}

/* Returns false if the schema should be tried again, because it may only lack a reference. */
static bool index_schema(struct kafka_schemas *schemas, const struct kafka_stored_schema *stored)
{
    struct kafka_compiled_schema compiled = kafka_schemas_compile(schemas, &stored->schema);
    uint64_t fingerprint;
    char key[KEY_SIZE];

    if (compiled.avro != NULL && !kafka_store_spend(schemas, kafka_avro_schema_size(compiled.avro) / BYTES_PER_UNIT)) {
        return true;
    }
    if (compiled.avro != NULL && kafka_avro_fingerprint(compiled.avro, &fingerprint)) {
        const struct kafka_payload_schema *first = &stored->schema;
        const struct kafka_payload_schema schema = {.id = first->id,
                                                    .subject = first->subject,
                                                    .version = first->version,
                                                    .source = {first->source.name, first->source.frame, KAFKA_ID_ANY}};
        kafka_store_add(schemas, make_key(fingerprint, key), &schema, stored->definition);
    } else if (compiled.avro != NULL || compiled.is_limit) {
        kafka_store_set_problem(schemas, "schemas have no fingerprint",
                                compiled.is_limit ? compiled.error : "types are nested too deeply");
    } else if (stored->definition->reference_count > 0) {
        return false;
    }
    return true;
}

const struct kafka_payload_schema *kafka_schemas_find_fingerprint(struct kafka_schemas *schemas, uint64_t fingerprint)
{
    char key[KEY_SIZE];

    if (schemas == NULL) {
        return NULL;
    }
    /* Looking up references is charged, which bounds the retries. */
    if (schemas->indexed_generation != schemas->generation) {
        GPtrArray *pending = schemas->unindexed;
        unsigned kept = 0;
        for (unsigned i = 0; i < pending->len; i++) {
            if (!index_schema(schemas, pending->pdata[i])) {
                pending->pdata[kept++] = pending->pdata[i];
            }
        }
        g_ptr_array_set_size(pending, (int)kept);
        schemas->indexed_generation = schemas->generation;
    }
    return wmem_map_lookup(schemas->by_key, make_key(fingerprint, key));
}
