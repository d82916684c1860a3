/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * offset-reset: a consumer's position is outside the log, and it continues elsewhere. Some clients learn this from
 * OFFSET_OUT_OF_RANGE. Others compare the committed offset with ListOffsets and never provoke an error.
 */
#include "findings/detector.h"
#include "findings/data/place.h"
#include "history/group/offsets.h"
#include "containers/list.h"
#include "wire/schema/errors.h"

/* Where a consumer should continue in a partition. */
struct position {
    int64_t offset;
    struct kafka_frame_time at;
    const char *group;                      /* that committed the offset, or NULL */
    const struct kafka_connection *refused; /* where it was out of range, or NULL */
};

/* The group that a client's requests name. */
struct membership {
    const char *group;
    bool is_ambiguous;
};

/* The resets of one consumer in one partition and direction. The offsets are those of the first. */
struct reset {
    const struct kafka_sender *sender;
    const char *group;
    int64_t from;
    int64_t to;
    int64_t total;   /* offsets skipped, or gone back */
    int64_t deleted; /* skipped offsets before the log start offset */
    int64_t last_to;
    unsigned times;
    bool was_refused;
    struct kafka_evidence evidence;
};

struct state {
    struct kafka_lru *positions;
    struct kafka_lru *memberships;
    struct kafka_lru *resets;
    struct kafka_lru *readers; /* set of the partitions that each connection has fetched */
};

static void *create(struct kafka_history *history)
{
    struct state *state = wmem_new(history->scope, struct state);

    state->positions = kafka_lru_new(history, sizeof(struct position), KAFKA_LRU_LIMIT);
    state->memberships = kafka_lru_new_window(history, sizeof(struct membership), KAFKA_LRU_LIMIT);
    state->resets = kafka_lru_new(history, sizeof(struct reset), KAFKA_LRU_LIMIT);
    state->readers = kafka_lru_new_window(history, 1, KAFKA_LRU_LIMIT);
    return state;
}

static void on_message(void *context, const struct kafka_observation *seen)
{
    const struct state *state = context;

    if (seen->info.is_request && seen->sender->group != NULL) {
        const struct kafka_key key = kafka_place_key(seen->sender, NULL, 0);
        struct membership *membership = kafka_lru_get(state->memberships, &key);
        membership->is_ambiguous |= membership->group != NULL && membership->group != seen->sender->group;
        membership->group = seen->sender->group;
    }
    if (seen->info.is_request || seen->info.api_key != KAFKA_API_OFFSET_FETCH) {
        return;
    }
    for (uint32_t i = 0; i < kafka_list_count(seen->state->offsets); i++) {
        const struct kafka_group_offset *committed = wmem_array_index(seen->state->offsets, i);
        const struct kafka_topic_partition named = kafka_named_partition(committed->partition);
        const struct kafka_topic_partition *at = &named;
        if (committed->offset < 0 || at->topic == NULL) {
            continue;
        }
        const struct kafka_key key = kafka_place_key(
            seen->sender, kafka_topic_intern_name(seen->history->model->topics, &at->topic->ref), at->partition);
        struct position *position = kafka_lru_get(state->positions, &key);
        if (position->refused == NULL) {
            const struct kafka_name group = committed->group->name;
            *position =
                (struct position){committed->offset, seen->info.at, kafka_subject_intern(seen->history, group), NULL};
        }
    }
}

static bool is_reset(const struct position *position, const struct kafka_record_set *set)
{
    if (position->offset == set->fetch_offset) {
        return false;
    }
    if (position->refused != NULL) {
        /* Without a commit, offset 0 is a way to ask for the beginning. */
        return position->offset > 0 || position->group != NULL;
    }
    return position->offset < set->log_start_offset && position->offset < set->fetch_offset;
}

