/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "wire/payload/avro/logical.h"

#include <string.h>

#include "wire/payload/connect.h"

static const struct {
    const char *name;
    enum kafka_avro_encoding encoding;
    enum kafka_value_kind kind;
    int32_t per_second;
} time_types[] = {
    {"date", KAFKA_AVRO_INT, KAFKA_VALUE_DATE, 0},
    {"time-millis", KAFKA_AVRO_INT, KAFKA_VALUE_TIME, 1000},
    {"time-micros", KAFKA_AVRO_LONG, KAFKA_VALUE_TIME, 1000000},
    {"timestamp-millis", KAFKA_AVRO_LONG, KAFKA_VALUE_TIMESTAMP, 1000},
    {"timestamp-micros", KAFKA_AVRO_LONG, KAFKA_VALUE_TIMESTAMP, 1000000},
    {"timestamp-nanos", KAFKA_AVRO_LONG, KAFKA_VALUE_TIMESTAMP, 1000000000},
    {"local-timestamp-millis", KAFKA_AVRO_LONG, KAFKA_VALUE_LOCAL_TIMESTAMP, 1000},
    {"local-timestamp-micros", KAFKA_AVRO_LONG, KAFKA_VALUE_LOCAL_TIMESTAMP, 1000000},
    {"local-timestamp-nanos", KAFKA_AVRO_LONG, KAFKA_VALUE_LOCAL_TIMESTAMP, 1000000000},
};

static const struct kafka_avro_type duration_part = {.encoding = KAFKA_AVRO_UINT32, .kind = KAFKA_VALUE_INTEGER};
static const struct kafka_avro_member duration_parts[] = {
    {"months", 6, &duration_part},
    {"days", 4, &duration_part},
    {"milliseconds", 12, &duration_part},
};

int32_t kafka_avro_natural(const json_t *json)
{
    double number = json_is_number(json) ? json_number_value(json) : -1;

    return number >= 0 && number <= INT32_MAX && number == (int32_t)number ? (int32_t)number : -1;
}

static void apply_decimal(struct kafka_avro_type *type, const json_t *declaration)
{
    const json_t *declared_scale = json_object_get(declaration, "scale");
    int32_t scale = declared_scale != NULL ? kafka_avro_natural(declared_scale) : 0;
    int32_t precision = kafka_avro_natural(json_object_get(declaration, "precision"));

    if (precision > 0 && scale >= 0 && scale <= precision) {
        type->kind = KAFKA_VALUE_DECIMAL;
        type->scale = scale;
    }
}

static bool is_field(const struct kafka_avro_member *field, const char *name, enum kafka_avro_encoding encoding)
{
    return field->type != NULL && field->type->encoding == encoding && strcmp(field->name, name) == 0;
}

/* Connect's Avro converters name a logical type in "connect.name", and a struct also in the name of its record. */
static void apply_connect_type(struct kafka_avro_type *type, const json_t *declaration)
{
    const char *name = json_string_value(json_object_get(declaration, "connect.name"));
    const struct kafka_connect_type *logical = kafka_connect_find_type(name != NULL ? name : type->name);
    bool fits;

    if (logical == NULL) {
        return;
    }
    if (logical->is_struct) {
        fits = type->encoding == KAFKA_AVRO_RECORD && type->count == 2 &&
               is_field(&type->members[0], "scale", KAFKA_AVRO_INT) &&
               is_field(&type->members[1], "value", KAFKA_AVRO_BYTES);
    } else if (logical->kind == KAFKA_VALUE_DECIMAL) {
        fits = type->kind == KAFKA_VALUE_BYTES && type->encoding != KAFKA_AVRO_BIG_DECIMAL &&
               kafka_connect_scale(json_object_get(declaration, "connect.parameters"), &type->scale);
    } else {
        fits = type->kind == KAFKA_VALUE_INTEGER;
    }
    if (fits) {
        type->kind = logical->kind;
        type->per_second = logical->per_second;
    }
}

static void apply_avro_type(struct kafka_avro_type *type, const char *name, const json_t *declaration)
{
    if (strcmp(name, "decimal") == 0 && type->kind == KAFKA_VALUE_BYTES) {
        apply_decimal(type, declaration);
    } else if (strcmp(name, "big-decimal") == 0 && type->encoding == KAFKA_AVRO_BYTES) {
        type->encoding = KAFKA_AVRO_BIG_DECIMAL;
    } else if (strcmp(name, "uuid") == 0 && type->size == 16) {
        type->kind = KAFKA_VALUE_UUID;
    } else if (strcmp(name, "duration") == 0 && type->size == 12) {
        type->encoding = KAFKA_AVRO_RECORD;
        type->kind = KAFKA_VALUE_OBJECT;
        type->members = duration_parts;
        type->count = G_N_ELEMENTS(duration_parts);
    }
    for (size_t i = 0; i < G_N_ELEMENTS(time_types); i++) {
        if (type->encoding == time_types[i].encoding && strcmp(name, time_types[i].name) == 0) {
            type->kind = time_types[i].kind;
            type->per_second = time_types[i].per_second;
        }
    }
}

void kafka_avro_apply_logical_type(struct kafka_avro_type *type, const json_t *declaration)
{
    const char *name = json_string_value(json_object_get(declaration, "logicalType"));

    if (name != NULL) {
        apply_avro_type(type, name, declaration);
    }
    apply_connect_type(type, declaration);
}
