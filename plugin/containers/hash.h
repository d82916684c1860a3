/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The hash function of every hash table, XXH3. It is seeded at random for each process, so that a capture cannot
 * contain keys that are known to collide. Output must therefore never depend on the iteration order of a table.
 *
 * A function for a composite key must cover every member that the equality function compares.
 */
#ifndef KAFKA_CONTAINERS_HASH_H
#define KAFKA_CONTAINERS_HASH_H

#include <stdint.h>
#include <string.h>

#include <wsutil/wmem/wmem.h>

/* Hashes `size` bytes, which must not include uninitialized padding. */
unsigned kafka_hash(const void *bytes, size_t size);

/* Hashes a list of integers of up to 64 bits, such as addresses (uintptr_t) and the results of other hash calls. */
#define KAFKA_HASH_WORDS(...) kafka_hash((const uint64_t[]){__VA_ARGS__}, sizeof((const uint64_t[]){__VA_ARGS__}))

/* For NUL-terminated strings; use with g_str_equal(). */
static inline unsigned kafka_str_hash(const void *key)
{
    return kafka_hash(key, strlen(key));
}

/* For pointers to 64-bit integers; use with g_int64_equal(). */
static inline unsigned kafka_int64_hash(const void *key)
{
    return kafka_hash(key, sizeof(int64_t));
}

/* For addresses, and for integers stored in a pointer; use with g_direct_equal(). */
static inline unsigned kafka_direct_hash(const void *key)
{
    return kafka_hash((const void *)&key, sizeof key);
}

/* Extends a 64-bit fingerprint that stands for some content. It is not seeded, so it is no hash function for a table.
 */
static inline uint64_t kafka_fingerprint(uint64_t hash, const uint8_t *bytes, size_t size)
{
    for (size_t i = 0; i < size; i += sizeof hash) {
        uint64_t word = 0;
        if (size - i >= sizeof word) {
            memcpy(&word, bytes + i, sizeof word);
        } else {
            memcpy(&word, bytes + i, size - i);
        }
        hash = (hash ^ word) * UINT64_C(0x9e3779b97f4a7c15);
        hash ^= hash >> 32;
    }
    return hash + size;
}

#endif
