/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "net/drops.h"

#include "net/connections.h"

#define MAX_RECENT 256

/* How long data may follow its ACK in a capture that has shown such an order. */
#define MAX_SKEW (100 * KAFKA_MILLISECOND)

static bool is_dropped(const struct kafka_drop *drop)
{
    const struct kafka_tcp_connections *all = drop->flow->tcp->all;
    bool may_follow = all->has_early_acks && kafka_time_between(&drop->at.time, &all->last_time) < MAX_SKEW;
    int64_t end = may_follow ? MIN(drop->span.end, drop->flow->reached) : drop->span.end;

    return kafka_tcp_lacks(drop->flow, (struct kafka_tcp_span){drop->span.start, end});
}

void kafka_drops_add(struct kafka_drops *drops, const struct kafka_drop *drop)
{
    if (drops->count == drops->capacity) {
        drops->count = 0;
        for (unsigned i = 0; i < drops->capacity; i++) {
            const struct kafka_drop old = drops->recent[i];
            if (drops->capacity - i <= MAX_RECENT / 2 && kafka_tcp_lacks(old.flow, old.span)) {
                drops->recent[drops->count++] = old;
            } else if (is_dropped(&old)) {
                drops->final_frame = MAX(drops->final_frame, old.at.frame);
            }
        }
        drops->capacity = (uint16_t)MAX(2 * drops->count, 2);
        drops->recent = wmem_realloc(drop->flow->tcp->all->scope, drops->recent, drops->capacity * sizeof *drop);
    }
    drops->recent[drops->count++] = *drop;
}

bool kafka_drops_merge(struct kafka_drops *drops, const struct kafka_drops *other)
{
    uint32_t known = drops->count > 0 ? drops->recent[drops->count - 1].at.frame : 0;
    bool is_newer = other->final_frame > drops->final_frame;
    unsigned first = other->count;

    drops->final_frame = MAX(drops->final_frame, other->final_frame);
    while (first > 0 && other->recent[first - 1].at.frame > known) {
        first--;
    }
    for (unsigned i = first; i < other->count; i++) {
        kafka_drops_add(drops, &other->recent[i]);
    }
    return is_newer || first < other->count;
}

uint32_t kafka_drops_frame(const struct kafka_drops *drops)
{
    for (unsigned i = drops->count; i-- > 0;) {
        if (is_dropped(&drops->recent[i])) {
            return MAX(drops->final_frame, drops->recent[i].at.frame);
        }
    }
    return drops->final_frame;
}
