/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "analyzer/report/overview/watch.h"

#include "containers/hash.h"
#include "containers/list.h"

/* Longer than the usual pauses between retries and heartbeats. */
#define MIN_QUIET (10000 * KAFKA_MILLISECOND)

struct entry {
    const struct kafka_finding *finding;
    enum kafka_watch_status status; /* the latest one that was reported */
    nstime_t changed;
    /* For the next step: */
    bool is_matched;
    struct entry *next; /* with the same key */
};

/* A finding of the current step. */
struct candidate {
    const struct kafka_finding *finding;
    const struct entry *old; /* NULL unless it has been matched */
    bool is_folded;          /* into another */
};

/* A growing finding can change its subject, and one with a sliding window its first evidence. */
enum { BY_START = 1, BY_SUBJECT = 2 };

static char *identify(wmem_allocator_t *scope, const struct kafka_finding *finding, unsigned criteria)
{
    struct kafka_finding subject = *finding;
    wmem_strbuf_t *key = wmem_strbuf_new(scope, "");

    /* A finding about a group names only its worst partition and member. */
    if (finding->group != NULL) {
        subject.partition = subject.broker = -1;
        subject.client_id = subject.host = NULL;
    }
    wmem_strbuf_append_printf(key, "%d %u", finding->kind,
                              (criteria & BY_START) != 0 ? finding->evidence.first.frame : 0);
    for (const char **part = kafka_finding_identity(scope, &subject, NULL);
         (criteria & BY_SUBJECT) != 0 && *part != NULL; part++) {
        wmem_strbuf_append_printf(key, "\t%s", *part);
    }
    if ((criteria & BY_SUBJECT) != 0) {
        /* Hidden names all read the same, but they are interned at different addresses. */
        wmem_strbuf_append_printf(key, "\t%p %p %p", (const void *)subject.group, (const void *)subject.client_id,
                                  (const void *)kafka_finding_topic(finding));
    }
    return wmem_strbuf_finalize(key);
}

/* Pairs the remaining entries with the remaining candidates that agree in `criteria`, in order. */
static void match(wmem_allocator_t *scope, wmem_array_t *entries, wmem_array_t *candidates, unsigned criteria)
{
    wmem_map_t *unmatched = wmem_map_new(scope, kafka_str_hash, g_str_equal);

    for (uint32_t i = kafka_list_count(entries); i-- > 0;) {
        struct entry *entry = wmem_array_index(entries, i);
        if (!entry->is_matched) {
            entry->next = wmem_map_insert(unmatched, identify(scope, entry->finding, criteria), entry);
        }
    }
    for (uint32_t i = 0; i < kafka_list_count(candidates); i++) {
        struct candidate *candidate = wmem_array_index(candidates, i);
        const char *key = candidate->old == NULL ? identify(scope, candidate->finding, criteria) : NULL;
        struct entry *entry = key != NULL ? wmem_map_lookup(unmatched, key) : NULL;
        if (entry != NULL) {
            entry->is_matched = true;
            candidate->old = entry;
            wmem_map_insert(unmatched, key, entry->next);
        }
    }
}

/* Returns the status to report, if any. `entry` describes the finding as of the previous step. */
static enum kafka_watch_status advance(struct entry *entry, const struct kafka_finding *finding, const nstime_t *now,
                                       bool is_last)
{
    const struct kafka_finding *old = entry->finding;
    bool has_grown = finding->evidence.last.frame > old->evidence.last.frame;

    if (has_grown || finding->is_ongoing || finding->count != old->count ||
        nstime_cmp(&finding->evidence.last.time, &old->evidence.last.time) > 0) {
        entry->changed = *now;
    }
    if (finding->severity < old->severity || (entry->status == KAFKA_WATCH_ENDED && has_grown)) {
        return KAFKA_WATCH_NEW;
    }
    if (entry->status != KAFKA_WATCH_NEW) {
        return KAFKA_WATCH_NONE;
    }
    if (kafka_time_between(&entry->changed, now) >= MIN_QUIET) {
        return KAFKA_WATCH_ENDED;
    }
    return is_last ? KAFKA_WATCH_ONGOING : KAFKA_WATCH_NONE;
}

