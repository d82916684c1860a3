/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests finding the membership change that explains a group member's error. */
#include "fixture.h"

#include "history/group/members.h"

#define JOIN_GROUP  11
#define LEAVE_GROUP 13

static struct kafka_decoded *make_request(struct kafka_history *history, const struct builder *body, int16_t api_key,
                                          uint32_t frame)
{
    struct kafka_decoded *request = make_message(history, body, api_key, true, 0, frame);

    request->sender = make_sender(history, "billing", NULL);
    return request;
}

static struct kafka_member_event *leave(struct kafka_history *history, const char *member, uint32_t frame)
{
    struct builder body = {.size = 0};

    put_string(&body, "billing");
    put_string(&body, member);
    return kafka_members_track(make_request(history, &body, LEAVE_GROUP, frame));
}

/* Tracks a JoinGroup request with one protocol, and its response in the next frame. */
static struct kafka_member_event *join(struct kafka_history *history, const char *member, const char *protocol,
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
    struct kafka_member_event *joining = kafka_members_track(make_request(history, &body, JOIN_GROUP, frame));
    put16(&response, 0);
    put32(&response, 1);
    put_string(&response, protocol);
    put_string(&response, "leader");
    put_string(&response, member);
    put32(&response, 0);
    kafka_members_track_response(make_message(history, &response, JOIN_GROUP, false, 0, frame + 1), joining);
    return joining;
}

static void test_member_left(void **state)
{
    struct kafka_history *history = kafka_history_new(*state);
    const struct kafka_group *group = make_sender(history, "billing", NULL)->group;

    const struct kafka_name member = kafka_name_of("one");
    struct kafka_member_ref ref = {.group = group, .member = &member, .frame = 9};

    const struct kafka_member_event *first = leave(history, "one", 3);
    leave(history, "two", 5);
    assert_ptr_equal(kafka_members_find_leave(&ref), first);
    /* Only earlier frames are considered. */
    ref.frame = 3;
    assert_null(kafka_members_find_leave(&ref));
    /* Other groups are not considered. */
    ref.frame = 9;
    ref.group = make_sender(history, "orders", NULL)->group;
    assert_null(kafka_members_find_leave(&ref));
}

static void test_other_members(void **state)
{
    struct kafka_history *history = kafka_history_new(*state);
    const struct kafka_group *group = make_sender(history, "billing", NULL)->group;
    const struct kafka_name member = kafka_name_of("one");
    const struct kafka_member_ref ref = {.group = group, .member = &member, .frame = 9};

    const struct kafka_member_event *two = join(history, "two", "range", 1);
    const struct kafka_member_event *one = join(history, "one", "sticky", 5);
    assert_string_equal(one->protocols, "sticky");
    assert_ptr_equal(kafka_members_find_other_join(&ref), two);
    assert_ptr_equal(kafka_members_find_rebalance_cause(&ref), two);
}

/* A member ID that starts with a NUL byte must not match the empty member ID. */
static void test_member_id_with_leading_nul(void **state)
{
    struct kafka_history *history = kafka_history_new(*state);
    struct builder body = {.size = 0};
    const struct kafka_group *group = make_sender(history, "billing", NULL)->group;
    const struct kafka_name empty = kafka_name_of("");
    const struct kafka_member_ref ref = {.group = group, .member = &empty, .frame = 9};

    put_string(&body, "billing");
    put16(&body, 1);
    put8(&body, 0);

    const struct kafka_member_event *zero = kafka_members_track(make_request(history, &body, LEAVE_GROUP, 1));
    assert_ptr_equal(kafka_members_find_rebalance_cause(&ref), zero);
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
