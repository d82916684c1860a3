/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * acked-records-lost, from the consumer's side: the leader epoch of records that it received ends before them
 * (KIP-320), or their offsets return with a later epoch (KIP-101).
 */
#include "containers/hash.h"
#include "findings/detector.h"
#include "findings/data/place.h"

/* A consumer in one partition. */
struct reader {
    int64_t end;   /* after the latest batch; 0 if there was none */
    int32_t epoch; /* of that batch */
    struct kafka_frame_time at;
    const struct kafka_connection *connection;
    const struct kafka_exchange *validation; /* an OffsetForLeaderEpoch request for `epoch` */
    const struct kafka_sender *sender;
    int64_t lost; /* offsets, in all truncations */
    int64_t first_lost;
    int64_t lost_end; /* of the latest truncation */
    int32_t lost_epoch;
    bool is_confirmed; /* by the leader */
    bool is_ambiguous; /* the client reads this partition in several clusters */
    struct kafka_evidence evidence;
};

struct state {
    struct kafka_lru *readers;
    const struct kafka_field *requested_epoch;
    const struct kafka_field *end_offset;
    const struct kafka_observation *seen; /* during a walk */
};

static void *create(struct kafka_history *history)
{
    struct state *state = wmem_new0(history->scope, struct state);
    const struct kafka_api *api = &kafka_apis[KAFKA_API_OFFSET_FOR_LEADER_EPOCH];

    state->readers = kafka_lru_new(history, sizeof(struct reader), KAFKA_LRU_LIMIT);
    state->requested_epoch = kafka_field_at(api->request, "Topics.Partitions.LeaderEpoch");
    state->end_offset = kafka_field_at(api->response, "Topics.Partitions.EndOffset");
    return state;
}

static void truncate_reader(struct reader *reader, const struct kafka_observation *seen, int64_t offset)
{
    reader->first_lost = reader->lost == 0 ? offset : MIN(reader->first_lost, offset);
    reader->lost = kafka_add64(reader->lost, reader->end - offset);
    reader->lost_end = reader->end;
    reader->lost_epoch = reader->epoch;
    reader->end = offset;
    reader->sender = seen->sender;
    kafka_evidence_add(&reader->evidence, &reader->at);
    kafka_evidence_add(&reader->evidence, &seen->info.at);
}

static void on_leaf(void *context, const struct kafka_partition_ref *ref, const struct kafka_leaf *leaf)
{
    const struct state *state = context;
    const struct kafka_observation *seen = state->seen;
    const struct kafka_key key =
        kafka_place_key(seen->sender, kafka_topic_find(seen->history->model->topics, &ref->topic), ref->partition);
    struct reader *reader = kafka_lru_find(state->readers, &key);

    if (reader == NULL) {
        return;
    }
    if (leaf->field == state->requested_epoch && leaf->integer == reader->epoch) {
        reader->validation = seen->exchange;
    } else if (leaf->field == state->end_offset && reader->validation == seen->exchange && leaf->integer >= 0 &&
               leaf->integer < reader->end) {
        truncate_reader(reader, seen, leaf->integer);
        reader->is_confirmed = true;
    }
}

static void on_message(void *context, const struct kafka_observation *seen)
{
    struct state *state = context;

    if (seen->info.api_key == KAFKA_API_OFFSET_FOR_LEADER_EPOCH) {
        state->seen = seen;
        (void)kafka_walk_partitions(&seen->info.body, on_leaf, state);
    }
}

static void on_entry_end(void *context, const struct kafka_observation *seen, const struct kafka_entries *entries,
                         const struct kafka_topic *topic)
{
    const struct state *state = context;
    const struct kafka_record_set *set = entries->set;
    const struct kafka_batch *batch = &entries->entry.batch;

    if (set->origin != KAFKA_SET_FETCH || set->is_replication || entries->result == KAFKA_READ_CORRUPT ||
        entries->entry.kind != KAFKA_ENTRY_BATCH || !kafka_batch_has_header(batch) || batch->leader_epoch < 0 ||
        batch->base_offset < 0) {
        return;
    }
    const struct kafka_key key =
        kafka_place_locate(state->readers, kafka_place_key(seen->sender, topic, set->ref.partition), seen, set);
    struct reader *reader = kafka_lru_get(state->readers, &key);
    if (reader->lost > 0 && batch->leader_epoch <= reader->lost_epoch && batch->base_offset >= reader->lost_end &&
        !reader->is_confirmed) {
        reader->is_ambiguous = true;
    }
    /* Offset 0 is more likely a topic that was created again. */
    if (batch->leader_epoch > reader->epoch && batch->base_offset < reader->end && batch->base_offset > 0 &&
        reader->connection != seen->connection) {
        truncate_reader(reader, seen, batch->base_offset);
    }
    reader->end = kafka_add64(kafka_batch_last_offset(batch), 1);
    reader->epoch = batch->leader_epoch;
    reader->at = seen->info.at;
    reader->connection = seen->connection;
    reader->validation = NULL;
}

static char *name_truncation(const struct kafka_finding_report *report, const char *topic, int64_t partition,
                             int64_t offset)
{
    return wmem_strdup_printf(report->scope, "%s %" PRId64 " %" PRId64, topic, partition, offset);
}

/* A truncation is reported once, however many producers and consumers saw it. */
static void report_losses(const void *context, struct kafka_finding_report *report)
{
    const struct state *state = context;
    GHashTable *reported = g_hash_table_new(kafka_str_hash, g_str_equal);

    for (uint32_t i = 0; i < wmem_array_get_count(report->findings); i++) {
        const struct kafka_finding *other = *(struct kafka_finding **)wmem_array_index(report->findings, i);
        if (other->kind == KAFKA_FINDING_ACKED_RECORDS_LOST) {
            g_hash_table_add(reported, name_truncation(report, other->topic, other->partition, other->offset));
        }
    }
    for (const struct reader *reader = NULL; (reader = kafka_lru_next(state->readers, reader)) != NULL;) {
        const struct kafka_key *key = kafka_lru_key(reader);
        if (reader->lost == 0 || reader->is_ambiguous ||
            !g_hash_table_add(reported, name_truncation(report, kafka_describe_topic(report, key->refs[0]),
                                                        key->numbers[0], reader->first_lost))) {
            continue;
        }
        struct kafka_finding *finding =
            kafka_finding_add(report, KAFKA_FINDING_ACKED_RECORDS_LOST, &reader->evidence,
                              "%s was truncated to offset %" PRId64 " in a leader change, losing %" PRId64
                              " offset%s that %s had already read",
                              kafka_place_name(report, key), reader->first_lost, reader->lost,
                              kafka_plural(reader->lost), kafka_describe_client(report, reader->sender));
        kafka_place_describe(report, finding, key, reader->first_lost, reader->lost);
        finding->is_likely = !reader->is_confirmed;
    }
    g_hash_table_destroy(reported);
}

const struct kafka_detector kafka_lost_reads_detector = {.create = create,
                                                         .on_message = on_message,
                                                         .on_entry_end = on_entry_end,
                                                         .report = report_losses,
                                                         .reports_last = true};
