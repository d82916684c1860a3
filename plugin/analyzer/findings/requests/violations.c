/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * protocol-violation: a client or broker breaks a rule that its peer relies on. One message is enough. The model finds
 * the violations of messages (history/violations/), and this detector adds those of batches, which only it reads. A
 * finding is an error if the receiver then closed the connection, returned an error or kept waiting.
 */
#include <string.h>

#include "analyzer/findings/detector.h"
#include "analyzer/findings/network/links.h"
#include "analyzer/findings/tally.h"
#include "containers/hash.h"
#include "wire/record/batch_check.h"
#include "wire/record/record_rules.h"

/* Problems of a header that compaction cannot cause, and those that only a produced batch must not have. */
#define INVALID_ANYWHERE                                                                                               \
    (KAFKA_BATCH_TRANSACTIONAL_WITHOUT_PRODUCER | KAFKA_BATCH_MULTIPLE_MARKERS | KAFKA_BATCH_CONTROL_COMPRESSED)
#define INVALID_IN_PRODUCE (KAFKA_BATCH_COUNT_LAST_DELTA_MISMATCH | KAFKA_BATCH_PRODUCER_WITHOUT_SEQUENCE)

/* The categories continue enum kafka_violation_kind. */
enum { INVALID_HEADER = KAFKA_VIOLATION_KINDS, WRONG_FORMAT, REJECTED };

/* Each completes a sentence about one or several messages. */
static const struct {
    const char *one;
    const char *several; /* NULL if it is the same */
    bool is_per_api;
} descriptions[] = {
    [KAFKA_VIOLATION_LENGTH] = {"had a wrong length"},
    [KAFKA_VIOLATION_MALFORMED] = {"was malformed", "were malformed", true},
    [KAFKA_VIOLATION_NESTED] = {"had a malformed nested message", NULL, true},
    [KAFKA_VIOLATION_UNMATCHED] = {"matched no pending request"},
    [KAFKA_VIOLATION_ACKS_ZERO] = {"answered a request with acks=0", "answered requests with acks=0"},
    [KAFKA_VIOLATION_OUT_OF_ORDER] = {"arrived out of order"},
    [KAFKA_VIOLATION_SKIPPED] = {"arrived while an earlier request had no response"},
    [KAFKA_VIOLATION_NO_MESSAGE] = {"had no valid length and header"},
    [KAFKA_VIOLATION_TOKEN] = {"had a SASL token in the wrong form or place"},
    [INVALID_HEADER] = {"arrived with an invalid batch header", NULL, true},
    [WRONG_FORMAT] = {"arrived with a record format or codec that the API version does not allow", NULL, true},
    [REJECTED] = {"had records that the broker rejected", NULL, true},
};

/* The violations of one sender with the same category, and for malformed messages or batches the same mistake. */
struct series {
    struct kafka_tally tally;
    const struct kafka_violation *first; /* NULL for batches */
    /* Of batches only. */
    const struct kafka_rejection *rejection; /* or NULL */
    struct kafka_sole_topic topic;
    /* The effects, which a report adds. */
    int64_t closed;  /* connections that the receiver closed */
    int64_t waiting; /* connections on which the client waited for a response */
    int16_t error;   /* a code that the broker returned, or 0 */
};

/* A violation that later packets may still retract. */
struct input {
    struct kafka_accusation accusation;
    const struct kafka_violation *violation; /* NULL for a batch */
    /* Of a batch only. */
    const struct kafka_partition *partition;
    const struct kafka_rejection *rejection; /* or NULL */
    uint8_t category;
};

struct state {
    struct kafka_backlog *backlog;
    struct kafka_lru *series;
    struct kafka_lru *rejectable; /* Produce exchange and partition → struct input, until the response */
};

/* The subject is the sender: the client of a request, or the broker of a response. */
static struct kafka_key make_key(const struct kafka_occurrence *occurrence, bool by_client, uint8_t category)
{
    const struct kafka_exchange *exchange = occurrence->exchange;
    struct kafka_key key = {.category = category, .api_key = -1, .is_client = by_client};

    if (descriptions[category].is_per_api && exchange != NULL && kafka_api_find(exchange->api_key) != NULL) {
        key.api_key = exchange->api_key;
    }
    if (by_client) {
        key.client = occurrence->client;
    } else {
        key.object = occurrence->connection->broker.known.listener;
    }
    return key;
}

static struct kafka_key key_of_violation(const struct kafka_occurrence *occurrence,
                                         const struct kafka_violation *violation)
{
    struct kafka_key key = make_key(occurrence, violation->by_client, (uint8_t)violation->kind);

    if (violation->kind == KAFKA_VIOLATION_MALFORMED && violation->mistake != NULL) {
        key.number = (int64_t)kafka_hash(violation->mistake, strlen(violation->mistake));
    }
    return key;
}

