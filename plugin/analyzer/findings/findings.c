/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "analyzer/findings/findings.h"

#include "analyzer/findings/consumers/explanations.h"
#include "analyzer/findings/detector.h"
#include "analyzer/findings/fold.h"
#include "analyzer/findings/timeline/timeline.h"
#include "history/fetch/internal_topics.h"
#include "history/violations/violation.h"
#include "analyzer/measure/meter.h"
#include "analyzer/redact/serials.h"

#define ADDRESS(name) &kafka_##name##_detector,
static const struct kafka_detector *const detectors[] = {KAFKA_FINDING_LIST(KAFKA_SKIP, ADDRESS)};

struct instance {
    const struct kafka_detector *hooks; /* NULL ends the list */
    void *state;
    bool wants_records; /* of the current entry */
};

/* The detectors that have a hook. With a list for each, a message does not touch the others. */
struct instances {
    struct instance all[G_N_ELEMENTS(detectors) + 1];
    size_t count;
};

struct kafka_findings {
    struct kafka_history *history;
    struct instances detectors;
    struct instances for_events;
    struct instances for_messages;
    struct instances for_sets; /* with a hook for sets, entries or records */
    struct instances for_logs;
    struct kafka_lru *inferred; /* topic and client ID (NULL for any) → the topic ID that it used */
    struct kafka_examined examined;
    struct kafka_meter *meter;
    uint64_t uncompared; /* redacted records that a detector had to skip */
    struct kafka_batch_parser parser;
    size_t frame_bytes; /* of the current frame's record sets */
};

/* One message on its way through the detectors. */
struct dispatch {
    struct kafka_findings *findings;
    struct instance *detectors; /* those that receive the record sets */
    const struct kafka_decoded *message;
    struct kafka_entries entries;
    uint32_t max_items;
    bool is_measured; /* the meter needs the entries of the current set */
    bool has_serials; /* redaction has replaced the contents of the current entry */
};

static void dispatch_event(void *context, const struct kafka_event *event)
{
    const struct kafka_findings *findings = context;

    for (const struct instance *each = findings->for_events.all; each->hooks != NULL; each++) {
        each->hooks->on_event(each->state, event);
    }
}

static void add_if(struct instances *list, struct instance instance, bool condition)
{
    if (condition) {
        list->all[list->count++] = instance;
    }
}

struct kafka_findings *kafka_findings_new(struct kafka_history *history)
{
    struct kafka_findings *findings = wmem_new0(history->scope, struct kafka_findings);

    for (size_t i = 0; i < G_N_ELEMENTS(detectors); i++) {
        const struct kafka_detector *hooks = detectors[i];
        const struct instance instance = {.hooks = hooks,
                                          .state = hooks->create != NULL ? hooks->create(history) : NULL};
        bool reads_sets = hooks->on_set != NULL || hooks->on_entry != NULL || hooks->on_entry_end != NULL;
        add_if(&findings->detectors, instance, true);
        add_if(&findings->for_events, instance, hooks->on_event != NULL);
        add_if(&findings->for_messages, instance, hooks->on_message != NULL);
        add_if(&findings->for_sets, instance, reads_sets);
        add_if(&findings->for_logs, instance, hooks->reads_logs);
    }
    findings->history = history;
    findings->meter = kafka_meter_new(history->scope, history, (struct kafka_meter_options){0});
    findings->inferred = kafka_lru_new(history, sizeof(struct kafka_topic *), KAFKA_LRU_LIMIT);
    kafka_events_subscribe(history->model, dispatch_event, findings);
    return findings;
}

static void dispatch_error(const struct dispatch *dispatch, const struct kafka_response_error *error)
{
    for (const struct instance *each = dispatch->findings->detectors.all; each->hooks != NULL; each++) {
        if (each->hooks->on_error != NULL) {
            each->hooks->on_error(each->state, dispatch->message, error);
        }
    }
}

static bool lacks_value_serials(const struct kafka_data_record *record)
{
    struct kafka_record_headers headers = {0};
    struct kafka_record_header header;
    bool is_lacking = kafka_lacks_serial(record->data, &record->value);

    if (record->v2 != NULL) {
        kafka_record_headers_init(&headers, record->v2, record->data);
    }
    while (!is_lacking && kafka_record_headers_next(&headers, &header)) {
        is_lacking = kafka_lacks_serial(record->data, &header.value);
    }
    return is_lacking;
}

