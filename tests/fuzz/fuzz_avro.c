/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Fuzzes Avro schemas, values and their JSON form. The input is a schema, optionally 0x01 and a reference, NUL, and a
 * value. */
#include "fuzz.h"

#include <jansson.h>
#include <string.h>

#include "wire/payload/avro/decode.h"
#include "wire/payload/avro/fingerprint.h"
#include "wire/payload/json_writer.h"

#define BUDGET 2000

static size_t value_size;

static void check_event(void *writer, const struct kafka_value_event *event)
{
    REQUIRE(event->offset <= value_size && event->length <= value_size - event->offset);
    kafka_json_write(writer, event);
}

static void check_value(const struct kafka_avro_schema *schema, const uint8_t *data, size_t size)
{
    struct kafka_json_writer writer = {.out = g_string_new(NULL)};
    struct kafka_value_walk walk = {.callback = check_event, .context = &writer, .budget = BUDGET};
    struct kafka_value_walk silent = {.budget = BUDGET};

    value_size = size;
    enum kafka_value_status status = kafka_avro_decode(schema, data, size, &walk);
    REQUIRE(kafka_avro_decode(schema, data, size, &silent) == status && silent.budget == walk.budget);
    if (status == KAFKA_VALUE_OK) {
        json_error_t error;
        json_t *json = json_loadb(writer.out->str, writer.out->len, JSON_DECODE_ANY | JSON_ALLOW_NUL, &error);
        REQUIRE(json != NULL || json_error_code(&error) == json_error_null_byte_in_key);
        json_decref(json);
    } else {
        REQUIRE(walk.error[0] != '\0' && g_utf8_validate(walk.error, -1, NULL));
    }
    g_string_free(writer.out, true);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const char *text = (const char *)data;
    char error[KAFKA_VALUE_ERROR_SIZE] = "";

    if (memchr(data, 0, size) == NULL) {
        return 0;
    }
    size_t length = strlen(text);
    size_t first = strcspn(text, "\1");
    const struct kafka_avro_source sources[] = {{text, first}, {text + first + 1, length - first - 1}};
    struct kafka_avro_schema *schema = kafka_avro_schema_parse(sources, first < length ? 2 : 1, error);
    REQUIRE((schema == NULL) == (error[0] != '\0'));
    if (schema != NULL) {
        (void)kafka_avro_fingerprint(schema, &(uint64_t){0});
        check_value(schema, data + length + 1, size - length - 1);
    }
    kafka_avro_schema_free(schema);
    return 0;
}
