/* SPDX-License-Identifier: GPL-2.0-or-later */
/* kafka,findings: what is wrong. The detectors run in the first pass (findings/); this only renders. */
#include "compat.h"

#include "analyzer/report/tables/tables.h"

#include "analyzer/findings/backlog.h"
#include "analyzer/findings/findings.h"
#include "host/live.h"
#include "host/preferences.h"
#include "analyzer/report/coverage.h"
#include "analyzer/report/decode.h"
#include "analyzer/report/output/cell.h"
#include "analyzer/report/overview/finding_text.h"
#include "analyzer/report/overview/findings.h"

enum {
    COLUMN_RANK,
    COLUMN_SEVERITY,
    COLUMN_KIND,
    COLUMN_TITLE,
    COLUMN_OBSERVED,
    COLUMN_CAUSE,
    COLUMN_POSSIBLE_CAUSES,
    COLUMN_REMEDY,
    COLUMN_EFFECTS,
    COLUMN_EFFECT_KINDS,
    COLUMN_SIMILAR,
    COLUMN_TOPIC,
    COLUMN_PARTITION,
    COLUMN_GROUP,
    COLUMN_CLIENT_ID,
    COLUMN_BROKER,
    COLUMN_OFFSET,
    COLUMN_COUNT,
    COLUMN_FIRST_TIME,
    COLUMN_LAST_TIME,
    COLUMN_FRAMES,
    COLUMN_FILTER,
    COLUMN_IDENTITY,
    COLUMN_SUBJECTS,
    COLUMN_EFFECT_SUBJECTS,
    COLUMN_SIMILAR_COUNTS,
    COLUMN_EFFECT_COUNTS,
    COLUMN_STATUS,
    COLUMN_STATUS_TIME,
    COLUMN_TEXT,
    COLUMNS,
};