/* Passes a record to the detectors, except those that would compare redacted data that lacks a serial number. */
static void dispatch_record(void *context, const struct kafka_data_record *record)
{
    const struct dispatch *dispatch = context;
    bool lacks_key = dispatch->has_serials && kafka_lacks_serial(record->data, &record->key);
    bool lacks_value = dispatch->has_serials && lacks_value_serials(record);
    bool is_skipped = false;

    for (const struct instance *each = dispatch->detectors; each->hooks != NULL; each++) {
        if (!each->wants_records || each->hooks->on_record == NULL) {
            continue;
        }
        if (lacks_key || (lacks_value && !each->hooks->reads_only_keys)) {
            is_skipped = true;
        } else {
            each->hooks->on_record(each->state, dispatch->message, &dispatch->entries, record);
        }
    }
    if (is_skipped) {
        dispatch->findings->uncompared++;
    }
}

/*
 * Passes the current batch or legacy record to the detectors, and to the meter that collects measurements. Its records
 * are read for the detectors only if one asks. A dense entry is a batch with a record at each of its offsets.
 */
static void dispatch_entry(struct dispatch *dispatch)
{
    struct kafka_entries *entries = &dispatch->entries;
    bool is_dense = kafka_entries_is_dense(entries);
    bool wants_records = false;

    entries->listener = (struct kafka_record_listener){0};
    for (struct instance *each = dispatch->detectors; each->hooks != NULL; each++) {
        each->wants_records =
            each->hooks->on_entry != NULL && each->hooks->on_entry(each->state, dispatch->message, entries);
        wants_records |= each->wants_records;
    }
    if (wants_records) {
        const struct kafka_history *history = dispatch->message->history;
        const struct kafka_record_topic *internal =
            kafka_internal_topic_find(history->model->topic_ids, &entries->set->ref.topic);
        dispatch->has_serials = history->is_redacted && internal == NULL;
        entries->listener = (struct kafka_record_listener){internal, dispatch_record, dispatch};
    }
    /*
     * Give an entry that is not dense to the meter first. The meter has to read it, and the detectors share that read,
     * because a second one would count against the packet's limits again.
     */
    if (dispatch->is_measured && !is_dense) {
        kafka_meter_add_entry(dispatch->findings->meter, entries);
    }
    if (wants_records && !entries->is_read) {
        kafka_entries_read(entries, entries->listener.topic, dispatch_record, dispatch);
    }
    for (const struct instance *each = dispatch->detectors; each->hooks != NULL; each++) {
        if (each->hooks->on_entry_end != NULL) {
            each->hooks->on_entry_end(each->state, dispatch->message, entries);
        }
    }
    if (dispatch->is_measured && is_dense) {
        kafka_meter_add_entry(dispatch->findings->meter, entries);
    }
    if (dispatch->findings->examined.entries[entries->result]++ == 0) {
        dispatch->findings->examined.first_frames[entries->result] = dispatch->message->info.at.frame;
    }
}

static void dispatch_set(struct dispatch *dispatch, const struct kafka_record_set *set, bool is_corrupt)
{
    struct kafka_entries *entries = &dispatch->entries;

    for (const struct instance *each = dispatch->detectors; each->hooks != NULL; each++) {
        if (each->hooks->on_set != NULL) {
            each->hooks->on_set(each->state, dispatch->message, set);
        }
    }
    dispatch->is_measured =
        set->origin != KAFKA_SET_LOG && kafka_meter_add_set(dispatch->findings->meter, dispatch->message, set);
    kafka_entries_init(entries, set, &dispatch->findings->parser);
    if (is_corrupt) {
        kafka_entries_set_unreadable(entries);
        dispatch_entry(dispatch);
        return;
    }
    while (kafka_entries_next(entries)) {
        dispatch_entry(dispatch);
    }
}

/* Records which clients used a topic ID whose name is unknown or inferred, so that resolve_topic() can flag it. */
static void track_inference(const struct dispatch *dispatch, const struct kafka_topic *topic)
{
    const struct kafka_key keys[] = {{.topic = topic}, {.topic = topic, .name = dispatch->message->sender->client->id}};

    if (!kafka_topic_named(topic)->ref.is_id && kafka_topic_inferred_frame(topic) == 0) {
        return;
    }
    for (size_t i = 0; i < G_N_ELEMENTS(keys); i++) {
        *(const struct kafka_topic **)kafka_lru_get(dispatch->findings->inferred, &keys[i]) = topic;
    }
}

