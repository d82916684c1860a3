/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * offset-reset: a consumer's position is outside the log, and it continues elsewhere. Some clients learn this from
 * OFFSET_OUT_OF_RANGE. Others compare the committed offset with ListOffsets and never provoke an error. The same
 * happens if a consumer no longer finds the offset that it has committed, or restarts without ever committing.
 * The expected position of each client in a partition comes from an offset lookup, an assignment or a rejected fetch.
 * is_reset() compares it with the next successful fetch, unless fetches in between may be missing from the capture.
 * Restarts without a commit come from history/fetch/skips.h. Resets are summed by client, partition and direction.
 */
#include "findings/detector.h"
#include "history/fetch/skips.h"
#include "model/partitions.h"
#include "model/progress.h"
#include "net/connections.h"
#include "wire/schema/errors.h"

/* Where a consumer should continue in a partition. */
struct position {
    int64_t offset;
    struct kafka_frame_time at;
    const struct kafka_group *group;         /* that committed the offset, or NULL */
    const struct kafka_connection *rejected; /* where it was out of range, or NULL */
    const struct kafka_group *successor;     /* the group in which it then found no offset, or NULL */
    bool is_member;                          /* the partition had been assigned to a member in the capture */
    bool is_uncommitted;                     /* the group had only fetched up to the offset */
};

/* The resets of one consumer in one partition and direction. The offsets are those of the first. */
struct reset {
    const struct kafka_group *group;
    int64_t from;
    int64_t to;
    int64_t total;   /* offsets skipped, or gone back */
    int64_t deleted; /* skipped offsets before the log start offset */
    int64_t last_to;
    unsigned times;
    bool was_rejected;
    const struct kafka_group *successor;  /* as in struct position */
    const struct kafka_skip *uncommitted; /* the first skip, if the group had no commit; otherwise NULL */
    struct kafka_evidence evidence;
};

/* A committed offset that a client looked up, or the answer to its Fetch request for one partition. */
struct input {
    struct kafka_occurrence response;
    const struct kafka_group *group; /* NULL for a Fetch response */
    int64_t offset;
    int64_t log_start_offset;
    uint32_t unseen_frame; /* of a Fetch response: up to here, the consumer may have fetched unseen */
    bool is_out_of_range;
    bool is_member;                /* of a lookup, as in struct position */
    bool is_commit;                /* of the client itself, instead of a lookup */
    const struct kafka_skip *skip; /* of a Fetch response, or NULL */
};

struct state {
    const struct kafka_model *model;
    struct kafka_backlog *backlog;
    struct kafka_lru *positions; /* by partition and client */
    struct kafka_lru *commits;   /* by partition and client */
    struct kafka_lru *resets;    /* by partition, client and direction */
    struct kafka_lru *readers;   /* set of the partitions that each connection has fetched */
};

static bool is_reset(const struct position *position, const struct input *fetch)
{
    if (position->offset == fetch->offset || fetch->unseen_frame > position->at.frame) {
        return false;
    }
    if (position->rejected != NULL) {
        /* Ignore offset 0 without a commit, which is a way to ask for the beginning. */
        bool has_position = position->offset > 0 || position->group != NULL;
        /* Ignore an unknown skip: a member outside the capture may have had the partition since the rejection. */
        return has_position && (fetch->skip == NULL || !fetch->skip->is_unknown);
    }
    bool is_start =
        position->is_member &&
        kafka_time_between(&position->at.time, &fetch->response.exchange->request_time) <= KAFKA_MAX_START_DELAY;
    return position->successor != NULL ||
           (position->offset < fetch->offset && (position->offset < fetch->log_start_offset || is_start));
}

enum direction { BACKWARD, FORWARD };

