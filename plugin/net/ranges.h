/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Sets of byte ranges in a stream, optimized for additions at or near the end. */
#ifndef KAFKA_NET_RANGES_H
#define KAFKA_NET_RANGES_H

#include <stdint.h>

#include <wsutil/wmem/wmem.h>

/* The stream offsets from `start` up to but excluding `end`. Empty if `end` is not above `start`. */
struct kafka_tcp_span {
    int64_t start;
    int64_t end;
};

/* Sorted spans that neither overlap nor touch. Must be zero-initialized. */
struct kafka_ranges {
    struct kafka_tcp_span *spans;
    uint32_t count;
    uint32_t capacity;
};

#define KAFKA_RANGES_REACH 4096

/* Adds a span. To bound the time, it is ignored if it starts more than KAFKA_RANGES_REACH spans before the end. */
void kafka_ranges_add(struct kafka_ranges *ranges, wmem_allocator_t *scope, struct kafka_tcp_span span);

/* Removes everything from offset `end` on. */
void kafka_ranges_truncate(struct kafka_ranges *ranges, int64_t end);

/* Returns how many bytes of `span` are in the set. Linear in the number of spans that it overlaps. */
int64_t kafka_ranges_overlap(const struct kafka_ranges *ranges, struct kafka_tcp_span span);

/* Returns the first offset from `offset` on that is not in the set. */
int64_t kafka_ranges_next_gap(const struct kafka_ranges *ranges, int64_t offset);

#endif
