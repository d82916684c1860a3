/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "findings/findings.h"

#include "containers/hash.h"
#include "history/fetch/internal_topics.h"
#include "findings/detector.h"
#include "findings/fold.h"
#include "net/connections.h"
#include "model/topic_ids.h"
#include "containers/list.h"

#define ADDRESS(name) &kafka_##name##_detector,
static const struct kafka_detector *const detectors[] = {KAFKA_FINDING_LIST(KAFKA_SKIP, ADDRESS)};

struct instance {
    const struct kafka_detector *hooks; /* NULL ends the list */
    void *state;
    bool wants_records; /* of the current entry */
};

struct kafka_findings {
    struct kafka_history *history;
    struct instance all[G_N_ELEMENTS(detectors) + 1];
    struct instance for_logs[G_N_ELEMENTS(detectors) + 1];
    struct kafka_lru *inferred; /* topic name and client ID (NULL for any) → struct kafka_topic_ref of the ID */
    struct kafka_examined examined;
    struct kafka_reader reader;
    size_t frame_bytes; /* of the current frame's record sets */
};

/* One message on its way through the detectors. */
struct dispatch {
    struct kafka_findings *findings;
    struct instance *detectors;
    struct kafka_observation seen;
    struct kafka_entries entries;
    uint32_t max_items;
};

static const struct kafka_exchange_state no_state;

struct kafka_findings *kafka_findings_new(struct kafka_history *history, const struct kafka_detector *only)
{
    struct kafka_findings *findings = wmem_new0(history->scope, struct kafka_findings);
    struct instance *next = findings->all;
    struct instance *next_for_logs = findings->for_logs;

    for (size_t i = 0; i < G_N_ELEMENTS(detectors); i++) {
        if (only != NULL && only != detectors[i]) {
            continue;
        }
        const struct instance instance = {.hooks = detectors[i], .state = detectors[i]->create(history)};
        *next++ = instance;
        if (instance.hooks->reads_logs) {
            *next_for_logs++ = instance;
        }
    }
    findings->history = history;
    findings->inferred = kafka_lru_new(history, sizeof(struct kafka_topic_ref), KAFKA_LRU_LIMIT);
    return findings;
}

static void dispatch_error(void *context, const struct kafka_response_error *error)
{
    const struct dispatch *dispatch = context;

    for (const struct instance *each = dispatch->detectors; each->hooks != NULL; each++) {
        if (each->hooks->on_error != NULL) {
            each->hooks->on_error(each->state, &dispatch->seen, error);
        }
    }
}

static void dispatch_record(void *context, const struct kafka_data_record *record)
{
    const struct dispatch *dispatch = context;

    for (const struct instance *each = dispatch->detectors; each->hooks != NULL; each++) {
        if (each->wants_records && each->hooks->on_record != NULL) {
            each->hooks->on_record(each->state, &dispatch->seen, &dispatch->entries, record);
        }
    }
}

static void dispatch_entry(struct dispatch *dispatch, const struct kafka_topic *topic)
{
    struct kafka_entries *entries = &dispatch->entries;
    bool wants_records = false;

    for (struct instance *each = dispatch->detectors; each->hooks != NULL; each++) {
        each->wants_records =
            each->hooks->on_entry != NULL && each->hooks->on_entry(each->state, &dispatch->seen, entries, topic);
        wants_records = wants_records || each->wants_records;
    }
    if (wants_records) {
        kafka_entries_read(
            entries, kafka_internal_topic_find(dispatch->seen.history->model->topic_ids, &entries->set->ref.topic),
            dispatch_record, dispatch);
    }
    for (const struct instance *each = dispatch->detectors; each->hooks != NULL; each++) {
        if (each->hooks->on_entry_end != NULL) {
            each->hooks->on_entry_end(each->state, &dispatch->seen, entries, topic);
        }
    }
    if (dispatch->findings->examined.entries[entries->result]++ == 0) {
        dispatch->findings->examined.first_frames[entries->result] = dispatch->seen.info.at.frame;
    }
}