static const struct kafka_column columns[COLUMNS] = {
    [COLUMN_RANK] = {"rank", KAFKA_CELL_INTEGER, "Position in the list, from 1 for the most severe", KAFKA_SHOW_NEVER},
    [COLUMN_SEVERITY] = {"severity", KAFKA_CELL_STRING, "error, warning or note"},
    [COLUMN_KIND] = {"kind", KAFKA_CELL_STRING, "Stable identifier, such as offset-reset"},
    [COLUMN_TITLE] = {"title", KAFKA_CELL_STRING, "The subject and the harm"},
    [COLUMN_OBSERVED] = {"observed", KAFKA_CELL_STRING, "What the packets show"},
    [COLUMN_CAUSE] = {"cause", KAFKA_CELL_STRING, "The cause, if the packets show it"},
    [COLUMN_POSSIBLE_CAUSES] = {"possible_causes", KAFKA_CELL_STRINGS,
                                "Otherwise, the candidates and how to tell them apart"},
    [COLUMN_REMEDY] = {"remedy", KAFKA_CELL_STRING, "What to do"},
    [COLUMN_EFFECTS] = {"effects", KAFKA_CELL_STRINGS, "Titles of the findings that followed from this one"},
    [COLUMN_EFFECT_KINDS] = {"effect_kinds", KAFKA_CELL_STRINGS, "Their kinds, in the same order", KAFKA_SHOW_NEVER},
    [COLUMN_SIMILAR] = {"similar", KAFKA_CELL_STRINGS, "Titles of the same fault with other subjects"},
    [COLUMN_TOPIC] = {"topic", KAFKA_CELL_TOPIC, "Topic concerned", KAFKA_SHOW_NEVER},
    [COLUMN_PARTITION] = {"partition", KAFKA_CELL_INTEGER, "Partition concerned", KAFKA_SHOW_NEVER},
    [COLUMN_GROUP] = {"group", KAFKA_CELL_STRING, "Group concerned", KAFKA_SHOW_NEVER},
    [COLUMN_CLIENT_ID] = {"client_id", KAFKA_CELL_STRING, "Client concerned", KAFKA_SHOW_NEVER},
    [COLUMN_BROKER] = {"broker", KAFKA_CELL_INTEGER, "ID of the broker concerned", KAFKA_SHOW_NEVER},
    [COLUMN_OFFSET] = {"offset", KAFKA_CELL_INTEGER, "First offset concerned", KAFKA_SHOW_NEVER},
    [COLUMN_COUNT] = {"count", KAFKA_CELL_INTEGER, "Main number, such as the records lost", KAFKA_SHOW_NEVER},
    [COLUMN_FIRST_TIME] = {"first_time", KAFKA_CELL_TIME, "Time of the first evidence"},
    [COLUMN_LAST_TIME] = {"last_time", KAFKA_CELL_TIME, "Time of the last evidence"},
    [COLUMN_FRAMES] = {"frames", KAFKA_CELL_INTEGERS, "Up to 8 evidence frames", KAFKA_SHOW_NEVER},
    [COLUMN_FILTER] = {"filter", KAFKA_CELL_STRING, "Display filter for the evidence frames"},
    [COLUMN_IDENTITY] = {"identity", KAFKA_CELL_STRINGS,
                         "What the finding is about, such as kind=lag-growing and group=billing", KAFKA_SHOW_NEVER},
    [COLUMN_SUBJECTS] = {"subjects", KAFKA_CELL_STRINGS,
                         "The whole identity of this and of each similar finding, with tabs between its parts",
                         KAFKA_SHOW_NEVER},
    [COLUMN_EFFECT_SUBJECTS] = {"effect_subjects", KAFKA_CELL_STRINGS,
                                "For each effect, its subjects joined by tabs; each starts with kind=",
                                KAFKA_SHOW_NEVER},
    [COLUMN_SIMILAR_COUNTS] = {"similar_counts", KAFKA_CELL_INTEGERS, "`count` of each similar finding",
                               KAFKA_SHOW_NEVER},
    [COLUMN_EFFECT_COUNTS] = {"effect_counts", KAFKA_CELL_INTEGERS, "`count` of each effect", KAFKA_SHOW_NEVER},
    [COLUMN_STATUS] = {"status", KAFKA_CELL_STRING, "new, ended, withdrawn or ongoing", .only_with = "interval="},
    [COLUMN_STATUS_TIME] = {"status_time", KAFKA_CELL_TIME, "Time of the packet at which the status was determined",
                            .only_with = "interval="},
    [COLUMN_TEXT] = {"text", KAFKA_CELL_STRING, "The finding as a paragraph or a line", KAFKA_SHOW_EXCLUSIVELY},
};

enum { OPTION_TOPIC, OPTION_GROUP, OPTION_FAIL, OPTION_INTERVAL, OPTION_FULL, OPTION_MERGE, OPTION_CONTENTS };

static const struct kafka_option options[] = {
    [OPTION_TOPIC] = KAFKA_TOPIC_FOCUS_OPTION,
    [OPTION_GROUP] = KAFKA_GROUP_FOCUS_OPTION,
    [OPTION_FAIL] = KAFKA_FAIL_OPTION,
    [OPTION_INTERVAL] = KAFKA_INTERVAL_OPTION,
    [OPTION_FULL] = {"full", KAFKA_OPTION_INTEGER, "Findings that text output shows in full", .default_value = "5",
                     .max = INT32_MAX},
    [OPTION_MERGE] = {"merge", KAFKA_OPTION_CHOICE, "List the same fault with several subjects as one finding",
                      .default_value = "yes", .choices = "no|yes"},
    [OPTION_CONTENTS] = KAFKA_CONTENTS_OPTION,
};

struct findings {
    struct kafka_findings_result result;
    struct kafka_finding_selection *selection; /* what passed the table's filter */
    struct kafka_watch watch;
    wmem_allocator_t *scopes[2]; /* of the latest evaluation and the one before */
    wmem_array_t *selected;      /* struct kafka_finding * that pass the filter */
    uint64_t hidden;             /* findings, by the filter */
    uint64_t untracked;          /* as in struct kafka_finding_report */
    bool is_log;
    bool has_rows;
    bool has_details; /* in the latest row */
};

