/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "history/produce/acks.h"

#include <stdlib.h>

struct kafka_acks {
    uint32_t count;
    struct kafka_ack all[]; /* sorted by compare_acks() */
};

static int compare_acks(const void *a, const void *b)
{
    uintptr_t one = (uintptr_t)((const struct kafka_ack *)a)->partition;
    uintptr_t other = (uintptr_t)((const struct kafka_ack *)b)->partition;

    return (one > other) - (one < other);
}

struct kafka_acks *kafka_acks_store(const struct kafka_decoded *response)
{
    struct kafka_acks *acks =
        wmem_alloc(response->history->scope, sizeof *acks + kafka_contents(response)->item_count * sizeof *acks->all);

    acks->count = 0;
    KAFKA_FOR_EACH_ITEM (item, response) {
        if (item->has_error) {
            acks->all[acks->count++] = (struct kafka_ack){
                .partition = item->partition,
                .base_offset = item->error == 0 ? MAX(item->offset, -1) : -1,
                .error = item->error,
                .append_time = item->error == 0 ? item->append_time : -1,
            };
        }
    }
    if (acks->count > 1) {
        qsort(acks->all, acks->count, sizeof *acks->all, compare_acks);
    }
    return acks;
}

const struct kafka_ack *kafka_acks_find(const struct kafka_acks *acks, const struct kafka_partition *partition)
{
    const struct kafka_ack key = {.partition = partition};

    return acks != NULL ? bsearch(&key, acks->all, acks->count, sizeof key, compare_acks) : NULL;
}
