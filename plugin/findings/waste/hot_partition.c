/* SPDX-License-Identifier: GPL-2.0-or-later */
/* One partition of a topic receives far more records than any other. */
#include <inttypes.h>
#include <string.h>

#include "containers/hash.h"
#include "findings/detector.h"
#include "wire/text/kind.h"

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
    struct kafka_topic_partition at;
    const char *client_id; /* NULL if there are several */
    const char *address;   /* of the latest producer */
    int64_t records;
    int64_t turns;
    struct vote vote;
    struct kafka_evidence evidence;
};

/* A topic's totals, computed for the report because its name may be learned late. */
struct topic {
    wmem_map_t *partitions; /* index → struct partition */
    const struct partition *busiest;
    const struct partition *second; /* NULL if only one partition has records */
    int64_t records;
    bool has_alternative; /* the capture would show records sent to another partition */
};

struct detector {
    struct kafka_lru *latest; /* topic → partition index of its latest batch */
    struct kafka_lru *partitions;
    struct kafka_lru *leaders; /* topic and partition → broker ID */
    struct kafka_lru *paths;   /* set of client address and broker ID with captured traffic */
    const struct kafka_field *leader_field;
    struct vote *vote; /* for the current entry */
};

struct walk {
    const struct detector *detector;
    struct kafka_topics *topics;
    struct kafka_topic_cache topic;
};

static void *create(struct kafka_history *history)
{
    struct detector *detector = wmem_new0(history->scope, struct detector);

    detector->latest = kafka_lru_new(history, sizeof(int32_t), KAFKA_LRU_LIMIT);
    detector->partitions = kafka_lru_new(history, sizeof(struct partition), KAFKA_LRU_LIMIT);
    detector->leaders = kafka_lru_new(history, sizeof(int64_t), KAFKA_LRU_LIMIT);
    detector->paths = kafka_lru_new(history, 0, KAFKA_LRU_LIMIT);
    detector->leader_field = kafka_field_at(kafka_apis[KAFKA_API_METADATA].response, "Topics.Partitions.LeaderId");
    return detector;
}

static void on_metadata_leaf(void *context, const struct kafka_partition_ref *ref, const struct kafka_leaf *leaf)
{
    struct walk *walk = context;

    if (leaf->field == walk->detector->leader_field) {
        const struct kafka_key key = {{kafka_topic_intern_cached(walk->topics, &walk->topic, &ref->topic)},
                                      {ref->partition}};
        *(int64_t *)kafka_lru_get(walk->detector->leaders, &key) = leaf->integer;
    }
}

static void on_message(void *state, const struct kafka_observation *seen)
{
    const struct detector *detector = state;
    bool is_metadata = seen->info.api_key == KAFKA_API_METADATA && !seen->info.is_request;

    if (is_metadata) {
        (void)kafka_walk_partitions(&seen->info.body, on_metadata_leaf,
                                    &(struct walk){.detector = detector, .topics = seen->history->model->topics});
    }
    if (is_metadata || seen->exchange->is_first_of_version) {
        int32_t broker =
            kafka_brokers_find(seen->history->model->brokers, &seen->connection->broker, seen->info.at.frame, true);
        (void)kafka_lru_get(detector->paths, &(struct kafka_key){{seen->sender->address}, {broker}});
    }
}

static bool on_entry(void *state, const struct kafka_observation *seen, const struct kafka_entries *entries,
                     const struct kafka_topic *topic)
{
    struct detector *detector = state;
    const struct kafka_record_set *set = entries->set;
    int64_t records = set->origin == KAFKA_SET_PRODUCE ? kafka_entry_offset_count(&entries->entry) : 0;

    /* Sequence anomalies are mostly retries, which would make a failing partition look busy. */
    if (records <= 0 || entries->result == KAFKA_READ_CORRUPT || seen->state->anomalies != NULL) {
        return false;
    }
    struct partition *partition =
        kafka_lru_get(detector->partitions, &(struct kafka_key){{topic}, {set->ref.partition}});
    bool has_one_client = partition->records == 0 || partition->client_id == seen->sender->client_id;
    partition->client_id = has_one_client ? seen->sender->client_id : NULL;
    partition->at = (struct kafka_topic_partition){topic, set->ref.partition};
    partition->address = seen->sender->address;
    int32_t *latest = kafka_lru_get(detector->latest, &(struct kafka_key){.refs = {topic}});
    if (partition->records == 0 || *latest != set->ref.partition) {
        partition->turns++;
    }
    partition->records += records;
    *latest = set->ref.partition;
    kafka_evidence_add(&partition->evidence, &seen->info.at);
    detector->vote = &partition->vote;
    return partition->vote.sampled < SAMPLE_RECORDS;
}