/* The text has been escaped. */
static void write_paragraph(struct kafka_writer *writer, const struct kafka_cell *row)
{
    g_string_append_len(writer->line, row[COLUMN_TEXT].data, row[COLUMN_TEXT].length);
    kafka_writer_end_line(writer, "\n");
}

static const struct kafka_format paragraph_format = {.write_row = write_paragraph};

/* A frame without a timestamp, such as a corrupt chunk of a log file, has time zero. */
static struct kafka_cell time_cell(const struct kafka_frame_time *at)
{
    return kafka_cell_if(at->time.secs != 0 || at->time.nsecs != 0, kafka_cell_time(&at->time));
}

/* Returns an unset time for a log file. Without a readable message, the first TCP packet stands in. */
static nstime_t find_start(const struct kafka_table_run *run)
{
    const struct findings *state = run->state;

    if (state->is_log) {
        return (nstime_t)NSTIME_INIT_UNSET;
    }
    return nstime_is_unset(&run->start) && run->period == NULL ? kafka_table_history()->tcp->first_time : run->start;
}

/* In a live run, only what is new is shown in full. */
static char *make_text(const struct kafka_table_run *run, const struct kafka_watched *watched, unsigned rank)
{
    struct findings *state = run->state;
    int64_t full = run->options[OPTION_FULL].number;
    bool is_full = rank <= full && (!run->is_live || watched->status == KAFKA_WATCH_NEW);
    GString *text = g_string_new(state->has_rows && (is_full || state->has_details) ? "\n" : "");

    if (run->is_live) {
        const struct kafka_cell now = kafka_cell_time(&run->now);
        kafka_cell_append_text(text, &now, 0, false);
        g_string_append_printf(text, " %s ", kafka_watch_status_name(watched->status));
    }
    kafka_finding_append_title(text, watched->finding, rank);
    if (is_full) {
        const nstime_t start = find_start(run);
        kafka_finding_append_details(text, watched->finding, &start);
    }
    state->has_rows = true;
    state->has_details = is_full;
    return g_string_free(text, FALSE);
}

static struct kafka_cell strings_cell(struct kafka_elements *list, const char *const *strings)
{
    for (; *strings != NULL; strings++) {
        kafka_elements_add(list, NULL, "%s", *strings);
    }
    return kafka_cell_strings(list);
}

/* Adds one element with the identities of `finding` and `others`, an array of struct kafka_finding * or NULL. */
static void add_subject(struct kafka_elements *list, wmem_allocator_t *scope, const struct kafka_finding *finding,
                        wmem_array_t *others)
{
    GString *text = g_string_new(NULL);

    for (uint32_t i = 0; i <= kafka_list_count(others); i++) {
        const struct kafka_finding *each = i == 0 ? finding : kafka_finding_at(others, i - 1);
        for (const char **part = kafka_finding_identity(scope, each, NULL); *part != NULL; part++) {
            g_string_append_printf(text, "%s%s", text->len > 0 ? "\t" : "", *part);
        }
    }
    kafka_elements_add(list, NULL, "%s", text->str);
    g_string_free(text, TRUE);
}

static void add_count(struct kafka_elements *list, const struct kafka_finding *finding)
{
    if (finding->count >= 0) {
        kafka_elements_add(list, NULL, "%" PRId64, finding->count);
    } else {
        kafka_elements_add(list, NULL, "null");
    }
}

