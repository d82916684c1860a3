/* SPDX-License-Identifier: GPL-2.0-or-later */
/* kafka,findings: what is wrong. The detectors run in the first pass (findings/); this only renders. */
#include "compat.h"

#include "report/tables/tables.h"

#include "containers/hash.h"
#include "findings/backlog.h"
#include "findings/findings.h"
#include "host/printed_fields.h"
#include "host/process.h"
#include "host/preferences.h"
#include "report/coverage.h"
#include "report/decode.h"
#include "report/output/cell.h"
#include "report/overview/findings.h"
#include "report/overview/measured.h"

#define SUMMARY_WIDTH 1000
#define LIST_WIDTH    500

/* Text output shows this many findings with the same kind and error code, and names some subjects of the rest. */
#define MAX_SIMILAR  3
#define MAX_SUBJECTS 5

enum {
    COLUMN_RANK,
    COLUMN_SEVERITY,
    COLUMN_KIND,
    COLUMN_CONFIDENCE,
    COLUMN_SUMMARY,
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
    COLUMN_SETTINGS,
    COLUMN_SYMPTOMS,
    COLUMN_STATUS,
    COLUMN_STATUS_TIME,
    COLUMN_OMITTED,
    COLUMNS,
};

static const struct kafka_column columns[COLUMNS] = {
    [COLUMN_RANK] = {"rank", KAFKA_CELL_INTEGER, "Position in the list, from 1 for the most severe", KAFKA_SHOW_NEVER},
    [COLUMN_SEVERITY] = {"severity", KAFKA_CELL_STRING, "error, warning or note"},
    [COLUMN_KIND] = {"kind", KAFKA_CELL_STRING, "Stable identifier, such as offset-reset"},
    [COLUMN_CONFIDENCE] = {"confidence", KAFKA_CELL_STRING, "certain or likely"},
    [COLUMN_SUMMARY] = {"summary", KAFKA_CELL_STRING, "What the capture shows, in one sentence",
                        .text_width = SUMMARY_WIDTH},
    [COLUMN_TOPIC] = {"topic", KAFKA_CELL_TOPIC, "Topic concerned", KAFKA_SHOW_NEVER},
    [COLUMN_PARTITION] = {"partition", KAFKA_CELL_INTEGER, "Partition concerned", KAFKA_SHOW_NEVER},
    [COLUMN_GROUP] = {"group", KAFKA_CELL_STRING, "Group concerned", KAFKA_SHOW_NEVER},
    [COLUMN_CLIENT_ID] = {"client_id", KAFKA_CELL_STRING, "Client concerned", KAFKA_SHOW_NEVER},
    [COLUMN_BROKER] = {"broker", KAFKA_CELL_INTEGER, "ID of the broker concerned", KAFKA_SHOW_NEVER},
    [COLUMN_OFFSET] = {"offset", KAFKA_CELL_INTEGER, "First offset concerned", KAFKA_SHOW_NEVER},
    [COLUMN_COUNT] = {"count", KAFKA_CELL_INTEGER, "Main number of the summary, such as the records lost",
                      KAFKA_SHOW_NEVER},
    [COLUMN_FIRST_TIME] = {"first_time", KAFKA_CELL_TIME, "Time of the first evidence"},
    [COLUMN_LAST_TIME] = {"last_time", KAFKA_CELL_TIME, "Time of the last evidence"},
    [COLUMN_FRAMES] = {"frames", KAFKA_CELL_INTEGERS, "Up to 8 evidence frames", KAFKA_SHOW_NEVER},
    [COLUMN_FILTER] = {"filter", KAFKA_CELL_STRING, "Display filter for the evidence frames"},
    [COLUMN_SETTINGS] = {"settings", KAFKA_CELL_STRINGS, "Kafka settings to check"},
    [COLUMN_SYMPTOMS] = {"symptoms", KAFKA_CELL_STRINGS, "Kind and summary of the findings folded into this one"},
    [COLUMN_STATUS] = {"status", KAFKA_CELL_STRING, "new, ended, withdrawn or ongoing", .only_with = "interval="},
    [COLUMN_STATUS_TIME] = {"status_time", KAFKA_CELL_TIME, "Time of the packet at which the status was determined",
                            .only_with = "interval="},
    [COLUMN_OMITTED] = {"omitted", KAFKA_CELL_STRING, "Number and subjects of similar findings",
                        KAFKA_SHOW_EXCLUSIVELY},
};

