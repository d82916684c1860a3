/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "compat.h"

#include "analyzer/marks.h"

#include <stdio.h>

#include "analyzer/analyzer.h"
#include "analyzer/findings/findings.h"
#include "analyzer/findings/network/links.h"
#include "containers/hash.h"
#include "containers/list.h"
#include "host/process.h"
#include "host/escape.h"
#include "host/live.h"
#include "host/preferences.h"
#include "host/printed_fields.h"
#include "host/registration.h"
#include "host/tcp.h"
#include "host/tree.h"
#include "host/work_counts.h"
#include "view/capture.h"
#include "view/item/expert.h"
#include "wire/segment/pseudo_header.h"

/* Bounds the tree: one response can be evidence for thousands of partitions. */
#define MAX_PER_FRAME 100

#define MENU_PATH "Tools \xe2\x86\x92 Kafka \xe2\x86\x92 Findings"

static int hf_finding = -1;
static int hf_title = -1;
static int hf_observed = -1;
static int hf_cause = -1;
static int hf_possible_cause = -1;
static int hf_remedy = -1;
static int hf_effect = -1;
static int hf_frame = -1;
static int hf_overview = -1;
static int ett_finding = -1;
/* Indexed by kind * KAFKA_FINDING_SEVERITIES + severity. */
static expert_field experts[KAFKA_FINDING_KINDS * KAFKA_FINDING_SEVERITIES];
static expert_field overview_experts[KAFKA_FINDING_SEVERITIES] = {EI_INIT, EI_INIT, EI_INIT};

static struct {
    wmem_allocator_t *scope; /* NULL until needed */
    wmem_map_t *by_frame;    /* frame → array of struct kafka_finding * */
    uint32_t first_frame;    /* the first that has a finding or belongs to a connection to a broker */
    const char *overview;    /* counts the findings; NULL if there are none, or outside the GUI */
    expert_field *overview_expert;
} marks;

static uint32_t first_message_frame;
static bool is_decided;   /* whether the detectors run in this capture */
static bool is_requested; /* by the preference, the table or a filter, so the Info column shows findings too */

static bool are_fields_referenced(void)
{
    const int fields[] = {hf_finding,        hf_title,  hf_observed, hf_cause,
                          hf_possible_cause, hf_remedy, hf_effect,   hf_frame};
    bool is_referenced = false;

    for (size_t i = 0; i < array_length(fields); i++) {
        is_referenced = is_referenced || kafka_field_is_referenced(proto_registrar_get_nth((unsigned)fields[i]));
    }
    for (size_t i = 0; i < array_length(experts); i++) {
        is_referenced = is_referenced || kafka_field_is_referenced(proto_registrar_get_nth((unsigned)experts[i].hf));
    }
    return is_referenced;
}

/* Warns once if the fields of findings are used although they will be empty. */
static void warn_if_used(const char *reason)
{
    static bool has_warned;

    if (!has_warned && !kafka_has_gui() && (are_fields_referenced() || kafka_prints_finding_fields())) {
        has_warned = true;
        (void)fprintf(stderr, "kafka.finding: %s\n", reason);
    }
}

static bool start_if_wanted(packet_info *pinfo)
{
    /* Filters are in place before the first packet. */
    if (!is_decided) {
        bool has_later_pass = kafka_is_preparatory_pass(pinfo);
        is_decided = true;
        is_requested = kafka_wants_findings() || (has_later_pass && are_fields_referenced());
        if (kafka_allows_findings() && (is_requested || (has_later_pass && kafka_output_may_use_analysis()))) {
            kafka_capture->findings = kafka_findings_new(kafka_capture);
        }
        if (!has_later_pass) {
            warn_if_used("findings are known only after a first pass, so this field is empty; add -2");
        } else if (kafka_read_filter_has_findings()) {
            warn_if_used("findings are not known yet when the read filter runs; use -Y instead of -R");
        }
    }
    return kafka_capture->findings != NULL;
}

bool kafka_analyzer_start_detectors(packet_info *pinfo)
{
    if (!start_if_wanted(pinfo)) {
        return false;
    }
    kafka_work.examined++;
    if (first_message_frame == 0) {
        first_message_frame = pinfo->num;
    }
    return true;
}

static struct kafka_findings_packet describe_packet(const packet_info *pinfo)
{
    return (struct kafka_findings_packet){
        .pool = pinfo->pool,
        .at = {pinfo->num, pinfo->abs_ts},
        .options = kafka_options(),
        .max_items = kafka_max_items(),
    };
}

