/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the check of JSON text, with jansson as the oracle. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <glib.h>
#include <jansson.h>
#include <stdlib.h>
#include <string.h>

#include "wire/payload/json.h"

#define SAMPLE "{\"a\\u00e9\": [-0.5e+3, 10, true, false, null, {}], \"\xc3\xa9\\n\":\"\\ud83d\\ude00\\u0000\"}"

static unsigned allocations;

static void *count_allocation(size_t size)
{
    allocations++;
    return malloc(size);
}

static enum kafka_value_status check(const char *text, size_t size, bool *is_envelope)
{
    return kafka_json_decode(NULL, (const uint8_t *)text, size, &(struct kafka_value_walk){.budget = 1000},
                             is_envelope);
}

static void assert_agreement(const char *text, size_t size)
{
    json_error_t error;
    json_t *document = json_loadb(text, size, JSON_DECODE_ANY | JSON_ALLOW_NUL, &error);
    bool is_valid = document != NULL || json_error_code(&error) == json_error_numeric_overflow;

    json_decref(document);
    if ((check(text, size, NULL) == KAFKA_VALUE_OK) != is_valid) {
        fail_msg("%.*s", (int)size, text);
    }
}

static void test_every_change_of_one_byte_agrees_with_jansson(void **state)
{
    (void)state;
    for (size_t i = 0; i < strlen(SAMPLE); i++) {
        char text[] = SAMPLE;
        assert_agreement(text, i);
        for (int byte = 1; byte <= UINT8_MAX; byte++) {
            text[i] = (char)byte;
            assert_agreement(text, strlen(SAMPLE));
        }
    }
}

static void test_check_builds_no_document(void **state)
{
    (void)state;
    json_set_alloc_funcs(count_allocation, free);
    assert_int_equal(check(SAMPLE, strlen(SAMPLE), NULL), KAFKA_VALUE_OK);
    assert_int_equal(allocations, 0);
    assert_agreement(SAMPLE, strlen(SAMPLE));
    assert_int_not_equal(allocations, 0);
}

static void test_envelopes(void **state)
{
    static const struct {
        const char *text;
        bool is_envelope;
    } cases[] = {
        {"{\"schema\": {\"type\": \"struct\"}, \"payload\": {}}", true},
        {"{\"payload\": 1, \"schema\": {\"optional\": false, \"type\": \"int32\"}}", true},
        {"{\"schema\": {\"type\": \"object\"}, \"payload\": {\"type\": \"struct\"}}", false},
        {"{\"schema\": {\"items\": {\"type\": \"struct\"}}, \"payload\": 1}", false},
        {"{\"schema\": {\"type\": \"struct\"}, \"payload\": {}, \"more\": 1}", false},
        {"{\"schema\": {\"type\": \"struct\"}, \"other\": {}}", false},
    };
    bool is_envelope;

    (void)state;
    for (size_t i = 0; i < G_N_ELEMENTS(cases); i++) {
        assert_int_equal(check(cases[i].text, strlen(cases[i].text), &is_envelope), KAFKA_VALUE_OK);
        assert_int_equal(is_envelope, cases[i].is_envelope);
    }
}

static enum kafka_value_status check_depth(const char *prefix, size_t depth, const char *suffix)
{
    char *opening = g_strnfill(depth, '[');
    char *closing = g_strnfill(depth, ']');
    char *text = g_strconcat(prefix, opening, closing, suffix, NULL);
    enum kafka_value_status status = check(text, strlen(text), NULL);

    g_free(opening);
    g_free(closing);
    g_free(text);
    return status;
}

static void test_depth(void **state)
{
    static const char envelope[] = "{\"schema\":{\"type\":\"struct\"},\"payload\":";

    (void)state;
    assert_int_equal(check_depth("", KAFKA_VALUE_MAX_DEPTH, ""), KAFKA_VALUE_OK);
    assert_int_equal(check_depth("", KAFKA_VALUE_MAX_DEPTH + 1, ""), KAFKA_VALUE_LIMIT);
    assert_int_equal(check_depth(envelope, KAFKA_VALUE_MAX_DEPTH, "}"), KAFKA_VALUE_OK);
    assert_int_equal(check_depth(envelope, KAFKA_VALUE_MAX_DEPTH + 1, "}"), KAFKA_VALUE_LIMIT);
    assert_int_equal(check_depth("{\"schema\":", KAFKA_VALUE_MAX_DEPTH, "}"), KAFKA_VALUE_LIMIT);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_every_change_of_one_byte_agrees_with_jansson),
        cmocka_unit_test(test_check_builds_no_document),
        cmocka_unit_test(test_envelopes),
        cmocka_unit_test(test_depth),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
