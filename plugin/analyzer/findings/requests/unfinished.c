/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "analyzer/findings/requests/unfinished.h"

#include "analyzer/findings/network/links.h"
#include "analyzer/findings/tally.h"
#include "history/unfinished.h"

/* The unfinished messages of one sender. */
struct series {
    struct kafka_tally tally;
    struct kafka_sole_topic topic;
    const struct kafka_exchange *exchange; /* of `longest` */
    struct kafka_unfinished longest;       /* has the longest silence */
    bool may_be_lost;                      /* the network may have lost the rest of one */
    bool has_timed_out;
};

/* Returns the exchange whose request or response may be unfinished, or NULL. */
static const struct kafka_exchange *find_candidate(const struct kafka_connection *connection)
{
    const struct kafka_exchange *oldest = kafka_find_oldest_unanswered(connection);

    if (oldest != NULL && oldest->partial_response != NULL) {
        return oldest;
    }
    return kafka_unresolved_violation(connection) == NULL ? kafka_unfinished_request(connection) : NULL;
}

static void add_link(struct kafka_lru *all, const struct kafka_link *link)
{
    const struct kafka_exchange *exchange = link->connection != NULL ? find_candidate(link->connection) : NULL;
    struct kafka_unfinished unfinished;

    if (exchange == NULL || exchange->identity == NULL || kafka_api_find(exchange->api_key) == NULL) {
        return;
    }
    if (!kafka_find_unfinished(link->connection, exchange, &unfinished) || !unfinished.has_stopped) {
        return;
    }
    bool is_abandoned = link->closed.frame != 0 && link->closed.by_client;
    bool is_long = unfinished.silence >= KAFKA_MIN_STALL;
    if (!is_abandoned && !is_long) {
        return;
    }
    const struct kafka_client *client = exchange->identity->client;
    struct kafka_key key = {.is_client = unfinished.is_request};
    if (unfinished.is_request) {
        key.client = client;
    } else {
        key.name = link->connection->broker.known.listener;
    }
    struct series *series = kafka_lru_get(all, &key);
    if (unfinished.silence > series->longest.silence) {
        series->longest = unfinished;
        series->exchange = exchange;
    }
    series->may_be_lost |= !unfinished.is_unsent;
    series->has_timed_out |= is_abandoned && is_long;
    kafka_sole_topic_add(&series->topic, exchange->topic);
    kafka_evidence_add(&series->tally.evidence,
                       &(struct kafka_frame_time){exchange->request_frame, exchange->request_time});
    kafka_tally_add(&series->tally,
                    &(struct kafka_occurrence){
                        .at = unfinished.at, .client = client, .connection = link->connection, .exchange = exchange});
    if (link->closed.frame != 0) {
        kafka_evidence_add(&series->tally.evidence, &(struct kafka_frame_time){link->closed.frame, link->closed.time});
    }
}

static void report_series(struct kafka_finding_report *report, const struct series *series)
{
    const struct kafka_tally *tally = &series->tally;
    const struct kafka_unfinished *longest = &series->longest;
    const struct kafka_key subject = {.topic = kafka_sole_topic_get(&series->topic)};
    const char *noun = longest->is_request ? "request" : "response";
    const char *broker = tally->broker != NULL ? kafka_describe_broker(report, tally->broker) : "several brokers";
    const char *sender = longest->is_request ? kafka_name_client(tally->client) : broker;
    struct kafka_finding *finding =
        kafka_finding_add(report, KAFKA_FINDING_REQUEST_STALLED, &subject, &tally->evidence, "%s from %s stopped early",
                          kafka_describe_count(report, tally->count, noun), sender);
    const char *receiver = longest->is_request ? broker : kafka_tally_clients(report, tally);

    kafka_finding_observe(report, finding, "In %s %s %s to %s, %s", tally->count == 1 ? "the" : "one",
                          kafka_api_find(series->exchange->api_key)->name, noun, receiver,
                          kafka_describe_unfinished(report->scope, longest));
    if (longest->is_unsent) {
        kafka_finding_observe(report, finding, "The rest was never sent");
    }
    kafka_finding_observe(report, finding, "The %s waited for %s", longest->is_request ? "broker" : "client",
                          kafka_describe_duration(report, longest->silence));
    kafka_tally_describe(report, tally, finding);
    finding->address = kafka_broker_of(report->history->model, tally->broker).host;
    finding->delay = longest->silence;
    finding->severity = series->has_timed_out ? KAFKA_FINDING_ERROR : KAFKA_FINDING_WARNING;
    finding->advice =
        series->may_be_lost ? KAFKA_ADVICE_REQUEST_STALLED_INCOMPLETE : KAFKA_ADVICE_REQUEST_STALLED_UNSENT;
}

void kafka_report_unfinished(struct kafka_finding_report *report)
{
    const struct kafka_links links = kafka_links_collect(report);
    struct kafka_lru *all = kafka_lru_new_totals(report->scope, sizeof(struct series));

    for (const struct kafka_link *link = links.begin; link < links.end; link++) {
        add_link(all, link);
    }
    for (const struct series *each = NULL; (each = kafka_lru_next(all, each)) != NULL;) {
        report_series(report, each);
    }
}
