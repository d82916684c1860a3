/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the lag of a Fetch response. For committed offsets, see ../model/test_partition_state.c. */
#include "fixture.h"

#include "history/fetch/response.h"

/* A corrupt batch can have offset INT64_MAX. The lag is then unknown, without overflow. */
static void test_fetch_lag(void **state)
{
    static const struct {
        int64_t offset;
        int64_t lag;
    } cases[] = {{20, 4}, {24, 0}, {25, -1}, {INT64_MAX, -1}};

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        const struct batch_values values = {.base_offset = cases[i].offset};
        struct builder set = {.size = 0};
        put_batch(&set, &values, NULL, 0);
        const struct kafka_cursor records = {.data = set.data, .limit = set.size, .captured = set.size};
        assert_int_equal(kafka_fetch_lag_find(NULL, records, 0, 25).lag, cases[i].lag);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {

        CAPTURE_TEST(test_fetch_lag),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
