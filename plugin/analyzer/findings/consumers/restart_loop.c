/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Finds groups that keep resuming at one committed offset, receive its record, and do not get past it. An attempt is an
 * OffsetFetch response followed by a delivery from that offset to the same client. It is a reconnect if the lookup used
 * a new connection and the client closed the previous one. MIN_RECONNECTS at one offset make a loop, or
 * MIN_RECONNECTS_IF_ENDED if the committed offset moved later. Each group gets one finding, for the partitions with the
 * most attempts. Ongoing loops take precedence.
 */
#include "analyzer/findings/detector.h"
#include "net/connections.h"

/* A loop that has ended needs more reconnects, because a rolling restart can cause a few. */
#define MIN_RECONNECTS          2
#define MIN_RECONNECTS_IF_ENDED 4
#define MAX_LISTED              4

struct state {
    struct kafka_backlog *backlog;
    struct kafka_lru *partitions; /* by group and partition */
    struct kafka_lru *starts;     /* by partition, client and offset */
    bool has_starts;
};

struct input {
    struct kafka_occurrence response;
    enum { COMMIT, START, DELIVERY } kind;
    const struct kafka_group *group; /* NULL for a delivery */
    int64_t offset;
};

/* An OffsetFetch response whose offset has not been delivered yet. */
struct start {
    const struct kafka_group *group;
    const struct kafka_connection *connection;
    struct kafka_frame_time at;
};

/* The attempts at one offset. An attempt is a start followed by a delivery. */
struct loop {
    int64_t offset;
    uint32_t attempts;
    uint32_t reconnects;
    bool has_ended;
    const struct kafka_connection *connection; /* of the latest start */
    const struct kafka_client *client;
    struct kafka_evidence evidence;
};

struct partition {
    struct loop current;
    struct loop worst; /* among those that have ended */
};

static bool is_loop(const struct loop *loop)
{
    return loop->reconnects >= (loop->has_ended ? MIN_RECONNECTS_IF_ENDED : MIN_RECONNECTS);
}

static void move_to(struct partition *partition, int64_t offset)
{
    if (partition == NULL || partition->current.offset == offset) {
        return;
    }
    partition->current.has_ended = true;
    if (is_loop(&partition->current) && partition->current.attempts > partition->worst.attempts) {
        partition->worst = partition->current;
    }
    partition->current = (struct loop){.offset = offset};
}

/* Returns whether the entry reaches the application. Many clients do not commit past markers and aborted records. */
static bool is_delivered(const struct kafka_entries *entries)
{
    const struct kafka_batch *batch = &entries->entry.batch;

    return entries->entry.kind != KAFKA_ENTRY_BATCH ||
           (kafka_batch_has_header(batch) && (batch->attributes & KAFKA_ATTRIBUTE_CONTROL) == 0 &&
            kafka_record_status(entries->set, kafka_batch_last_offset(batch)).status == KAFKA_STATUS_DELIVERED);
}

static bool precedes(const struct kafka_frame_time *event, const struct kafka_frame_time *now)
{
    return event->frame != 0 && event->frame <= now->frame;
}

static bool has_reconnected(const struct loop *loop, const struct start *start, const struct kafka_frame_time *now)
{
    const struct kafka_tcp *tcp = loop->connection != NULL ? loop->connection->tcp : NULL;

    return tcp != NULL && start->connection->first_frame > loop->evidence.last.frame &&
           (precedes(&tcp->client->fin, now) || precedes(&tcp->client->rst, now));
}

static void add_attempt(const struct state *state, const struct start *start, const struct input *delivery)
{
    const struct kafka_occurrence *response = &delivery->response;
    struct partition *partition =
        kafka_lru_get(state->partitions, &(struct kafka_key){.partition = response->partition, .group = start->group});
    struct loop *loop = &partition->current;

    move_to(partition, delivery->offset);
    loop->attempts++;
    if (has_reconnected(loop, start, &response->at)) {
        loop->reconnects++;
    }
    loop->connection = start->connection;
    loop->client = response->client;
    kafka_evidence_add(&loop->evidence, &start->at);
    kafka_evidence_add(&loop->evidence, &response->at);
}

static void process(void *context, const void *data)
{
    const struct state *state = context;
    const struct input *input = data;
    const struct kafka_occurrence *response = &input->response;
    const struct kafka_key key = {
        .partition = response->partition, .client = response->client, .number = input->offset};

    if (input->kind == DELIVERY) {
        struct start *start = kafka_lru_find(state->starts, &key);
        if (start != NULL) {
            add_attempt(state, start, input);
            kafka_lru_remove(state->starts, start);
        }
        return;
    }
    move_to(kafka_lru_find(state->partitions, &(struct kafka_key){.partition = key.partition, .group = input->group}),
            input->offset);
    if (input->kind == START) {
        *(struct start *)kafka_lru_get(state->starts, &key) =
            (struct start){input->group, response->connection, response->at};
    }
}