static void add_reset(const struct state *state, const struct input *fetch, struct kafka_key key,
                      const struct position *position)
{
    int64_t from = position->offset;
    int64_t to = fetch->offset;

    key.category = to > from ? FORWARD : BACKWARD;
    struct reset *reset = kafka_lru_get(state->resets, &key);
    if (reset->times++ == 0) {
        *reset = (struct reset){position->group, from, to, .times = 1, .successor = position->successor};
        reset->uncommitted = position->is_uncommitted ? fetch->skip : NULL;
    } else if (to > from) {
        from = CLAMP(reset->last_to, from, to); /* Count offsets once, even if each restart skips them. */
    }
    reset->last_to = to;
    reset->total = kafka_add64(reset->total, ABS(to - from));
    reset->deleted = kafka_add64(reset->deleted, MAX(MIN(fetch->log_start_offset, to), from) - from);
    reset->was_rejected |= position->rejected != NULL;
    kafka_evidence_add(&reset->evidence, &position->at);
    kafka_evidence_add_frame(&reset->evidence, fetch->response.exchange->request_frame);
    kafka_evidence_add(&reset->evidence, &fetch->response.at);
}

/*
 * Returns whether the fetch is from the consumer with this position, and not from one with the same client ID that was
 * already reading the partition.
 */
static bool is_same_consumer(const struct state *state, const struct kafka_key *reader, const struct position *position)
{
    return kafka_lru_find(state->readers, reader) == NULL || reader->connection == position->rejected;
}

static void process(void *context, const void *data)
{
    const struct state *state = context;
    const struct input *input = data;
    const struct kafka_occurrence *response = &input->response;
    const struct kafka_key key = {.partition = response->partition, .client = response->client};
    const struct kafka_key reader = {.partition = response->partition, .connection = response->connection};
    struct position *position = kafka_lru_find(state->positions, &key);

    /* Drop the position once the consumer commits, or continues at the right offset. */
    if (position != NULL && position->rejected == NULL &&
        (input->is_commit || (input->group == NULL && !input->is_out_of_range && input->offset == position->offset))) {
        kafka_lru_remove(state->positions, g_steal_pointer(&position));
    }
    if (input->is_commit) {
        *(struct position *)kafka_lru_get(state->commits, &key) =
            (struct position){input->offset, response->at, .group = input->group};
        return;
    }
    if (input->group != NULL && input->offset < 0) {
        const struct position *commit = kafka_lru_find(state->commits, &key);
        if (commit != NULL) {
            *(struct position *)kafka_lru_get(state->positions, &key) =
                (struct position){commit->offset, response->at, commit->group, .successor = input->group};
        }
        return;
    }
    if (input->group != NULL || input->is_out_of_range) {
        struct position *known = kafka_lru_get(state->positions, &key);
        /* Keep a rejected position until the client finds a different commit. */
        if (known->rejected == NULL || (input->group != NULL && input->offset != known->offset)) {
            *known = input->is_out_of_range ? (struct position){input->offset, response->at, known->group,
                                                                .rejected = response->connection}
                                            : (struct position){input->offset, response->at, .group = input->group,
                                                                .is_member = input->is_member};
        }
        return;
    }
    if (position != NULL && response->exchange->request_frame > position->at.frame &&
        is_same_consumer(state, &reader, position)) {
        if (is_reset(position, input)) {
            add_reset(state, input, key, position);
        }
        kafka_lru_remove(state->positions, position);
    } else if (position != NULL && response->exchange->request_frame > position->at.frame) {
        position->is_member = false; /* Allow a jump: it may have kept the partition and be past its commit. */
    } else if (input->skip != NULL && input->skip->count > 0 && input->skip->no_commit.frame != 0) {
        add_reset(state, input, key,
                  &(struct position){input->offset - input->skip->count, input->skip->no_commit, input->skip->group,
                                     .is_uncommitted = true});
    }
    (void)kafka_lru_get(state->readers, &reader);
}

static void *create(struct kafka_history *history)
{
    struct state *state = wmem_new0(history->scope, struct state);

    state->model = history->model;
    state->backlog = kafka_backlog_new(history, sizeof(struct input), process, state);
    kafka_backlog_allow_delay(state->backlog);
    state->positions = kafka_lru_new(history, sizeof(struct position), KAFKA_LRU_LIMIT);
    state->commits = kafka_lru_new_window(history, sizeof(struct position), KAFKA_LRU_LIMIT);
    state->resets = kafka_lru_new(history, sizeof(struct reset), KAFKA_LRU_LIMIT);
    state->readers = kafka_lru_new_window(history, 0, KAFKA_LRU_LIMIT);
    return state;
}

