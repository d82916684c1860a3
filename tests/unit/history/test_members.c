/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests finding the membership change that explains a group member's error. */
#include "fixture.h"

#include "history/group/members.h"

#define JOIN_GROUP  11
#define LEAVE_GROUP 13

static struct kafka_name make_name(const char *text)
{
    return (struct kafka_name){text[0] != '\0' ? (const uint8_t *)text : NULL, strlen(text)};
}

static struct kafka_member_event *leave(struct kafka_members *members, const char *member, uint32_t frame)
{
    struct builder body = {.size = 0};

    put_string(&body, "billing");
    put_string(&body, member);
    const struct kafka_message_info info = make_info(&body, LEAVE_GROUP, true, 0, frame);
    return kafka_members_track(members, &info, NULL, NULL);
}

/* Tracks a JoinGroup request with one protocol, and its response in the next frame. */
static struct kafka_member_event *join(struct kafka_members *members, const char *member, const char *protocol,
                                       uint32_t frame)
{
    struct builder body = {.size = 0};
    struct builder response = {.size = 0};

    put_string(&body, "billing");
    put32(&body, 30000);
    put_string(&body, member);
    put_string(&body, "consumer");
    put32(&body, 1);
    put_string(&body, protocol);
    put32(&body, 0);
    struct kafka_message_info info = make_info(&body, JOIN_GROUP, true, 0, frame);
    struct kafka_member_event *joining = kafka_members_track(members, &info, NULL, NULL);
    put16(&response, 0);
    put32(&response, 1);
    put_string(&response, protocol);
    put_string(&response, "leader");
    put_string(&response, member);
    put32(&response, 0);
    info = make_info(&response, JOIN_GROUP, false, 0, frame + 1);
    kafka_members_track_response(members, &info, joining);
    return joining;
}

static void test_member_left(void **state)
{
    struct kafka_members *members = kafka_members_new(*state);
    const struct kafka_name group = make_name("billing");
    const struct kafka_name other_group = make_name("orders");
    const struct kafka_name member = make_name("one");
    struct kafka_member_ref ref = {.group = &group, .member = &member, .frame = 9};

    const struct kafka_member_event *first = leave(members, "one", 3);
    leave(members, "two", 5);
    assert_ptr_equal(kafka_members_find_leave(members, &ref), first);
    /* Only earlier frames are considered. */
    ref.frame = 3;
    assert_null(kafka_members_find_leave(members, &ref));
    /* Other groups are not considered. */
    ref.frame = 9;
    ref.group = &other_group;
    assert_null(kafka_members_find_leave(members, &ref));
}

static void test_other_members(void **state)
{
    struct kafka_members *members = kafka_members_new(*state);
    const struct kafka_name group = make_name("billing");
    const struct kafka_name member = make_name("one");
    const struct kafka_member_ref ref = {.group = &group, .member = &member, .frame = 9};

    const struct kafka_member_event *two = join(members, "two", "range", 1);
    const struct kafka_member_event *one = join(members, "one", "sticky", 5);
    assert_string_equal(one->protocols, "sticky");
    assert_ptr_equal(kafka_members_find_other_join(members, &ref), two);
    assert_ptr_equal(kafka_members_find_rebalance_cause(members, &ref), two);
}

/* A member ID that starts with a NUL byte must not match the empty member ID. */
static void test_member_id_with_leading_nul(void **state)
{
    struct kafka_members *members = kafka_members_new(*state);
    struct builder body = {.size = 0};
    const struct kafka_name group = make_name("billing");
    const struct kafka_name empty = make_name("");
    const struct kafka_member_ref ref = {.group = &group, .member = &empty, .frame = 9};

    put_string(&body, "billing");
    put16(&body, 1);
    put8(&body, 0);
    const struct kafka_message_info info = make_info(&body, LEAVE_GROUP, true, 0, 1);
    const struct kafka_member_event *zero = kafka_members_track(members, &info, NULL, NULL);
    assert_ptr_equal(kafka_members_find_rebalance_cause(members, &ref), zero);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        CAPTURE_TEST(test_member_left),
        CAPTURE_TEST(test_other_members),
        CAPTURE_TEST(test_member_id_with_leading_nul),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