enum { OPTION_FAIL, OPTION_INTERVAL, OPTION_CONTENTS };

static const struct kafka_option options[] = {
    /* The choices are in the order of enum kafka_finding_severity. */
    [OPTION_FAIL] = {"fail", KAFKA_OPTION_CHOICE,
                     "Exit with 20 for a finding this severe or worse, or else with 21 if a connection was not "
                     "decrypted, or most messages are truncated or unknown",
                     .choices = "error|warning|note"},
    [OPTION_INTERVAL] = {"interval", KAFKA_OPTION_INTEGER, "Print new and ended findings every N seconds", .min = 1,
                         .max = 86400},
    [OPTION_CONTENTS] = KAFKA_CONTENTS_OPTION,
};

struct row {
    struct kafka_cell *cells;
    const char *subject; /* or NULL */
    int16_t error;
};

struct findings {
    struct kafka_findings_result result;
    struct kafka_finding_selection *selection; /* what passed the table's filter */
    struct kafka_watch watch;
    wmem_allocator_t *scopes[2]; /* of the latest evaluation and the one before */
    wmem_array_t *selected;      /* struct kafka_finding * that pass the filter */
    uint64_t tapped;
    uint64_t hidden; /* findings, by the filter */
    uint64_t errors;
    bool is_log;
};

static void append_cell(struct kafka_writer *writer, const char *prefix, const struct kafka_cell *cell)
{
    if (cell->type != KAFKA_CELL_NULL && (cell->type != KAFKA_CELL_STRINGS || cell->length > 0)) {
        g_string_append(writer->line, prefix);
        kafka_cell_append_text(writer->line, cell, cell->type == KAFKA_CELL_STRINGS ? LIST_WIDTH : SUMMARY_WIDTH,
                               false);
    }
}

static void write_paragraph(struct kafka_writer *writer, const struct kafka_cell *row)
{
    g_string_append(writer->line, writer->row_count > 0 ? "\n" : "");
    if (row[COLUMN_STATUS].type != KAFKA_CELL_NULL) {
        append_cell(writer, "", &row[COLUMN_STATUS_TIME]);
        append_cell(writer, " ", &row[COLUMN_STATUS]);
        g_string_append_c(writer->line, ' ');
    }
    /* The buttons of the window refer to the rank. */
    if (kafka_has_gui()) {
        append_cell(writer, "#", &row[COLUMN_RANK]);
    }
    append_cell(writer, kafka_has_gui() ? " " : "", &row[COLUMN_SEVERITY]);
    append_cell(writer, ": ", &row[COLUMN_KIND]);
    append_cell(writer, " (", &row[COLUMN_CONFIDENCE]);
    append_cell(writer, ")\n  ", &row[COLUMN_SUMMARY]);
    append_cell(writer, "\n  Symptoms: ", &row[COLUMN_SYMPTOMS]);
    append_cell(writer, "\n  Time:     ", &row[COLUMN_FIRST_TIME]);
    if (row[COLUMN_FIRST_TIME].type != KAFKA_CELL_NULL &&
        row[COLUMN_LAST_TIME].integer != row[COLUMN_FIRST_TIME].integer) {
        append_cell(writer, " to ", &row[COLUMN_LAST_TIME]);
    }
    append_cell(writer, "\n  Evidence: ", &row[COLUMN_FILTER]);
    append_cell(writer, "\n  Check:    ", &row[COLUMN_SETTINGS]);
    append_cell(writer, "\n\nNot shown: ", &row[COLUMN_OMITTED]);
    kafka_writer_end_line(writer, "\n");
}

static const struct kafka_format paragraph_format = {.write_row = write_paragraph};