void kafka_analyzer_examine_message(packet_info *pinfo, const struct kafka_decoded *message)
{
    const struct kafka_findings_packet packet = describe_packet(pinfo);

    kafka_findings_track(kafka_capture->findings, &packet, message);
}

void kafka_analyzer_examine_chunk(packet_info *pinfo, const struct kafka_analyzed_chunk *chunk)
{
    const struct kafka_findings_packet packet = describe_packet(pinfo);
    const struct kafka_chunk_problems problems = kafka_pseudo_header_problems(chunk->header);
    struct kafka_record_set *set = wmem_array_index(chunk->sets, 0);
    bool is_used = chunk->header->kind != KAFKA_CHUNK_UNUSED;

    set->has_bad_offset = problems.has_bad_offset;
    set->has_corrupt_index = problems.has_corrupt_index;
    if (is_used || problems.has_corrupt_index) {
        kafka_findings_track_log(kafka_capture->findings, &packet, chunk->sets, is_used && chunk->is_corrupt);
    }
}

static void clear_marks(void)
{
    if (marks.scope != NULL) {
        wmem_destroy_allocator(marks.scope);
        marks.scope = NULL;
    }
}

static void on_cleanup(void)
{
    clear_marks();
    is_decided = false;
    first_message_frame = 0;
}

static void mark_frames(const struct kafka_finding *finding)
{
    for (uint32_t i = 0; i < finding->evidence.count; i++) {
        void *frame = GUINT_TO_POINTER(finding->evidence.frames[i]);
        wmem_array_t *list = wmem_map_lookup(marks.by_frame, frame);
        if (list == NULL) {
            list = wmem_array_new(marks.scope, sizeof(struct kafka_finding *));
            wmem_map_insert(marks.by_frame, frame, list);
        }
        wmem_array_append(list, (const void *)&finding, 1);
        marks.first_frame = MIN(marks.first_frame, finding->evidence.frames[i]);
    }
}

/* Counts the findings as the Findings window lists them, which merges similar ones. */
static void set_overview(void)
{
    wmem_array_t *findings =
        kafka_findings_report(kafka_capture->findings, marks.scope, (struct kafka_findings_request){0}).findings;
    wmem_strbuf_t *text = wmem_strbuf_new(marks.scope, "");
    unsigned counts[KAFKA_FINDING_SEVERITIES] = {0};

    KAFKA_FOR_EACH (const struct kafka_finding, finding, findings) {
        counts[finding->severity]++;
    }
    for (unsigned i = 0; i < KAFKA_FINDING_SEVERITIES; i++) {
        if (counts[i] > 0) {
            wmem_strbuf_append_printf(text, "%s%u %s%s", wmem_strbuf_get_len(text) > 0 ? ", " : "", counts[i],
                                      kafka_finding_severity_name(i), kafka_plural(counts[i]));
        }
    }
    wmem_strbuf_append(text, ": see " MENU_PATH);
    marks.overview = wmem_strbuf_get_str(text);
    marks.overview_expert = &overview_experts[kafka_finding_at(findings, 0)->severity];
}

/* Derives the marks from the findings, unless that is done. The capture must be complete. */
static void ensure_marks(void)
{
    if (marks.scope != NULL) {
        return;
    }
    marks.scope = wmem_allocator_new(WMEM_ALLOCATOR_BLOCK);
    marks.by_frame = wmem_map_new(marks.scope, kafka_direct_hash, g_direct_equal);
    const struct kafka_finding_report report = kafka_findings_report(
        kafka_capture->findings, marks.scope, (struct kafka_findings_request){.keeps_similar = true});
    const struct kafka_links links = kafka_links_collect(&report);
    wmem_array_t *findings = report.findings;
    marks.first_frame = links.begin < links.end ? links.begin->tcp->first.frame : UINT32_MAX;
    for (uint32_t i = 0; i < kafka_list_count(findings); i++) {
        mark_frames(kafka_finding_at(findings, i));
    }
    marks.overview = NULL;
    if (kafka_has_gui() && kafka_list_count(findings) > 0) {
        set_overview();
    }
}

/* Findings are known only after the last packet, so no expert info of the first pass reflects them. */
static void raise_expert_level(void)
{
    if (kafka_capture->findings == NULL) {
        return;
    }
    ensure_marks();
    if (marks.overview != NULL) {
        kafka_raise_expert_level(marks.overview_expert);
    }
}