static void dispatch_set(struct dispatch *dispatch, const struct kafka_record_set *set, const struct kafka_topic *topic,
                         bool is_corrupt)
{
    struct kafka_entries *entries = &dispatch->entries;

    for (const struct instance *each = dispatch->detectors; each->hooks != NULL; each++) {
        if (each->hooks->on_set != NULL) {
            each->hooks->on_set(each->state, &dispatch->seen, set, topic);
        }
    }
    kafka_entries_init(entries, set, &dispatch->findings->reader);
    if (is_corrupt) {
        kafka_entries_set_unreadable(entries);
        dispatch_entry(dispatch, topic);
        return;
    }
    while (kafka_entries_next(entries)) {
        dispatch_entry(dispatch, topic);
    }
}

/* Detectors keep only the name of a topic, so this remembers for which clients it was inferred. */
static void track_inference(const struct dispatch *dispatch, const struct kafka_topic_ref *id,
                            const struct kafka_topic *name)
{
    const struct kafka_history *history = dispatch->seen.history;
    const struct kafka_key keys[] = {{.refs = {name}}, {.refs = {name, dispatch->seen.sender->client_id}}};

    if (!kafka_topic_ids_is_inferred(history->model->topic_ids, id)) {
        return;
    }
    for (size_t i = 0; i < G_N_ELEMENTS(keys); i++) {
        struct kafka_topic_ref *stored = kafka_lru_get(dispatch->findings->inferred, &keys[i]);
        *stored = kafka_topic_intern(history->model->topics, id)->ref;
    }
}

static void dispatch_sets(struct dispatch *dispatch, bool is_corrupt)
{
    struct kafka_findings *findings = dispatch->findings;
    wmem_array_t *sets = dispatch->seen.sets;
    struct kafka_topic_cache cache = {0};

    for (unsigned i = 0; sets != NULL && i < wmem_array_get_count(sets); i++) {
        const struct kafka_record_set *set = wmem_array_index(sets, i);
        const struct kafka_topic *previous = cache.topic;
        const struct kafka_topic *topic =
            kafka_topic_intern_cached(findings->history->model->topics, &cache, &set->ref.topic);
        if (topic != previous) {
            track_inference(dispatch, &set->ref.topic, topic);
        }
        findings->frame_bytes += kafka_captured_remaining(&set->records);
        findings->reader.max_records = kafka_reader_max_records(dispatch->max_items, findings->frame_bytes);
        if (topic != NULL || set->origin == KAFKA_SET_LOG) {
            dispatch_set(dispatch, set, topic, is_corrupt);
        }
    }
    kafka_buffer_free(&findings->reader.buffer);
}

static void begin(struct dispatch *dispatch, struct kafka_findings *findings,
                  const struct kafka_findings_packet *packet)
{
    if (findings->examined.last.frame != packet->at.frame) {
        findings->reader = (struct kafka_reader){.options = packet->options, .cache = findings->history->read_cache};
        findings->frame_bytes = 0;
    }
    if (findings->examined.messages++ == 0) {
        findings->examined.first = packet->at;
    }
    findings->examined.last = packet->at;
    dispatch->findings = findings;
    dispatch->max_items = packet->max_items;
    dispatch->detectors = findings->all;
    dispatch->seen = (struct kafka_observation){.history = findings->history,
                                                .pool = packet->pool,
                                                .state = &no_state,
                                                .info = {.at = packet->at, .api_key = -1}};
}

