/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "wire/payload/avro/fingerprint.h"

#include <string.h>

#include "wire/payload/avro/type.h"

/* Both the polynomial and the initial value. */
#define POLYNOMIAL UINT64_C(0xc15d213aa4d7a795)

#define MAX_NESTING 1000

/* The canonical form is hashed as it is produced. */
struct writer {
    uint64_t crc;
    GTree *names; /* of the types that have been defined */
};

static bool write_type(struct writer *writer, const struct kafka_avro_type *type, unsigned depth);

static void write_text(struct writer *writer, const char *text)
{
    for (; *text != '\0'; text++) {
        writer->crc ^= (uint8_t)*text;
        for (int bit = 0; bit < 8; bit++) {
            writer->crc = writer->crc >> 1 ^ (writer->crc & 1) * POLYNOMIAL;
        }
    }
}

static void write_quoted(struct writer *writer, const char *before, const char *text, const char *after)
{
    write_text(writer, before);
    write_text(writer, "\"");
    write_text(writer, text);
    write_text(writer, "\"");
    write_text(writer, after);
}

/* Writes the fields of a record, the symbols of an enum or the branches of a union. */
static bool write_members(struct writer *writer, const struct kafka_avro_type *type, unsigned depth)
{
    bool is_record = type->encoding == KAFKA_AVRO_RECORD;

    write_text(writer, "[");
    for (size_t i = 0; i < type->count; i++) {
        const struct kafka_avro_member *member = &type->members[i];
        write_text(writer, i > 0 ? "," : "");
        if (is_record) {
            write_quoted(writer, "{\"name\":", member->name, ",\"type\":");
        }
        if (member->type == NULL) {
            write_quoted(writer, "", member->name, "");
        } else if (!write_type(writer, member->type, depth + 1)) {
            return false;
        }
        write_text(writer, is_record ? "}" : "");
    }
    write_text(writer, "]");
    return true;
}

static bool write_named(struct writer *writer, const struct kafka_avro_type *type, unsigned depth)
{
    if (g_tree_lookup(writer->names, type->name) != NULL) {
        write_quoted(writer, "", type->name, "");
        return true;
    }
    g_tree_insert(writer->names, (void *)type->name, writer);
    write_quoted(writer, "{\"name\":", type->name, ",\"type\":");
    /* A duration is a fixed that is decoded as a record. */
    if (type->encoding == KAFKA_AVRO_FIXED || type->size > 0) {
        char text[sizeof "\"fixed\",\"size\":-2147483648}"];
        g_snprintf(text, sizeof text, "\"fixed\",\"size\":%d}", (int)type->size);
        write_text(writer, text);
        return true;
    }
    write_text(writer, type->encoding == KAFKA_AVRO_ENUM ? "\"enum\",\"symbols\":" : "\"record\",\"fields\":");
    bool is_written = write_members(writer, type, depth);
    write_text(writer, "}");
    return is_written;
}

static bool write_collection(struct writer *writer, const struct kafka_avro_type *type, unsigned depth)
{
    write_quoted(writer, "{\"type\":", type->name, type->encoding == KAFKA_AVRO_MAP ? ",\"values\":" : ",\"items\":");
    bool is_written = write_type(writer, type->members[0].type, depth + 1);
    write_text(writer, "}");
    return is_written;
}

static bool write_type(struct writer *writer, const struct kafka_avro_type *type, unsigned depth)
{
    if (depth > MAX_NESTING) {
        return false;
    }
    switch (type->encoding) {
    case KAFKA_AVRO_RECORD:
    case KAFKA_AVRO_ENUM:
    case KAFKA_AVRO_FIXED:
        return write_named(writer, type, depth);
    case KAFKA_AVRO_ARRAY:
    case KAFKA_AVRO_MAP:
        return write_collection(writer, type, depth);
    case KAFKA_AVRO_UNION:
        return write_members(writer, type, depth);
    default:
        write_quoted(writer, "", type->name, "");
        return true;
    }
}

static int compare_names(const void *a, const void *b)
{
    return strcmp(a, b);
}

bool kafka_avro_fingerprint(const struct kafka_avro_schema *schema, uint64_t *fingerprint)
{
    struct writer writer = {POLYNOMIAL, g_tree_new(compare_names)};
    bool is_written = write_type(&writer, schema->root, 0);

    g_tree_destroy(writer.names);
    *fingerprint = writer.crc;
    return is_written;
}