/* A frame without a timestamp, such as a corrupt chunk of a log file, has time zero. */
static struct kafka_cell time_cell(const struct kafka_frame_time *at)
{
    return kafka_cell_if(at->time.secs != 0 || at->time.nsecs != 0, kafka_cell_time(&at->time));
}

static struct kafka_cell *make_row(wmem_allocator_t *scope, const struct kafka_finding *finding)
{
    const struct kafka_finding_type *type = &kafka_finding_types[finding->kind];
    const struct kafka_evidence *evidence = &finding->evidence;
    struct kafka_elements frames = {0};
    struct kafka_elements settings = {0};
    struct kafka_elements symptoms = {0};
    GString *filter = g_string_new("frame.number in {");
    char **names = g_strsplit(finding->settings != NULL ? finding->settings : "", ", ", -1);

    for (uint32_t i = 0; i < evidence->count; i++) {
        kafka_elements_add(&frames, NULL, "%u", evidence->frames[i]);
        g_string_append_printf(filter, "%u%s", evidence->frames[i], i + 1 < evidence->count ? ", " : "}");
    }
    for (char **name = names; *name != NULL; name++) {
        kafka_elements_add(&settings, NULL, "%s", *name);
    }
    for (uint32_t i = 0; i < kafka_list_count(finding->symptoms); i++) {
        const struct kafka_finding *symptom = kafka_finding_at(finding->symptoms, i);
        kafka_elements_add(&symptoms, NULL, "%s: %s", kafka_finding_types[symptom->kind].name, symptom->summary);
    }
    const struct kafka_cell row[COLUMNS] = {
        [COLUMN_SEVERITY] = kafka_cell_string(kafka_finding_severity_name(finding->severity)),
        [COLUMN_KIND] = kafka_cell_string(type->name),
        [COLUMN_CONFIDENCE] = kafka_cell_string(finding->is_likely ? "likely" : "certain"),
        [COLUMN_SUMMARY] = kafka_cell_string(finding->summary),
        [COLUMN_TOPIC] = kafka_cell_topic(kafka_report_topic_of(&finding->topic_ref)),
        [COLUMN_PARTITION] = kafka_cell_nonnegative(finding->partition),
        [COLUMN_GROUP] = kafka_cell_string(finding->group),
        [COLUMN_CLIENT_ID] = kafka_cell_string(finding->client_id),
        [COLUMN_BROKER] = kafka_cell_nonnegative(finding->broker),
        [COLUMN_OFFSET] = kafka_cell_nonnegative(finding->offset),
        [COLUMN_COUNT] = kafka_cell_nonnegative(finding->count),
        [COLUMN_FIRST_TIME] = time_cell(&evidence->first),
        [COLUMN_LAST_TIME] = time_cell(&evidence->last),
        [COLUMN_FRAMES] = kafka_cell_integers(&frames),
        [COLUMN_FILTER] = kafka_cell_string(evidence->count > 0 ? filter->str : NULL),
        [COLUMN_SETTINGS] = kafka_cell_strings(&settings),
        [COLUMN_SYMPTOMS] = kafka_cell_strings(&symptoms),
    };
    struct kafka_cell *copy = kafka_row_copy(scope, row, COLUMNS);
    kafka_elements_clear(&frames);
    kafka_elements_clear(&settings);
    kafka_elements_clear(&symptoms);
    g_string_free(filter, TRUE);
    g_strfreev(names);
    return copy;
}

void kafka_findings_add_filters(const struct kafka_report *findings, GPtrArray *filters, unsigned limit)
{
    const GArray *watched = kafka_findings_result(findings)->findings;

    for (unsigned i = 0; i < MIN(findings->is_part ? watched->len : findings->rows->len, limit); i++) {
        const struct kafka_cell *row =
            findings->is_part ? make_row(findings->scope, g_array_index(watched, struct kafka_watched, i).finding)
                              : findings->rows->pdata[i];
        const struct kafka_cell *filter = &row[COLUMN_FILTER];
        g_ptr_array_add(filters, filter->type != KAFKA_CELL_NULL ? g_strndup(filter->data, filter->length) : NULL);
    }
}

