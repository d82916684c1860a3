/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Decodes Protobuf for dump.py. Each input line has a type name, a value, a schema and its imports, separated by tabs
 * and all but the name in base64. Each output line is the value as JSON, or an error message.
 */
#include <stdio.h>

#include "wire/payload/json_writer.h"
#include "wire/payload/protobuf/decode.h"

static void dump(char **columns)
{
    struct kafka_json_writer writer = {.out = g_string_new(NULL)};
    struct kafka_value_walk walk = {
        .callback = kafka_json_write, .context = &writer, .budget = 3000000, .error = "no such type"};
    size_t count = g_strv_length(columns) - 2;
    struct kafka_protobuf_source *sources = g_new(struct kafka_protobuf_source, count);
    gsize size;
    uint8_t *data = g_base64_decode(columns[1], &size);

    for (size_t i = 0; i < count; i++) {
        sources[i].data = (char *)g_base64_decode_inplace(columns[i + 2], &sources[i].size);
    }
    struct kafka_protobuf_schema *schema = kafka_protobuf_schema_new(sources, count, walk.error);
    const struct kafka_protobuf_message *type = schema != NULL ? kafka_protobuf_find_name(schema, columns[0]) : NULL;
    puts(type != NULL && kafka_protobuf_decode(type, data, size, &walk) == KAFKA_VALUE_OK ? writer.out->str
                                                                                          : walk.error);
    kafka_protobuf_schema_free(schema);
    g_string_free(writer.out, true);
    g_free(sources);
    g_free(data);
}

int main(void)
{
    static char line[1 << 24];

    while (fgets(line, sizeof line, stdin) != NULL) {
        char **columns = g_strsplit(line, "\t", 0);
        dump(columns);
        g_strfreev(columns);
    }
    return 0;
}