static void dispatch_sets(struct dispatch *dispatch, wmem_array_t *sets, bool is_corrupt)
{
    struct kafka_findings *findings = dispatch->findings;
    const struct kafka_topic *previous = NULL;

    for (uint32_t i = 0; i < kafka_list_count(sets); i++) {
        const struct kafka_record_set *set = wmem_array_index(sets, i);
        const struct kafka_topic *topic = set->partition->topic;
        if (topic != NULL && topic != previous) {
            track_inference(dispatch, topic);
            previous = topic;
        }
        findings->frame_bytes += kafka_captured_remaining(&set->records);
        findings->parser.max_records = kafka_parser_max_records(dispatch->max_items, findings->frame_bytes);
        if (topic != NULL || set->origin == KAFKA_SET_LOG) {
            dispatch_set(dispatch, set, is_corrupt);
        }
    }
    kafka_buffer_free(&findings->parser.buffer);
}

static void count_message(struct kafka_findings *findings, const struct kafka_findings_packet *packet)
{
    if (findings->examined.last.frame != packet->at.frame) {
        findings->parser =
            (struct kafka_batch_parser){.options = packet->options, .cache = findings->history->read_cache};
        findings->frame_bytes = 0;
    }
    findings->examined.messages++;
    findings->examined.last = packet->at;
}

static void dispatch_message(const struct dispatch *dispatch)
{
    const struct kafka_decoded *message = dispatch->message;
    wmem_array_t *errors = kafka_response_errors(message)->list;

    for (uint32_t i = 0; i < kafka_list_count(errors); i++) {
        const struct kafka_response_error *error = wmem_array_index(errors, i);
        if (!kafka_is_effect_of_violation(message->connection, message->exchange, error->code)) {
            dispatch_error(dispatch, error);
        }
    }
    for (const struct instance *each = dispatch->findings->for_messages.all; each->hooks != NULL; each++) {
        each->hooks->on_message(each->state, message);
    }
}

void kafka_findings_track(struct kafka_findings *findings, const struct kafka_findings_packet *packet,
                          const struct kafka_decoded *message)
{
    if (message->pdu->kind != KAFKA_PDU_REQUEST && message->pdu->kind != KAFKA_PDU_RESPONSE) {
        return;
    }
    count_message(findings, packet);
    kafka_meter_add_message(findings->meter, message);
    if (message->info.body.message == NULL) {
        return;
    }
    struct instance none = {0};
    struct dispatch dispatch = {findings, &none, message, .max_items = packet->max_items};
    /* Skip the detectors for a response without its request. It is only measured. */
    if (message->exchange != NULL) {
        dispatch.detectors = findings->for_sets.all;
        dispatch_message(&dispatch);
    }
    dispatch_sets(&dispatch, kafka_record_sets(message), false);
}

void kafka_findings_track_log(struct kafka_findings *findings, const struct kafka_findings_packet *packet,
                              wmem_array_t *sets, bool is_corrupt)
{
    struct dispatch dispatch = {findings, findings->for_logs.all,
                                kafka_decoded_new(packet->pool, findings->history, &packet->at),
                                .max_items = packet->max_items};

    count_message(findings, packet);
    dispatch_sets(&dispatch, sets, is_corrupt);
}

/* Sets finding->topic_ref, and marks a name that was inferred and never confirmed. */
static void resolve_topic(const struct kafka_findings *findings, const struct kafka_finding_report *report,
                          struct kafka_finding *finding)
{
    const struct kafka_topic *topic = kafka_key_topic(&finding->subject);

    if (topic == NULL) {
        return;
    }
    const void *found =
        kafka_lru_find(findings->inferred, &(struct kafka_key){.topic = topic, .name = finding->client_id});
    const struct kafka_topic *used = found != NULL ? *(const struct kafka_topic *const *)found : topic;
    bool is_withdrawn = kafka_topic_named(used) != kafka_topic_named(topic);
    bool is_inferred = !is_withdrawn && kafka_topic_inferred_frame(used) != 0;
    finding->topic_ref = is_inferred ? used->ref : kafka_topic_named(topic)->ref;
    if (is_withdrawn || is_inferred || finding->is_topic_inferred) {
        kafka_finding_observe(report, finding, "The topic name %s %s", finding->topic,
                              is_withdrawn ? "may be wrong" : "is inferred");
    }
}

