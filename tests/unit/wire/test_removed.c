/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Spot-checks the generated table of removed API versions against KIP-896. */
#include "builder.h"

#include "wire/header.h"
#include "wire/schema/removed.h"

static void test_oldest_supported_version(void **state)
{
    (void)state;
    assert_string_equal(kafka_removed_in(KAFKA_API_PRODUCE, 2), "4.0");
    assert_null(kafka_removed_in(KAFKA_API_PRODUCE, 3));
    assert_string_equal(kafka_removed_in(1, 0), "4.0");
    assert_null(kafka_removed_in(1, 4));
}

static void test_apis_without_removed_versions(void **state)
{
    (void)state;
    assert_null(kafka_removed_in(3, 0));
    assert_null(kafka_removed_in(18, 0));
}

static void test_removed_or_unknown_apis(void **state)
{
    (void)state;
    assert_null(kafka_removed_in(4, 0));
    assert_null(kafka_removed_in(999, 0));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_oldest_supported_version),
        cmocka_unit_test(test_apis_without_removed_versions),
        cmocka_unit_test(test_removed_or_unknown_apis),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
