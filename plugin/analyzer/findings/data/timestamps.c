/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * implausible-timestamp and late-writes: the CreateTime of a batch is far from the time of the capture. Brokers apply
 * retention and look up offsets by that timestamp. A batch is ANCIENT before MIN_PLAUSIBLE_MS, and FUTURE if more than
 * MAX_AHEAD_MS ahead. A produced batch may also be LATE (is_late()) or OLD (MAX_AGE_MS). Batches are counted by topic
 * and problem, and LATE ones also by client. Fetched batches count only if no produced batch has the problem.
 */
#include "analyzer/findings/detector.h"
#include "model/partitions.h"

#define HOUR_MS INT64_C(3600000)

/* The year 2001. A time in seconds that is taken for milliseconds is in January 1970. */
#define MIN_PLAUSIBLE_MS INT64_C(1000000000000)

/* The default of message.timestamp.after.max.ms since Kafka 4.0, less some clock error. */
#define MAX_AHEAD_MS (HOUR_MS - 60000)

/* Older records are reported only if retention deletes them during the capture. */
#define MAX_AGE_MS HOUR_MS

/* A batch up to this old is current. It shows that the producer can send on time, and that its clock is right. */
#define MAX_CURRENT_MS 2000

/* A producer that has sent a current batch is late once MIN_LATE_RUN batches in a row are at least MIN_LATE_MS old. */
#define MIN_LATE_MS  20000
#define MIN_LATE_RUN 5 /* fewer can be a single delayed request */

/* A timestamp over this many times the Unix time in seconds is finer than milliseconds, whose ratio is 1000. */
#define MAX_MILLISECOND_SCALE 500000

enum problem { NONE, ANCIENT, FUTURE, OLD, LATE };

/*
 * The batches of one topic that have the same problem. Fetched batches count only until a produced one has the problem.
 * The count then restarts with produced batches alone, because those identify the client that set the timestamps.
 */
struct batches {
    struct kafka_evidence evidence;
    struct kafka_occurrence first;
    int64_t count;
    int64_t max_distance_ms;
    int64_t timestamp; /* of the first one */
    bool is_produced;
};

struct producer {
    int64_t current_ms; /* when it last sent a batch that was current, or 0 */
    int64_t timestamp;  /* of its latest batch */
    unsigned late_run;
};

struct input {
    struct kafka_occurrence batch;
    enum problem problem;
    int64_t timestamp;
    int64_t distance_ms;
    bool is_produced;
};

struct state {
    struct kafka_backlog *backlog;
    struct kafka_lru *batches;
    struct kafka_lru *producers;
};

static void process(void *context, const void *data)
{
    const struct state *state = context;
    const struct input *input = data;
    const struct kafka_key key = {.topic = input->batch.partition->topic,
                                  .client = input->problem == LATE ? input->batch.client : NULL,
                                  .category = input->problem};
    struct batches *batches = kafka_lru_get(state->batches, &key);

    if (batches->count == 0 || (input->is_produced && !batches->is_produced)) {
        *batches =
            (struct batches){.first = input->batch, .timestamp = input->timestamp, .is_produced = input->is_produced};
    }
    if (input->is_produced == batches->is_produced) {
        batches->count++;
        batches->max_distance_ms = MAX(batches->max_distance_ms, input->distance_ms);
        kafka_evidence_add(&batches->evidence, &input->batch.at);
    }
}

static void *create(struct kafka_history *history)
{
    struct state *state = wmem_new(history->scope, struct state);

    state->backlog = kafka_backlog_new(history, sizeof(struct input), process, state);
    state->batches = kafka_lru_new(history, sizeof(struct batches), KAFKA_LRU_LIMIT);
    state->producers = kafka_lru_new_window(history, sizeof(struct producer), KAFKA_LRU_LIMIT);
    return state;
}

/*
 * Tracks a batch, and returns whether MIN_LATE_RUN batches in a row have waited in the producer. Records much older
 * than the producer's last timely batch are replays, and do not count. Both times are Unix milliseconds.
 */
static bool is_late(const struct state *state, const struct kafka_key *key, int64_t timestamp, int64_t now)
{
    struct producer *producer = kafka_lru_get(state->producers, key);

    if (now - timestamp <= MAX_CURRENT_MS) {
        producer->current_ms = now;
    }
    bool has_waited =
        producer->current_ms > 0 && timestamp >= producer->current_ms - MIN_LATE_MS && now - timestamp >= MIN_LATE_MS;
    if (!has_waited) {
        producer->late_run = 0;
    } else if (timestamp != producer->timestamp) {
        producer->late_run++;
    }
    producer->timestamp = timestamp;
    return producer->late_run >= MIN_LATE_RUN;
}

/* Returns what is wrong with a batch's timestamp. Both times are in milliseconds. Updates the producer under `key`. */
static enum problem classify(const struct state *state, const struct kafka_key *key, int64_t timestamp, int64_t now,
                             bool is_produced)
{
    if (timestamp < MIN_PLAUSIBLE_MS) {
        return ANCIENT;
    }
    if (timestamp - now > MAX_AHEAD_MS) {
        return FUTURE;
    }
    if (!is_produced) {
        return NONE; /* A consumer may read records of any age. */
    }
    if (is_late(state, key, timestamp, now)) {
        return LATE;
    }
    return now - timestamp > MAX_AGE_MS ? OLD : NONE;
}

