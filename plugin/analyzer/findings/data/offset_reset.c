/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * offset-reset: a consumer does not continue where its group had stopped.
 *
 * Reports the jumps that history/fetch/skips.h finds, except the seeks of a running consumer. They are summed by
 * client, partition and title. The titles say "skipped" only for offsets that the tables count as skipped.
 */
#include "analyzer/findings/detector.h"
#include "history/fetch/predecessor.h"
#include "history/fetch/skips.h"
#include "wire/schema/errors.h"

enum title {
    SKIPPED,
    WENT_BACK,
    AFTER_COMMIT,       /* another member may have read the offsets */
    BEFORE_PREDECESSOR, /* the new group may be another application */
    AFTER_PREDECESSOR,
};

/* The jumps of one client in one partition that have the same title. */
struct reset {
    enum title title;
    struct kafka_jump first;
    int64_t total;   /* offsets in all jumps */
    int64_t deleted; /* skipped offsets below the log start offset */
    unsigned times;
    bool was_rejected;
    struct kafka_evidence evidence;
};

struct state {
    wmem_array_t *jumps; /* struct kafka_jump *, which the history owns; or NULL */
};

static void *create(struct kafka_history *history)
{
    return wmem_new0(history->scope, struct state);
}

static bool is_reset(const struct kafka_jump *jump)
{
    return jump->cause != KAFKA_JUMP_NONE && jump->cause != KAFKA_JUMP_SEEK;
}

static void on_set(void *context, const struct kafka_decoded *message, const struct kafka_record_set *set)
{
    struct state *state = context;

    if (set->jump != NULL && is_reset(set->jump)) {
        kafka_list_add(&state->jumps, message->history->scope, (const void *)&set->jump, sizeof(void *));
    }
}

/*
 * The tracker cannot match a lookup by name with a fetch by topic ID until the two are linked. Requests the warning
 * about late names if a group without a commit follows another, because that may then go unnoticed.
 */
static void on_message(void *state G_GNUC_UNUSED, const struct kafka_decoded *message)
{
    if (message->info.api_key != KAFKA_API_OFFSET_FETCH || message->info.is_request) {
        return;
    }
    KAFKA_FOR_EACH_ITEM (item, message) {
        const struct kafka_group *group = item->group != NULL ? item->group : message->sender->group;
        bool lacks_commit = item->has_offset && item->offset < 0;
        if (lacks_commit && kafka_has_other_group(message->history->model, group, item->partition)) {
            kafka_backlogs_note_topic(message->history, item->partition->topic);
        }
    }
}

static enum title choose_title(const struct kafka_jump *jump)
{
    if (jump->skipped > 0) {
        return SKIPPED;
    }
    if (jump->cause == KAFKA_JUMP_HANDOVER) {
        return jump->to > jump->from ? AFTER_PREDECESSOR : BEFORE_PREDECESSOR;
    }
    return jump->to > jump->from ? AFTER_COMMIT : WENT_BACK;
}

static void add_jump(struct kafka_lru *resets, const struct kafka_jump *jump)
{
    enum title title = choose_title(jump);
    struct kafka_key key = {.partition = jump->partition, .client = jump->client, .category = title};

    /* The client of a handover may stand for several applications. */
    key.group = jump->cause == KAFKA_JUMP_HANDOVER ? jump->group : NULL;
    struct reset *reset = kafka_lru_get(resets, &key);
    if (reset->times++ == 0) {
        reset->title = title;
        reset->first = *jump;
    }
    reset->total = kafka_add64(reset->total, ABS(jump->to - jump->from));
    if (jump->skipped > 0) {
        reset->deleted = kafka_add64(reset->deleted, CLAMP(jump->log_start, jump->from, jump->to) - jump->from);
    }
    reset->was_rejected |= jump->cause == KAFKA_JUMP_OUT_OF_RANGE;
    kafka_evidence_add(&reset->evidence, &jump->since);
    kafka_evidence_add_frame(&reset->evidence, jump->exchange->request_frame);
    kafka_evidence_add(&reset->evidence, &jump->at);
}

