/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "history/records/offset_set.h"

/* Each transaction marker and each gap left by compaction starts another range. */
#define MAX_RANGES 100000

struct range {
    int64_t first;
    int64_t last;
    int32_t epoch;
};

/* Overlapping ranges compare equal, so a lookup finds one of those that overlap its key. */
static int compare_ranges(const void *a, const void *b, void *context G_GNUC_UNUSED)
{
    const struct range *one = a;
    const struct range *other = b;

    return (one->first > other->last) - (one->last < other->first);
}

static struct range *find(const struct kafka_offset_set *set, int64_t first, int64_t last)
{
    return set->ranges != NULL ? g_tree_lookup(set->ranges, &(struct range){first, last, 0}) : NULL;
}

void kafka_offset_set_truncate(struct kafka_offset_set *set, int64_t end)
{
    struct range *range;

    while ((range = find(set, end, INT64_MAX)) != NULL) {
        if (range->first < end) {
            range->last = end - 1;
        } else {
            g_tree_remove(set->ranges, range);
        }
    }
}

int64_t kafka_offset_set_add(struct kafka_offset_set *set, int64_t first, int64_t last, int32_t epoch)
{
    struct range merged = {first, last, epoch};
    struct range *range;
    int64_t present = 0;

    if (set->ranges == NULL) {
        set->ranges = g_tree_new_full(compare_ranges, NULL, g_free, NULL);
    }
    if (first < 0 || last < first || g_tree_nnodes(set->ranges) >= MAX_RANGES) {
        return -1;
    }
    while ((range = find(set, first, last)) != NULL) {
        if (range->epoch != epoch) {
            kafka_offset_set_truncate(set, MAX(first, range->first));
            continue;
        }
        present += MIN(last, range->last) - MAX(first, range->first) + 1;
        merged.first = MIN(merged.first, range->first);
        merged.last = MAX(merged.last, range->last);
        g_tree_remove(set->ranges, range);
    }
    range = find(set, merged.first - 1, merged.first - 1);
    if (range != NULL && range->epoch == epoch) {
        range->last = merged.last;
    } else {
        range = g_memdup2(&merged, sizeof merged);
        g_tree_insert(set->ranges, range, range);
    }
    return present;
}

int64_t kafka_offset_set_merge(struct kafka_offset_set *set, struct kafka_offset_set *source)
{
    const struct range *range;
    int64_t total = 0;

    while (total >= 0 && (range = find(source, 0, INT64_MAX)) != NULL) {
        int64_t present = kafka_offset_set_add(set, range->first, range->last, range->epoch);
        total = present >= 0 ? total + present : -1;
        g_tree_remove(source->ranges, range);
    }
    return total;
}

void kafka_offset_set_clear(struct kafka_offset_set *set)
{
    g_clear_pointer(&set->ranges, g_tree_destroy);
}
