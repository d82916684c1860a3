/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests SASL tracking: which authentication a message belongs to, its mechanism and when it succeeded. */
#include "fixture.h"

#include "history/authentications.h"

#define SASL_HANDSHAKE    17
#define SASL_AUTHENTICATE 36

struct fixture {
    wmem_allocator_t *scope;
    struct kafka_authentications *authentications;
    uint32_t frame;
};

static const struct kafka_authentication *track(struct fixture *fixture, const struct kafka_message_info *info)
{
    uint32_t number = kafka_authentications_track(&fixture->authentications, fixture->scope, info);

    return kafka_authentications_find(fixture->authentications, number);
}

static const struct kafka_authentication *send_handshake(struct fixture *fixture, const char *mechanism)
{
    struct builder body = {.size = 0};

    put_string(&body, mechanism);
    struct kafka_message_info info = make_info(&body, SASL_HANDSHAKE, true, 1, ++fixture->frame);
    return track(fixture, &info);
}

static const struct kafka_authentication *send_token(struct fixture *fixture, const char *token, size_t size)
{
    struct builder body = {.size = 0};

    put32(&body, (int64_t)size);
    put_bytes(&body, token, size);
    struct kafka_message_info info = make_info(&body, SASL_AUTHENTICATE, true, 0, ++fixture->frame);
    return track(fixture, &info);
}

static const struct kafka_authentication *receive_response(struct fixture *fixture, int error)
{
    struct builder body = {.size = 0};

    put16(&body, error);
    put_string(&body, NULL);
    put32(&body, 0);
    struct kafka_message_info info = make_info(&body, SASL_AUTHENTICATE, false, 0, ++fixture->frame);
    return track(fixture, &info);
}

static void test_reauthentication(void **state)
{
    struct fixture fixture = {.scope = *state};
    const struct kafka_authentication *first = send_handshake(&fixture, "PLAIN");

    assert_string_equal(first->mechanism, "PLAIN");
    assert_int_equal(first->family, KAFKA_SASL_PLAIN);
    assert_ptr_equal(send_token(&fixture, "\0user\0secret", 12), first);
    assert_ptr_equal(receive_response(&fixture, 0), first);
    assert_int_equal(first->accepted_frame, 3);
    assert_null(first->previous);
    const struct kafka_authentication *failed = send_handshake(&fixture, "SCRAM-SHA-256");
    assert_ptr_equal(receive_response(&fixture, 58), failed);
    assert_int_equal(failed->accepted_frame, 0);
    assert_ptr_equal(failed->previous, first);
    assert_ptr_equal(send_handshake(&fixture, "PLAIN")->previous, first);
}

static void test_without_handshake(void **state)
{
    struct fixture fixture = {.scope = *state};
    const struct kafka_authentication *unknown = receive_response(&fixture, 0);

    assert_null(unknown->mechanism);
    assert_int_equal(unknown->family, KAFKA_SASL_UNKNOWN);
    const struct kafka_authentication *guessed = send_token(&fixture, "\0user\0secret", 12);
    assert_ptr_not_equal(guessed, unknown);
    assert_int_equal(guessed->family, KAFKA_SASL_PLAIN);
    assert_int_equal(unknown->family, KAFKA_SASL_UNKNOWN);
}

static void test_raw_tokens(void **state)
{
    struct fixture fixture = {.scope = *state};
    struct kafka_message_info token = {.api_key = -1, .body.cursor = {(const uint8_t *)"\0user\0secret", 0, 12, 12}};

    /* A token from the broker does not identify the mechanism. */
    assert_int_equal(track(&fixture, &token)->family, KAFKA_SASL_UNKNOWN);
    token.is_request = true;
    assert_int_equal(track(&fixture, &token)->family, KAFKA_SASL_PLAIN);
}

/* The secret is stored for masking because the broker may echo it. */
static void test_secrets(void **state)
{
    struct fixture fixture = {.scope = *state};

    send_handshake(&fixture, "PLAIN");
    const struct kafka_authentication *plain = send_token(&fixture, "\0user\0secret", 12);
    assert_true(plain->is_secret_exact);
    assert_int_equal(plain->secret_length, 6);
    assert_memory_equal(plain->secret, "secret", 6);
    assert_ptr_equal(receive_response(&fixture, 58)->secret, plain->secret);
}

static void assert_user(const struct fixture *fixture, const char *name)
{
    const struct kafka_name *user = kafka_authentications_user(fixture->authentications);

    assert_int_equal(user != NULL ? user->length : 0, strlen(name));
    assert_true(user == NULL || memcmp(user->bytes, name, strlen(name)) == 0);
}

static void test_users(void **state)
{
    struct fixture fixture = {.scope = *state};

    assert_user(&fixture, "");
    send_handshake(&fixture, "SCRAM-SHA-256");
    assert_user(&fixture, "");
    assert_int_equal(send_token(&fixture, "n,,n=a=2Cb,r=x", 14)->user_frame, 2);
    assert_user(&fixture, "a,b");
    receive_response(&fixture, 0);
    send_token(&fixture, "c=biws,r=xy,p=cA==", 18);
    receive_response(&fixture, 0);
    assert_user(&fixture, "a,b");
    /* During reauthentication the previous user applies until the client sends a new name. */
    send_handshake(&fixture, "PLAIN");
    assert_user(&fixture, "a,b");
    send_token(&fixture, "\0user\0secret", 12);
    assert_user(&fixture, "user");
    receive_response(&fixture, 58);
    assert_user(&fixture, "");
}

static void assert_subject(void **state, const char *claims, const char *name)
{
    struct fixture fixture = {.scope = *state};
    struct builder token = {.size = 0};
    gchar *encoded = g_base64_encode((const guchar *)claims, strlen(claims));

    put_text(&token, "n,,\001auth=Bearer e30.");
    put_text(&token, encoded);
    put_text(&token, ".c2ln\001\001");
    send_handshake(&fixture, "OAUTHBEARER");
    send_token(&fixture, (const char *)token.data, token.size);
    assert_user(&fixture, name);
    g_free(encoded);
}

/* With OAUTHBEARER, the user is the subject claim of the JSON Web Token. */
static void test_jwt_subjects(void **state)
{
    assert_subject(state, "{\"exp\":1,\"sub\":\"alice\"}", "alice");
    assert_subject(state, "{\"sub\":\"a\\u0062c\"}", "abc");
    assert_subject(state, "{\"sub\":7}", "");
    assert_subject(state, "{\"client\":{\"sub\":\"inner\"}}", "");
    assert_subject(state, "[\"sub\"]", "");
    assert_subject(state, "{\"sub\":", "");
    assert_subject(state, "", "");
}

static void test_handshake_of_unknown_version(void **state)
{
    struct fixture fixture = {.scope = *state};
    struct kafka_message_info info = {.api_key = SASL_HANDSHAKE, .is_request = true};

    const struct kafka_authentication *started = track(&fixture, &info);
    assert_non_null(started);
    assert_null(started->mechanism);
    assert_null(kafka_authentications_find(fixture.authentications, 0));
    assert_null(kafka_authentications_find(fixture.authentications, 2));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        CAPTURE_TEST(test_reauthentication),
        CAPTURE_TEST(test_without_handshake),
        CAPTURE_TEST(test_raw_tokens),
        CAPTURE_TEST(test_secrets),
        CAPTURE_TEST(test_users),
        CAPTURE_TEST(test_jwt_subjects),
        CAPTURE_TEST(test_handshake_of_unknown_version),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
