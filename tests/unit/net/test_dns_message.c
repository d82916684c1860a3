/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the reading of DNS messages. It must pass with c-ares 1.18, and with the new parser in 1.34. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <glib.h>
#include <string.h>

#include "net/dns_message.h"

enum { A = 1, CNAME = 5, TXT = 16, AAAA = 28 };
enum { QUERY = 0x100, RESPONSE = 0x8180, TRUNCATED = 0x200 };

/* The offsets of the low bytes of the header's counts. */
enum { QUESTIONS = 5, ANSWERS = 7, AUTHORITIES = 9, ADDITIONAL = 11 };

#define NAME   "\7Kafka-2\4test"
#define TARGET "\4node\4test"

static const uint8_t ipv4[16] = {10, 0, 0, 2};
static const uint8_t ipv6[16] = {0xfd, [15] = 2};
static uint8_t message[4096];
static size_t size;

static void put(const void *bytes, size_t length)
{
    memcpy(message + size, bytes, length);
    size += length;
}

static void start(unsigned flags, const char *name, uint8_t type)
{
    size = 0;
    put((uint8_t[12]){0x12, 0x34, (uint8_t)(flags >> 8), (uint8_t)flags, 0, 1}, 12);
    put(name, strlen(name) + 1);
    put((uint8_t[]){0, type, 0, 1}, 4);
}

/* Without an owner, the record points to the question's name. */
static void add(unsigned section, const char *owner, uint8_t type, const void *data, uint8_t length)
{
    message[section]++;
    put(owner != NULL ? owner : "\xc0\x0c", owner != NULL ? strlen(owner) + 1 : 2);
    put((uint8_t[]){0, type, 0, 1, 0, 0, 0, 30, 0, length}, 10);
    put(data, length);
}

static bool is_accepted(void)
{
    return kafka_dns_read_question(message, size, &(struct kafka_dns_question){0});
}

/* Reads a copy of the exact size, so that the sanitizers notice a read past its end. */
static struct kafka_dns_answer read_answer(void)
{
    uint8_t *copy = g_memdup2(message, size);
    struct kafka_dns_question question;
    struct kafka_dns_answer answer = {0};

    if (kafka_dns_read_question(copy, size, &question) && question.is_response) {
        answer = kafka_dns_read_answer(copy, size, question.is_ipv6);
    }
    g_free(copy);
    return answer;
}

static void expect_addresses(unsigned count, const uint8_t *last)
{
    const struct kafka_dns_answer answer = read_answer();

    assert_int_equal(answer.result, KAFKA_DNS_ADDRESS);
    assert_int_equal(answer.count, count);
    assert_memory_equal(answer.addresses[count - 1], last, 16);
}

static void test_question(void **state)
{
    struct kafka_dns_question question;

    (void)state;
    start(QUERY, NAME, AAAA);
    assert_true(kafka_dns_read_question(message, size, &question));
    assert_string_equal(question.name, "kafka-2.test");
    assert_int_equal(question.id, 0x1234);
    assert_true(question.is_ipv6 && !question.is_response);
    start(QUERY, "\5x_.y\n", A);
    assert_true(kafka_dns_read_question(message, size, &question));
    assert_string_equal(question.name, "x_\\.y\\010");
}

static void test_other_questions(void **state)
{
    (void)state;
    start(QUERY, NAME, TXT);
    assert_false(is_accepted());
    start(0, NAME, A);
    assert_false(is_accepted());
    start(QUERY | 0x2800, NAME, A);
    assert_false(is_accepted());
    start(QUERY, NAME, A);
    message[QUESTIONS] = 2;
    assert_false(is_accepted());
    start(QUERY, NAME, A);
    message[size - 1] = 3;
    assert_false(is_accepted());
}

static void test_pointer_in_the_question(void **state)
{
    (void)state;
    for (uint8_t target = 12; target <= 18; target += 6) {
        start(QUERY, "\xc0", A);
        message[13] = target;
        put(NAME, sizeof NAME);
        assert_false(is_accepted());
    }
}

