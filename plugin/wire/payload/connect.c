/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "wire/payload/connect.h"

#include <string.h>

#define NANOSECONDS    1000000000
#define MAX_SCALE_TEXT 11

/* Doubles preserve numbers of up to 15 digits. */
#define MAX_EXACT_SCALE  15
#define MAX_EXACT_NUMBER 1e15

/* The decoder of JSON turns no shorter number into a string that is also valid base64. */
#define MIN_QUOTED_NUMBER 20

/* The names are those of the Java classes that define the types. */
static const struct kafka_connect_type types[] = {
    {"org.apache.kafka.connect.data.Decimal", KAFKA_VALUE_DECIMAL, 0, false},
    {"org.apache.kafka.connect.data.Date", KAFKA_VALUE_DATE, 1, false},
    {"org.apache.kafka.connect.data.Time", KAFKA_VALUE_TIME, 1000, false},
    {"org.apache.kafka.connect.data.Timestamp", KAFKA_VALUE_TIMESTAMP, 1000, false},
    {"io.debezium.time.Date", KAFKA_VALUE_DATE, 1, false},
    {"io.debezium.time.Time", KAFKA_VALUE_TIME, 1000, false},
    {"io.debezium.time.MicroTime", KAFKA_VALUE_TIME, 1000000, false},
    {"io.debezium.time.NanoTime", KAFKA_VALUE_TIME, NANOSECONDS, false},
    {"io.debezium.time.Timestamp", KAFKA_VALUE_LOCAL_TIMESTAMP, 1000, false},
    {"io.debezium.time.MicroTimestamp", KAFKA_VALUE_LOCAL_TIMESTAMP, 1000000, false},
    {"io.debezium.time.NanoTimestamp", KAFKA_VALUE_LOCAL_TIMESTAMP, NANOSECONDS, false},
    {KAFKA_CONNECT_VARIABLE_DECIMAL, KAFKA_VALUE_DECIMAL, 0, true},
};

const struct kafka_connect_type *kafka_connect_find_type(const char *name)
{
    for (size_t i = 0; i < G_N_ELEMENTS(types) && name != NULL; i++) {
        if (strcmp(name, types[i].name) == 0) {
            return &types[i];
        }
    }
    return NULL;
}

bool kafka_connect_scale(const json_t *parameters, int32_t *scale)
{
    const json_t *text = json_object_get(parameters, "scale");
    gint64 number;

    if (!json_is_string(text) || json_string_length(text) > MAX_SCALE_TEXT ||
        !g_ascii_string_to_signed(json_string_value(text), 10, INT32_MIN, INT32_MAX, &number, NULL)) {
        return false;
    }
    *scale = (int32_t)number;
    return true;
}

static const char *string_member(const json_t *object, const char *name)
{
    return json_string_value(json_object_get(object, name));
}

json_t *kafka_connect_member_schema(json_t *schema, const char *name)
{
    const json_t *fields = json_object_get(schema, "fields");

    if (fields == NULL) {
        return json_object_get(schema, "values");
    }
    if (json_is_array(fields)) {
        json_t *by_name = json_object();
        for (size_t i = 0; i < json_array_size(fields); i++) {
            json_t *field = json_array_get(fields, i);
            (void)json_object_set(by_name, string_member(field, "field"), field);
        }
        (void)json_object_set_new(schema, "fields", by_name);
    }
    return json_object_get(json_object_get(schema, "fields"), name);
}

json_t *kafka_connect_element_schema(json_t *schema, size_t index)
{
    json_t *keys = json_object_get(schema, "keys");

    /* A map with keys other than strings is an array of [key, value] pairs. Describe those by a pair of schemas. */
    if (keys != NULL && json_object_get(schema, "items") == NULL) {
        (void)json_object_set_new(schema, "items", json_pack("[OO?]", keys, json_object_get(schema, "values")));
    }
    return json_is_array(schema) ? json_array_get(schema, index) : json_object_get(schema, "items");
}

/* Returns the only choice other than null, or the schema itself if it has no choices. */
static const json_t *without_null(const json_t *schema)
{
    const json_t *choices = json_object_get(schema, "oneOf");

    for (size_t i = 0; i < 2 && json_array_size(choices) == 2; i++) {
        if (g_strcmp0(string_member(json_array_get(choices, i), "type"), "null") == 0) {
            return json_array_get(choices, 1 - i);
        }
    }
    return schema;
}