static void add_row(struct kafka_table_run *run, const struct kafka_watched *watched, unsigned rank)
{
    const struct findings *state = run->state;
    const struct kafka_finding *finding = watched->finding;
    const struct kafka_evidence *evidence = &finding->evidence;
    const struct kafka_advice advice = kafka_finding_advice(finding);
    struct kafka_elements lists[COLUMNS] = {{0}};
    char *filter = kafka_finding_filter(finding);
    char *text = make_text(run, watched, rank);

    for (uint32_t i = 0; i < evidence->count; i++) {
        kafka_elements_add(&lists[COLUMN_FRAMES], NULL, "%u", evidence->frames[i]);
    }
    KAFKA_FOR_EACH (const struct kafka_finding, effect, finding->effects) {
        kafka_elements_add(&lists[COLUMN_EFFECTS], NULL, "%s", effect->title);
        kafka_elements_add(&lists[COLUMN_EFFECT_KINDS], NULL, "%s", kafka_finding_types[effect->kind].name);
        add_subject(&lists[COLUMN_EFFECT_SUBJECTS], state->scopes[0], effect, effect->similar);
        add_count(&lists[COLUMN_EFFECT_COUNTS], effect);
    }
    add_subject(&lists[COLUMN_SUBJECTS], state->scopes[0], finding, NULL);
    KAFKA_FOR_EACH (const struct kafka_finding, other, finding->similar) {
        add_subject(&lists[COLUMN_SUBJECTS], state->scopes[0], other, NULL);
        kafka_elements_add(&lists[COLUMN_SIMILAR], NULL, "%s", other->title);
        add_count(&lists[COLUMN_SIMILAR_COUNTS], other);
    }
    const struct kafka_cell row[COLUMNS] = {
        [COLUMN_RANK] = kafka_cell_if(!run->is_live, kafka_cell_integer(rank)),
        [COLUMN_SEVERITY] = kafka_cell_string(kafka_finding_severity_name(finding->severity)),
        [COLUMN_KIND] = kafka_cell_string(kafka_finding_types[finding->kind].name),
        [COLUMN_TITLE] = kafka_cell_string(finding->title),
        [COLUMN_OBSERVED] = kafka_cell_string(finding->observed),
        [COLUMN_CAUSE] = kafka_cell_string(advice.cause),
        [COLUMN_POSSIBLE_CAUSES] = strings_cell(&lists[COLUMN_POSSIBLE_CAUSES], advice.possible_causes),
        [COLUMN_REMEDY] = kafka_cell_string(advice.remedy),
        [COLUMN_EFFECTS] = kafka_cell_strings(&lists[COLUMN_EFFECTS]),
        [COLUMN_EFFECT_KINDS] = kafka_cell_strings(&lists[COLUMN_EFFECT_KINDS]),
        [COLUMN_SIMILAR] = kafka_cell_strings(&lists[COLUMN_SIMILAR]),
        [COLUMN_TOPIC] = kafka_cell_topic(kafka_table_topic_of(&finding->topic_ref)),
        [COLUMN_PARTITION] = kafka_cell_nonnegative(finding->partition),
        [COLUMN_GROUP] = kafka_cell_string(finding->group),
        [COLUMN_CLIENT_ID] = kafka_cell_string(finding->client_id),
        [COLUMN_BROKER] = kafka_cell_nonnegative(finding->broker),
        [COLUMN_OFFSET] = kafka_cell_nonnegative(finding->offset),
        [COLUMN_COUNT] = kafka_cell_nonnegative(finding->count),
        [COLUMN_FIRST_TIME] = time_cell(&evidence->first),
        [COLUMN_LAST_TIME] = time_cell(&evidence->last),
        [COLUMN_FRAMES] = kafka_cell_integers(&lists[COLUMN_FRAMES]),
        [COLUMN_FILTER] = kafka_cell_string(filter),
        [COLUMN_IDENTITY] =
            strings_cell(&lists[COLUMN_IDENTITY], kafka_finding_identity(state->scopes[0], finding, finding->similar)),
        [COLUMN_SUBJECTS] = kafka_cell_strings(&lists[COLUMN_SUBJECTS]),
        [COLUMN_EFFECT_SUBJECTS] = kafka_cell_strings(&lists[COLUMN_EFFECT_SUBJECTS]),
        [COLUMN_SIMILAR_COUNTS] = kafka_cell_integers(&lists[COLUMN_SIMILAR_COUNTS]),
        [COLUMN_EFFECT_COUNTS] = kafka_cell_integers(&lists[COLUMN_EFFECT_COUNTS]),
        [COLUMN_STATUS] = kafka_cell_string(kafka_watch_status_name(watched->status)),
        [COLUMN_STATUS_TIME] = kafka_cell_if(run->is_live, kafka_cell_time(&run->now)),
        [COLUMN_TEXT] = kafka_cell_string(text),
    };
    kafka_run_add_row(run, row);
    for (size_t i = 0; i < array_length(lists); i++) {
        kafka_elements_clear(&lists[i]);
    }
    g_free(filter);
    g_free(text);
}