static void test_addresses(void **state)
{
    (void)state;
    for (int is_ipv6 = 0; is_ipv6 < 2; is_ipv6++) {
        start(RESPONSE, "\7kafka_1", is_ipv6 ? AAAA : A);
        for (unsigned count = 1; count <= KAFKA_DNS_MAX_ADDRESSES + 2; count++) {
            add(ANSWERS, NULL, A, ipv4, 4);
            add(ANSWERS, NULL, AAAA, ipv6, 16);
            expect_addresses(MIN(count, KAFKA_DNS_MAX_ADDRESSES), is_ipv6 ? ipv6 : ipv4);
        }
    }
}

static void test_alias(void **state)
{
    (void)state;
    start(RESPONSE | 3, NAME, A);
    add(ANSWERS, NULL, CNAME, TARGET, sizeof TARGET);
    assert_int_equal(read_answer().result, KAFKA_DNS_NXDOMAIN);
    start(RESPONSE, NAME, A);
    add(ANSWERS, NULL, CNAME, TARGET, sizeof TARGET);
    assert_int_equal(read_answer().result, KAFKA_DNS_NODATA);
    add(ANSWERS, TARGET, A, ipv4, 4);
    expect_addresses(1, ipv4);
}

/* Only the new parser returns these addresses. */
static void test_address_of_another_name_is_not_negative(void **state)
{
    (void)state;
    start(RESPONSE, NAME, A);
    add(ANSWERS, TARGET, A, ipv4, 4);
    assert_int_not_equal(read_answer().result, KAFKA_DNS_NODATA);
    add(ANSWERS, NULL, CNAME, TARGET, sizeof TARGET);
    assert_int_not_equal(read_answer().result, KAFKA_DNS_NODATA);
}

static void test_response_codes(void **state)
{
    static const enum kafka_dns_result expected[16] = {
        [0] = KAFKA_DNS_NODATA, [2] = KAFKA_DNS_SERVFAIL, [3] = KAFKA_DNS_NXDOMAIN, [5] = KAFKA_DNS_REFUSED};

    (void)state;
    for (unsigned code = 0; code < G_N_ELEMENTS(expected); code++) {
        start(RESPONSE | code, NAME, A);
        assert_int_equal(read_answer().result, expected[code]);
        message[AUTHORITIES] = 1;
        assert_int_equal(read_answer().result, expected[code]);
        start(RESPONSE | TRUNCATED | code, NAME, A);
        assert_int_equal(read_answer().result, KAFKA_DNS_UNKNOWN);
    }
}

static void test_later_sections_are_ignored(void **state)
{
    (void)state;
    start(RESPONSE, NAME, A);
    add(ANSWERS, NULL, A, ipv4, 4);
    while (size <= KAFKA_DNS_MAX_SIZE) {
        add(ADDITIONAL, NULL, A, ipv6, 4);
    }
    expect_addresses(1, ipv4);
}

static void test_short_address(void **state)
{
    (void)state;
    start(RESPONSE, NAME, A);
    add(ANSWERS, NULL, A, ipv4, 3);
    assert_int_equal(read_answer().result, KAFKA_DNS_UNKNOWN);
}

static void test_every_prefix_is_unknown(void **state)
{
    (void)state;
    start(RESPONSE, NAME, A);
    add(ANSWERS, NULL, CNAME, TARGET, sizeof TARGET);
    add(ANSWERS, TARGET, A, ipv4, 4);
    while (--size > 0) {
        assert_int_equal(read_answer().result, KAFKA_DNS_UNKNOWN);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_question),
        cmocka_unit_test(test_other_questions),
        cmocka_unit_test(test_pointer_in_the_question),
        cmocka_unit_test(test_addresses),
        cmocka_unit_test(test_alias),
        cmocka_unit_test(test_address_of_another_name_is_not_negative),
        cmocka_unit_test(test_response_codes),
        cmocka_unit_test(test_later_sections_are_ignored),
        cmocka_unit_test(test_short_address),
        cmocka_unit_test(test_every_prefix_is_unknown),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