/*
 * Queues the known commits of a member's partitions as its positions, because a member that seeks need not look them
 * up. The member must have been seen to join. Otherwise it may be ahead of its commits.
 */
static void track_assignment(const struct state *state, const struct kafka_event *event)
{
    for (uint32_t i = 0; i < kafka_list_count(event->member->assignment); i++) {
        const struct kafka_assigned *assigned = wmem_array_index(event->member->assignment, i);
        struct kafka_event about = *event;
        about.partition = assigned->is_task ? NULL : kafka_partition_intern(state->model->topics, &assigned->ref);
        const struct kafka_mark commit =
            about.partition != NULL ? kafka_group_progress(state->model, event->group, about.partition).committed
                                    : (struct kafka_mark){0};
        if (commit.at.frame > kafka_drops_frame(&event->group->unreadable) && commit.offset >= 0) {
            kafka_backlog_add(state->backlog, &(struct input){kafka_occurrence_of(&about), event->group,
                                                              .offset = commit.offset, .is_member = true});
        }
    }
}

static void on_event(void *context, const struct kafka_event *event)
{
    const struct state *state = context;

    if (event->kind == KAFKA_EVENT_ASSIGNMENT_CHANGED && event->sender != NULL && event->member->join != NULL) {
        track_assignment(state, event);
    } else if (event->kind == KAFKA_EVENT_OFFSET_FETCHED ||
               (event->kind == KAFKA_EVENT_OFFSET_COMMITTED && event->member != NULL)) {
        kafka_backlog_add(
            state->backlog,
            &(struct input){kafka_occurrence_of(event), event->group, .offset = event->offset.value,
                            .is_member =
                                kafka_group_progress(state->model, event->group, event->partition).owner != NULL,
                            .is_commit = event->kind == KAFKA_EVENT_OFFSET_COMMITTED});
    }
}

/* Queues the lookups that found no offset, because the model publishes no event for them. */
static void on_message(void *context, const struct kafka_decoded *message)
{
    const struct state *state = context;

    if (message->info.api_key != KAFKA_API_OFFSET_FETCH || message->info.is_request ||
        kafka_contents(message)->has_errors) {
        return;
    }
    KAFKA_FOR_EACH_ITEM (item, message) {
        const struct kafka_group *group = item->group != NULL ? item->group : message->sender->group;
        if (item->has_offset && item->offset < 0 && group != NULL && item->partition->topic != NULL) {
            kafka_backlog_add(state->backlog,
                              &(struct input){kafka_occurrence_in(message, item->partition), group, .offset = -1});
        }
    }
}

static void on_set(void *context, const struct kafka_decoded *message, const struct kafka_record_set *set)
{
    const struct state *state = context;
    bool is_out_of_range = set->error == KAFKA_ERROR_OFFSET_OUT_OF_RANGE;

    if (set->origin == KAFKA_SET_FETCH && !set->is_replication && set->fetch_offset >= 0 &&
        (set->error == 0 || is_out_of_range)) {
        /* Treat a leader change like missing messages, because the previous leader may be outside the capture. */
        uint32_t unseen_frame =
            MAX(MAX(kafka_drops_frame(&message->sender->client->unreadable), message->connection->lost_frame),
                kafka_partition_leadership(set->partition)->leader_frame);
        kafka_backlog_add(state->backlog, &(struct input){kafka_occurrence_in(message, set->partition), NULL,
                                                          set->fetch_offset, set->log_start_offset, unseen_frame,
                                                          .is_out_of_range = is_out_of_range, .skip = set->skip});
    }
}