void kafka_findings_add_filters(const struct kafka_table_run *findings, GPtrArray *filters, unsigned limit)
{
    const GArray *watched = kafka_findings_result(findings)->findings;

    for (unsigned i = 0; i < MIN(watched->len, limit); i++) {
        g_ptr_array_add(filters, kafka_finding_filter(g_array_index(watched, struct kafka_watched, i).finding));
    }
}

static void on_message(struct kafka_table_run *run, const struct kafka_tapped *message)
{
    struct findings *state = run->state;

    if (run->arguments.filter != NULL || run->is_in_dialog) {
        kafka_finding_selection_add(state->selection, message->pinfo->num, message);
    }
    state->is_log = message->stored != NULL;
}

static void on_tls_failure(struct kafka_table_run *run, const packet_info *pinfo,
                           const struct kafka_tls_failure *failure _U_)
{
    const struct findings *state = run->state;

    kafka_finding_selection_add(state->selection, pinfo->num, NULL);
}

/* Corrupt batches are findings instead. */
static void count_unread(struct kafka_scan *scan, const struct kafka_examined *examined)
{
    static const enum kafka_read_result omitted[] = {KAFKA_READ_TRUNCATED, KAFKA_READ_OVERSIZED};

    for (size_t i = 0; i < array_length(omitted); i++) {
        scan->entries[omitted[i]] =
            (struct kafka_omission){examined->entries[omitted[i]], examined->first_frames[omitted[i]]};
    }
}

/*
 * Returns the findings so far, and stores those that match the filter, topic and group in the run's state. `is_last`
 * means that no packets follow. Two scopes alternate, so the previous result stays valid. Needs running detectors.
 */
static struct kafka_finding_report evaluate(struct kafka_table_run *run, const struct kafka_history *history,
                                            bool is_last)
{
    struct findings *state = run->state;
    wmem_allocator_t *scope = state->scopes[1];
    bool is_filtered = kafka_run_is_filtered(run);

    wmem_free_all(scope);
    state->scopes[1] = state->scopes[0];
    state->scopes[0] = scope;
    const struct kafka_findings_request request = {
        .omits_contents = run->options[OPTION_CONTENTS].number == 0,
        .keeps_similar = run->options[OPTION_MERGE].number == 0,
        .is_interim = !is_last,
        .is_preview = kafka_capture_is_growing(),
    };
    const struct kafka_finding_report detected = kafka_findings_report(history->findings, scope, request);
    state->untracked = detected.untracked;
    kafka_finding_selection_resolve(state->selection, scope);
    state->result.selection = is_filtered ? state->selection : NULL;
    state->result.focus = kafka_focus_new(scope, detected.measurements, &run->topic, run->group);
    state->selected = NULL;
    g_array_set_size(state->result.findings, 0);
    for (uint32_t i = 0; i < kafka_list_count(detected.findings); i++) {
        const struct kafka_watched found = {.finding = kafka_finding_at(detected.findings, i)};
        if ((!is_filtered || kafka_finding_is_selected(state->selection, found.finding)) &&
            kafka_focus_includes_finding(state->result.focus, found.finding)) {
            kafka_list_add(&state->selected, scope, (const void *)&found.finding, sizeof(struct kafka_finding *));
            if (!run->is_live) {
                g_array_append_vals(state->result.findings, &found, 1);
            }
        }
    }
    state->hidden = kafka_list_count(detected.findings) - kafka_list_count(state->selected);
    if (run->is_live) {
        kafka_watch_step(&state->watch, scope, state->selected, &run->now, is_last, state->result.findings);
    }
    return detected;
}

