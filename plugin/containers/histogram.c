/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "containers/histogram.h"

#include "containers/list.h"

#include <string.h>

/* Values below twice this have a bucket each. */
#define BUCKETS_PER_POWER UINT64_C(32)

struct kafka_bucket {
    int64_t center;
    int64_t count;
};

static int64_t find_center(int64_t value)
{
    uint64_t magnitude = (uint64_t)ABS(MAX(value, -INT64_MAX));
    unsigned shift = 0;

    while (magnitude >> shift >= 2 * BUCKETS_PER_POWER) {
        shift++;
    }
    int64_t center = (int64_t)((magnitude >> shift << shift) + (UINT64_C(1) << shift) / 2);
    return value < 0 ? -center : center;
}

static void add_to_bucket(struct kafka_histogram *histogram, wmem_allocator_t *scope, struct kafka_bucket added)
{
    uint32_t count = histogram->bucket_count;
    uint32_t index;

    KAFKA_LOWER_BOUND(index, count, histogram->buckets[index].center < added.center);
    histogram->count += added.count;
    if (index < count && histogram->buckets[index].center == added.center) {
        histogram->buckets[index].count += added.count;
        return;
    }
    histogram->buckets = wmem_realloc(scope, histogram->buckets, ++histogram->bucket_count * sizeof added);
    memmove(&histogram->buckets[index + 1], &histogram->buckets[index], (count - index) * sizeof added);
    histogram->buckets[index] = added;
}

static void extend_range(struct kafka_histogram *histogram, int64_t minimum, int64_t maximum)
{
    histogram->minimum = histogram->count > 0 ? MIN(histogram->minimum, minimum) : minimum;
    histogram->maximum = histogram->count > 0 ? MAX(histogram->maximum, maximum) : maximum;
}

void kafka_histogram_add(struct kafka_histogram *histogram, wmem_allocator_t *scope, int64_t value, int64_t weight)
{
    if (weight > 0) {
        extend_range(histogram, value, value);
        add_to_bucket(histogram, scope, (struct kafka_bucket){find_center(value), weight});
    }
}

void kafka_histogram_merge(struct kafka_histogram *histogram, wmem_allocator_t *scope,
                           const struct kafka_histogram *other)
{
    kafka_histogram_merge_shifted(histogram, scope, other, 0);
}

void kafka_histogram_merge_shifted(struct kafka_histogram *histogram, wmem_allocator_t *scope,
                                   const struct kafka_histogram *other, int64_t shift)
{
    if (other->count > 0) {
        extend_range(histogram, other->minimum + shift, other->maximum + shift);
    }
    for (uint32_t i = 0; i < other->bucket_count; i++) {
        add_to_bucket(histogram, scope,
                      (struct kafka_bucket){find_center(other->buckets[i].center + shift), other->buckets[i].count});
    }
}

int64_t kafka_histogram_median(const struct kafka_histogram *histogram)
{
    int64_t rank = histogram->count - histogram->count / 2;

    for (uint32_t i = 0; i < histogram->bucket_count; i++) {
        rank -= histogram->buckets[i].count;
        if (rank <= 0) {
            return CLAMP(histogram->buckets[i].center, histogram->minimum, histogram->maximum);
        }
    }
    return 0;
}
