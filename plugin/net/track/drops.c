/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "net/track/drops.h"

/* Maximum number of drops that late data can still retract. Older drops become final. */
#define MAX_RECENT_DROPS 256

static bool is_dropped(const struct kafka_drop *drop)
{
    const struct kafka_tcp_connections *all = drop->flow->tcp->all;
    bool may_follow = all->has_early_acks && kafka_time_between(&drop->at.time, &all->last_time) < KAFKA_TCP_MAX_SKEW;
    int64_t end = may_follow ? MIN(drop->span.end, drop->flow->reached) : drop->span.end;

    return kafka_tcp_lacks(drop->flow, (struct kafka_tcp_span){drop->span.start, end});
}

static void add_drop(struct kafka_drops *drops, const struct kafka_drop *drop)
{
    if (drops->count == drops->capacity) {
        drops->count = 0;
        for (unsigned i = 0; i < drops->capacity; i++) {
            const struct kafka_drop old = drops->recent[i];
            if (drops->capacity - i <= MAX_RECENT_DROPS / 2 && kafka_tcp_lacks(old.flow, old.span)) {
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
        add_drop(drops, &other->recent[i]);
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

/* Returns whether a drop in `frame` would be out of order, as it may be in a connection that was deferred. */
static bool has_later_drop(const struct kafka_drops *drops, uint32_t frame)
{
    return drops->count > 0 && drops->recent[drops->count - 1].at.frame > frame;
}

void kafka_drops_track(const struct kafka_tcp_flow *flow, const struct kafka_frame_time *now, int64_t acknowledged)
{
    int64_t gap = kafka_ranges_next_gap(&flow->captured, MAX(flow->acknowledged, flow->sent.start));
    int64_t missing = MIN(acknowledged, flow->sent.end) - gap;
    const struct kafka_drop drop = {flow, {gap, gap + missing}, *now};

    if (missing > 0) {
        add_drop(&flow->tcp->drops, &drop);
        add_drop(&flow->tcp->unreadable, &drop);
    }
    /* Count the drop for the whole capture, unless a keep-alive or a filter for one direction may explain it. */
    if (missing > 1 && flow->last.frame != 0 && !has_later_drop(&flow->tcp->all->drops, now->frame)) {
        add_drop(&flow->tcp->all->drops, &drop);
    }
}