static void on_record(void *state, const struct kafka_observation *seen G_GNUC_UNUSED,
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

static const char *describe_key(const struct kafka_finding_report *report, const struct vote *vote)
{
    const char *key =
        kafka_is_text(vote->key, vote->length)
            ? wmem_strdup_printf(report->scope, "key \"%.*s\"", (int)vote->length, (const char *)vote->key)
            : "same binary key";

    return wmem_strdup_printf(report->scope,
                              "; at least %" PRId64 " of %" PRId64 " records sampled from it have the %s",
                              vote->matches, vote->sampled, key);
}

/* Combines what a partition received under its topic's ID and name. */
static void merge(struct partition *sum, const struct partition *part)
{
    struct vote vote = sum->vote.matches > part->vote.matches ? sum->vote : part->vote;

    if (sum->vote.length == part->vote.length && memcmp(sum->vote.key, part->vote.key, vote.length) == 0) {
        vote.matches = sum->vote.matches + part->vote.matches;
    }
    vote.sampled = sum->vote.sampled + part->vote.sampled;
    sum->vote = vote;
    sum->client_id = sum->client_id == part->client_id ? sum->client_id : NULL;
    sum->records += part->records;
    sum->turns += part->turns;
    kafka_evidence_merge(&sum->evidence, &part->evidence);
}

static void add_partition(wmem_allocator_t *scope, struct topic *topic, const struct partition *part)
{
    struct partition *sum = wmem_map_lookup(topic->partitions, GINT_TO_POINTER(part->at.partition));

    if (sum != NULL) {
        merge(sum, part);
    } else {
        sum = wmem_memdup(scope, part, sizeof *part);
        wmem_map_insert(topic->partitions, GINT_TO_POINTER(part->at.partition), sum);
    }
    topic->records += part->records;
    if (topic->busiest == NULL || sum->records > topic->busiest->records) {
        topic->second = topic->busiest;
        topic->busiest = sum;
    } else if (sum != topic->busiest && (topic->second == NULL || sum->records > topic->second->records)) {
        topic->second = sum;
    }
}

/* A partition without records is only known to be idle if the capture covers the producer's path to its leader. */
static void find_alternatives(const struct detector *detector, wmem_map_t *topics)
{
    for (const int64_t *leader = NULL; (leader = kafka_lru_next(detector->leaders, leader)) != NULL;) {
        const struct kafka_key *key = kafka_lru_key(leader);
        struct topic *topic = wmem_map_lookup(topics, key->refs[0]);
        if (topic != NULL && *leader >= 0 && key->numbers[0] != topic->busiest->at.partition) {
            const struct kafka_key path = {{topic->busiest->address}, {*leader}};
            topic->has_alternative |= kafka_lru_find(detector->paths, &path) != NULL;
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
        (second != NULL ? hot->records / MIN_RATIO < second->records : !topic->has_alternative)) {
        return false;
    }
    if (has_dominant_key(hot)) {
        return hot->turns >= MIN_TURNS_WITH_KEY || hot->vote.matches == hot->vote.sampled;
    }
    /* A partition that is seen only briefly may be new, or may have moved to a broker outside the capture. */
    return second != NULL && hot->turns >= MIN_TURNS && kafka_evidence_duration(&second->evidence) >= duration / 2;
}

static void report_topic(struct kafka_finding_report *report, const struct kafka_topic *named,
                         const struct topic *topic)
{
    const struct partition *hot = topic->busiest;
    const char *name = kafka_describe_topic(report, named);
    const char *share =
        topic->second != NULL
            ? wmem_strdup_printf(report->scope, "%" PRId64 " of %" PRId64 " records sent to %u partitions",
                                 hot->records, topic->records, wmem_map_size(topic->partitions))
            : wmem_strdup_printf(report->scope, "All %" PRId64 " records sent to a topic with several partitions",
                                 hot->records);
    struct kafka_finding *finding =
        kafka_finding_add(report, KAFKA_FINDING_HOT_PARTITION, &hot->evidence, "%s went to %s%s", share,
                          kafka_describe_partition(report, named, hot->at.partition),
                          has_dominant_key(hot) ? describe_key(report, &hot->vote) : "");

    finding->is_likely = !has_dominant_key(hot) || hot->turns < MIN_TURNS_WITH_KEY;
    finding->topic = name;
    finding->partition = hot->at.partition;
    finding->client_id = hot->client_id;
    finding->count = hot->records;
}

static void report_findings(const void *state, struct kafka_finding_report *report)
{
    const struct detector *detector = state;
    wmem_map_t *topics = wmem_map_new(report->scope, kafka_direct_hash, g_direct_equal);

    for (const struct partition *each = NULL; (each = kafka_lru_next(detector->partitions, each)) != NULL;) {
        const struct kafka_topic *named = kafka_topic_intern_name(report->history->model->topics, &each->at.topic->ref);
        struct topic *topic = wmem_map_lookup(topics, named);
        if (topic == NULL) {
            topic = wmem_new0(report->scope, struct topic);
            topic->partitions = wmem_map_new(report->scope, kafka_direct_hash, g_direct_equal);
            wmem_map_insert(topics, named, topic);
        }
        add_partition(report->scope, topic, each);
    }
    find_alternatives(detector, topics);
    /* Unlike the order of `topics`, this one is reproducible. */
    for (const struct partition *each = NULL; (each = kafka_lru_next(detector->partitions, each)) != NULL;) {
        const struct kafka_topic *named = kafka_topic_intern_name(report->history->model->topics, &each->at.topic->ref);
        const struct topic *topic = wmem_map_remove(topics, named);
        if (topic != NULL && is_skewed(topic)) {
            report_topic(report, named, topic);
        }
    }
}

const struct kafka_detector kafka_hot_partition_detector = {
    .create = create,
    .on_message = on_message,
    .on_entry = on_entry,
    .on_record = on_record,
    .report = report_findings,
};
