/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "wire/payload/connect.h"

#include <glib.h>
#include <string.h>

#include "wire/payload/text.h"

#define NANOSECONDS     1000000000
#define SECONDS_PER_DAY 86400
#define MAX_SCALE       1000
#define MAX_SCALE_TEXT  5

/* The names are those of the Java classes that define the types. */
static const struct time_type {
    const char *name;
    enum kafka_value_kind kind;
    int32_t divisor; /* units per second, or per day for dates */
} time_types[] = {
    {"org.apache.kafka.connect.data.Date", KAFKA_VALUE_DATE, 1},
    {"org.apache.kafka.connect.data.Time", KAFKA_VALUE_TIME, 1000},
    {"org.apache.kafka.connect.data.Timestamp", KAFKA_VALUE_TIMESTAMP, 1000},
    {"io.debezium.time.Date", KAFKA_VALUE_DATE, 1},
    {"io.debezium.time.Time", KAFKA_VALUE_TIME, 1000},
    {"io.debezium.time.MicroTime", KAFKA_VALUE_TIME, 1000000},
    {"io.debezium.time.NanoTime", KAFKA_VALUE_TIME, NANOSECONDS},
    {"io.debezium.time.Timestamp", KAFKA_VALUE_LOCAL_TIMESTAMP, 1000},
    {"io.debezium.time.MicroTimestamp", KAFKA_VALUE_LOCAL_TIMESTAMP, 1000000},
    {"io.debezium.time.NanoTimestamp", KAFKA_VALUE_LOCAL_TIMESTAMP, NANOSECONDS},
};

bool kafka_connect_time_type(const char *name, enum kafka_value_kind *kind, int32_t *per_second)
{
    for (size_t i = 0; i < G_N_ELEMENTS(time_types) && name != NULL; i++) {
        if (strcmp(name, time_types[i].name) == 0) {
            *kind = time_types[i].kind;
            *per_second = time_types[i].divisor;
            return true;
        }
    }
    return false;
}

static const char *string_member(const json_t *object, const char *name)
{
    return json_string_value(json_object_get(object, name));
}

bool kafka_connect_is_envelope(const json_t *document)
{
    const json_t *schema = json_object_get(document, "schema");
    const char *type = string_member(schema, "type");

    /* Applications use the same two names with JSON Schema, which has neither "struct" nor "optional". */
    return json_object_size(document) == 2 && json_object_get(document, "payload") != NULL && type != NULL &&
           (strcmp(type, "struct") == 0 || json_is_boolean(json_object_get(schema, "optional")));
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

static bool convert_time(const struct time_type *type, int64_t units, struct kafka_value_event *event)
{
    if ((type->kind == KAFKA_VALUE_TIME && (units < 0 || units / type->divisor >= SECONDS_PER_DAY)) ||
        (type->kind == KAFKA_VALUE_DATE && (units < INT32_MIN || units > INT32_MAX))) {
        return false;
    }
    event->kind = type->kind;
    kafka_value_set_time(event, units, type->divisor);
    return true;
}

static bool convert_decimal(const json_t *value, int64_t scale, struct kafka_value_event *event, uint8_t *buffer)
{
    const char *text = json_string_value(value);
    size_t length = json_string_length(value);
    int state = 0;
    unsigned saved = 0;

    if (length == 0 || length % 4 != 0 || length / 4 * 3 > KAFKA_CONNECT_DECIMAL_SIZE || scale < -MAX_SCALE ||
        scale > MAX_SCALE) {
        return false;
    }
    /* GLib would skip invalid characters. */
    size_t digits = strspn(text, G_CSET_A_2_Z G_CSET_a_2_z G_CSET_DIGITS "+/");
    if (length - digits > 2 || strspn(text + digits, "=") != length - digits) {
        return false;
    }
    event->kind = KAFKA_VALUE_DECIMAL;
    event->scale = (int32_t)scale;
    event->bytes = buffer;
    event->size = g_base64_decode_step(text, length, buffer, &state, &saved);
    return true;
}

bool kafka_connect_convert(const json_t *schema, const json_t *value, struct kafka_value_event *event,
                           uint8_t buffer[KAFKA_CONNECT_DECIMAL_SIZE])
{
    const char *name = string_member(schema, "name");

    if (name == NULL) {
        return false;
    }
    if (strcmp(name, "org.apache.kafka.connect.data.Decimal") == 0) {
        const json_t *text = json_object_get(json_object_get(schema, "parameters"), "scale");
        gint64 scale;
        return json_is_string(text) && json_string_length(text) <= MAX_SCALE_TEXT &&
               g_ascii_string_to_signed(json_string_value(text), 10, INT32_MIN, INT32_MAX, &scale, NULL) &&
               convert_decimal(value, scale, event, buffer);
    }
    if (strcmp(name, "io.debezium.data.VariableScaleDecimal") == 0) {
        const json_t *scale = json_object_get(value, "scale");
        return json_object_size(value) == 2 && json_is_integer(scale) &&
               convert_decimal(json_object_get(value, "value"), json_integer_value(scale), event, buffer);
    }
    for (size_t i = 0; i < G_N_ELEMENTS(time_types) && json_is_integer(value); i++) {
        if (strcmp(name, time_types[i].name) == 0) {
            return convert_time(&time_types[i], json_integer_value(value), event);
        }
    }
    return false;
}
