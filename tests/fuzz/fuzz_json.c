/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Fuzzes the JSON decoder and Connect's envelopes. Whatever decodes must be written as valid JSON again. */
#include "fuzz.h"

#include <jansson.h>
#include <string.h>

#include "wire/payload/json.h"
#include "wire/payload/json_writer.h"

/* The scanner and jansson must agree on what is valid, unless one of them reaches a limit. */
static void compare_with_jansson(const uint8_t *data, size_t size)
{
    json_error_t error;
    json_t *document = json_loadb((const char *)data, size, JSON_DECODE_ANY | JSON_ALLOW_NUL, &error);
    enum kafka_value_status status =
        kafka_json_decode(NULL, data, size, &(struct kafka_value_walk){.budget = SIZE_MAX}, NULL);

    if (status == KAFKA_VALUE_OK) {
        REQUIRE(document != NULL || json_error_code(&error) == json_error_numeric_overflow);
    } else if (status == KAFKA_VALUE_MISMATCH) {
        /* jansson ignores a null byte after a number or a literal. */
        REQUIRE(document == NULL || memchr(data, 0, size) != NULL);
    }
    json_decref(document);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct kafka_json_writer writer = {.out = g_string_new(NULL)};
    struct kafka_value_walk walk = {.callback = kafka_json_write, .context = &writer, .budget = 100000};
    struct kafka_value_walk check = {.budget = SIZE_MAX};

    compare_with_jansson(data, size);
    fuzz_sink = kafka_json_is_likely(data, size);
    if (kafka_json_decode(NULL, data, size, &walk, NULL) == KAFKA_VALUE_OK) {
        REQUIRE(writer.depth == 0);
        REQUIRE(kafka_json_decode(NULL, (const uint8_t *)writer.out->str, writer.out->len, &check, NULL) ==
                KAFKA_VALUE_OK);
    } else {
        REQUIRE(walk.error[0] != '\0');
    }
    g_string_free(writer.out, TRUE);
    return 0;
}
