/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * records-reread: a host writes records back to the topic that it read them from, so they are processed without end.
 * Records are matched by a hash of their key and value. A round is a fetch of a record followed by a write of it from
 * the same host. The host is reported once MIN_RECORDS records of a topic have reached MIN_ROUNDS rounds in a row.
 * Tombstones and replication are ignored.
 */
#include "containers/hash.h"
#include "analyzer/findings/detector.h"

/* This many of the most recent records are remembered, and this many of each host and topic are examined. */
#define WINDOW      16384
#define SAMPLE_SIZE 20000

/* These minimums allow for a few constant records, such as heartbeats, and for limited retries. */
#define MIN_RECORDS 5
#define MIN_ROUNDS  20

/* A key and value that a host has fetched. */
struct record {
    uint32_t rounds;
    bool is_fetched; /* since it was last produced */
};

/* What a host does with a topic. */
struct topic {
    struct kafka_evidence evidence;
    const struct kafka_client *producer;
    bool is_produced;
    int64_t examined;
    int64_t looping; /* records that reached MIN_ROUNDS */
    int64_t copies;  /* writes of those records */
};

struct state {
    struct kafka_lru *topics;
    struct kafka_lru *records;
    struct topic *topic; /* of the current entry */
};

static void *create(struct kafka_history *history)
{
    struct state *state = wmem_new0(history->scope, struct state);

    state->topics = kafka_lru_new_window(history, sizeof(struct topic), KAFKA_LRU_LIMIT);
    state->records = kafka_lru_new_window(history, sizeof(struct record), WINDOW);
    return state;
}

static bool on_entry(void *context, const struct kafka_decoded *message, const struct kafka_entries *entries)
{
    struct state *state = context;
    const struct kafka_record_set *set = entries->set;

    state->topic = kafka_lru_get(state->topics, &(struct kafka_key){.topic = set->partition->topic,
                                                                    .address = message->sender->client->address});
    state->topic->is_produced |= set->origin == KAFKA_SET_PRODUCE;
    return state->topic->is_produced && !set->is_replication && state->topic->examined < SAMPLE_SIZE;
}

/*
 * Counts the rounds in which a host fetches a record and then writes the same key and value back to the topic. A record
 * that reaches MIN_ROUNDS in a row is in a loop.
 */
static void on_record(void *context, const struct kafka_decoded *message, const struct kafka_entries *entries,
                      const struct kafka_data_record *record)
{
    const struct state *state = context;
    struct topic *topic = state->topic;
    uint64_t hash = kafka_fingerprint(0, record->data + record->key.offset, record->key.length);
    const struct kafka_key key = {
        .object = topic, .number = (int64_t)kafka_fingerprint(hash, record->value_bytes, record->value.length)};

    topic->examined++;
    if (entries->set->origin != KAFKA_SET_PRODUCE) {
        ((struct record *)kafka_lru_get(state->records, &key))->is_fetched = true;
        return;
    }
    struct record *known = kafka_lru_find(state->records, &key);
    if (known == NULL || record->value.is_null) {
        return;
    }
    /* Restart the count if no fetch preceded this write, because the copy then has another source. */
    *known = (struct record){known->is_fetched ? known->rounds + 1 : 0, false};
    if (known->rounds >= MIN_ROUNDS) {
        if (known->rounds == MIN_ROUNDS) {
            topic->looping++;
            topic->copies += MIN_ROUNDS; /* Include the rounds so far. */
        } else {
            topic->copies++;
        }
        topic->producer = message->sender->client;
        kafka_evidence_add(&topic->evidence, &message->info.at);
    }
}

static void report_findings(const void *context, struct kafka_finding_report *report)
{
    const struct state *state = context;

    for (const struct topic *each = NULL; (each = kafka_lru_next(state->topics, each)) != NULL;) {
        if (each->looping < MIN_RECORDS) {
            continue;
        }
        const struct kafka_key subject = {.topic = kafka_lru_key(each)->topic, .client = each->producer};
        struct kafka_finding *finding = kafka_finding_add(
            report, KAFKA_FINDING_RECORDS_REREAD, &subject, &each->evidence, "%s keeps writing the same records to %s",
            kafka_name_client(each->producer), kafka_describe_topic(report, subject.topic));
        kafka_finding_observe(report, finding,
                              "%s wrote at least %" PRId64 " copies of %" PRId64
                              " records, each after its host had read the previous copy",
                              kafka_describe_client(report, each->producer), each->copies, each->looping);
        finding->severity = KAFKA_FINDING_NOTE;
        finding->count = each->copies;
        finding->advice = KAFKA_ADVICE_RECORDS_REREAD_LOOP;
    }
}

const struct kafka_detector kafka_record_loops_detector = {
    .create = create, .on_entry = on_entry, .on_record = on_record, .report = report_findings};
