/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests extracting the client identity from requests, and sharing it between requests of the same client. */
#include "fixture.h"

#include "model/identity.h"

#define FETCH            1
#define FIND_COORDINATOR 10
#define HEARTBEAT        12
#define LEAVE_GROUP      13
#define INIT_PRODUCER_ID 22

struct client {
    wmem_allocator_t *scope;
    struct kafka_identity *identities;
    struct kafka_name user;
};

/* Tracks a request with client ID "app" and returns its identity. */
static const struct kafka_identity *track(struct client *client, int api_key, int version, const struct builder *body)
{
    struct builder request = {.size = 0};
    struct kafka_request_header header;

    put16(&request, api_key);
    put16(&request, version);
    put32(&request, 1);
    put_string(&request, "app");
    if (kafka_versions_has(kafka_api_find(api_key)->request->flexible, version)) {
        put8(&request, 0);
    }
    put_bytes(&request, body->data, body->size);
    struct kafka_cursor cursor = {.data = request.data, .limit = request.size, .captured = request.size};
    assert_int_equal(kafka_read_request_header(&cursor, &header), KAFKA_OK);
    return kafka_identity_track(&client->identities, client->scope, &header, &cursor,
                                client->user.length > 0 ? &client->user : NULL);
}

static void assert_name(const struct kafka_identity *identity, enum kafka_identity_kind kind, const char *name)
{
    assert_int_equal(identity->names[kind].length, strlen(name));
    assert_memory_equal(identity->names[kind].bytes, name, strlen(name));
}

static const struct kafka_identity *send_heartbeat(struct client *client, const char *group, const char *member)
{
    struct builder body = {.size = 0};

    put_string(&body, group);
    put32(&body, 1);
    put_string(&body, member);
    return track(client, HEARTBEAT, 0, &body);
}

static void test_identities_are_shared(void **state)
{
    struct client client = {.scope = *state};
    const struct builder empty = {.size = 0};
    const struct kafka_identity *plain = track(&client, FETCH, 4, &empty);
    const struct kafka_identity *member = send_heartbeat(&client, "group", "member");

    assert_name(plain, KAFKA_IDENTITY_CLIENT_ID, "app");
    assert_name(plain, KAFKA_IDENTITY_GROUP_ID, "");
    assert_name(member, KAFKA_IDENTITY_CLIENT_ID, "app");
    assert_name(member, KAFKA_IDENTITY_GROUP_ID, "group");
    assert_name(member, KAFKA_IDENTITY_MEMBER_ID, "member");
    assert_ptr_equal(member->names[KAFKA_IDENTITY_CLIENT_ID].bytes, plain->names[KAFKA_IDENTITY_CLIENT_ID].bytes);
    assert_ptr_equal(track(&client, FETCH, 4, &empty), plain);
    assert_ptr_equal(send_heartbeat(&client, "group", "member"), member);
    assert_ptr_not_equal(send_heartbeat(&client, "group", "other"), member);
    client.user = (struct kafka_name){(const uint8_t *)"alice", 5};
    const struct kafka_identity *alice = send_heartbeat(&client, "group", "member");
    assert_ptr_not_equal(alice, member);
    assert_name(alice, KAFKA_IDENTITY_USER, "alice");
}

static const struct kafka_identity *find_coordinator(struct client *client, int version, int type)
{
    struct builder body = {.size = 0};

    put_string(&body, "key");
    if (version > 0) {
        put8(&body, type);
    }
    return track(client, FIND_COORDINATOR, version, &body);
}

static void test_coordinator_keys(void **state)
{
    struct client client = {.scope = *state};

    assert_name(find_coordinator(&client, 0, 0), KAFKA_IDENTITY_GROUP_ID, "key");
    assert_name(find_coordinator(&client, 1, 0), KAFKA_IDENTITY_GROUP_ID, "key");
    const struct kafka_identity *transaction = find_coordinator(&client, 1, 1);
    assert_name(transaction, KAFKA_IDENTITY_GROUP_ID, "");
    assert_name(transaction, KAFKA_IDENTITY_TRANSACTIONAL_ID, "key");
    assert_name(find_coordinator(&client, 1, 2), KAFKA_IDENTITY_GROUP_ID, "");
}

static const struct kafka_identity *leave(struct client *client, unsigned members)
{
    struct builder body = {.size = 0};

    put_string(&body, "group");
    put32(&body, members);
    for (unsigned i = 0; i < members; i++) {
        put_string(&body, i == 0 ? "first" : "second");
        put_string(&body, NULL);
    }
    return track(client, LEAVE_GROUP, 3, &body);
}

/* A request that lists several members is not attributed to any of them. */
static void test_multiple_members(void **state)
{
    struct client client = {.scope = *state};

    assert_name(leave(&client, 1), KAFKA_IDENTITY_MEMBER_ID, "first");
    assert_name(leave(&client, 2), KAFKA_IDENTITY_MEMBER_ID, "");
    assert_name(leave(&client, 2), KAFKA_IDENTITY_GROUP_ID, "group");
}

static void test_null_and_truncated(void **state)
{
    struct client client = {.scope = *state};
    struct builder body = {.size = 0};

    put_string(&body, NULL);
    put32(&body, 1000);
    assert_name(track(&client, INIT_PRODUCER_ID, 0, &body), KAFKA_IDENTITY_TRANSACTIONAL_ID, "");
    body.size = 0;
    put16(&body, 20);
    put_text(&body, "tx");
    assert_name(track(&client, INIT_PRODUCER_ID, 0, &body), KAFKA_IDENTITY_TRANSACTIONAL_ID, "");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        CAPTURE_TEST(test_identities_are_shared),
        CAPTURE_TEST(test_coordinator_keys),
        CAPTURE_TEST(test_multiple_members),
        CAPTURE_TEST(test_null_and_truncated),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