static void append_count(GString *list, uint64_t count, const char *noun, const char *plural)
{
    if (count > 0) {
        g_string_append_printf(list, "%s%" PRIu64 " %s%s", list->len > 0 ? ", " : "", count, noun,
                               count == 1 ? "" : plural);
    }
}

/* Lists what may hide a finding. The warnings give the reasons and remedies. */
static const char *list_gaps(const struct kafka_table_run *run, const struct kafka_history *history)
{
    const struct findings *state = run->state;
    GString *list = g_string_new(NULL);
    const struct kafka_omission *entries = run->scan.entries;
    const struct kafka_coverage coverage = kafka_coverage_counts(KAFKA_SINCE_RESET);

    append_count(list,
                 kafka_coverage_total(&coverage, KAFKA_GAP_UNREAD_MESSAGES) +
                     kafka_coverage_total(&coverage, KAFKA_GAP_UNIDENTIFIED_RESPONSES) + run->scan.messages.count,
                 "unread message", "s");
    g_string_prepend(list, kafka_unread_qualifier(&coverage));
    append_count(list, kafka_coverage_total(&coverage, KAFKA_GAP_UNCHECKED_MESSAGES), "unchecked message", "s");
    append_count(list, kafka_coverage_total(&coverage, KAFKA_GAP_TRUNCATED_PACKETS), "truncated packet", "s");
    append_count(list, kafka_coverage_total(&coverage, KAFKA_GAP_UNREAD_BYTES), "unread byte", "s");
    append_count(list, kafka_coverage_total(&coverage, KAFKA_GAP_ONE_WAY_CONNECTIONS), "one-way connection", "s");
    append_count(list, kafka_coverage_total(&coverage, KAFKA_GAP_UNREAD_CONNECTIONS), "unread connection", "s");
    append_count(list, coverage.tunnel_count, "unread tunnel", "s");
    append_count(list, kafka_coverage_total(&coverage, KAFKA_GAP_TLS_CONNECTIONS), "encrypted connection", "s");
    append_count(list, entries[KAFKA_READ_TRUNCATED].count + entries[KAFKA_READ_OVERSIZED].count, "unread batch", "es");
    append_count(list, history->findings_unchecked.count, "unchecked payload", "s");
    append_count(list, kafka_backlogs_count_late_names(history), "late topic name", "s");
    append_count(list, MAX(state->untracked, history->findings_dropped), "untracked item", "s");
    const char *text = list->len > 0 ? wmem_strdup(run->scope, list->str) : NULL;
    g_string_free(list, TRUE);
    return text;
}

/* Returns the text that replaces an empty list of findings, with whatever limited the search. */
static const char *describe_absence(const struct kafka_table_run *run, const struct kafka_examined *examined)
{
    const struct findings *state = run->state;

    if (!kafka_wants_findings()) {
        return "Findings are turned off";
    }
    if (examined == NULL || examined->messages == 0) {
        return "No Kafka messages could be read";
    }
    wmem_strbuf_t *text = wmem_strbuf_new(run->scope, "No findings");
    if (run->period != NULL && !run->is_part) {
        wmem_strbuf_append_printf(text, " for %s", run->warnings.period);
    }
    if (state->hidden > 0) {
        wmem_strbuf_append(text, " match the filter");
    }
    if (state->result.gaps != NULL) {
        wmem_strbuf_append(text, " in what could be read");
    }
    return wmem_strbuf_get_str(text);
}

static void append_absence(const struct kafka_table_run *run, const struct kafka_examined *examined, GString *line)
{
    const struct findings *state = run->state;
    const char *gaps = state->result.gaps;

    g_string_append(line, state->result.absence);
    if (examined == NULL || examined->messages == 0) {
        if (run->period != NULL) {
            g_string_append_printf(line, " for %s", run->warnings.period);
        }
        return;
    }
    GString *amounts = g_string_new(NULL);
    append_count(amounts, examined->messages, state->is_log ? "log file chunk" : "message", "s");
    append_count(amounts, examined->entries[KAFKA_READ_OK], "record batch", "es");
    g_string_append_printf(line, " (examined: %s%s%s)", amounts->str, gaps != NULL ? "; gaps: " : "",
                           gaps != NULL ? gaps : "");
    g_string_free(amounts, TRUE);
}

