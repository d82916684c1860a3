/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "analyzer/findings/requests/unfinished.h"

#include "analyzer/findings/network/links.h"
#include "analyzer/findings/tally.h"
#include "history/violations/unfinished.h"

/* The unfinished messages of one sender. */
struct series {
    struct kafka_tally tally;
    struct kafka_sole_topic topic;
    struct kafka_unfinished longest; /* has the longest silence */
    bool may_be_lost;                /* the network may have lost the rest of one */
    bool has_timed_out;
};

static void add_message(struct kafka_lru *all, const struct kafka_link *link, const struct kafka_client *client,
                        bool to_broker)
{
    const struct kafka_connection *connection = link->tcp->connection;
    struct kafka_unfinished unfinished;

    if (!kafka_find_unfinished(connection, to_broker, &unfinished)) {
        return;
    }
    const struct kafka_exchange *exchange = unfinished.exchange;
    bool may_be_foreign = exchange == NULL && !connection->has_valid_request && unfinished.received <= 0;
    bool is_abandoned = link->closed.frame != 0 && link->closed.by_client;
    bool is_long = unfinished.silence >= KAFKA_MIN_STALL;
    /* If the capture ends first, the rest of a request may still be on its way to a capture at the broker. */
    bool may_be_sending = to_broker && link->closed.frame == 0 && !unfinished.is_unsent;
    if (may_be_foreign || may_be_sending || (!is_abandoned && !is_long)) {
        return;
    }
    struct kafka_key key = {.is_client = to_broker};
    if (to_broker) {
        key.client = client;
    } else {
        key.name = connection->broker.known.listener;
    }
    struct series *series = kafka_lru_get(all, &key);
    struct kafka_evidence *evidence = &series->tally.evidence;
    if (unfinished.silence > series->longest.silence) {
        series->longest = unfinished;
    }
    series->may_be_lost |= !unfinished.is_unsent;
    series->has_timed_out |= is_abandoned && is_long;
    kafka_sole_topic_add(&series->topic, exchange != NULL ? exchange->topic : NULL);
    if (exchange != NULL) {
        kafka_evidence_add(evidence, &(struct kafka_frame_time){exchange->request_frame, exchange->request_time});
    }
    kafka_tally_add(&series->tally,
                    &(struct kafka_occurrence){
                        .at = unfinished.at, .client = client, .connection = connection, .exchange = exchange});
    if (link->closed.frame != 0) {
        kafka_evidence_add(evidence, &(struct kafka_frame_time){link->closed.frame, link->closed.time});
    }
}

static void report_series(struct kafka_finding_report *report, const struct series *series)
{
    const struct kafka_tally *tally = &series->tally;
    const struct kafka_unfinished *longest = &series->longest;
    const struct kafka_key subject = {.topic = kafka_sole_topic_get(&series->topic)};
    bool is_request = kafka_lru_key(series)->is_client;
    const char *noun = is_request ? "request" : "response";
    const char *broker = tally->broker != NULL ? kafka_describe_broker(report, tally->broker) : "several brokers";
    const char *sender = is_request ? kafka_name_client(tally->client) : broker;
    struct kafka_finding *finding =
        kafka_finding_add(report, KAFKA_FINDING_REQUEST_STALLED, &subject, &tally->evidence, "%s from %s stopped early",
                          kafka_describe_count(report, tally->count, noun), sender);
    const char *receiver = is_request ? broker : kafka_tally_clients(report, tally);

    const struct kafka_api *api = longest->exchange != NULL ? kafka_api_find(longest->exchange->api_key) : NULL;
    const char *message = api != NULL ? wmem_strdup_printf(report->scope, "%s %s", api->name, noun) : noun;
    kafka_finding_observe(report, finding, "In %s %s to %s, %s", tally->count == 1 ? "the" : "one", message, receiver,
                          kafka_describe_unfinished(report->scope, longest));
    if (longest->is_unsent) {
        kafka_finding_observe(report, finding, "The rest was never sent");
    }
    kafka_finding_observe(report, finding, "The %s waited for %s, and got no complete %s",
                          is_request ? "broker" : "client", kafka_describe_duration(report, longest->silence), noun);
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
        const struct kafka_client *client =
            link->sender != NULL ? link->sender : report->history->unknown_sender->client;
        if (link->tcp->connection != NULL && !kafka_link_has_invalid_data(link)) {
            add_message(all, link, client, true);
            add_message(all, link, client, false);
        }
    }
    for (const struct series *each = NULL; (each = kafka_lru_next(all, each)) != NULL;) {
        /* A client that exits may abandon one message after a short pause. */
        if (each->longest.silence >= KAFKA_MIN_STALL || each->tally.count > 1) {
            report_series(report, each);
        }
    }
}