/* jansson limits the depth. Setting a member to NULL does nothing. */
json_t *kafka_connect_from_json_schema(const json_t *schema)
{
    schema = without_null(schema);
    if (!json_is_object(schema)) {
        return NULL;
    }
    const struct kafka_connect_type *type = kafka_connect_find_type(string_member(schema, "title"));
    if (type != NULL) {
        return json_pack("{sssO?}", "name", type->name, "parameters", json_object_get(schema, "connect.parameters"));
    }
    json_t *properties = json_object_get(schema, "properties");
    json_t *result = json_object();
    json_t *fields = json_object();
    for (void *member = json_object_iter(properties); member != NULL;
         member = json_object_iter_next(properties, member)) {
        (void)json_object_set_new(fields, json_object_iter_key(member),
                                  kafka_connect_from_json_schema(json_object_iter_value(member)));
    }
    (void)json_object_set(result, "fields", json_object_size(fields) > 0 ? fields : NULL);
    (void)json_object_set_new(result, "items", kafka_connect_from_json_schema(json_object_get(schema, "items")));
    if (json_object_size(properties) == 0) {
        (void)json_object_set_new(result, "values",
                                  kafka_connect_from_json_schema(json_object_get(schema, "additionalProperties")));
    }
    json_decref(fields);
    if (json_object_size(result) == 0) {
        json_decref(result);
        return NULL;
    }
    return result;
}

/*
 * Decodes a Kafka Connect decimal from a base64 string into `buffer`, as its unscaled big-endian integer. Returns the
 * size, or 0 if the value is not such a string.
 */
static size_t unscale_text(const json_t *value, uint8_t *buffer)
{
    const char *text = json_string_value(value);
    size_t length = json_string_length(value);
    int state = 0;
    unsigned saved = 0;

    if (length == 0 || length % 4 != 0 || length / 4 * 3 > KAFKA_CONNECT_DECIMAL_SIZE) {
        return 0;
    }
    /* The JSON decoder turns very large numbers into strings, which can look like base64. */
    bool is_quoted_number = length >= MIN_QUOTED_NUMBER && strspn(text, G_CSET_DIGITS "eE+") == length;
    if (is_quoted_number) {
        return 0;
    }
    /* GLib would skip invalid characters. */
    size_t digits = strspn(text, G_CSET_A_2_Z G_CSET_a_2_z G_CSET_DIGITS "+/");
    if (length - digits > 2 || strspn(text + digits, "=") != length - digits) {
        return 0;
    }
    return g_base64_decode_step(text, length, buffer, &state, &saved);
}

/* Like unscale_text(), for decimal.format=NUMERIC. Returns 0 unless the result is exact. */
static size_t unscale_number(const json_t *value, int32_t scale, uint8_t *buffer)
{
    double number = json_number_value(value);
    double factor = 1;

    if (scale < 0 || scale > MAX_EXACT_SCALE) {
        return 0;
    }
    for (int32_t i = 0; i < scale; i++) {
        factor *= 10;
    }
    if (ABS(number * factor) >= MAX_EXACT_NUMBER) {
        return 0;
    }
    int64_t unscaled = (int64_t)(number * factor + (number < 0 ? -0.5 : 0.5));
    memcpy(buffer, &(gint64){GINT64_TO_BE(unscaled)}, sizeof unscaled);
    return (double)unscaled / factor == number ? sizeof unscaled : 0;
}

static bool convert_decimal(const json_t *value, int32_t scale, struct kafka_value_event *event, uint8_t *buffer)
{
    size_t size = json_is_number(value) ? unscale_number(value, scale, buffer) : unscale_text(value, buffer);

    if (size == 0 || size > KAFKA_DECIMAL_MAX_BYTES) {
        return false;
    }
    event->kind = KAFKA_VALUE_DECIMAL;
    event->scale = scale;
    event->bytes = buffer;
    event->size = size;
    return true;
}

bool kafka_connect_convert(const json_t *schema, const json_t *value, struct kafka_value_event *event,
                           uint8_t buffer[KAFKA_CONNECT_DECIMAL_SIZE])
{
    const struct kafka_connect_type *type = kafka_connect_find_type(string_member(schema, "name"));
    int32_t scale;

    if (type == NULL) {
        return false;
    }
    if (type->is_struct) {
        const json_t *own_scale = json_object_get(value, "scale");
        const json_t *text = json_object_get(value, "value");
        scale = (int32_t)json_integer_value(own_scale);
        return json_object_size(value) == 2 && json_is_integer(own_scale) && scale == json_integer_value(own_scale) &&
               json_is_string(text) && convert_decimal(text, scale, event, buffer);
    }
    if (type->kind == KAFKA_VALUE_DECIMAL) {
        return kafka_connect_scale(json_object_get(schema, "parameters"), &scale) &&
               convert_decimal(value, scale, event, buffer);
    }
    if (json_is_integer(value)) {
        event->kind = type->kind;
        kafka_value_set_time(event, json_integer_value(value), type->per_second);
    }
    return json_is_integer(value);
}
