/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds groups that keep resuming at one committed offset, receive its record, and do not get past it. */
#include <inttypes.h>
#include <string.h>

#include "containers/hash.h"
#include "findings/detector.h"
#include "history/group/offsets.h"
#include "containers/list.h"
#include "net/connections.h"

/* A rolling restart can cause a few repeats, after which the group moves on. */
#define MIN_RECONNECTS          2
#define MIN_RECONNECTS_IF_ENDED 4
#define MAX_LISTED              4

struct detector {
    struct kafka_lru *partitions; /* group, topic, partition → struct partition */
    struct kafka_lru *starts;     /* address, client ID, topic, partition, offset → struct start */
};

/* An OffsetFetch response whose offset has not been delivered yet. */
struct start {
    const char *group;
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
    const struct kafka_sender *sender;
    struct kafka_evidence evidence;
};

struct partition {
    struct loop current;
    struct loop worst; /* among those that have ended */
};

static void *create(struct kafka_history *history)
{
    struct detector *detector = wmem_new(history->scope, struct detector);

    detector->partitions = kafka_lru_new(history, sizeof(struct partition), KAFKA_LRU_LIMIT);
    detector->starts = kafka_lru_new_window(history, sizeof(struct start), KAFKA_LRU_LIMIT);
    return detector;
}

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

static void on_message(void *state, const struct kafka_observation *seen)
{
    const struct detector *detector = state;

    for (uint32_t i = 0; !seen->info.is_request && i < kafka_list_count(seen->state->offsets); i++) {
        const struct kafka_group_offset *offset = wmem_array_index(seen->state->offsets, i);
        const struct kafka_topic_partition named = kafka_named_partition(offset->partition);
        const struct kafka_topic_partition *at = &named;
        const char *group = kafka_subject_intern(seen->history, offset->group->name);
        move_to(kafka_lru_find(detector->partitions, &(struct kafka_key){{group, at->topic}, {at->partition}}),
                offset->offset);
        if (seen->info.api_key == KAFKA_API_OFFSET_FETCH && group != NULL) {
            const struct kafka_key key = {{seen->sender->address, seen->sender->client_id, at->topic},
                                          {at->partition, offset->offset}};
            *(struct start *)kafka_lru_get(detector->starts, &key) =
                (struct start){group, seen->connection, seen->info.at};
        }
    }
}

/* Markers and aborted records never reach the application, so many clients do not commit past them. */
static bool is_delivered(const struct kafka_entries *entries)
{
    const struct kafka_batch *batch = &entries->entry.batch;

    return entries->entry.kind != KAFKA_ENTRY_BATCH ||
           (kafka_batch_has_header(batch) && (batch->attributes & KAFKA_ATTRIBUTE_CONTROL) == 0 &&
            kafka_record_status(entries->set, kafka_batch_last_offset(batch)).status == KAFKA_STATUS_DELIVERED);
}

static bool has_reconnected(const struct loop *loop, const struct start *start)
{
    const struct kafka_tcp *tcp = loop->connection != NULL ? loop->connection->tcp : NULL;

    return tcp != NULL && start->connection->first_frame > loop->evidence.last.frame &&
           (tcp->client->fin.frame != 0 || tcp->client->rst.frame != 0);
}

static void on_entry_end(void *state, const struct kafka_observation *seen, const struct kafka_entries *entries,
                         const struct kafka_topic *topic)
{
    const struct detector *detector = state;
    const struct kafka_record_set *set = entries->set;

    if (set->origin != KAFKA_SET_FETCH || set->is_replication) {
        return;
    }
    const struct kafka_key key = {{seen->sender->address, seen->sender->client_id, topic},
                                  {set->ref.partition, set->fetch_offset}};
    const struct start *start = kafka_lru_find(detector->starts, &key);
    if (start == NULL || !is_delivered(entries)) {
        return;
    }
    struct partition *partition =
        kafka_lru_get(detector->partitions, &(struct kafka_key){{start->group, topic}, {set->ref.partition}});
    struct loop *loop = &partition->current;
    move_to(partition, set->fetch_offset);
    loop->attempts++;
    if (has_reconnected(loop, start)) {
        loop->reconnects++;
    }
    loop->connection = start->connection;
    loop->sender = seen->sender;
    kafka_evidence_add(&loop->evidence, &start->at);
    kafka_evidence_add(&loop->evidence, &seen->info.at);
    kafka_lru_remove(detector->starts, &key);
}

/* The partitions of a group with the most attempts. The others are merely fetched again along with them. */
struct suspects {
    const struct kafka_key *key; /* of the first */
    const struct loop *loop;
    uint32_t count;
    bool has_several_topics;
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
    suspects->has_several_topics |= key->refs[1] != suspects->key->refs[1];
    if (++suspects->count <= MAX_LISTED) {
        wmem_strbuf_append_printf(suspects->text, "%soffset %" PRId64 " of %s", suspects->count > 1 ? ", " : "",
                                  loop->offset, kafka_describe_partition(report, key->refs[1], key->numbers[0]));
    }
}

static void add_finding(struct kafka_finding_report *report, const struct suspects *suspects)
{
    const struct loop *loop = suspects->loop;
    const char *group = suspects->key->refs[0];

    if (suspects->count > MAX_LISTED) {
        wmem_strbuf_append_printf(suspects->text, " and %u more", suspects->count - MAX_LISTED);
    }
    struct kafka_finding *finding = kafka_finding_add(
        report, KAFKA_FINDING_RESTART_LOOP, &loop->evidence,
        "Group %s resumed %u times in %s at %s and received the same records each time %s; the last attempt was by %s",
        group, loop->attempts, kafka_describe_duration(report, kafka_evidence_duration(&loop->evidence)),
        wmem_strbuf_get_str(suspects->text),
        loop->has_ended ? "before its committed offset moved" : "without committing them",
        kafka_describe_client(report, loop->sender));
    finding->is_likely = true;
    finding->group = group;
    finding->client_id = loop->sender->client_id;
    finding->count = loop->attempts;
    finding->topic = suspects->has_several_topics ? NULL : kafka_describe_topic(report, suspects->key->refs[1]);
    if (suspects->count == 1) {
        finding->partition = (int32_t)suspects->key->numbers[0];
        finding->offset = loop->offset;
    }
}

static void report_findings(const void *state, struct kafka_finding_report *report)
{
    const struct detector *detector = state;
    wmem_map_t *groups = wmem_map_new(report->scope, kafka_direct_hash, g_direct_equal);
    wmem_queue_t *found = wmem_queue_new(report->scope);

    for (const struct partition *partition = NULL;
         (partition = kafka_lru_next(detector->partitions, partition)) != NULL;) {
        const struct loop *loop = is_loop(&partition->current) ? &partition->current : &partition->worst;
        const struct kafka_key *key = kafka_lru_key(partition);
        if (!is_loop(loop)) {
            continue;
        }
        struct suspects *suspects = wmem_map_lookup(groups, key->refs[0]);
        if (suspects == NULL) {
            suspects = wmem_new0(report->scope, struct suspects);
            wmem_map_insert(groups, key->refs[0], suspects);
            wmem_queue_push(found, suspects);
        }
        add_suspect(report, suspects, key, loop);
    }
    while (wmem_queue_count(found) > 0) {
        add_finding(report, wmem_queue_pop(found));
    }
}

const struct kafka_detector kafka_restart_loop_detector = {
    .create = create,
    .on_message = on_message,
    .on_entry_end = on_entry_end,
    .report = report_findings,
};
