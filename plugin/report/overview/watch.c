/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "report/overview/watch.h"

#include "containers/hash.h"
#include "containers/list.h"

/* Longer than the usual pauses between retries and heartbeats. */
#define MIN_QUIET (10000 * KAFKA_MILLISECOND)

struct entry {
    const struct kafka_finding *finding;
    enum kafka_watch_status status; /* the latest one that was reported */
    nstime_t changed;
    bool is_matched; /* by a finding of the next step */
};

struct step {
    struct kafka_watch before;
    struct kafka_watch after;
    wmem_allocator_t *scope;
    wmem_map_t *counts; /* kind and subject → number of findings */
    const nstime_t *now;
    bool is_last;
    GArray *changes;
};

static const char *or_empty(const char *text)
{
    return text != NULL ? text : "";
}

/* The evidence and the summary change as a finding grows, so it is identified by its kind, subject and position. */
static const char *identify(const struct step *step, const struct kafka_finding *finding)
{
    char *subject = wmem_strdup_printf(
        step->scope, "%d %d %s\n%s\n%s\n%s", finding->kind, finding->error, or_empty(finding->address),
        or_empty(finding->group), finding->address == NULL ? or_empty(finding->topic) : "",
        finding->address == NULL && finding->group == NULL ? or_empty(finding->client_id) : "");
    unsigned position = GPOINTER_TO_UINT(wmem_map_lookup(step->counts, subject));

    wmem_map_insert(step->counts, subject, GUINT_TO_POINTER(position + 1));
    return wmem_strdup_printf(step->scope, "%u %s", position, subject);
}

/* Returns the status to report, if any. `entry` describes the finding as of the previous step. */
static enum kafka_watch_status advance(const struct step *step, struct entry *entry,
                                       const struct kafka_finding *finding)
{
    const struct kafka_finding *old = entry->finding;
    bool has_grown = finding->evidence.last.frame > old->evidence.last.frame;

    if (has_grown || strcmp(finding->summary, old->summary) != 0) {
        entry->changed = *step->now;
    }
    if (finding->severity < old->severity || (entry->status == KAFKA_WATCH_ENDED && has_grown)) {
        return KAFKA_WATCH_NEW;
    }
    if (entry->status != KAFKA_WATCH_NEW) {
        return KAFKA_WATCH_NONE;
    }
    if (kafka_time_between(&entry->changed, step->now) >= MIN_QUIET) {
        return KAFKA_WATCH_ENDED;
    }
    return step->is_last ? KAFKA_WATCH_ONGOING : KAFKA_WATCH_NONE;
}

/* A symptom is followed only if it was reported before its cause was known. */
static void compare(struct step *step, const struct kafka_finding *finding, bool is_symptom)
{
    const char *key = identify(step, finding);
    struct entry *old = step->before.entries != NULL ? wmem_map_lookup(step->before.entries, key) : NULL;

    if (old == NULL && is_symptom) {
        return;
    }
    struct entry *entry =
        wmem_memdup(step->scope, old != NULL ? old : &(struct entry){.changed = *step->now}, sizeof *entry);
    const struct kafka_watched change = {finding, old != NULL ? advance(step, entry, finding) : KAFKA_WATCH_NEW};
    if (old != NULL) {
        old->is_matched = true;
    }
    if (change.status != KAFKA_WATCH_NONE) {
        entry->status = change.status;
        g_array_append_val(step->changes, change);
    }
    entry->finding = finding;
    wmem_map_insert(step->after.entries, key, entry);
    kafka_list_add(&step->after.order, step->scope, (const void *)&entry, sizeof(struct entry *));
}

void kafka_watch_step(struct kafka_watch *watch, wmem_allocator_t *scope, wmem_array_t *findings, const nstime_t *now,
                      bool is_last, GArray *changes)
{
    struct step step = {*watch, {.entries = wmem_map_new(scope, kafka_str_hash, g_str_equal)},
                        scope,  wmem_map_new(scope, kafka_str_hash, g_str_equal),
                        now,    is_last,
                        changes};

    for (uint32_t i = 0; i < kafka_list_count(findings); i++) {
        const struct kafka_finding *finding = kafka_finding_at(findings, i);
        compare(&step, finding, false);
        for (uint32_t j = 0; j < kafka_list_count(finding->symptoms); j++) {
            compare(&step, kafka_finding_at(finding->symptoms, j), true);
        }
    }
    for (uint32_t i = 0; i < kafka_list_count(watch->order); i++) {
        const struct entry *old = *(struct entry **)wmem_array_index(watch->order, i);
        const struct kafka_watched change = {old->finding, KAFKA_WATCH_WITHDRAWN};
        if (!old->is_matched) {
            g_array_append_val(changes, change);
        }
    }
    *watch = step.after;
}

const char *kafka_watch_status_name(enum kafka_watch_status status)
{
    static const char *const names[] = {[KAFKA_WATCH_NEW] = "new",
                                        [KAFKA_WATCH_ENDED] = "ended",
                                        [KAFKA_WATCH_WITHDRAWN] = "withdrawn",
                                        [KAFKA_WATCH_ONGOING] = "ongoing"};

    return names[status];
}
