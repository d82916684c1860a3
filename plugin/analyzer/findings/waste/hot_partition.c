/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Finds partitions that receive far more records than the rest of their topic. It counts each partition's produced
 * records and turns (times that the traffic switches to it), and samples its keys. The busiest partition needs
 * MIN_RECORDS, MIN_DURATION and MIN_RATIO times the records of the second. If one key has a majority, it also needs
 * MIN_TURNS_WITH_KEY, unless all sampled records have that key. Without such a key, it needs MIN_TURNS, and the second
 * partition must be active for half as long. If no other partition has records, one must be known to be idle.
 */
#include <string.h>

#include "analyzer/findings/detector.h"
#include "model/partitions.h"
#include "wire/text/kind.h"

/* With fewer records, or over a shorter time, a single burst can skew a topic. */
#define MIN_RECORDS  500
#define MIN_RATIO    5 /* to the second busiest partition */
#define MIN_DURATION (10000 * KAFKA_MILLISECOND)

/* How often the traffic must return to the partition. Sticky partitioners skew a few turns by chance (KIP-794). */
#define MIN_TURNS_WITH_KEY 5
#define MIN_TURNS          30

#define SAMPLE_RECORDS 5000 /* per partition, read for their keys */
#define MAX_KEY_LENGTH 64

/* The Boyer-Moore majority vote over the keys of a partition. */
struct vote {
    uint8_t key[MAX_KEY_LENGTH];
    size_t length;
    int64_t lead;
    int64_t matches; /* since the key became the candidate, so a lower bound */
    int64_t sampled;
};

struct partition {
    const char *client_id; /* NULL if there are several */
    const char *address;   /* of the latest producer */
    int64_t records;
    int64_t turns;
    struct vote vote;
    struct kafka_evidence evidence;
};

/* The totals of a topic in a report. */
struct topic {
    uint32_t partitions; /* with records */
    const struct partition *busiest;
    const struct partition *second; /* NULL if only one partition has records */
    int64_t records;
};

struct detector {
    struct kafka_lru *latest; /* topic → partition index of its latest batch */
    struct kafka_lru *partitions;
    struct kafka_lru *paths; /* set of client address and broker ID with captured traffic */
    struct vote *vote;       /* for the current entry */
};

static void *create(struct kafka_history *history)
{
    struct detector *detector = wmem_new0(history->scope, struct detector);

    detector->latest = kafka_lru_new(history, sizeof(int32_t), KAFKA_LRU_LIMIT);
    detector->partitions = kafka_lru_new(history, sizeof(struct partition), KAFKA_LRU_LIMIT);
    detector->paths = kafka_lru_new(history, 0, KAFKA_LRU_LIMIT);
    return detector;
}

static void on_message(void *state, const struct kafka_decoded *message)
{
    const struct detector *detector = state;
    bool is_metadata = message->info.api_key == KAFKA_API_METADATA && !message->info.is_request;

    if (is_metadata || message->exchange->is_first_of_version) {
        int32_t broker = kafka_broker_of(message->history->model, &message->connection->broker).node.id;
        (void)kafka_lru_get(detector->paths,
                            &(struct kafka_key){.address = message->sender->client->address, .number = broker});
    }
}

static bool on_entry(void *state, const struct kafka_decoded *message, const struct kafka_entries *entries)
{
    struct detector *detector = state;
    const struct kafka_record_set *set = entries->set;
    int64_t records = set->origin == KAFKA_SET_PRODUCE ? kafka_entry_offset_count(&entries->entry) : 0;

    /* Skip requests with sequence anomalies. Most are retries, which would make a failing partition look busy. */
    if (records <= 0 || entries->result == KAFKA_READ_CORRUPT || kafka_exchange_state(message)->anomalies != NULL) {
        return false;
    }
    struct partition *partition = kafka_lru_get(detector->partitions, &(struct kafka_key){.partition = set->partition});
    bool has_one_client = partition->records == 0 || partition->client_id == message->sender->client->id;
    partition->client_id = has_one_client ? message->sender->client->id : NULL;
    partition->address = message->sender->client->address;
    int32_t *latest = kafka_lru_get(detector->latest, &(struct kafka_key){.topic = set->partition->topic});
    if (partition->records == 0 || *latest != set->partition->index) {
        partition->turns++;
    }
    partition->records += records;
    *latest = set->partition->index;
    kafka_evidence_add(&partition->evidence, &message->info.at);
    detector->vote = &partition->vote;
    return partition->vote.sampled < SAMPLE_RECORDS;
}

static void on_record(void *state, const struct kafka_decoded *message G_GNUC_UNUSED,
                      const struct kafka_entries *entries G_GNUC_UNUSED, const struct kafka_data_record *record)
{
    struct vote *vote = ((struct detector *)state)->vote;
    const uint8_t *key = record->data + record->key.offset;
    size_t length = record->key.length;

    vote->sampled++;
    if (length == 0 || length > MAX_KEY_LENGTH) {
        return;
    }
    if (length == vote->length && memcmp(key, vote->key, length) == 0) {
        vote->lead++;
        vote->matches++;
    } else if (vote->lead > 0) {
        vote->lead--;
    } else {
        *vote = (struct vote){.length = length, .lead = 1, .matches = 1, .sampled = vote->sampled};
        memcpy(vote->key, key, length);
    }
}

