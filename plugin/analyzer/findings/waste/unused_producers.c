/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * producer-per-message: a client keeps starting idempotent producers, and most of them end without writing. A producer
 * has ended if the client closed its connection before the next InitProducerId response. Subtracting those with an
 * acknowledged write gives the unused ones. A client is reported if at least MIN_UNUSED, and half of the ended ones,
 * were unused over MIN_DURATION or more. They must have started on several brokers, or else the capture might lack
 * their writes. Transactional producers are exempt.
 */
#include "analyzer/findings/detector.h"
#include "history/close.h"

#define MIN_UNUSED   10
#define MIN_DURATION (10000 * KAFKA_MILLISECOND) /* some frameworks create many producers at startup */

struct client {
    struct kafka_evidence evidence;
    int64_t ended;       /* producers that had closed their connection when the next one started */
    int64_t used;        /* producers with an acknowledged write */
    int64_t producer_id; /* of the latest such write */
    const struct kafka_connection *connection; /* on which the latest one started */
    bool has_several_brokers;                  /* its producers started on different brokers */
};

static void *create(struct kafka_history *history)
{
    return kafka_lru_new_window(history, sizeof(struct client), KAFKA_LRU_LIMIT);
}

/* Counts a producer as used when a write is acknowledged under a producer ID that differs from the client's last. */
static void on_event(void *state, const struct kafka_event *event)
{
    if (event->kind != KAFKA_EVENT_WRITE_ACKNOWLEDGED || event->write.producer_id < 0) {
        return;
    }
    struct client *client = kafka_lru_find(state, &(struct kafka_key){.client = event->sender->client});
    if (client != NULL && (client->used == 0 || client->producer_id != event->write.producer_id)) {
        client->used++;
        client->producer_id = event->write.producer_id;
    }
}

static void on_message(void *state, const struct kafka_decoded *message)
{
    if (message->info.api_key != KAFKA_API_INIT_PRODUCER_ID || message->info.is_request ||
        kafka_contents(message)->has_errors || message->sender->transactional_id != NULL) {
        return;
    }
    struct client *client = kafka_lru_get(state, &(struct kafka_key){.client = message->sender->client});
    const struct kafka_connection *previous = client->connection;
    /* Count the previous producer only if it closed its connection, because it may otherwise just be idle. */
    if (previous != NULL && kafka_tcp_close_info(previous).by_client) {
        client->has_several_brokers |= !kafka_peers_equal(&previous->broker, &message->connection->broker);
        client->ended++;
    }
    client->connection = message->connection;
    kafka_evidence_add(&client->evidence, &message->info.at);
}

static void report_findings(const void *state, struct kafka_finding_report *report)
{
    for (const struct client *each = NULL; (each = kafka_lru_next(state, each)) != NULL;) {
        const struct kafka_key *key = kafka_lru_key(each);
        int64_t unused = each->ended - each->used;
        if (each->has_several_brokers && unused >= MAX(MIN_UNUSED, each->used) &&
            kafka_evidence_duration(&each->evidence) >= MIN_DURATION) {
            struct kafka_finding *finding = kafka_finding_add(
                report, KAFKA_FINDING_PRODUCER_PER_MESSAGE, key, &each->evidence,
                "%" PRId64 " producers of %s ended without writing", unused, kafka_name_client(key->client));
            kafka_finding_observe(report, finding, "%s started and closed %" PRId64 " producers",
                                  kafka_describe_client(report, key->client), each->ended);
            finding->advice = KAFKA_ADVICE_PRODUCER_PER_MESSAGE_UNUSED;
            finding->count = unused;
        }
    }
}

const struct kafka_detector kafka_unused_producers_detector = {
    .create = create, .on_event = on_event, .on_message = on_message, .report = report_findings};