static void add_folded(wmem_array_t **candidates, wmem_allocator_t *scope, wmem_array_t *findings)
{
    KAFKA_FOR_EACH (const struct kafka_finding, finding, findings) {
        kafka_list_add(candidates, scope, &(struct candidate){finding, .is_folded = true}, sizeof(struct candidate));
    }
}

static wmem_array_t *list_candidates(wmem_allocator_t *scope, wmem_array_t *findings)
{
    wmem_array_t *candidates = NULL;

    for (uint32_t i = 0; i < kafka_list_count(findings); i++) {
        const struct kafka_finding *finding = kafka_finding_at(findings, i);
        kafka_list_add(&candidates, scope, &(struct candidate){.finding = finding}, sizeof(struct candidate));
        add_folded(&candidates, scope, finding->similar);
        add_folded(&candidates, scope, finding->effects);
        KAFKA_FOR_EACH (const struct kafka_finding, effect, finding->effects) {
            add_folded(&candidates, scope, effect->similar);
        }
    }
    return candidates;
}

/* A finding that now stands for one that has been reported continues it. Its similar findings follow it in the list. */
static void match_similar(wmem_array_t *candidates)
{
    for (uint32_t i = 0; i < kafka_list_count(candidates); i++) {
        struct candidate *first = wmem_array_index(candidates, i);
        uint32_t count = first->is_folded ? 0 : kafka_list_count(first->finding->similar);
        for (uint32_t j = 1; j <= count && first->old == NULL; j++) {
            first->old = g_steal_pointer(&first[j].old);
        }
    }
}

void kafka_watch_step(struct kafka_watch *watch, wmem_allocator_t *scope, wmem_array_t *findings, const nstime_t *now,
                      bool is_last, GArray *changes)
{
    wmem_array_t *before = g_steal_pointer(&watch->entries);
    wmem_array_t *candidates = list_candidates(scope, findings);

    match(scope, before, candidates, BY_START | BY_SUBJECT);
    match(scope, before, candidates, BY_START);
    match(scope, before, candidates, BY_SUBJECT);
    match_similar(candidates);
    for (uint32_t i = 0; i < kafka_list_count(before); i++) {
        const struct entry *old = wmem_array_index(before, i);
        const struct kafka_watched change = {old->finding, KAFKA_WATCH_WITHDRAWN, true};
        g_array_append_vals(changes, &change, old->is_matched ? 0 : 1);
    }
    for (uint32_t i = 0; i < kafka_list_count(candidates); i++) {
        const struct candidate *candidate = wmem_array_index(candidates, i);
        struct entry entry = candidate->old != NULL ? *candidate->old : (struct entry){.changed = *now};
        struct kafka_watched change = {candidate->finding, KAFKA_WATCH_NEW, candidate->old != NULL};
        if (change.is_known) {
            change.status = advance(&entry, change.finding, now, is_last);
        } else if (candidate->is_folded) {
            continue; /* it is followed only if it was once reported on its own */
        }
        if (change.status != KAFKA_WATCH_NONE && (!candidate->is_folded || change.status == KAFKA_WATCH_ENDED)) {
            entry.status = change.status;
            g_array_append_val(changes, change);
        }
        entry.finding = change.finding;
        entry.is_matched = false;
        kafka_list_add(&watch->entries, scope, &entry, sizeof entry);
    }
}

const char *kafka_watch_status_name(enum kafka_watch_status status)
{
    static const char *const names[] = {[KAFKA_WATCH_NEW] = "new",
                                        [KAFKA_WATCH_ENDED] = "ended",
                                        [KAFKA_WATCH_WITHDRAWN] = "withdrawn",
                                        [KAFKA_WATCH_ONGOING] = "ongoing"};

    return names[status];
}