static struct kafka_occurrence occurrence_of(const struct kafka_history *history,
                                             const struct kafka_connection *connection,
                                             const struct kafka_violation *violation)
{
    return (struct kafka_occurrence){.at = violation->at,
                                     .client = violation->client != NULL ? violation->client
                                                                         : history->unknown_sender->client,
                                     .connection = connection,
                                     .exchange = violation->exchange};
}

static void add_violation(struct kafka_lru *all, struct kafka_occurrence occurrence,
                          const struct kafka_violation *violation)
{
    const struct kafka_key key = key_of_violation(&occurrence, violation);
    struct series *series = kafka_lru_get(all, &key);

    if (series->tally.count == 0) {
        series->first = violation;
    }
    if (violation->kind == KAFKA_VIOLATION_SKIPPED) {
        const struct kafka_exchange *skipped = violation->exchange;
        kafka_evidence_add(&series->tally.evidence,
                           &(struct kafka_frame_time){skipped->request_frame, skipped->request_time});
    }
    kafka_tally_add(&series->tally, &occurrence);
}

static void add_batch(struct kafka_lru *all, const struct input *input)
{
    const struct kafka_occurrence *occurrence = &input->accusation.occurrence;
    const struct kafka_rejection *rejection = input->rejection;
    struct kafka_key key = make_key(occurrence, input->accusation.pdu->to_broker, input->category);

    key.number = rejection != NULL ? (int64_t)kafka_hash(rejection->rule, strlen(rejection->rule)) : 0;
    struct series *series = kafka_lru_get(all, &key);
    series->rejection = rejection;
    kafka_sole_topic_add(&series->topic, input->partition->topic);
    kafka_tally_add(&series->tally, occurrence);
}

static void process(void *context, const void *data)
{
    const struct state *state = context;
    const struct input *input = data;

    if (input->violation != NULL) {
        add_violation(state->series, input->accusation.occurrence, input->violation);
    } else {
        add_batch(state->series, input);
    }
}

static void *create(struct kafka_history *history)
{
    struct state *state = wmem_new(history->scope, struct state);

    state->backlog = kafka_backlog_new(history, sizeof(struct input), process, state);
    kafka_backlog_require_proof(state->backlog);
    state->series = kafka_lru_new(history, sizeof(struct series), KAFKA_LRU_LIMIT);
    state->rejectable = kafka_lru_new_window(history, sizeof(struct input), KAFKA_LRU_LIMIT);
    return state;
}

static void on_event(void *context, const struct kafka_event *event)
{
    const struct state *state = context;

    if (event->kind == KAFKA_EVENT_PROTOCOL_VIOLATED) {
        const struct kafka_violation *violation = event->violation;
        const struct kafka_occurrence occurrence = {.at = event->at,
                                                    .client = violation->client,
                                                    .connection = event->connection,
                                                    .exchange = violation->exchange};
        const struct input input = {.accusation = {occurrence, violation->pdu, violation->kind},
                                    .violation = violation};
        kafka_backlog_add(state->backlog, &input);
    }
}

/* Returns whether the message's API version does not allow the record format or the codec of an entry. */
static bool has_wrong_format(const struct kafka_decoded *message, const struct kafka_record_set_entry *entry)
{
    const struct kafka_record_rules *rules = kafka_record_rules_find(message->info.api_key, message->info.body.version);
    int8_t magic = (int8_t)(entry->kind == KAFKA_ENTRY_BATCH ? entry->batch.magic : entry->legacy_record.magic);

    if (rules == NULL) {
        return false;
    }
    if (magic > rules->max_magic) {
        return true;
    }
    if (message->info.is_request && magic < rules->min_magic) {
        return true;
    }
    return !rules->may_have_zstd && kafka_attributes_codec(kafka_entry_attributes(entry)) == KAFKA_CODEC_ZSTD;
}

static bool has_invalid_header(const struct kafka_decoded *message, const struct kafka_record_set_entry *entry)
{
    unsigned invalid = message->info.is_request ? INVALID_ANYWHERE | INVALID_IN_PRODUCE : INVALID_ANYWHERE;

    return entry->kind == KAFKA_ENTRY_BATCH && (kafka_batch_check_header(&entry->batch) & invalid) != 0;
}

static struct input make_input(const struct kafka_decoded *message, const struct kafka_partition *partition,
                               const struct kafka_rejection *rejection, uint8_t category)
{
    const struct kafka_accusation accusation = {kafka_occurrence_in(message, NULL), message->pdu,
                                                KAFKA_VIOLATION_BATCH};

    return (struct input){
        .accusation = accusation, .partition = partition, .rejection = rejection, .category = category};
}