/* Compares a batch's CreateTime with the time of its packet, and queues the batch if it is implausible or late. */
static void on_entry_end(void *context, const struct kafka_decoded *message, const struct kafka_entries *entries)
{
    const struct state *state = context;
    const struct kafka_record_set *set = entries->set;
    struct kafka_create_times times = {.last = -1};
    /* Convert the packet's time to Unix milliseconds. The 1000000000 s that are subtracted equal MIN_PLAUSIBLE_MS. */
    int64_t now =
        kafka_time_between(&(nstime_t){1000000000, 0}, &message->info.at.time) / KAFKA_MILLISECOND + MIN_PLAUSIBLE_MS;
    bool is_produced = set->origin == KAFKA_SET_PRODUCE;

    kafka_create_times_add(&times, &entries->entry);
    /* Skip batches without a CreateTime, and all batches if the capturing host's clock is not set. */
    if (times.last < 0 || now <= MIN_PLAUSIBLE_MS || set->is_replication || entries->result == KAFKA_READ_CORRUPT) {
        return;
    }
    const struct kafka_key key = {.topic = set->partition->topic, .client = message->sender->client};
    enum problem problem = classify(state, &key, times.last, now, is_produced);
    if (problem != NONE) {
        kafka_backlog_add(state->backlog, &(struct input){kafka_occurrence_in(message, set->partition), problem,
                                                          times.last, ABS(times.last - now), is_produced});
    }
}

/*
 * Adds a sentence about how far off the timestamps are, and names a wrong unit if that explains them. `scale` is the
 * timestamp divided by the capture's Unix time in seconds: about 1000 for milliseconds, and 1 for seconds.
 */
static void describe_problem(const struct kafka_finding_report *report, struct kafka_finding *finding,
                             const struct batches *batches)
{
    /* Round to the nearest hour. */
    int64_t hours = (batches->max_distance_ms / (HOUR_MS / 2) + 1) / 2;
    int64_t now_seconds = batches->evidence.first.time.secs;
    int64_t scale = batches->timestamp / MAX(now_seconds, 1);
    enum problem problem = kafka_lru_key(batches)->category;
    bool is_in_seconds = problem == ANCIENT && batches->timestamp > now_seconds / 2 && scale < 2;
    bool is_in_finer_unit = problem == FUTURE && scale > MAX_MILLISECOND_SCALE;

    if (problem == LATE) {
        kafka_finding_observe(report, finding, "Its earlier batches were current");
    } else if (problem == OLD) {
        kafka_finding_observe(
            report, finding,
            "They were up to %" PRId64 " h old, and the broker deleted some of them during the capture", hours);
        finding->advice = KAFKA_ADVICE_IMPLAUSIBLE_TIMESTAMP_OLD;
    } else if (problem == FUTURE && !is_in_finer_unit) {
        kafka_finding_observe(report, finding, "They were up to %" PRId64 " h ahead of the capture's clock", hours);
    } else {
        kafka_finding_observe(report, finding, "The first has the timestamp %" PRId64, batches->timestamp);
    }
    if (is_in_seconds || is_in_finer_unit) {
        kafka_finding_explain(report, finding, "The timestamps are in %s instead of milliseconds",
                              is_in_seconds ? "seconds" : "microseconds or nanoseconds");
        finding->advice = KAFKA_ADVICE_IMPLAUSIBLE_TIMESTAMP_UNIT;
    }
}

/* Reports a topic's batches with one timestamp problem: as late writes for LATE, otherwise as implausible. */
static void report_batches(struct kafka_finding_report *report, const struct batches *batches)
{
    const struct kafka_key *key = kafka_lru_key(batches);
    const struct kafka_key subject = {.topic = key->topic, .client = batches->first.client};
    const char *topic = kafka_describe_topic(report, key->topic);
    struct kafka_finding *finding;

    if (key->category == LATE) {
        finding = kafka_finding_add(report, KAFKA_FINDING_LATE_WRITES, &subject, &batches->evidence,
                                    "%s sent records of %s up to %s after their timestamps",
                                    kafka_name_client(subject.client), topic,
                                    kafka_describe_duration(report, batches->max_distance_ms * KAFKA_MILLISECOND));
    } else {
        finding = kafka_finding_add(report, KAFKA_FINDING_IMPLAUSIBLE_TIMESTAMP, &subject, &batches->evidence,
                                    "Records of %s have timestamps far in the %s", topic,
                                    key->category == FUTURE ? "future" : "past");
    }
    kafka_finding_observe(report, finding, "%s %s %" PRId64 " such batch%s",
                          kafka_describe_client(report, subject.client), batches->is_produced ? "sent" : "received",
                          batches->count, batches->count == 1 ? "" : "es");
    describe_problem(report, finding, batches);
    finding->count = batches->count;
}

static void report_findings(const void *context, struct kafka_finding_report *report)
{
    const struct state *state = context;

    for (const struct batches *each = NULL; (each = kafka_lru_next(state->batches, each)) != NULL;) {
        const struct kafka_produce_outcome outcome =
            each->is_produced ? kafka_outcome_find(report->history, each->first.exchange, each->first.wire)
                              : (struct kafka_produce_outcome){.append_time = -1};
        enum problem problem = kafka_lru_key(each)->category;
        bool is_deleted = outcome.base_offset >= 0 && kafka_partition_log_start(each->first.wire) > outcome.base_offset;
        /* Ignore an implausible timestamp that the broker replaced or rejected. */
        bool is_stored = outcome.append_time < 0 && outcome.error != KAFKA_ERROR_INVALID_TIMESTAMP;
        if (problem == LATE || (is_stored && (problem != OLD || is_deleted))) {
            report_batches(report, each);
        }
    }
}

const struct kafka_detector kafka_timestamps_detector = {
    .create = create, .on_entry_end = on_entry_end, .report = report_findings};