/* Explains a hot partition by its majority key. The key is quoted only if it is text and contents may be shown. */
static void explain_key(const struct kafka_finding_report *report, struct kafka_finding *finding,
                        const struct vote *vote)
{
    const char *key;

    if (report->omits_contents) {
        key = "same key";
    } else if (kafka_is_text(vote->key, vote->length)) {
        key = wmem_strdup_printf(report->scope, "key \"%.*s\"", (int)vote->length, (const char *)vote->key);
    } else {
        key = "same binary key";
    }
    kafka_finding_explain(report, finding, "At least %" PRId64 " of %" PRId64 " records sampled from it have the %s",
                          vote->matches, vote->sampled, key);
}

/*
 * Merges the counts that a partition has under its topic's name and under its ID. Both can exist, because this detector
 * counts records at once instead of waiting for the name (backlog.h).
 */
static void merge(struct partition *sum, const struct partition *part)
{
    if (sum->records == 0) {
        *sum = *part;
        return;
    }
    struct vote vote = sum->vote.matches > part->vote.matches ? sum->vote : part->vote;
    if (sum->vote.length == part->vote.length && memcmp(sum->vote.key, part->vote.key, vote.length) == 0) {
        vote.matches = sum->vote.matches + part->vote.matches;
    }
    vote.sampled = sum->vote.sampled + part->vote.sampled;
    sum->vote = vote;
    if (sum->client_id != part->client_id) {
        sum->client_id = NULL;
    }
    sum->records += part->records;
    sum->turns += part->turns;
    kafka_evidence_merge(&sum->evidence, &part->evidence);
}

static void add_partition(struct topic *topic, const struct partition *partition)
{
    topic->partitions++;
    topic->records += partition->records;
    if (topic->busiest == NULL || partition->records > topic->busiest->records) {
        topic->second = topic->busiest;
        topic->busiest = partition;
    } else if (topic->second == NULL || partition->records > topic->second->records) {
        topic->second = partition;
    }
}

/* Returns whether another partition is known to be idle: the capture covers the producer's path to its leader. */
static bool has_idle_partition(const struct detector *detector, struct kafka_topics *topics,
                               const struct partition *hot)
{
    const struct kafka_partition *busy = kafka_lru_key(hot)->partition;

    /* Stop at the first unknown leader, because Metadata lists all partitions, numbered from 0. */
    for (int32_t index = 0;; index++) {
        int32_t leader = kafka_partition_leadership(kafka_partition_get(topics, busy->topic, index))->leader;
        if (index == busy->index) {
            continue;
        }
        if (leader == KAFKA_LEADER_UNKNOWN) {
            return false;
        }
        if (leader >= 0 &&
            kafka_lru_find(detector->paths, &(struct kafka_key){.address = hot->address, .number = leader}) != NULL) {
            return true;
        }
    }
}

static bool has_dominant_key(const struct partition *partition)
{
    return partition->vote.matches * 2 > partition->vote.sampled;
}

static bool is_skewed(const struct topic *topic)
{
    const struct partition *hot = topic->busiest;
    const struct partition *second = topic->second;
    int64_t duration = kafka_evidence_duration(&hot->evidence);

    if (hot->records < MIN_RECORDS || duration < MIN_DURATION ||
        (second != NULL && hot->records / MIN_RATIO < second->records)) {
        return false;
    }
    if (has_dominant_key(hot)) {
        return hot->turns >= MIN_TURNS_WITH_KEY || hot->vote.matches == hot->vote.sampled;
    }
    /* Require lasting traffic to the second partition, which may otherwise be new or have left the capture. */
    return second != NULL && hot->turns >= MIN_TURNS && kafka_evidence_duration(&second->evidence) >= duration / 2;
}

static void report_topic(struct kafka_finding_report *report, const struct topic *topic)
{
    const struct partition *hot = topic->busiest;
    const struct kafka_key *key = kafka_lru_key(hot);
    struct kafka_finding *finding = kafka_finding_add(
        report, KAFKA_FINDING_HOT_PARTITION, key, &hot->evidence, "%s receives %s records of its topic",
        kafka_describe_partition(report, key->partition), topic->second != NULL ? "most" : "all captured");

    if (topic->second != NULL) {
        kafka_finding_observe(report, finding, "It received %" PRId64 " of %" PRId64 " records sent to %u partitions",
                              hot->records, topic->records, topic->partitions);
    } else {
        kafka_finding_observe(report, finding, "It received %" PRId64 " records, and the topic has other partitions",
                              hot->records);
    }
    if (has_dominant_key(hot)) {
        explain_key(report, finding, &hot->vote);
    }
    finding->client_id = hot->client_id;
    finding->count = hot->records;
}

static void report_findings(const void *state, struct kafka_finding_report *report)
{
    const struct detector *detector = state;
    struct kafka_lru *sums = kafka_lru_new_totals(report->scope, sizeof(struct partition));
    struct kafka_lru *topics = kafka_lru_new_totals(report->scope, sizeof(struct topic));

    for (const struct partition *each = NULL; (each = kafka_lru_next(detector->partitions, each)) != NULL;) {
        merge(kafka_lru_get(sums, kafka_lru_key(each)), each);
    }
    for (const struct partition *each = NULL; (each = kafka_lru_next(sums, each)) != NULL;) {
        add_partition(kafka_lru_get(topics, &(struct kafka_key){.topic = kafka_lru_key(each)->partition->topic}), each);
    }
    for (const struct topic *each = NULL; (each = kafka_lru_next(topics, each)) != NULL;) {
        if (is_skewed(each) &&
            (each->second != NULL || has_idle_partition(detector, report->history->model->topics, each->busiest))) {
            report_topic(report, each);
        }
    }
}

const struct kafka_detector kafka_hot_partition_detector = {
    .create = create,
    .on_message = on_message,
    .on_entry = on_entry,
    .on_record = on_record,
    .report = report_findings,
    .reads_only_keys = true,
};
