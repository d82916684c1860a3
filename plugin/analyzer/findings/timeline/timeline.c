/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "analyzer/findings/timeline/timeline.h"

#include "containers/list.h"
#include "analyzer/findings/lru.h"
#include "model/clusters.h"

struct kafka_timeline_event *kafka_timeline_add(struct kafka_finding_report *report, enum kafka_timeline_kind kind,
                                                const struct kafka_frame_time *at, const char *format, ...)
{
    struct kafka_timeline_event *event = wmem_new(report->scope, struct kafka_timeline_event);
    va_list arguments;

    va_start(arguments, format);
    *event = (struct kafka_timeline_event){kind, *at, .duration = -1, .broker = -1,
                                           .description = wmem_strdup_vprintf(report->scope, format, arguments)};
    va_end(arguments);
    kafka_list_add(&report->events, report->scope, (const void *)&event, sizeof(struct kafka_timeline_event *));
    return event;
}

const char *kafka_timeline_broker(wmem_allocator_t *scope, const struct kafka_timeline_event *event)
{
    return event->broker >= 0 || event->address == NULL ? wmem_strdup_printf(scope, "%d", event->broker)
                                                        : event->address;
}

static int compare_events(const void *one, const void *other)
{
    const struct kafka_timeline_event *a = one;
    const struct kafka_timeline_event *b = other;

    if (a->at.frame != b->at.frame) {
        return a->at.frame < b->at.frame ? -1 : 1;
    }
    return (int)a->kind - (int)b->kind;
}

/*
 * Returns whether a "lost" or "back" event changes its broker's state, so that the timeline omits repeats. If so,
 * stores it in `states` as the broker's latest. A "back" event also gets the duration of the outage.
 */
static bool is_transition(const struct kafka_model *model, struct kafka_lru *states, struct kafka_timeline_event *event)
{
    const struct kafka_key key = kafka_broker_key(
        &(struct kafka_broker){kafka_broker_id_resolve(model, (struct kafka_broker_id){event->cluster, event->broker}),
                               .address = event->address});
    const struct kafka_timeline_event **last = (const struct kafka_timeline_event **)kafka_lru_get(states, &key);

    bool is_unchanged = *last != NULL && (*last)->kind == event->kind;
    bool was_never_lost = *last == NULL && event->needs_loss;
    if (is_unchanged || was_never_lost) {
        return false;
    }
    if (*last != NULL && event->kind == KAFKA_TIMELINE_BROKER_BACK) {
        event->duration = kafka_time_between(&(*last)->at.time, &event->at.time);
    }
    *last = event;
    return true;
}

void kafka_timeline_finish(struct kafka_finding_report *report, bool is_interim)
{
    wmem_array_t *events = wmem_array_new(report->scope, sizeof(struct kafka_timeline_event *));
    struct kafka_lru *states = kafka_lru_new_totals(report->scope, sizeof(struct kafka_timeline_event *));
    GSList *sorted = NULL;

    for (uint32_t i = kafka_list_count(report->events); i-- > 0;) {
        struct kafka_timeline_event *event = kafka_timeline_at(report->events, i);
        if (!is_interim || !event->is_unfinished) {
            sorted = g_slist_prepend(sorted, event);
        }
    }
    /* Use g_slist_sort(), because wmem_array_sort() is not stable. */
    for (sorted = g_slist_sort(sorted, compare_events); sorted != NULL; sorted = g_slist_delete_link(sorted, sorted)) {
        struct kafka_timeline_event *event = sorted->data;
        bool is_broker = event->kind == KAFKA_TIMELINE_BROKER_LOST || event->kind == KAFKA_TIMELINE_BROKER_BACK;
        if (is_broker) {
            event->identity =
                wmem_strdup_printf(report->scope, "broker %s", kafka_timeline_broker(report->scope, event));
            event->state = event->kind == KAFKA_TIMELINE_BROKER_LOST ? "lost" : "back";
        }
        const char *cluster = kafka_cluster_to_show(report->history->model, event->cluster);
        if (cluster != NULL) {
            event->identity = wmem_strdup_printf(report->scope, "%s in %s", event->identity, cluster);
            event->description = wmem_strdup_printf(report->scope, "%s (cluster %s)", event->description, cluster);
        }
        if (!is_broker || is_transition(report->history->model, states, event)) {
            wmem_array_append(events, (const void *)&event, 1);
        }
    }
    report->events = events;
}