/* Describes a consumer that was to start at an offset outside the log. */
static void describe_outside_log(const struct kafka_finding_report *report, struct kafka_finding *finding,
                                 const struct reset *reset)
{
    if (reset->deleted == 0) {
        if (reset->was_rejected) {
            kafka_finding_observe(report, finding, "It had received OFFSET_OUT_OF_RANGE");
        }
        finding->advice = KAFKA_ADVICE_OFFSET_RESET_OUT_OF_RANGE;
    } else if (reset->deleted < reset->total) {
        kafka_finding_explain(
            report, finding,
            "The records at its position were deleted, and it did not resume at the oldest remaining one");
    }
}

static void describe_cause(const struct kafka_finding_report *report, struct kafka_finding *finding,
                           const struct reset *reset)
{
    const struct kafka_jump *jump = &reset->first;
    enum kafka_finding_severity severity = reset->title == WENT_BACK ? KAFKA_FINDING_NOTE : KAFKA_FINDING_WARNING;

    switch (jump->cause) {
    case KAFKA_JUMP_NO_COMMIT:
        kafka_finding_explain(report, finding, "The group had no committed offset%s",
                              jump->wants_latest ? ", and asked for the latest offset" : "");
        finding->advice = KAFKA_ADVICE_OFFSET_RESET_UNCOMMITTED;
        finding->severity = severity;
        break;
    case KAFKA_JUMP_LOST_COMMIT:
        kafka_finding_observe(report, finding, "It no longer found the offset that it had committed");
        finding->advice = KAFKA_ADVICE_OFFSET_RESET_NO_COMMIT;
        finding->severity = severity;
        break;
    case KAFKA_JUMP_NEW_GROUP:
        kafka_finding_explain(report, finding, "It found no committed offset under its new group ID, %s",
                              jump->group->id);
        finding->advice = KAFKA_ADVICE_OFFSET_RESET_NEW_GROUP;
        finding->severity = severity;
        break;
    case KAFKA_JUMP_PAST_COMMIT:
        if (reset->deleted == 0) {
            kafka_finding_observe(report, finding, "It did not start at its committed offset");
            finding->advice = KAFKA_ADVICE_OFFSET_RESET_SEEK;
            finding->severity = KAFKA_FINDING_NOTE;
        } else {
            describe_outside_log(report, finding, reset);
        }
        break;
    default:
        describe_outside_log(report, finding, reset);
        break;
    }
}

/* Returns the group that lost its position, or NULL if it is unknown. */
static const struct kafka_group *find_group(const struct kafka_jump *jump)
{
    if (jump->predecessor != NULL) {
        return jump->predecessor->group;
    }
    return jump->group != NULL ? jump->group : kafka_client_group(jump->client);
}

/* Returns the words of the title between the consumer and the partition, such as "skipped 7 offsets". */
static const char *describe_jump(const struct kafka_finding_report *report, const struct reset *reset)
{
    const char *distance = kafka_describe_count(report, reset->total, "offset");

    switch (reset->title) {
    case SKIPPED:
        return wmem_strdup_printf(report->scope, "skipped %s", distance);
    case AFTER_COMMIT:
        return wmem_strdup_printf(report->scope, "started %s after its commit", distance);
    default:
        return wmem_strdup_printf(report->scope, "went back %s", distance);
    }
}

/*
 * Adds and returns the finding for a client whose position in a partition jumped, so that it skipped or reread offsets.
 * The title sums all jumps in `reset`, and the details describe the first.
 */
static struct kafka_finding *report_reset(struct kafka_finding_report *report, const struct reset *reset)
{
    const struct kafka_jump *jump = &reset->first;
    const struct kafka_key key = {.partition = jump->partition, .client = jump->client, .group = find_group(jump)};
    const char *name = key.group != NULL ? key.group->id : kafka_name_client(key.client);
    const char *times = reset->times > 1 ? wmem_strdup_printf(report->scope, " %u times, first", reset->times) : "";