void kafka_findings_track(struct kafka_findings *findings, const struct kafka_findings_packet *packet,
                          const struct kafka_decoded *message)
{
    const struct kafka_connection *connection = message->connection;
    const struct kafka_pdu *pdu = message->pdu;
    const struct kafka_exchange *exchange = pdu->exchange;
    struct dispatch dispatch;
    struct kafka_observation *seen = &dispatch.seen;

    if (pdu->kind != KAFKA_PDU_REQUEST && pdu->kind != KAFKA_PDU_RESPONSE) {
        return;
    }
    begin(&dispatch, findings, packet);
    if (message->info.body.message == NULL) {
        return;
    }
    seen->decoded = message;
    seen->info = message->info;
    seen->connection = connection;
    seen->exchange = exchange;
    seen->pdu = pdu;
    seen->state = exchange->state != NULL ? exchange->state : &no_state;
    seen->sender = kafka_sender_get(seen->history, connection, exchange);
    seen->sets = kafka_record_sets(message);
    seen->errors = *kafka_response_errors(message);
    for (uint32_t i = 0; i < kafka_list_count(seen->errors.list); i++) {
        dispatch_error(&dispatch, wmem_array_index(seen->errors.list, i));
    }
    for (const struct instance *each = dispatch.detectors; each->hooks != NULL; each++) {
        if (each->hooks->on_message != NULL) {
            each->hooks->on_message(each->state, seen);
        }
    }
    dispatch_sets(&dispatch, false);
}

void kafka_findings_track_log(struct kafka_findings *findings, const struct kafka_findings_packet *packet,
                              wmem_array_t *sets, bool is_corrupt)
{
    struct dispatch dispatch;

    begin(&dispatch, findings, packet);
    dispatch.detectors = findings->for_logs;
    dispatch.seen.sender = kafka_sender_get(findings->history, NULL, NULL);
    dispatch.seen.sets = sets;
    dispatch_sets(&dispatch, is_corrupt);
}

/* Sets finding->topic_ref, and marks a name that was inferred and never confirmed. */
static void resolve_topic(const struct kafka_findings *findings, const struct kafka_finding_report *report,
                          struct kafka_finding *finding)
{
    const struct kafka_topic_ids *ids = report->history->model->topic_ids;
    const struct kafka_topic *topic = wmem_map_lookup(report->topics, finding->topic);

    if (topic == NULL) {
        return;
    }
    const struct kafka_topic_ref *id =
        kafka_lru_find(findings->inferred, &(struct kafka_key){.refs = {topic, finding->client_id}});
    bool is_withdrawn = id != NULL && kafka_topic_intern_name(report->history->model->topics, id) != topic;
    finding->topic_ref = id != NULL && !is_withdrawn ? *id : topic->ref;
    if (is_withdrawn || kafka_topic_ids_is_inferred(ids, &finding->topic_ref)) {
        finding->summary = wmem_strdup_printf(report->scope, "%s; the topic name%s %s", finding->summary,
                                              strstr(finding->summary, finding->topic) != NULL
                                                  ? ""
                                                  : wmem_strdup_printf(report->scope, " (%s)", finding->topic),
                                              is_withdrawn ? "may be wrong" : "is inferred");
    }
}

static void collect(const struct kafka_findings *findings, bool reports_last, struct kafka_finding_report *report)
{
    for (const struct instance *each = findings->all; each->hooks != NULL; each++) {
        if (each->hooks->reports_last == reports_last) {
            each->hooks->report(each->state, report);
        }
    }
}

wmem_array_t *kafka_findings_report(const struct kafka_findings *findings, wmem_allocator_t *scope)
{
    const struct kafka_tcp_connections *tcp = findings->history->tcp;
    struct kafka_finding_report report = {
        .scope = scope,
        .history = findings->history,
        .end = tcp->newest != NULL ? tcp->last_time : findings->examined.last.time,
        .findings = wmem_array_new(scope, sizeof(struct kafka_finding *)),
        .topics = wmem_map_new(scope, kafka_direct_hash, g_direct_equal),
    };

    collect(findings, false, &report);
    collect(findings, true, &report);
    for (unsigned i = 0; i < wmem_array_get_count(report.findings); i++) {
        resolve_topic(findings, &report, kafka_finding_at(report.findings, i));
    }
    return kafka_findings_fold(&report);
}

const struct kafka_examined *kafka_findings_examined(const struct kafka_findings *findings)
{
    return &findings->examined;
}
