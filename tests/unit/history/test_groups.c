/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests tracking the protocol type and protocol name of a group over time. */
#include "fixture.h"

#include "history/group/groups.h"

#define JOIN_GROUP 11
#define SYNC_GROUP 14

struct fixture {
    wmem_allocator_t *scope;
    wmem_map_t *groups;
};

static struct kafka_group_exchange *join(struct fixture *fixture, const char *group, const char *type)
{
    struct builder body = {.size = 0};
    struct kafka_group_exchange *use = NULL;

    put_string(&body, group);
    put32(&body, 30000);
    put_string(&body, "member");
    put_string(&body, type);
    put32(&body, 0);
    struct kafka_message_info info = make_info(&body, JOIN_GROUP, true, 0, 1);
    kafka_groups_track(&fixture->groups, fixture->scope, &info.body, true, &use);
    return use;
}

static void receive_join_response(struct fixture *fixture, struct kafka_group_exchange *use, const char *name)
{
    struct builder body = {.size = 0};

    put16(&body, 0);
    put32(&body, 1);
    put_string(&body, name);
    put_string(&body, "leader");
    put_string(&body, "member");
    put32(&body, 0);
    struct kafka_message_info info = make_info(&body, JOIN_GROUP, false, 0, 2);
    kafka_groups_track(&fixture->groups, fixture->scope, &info.body, false, &use);
}

static const struct kafka_classic_protocol *sync_group(struct fixture *fixture, const char *group)
{
    struct builder body = {.size = 0};
    struct kafka_group_exchange *use = NULL;

    put_string(&body, group);
    put32(&body, 1);
    put_string(&body, "member");
    put32(&body, 0);
    struct kafka_message_info info = make_info(&body, SYNC_GROUP, true, 0, 3);
    kafka_groups_track(&fixture->groups, fixture->scope, &info.body, true, &use);
    return use->group;
}

static void test_protocol_applies_to_later_messages(void **state)
{
    struct fixture fixture = {.scope = *state};
    struct kafka_group_exchange *use = join(&fixture, "readers", "consumer");
    const struct kafka_classic_protocol *before = use->group;

    assert_string_equal(use->group_id, "readers");
    assert_string_equal(before->type, "consumer");
    assert_null(before->name);
    receive_join_response(&fixture, use, "range");
    assert_string_equal(use->group->name, "range");
    /* The state attached to an earlier message does not change. */
    assert_null(before->name);
    assert_ptr_equal(sync_group(&fixture, "readers"), use->group);
}

static void test_groups_are_independent(void **state)
{
    struct fixture fixture = {.scope = *state};

    join(&fixture, "readers", "consumer");
    const struct kafka_classic_protocol *other = sync_group(&fixture, "workers");
    assert_null(other->type);
    assert_null(other->name);
}

static void test_new_type_resets_protocol_name(void **state)
{
    struct fixture fixture = {.scope = *state};

    receive_join_response(&fixture, join(&fixture, "readers", "consumer"), "range");
    const struct kafka_classic_protocol *other = join(&fixture, "readers", "connect")->group;
    assert_string_equal(other->type, "connect");
    assert_null(other->name);
}

static void test_response_without_request(void **state)
{
    struct fixture fixture = {.scope = *state};

    receive_join_response(&fixture, NULL, "range");
    assert_null(fixture.groups);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        CAPTURE_TEST(test_protocol_applies_to_later_messages),
        CAPTURE_TEST(test_groups_are_independent),
        CAPTURE_TEST(test_new_type_resets_protocol_name),
        CAPTURE_TEST(test_response_without_request),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