static void show_overview(tvbuff_t *tvb, packet_info *pinfo, proto_tree *tree)
{
    proto_item *item = proto_tree_add_string(tree, hf_overview, tvb, 0, 0, marks.overview);

    kafka_expert_add_format(pinfo, item, marks.overview_expert, "%s", marks.overview);
    col_prepend_fstr(pinfo->cinfo, COL_INFO, "[%s] ", marks.overview);
}

/* Ignores NULL. */
static void show_text(tvbuff_t *tvb, const packet_info *pinfo, proto_tree *tree, int field, const char *text)
{
    if (text != NULL) {
        proto_item_set_generated(proto_tree_add_string(tree, field, tvb, 0, 0, kafka_printable(pinfo->pool, text)));
    }
}

static void show_finding(tvbuff_t *tvb, packet_info *pinfo, proto_tree *tree, const struct kafka_finding *finding)
{
    const struct kafka_finding_type *type = &kafka_finding_types[finding->kind];
    const struct kafka_advice advice = kafka_finding_advice(finding);
    proto_item *item = proto_tree_add_string(tree, hf_finding, tvb, 0, 0, type->name);
    proto_tree *details = proto_item_add_subtree(item, ett_finding);

    proto_item_set_generated(item);
    show_text(tvb, pinfo, details, hf_title, finding->title);
    show_text(tvb, pinfo, details, hf_observed, finding->observed);
    show_text(tvb, pinfo, details, hf_cause, advice.cause);
    for (const char *const *cause = advice.possible_causes; *cause != NULL; cause++) {
        show_text(tvb, pinfo, details, hf_possible_cause, *cause);
    }
    show_text(tvb, pinfo, details, hf_remedy, advice.remedy);
    KAFKA_FOR_EACH (const struct kafka_finding, effect, finding->effects) {
        show_text(tvb, pinfo, details, hf_effect, effect->title);
    }
    for (uint32_t i = 0; i < finding->evidence.count; i++) {
        proto_item_set_generated(proto_tree_add_uint(details, hf_frame, tvb, 0, 0, finding->evidence.frames[i]));
    }
    size_t expert = (size_t)finding->kind * KAFKA_FINDING_SEVERITIES + finding->severity;
    kafka_expert_add_format(pinfo, item, &experts[expert], "%s [%s]", kafka_printable(pinfo->pool, finding->title),
                            type->name);
}

static void show_findings(tvbuff_t *tvb, packet_info *pinfo, proto_tree *tree, wmem_array_t *findings)
{
    uint32_t count = kafka_list_count(findings);
    proto_item *root = NULL;
    proto_tree *subtree = proto_tree_add_subtree(tree, tvb, 0, 0, ett_finding, &root, "Kafka Findings");
    const char *first = kafka_finding_types[kafka_finding_at(findings, 0)->kind].name;

    proto_item_append_text(root, ": %s%s", first, count > 1 ? " and more" : "");
    if (is_requested) {
        col_prepend_fstr(pinfo->cinfo, COL_INFO, "[%s] ", first);
    }
    for (uint32_t i = 0; i < MIN(count, MAX_PER_FRAME); i++) {
        show_finding(tvb, pinfo, subtree, kafka_finding_at(findings, i));
    }
    if (count > MAX_PER_FRAME) {
        kafka_expert_add_format(pinfo, root, &ei_kafka_items_omitted, "%u more findings omitted",
                                count - MAX_PER_FRAME);
    }
}

void kafka_analyzer_show_findings(tvbuff_t *tvb, packet_info *pinfo, proto_tree *tree)
{
    if (!pinfo->fd->visited) {
        /* Marks exist already if the user stopped a first pass, and it now continues. */
        clear_marks();
        (void)start_if_wanted(pinfo);
    }
    if (!kafka_is_final_pass(pinfo)) {
        return;
    }
    if (kafka_capture->findings == NULL) {
        warn_if_used("the detectors did not run, so this field is empty; set kafka.detect_findings to auto");
        return;
    }
    ensure_marks();
    wmem_array_t *findings = wmem_map_lookup(marks.by_frame, GUINT_TO_POINTER(pinfo->num));
    /* Expert infos are attributed to the current protocol. */
    const char *protocol = pinfo->current_proto;
    pinfo->current_proto = "Kafka";
    if (findings != NULL && kafka_should_annotate(pinfo, findings)) {
        show_findings(tvb, pinfo, kafka_tree_for_note(tree), findings);
    }
    /* Encrypted or failing connections have findings but no messages. */
    uint32_t overview_frame = first_message_frame != 0 ? first_message_frame : marks.first_frame;
    if (marks.overview != NULL && pinfo->num == overview_frame && kafka_should_annotate(pinfo, marks.overview)) {
        show_overview(tvb, pinfo, kafka_tree_for_note(tree));
    }
    pinfo->current_proto = protocol;
}

