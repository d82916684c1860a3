/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "containers/hash.h"

/* Compile xxHash into the plugin. That needs no library at run time, and cannot clash with the copy in LZ4 or zstd. */
#define XXH_INLINE_ALL
#include <xxhash.h>

static uint64_t get_seed(void)
{
    static uint64_t seed;

    while (G_UNLIKELY(seed == 0)) {
        seed = (uint64_t)g_random_int() << 32 | g_random_int();
    }
    return seed;
}

unsigned kafka_hash(const void *bytes, size_t size)
{
    return (unsigned)XXH3_64bits_withSeed(bytes, size, get_seed());
}
