/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "analyzer/findings/timeline/partition_changes.h"

#include "containers/hash.h"
#include "containers/list.h"
#include "analyzer/findings/lru.h"

#define MAX_LISTED_BROKERS   10
#define MAX_CHANGED_REPLICAS 32

/* Distinct broker IDs in ascending order. If the extra slot is used, the list ends in "and others". */
struct brokers {
    int32_t ids[MAX_LISTED_BROKERS + 1];
    uint32_t count;
};

/* The changes of one kind in one frame, which share a row. */
struct moment {
    struct kafka_timeline_event *event;
    const char *remark; /* ends the description of a change of leader */
    struct brokers from;
    struct brokers to;
    const char *inferred;                 /* text that replaces `from` and `to`, or NULL */
    const struct kafka_leadership *after; /* the state after an ISR change */
};

struct kafka_partition_changes {
    struct kafka_finding_report *report;
    wmem_array_t *all;         /* struct moment * */
    wmem_map_t *latest;        /* frame, kind and variant → struct moment */
    struct kafka_lru *members; /* set of moments and their partitions */
};

struct kafka_partition_changes *kafka_partition_changes_new(struct kafka_finding_report *report)
{
    const struct kafka_partition_changes changes = {report,
                                                    .latest = wmem_map_new(report->scope, kafka_str_hash, g_str_equal),
                                                    .members = kafka_lru_new_totals(report->scope, 0)};

    return wmem_memdup(report->scope, &changes, sizeof changes);
}

/* Adds a partition to the moment. Returns false if it was already there. */
static bool join(const struct kafka_partition_changes *changes, const struct moment *moment,
                 const struct kafka_partition *partition)
{
    return kafka_lru_add(changes->members, &(struct kafka_key){.object = moment, .partition = partition});
}

/* Adds a change to the moment with its frame, kind and `variant`. A partition that changes again starts a new one. */
static struct moment *add(struct kafka_partition_changes *changes, enum kafka_timeline_kind kind, const char *variant,
                          const struct kafka_event *change, int32_t leader)
{
    wmem_allocator_t *scope = changes->report->scope;
    char *key = wmem_strdup_printf(scope, "%u %d %s", change->at.frame, (int)kind, variant);
    struct moment *moment = wmem_map_lookup(changes->latest, key);
    const struct kafka_timeline_partition member = {change->partition, leader};

    if (moment == NULL || !join(changes, moment, change->partition)) {
        moment = wmem_new0(scope, struct moment);
        moment->event = kafka_timeline_add(changes->report, kind, &change->at, "%s", "");
        (void)join(changes, moment, change->partition);
        wmem_map_insert(changes->latest, key, moment);
        kafka_list_add(&changes->all, scope, (const void *)&moment, sizeof(struct moment *));
    }
    kafka_list_add(&moment->event->partitions, scope, &member, sizeof member);
    return moment;
}

/* Inserts a broker ID into a sorted set. Ignores it if it is negative (no broker) or present, or if the set is full. */
static void add_broker(struct brokers *set, int32_t id)
{
    uint32_t i = 0;

    while (i < set->count && set->ids[i] < id) {
        i++;
    }
    bool is_present = i < set->count && set->ids[i] == id;
    if (id < 0 || is_present || set->count >= G_N_ELEMENTS(set->ids)) {
        return;
    }
    memmove(&set->ids[i + 1], &set->ids[i], (set->count - i) * sizeof id);
    set->ids[i] = id;
    set->count++;
}

static const char *name_leader_change(const struct kafka_leadership *before, const struct kafka_leadership *after)
{
    if (after->leader < 0) {
        return "offline";
    }
    return before->leader < 0 ? "online" : "moved";
}

void kafka_partition_changes_add_leader(struct kafka_partition_changes *changes, const struct kafka_event *change,
                                        const struct kafka_leadership *before, const struct kafka_leadership *after)
{
    bool is_older = after->epoch >= 0 && after->epoch < before->epoch;
    const char *variant = name_leader_change(before, after);
    const char *remark = is_older ? " (older epoch: stale metadata or a recreated topic)" : "";
    /* Share one timeline event, a moment, with the changes in this frame that have the same variant and remark. */
    struct moment *moment =
        add(changes, KAFKA_TIMELINE_LEADER_CHANGED, wmem_strdup_printf(changes->report->scope, "%s%s", variant, remark),
            change, after->leader);

    moment->remark = remark;
    add_broker(&moment->from, before->leader);
    add_broker(&moment->to, after->leader);
}

