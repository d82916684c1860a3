/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Checksum results and decompressed data that the parsers of one packet share. Entries are found by the address of
 * their input, so the cache must be cleared before that memory is reused.
 */
#ifndef KAFKA_WIRE_RECORD_READ_CACHE_H
#define KAFKA_WIRE_RECORD_READ_CACHE_H

#include <glib.h>

#include "wire/codec/codec.h"

/* Must be zero-initialized. */
struct kafka_read_cache {
    unsigned parsers; /* expected for this packet; nothing is stored for fewer than two */
    size_t max_bytes; /* limit for `bytes` */
    size_t bytes;     /* memory in use, including bookkeeping */
    GTree *entries;   /* NULL while empty */
};

struct kafka_read_key {
    const uint8_t *input;
    size_t size;
    enum kafka_codec codec; /* KAFKA_CODEC_NONE for a checksum */
};

struct kafka_cached_read {
    struct kafka_read_key key;
    bool is_valid; /* the checksum matches */
    /* Of a decompression: */
    enum kafka_decompress_error error;
    unsigned notes;  /* bitmask of enum kafka_decompress_note */
    size_t limit;    /* on its output, in bytes */
    size_t produced; /* bytes, including discarded ones */
    const uint8_t *output;
    size_t output_size;
};

/* Returns an entry that is valid until the cache is cleared, or NULL. `cache` may be NULL. */
const struct kafka_cached_read *kafka_read_cache_find(const struct kafka_read_cache *cache,
                                                      const struct kafka_read_key *key);

/* Stores a copy of `read` and its output, unless the key exists or the limit is reached. `cache` may be NULL. */
void kafka_read_cache_add(struct kafka_read_cache *cache, const struct kafka_cached_read *read);

/* Frees all entries and zeroes the cache. */
void kafka_read_cache_clear(struct kafka_read_cache *cache);

#endif
