/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Fuzzes the schema store. Each line of the input is a registry's response, and the line before it the request. */
#include <string.h>

#include "fuzz.h"
#include "payload/store/avro_names.h"
#include "payload/store/registry.h"
#include "payload/store/store.h"

#define MAX_LINES 8

static void compile_all(struct kafka_schemas *schemas)
{
    for (int64_t id = 0; id < 10; id++) {
        for (const struct kafka_payload_schema *schema = kafka_schemas_find_id(schemas, id); schema != NULL;
             schema = schema->conflict) {
            struct kafka_compiled_schema compiled = kafka_schemas_compile(schemas, schema);
            int results = (compiled.avro != NULL) + (compiled.protobuf != NULL) + (compiled.error != NULL);
            REQUIRE(schema->id == id && results == (schema->format != KAFKA_SCHEMA_JSON));
        }
    }
    (void)kafka_schemas_find_fingerprint(schemas, 0);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char *text = g_strndup(size > 0 ? (const char *)data : "", size);
    char **lines = g_strsplit(text, "\n", MAX_LINES);
    GPtrArray *references = g_ptr_array_new_with_free_func(g_free);
    struct kafka_schemas *schemas = kafka_store_new("", &(struct kafka_options){.max_payload_work = 16});

    for (uint32_t i = 0; lines[i] != NULL; i++) {
        kafka_registry_track_http(schemas, i == 0 ? "/ids/globalIds/1" : "/schemas/ids/2", i > 0 ? lines[i - 1] : NULL,
                                  lines[i], strlen(lines[i]), i);
        compile_all(schemas);
    }
    g_free(kafka_avro_names_find(text, strlen(lines[0] != NULL ? lines[0] : ""), references));
    kafka_store_free(schemas);
    g_ptr_array_unref(references);
    g_strfreev(lines);
    g_free(text);
    return 0;
}