static void describe_cause(const struct kafka_finding_report *report, struct kafka_finding *finding,
                           const struct reset *reset)
{
    if (reset->deleted > 0) {
        kafka_finding_observe(report, finding, "%s were already deleted",
                              reset->deleted == reset->total
                                  ? "These offsets"
                                  : wmem_strdup_printf(report->scope, "%" PRId64 " of these offsets", reset->deleted));
    }
    if (reset->uncommitted != NULL) {
        finding->severity = KAFKA_FINDING_WARNING;
        finding->advice = KAFKA_ADVICE_OFFSET_RESET_UNCOMMITTED;
        kafka_finding_explain(report, finding, "The group had no committed offset%s",
                              reset->uncommitted->wants_latest ? ", and asked for the latest offset" : "");
    } else if (reset->successor != NULL) {
        finding->severity = reset->to > reset->from ? KAFKA_FINDING_WARNING : KAFKA_FINDING_NOTE;
        if (reset->successor == reset->group) {
            kafka_finding_observe(report, finding, "It no longer found the offset that it had committed");
            finding->advice = KAFKA_ADVICE_OFFSET_RESET_NO_COMMIT;
        } else {
            kafka_finding_explain(report, finding, "It found no committed offset under its new group ID, %s",
                                  reset->successor->id);
            finding->advice = KAFKA_ADVICE_OFFSET_RESET_NEW_GROUP;
        }
    } else if (reset->deleted > 0 && reset->deleted < reset->total) {
        kafka_finding_explain(
            report, finding,
            "The records at its position were deleted, and it did not resume at the oldest remaining one");
    } else if (reset->deleted == 0 && reset->was_rejected) {
        kafka_finding_observe(report, finding, "It had received OFFSET_OUT_OF_RANGE");
        finding->advice = KAFKA_ADVICE_OFFSET_RESET_OUT_OF_RANGE;
    } else if (reset->deleted == 0) {
        kafka_finding_observe(report, finding, "It did not start at its committed offset");
        finding->advice = KAFKA_ADVICE_OFFSET_RESET_SEEK;
        finding->severity = KAFKA_FINDING_NOTE;
    }
}

/* Returns whether the group that committed the offset was still running, so that two consumers share a client ID. */
static bool continues(const struct kafka_finding_report *report, const struct reset *reset)
{
    const GList *newest = reset->group->active.tail;
    const struct kafka_mark commit =
        kafka_group_progress(report->history->model, reset->group, kafka_lru_key(reset)->partition).committed;
    uint32_t answered = newest != NULL ? ((const struct kafka_member *)newest->data)->answered.frame : 0;

    return MAX(commit.at.frame, answered) > reset->evidence.first.frame;
}

static void report_resets(const void *context, struct kafka_finding_report *report)
{
    const struct state *state = context;

    for (const struct reset *reset = NULL; (reset = kafka_lru_next(state->resets, reset)) != NULL;) {
        struct kafka_key key = *kafka_lru_key(reset);
        if (reset->successor != NULL && reset->successor != reset->group && continues(report, reset)) {
            continue;
        }
        key.group = reset->group != NULL ? reset->group : kafka_client_group(key.client);
        struct kafka_finding *finding = kafka_finding_add(
            report, KAFKA_FINDING_OFFSET_RESET, &key, &reset->evidence, "%s%s %s %s in %s",
            key.group != NULL ? "Group " : "", key.group != NULL ? key.group->id : kafka_name_client(key.client),
            reset->to > reset->from ? "skipped" : "went back", kafka_describe_count(report, reset->total, "offset"),
            kafka_describe_partition(report, key.partition));
        kafka_finding_observe(report, finding, "The position of %s was reset%s from %" PRId64 " to %" PRId64,
                              kafka_describe_client(report, key.client),
                              reset->times > 1 ? wmem_strdup_printf(report->scope, " %u times, first", reset->times)
                                               : "",
                              reset->from, reset->to);
        finding->offset = reset->from;
        finding->count = reset->total;
        finding->error = reset->was_rejected || reset->deleted > 0 ? KAFKA_ERROR_OFFSET_OUT_OF_RANGE : 0;
        describe_cause(report, finding, reset);
    }
}

const struct kafka_detector kafka_offset_reset_detector = {
    .create = create, .on_event = on_event, .on_message = on_message, .on_set = on_set, .report = report_resets};
