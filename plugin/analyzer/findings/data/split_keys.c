/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * key-split: one key is produced to several partitions, so its records are neither ordered nor compacted together. The
 * last two partitions of each key are stored with their producers. A key's first change of partition is MOVED. A later
 * one is SCATTERED if a producer contradicts itself, and DISPUTED if two consistent producers disagree. A topic is
 * reported with the strongest kind that at least MIN_KEYS keys show. Only DISPUTED is a warning.
 */
#include "analyzer/findings/detector.h"
#include "containers/hash.h"

/* This many of the most recent keys are remembered, and this many records of each client and topic are examined. */
#define WINDOW      16384
#define SAMPLE_SIZE 20000

/* A topic with fewer split keys is ignored, because they may be routed on purpose. */
#define MIN_KEYS 3

/* How a key changed its partition. Later ones are stronger evidence. */
enum split { NONE, MOVED, SCATTERED, DISPUTED, SPLITS };

struct route {
    const struct kafka_client *client;
    int32_t partition;
};

struct key {
    struct route latest;
    struct route previous; /* to another partition; the client is NULL if there is none */
    struct kafka_frame_time at;
    unsigned counted; /* bit set of enum split */
};

/* The keys of a topic that were split in one way. */
struct splits {
    struct kafka_evidence evidence;
    int64_t count;
    const struct kafka_client *clients[2]; /* that sent the first key */
};

struct input {
    struct kafka_occurrence record;
    uint64_t fingerprint; /* of its key */
};

struct state {
    struct kafka_backlog *backlog;
    struct kafka_lru *samples; /* number of records, by client and topic */
    struct kafka_lru *keys;
    struct kafka_lru *splits;
    int64_t *sample; /* of the current entry */
};

static enum split classify(const struct key *key, struct route now)
{
    if (key->previous.client == NULL) {
        return MOVED;
    }
    if (now.client == key->latest.client ||
        (now.client == key->previous.client && now.partition != key->previous.partition)) {
        return SCATTERED;
    }
    /* The key is disputed if the previous producer has returned to its own partition. */
    return now.client == key->previous.client ? DISPUTED : NONE;
}

static void process(void *context, const void *data)
{
    const struct state *state = context;
    const struct input *input = data;
    const struct kafka_partition *partition = input->record.partition;
    const struct route now = {input->record.client, partition->index};
    struct key *key = kafka_lru_get(
        state->keys, &(struct kafka_key){.topic = partition->topic, .number = (int64_t)input->fingerprint});

    if (key->latest.client != NULL && key->latest.partition != now.partition) {
        enum split split = classify(key, now);
        if (split != NONE && (key->counted & 1U << split) == 0) {
            struct splits *splits =
                kafka_lru_get(state->splits, &(struct kafka_key){.topic = partition->topic, .category = split});
            if (splits->count++ == 0) {
                splits->clients[0] = key->latest.client;
                splits->clients[1] = now.client;
            }
            kafka_evidence_add(&splits->evidence, &key->at);
            kafka_evidence_add(&splits->evidence, &input->record.at);
        }
        key->counted |= 1U << split;
        key->previous = key->latest;
    }
    key->latest = now;
    key->at = input->record.at;
}

static void *create(struct kafka_history *history)
{
    struct state *state = wmem_new0(history->scope, struct state);

    state->backlog = kafka_backlog_new(history, sizeof(struct input), process, state);
    state->samples = kafka_lru_new_window(history, sizeof(int64_t), KAFKA_LRU_LIMIT);
    state->keys = kafka_lru_new_window(history, sizeof(struct key), WINDOW);
    state->splits = kafka_lru_new(history, sizeof(struct splits), KAFKA_LRU_LIMIT);
    return state;
}

static bool on_entry(void *context, const struct kafka_decoded *message, const struct kafka_entries *entries)
{
    struct state *state = context;

    if (entries->set->origin != KAFKA_SET_PRODUCE) {
        return false;
    }
    state->sample = kafka_lru_get(state->samples, &(struct kafka_key){.topic = entries->set->partition->topic,
                                                                      .client = message->sender->client});
    return *state->sample < SAMPLE_SIZE;
}

static void on_record(void *context, const struct kafka_decoded *message, const struct kafka_entries *entries,
                      const struct kafka_data_record *record)
{
    const struct state *state = context;

    (*state->sample)++;
    if (!record->key.is_null && record->key.length > 0) {
        kafka_backlog_add(state->backlog,
                          &(struct input){kafka_occurrence_in(message, entries->set->partition),
                                          kafka_fingerprint(0, record->data + record->key.offset, record->key.length)});
    }
}

/* Returns the strongest kind of split in a topic. Disputes must dominate, because scattering also causes some. */
static enum split find_strongest(const struct state *state, const struct kafka_topic *topic)
{
    int64_t counts[SPLITS];

    for (enum split split = NONE; split < SPLITS; split++) {
        const struct splits *splits =
            kafka_lru_find(state->splits, &(struct kafka_key){.topic = topic, .category = split});
        counts[split] = splits != NULL ? splits->count : 0;
    }
    if (counts[DISPUTED] >= MAX(MIN_KEYS, 2 * counts[SCATTERED])) {
        return DISPUTED;
    }
    if (counts[SCATTERED] >= MIN_KEYS) {
        return SCATTERED;
    }
    return counts[MOVED] >= MIN_KEYS ? MOVED : NONE;
}

/*
 * Reports each topic whose keys went to several partitions, with only its strongest kind of split. It is a warning only
 * for DISPUTED, where each producer is consistent but they disagree.
 */
static void report_findings(const void *context, struct kafka_finding_report *report)
{
    const struct state *state = context;

    for (const struct splits *each = NULL; (each = kafka_lru_next(state->splits, each)) != NULL;) {
        const struct kafka_key *key = kafka_lru_key(each);
        if (key->category != find_strongest(state, key->topic)) {
            continue;
        }
        bool is_one_client = each->clients[0] == each->clients[1];
        struct kafka_finding *finding = kafka_finding_add(
            report, KAFKA_FINDING_KEY_SPLIT, &(struct kafka_key){.topic = key->topic, .client = each->clients[1]},
            &each->evidence, "At least %" PRId64 " keys of %s went to several partitions", each->count,
            kafka_describe_topic(report, key->topic));
        kafka_finding_observe(report, finding, "%s%s%s sent them", kafka_describe_client(report, each->clients[0]),
                              is_one_client ? "" : " and ",
                              is_one_client ? "" : kafka_describe_client(report, each->clients[1]));
        if (key->category != MOVED) {
            kafka_finding_observe(report, finding, "%s",
                                  key->category == DISPUTED ? "Each producer is consistent" : "The keys keep moving");
        }
        if (key->category == SCATTERED || is_one_client) {
            finding->advice = KAFKA_ADVICE_KEY_SPLIT_MOVED;
        }
        finding->count = each->count;
        finding->severity = key->category == DISPUTED ? KAFKA_FINDING_WARNING : KAFKA_FINDING_NOTE;
    }
}

const struct kafka_detector kafka_split_keys_detector = {
    .create = create,
    .on_entry = on_entry,
    .on_record = on_record,
    .report = report_findings,
    .reads_only_keys = true,
};