/* Keeps produced records that break a rule of Kafka until the response. Other brokers and releases may accept them. */
static void await_rejection(const struct state *state, const struct kafka_decoded *request,
                            const struct kafka_partition *partition, const struct kafka_rejection *rejection)
{
    if (rejection == NULL || !request->exchange->expects_response) {
        return;
    }
    struct input *input =
        kafka_lru_get(state->rejectable, &(struct kafka_key){.partition = partition, .object = request->exchange});
    if (input->rejection == NULL) {
        *input = make_input(request, partition, rejection, REJECTED);
    }
}

/*
 * Counts a protocol violation if a readable batch has a format or codec that its API version does not allow, or an
 * invalid header. More rules apply to a produced batch, because compaction may have changed a fetched one.
 */
static void on_entry_end(void *context, const struct kafka_decoded *message, const struct kafka_entries *entries)
{
    const struct state *state = context;
    const struct kafka_record_set_entry *entry = &entries->entry;

    if (entries->result == KAFKA_READ_CORRUPT || !kafka_entry_has_header(entry)) {
        return;
    }
    const struct kafka_rejection *rejection = kafka_entries_rejection(entries);
    bool is_format_wrong = has_wrong_format(message, entry);
    if (entries->result == KAFKA_READ_OK && (is_format_wrong || has_invalid_header(message, entry))) {
        const struct input input =
            make_input(message, entries->set->partition, rejection, is_format_wrong ? WRONG_FORMAT : INVALID_HEADER);
        kafka_backlog_add(state->backlog, &input);
    } else {
        await_rejection(state, message, entries->set->partition, rejection);
    }
}

static void on_error(void *context, const struct kafka_decoded *response, const struct kafka_response_error *error)
{
    const struct state *state = context;

    if (response->info.api_key != KAFKA_API_PRODUCE) {
        return;
    }
    const struct kafka_partition *partition = kafka_partition_intern(response->history->model->topics, &error->ref);
    struct input *input =
        kafka_lru_find(state->rejectable, &(struct kafka_key){.partition = partition, .object = response->exchange});
    if (input != NULL && kafka_rejection_may_cause(input->rejection, error->code)) {
        kafka_backlog_add(state->backlog, input);
    }
    kafka_lru_remove(state->rejectable, input);
}

/* Returns whether the client has been waiting since a violation, for a response or for the rest of one. */
static bool is_left_waiting(const struct kafka_link *link)
{
    const nstime_t until = kafka_tcp_observed_until(link->client);

    return kafka_connection_awaits_response(link->tcp->connection) &&
           kafka_time_between(&link->violation->at.time, &until) >= KAFKA_MIN_STALL;
}

/* Adds the link's overlong messages, which the first pass could not know, and the effect of its last violation. */
static void add_link(const struct kafka_history *history, struct kafka_lru *all, const struct kafka_link *link)
{
    const struct kafka_connection *connection = link->tcp->connection;
    const struct kafka_violation *violation = link->violation;

    for (int to_broker = 0; to_broker < 2; to_broker++) {
        const struct kafka_overlong *overlong = kafka_find_overlong(connection, to_broker);
        if (overlong != NULL) {
            add_violation(all, occurrence_of(history, connection, &overlong->violation), &overlong->violation);
        }
    }
    const struct kafka_occurrence occurrence = occurrence_of(history, connection, violation);
    const struct kafka_key key = key_of_violation(&occurrence, violation);
    struct series *series = kafka_lru_find(all, &key);
    if (series == NULL) {
        return;
    }
    if (violation->error != 0) {
        series->error = violation->error;
    } else if (is_left_waiting(link)) {
        series->waiting++;
    } else if (link->closed.frame != 0 && link->closed.by_client != violation->by_client) {
        series->closed++;
    } else {
        return;
    }
    kafka_evidence_add(&series->tally.evidence, &(struct kafka_frame_time){link->closed.frame, link->closed.time});
}

/* States a single mistake as the cause, and several as possible causes. */
static void describe_mistake(const struct kafka_finding_report *report, struct kafka_finding *finding,
                             const char *mistake)
{
    char **possibilities = kafka_split_possibilities(mistake);

    if (possibilities == NULL) {
        kafka_finding_explain(report, finding, "%s", kafka_capitalize(report, mistake));
        return;
    }
    const char **sentences = wmem_alloc0_array(report->scope, const char *, g_strv_length(possibilities) + 1);
    for (size_t i = 0; possibilities[i] != NULL; i++) {
        sentences[i] = wmem_strdup_printf(report->scope, "%s.", kafka_capitalize(report, possibilities[i]));
    }
    finding->possible_causes = sentences;
    g_strfreev(possibilities);
}

