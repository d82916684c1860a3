/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the lag of committed and fetched offsets relative to the latest high watermark. */
#include "fixture.h"

#include "history/fetch/response.h"
#include "history/fetch/lag.h"
#include "model/topic_ids.h"

#define OFFSET_COMMIT 8

struct log {
    struct kafka_topics *topics;
    struct kafka_watermarks *watermarks;
};

static struct log open_log(wmem_allocator_t *scope)
{
    struct kafka_topics *topics = kafka_topics_new(scope, kafka_topic_ids_new(scope));

    return (struct log){topics, kafka_watermarks_new(scope, topics)};
}

static void set_watermark(struct log *log, const char *name, int32_t partition, int64_t watermark, uint32_t frame)
{
    struct kafka_topic_ref ref = make_topic_ref(name);
    struct kafka_topic_partition at = {kafka_topic_intern_name(log->topics, &ref), partition};

    kafka_watermarks_update(log->watermarks, &at, &at.topic->ref, watermark, frame);
}

/* Commits offset 10 for partitions 0 and 1 of two topics, and offset -1 for a third topic. */
static wmem_array_t *commit(struct log *log)
{
    static const char *const names[] = {"orders", "payments"};
    struct builder body = {.size = 0};

    put_string(&body, "group");
    put32(&body, 3);
    for (int i = 0; i < 2; i++) {
        put_string(&body, names[i]);
        put32(&body, 2);
        for (int partition = 0; partition < 2; partition++) {
            put32(&body, partition);
            put64(&body, 10);
            put_string(&body, NULL);
        }
    }
    put_string(&body, "others");
    put32(&body, 1);
    put32(&body, 0);
    put64(&body, -1);
    put_string(&body, "");
    struct kafka_message_info info = make_info(&body, OFFSET_COMMIT, true, 0, 9);
    return kafka_watermarks_track_commit(log->watermarks, &info.body);
}

static void assert_lag(wmem_array_t *lags, uint32_t at, int64_t lag, uint32_t frame)
{
    const struct kafka_commit_lag *found = wmem_array_index(lags, at);

    assert_int_equal(found->frame, frame);
    assert_int_equal(found->lag, lag);
}

static void test_uses_latest_watermark(void **state)
{
    struct log log = open_log(*state);

    set_watermark(&log, "orders", 1, 5, 1);
    set_watermark(&log, "payments", 0, 100, 2);
    set_watermark(&log, "orders", 1, 25, 3);
    set_watermark(&log, "others", 0, 7, 4);
    wmem_array_t *lags = commit(&log);
    assert_int_equal(wmem_array_get_count(lags), 5);
    assert_lag(lags, 0, 0, 0);
    assert_lag(lags, 1, 15, 3);
    assert_lag(lags, 2, 90, 2);
    assert_lag(lags, 3, 0, 0);
    assert_lag(lags, 4, 0, 0);
}

static void test_empty_commit(void **state)
{
    struct log log = open_log(*state);
    struct builder body = {.size = 0};

    put_string(&body, "group");
    put32(&body, 0);
    struct kafka_message_info info = make_info(&body, OFFSET_COMMIT, true, 0, 9);
    assert_null(kafka_watermarks_track_commit(log.watermarks, &info.body));
}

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
        CAPTURE_TEST(test_uses_latest_watermark),
        CAPTURE_TEST(test_empty_commit),
        CAPTURE_TEST(test_fetch_lag),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
