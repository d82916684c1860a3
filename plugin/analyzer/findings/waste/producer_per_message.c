/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Finds hosts that open a connection for each record. A connection counts if it produced one record without an error,
 * and the client closed it within MAX_LIFETIME of its SYN. Connections are grouped by address and topic, because the
 * client ID may differ each time. A series is reported if it has MIN_CONNECTIONS, spans MIN_DURATION, and has a mean
 * interval of at most MAX_MEAN_INTERVAL.
 */
#include "analyzer/findings/detector.h"
#include "net/close.h"

/* Fewer connections, or a shorter series, can be several producers that start at once. */
#define MIN_CONNECTIONS   10
#define MIN_DURATION      (2000 * KAFKA_MILLISECOND)
#define MAX_MEAN_INTERVAL (2000 * KAFKA_MILLISECOND) /* slower ones are scheduled jobs or health checks */
#define MAX_LIFETIME      (5000 * KAFKA_MILLISECOND)

/* The latest batch produced on a connection. */
struct use {
    const struct kafka_tcp *tcp;
    const struct kafka_client *client;
    const struct kafka_exchange *exchange;
    const struct kafka_topic *topic;
    bool is_exempt; /* there were more records or errors, or the producer had sent records before */
};

/* The single-use connections from one address to one topic. */
struct series {
    struct kafka_client client; /* without an ID if they differ */
    int64_t count;
    struct kafka_evidence evidence;
};

static void *create(struct kafka_history *history)
{
    return kafka_lru_new(history, sizeof(struct use), KAFKA_LRU_LIMIT);
}

static void on_error(void *state, const struct kafka_decoded *message,
                     const struct kafka_response_error *error G_GNUC_UNUSED)
{
    struct use *use = kafka_lru_find(state, &(struct kafka_key){.connection = message->connection});

    if (use != NULL) {
        use->is_exempt = true;
    }
}

static bool on_entry(void *state, const struct kafka_decoded *message, const struct kafka_entries *entries)
{
    const struct kafka_record_set_entry *entry = &entries->entry;
    const struct kafka_tcp *tcp = message->connection->tcp;

    if (entries->set->origin == KAFKA_SET_PRODUCE && tcp != NULL && tcp->client->syn.frame != 0) {
        struct use *use = kafka_lru_get(state, &(struct kafka_key){.connection = message->connection});
        bool is_continued =
            entry->kind == KAFKA_ENTRY_BATCH && entry->batch.producer_id >= 0 && entry->batch.base_sequence > 0;
        *use = (struct use){tcp, message->sender->client, message->exchange, entries->set->partition->topic,
                            use->tcp != NULL || is_continued || kafka_entry_offset_count(entry) != 1};
    }
    return false;
}

/* Returns whether the client chose to close after one record. A timeout or a close by the broker does not count. */
static bool is_single_use(const struct use *use)
{
    const struct kafka_exchange *exchange = use->exchange;
    const struct kafka_close_info closed = kafka_tcp_find_close(use->tcp);

    if (use->is_exempt || !closed.by_client) {
        return false;
    }
    bool was_answered = exchange->response_frame != 0 && exchange->response_frame < closed.effective_frame;
    if (exchange->expects_response && !was_answered) {
        return false;
    }
    return kafka_time_between(&use->tcp->client->syn.time, &closed.time) <= MAX_LIFETIME;
}

static void report_series(struct kafka_finding_report *report, const struct series *series)
{
    const struct kafka_key *key = kafka_lru_key(series);
    int64_t duration = kafka_evidence_duration(&series->evidence);

    if (series->count < MIN_CONNECTIONS || duration < MIN_DURATION ||
        duration / (series->count - 1) > MAX_MEAN_INTERVAL) {
        return;
    }
    struct kafka_finding *finding =
        kafka_finding_add(report, KAFKA_FINDING_PRODUCER_PER_MESSAGE, key, &series->evidence,
                          "%s opens a new connection for each record", kafka_name_client(&series->client));
    kafka_finding_observe(report, finding,
                          "%" PRId64 " connections in %s from %s each produced one record to %s and closed",
                          series->count, kafka_describe_duration(report, duration),
                          kafka_describe_client(report, &series->client), kafka_describe_topic(report, key->topic));
    finding->host = key->address;
    finding->client_id = series->client.id;
    finding->count = series->count;
}

static void report_findings(const void *state, struct kafka_finding_report *report)
{
    struct kafka_lru *all = kafka_lru_new_totals(report->scope, sizeof(struct series));

    for (const struct use *use = NULL; (use = kafka_lru_next(state, use)) != NULL;) {
        if (use->client->address == NULL || !is_single_use(use)) {
            continue;
        }
        struct series *series =
            kafka_lru_get(all, &(struct kafka_key){.topic = use->topic, .address = use->client->address});
        if (series->count == 0) {
            series->client = *use->client;
        } else if (series->client.id != use->client->id) {
            series->client.id = NULL;
        }
        series->count++;
        kafka_evidence_add(&series->evidence,
                           &(struct kafka_frame_time){use->exchange->request_frame, use->exchange->request_time});
    }
    for (const struct series *each = NULL; (each = kafka_lru_next(all, each)) != NULL;) {
        report_series(report, each);
    }
}

const struct kafka_detector kafka_producer_per_message_detector = {
    .create = create,
    .on_error = on_error,
    .on_entry = on_entry,
    .report = report_findings,
};