/* In CSV and JSON, the sentence is a note. */
static void report_absence(struct kafka_table_run *run, const struct kafka_examined *examined)
{
    GString *text = g_string_new(NULL);

    append_absence(run, examined, text);
    if (run->writer->format == &paragraph_format) {
        g_string_append_printf(run->writer->line, "%s%s", run->writer->row_count > 0 ? "\n" : "", text->str);
        kafka_writer_end_line(run->writer, "\n");
    } else if (run->period == NULL) {
        KAFKA_NOTE(&run->warnings, "no-findings", text->str);
    }
    g_string_free(text, TRUE);
}

/* Text output ends with the measurements. Other formats have them as notes, so that their rows are all findings. */
static void write_footer(struct kafka_table_run *run)
{
    const struct kafka_findings_result *result = kafka_findings_result(run);

    if (result->measured == NULL || result->measured->lines == NULL) {
        return;
    }
    if (run->writer->format == &paragraph_format) {
        kafka_writer_end_line(run->writer, "\n");
        kafka_measured_write(run->writer, result->measured);
        return;
    }
    KAFKA_FOR_EACH (const struct kafka_measured_line, line, result->measured->lines) {
        KAFKA_NOTE(&run->warnings, "measured", wmem_strdup_printf(run->scope, "measured %s", line->section),
                   .detail = line->text);
    }
}

static void add_findings(struct kafka_table_run *run)
{
    const GArray *findings = kafka_findings_result(run)->findings;

    for (unsigned i = 0; i < findings->len; i++) {
        add_row(run, &g_array_index(findings, struct kafka_watched, i), i + 1);
    }
}

static void update(struct kafka_table_run *run)
{
    const struct kafka_history *history = kafka_table_history();

    if (history != NULL && history->findings != NULL) {
        (void)evaluate(run, history, false);
        if (!run->is_part) {
            add_findings(run);
        }
    }
}

static void warn(struct kafka_table_run *run, const struct kafka_history *history)
{
    const struct findings *state = run->state;

    KAFKA_NOTE(&run->warnings, "filtered-findings", "the filter hides {count} finding{|s}", .count = state->hidden,
               .unit = "findings");
    kafka_focus_warn(state->result.focus, &run->warnings);
    kafka_warn_about_unchecked(&history->findings_unchecked, &run->warnings);
    uint32_t late_names = kafka_backlogs_count_late_names(history);
    KAFKA_WARN(&run->warnings, "late-names",
               "{count} topic name{|s} arrived too late to apply to all messages, so findings may be missing",
               "add the names to the kafka.topic_ids preference", .count = late_names, .unit = "topics");
    KAFKA_WARN(&run->warnings, "conflicting-segments",
               "{count} connection{|s} had different copies of a TCP segment, so no sender is blamed there",
               "check the network for damaged packets", .count = kafka_coverage_counts(KAFKA_SINCE_RESET).conflicts,
               .unit = "connections");
    KAFKA_WARN(&run->warnings, "detector-limits",
               "{count} item{|s} exceeded the detectors' limits, so findings may be missing",
               "split the capture by host", .count = state->untracked, .unit = "items");
}

static bool is_unreadable(void)
{
    const struct kafka_coverage coverage = kafka_coverage_counts(KAFKA_WHOLE_INPUT);
    const struct kafka_omitted *omitted = coverage.omitted;

    return !kafka_wants_findings() || coverage.truncated > coverage.messages / 2 ||
           omitted[KAFKA_OMITTED_ONLY_IN_COPY].count > coverage.messages ||
           coverage.messages <= omitted[KAFKA_OMITTED_UNKNOWN].count + omitted[KAFKA_OMITTED_UNIDENTIFIED].count ||
           omitted[KAFKA_OMITTED_TLS_NO_KEYS].count > 0;
}