static void add_reset(const struct state *state, const struct kafka_observation *seen,
                      const struct kafka_record_set *set, struct kafka_key key, const struct position *position)
{
    int64_t from = position->offset;
    int64_t to = set->fetch_offset;

    key.numbers[1] = to > from;
    key = kafka_place_locate(state->resets, key, seen, set);
    struct reset *reset = kafka_lru_get(state->resets, &key);
    if (reset->times++ == 0) {
        *reset = (struct reset){seen->sender, position->group, from, to, .times = 1};
    } else if (to > from) {
        from = CLAMP(reset->last_to, from, to); /* A restart without a commit skips the same offsets again. */
    }
    reset->last_to = to;
    reset->total = kafka_add64(reset->total, ABS(to - from));
    reset->deleted = kafka_add64(reset->deleted, MAX(MIN(set->log_start_offset, to), from) - from);
    reset->was_refused |= position->refused != NULL;
    kafka_evidence_add(&reset->evidence, &position->at);
    kafka_evidence_add_frame(&reset->evidence, seen->exchange->request_frame);
    kafka_evidence_add(&reset->evidence, &seen->info.at);
}

/* Distinguishes the consumer that has this position from others that share its client ID and were reading all along. */
static bool is_same_consumer(const struct state *state, const struct kafka_key *reader, const struct position *position)
{
    return kafka_lru_find(state->readers, reader) == NULL || reader->refs[1] == position->refused;
}

static void on_set(void *context, const struct kafka_observation *seen, const struct kafka_record_set *set,
                   const struct kafka_topic *topic)
{
    const struct state *state = context;

    if (set->origin != KAFKA_SET_FETCH || set->is_replication || set->fetch_offset < 0) {
        return;
    }
    const struct kafka_key key =
        kafka_place_locate(state->positions, kafka_place_key(seen->sender, topic, set->ref.partition), seen, set);
    const struct kafka_key reader = {{topic, seen->connection}, {set->ref.partition}};
    struct position *position = kafka_lru_find(state->positions, &key);
    if (set->error == KAFKA_ERROR_OFFSET_OUT_OF_RANGE && (position == NULL || position->refused == NULL)) {
        position = kafka_lru_get(state->positions, &key);
        *position = (struct position){set->fetch_offset, seen->info.at, position->group, seen->connection};
    }
    if (set->error != 0) {
        return;
    }
    if (position != NULL && seen->exchange->request_frame > position->at.frame &&
        is_same_consumer(state, &reader, position)) {
        if (is_reset(position, set)) {
            add_reset(state, seen, set, key, position);
        }
        kafka_lru_remove(state->positions, &key);
    }
    (void)kafka_lru_get(state->readers, &reader);
}

static const char *describe_deleted(const struct kafka_finding_report *report, const struct reset *reset)
{
    if (reset->deleted == reset->total) {
        return " (already deleted)";
    }
    return reset->deleted > 0 ? wmem_strdup_printf(report->scope, " (%" PRId64 " already deleted)", reset->deleted)
                              : "";
}

static void report_resets(const void *context, struct kafka_finding_report *report)
{
    const struct state *state = context;

    for (const struct reset *reset = NULL; (reset = kafka_lru_next(state->resets, reset)) != NULL;) {
        const struct kafka_key *key = kafka_lru_key(reset);
        const struct kafka_key client = kafka_place_key(reset->sender, NULL, 0);
        const struct membership *membership = kafka_lru_find(state->memberships, &client);
        const char *group =
            reset->group == NULL && membership != NULL && !membership->is_ambiguous ? membership->group : reset->group;
        struct kafka_finding *finding = kafka_finding_add(
            report, KAFKA_FINDING_OFFSET_RESET, &reset->evidence,
            "%s%s%s %s %" PRId64 " offset%s%s in %s when its position was reset%s from %" PRId64 " to %" PRId64,
            kafka_describe_client(report, reset->sender), group != NULL ? " in group " : "", group != NULL ? group : "",
            reset->to > reset->from ? "skipped" : "went back", reset->total, kafka_plural(reset->total),
            describe_deleted(report, reset), kafka_place_name(report, key),
            reset->times > 1 ? wmem_strdup_printf(report->scope, " %u times, first", reset->times) : "", reset->from,
            reset->to);
        kafka_place_describe(report, finding, key, reset->from, reset->total);
        finding->group = group;
        finding->is_likely = !reset->was_refused;
        finding->error = KAFKA_ERROR_OFFSET_OUT_OF_RANGE;
    }
}

const struct kafka_detector kafka_offset_reset_detector = {
    .create = create, .on_message = on_message, .on_set = on_set, .report = report_resets};