/*
 * The Expert Information dialog groups by the registered summary, and an expert info has a fixed severity, so each kind
 * has one for each severity. Those with another severity than their kind share a filter name.
 */
static void register_experts(int proto)
{
    static const int severities[] = {
        [KAFKA_FINDING_ERROR] = PI_ERROR, [KAFKA_FINDING_WARNING] = PI_WARN, [KAFKA_FINDING_NOTE] = PI_NOTE};
    static ei_register_info infos[array_length(experts)];
    static ei_register_info overviews[] = {
        {&overview_experts[KAFKA_FINDING_ERROR],
         {"kafka.findings.error", PI_SEQUENCE, PI_ERROR, "Findings: see " MENU_PATH, EXPFILL}},
        {&overview_experts[KAFKA_FINDING_WARNING],
         {"kafka.findings.warning", PI_SEQUENCE, PI_WARN, "Findings: see " MENU_PATH, EXPFILL}},
        {&overview_experts[KAFKA_FINDING_NOTE],
         {"kafka.findings.note", PI_SEQUENCE, PI_NOTE, "Findings: see " MENU_PATH, EXPFILL}},
    };
    expert_module_t *module = expert_register_protocol(proto);

    for (unsigned i = 0; i < array_length(experts); i++) {
        const struct kafka_finding_type *type = &kafka_finding_types[i / KAFKA_FINDING_SEVERITIES];
        enum kafka_finding_severity severity = i % KAFKA_FINDING_SEVERITIES;
        bool is_usual = severity == type->severity;
        char *name = wmem_strdup_printf(wmem_epan_scope(), "kafka.finding.%s%s", is_usual ? "" : "other_",
                                        is_usual ? type->name : kafka_finding_severity_name(severity));
        const char *summary = wmem_strdup_printf(wmem_epan_scope(), "Finding: %s", type->name);
        experts[i] = (expert_field)EI_INIT;
        infos[i] = (ei_register_info){
            &experts[i], {g_strdelimit(name, "-", '_'), PI_SEQUENCE, severities[severity], summary, EXPFILL}};
    }
    expert_register_field_array(module, infos, array_length(infos));
    expert_register_field_array(module, overviews, array_length(overviews));
}

void kafka_findings_register(int proto)
{
    const struct kafka_field_row fields[] = {
        {&hf_finding,
         {"Finding", "kafka.finding", FT_STRING, BASE_NONE, NULL, 0,
          "Kind of a finding for which this packet is evidence; needs -2 in tshark", HFILL}},
        {&hf_title, {"Title", "kafka.finding.title", FT_STRING, BASE_NONE, NULL, 0, "The subject and the harm", HFILL}},
        {&hf_observed,
         {"Observed", "kafka.finding.observed", FT_STRING, BASE_NONE, NULL, 0, "What the packets show", HFILL}},
        {&hf_cause,
         {"Cause", "kafka.finding.cause", FT_STRING, BASE_NONE, NULL, 0, "The cause, if the packets show it", HFILL}},
        {&hf_possible_cause,
         {"Possible Cause", "kafka.finding.possible_cause", FT_STRING, BASE_NONE, NULL, 0,
          "A cause that the packets neither show nor rule out", HFILL}},
        {&hf_remedy, {"Fix", "kafka.finding.remedy", FT_STRING, BASE_NONE, NULL, 0, "What to do", HFILL}},
        {&hf_effect,
         {"Effect", "kafka.finding.effect", FT_STRING, BASE_NONE, NULL, 0,
          "Title of a finding that followed from this one", HFILL}},
        {&hf_frame,
         {"Evidence in Frame", "kafka.finding.frame", FT_FRAMENUM, BASE_NONE, NULL, 0, "A frame that shows the finding",
          HFILL}},
        {&hf_overview,
         {"Kafka Findings", "kafka.findings", FT_STRING, BASE_NONE, NULL, 0,
          "Number of findings by severity, on the first Kafka packet; not in tshark", HFILL}},
    };
    int *subtrees[] = {&ett_finding};

    kafka_register_rows(fields, array_length(fields));
    proto_register_subtree_array(subtrees, array_length(subtrees));
    register_experts(proto);
    register_cleanup_routine(on_cleanup);
    kafka_live_on_complete(raise_expert_level);
}
