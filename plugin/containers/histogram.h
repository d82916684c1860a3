/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Percentiles in bounded space. The buckets are fixed: 32 for each power of two, of which only those in use are stored.
 */
#ifndef KAFKA_CONTAINERS_HISTOGRAM_H
#define KAFKA_CONTAINERS_HISTOGRAM_H

#include <wsutil/wmem/wmem.h>

#include <stdint.h>

/* Must be zero-initialized. All calls for one histogram must pass the same scope. */
struct kafka_histogram {
    int64_t count;   /* sum of the weights */
    int64_t minimum; /* both are exact, and valid if `count` is positive */
    int64_t maximum;
    struct kafka_bucket *buckets; /* private */
    uint32_t bucket_count;
};

/* Adds a value, which may be negative, `weight` times. */
void kafka_histogram_add(struct kafka_histogram *histogram, wmem_allocator_t *scope, int64_t value, int64_t weight);

/* Adds all values of `other`. */
void kafka_histogram_merge(struct kafka_histogram *histogram, wmem_allocator_t *scope,
                           const struct kafka_histogram *other);

/* Like kafka_histogram_merge(), but adds `shift` to each value. The sums must not overflow. */
void kafka_histogram_merge_shifted(struct kafka_histogram *histogram, wmem_allocator_t *scope,
                                   const struct kafka_histogram *other, int64_t shift);

/* Returns the median by nearest rank, within 2 %, or 0 if the histogram is empty. */
int64_t kafka_histogram_median(const struct kafka_histogram *histogram);

#endif