static void *create(struct kafka_history *history)
{
    struct state *state = wmem_new0(history->scope, struct state);

    state->backlog = kafka_backlog_new(history, sizeof(struct input), process, state);
    state->partitions = kafka_lru_new(history, sizeof(struct partition), KAFKA_LRU_LIMIT);
    state->starts = kafka_lru_new_window(history, sizeof(struct start), KAFKA_LRU_LIMIT);
    return state;
}

static void on_event(void *context, const struct kafka_event *event)
{
    struct state *state = context;
    bool is_start = event->kind == KAFKA_EVENT_OFFSET_FETCHED;

    if (is_start || event->kind == KAFKA_EVENT_OFFSET_COMMITTED) {
        state->has_starts |= is_start;
        kafka_backlog_add(state->backlog, &(struct input){kafka_occurrence_of(event), is_start ? START : COMMIT,
                                                          event->group, event->offset.value});
    }
}

static void on_entry_end(void *context, const struct kafka_decoded *message, const struct kafka_entries *entries)
{
    const struct state *state = context;
    const struct kafka_record_set *set = entries->set;

    if (state->has_starts && set->origin == KAFKA_SET_FETCH && !set->is_replication && is_delivered(entries)) {
        kafka_backlog_add(state->backlog, &(struct input){kafka_occurrence_in(message, set->partition), DELIVERY, NULL,
                                                          set->fetch_offset});
    }
}

/* The partitions of a group with the most attempts. The others are merely fetched again along with them. */
struct suspects {
    const struct kafka_key *key; /* of the first partition */
    const struct loop *loop;
    uint32_t count;
    struct kafka_sole_topic topic;
    wmem_strbuf_t *text;
};

static uint64_t rank(const struct loop *loop)
{
    return loop->attempts + (loop->has_ended ? 0 : (uint64_t)UINT32_MAX);
}

static void add_suspect(const struct kafka_finding_report *report, struct suspects *suspects,
                        const struct kafka_key *key, const struct loop *loop)
{
    if (suspects->loop == NULL || rank(loop) > rank(suspects->loop)) {
        *suspects = (struct suspects){key, loop, .text = wmem_strbuf_new(report->scope, "")};
    } else if (rank(loop) < rank(suspects->loop)) {
        return;
    }
    kafka_sole_topic_add(&suspects->topic, key->partition->topic);
    if (++suspects->count <= MAX_LISTED) {
        wmem_strbuf_append_printf(suspects->text, "%soffset %" PRId64 " of %s", suspects->count > 1 ? ", " : "",
                                  loop->offset, kafka_describe_partition(report, key->partition));
    }
}

static void add_finding(struct kafka_finding_report *report, const struct suspects *suspects)
{
    const struct loop *loop = suspects->loop;
    const struct kafka_key subject = {
        .topic = kafka_sole_topic_get(&suspects->topic), .client = loop->client, .group = suspects->key->group};

    if (suspects->count > MAX_LISTED) {
        wmem_strbuf_append_printf(suspects->text, " and %u more", suspects->count - MAX_LISTED);
    }
    struct kafka_finding *finding =
        kafka_finding_add(report, KAFKA_FINDING_RESTART_LOOP, &subject, &loop->evidence,
                          "Group %s started %u times at %s", subject.group->id, loop->attempts,
                          suspects->count == 1 ? wmem_strbuf_get_str(suspects->text) : "the same offsets");
    if (suspects->count > 1) {
        kafka_finding_observe(report, finding, "It resumed at %s", wmem_strbuf_get_str(suspects->text));
    }
    kafka_finding_observe(report, finding, "It received the same records each time, %s. The last attempt was by %s",
                          loop->has_ended ? "until its committed offset moved" : "without committing them",
                          kafka_describe_client(report, loop->client));
    finding->count = loop->attempts;
    if (suspects->count == 1) {
        finding->partition = suspects->key->partition->index;
        finding->offset = loop->offset;
    }
}

static void report_findings(const void *context, struct kafka_finding_report *report)
{
    const struct state *state = context;
    struct kafka_lru *groups = kafka_lru_new_totals(report->scope, sizeof(struct suspects));

    for (const struct partition *each = NULL; (each = kafka_lru_next(state->partitions, each)) != NULL;) {
        const struct loop *loop = is_loop(&each->current) ? &each->current : &each->worst;
        const struct kafka_key *key = kafka_lru_key(each);
        if (is_loop(loop)) {
            add_suspect(report, kafka_lru_get(groups, &(struct kafka_key){.group = key->group}), key, loop);
        }
    }
    for (const struct suspects *each = NULL; (each = kafka_lru_next(groups, each)) != NULL;) {
        add_finding(report, each);
    }
}

const struct kafka_detector kafka_restart_loop_detector = {
    .create = create,
    .on_event = on_event,
    .on_entry_end = on_entry_end,
    .report = report_findings,
};
