/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * protocol-violation: a client or broker breaks a rule that its peer relies on (enum violation). One message is enough,
 * unless it is malformed and a gap in the capture may explain that. The tree marks the bytes.
 */
#include "findings/detector.h"
#include "findings/tally.h"
#include "history/close.h"
#include "wire/record/batch_check.h"
#include "wire/record/record_rules.h"

/* Problems of a header that compaction cannot cause, and those that only a produced batch must not have. */
#define INVALID_ANYWHERE                                                                                               \
    (KAFKA_BATCH_TRANSACTIONAL_WITHOUT_PRODUCER | KAFKA_BATCH_MULTIPLE_MARKERS | KAFKA_BATCH_CONTROL_COMPRESSED)
#define INVALID_IN_PRODUCE (KAFKA_BATCH_COUNT_LAST_DELTA_MISMATCH | KAFKA_BATCH_PRODUCER_WITHOUT_SEQUENCE)

enum violation { MALFORMED, OUT_OF_ORDER, INVALID_HEADER, WRONG_FORMAT };

static const char *const descriptions[] = {
    [MALFORMED] = "malformed",
    [OUT_OF_ORDER] = "out of order",
    [INVALID_HEADER] = "with an invalid batch header",
    [WRONG_FORMAT] = "with a record format or codec that the API version does not allow",
};

static void *create(struct kafka_history *history)
{
    return kafka_lru_new(history, sizeof(struct kafka_tally), KAFKA_LRU_LIMIT);
}

/* Counts a violation for its sender: the client of a request, or the broker of a response. */
static void add(struct kafka_lru *tallies, const struct kafka_decoded *message, enum violation violation)
{
    struct kafka_key key = {.category = violation,
                            .api_key = (int16_t)(violation != OUT_OF_ORDER ? message->info.api_key : -1)};
    const struct kafka_occurrence occurrence = kafka_occurrence_in(message, NULL);

    if (message->info.is_request) {
        key.client = message->sender->client;
    } else {
        key.object = message->connection->broker.known.listener;
    }
    kafka_tally_add(kafka_lru_get(tallies, &key), &occurrence);
}

static void on_message(void *state, const struct kafka_decoded *message)
{
    /* Skip a malformed message after a gap in the capture. It may be misframed or matched to the wrong request. */
    if (message->is_malformed && !message->exchange->may_be_misframed &&
        (message->info.is_request ||
         (message->exchange->is_consecutive && !kafka_has_drops_since(message->exchange, message->connection)))) {
        add(state, message, MALFORMED);
    }
    if (!message->info.is_request && message->exchange->overtaken_frame != 0) {
        add(state, message, OUT_OF_ORDER);
    }
}

static void on_entry_end(void *state, const struct kafka_decoded *message, const struct kafka_entries *entries)
{
    const struct kafka_record_set_entry *entry = &entries->entry;
    bool is_request = message->info.is_request;

    if (entries->result != KAFKA_READ_OK || !kafka_entry_has_header(entry)) {
        return;
    }
    const struct kafka_record_rules *rules = kafka_record_rules_find(message->info.api_key, message->info.body.version);
    int8_t magic = (int8_t)(entry->kind == KAFKA_ENTRY_BATCH ? entry->batch.magic : entry->legacy_record.magic);
    if (rules != NULL &&
        (magic > rules->max_magic || (is_request && magic < rules->min_magic) ||
         (!rules->may_have_zstd && kafka_attributes_codec(kafka_entry_attributes(entry)) == KAFKA_CODEC_ZSTD))) {
        add(state, message, WRONG_FORMAT);
    }
    if (entry->kind == KAFKA_ENTRY_BATCH &&
        (kafka_batch_check_header(&entry->batch) & (INVALID_ANYWHERE | (is_request ? INVALID_IN_PRODUCE : 0U))) != 0) {
        add(state, message, INVALID_HEADER);
    }
}

static void report_findings(const void *state, struct kafka_finding_report *report)
{
    for (const struct kafka_tally *tally = NULL; (tally = kafka_lru_next(state, tally)) != NULL;) {
        const struct kafka_key *key = kafka_lru_key(tally);
        const char *clients = kafka_tally_clients(report, tally);
        const char *broker = kafka_describe_broker(report, tally->broker);
        bool is_request = key->client != NULL;
        struct kafka_finding *finding = kafka_finding_add(
            report, KAFKA_FINDING_PROTOCOL_VIOLATION, NULL, &tally->evidence, "%s violated the protocol in %s",
            is_request ? kafka_name_client(key->client) : kafka_capitalize(report, broker),
            kafka_describe_count(report, tally->count, is_request ? "request" : "response"));
        kafka_finding_observe(report, finding, "%" PRId64 " %s%s%s%s from %s to %s %s %s", tally->count,
                              key->api_key >= 0 ? kafka_api_find(key->api_key)->name : "", key->api_key >= 0 ? " " : "",
                              is_request ? "request" : "response", kafka_plural(tally->count),
                              is_request ? clients : broker, is_request ? broker : clients,
                              key->category == MALFORMED ? (tally->count == 1 ? "was" : "were") : "arrived",
                              descriptions[key->category]);
        kafka_tally_describe(report, tally, finding);
    }
}

const struct kafka_detector kafka_violations_detector = {
    .create = create, .on_message = on_message, .on_entry_end = on_entry_end, .report = report_findings};