struct kafka_timeline_event *kafka_partition_changes_add_inferred(struct kafka_partition_changes *changes,
                                                                  const struct kafka_event *change, const char *from,
                                                                  const char *to, int32_t leader)
{
    const char *move = wmem_strdup_printf(changes->report->scope, "from %s to %s", from, to);
    struct moment *moment = add(changes, KAFKA_TIMELINE_LEADER_CHANGED, move, change, leader);

    moment->inferred = move;
    moment->remark = " (inferred from the traffic)";
    return moment->event;
}

/* Adds a change for each replica that joined or left the ISR. */
void kafka_partition_changes_add_isr(struct kafka_partition_changes *changes, const struct kafka_event *change,
                                     const struct kafka_leadership *before, const struct kafka_leadership *after)
{
    uint32_t i = 0;
    uint32_t j = 0;
    uint32_t count = 0;

    /* Walk both ascending lists together. An ID that only one of them has is a change. */
    while (count < MAX_CHANGED_REPLICAS && (i < before->isr_count || j < after->isr_count)) {
        int64_t old_id = i < before->isr_count ? before->isr[i] : INT64_MAX;
        int64_t new_id = j < after->isr_count ? after->isr[j] : INT64_MAX;
        int32_t id = (int32_t)MIN(old_id, new_id);
        if (old_id <= new_id) {
            i++;
        }
        if (new_id <= old_id) {
            j++;
        }
        if (old_id == new_id || id < 0) {
            continue;
        }
        count++;
        const char *identity = wmem_strdup_printf(changes->report->scope, "replica %d", id);
        bool has_left = old_id < new_id;
        /* Share one timeline event, a moment, among this replica's partitions. The -1 means no new leader. */
        struct moment *moment =
            add(changes, has_left ? KAFKA_TIMELINE_ISR_SHRUNK : KAFKA_TIMELINE_ISR_EXPANDED, identity, change, -1);
        moment->after = after;
        moment->event->broker = id;
        moment->event->identity = identity;
        moment->event->state = has_left ? "out-of-sync" : "in-sync";
    }
}

/* Returns "none", "broker 1" or "brokers 1, 2 and 3". A long list ends in "and others". */
static const char *describe_brokers(wmem_allocator_t *scope, const int32_t *ids, uint32_t count)
{
    if (count == 0) {
        return "none";
    }
    wmem_strbuf_t *text = wmem_strbuf_new(scope, "");
    wmem_strbuf_append_printf(text, "broker%s %d", kafka_plural(count), ids[0]);
    for (uint32_t i = 1; i < MIN(count, MAX_LISTED_BROKERS); i++) {
        wmem_strbuf_append_printf(text, "%s%d", i + 1 < count ? ", " : " and ", ids[i]);
    }
    if (count > MAX_LISTED_BROKERS) {
        wmem_strbuf_append(text, " and others");
    }
    return wmem_strbuf_get_str(text);
}

/*
 * Sets the broker and state of the event for the leader changes in one frame, and returns "from ... to ...". The broker
 * is the new leader or, without one, the old one. It is -1 if there are several.
 */
static const char *complete_leader(wmem_allocator_t *scope, const struct moment *moment)
{
    struct kafka_timeline_event *event = moment->event;
    const struct brokers *concerned = moment->to.count > 0 ? &moment->to : &moment->from;

    event->broker = concerned->count == 1 ? concerned->ids[0] : -1;
    event->identity = "leader";
    if (moment->to.count == 0) {
        event->state = "none";
    } else if (moment->to.count == 1) {
        event->state = kafka_timeline_broker(scope, event);
    } else {
        event->state = "several";
    }
    return wmem_strdup_printf(scope, "from %s to %s", describe_brokers(scope, moment->from.ids, moment->from.count),
                              describe_brokers(scope, moment->to.ids, moment->to.count));
}

void kafka_partition_changes_finish(const struct kafka_partition_changes *changes)
{
    wmem_allocator_t *scope = changes->report->scope;

    KAFKA_FOR_EACH (const struct moment, moment, changes->all) {
        struct kafka_timeline_event *event = moment->event;
        uint32_t count = kafka_list_count(event->partitions);
        const char *whose = count > 1 ? wmem_strdup_printf(scope, " of %u partitions", count) : "";
        if (event->kind == KAFKA_TIMELINE_LEADER_CHANGED) {
            const char *move = moment->inferred != NULL ? moment->inferred : complete_leader(scope, moment);
            event->description = wmem_strdup_printf(scope, "leader%s changed %s%s", whose, move, moment->remark);
        } else {
            const char *rest =
                count > 1 ? whose
                          : wmem_strdup_printf(scope, ", which now has %s",
                                               describe_brokers(scope, moment->after->isr, moment->after->isr_count));
            event->description = wmem_strdup_printf(scope, "broker %d %s the ISR%s", event->broker,
                                                    event->kind == KAFKA_TIMELINE_ISR_SHRUNK ? "left" : "joined", rest);
        }
    }
}
