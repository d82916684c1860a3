/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Decodes Avro for test_fastavro.py. Each input line has a base64 value, a schema and its references, separated by
 * tabs. Each output line is the schema's fingerprint, a space, and the value as JSON or an error message.
 */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "wire/payload/avro/decode.h"
#include "wire/payload/avro/fingerprint.h"
#include "wire/payload/json_writer.h"

static void dump(char **columns)
{
    struct kafka_json_writer writer = {.out = g_string_new(NULL)};
    struct kafka_value_walk walk = {.callback = kafka_json_write, .context = &writer, .budget = SIZE_MAX};
    size_t count = g_strv_length(columns) - 1;
    struct kafka_avro_source *sources = g_new(struct kafka_avro_source, count);
    gsize size;
    uint8_t *data = g_base64_decode(columns[0], &size);

    for (size_t i = 0; i < count; i++) {
        sources[i] = (struct kafka_avro_source){columns[i + 1], strlen(columns[i + 1])};
    }
    struct kafka_avro_schema *schema = kafka_avro_schema_parse(sources, count, walk.error);
    uint64_t fingerprint = 0;
    printf("%016" PRIx64 " ", schema != NULL && kafka_avro_fingerprint(schema, &fingerprint) ? fingerprint : 0);
    puts(schema != NULL && kafka_avro_decode(schema, data, size, &walk) == KAFKA_VALUE_OK ? writer.out->str
                                                                                          : walk.error);
    kafka_avro_schema_free(schema);
    g_string_free(writer.out, true);
    g_free(sources);
    g_free(data);
}

int main(void)
{
    static char line[1 << 22];

    while (fgets(line, sizeof line, stdin) != NULL) {
        char **columns = g_strsplit(line, "\t", 0);
        dump(columns);
        g_strfreev(columns);
    }
    return 0;
}