static void set_outcome(struct kafka_table_run *run)
{
    const struct findings *state = run->state;
    const struct kafka_option_value *fail = &run->options[OPTION_FAIL];

    if (fail->text == NULL) {
        return;
    }
    if (state->selected != NULL && kafka_finding_at(state->selected, 0)->severity <= fail->number) {
        run->outcome = KAFKA_OUTCOME_FINDING;
    } else if (!kafka_run_ends_with_reset(run) && is_unreadable()) {
        run->outcome = MAX(run->outcome, KAFKA_OUTCOME_UNREADABLE);
    }
}

static void measure(struct kafka_table_run *run, const struct kafka_finding_report *detected)
{
    struct findings *state = run->state;
    struct kafka_findings_result *result = &state->result;

    result->measured = kafka_measure(detected, result->selection != NULL || result->focus != NULL);
    KAFKA_FOR_EACH (const struct kafka_measured_line, line, result->measured->lines) {
        run->has_hidden_name |= run->hides_names && strstr(line->text, KAFKA_HIDDEN_NAME) != NULL;
    }
}

static void finish(struct kafka_table_run *run)
{
    struct findings *state = run->state;
    struct kafka_findings_result *result = &state->result;
    const struct kafka_history *history = kafka_table_history();
    const struct kafka_examined *examined =
        history != NULL && history->findings != NULL ? kafka_findings_examined(history->findings) : NULL;

    if (examined != NULL) {
        const struct kafka_finding_report detected = evaluate(run, history, true);
        count_unread(&run->scan, examined);
        KAFKA_WARN(&run->warnings, "mixed-findings",
                   "omitted {count} possible finding{|s} about topics or groups that several clusters share",
                   "examine one cluster at a time", .count = detected.omitted, .unit = "findings");
        if (!state->is_log) {
            measure(run, &detected);
        }
    }
    result->gaps = history != NULL ? list_gaps(run, history) : NULL;
    result->absence = state->selected == NULL ? describe_absence(run, examined) : NULL;
    set_outcome(run);
    if (!kafka_wants_findings()) {
        KAFKA_WARN(&run->warnings, "findings-off", "findings are turned off",
                   "set \"Detect findings\" (kafka.detect_findings) to auto",
                   .option = "-o kafka.detect_findings:auto");
    } else if (!run->is_part) {
        add_findings(run);
        if (result->absence != NULL && run->rows->len == 0) {
            report_absence(run, examined);
        }
    }
    if (examined != NULL) {
        warn(run, history);
    }
}

static void init(struct kafka_table_run *run)
{
    struct findings *state = run->state;

    kafka_request_findings();
    state->selection = kafka_finding_selection_new();
    state->result.findings = g_array_new(FALSE, FALSE, sizeof(struct kafka_watched));
    for (size_t i = 0; i < array_length(state->scopes); i++) {
        state->scopes[i] = wmem_allocator_new(WMEM_ALLOCATOR_BLOCK);
    }
}

static void clear(struct kafka_table_run *run)
{
    struct findings *state = run->state;

    kafka_finding_selection_free(state->selection);
    g_array_unref(state->result.findings);
    for (size_t i = 0; i < array_length(state->scopes); i++) {
        wmem_destroy_allocator(state->scopes[i]);
    }
}

const struct kafka_findings_result *kafka_findings_result(const struct kafka_table_run *findings)
{
    return &((const struct findings *)findings->state)->result;
}

const struct kafka_table kafka_findings_table = {
    .name = "kafka,findings",
    .title = "Findings",
    .columns = columns,
    .column_count = array_length(columns),
    .options = options,
    .option_count = array_length(options),
    .text_format = &paragraph_format,
    .supports_log_files = true,
    .state_size = sizeof(struct findings),
    .init = init,
    .on_message = on_message,
    .on_tls_failure = on_tls_failure,
    .update = update,
    .finish = finish,
    .write_footer = write_footer,
    .clear = clear,
};