static void describe_cause(const struct kafka_finding_report *report, struct kafka_finding *finding,
                           const struct series *series)
{
    const struct kafka_violation *first = series->first;
    /* A length in the description of a defect may be the misread bytes of a record. */
    bool may_show_defect = first != NULL && first->defect != NULL && !report->omits_contents;

    if (series->rejection != NULL) {
        kafka_finding_explain(report, finding, "The records are invalid: %s", series->rejection->rule);
    } else if (first != NULL && first->mistake != NULL) {
        describe_mistake(report, finding, first->mistake);
    } else if (may_show_defect) {
        kafka_finding_observe(report, finding, "%s", kafka_capitalize(report, first->defect));
    }
    if (finding->cause != NULL || finding->possible_causes != NULL) {
        finding->advice = KAFKA_ADVICE_PROTOCOL_VIOLATION_ENCODER;
    } else if (first != NULL && first->kind == KAFKA_VIOLATION_MALFORMED) {
        kafka_finding_observe(report, finding,
                              "The expert info marks where parsing failed; the mistake may be earlier");
    }
}

static void describe_effects(const struct kafka_finding_report *report, struct kafka_finding *finding,
                             const struct series *series, bool by_client)
{
    if (series->error != 0) {
        const struct kafka_error *error = kafka_error_find(series->error);
        kafka_finding_observe(report, finding, "The broker returned %s",
                              error != NULL ? error->name : "an unknown error");
        finding->error = series->error;
    }
    if (series->closed > 0) {
        kafka_finding_observe(report, finding, "The %s then closed %s", by_client ? "broker" : "client",
                              series->closed == 1 ? "the connection"
                                                  : kafka_describe_count(report, series->closed, "connection"));
    }
    if (series->waiting > 0) {
        kafka_finding_observe(report, finding, "The client then kept waiting for a response");
    }
    if (series->error != 0 || series->closed > 0 || series->waiting > 0) {
        finding->severity = KAFKA_FINDING_ERROR;
    }
}

/*
 * Reports the protocol violations of one kind by one client or broker, with their cause and their effects. The key's
 * API is -1 if the violation is not specific to one.
 */
static void report_series(struct kafka_finding_report *report, const struct series *series)
{
    const struct kafka_key *key = kafka_lru_key(series);
    const struct kafka_tally *tally = &series->tally;
    const char *clients = kafka_tally_clients(report, tally);
    const char *broker = kafka_describe_broker(report, tally->broker);
    bool by_client = key->is_client;
    const char *noun = by_client ? "request" : "response";
    const char *several = descriptions[key->category].several;
    const struct kafka_key subject = {.topic = kafka_sole_topic_get(&series->topic)};
    struct kafka_finding *finding = kafka_finding_add(
        report, KAFKA_FINDING_PROTOCOL_VIOLATION, &subject, &tally->evidence, "%s violated the protocol in %s",
        by_client ? kafka_name_client(key->client) : kafka_capitalize(report, broker),
        kafka_describe_count(report, tally->count, noun));

    if (key->api_key >= 0) {
        noun = wmem_strdup_printf(report->scope, "%s %s", kafka_api_find(key->api_key)->name, noun);
    }
    const char *sender = by_client ? clients : broker;
    const char *receiver = by_client ? broker : clients;
    const char *predicate = tally->count > 1 && several != NULL ? several : descriptions[key->category].one;
    kafka_finding_observe(report, finding, "%s from %s to %s %s", kafka_describe_count(report, tally->count, noun),
                          sender, receiver, predicate);
    describe_cause(report, finding, series);
    describe_effects(report, finding, series, by_client);
    kafka_tally_describe(report, tally, finding);
}

static void report_findings(const void *context, struct kafka_finding_report *report)
{
    const struct state *state = context;
    const struct kafka_links links = kafka_links_collect(report);
    struct kafka_lru *all = kafka_lru_new_totals(report->scope, sizeof(struct series));

    for (const struct series *each = NULL; (each = kafka_lru_next(state->series, each)) != NULL;) {
        struct series *copy = kafka_lru_get(all, kafka_lru_key(each));
        *copy = *each;
        if (each->first != NULL) {
            copy->error = each->first->error;
        }
    }
    for (const struct kafka_link *link = links.begin; link < links.end; link++) {
        if (link->violation != NULL) {
            add_link(report->history, all, link);
        }
    }
    for (const struct series *each = NULL; (each = kafka_lru_next(all, each)) != NULL;) {
        report_series(report, each);
    }
}

const struct kafka_detector kafka_violations_detector = {
    .create = create,
    .on_event = on_event,
    .on_entry_end = on_entry_end,
    .on_error = on_error,
    .report = report_findings,
};
