/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests topic interning, and topic ID resolution from messages and preferences. */
#include "fixture.h"

#include "model/topic_ids.h"
#include "model/topics.h"

#define DELETE_TOPICS 20
#define METADATA      3

static const uint8_t id[KAFKA_UUID_SIZE] = {1, 2, 3, [15] = 7};

struct naming {
    struct kafka_topic_ids *ids;
    uint32_t frame;
};

static void add_name(void *context, const struct kafka_topic_mapping *mapping)
{
    const struct naming *naming = context;

    kafka_topic_ids_add(naming->ids, mapping, naming->frame);
}

/* Tracks a DeleteTopics v6 response that maps `id` to `name`. */
static void track_name(struct kafka_topic_ids *ids, const char *name, uint32_t frame)
{
    struct builder body = {.size = 0};

    put32(&body, 0);
    put8(&body, 2);
    put8(&body, (int)strlen(name) + 1);
    put_text(&body, name);
    put_bytes(&body, id, sizeof id);
    put16(&body, 0);
    put8(&body, 0);
    put8(&body, 0);
    put8(&body, 0);
    struct kafka_message_info info = make_info(&body, DELETE_TOPICS, false, 6, frame);
    kafka_find_topic_names(&info.body, add_name, &(struct naming){ids, frame});
}

static void test_name_lookup(void **state)
{
    struct kafka_topic_ids *ids = kafka_topic_ids_new(*state);

    assert_null(kafka_topic_ids_find(ids, id));
    track_name(ids, "orders", 5);
    track_name(ids, "orders", 6);
    const struct kafka_topic_name *name = kafka_topic_ids_find(ids, id);
    assert_string_equal(name->name, "orders");
    assert_int_equal(name->frame, 5);
    assert_null(kafka_topic_ids_find_conflict(ids, id, "orders", 6));
    /* A name that appeared in no message is not a conflict. */
    assert_null(kafka_topic_ids_find_conflict(ids, id, "payments", 8));
}

static void test_conflicting_names(void **state)
{
    struct kafka_topic_ids *ids = kafka_topic_ids_new(*state);

    track_name(ids, "orders", 5);
    track_name(ids, "payments", 7);
    track_name(ids, "others", 9);
    assert_string_equal(kafka_topic_ids_find(ids, id)->name, "orders");
    assert_null(kafka_topic_ids_find_conflict(ids, id, "orders", 6));
    const struct kafka_topic_name *first = kafka_topic_ids_find_conflict(ids, id, "payments", 8);
    assert_non_null(first);
    assert_string_equal(first->name, "orders");
    assert_int_equal(first->conflict_frame, 7);
}

static void test_fallback_names(void **state)
{
    struct kafka_topic_ids *ids = kafka_topic_ids_new(*state);

    kafka_topic_ids_add_fallback(ids, id, "mine");
    kafka_topic_ids_add_fallback(ids, id, "second");
    assert_string_equal(kafka_topic_ids_find(ids, id)->name, "mine");
    assert_int_equal(kafka_topic_ids_find(ids, id)->frame, 0);
    track_name(ids, "orders", 5);
    assert_string_equal(kafka_topic_ids_find(ids, id)->name, "orders");
}

static void test_reserved_ids(void **state)
{
    static const uint8_t none[KAFKA_UUID_SIZE] = {0};
    static const uint8_t metadata[KAFKA_UUID_SIZE] = {[15] = 1};
    struct kafka_topic_ids *ids = kafka_topic_ids_new(*state);

    kafka_topic_ids_add_fallback(ids, none, "mine");
    assert_null(kafka_topic_ids_find(ids, none));
    assert_string_equal(kafka_topic_ids_find(ids, metadata)->name, "__cluster_metadata");
}

static void test_versions_with_mappings(void **state)
{
    const struct kafka_topic_ids *ids = kafka_topic_ids_new(*state);

    assert_false(kafka_topic_ids_api_has_names(ids, METADATA, false, 9));
    assert_true(kafka_topic_ids_api_has_names(ids, METADATA, false, 10));
    assert_true(kafka_topic_ids_api_has_names(ids, METADATA, false, kafka_apis[METADATA].response->versions.last));
    assert_false(kafka_topic_ids_api_has_names(ids, METADATA, false, INT16_MAX));
    assert_false(kafka_topic_ids_api_has_names(ids, METADATA, false, -1));
}

static void test_interning(void **state)
{
    struct kafka_topics *topics = kafka_topics_new(*state, kafka_topic_ids_new(*state), kafka_strings_new(*state));
    char name[] = "orders";
    struct kafka_topic_ref ref = make_topic_ref(name);
    struct kafka_topic_ref other = make_topic_ref("order");
    struct kafka_topic_ref none = {0};

    const struct kafka_topic *topic = kafka_topic_intern(topics, &ref);
    memset(name, 'x', sizeof name - 1);
    struct kafka_topic_ref same = make_topic_ref("orders");

    assert_ptr_equal(kafka_topic_intern(topics, &same), topic);
    assert_ptr_not_equal(kafka_topic_intern(topics, &other), topic);
    assert_null(kafka_topic_intern(topics, &none));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        CAPTURE_TEST(test_name_lookup),  CAPTURE_TEST(test_conflicting_names),      CAPTURE_TEST(test_fallback_names),
        CAPTURE_TEST(test_reserved_ids), CAPTURE_TEST(test_versions_with_mappings), CAPTURE_TEST(test_interning),

    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