    struct kafka_finding *finding = kafka_finding_add(
        report, KAFKA_FINDING_OFFSET_RESET, &key, &reset->evidence, "%s%s %s in %s", key.group != NULL ? "Group " : "",
        name, describe_jump(report, reset), kafka_describe_partition(report, key.partition));
    kafka_finding_observe(report, finding, "The position of %s was reset%s from %" PRId64 " to %" PRId64,
                          kafka_describe_client(report, key.client), times, jump->from, jump->to);
    if (reset->deleted == reset->total) {
        kafka_finding_observe(report, finding, "These offsets were already deleted");
    } else if (reset->deleted > 0) {
        kafka_finding_observe(report, finding, "%" PRId64 " of these offsets were already deleted", reset->deleted);
    }
    finding->error = reset->was_rejected || reset->deleted > 0 ? KAFKA_ERROR_OFFSET_OUT_OF_RANGE : 0;
    describe_cause(report, finding, reset);
    return finding;
}

/* Reports a new group that may be another application, or whose predecessor may have read further. */
static struct kafka_finding *report_handover(struct kafka_finding_report *report, const struct reset *reset)
{
    const struct kafka_jump *jump = &reset->first;
    const struct kafka_key key = {.partition = jump->partition, .client = jump->client, .group = jump->group};
    const struct kafka_frame_time stopped = kafka_group_last_seen(jump->predecessor);
    int64_t gap = kafka_time_between(&stopped.time, &jump->at.time);
    const char *old = jump->predecessor->group->id;
    const char *direction = reset->title == BEFORE_PREDECESSOR ? "before" : "after";
    bool is_earliest = jump->to == jump->log_start;
    struct kafka_evidence evidence = reset->evidence;

    kafka_evidence_add(&evidence, &stopped);
    struct kafka_finding *finding =
        kafka_finding_add(report, KAFKA_FINDING_OFFSET_RESET, &key, &evidence,
                          "New group %s started %s %s the position of group %s in %s", key.group->id,
                          kafka_describe_count(report, reset->total, "offset"), direction, old,
                          kafka_describe_partition(report, key.partition));
    kafka_finding_observe(report, finding, "%s found no committed offset, and started at %s %" PRId64,
                          kafka_describe_client(report, key.client), is_earliest ? "the earliest offset," : "offset",
                          jump->to);
    kafka_finding_observe(report, finding, "The last visible member of %s stopped at offset %" PRId64 ", %s %s", old,
                          jump->from, kafka_describe_duration(report, ABS(gap)), gap >= 0 ? "earlier" : "later");
    finding->advice = KAFKA_ADVICE_OFFSET_RESET_HANDOVER;
    finding->severity = KAFKA_FINDING_NOTE;
    return finding;
}

static void report_findings(const void *context, struct kafka_finding_report *report)
{
    const struct state *state = context;
    struct kafka_lru *resets = kafka_lru_new_totals(report->scope, sizeof(struct reset));

    KAFKA_FOR_EACH (const struct kafka_jump, each, state->jumps) {
        const struct kafka_jump jump = kafka_jump_resolve(report->history->model, each);
        if (is_reset(&jump) && jump.to != jump.from) {
            add_jump(resets, &jump);
        }
    }
    for (const struct reset *reset = NULL; (reset = kafka_lru_next(resets, reset)) != NULL;) {
        bool is_handover = reset->first.cause == KAFKA_JUMP_HANDOVER;
        struct kafka_finding *finding = is_handover ? report_handover(report, reset) : report_reset(report, reset);
        finding->offset = reset->first.from;
        finding->count = reset->total;
    }
}

const struct kafka_detector kafka_offset_reset_detector = {
    .create = create,
    .on_message = on_message,
    .on_set = on_set,
    .report = report_findings,
};