static const char *find_subject(const struct kafka_finding *finding)
{
    const char *names[] = {finding->address, finding->group, finding->topic, finding->client_id};

    for (size_t i = 0; i < array_length(names); i++) {
        if (names[i] != NULL) {
            return names[i];
        }
    }
    return NULL;
}

static void on_message(struct kafka_report *report, const struct kafka_tapped *message)
{
    struct findings *state = report->state;

    if (report->arguments.filter != NULL || kafka_has_gui()) {
        kafka_finding_selection_add(state->selection, message->pinfo->num, message);
    }
    state->is_log = message->stored != NULL;
    if (!state->is_log) {
        state->errors += kafka_count_errors(message->decoded, KAFKA_SEVERITY_WARNING);
    }
    state->tapped += state->is_log || message->pdu->kind != KAFKA_PDU_SASL_TOKEN;
}

static void on_tls_failure(struct kafka_report *report, const packet_info *pinfo,
                           const struct kafka_tls_failure *failure _U_)
{
    const struct findings *state = report->state;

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

/* Sets state->selected and the result's findings. The detectors must be running. */
static struct kafka_finding_report evaluate(struct kafka_report *report, const struct kafka_history *history,
                                            bool is_last)
{
    struct findings *state = report->state;
    wmem_allocator_t *scope = state->scopes[1];
    /* A dialog, such as the timeline's, does not reveal its filter. */
    bool is_filtered = kafka_has_gui() && report->is_part
                           ? state->tapped < kafka_findings_examined(history->findings)->messages
                           : report->arguments.filter != NULL;

    wmem_free_all(scope);
    state->scopes[1] = state->scopes[0];
    state->scopes[0] = scope;
    const struct kafka_finding_report detected =
        kafka_findings_report(history->findings, scope,
                              (struct kafka_findings_request){report->options[OPTION_CONTENTS].number == 0, !is_last});
    kafka_finding_selection_resolve(state->selection, scope);
    state->result.selection = is_filtered ? state->selection : NULL;
    state->selected = NULL;
    g_array_set_size(state->result.findings, 0);
    for (uint32_t i = 0; i < kafka_list_count(detected.findings); i++) {
        const struct kafka_watched found = {.finding = kafka_finding_at(detected.findings, i)};
        if (!is_filtered || kafka_finding_is_selected(state->selection, found.finding)) {
            kafka_list_add(&state->selected, scope, (const void *)&found.finding, sizeof(struct kafka_finding *));
            g_array_append_vals(state->result.findings, &found, report->is_live ? 0 : 1);
        }
    }
    state->hidden = kafka_list_count(detected.findings) - kafka_list_count(state->selected);
    if (report->is_live) {
        kafka_watch_step(&state->watch, scope, state->selected, &report->now, is_last, state->result.findings);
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
static const char *list_gaps(const struct kafka_report *report, const struct kafka_history *history)
{
    GString *list = g_string_new(NULL);
    const struct kafka_omission *entries = report->scan.entries;
    const struct kafka_coverage coverage = kafka_coverage_counts(KAFKA_SINCE_RESET);

    append_count(list,
                 kafka_coverage_total(&coverage, "message") + kafka_coverage_total(&coverage, "response") +
                     report->scan.messages.count,
                 "unread message", "s");
    append_count(list, kafka_coverage_total(&coverage, "Kafka message"), "unchecked message", "s");
    append_count(list, kafka_coverage_total(&coverage, "packet"), "truncated packet", "s");
    append_count(list, kafka_coverage_total(&coverage, "byte"), "unread byte", "s");
    append_count(list, kafka_coverage_total(&coverage, "connection"), "one-way connection", "s");
    append_count(list, kafka_coverage_total(&coverage, "Kafka connection"), "unread connection", "s");
    append_count(list, coverage.tunnel_port != 0, "unread tunnel", "s");
    append_count(list, kafka_coverage_total(&coverage, "TLS connection"), "encrypted connection", "s");
    append_count(list, entries[KAFKA_READ_TRUNCATED].count + entries[KAFKA_READ_OVERSIZED].count, "unread batch", "es");
    append_count(list, history->findings_unchecked.count, "unchecked payload", "s");
    append_count(list, kafka_backlogs_count_late_names(history), "late topic name", "s");
    append_count(list, history->findings_dropped, "untracked item", "s");
    const char *text = list->len > 0 ? wmem_strdup(report->scope, list->str) : NULL;
    g_string_free(list, TRUE);
    return text;
}

static const char *describe_absence(const struct kafka_report *report, const struct kafka_examined *examined)
{
    const struct findings *state = report->state;

    if (!kafka_wants_findings()) {
        return "Findings are turned off";
    }
    if (examined == NULL || examined->messages == 0) {
        return "No Kafka messages could be read";
    }
    return wmem_strdup_printf(
        report->scope, "No findings%s%s%s%s", report->period != NULL && !report->is_part ? " for " : "",
        report->period != NULL && !report->is_part ? report->warnings.period : "",
        state->hidden > 0 ? " match the filter" : "", state->result.gaps != NULL ? " in what could be read" : "");
}

static void append_absence(const struct kafka_report *report, const struct kafka_examined *examined, GString *line)
{
    const struct findings *state = report->state;
    const char *gaps = state->result.gaps;

    g_string_append(line, state->result.absence);
    if (examined == NULL || examined->messages == 0) {
        if (report->period != NULL) {
            g_string_append_printf(line, " for %s", report->warnings.period);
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

/* CSV and JSON just have no rows. */
static void report_absence(struct kafka_report *report, const struct kafka_examined *examined)
{
    if (report->writer->format == &paragraph_format) {
        g_string_append(report->writer->line, report->writer->row_count > 0 ? "\n" : "");
        append_absence(report, examined, report->writer->line);
        kafka_writer_end_line(report->writer, "\n");
    }
}

/* Text output ends with the measurements. Other formats have them as notes, so that their rows are all findings. */
static void write_footer(struct kafka_report *report)
{
    const struct kafka_findings_result *result = kafka_findings_result(report);

    if (result->measured == NULL) {
        return;
    }
    if (report->writer->format == &paragraph_format) {
        kafka_measured_write(report->writer, result->measured_title, result->measured);
        return;
    }
    for (const char *const *line = result->measured; *line != NULL; line++) {
        kafka_warn(&report->warnings, KAFKA_NOTE_PREFIX "measured %s", *line);
    }
}

static void add_rows(struct kafka_report *report, const struct row *rows, unsigned count)
{
    for (unsigned i = 0; i < count; i++) {
        rows[i].cells[COLUMN_RANK] = kafka_cell_if(!report->is_live, kafka_cell_integer(report->rows->len + 1));
        kafka_report_add_row(report, rows[i].cells);
    }
}

static const char *describe_omitted(wmem_allocator_t *scope, const struct row *rows, unsigned count)
{
    GHashTable *subjects = g_hash_table_new(kafka_str_hash, g_str_equal);
    wmem_strbuf_t *text = wmem_strbuf_new(scope, "");

    wmem_strbuf_append_printf(text, "%u similar finding%s", count, count == 1 ? "" : "s");
    for (const struct row *row = rows; row < rows + count; row++) {
        if (row->subject != NULL && g_hash_table_add(subjects, (void *)row->subject) &&
            g_hash_table_size(subjects) <= MAX_SUBJECTS) {
            wmem_strbuf_append_printf(text, "%s %s", g_hash_table_size(subjects) == 1 ? " for" : ",", row->subject);
        }
    }
    if (g_hash_table_size(subjects) > MAX_SUBJECTS) {
        wmem_strbuf_append_printf(text, " and %u more", g_hash_table_size(subjects) - MAX_SUBJECTS);
    }
    wmem_strbuf_append(text, kafka_has_gui() ? "; see tshark -z kafka,findings,format=csv"
                                             : "; use format=json or format=csv");
    g_hash_table_unref(subjects);
    return wmem_strbuf_get_str(text);
}

/* By error code, then by descending count. */
static int compare_rows(const void *one, const void *other)
{
    const struct row *a = one;
    const struct row *b = other;
    int64_t a_count = a->cells[COLUMN_COUNT].integer;
    int64_t b_count = b->cells[COLUMN_COUNT].integer;

    return a->error != b->error ? a->error - b->error : (a_count < b_count) - (a_count > b_count);
}

/* One cause can affect hundreds of partitions or clients, which must not bury a different error. */
static void add_largest_rows(struct kafka_report *report, GArray *array)
{
    g_array_sort(array, compare_rows);
    for (unsigned start = 0; start < array->len;) {
        const struct row *rows = &g_array_index(array, struct row, start);
        unsigned count = 1;
        while (start + count < array->len && rows[count].error == rows->error) {
            count++;
        }
        if (count > MAX_SIMILAR) {
            rows[MAX_SIMILAR - 1].cells[COLUMN_OMITTED] =
                kafka_cell_string(describe_omitted(report->scope, rows + MAX_SIMILAR, count - MAX_SIMILAR));
        }
        add_rows(report, rows, MIN(count, MAX_SIMILAR));
        start += count;
    }
}

static void add_findings(struct kafka_report *report)
{
    const struct findings *state = report->state;
    const GArray *findings = state->result.findings;
    GArray *rows = g_array_new(FALSE, FALSE, sizeof(struct row));

    for (unsigned i = 0; i < findings->len; i++) {
        const struct kafka_watched *watched = &g_array_index(findings, struct kafka_watched, i);
        const struct kafka_finding *finding = watched->finding;
        const struct kafka_finding *next = i + 1 < findings->len ? watched[1].finding : NULL;
        const struct row row = {make_row(state->scopes[0], finding), find_subject(finding), finding->error};
        row.cells[COLUMN_STATUS] = kafka_cell_string(kafka_watch_status_name(watched->status));
        row.cells[COLUMN_STATUS_TIME] = kafka_cell_if(report->is_live, kafka_cell_time(&report->now));
        g_array_append_val(rows, row);
        if (next != NULL && next->severity == finding->severity && next->kind == finding->kind &&
            watched[1].status == watched->status) {
            continue;
        }
        if (report->writer->format == &paragraph_format && rows->len > MAX_SIMILAR) {
            add_largest_rows(report, rows);
        } else {
            add_rows(report, (const void *)rows->data, rows->len);
        }
        g_array_set_size(rows, 0);
    }
    g_array_unref(rows);
}

static void update(struct kafka_report *report)
{
    const struct kafka_history *history = kafka_report_history();

    if (history != NULL && history->findings != NULL) {
        (void)evaluate(report, history, false);
        if (!report->is_part) {
            add_findings(report);
        }
    }
}

static void warn(struct kafka_report *report, const struct kafka_history *history)
{
    const struct findings *state = report->state;

    if (state->errors > 0 && !report->is_part) {
        kafka_warn(&report->warnings,
                   KAFKA_NOTE_PREFIX
                   "brokers returned %" PRIu64
                   " error%s of warning severity; kafka,errors also lists those too rare for a finding",
                   state->errors, state->errors == 1 ? "" : "s");
    }
    if (state->hidden > 0) {
        kafka_warn(&report->warnings, KAFKA_NOTE_PREFIX "the filter hides %" PRIu64 " finding%s", state->hidden,
                   state->hidden == 1 ? "" : "s");
    }
    kafka_warn_about_unchecked(&history->findings_unchecked, &report->warnings);
    uint32_t late_names = kafka_backlogs_count_late_names(history);
    if (late_names > 0) {
        kafka_warn(&report->warnings,
                   "%u topic name%s arrived too late to apply to all messages, so findings may be missing; add the "
                   "names to the kafka.topic_ids preference",
                   late_names, late_names == 1 ? "" : "s");
    }
    if (history->findings_dropped > 0) {
        kafka_warn(&report->warnings,
                   "%" PRIu64
                   " items exceeded the detectors' limits, so findings may be missing; split the capture by host",
                   history->findings_dropped);
    }
}

static bool is_unreadable(void)
{
    const struct kafka_coverage coverage = kafka_coverage_counts(KAFKA_WHOLE_INPUT);
    const struct kafka_omitted *omitted = coverage.omitted;

    return !kafka_wants_findings() || coverage.truncated > coverage.messages / 2 ||
           coverage.messages <= omitted[KAFKA_OMITTED_UNKNOWN].count + omitted[KAFKA_OMITTED_UNIDENTIFIED].count ||
           omitted[KAFKA_OMITTED_TLS_NO_KEYS].count > 0 || omitted[KAFKA_OMITTED_TLS_NO_HANDSHAKE].count > 0;
}

static void set_outcome(struct kafka_report *report)
{
    const struct findings *state = report->state;
    const struct kafka_option_value *fail = &report->options[OPTION_FAIL];

    if (fail->text == NULL) {
        return;
    }
    if (state->selected != NULL && kafka_finding_at(state->selected, 0)->severity <= fail->number) {
        report->outcome = KAFKA_OUTCOME_FINDING;
    } else if (!kafka_report_ends_with_reset(report) && is_unreadable()) {
        report->outcome = MAX(report->outcome, KAFKA_OUTCOME_UNREADABLE);
    }
}

static void measure(struct kafka_report *report, const struct kafka_finding_report *detected)
{
    struct findings *state = report->state;
    struct kafka_findings_result *result = &state->result;

    result->measured = kafka_measured_lines(detected);
    result->measured_title = wmem_strdup_printf(report->scope, "%s%s", kafka_measured_title(detected),
                                                result->selection != NULL ? ", without the filter" : "");
    for (const char *const *line = result->measured; *line != NULL; line++) {
        report->has_hidden_name |= report->hides_names && strstr(*line, KAFKA_HIDDEN_NAME) != NULL;
    }
}

static void finish(struct kafka_report *report)
{
    struct findings *state = report->state;
    struct kafka_findings_result *result = &state->result;
    const struct kafka_history *history = kafka_report_history();
    const struct kafka_examined *examined =
        history != NULL && history->findings != NULL ? kafka_findings_examined(history->findings) : NULL;

    if (examined != NULL) {
        const struct kafka_finding_report detected = evaluate(report, history, true);
        count_unread(&report->scan, examined);
        if (!state->is_log) {
            measure(report, &detected);
        }
    }
    result->gaps = history != NULL ? list_gaps(report, history) : NULL;
    result->absence = state->selected == NULL ? describe_absence(report, examined) : NULL;
    set_outcome(report);
    if (!kafka_wants_findings()) {
        kafka_warn(&report->warnings,
                   "findings are turned off; set \"Detect findings\" (kafka.detect_findings) to auto");
    } else if (!report->is_part) {
        add_findings(report);
        if (result->absence != NULL && report->rows->len == 0) {
            report_absence(report, examined);
        }
    }
    if (examined != NULL) {
        warn(report, history);
    }
}

static void init(struct kafka_report *report)
{
    struct findings *state = report->state;
    const struct kafka_option_value *interval = &report->options[OPTION_INTERVAL];

    kafka_request_findings();
    state->selection = kafka_finding_selection_new();
    state->result.findings = g_array_new(FALSE, FALSE, sizeof(struct kafka_watched));
    for (size_t i = 0; i < array_length(state->scopes); i++) {
        state->scopes[i] = wmem_allocator_new(WMEM_ALLOCATOR_BLOCK);
    }
    if (kafka_has_gui() && (interval->text != NULL || report->options[OPTION_FAIL].text != NULL)) {
        kafka_report_fail(report, "interval= and fail= work only in tshark");
    } else if (interval->text != NULL && kafka_has_flag('2')) {
        kafka_report_fail(report, "interval= follows the first pass, so it does not work with -2");
    } else if (interval->text != NULL) {
        report->is_live = true;
        report->interval = interval->number * 1000 * KAFKA_MILLISECOND;
    }
}

static void clear(struct kafka_report *report)
{
    struct findings *state = report->state;

    kafka_finding_selection_free(state->selection);
    g_array_unref(state->result.findings);
    for (size_t i = 0; i < array_length(state->scopes); i++) {
        wmem_destroy_allocator(state->scopes[i]);
    }
}

const struct kafka_findings_result *kafka_findings_result(const struct kafka_report *findings)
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
