/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "net/ranges.h"

#include <string.h>

#include "containers/list.h"

/* Returns the index of the first span that ends at or after `offset`, or the number of spans. */
static uint32_t find(const struct kafka_ranges *ranges, int64_t offset)
{
    uint32_t index;

    KAFKA_LOWER_BOUND(index, ranges->count, ranges->spans[index].end < offset);
    return index;
}

void kafka_ranges_add(struct kafka_ranges *ranges, wmem_allocator_t *scope, struct kafka_tcp_span span)
{
    uint32_t first = find(ranges, span.start);
    uint32_t next = first;

    if (span.end <= span.start || ranges->count - first > KAFKA_RANGES_REACH) {
        return;
    }
    for (; next < ranges->count && ranges->spans[next].start <= span.end; next++) {
        span.start = MIN(span.start, ranges->spans[next].start);
        span.end = MAX(span.end, ranges->spans[next].end);
    }
    if (next == first && ranges->count == ranges->capacity) {
        ranges->capacity = 2 * ranges->capacity + 1;
        ranges->spans = wmem_realloc(scope, ranges->spans, ranges->capacity * sizeof span);
    }
    if (next != first + 1) {
        memmove(&ranges->spans[first + 1], &ranges->spans[next], (ranges->count - next) * sizeof span);
        ranges->count = first + 1 + (ranges->count - next);
    }
    ranges->spans[first] = span;
}

void kafka_ranges_truncate(struct kafka_ranges *ranges, int64_t end)
{
    uint32_t last = find(ranges, end);

    if (last < ranges->count && ranges->spans[last].start < end) {
        ranges->spans[last].end = end;
        last++;
    }
    ranges->count = last;
}

int64_t kafka_ranges_overlap(const struct kafka_ranges *ranges, struct kafka_tcp_span span)
{
    int64_t bytes = 0;

    for (uint32_t i = find(ranges, span.start); i < ranges->count && ranges->spans[i].start < span.end; i++) {
        bytes += MIN(span.end, ranges->spans[i].end) - MAX(span.start, ranges->spans[i].start);
    }
    return MAX(bytes, 0);
}

int64_t kafka_ranges_next_gap(const struct kafka_ranges *ranges, int64_t offset)
{
    uint32_t i = find(ranges, offset);

    return i < ranges->count && ranges->spans[i].start <= offset ? ranges->spans[i].end : offset;
}
