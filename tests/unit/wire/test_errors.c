/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the severity and cause of errors, which depend on both the API and the error code. */
#include "builder.h"

#include "wire/schema/errors.h"
#include "wire/schema/schema.h"

static const struct kafka_error *find(int code)
{
    for (size_t i = 0; i < kafka_error_count; i++) {
        if (kafka_errors[i].code == code) {
            return &kafka_errors[i];
        }
    }
    fail();
    return NULL;
}

static void test_severity_depends_on_api(void **state)
{
    static const struct {
        int16_t api_key;
        int code;
        enum kafka_severity severity;
    } expected[] = {
        {KAFKA_API_API_VERSIONS, KAFKA_ERROR_UNSUPPORTED_VERSION, KAFKA_SEVERITY_CHAT},
        {KAFKA_API_METADATA, KAFKA_ERROR_UNSUPPORTED_VERSION, KAFKA_SEVERITY_WARNING},
        {KAFKA_API_JOIN_GROUP, KAFKA_ERROR_MEMBER_ID_REQUIRED, KAFKA_SEVERITY_CHAT},
        {KAFKA_API_HEARTBEAT, KAFKA_ERROR_UNKNOWN_MEMBER_ID, KAFKA_SEVERITY_NOTE},
        {KAFKA_API_OFFSET_COMMIT, KAFKA_ERROR_UNKNOWN_MEMBER_ID, KAFKA_SEVERITY_WARNING},
        {KAFKA_API_PRODUCE, KAFKA_ERROR_NOT_LEADER_OR_FOLLOWER, KAFKA_SEVERITY_NOTE},
        {KAFKA_API_PRODUCE, KAFKA_ERROR_TOPIC_AUTHORIZATION_FAILED, KAFKA_SEVERITY_WARNING},
    };

    (void)state;
    for (size_t i = 0; i < sizeof expected / sizeof *expected; i++) {
        const struct kafka_error *error = find(expected[i].code);
        assert_int_equal(kafka_error_severity(error, expected[i].api_key), expected[i].severity);
        assert_true(kafka_error_can_have_severity(error, expected[i].severity));
    }
    assert_false(kafka_error_can_have_severity(find(KAFKA_ERROR_PRODUCER_FENCED), KAFKA_SEVERITY_CHAT));
}

/* The permission that an unauthorized client lacks depends on the API. */
static void test_permissions(void **state)
{
    static const struct {
        int16_t api_key;
        int code;
        const char *cause;
    } expected[] = {
        {KAFKA_API_JOIN_GROUP, KAFKA_ERROR_GROUP_AUTHORIZATION_FAILED, "It needs Read on the group."},
        {KAFKA_API_DESCRIBE_GROUPS, KAFKA_ERROR_GROUP_AUTHORIZATION_FAILED, "It needs Describe on the group."},
        {KAFKA_API_DESCRIBE_CONFIGS, KAFKA_ERROR_GROUP_AUTHORIZATION_FAILED, "It needs DescribeConfigs on the group."},
        {KAFKA_API_INCREMENTAL_ALTER_CONFIGS, KAFKA_ERROR_GROUP_AUTHORIZATION_FAILED,
         "It needs AlterConfigs on the group."},
        {KAFKA_API_SHARE_FETCH, KAFKA_ERROR_TOPIC_AUTHORIZATION_FAILED, "It needs Read on the topic."},
        {KAFKA_API_BROKER_HEARTBEAT, KAFKA_ERROR_CLUSTER_AUTHORIZATION_FAILED,
         "It needs ClusterAction on the cluster."},
        {KAFKA_API_CREATE_ACLS, KAFKA_ERROR_CLUSTER_AUTHORIZATION_FAILED, "It needs Alter on the cluster."},
    };

    (void)state;
    for (size_t i = 0; i < sizeof expected / sizeof *expected; i++) {
        assert_string_equal(kafka_error_cause_in(find(expected[i].code), expected[i].api_key), expected[i].cause);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_severity_depends_on_api),
        cmocka_unit_test(test_permissions),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
