/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Keys that were built to collide under well-known hash functions must spread. */
#include "fixture.h"

#include <unistd.h>

#include "model/brokers.h"
#include "containers/hash.h"

#define KEYS 4096

/* Asserts that nearly all keys have different hashes. By chance, a run has 0.002 collisions. */
static void assert_spread(unsigned (*hash_of)(uint32_t number))
{
    GHashTable *seen = g_hash_table_new(NULL, NULL);

    for (uint32_t i = 0; i < KEYS; i++) {
        g_hash_table_add(seen, GUINT_TO_POINTER(hash_of(i)));
    }
    assert_true(g_hash_table_size(seen) >= KEYS - KEYS / 100);
    g_hash_table_destroy(seen);
}

/* "Az" and "BY" have the same g_str_hash(). */
static unsigned hash_name(uint32_t number)
{
    char name[25] = "";

    for (unsigned bit = 0; bit < 12; bit++) {
        g_strlcat(name, number >> bit & 1 ? "Az" : "BY", sizeof name);
    }
    return kafka_str_hash(name);
}

/* The address cancels a multiplicative hash of the port. */
static unsigned hash_endpoint(uint32_t number)
{
    struct kafka_endpoint at = {.length = 4, .port = (uint16_t)number};
    uint32_t address = GUINT32_TO_BE(number * 2654435761U);

    memcpy(at.address, &address, sizeof address);
    return kafka_endpoint_hash(&at);
}

/* g_int64_hash() drops the upper half, or cancels it against the lower. */
static unsigned hash_producer_id(uint32_t number)
{
    uint64_t id = (uint64_t)number << 32 | (number % 2 == 0 ? number : 0);

    return kafka_int64_hash(&id);
}

static unsigned hash_equal_words(uint32_t number)
{
    return KAFKA_HASH_WORDS(number, number);
}

static void test_crafted_keys_spread(void **state)
{
    (void)state;
    assert_spread(hash_name);
    assert_spread(hash_endpoint);
    assert_spread(hash_producer_id);
    assert_spread(hash_equal_words);
}

/* Must be the first test, because a child inherits a seed that has been chosen. */
static void test_each_process_has_its_own_seed(void **state)
{
    unsigned in_child = 0;
    int ends[2];

    (void)state;
    assert_int_equal(pipe(ends), 0);
    if (fork() == 0) {
        in_child = KAFKA_HASH_WORDS(1, 2);
        _exit(write(ends[1], &in_child, sizeof in_child) < 0);
    }
    close(ends[1]);
    assert_int_equal(read(ends[0], &in_child, sizeof in_child), sizeof in_child);
    close(ends[0]);
    assert_int_not_equal(KAFKA_HASH_WORDS(1, 2), in_child);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_each_process_has_its_own_seed),
        cmocka_unit_test(test_crafted_keys_spread),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