/* Returns whether a finding rests on state that several clusters have updated. */
static bool mixes_clusters(const struct kafka_finding *finding)
{
    const struct kafka_topic *topic = kafka_key_topic(&finding->subject);
    bool is_group_shared = kafka_group_is_shared(finding->subject.group);

    switch (finding->kind) {
    case KAFKA_FINDING_OFFSET_RESET:
    case KAFKA_FINDING_ABORTED_RECORDS_DELIVERED:
    case KAFKA_FINDING_OPEN_TRANSACTION:
    case KAFKA_FINDING_COMMIT_REWOUND:
    case KAFKA_FINDING_RECORDS_REREAD:
    case KAFKA_FINDING_RESTART_LOOP:
        return kafka_topic_is_shared(topic, KAFKA_USE_READ);
    case KAFKA_FINDING_LAG_GROWING:
        return kafka_topic_is_shared(topic, KAFKA_USE_READ) || is_group_shared;
    case KAFKA_FINDING_ACKED_RECORDS_LOST:
    case KAFKA_FINDING_KEY_SPLIT:
    case KAFKA_FINDING_CONSUMER_STALLED:
        return kafka_topic_is_shared(topic, KAFKA_USE_OFFSETS) || is_group_shared;
    case KAFKA_FINDING_UNASSIGNED_PARTITIONS:
    case KAFKA_FINDING_HOT_PARTITION:
        return kafka_topic_is_shared(topic, KAFKA_USE_OFFSETS | KAFKA_USE_LEADERS) || is_group_shared;
    case KAFKA_FINDING_COORDINATOR_MOVING:
    case KAFKA_FINDING_REBALANCE_STORM:
    case KAFKA_FINDING_REBALANCE_STALLED:
    case KAFKA_FINDING_IDLE_MEMBERS:
        return is_group_shared;
    default:
        return false;
    }
}

static void collect(const struct kafka_findings *findings, bool reports_last, struct kafka_finding_report *report)
{
    for (const struct instance *each = findings->detectors.all; each->hooks != NULL; each++) {
        if (each->hooks->report != NULL && each->hooks->reports_last == reports_last) {
            each->hooks->report(each->state, report);
        }
    }
}

struct kafka_finding_report kafka_findings_report(const struct kafka_findings *findings, wmem_allocator_t *scope,
                                                  struct kafka_findings_request request)
{
    struct kafka_finding_report report = {.scope = scope,
                                          .history = findings->history,
                                          .measurements = kafka_meter_read(findings->meter, scope),
                                          .findings = wmem_array_new(scope, sizeof(struct kafka_finding *)),
                                          .omits_contents = request.omits_contents || findings->history->is_redacted,
                                          .keeps_similar = request.keeps_similar};
    struct kafka_preview preview = {.scope = scope};

    if (request.is_preview) {
        kafka_backlogs_preview(findings->history, &preview);
    } else {
        kafka_backlogs_flush(findings->history, request.is_interim);
    }
    collect(findings, false, &report);
    collect(findings, true, &report);
    kafka_explain_slow_reads(&report);
    wmem_array_t *all = report.findings;
    report.findings = wmem_array_new(scope, sizeof(struct kafka_finding *));
    KAFKA_FOR_EACH (struct kafka_finding, finding, all) {
        if (mixes_clusters(finding)) {
            report.omitted++;
            continue;
        }
        resolve_topic(findings, &report, finding);
        finding->cluster = kafka_cluster_to_show(findings->history->model, finding->cluster);
        if (finding->cluster != NULL) {
            kafka_finding_observe(&report, finding, "The cluster is %s", finding->cluster);
        }
        wmem_array_append(report.findings, (const void *)&finding, 1);
    }
    report.uncompared_records = findings->uncompared;
    report.untracked = findings->history->findings_dropped + preview.evictions;
    report.findings = kafka_findings_fold(&report);
    kafka_preview_undo(&preview);
    return report;
}

struct kafka_finding_report kafka_findings_timeline(const struct kafka_findings *findings, wmem_allocator_t *scope,
                                                    struct kafka_findings_request request)
{
    struct kafka_finding_report report = {.scope = scope,
                                          .history = findings->history,
                                          .omits_contents = request.omits_contents || findings->history->is_redacted};

    for (const struct instance *each = findings->detectors.all; each->hooks != NULL; each++) {
        if (each->hooks->list_events != NULL) {
            each->hooks->list_events(each->state, &report);
        }
    }
    kafka_timeline_finish(&report, request.is_interim);
    return report;
}

const struct kafka_examined *kafka_findings_examined(const struct kafka_findings *findings)
{
    return &findings->examined;
}
