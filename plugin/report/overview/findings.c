/* SPDX-License-Identifier: GPL-2.0-or-later */
/* kafka,findings: what is wrong. The detectors run in the first pass (findings/); this only renders. */
#include "compat.h"

#include "report/tables/tables.h"

#include "containers/hash.h"
#include "findings/checks.h"
#include "findings/findings.h"
#include "host/process.h"
#include "host/preferences.h"
#include "report/coverage.h"
#include "report/decode.h"
#include "report/output/cell.h"
#include "report/overview/finding_selection.h"
#include "wire/schema/errors.h"
#include "findings/backlog.h"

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
    COLUMN_OMITTED,
    COLUMN_PASSED,
    COLUMN_NOT_CHECKED,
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
    [COLUMN_OMITTED] = {"omitted", KAFKA_CELL_STRING, "Number and subjects of similar findings",
                        KAFKA_SHOW_EXCLUSIVELY},
    [COLUMN_PASSED] = {"passed", KAFKA_CELL_STRING, "In the last row, the checks that passed", KAFKA_SHOW_EXCLUSIVELY},
    [COLUMN_NOT_CHECKED] = {"not_checked", KAFKA_CELL_STRING, "In the last row, what the checks could not cover",
                            KAFKA_SHOW_EXCLUSIVELY},
};

struct row {
    struct kafka_cell *cells;
    const char *subject; /* or NULL */
    int16_t error;
};

struct findings {
    GArray *rows[KAFKA_FINDING_SEVERITIES * KAFKA_FINDING_KINDS]; /* struct row, by severity and kind */
    struct kafka_finding_selection *selection;                    /* what passed the table's filter */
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

/* `cells` are the checks that passed and what was not checked. */
static void append_checks(struct kafka_writer *writer, const char *prefix, const struct kafka_cell *cells)
{
    if (cells[0].type != KAFKA_CELL_NULL || cells[1].type != KAFKA_CELL_NULL) {
        g_string_append(writer->line, prefix);
        append_cell(writer, "Passed:      ", &cells[0]);
        append_cell(writer, cells[0].type != KAFKA_CELL_NULL ? "\nNot checked: " : "Not checked: ", &cells[1]);
    }
}

static void write_paragraph(struct kafka_writer *writer, const struct kafka_cell *row)
{
    append_cell(writer, writer->row_count > 0 ? "\n" : "", &row[COLUMN_SEVERITY]);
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
    append_checks(writer, "\n", &row[COLUMN_PASSED]);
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

static void count_error(void *count, const struct kafka_response_error *error)
{
    const struct kafka_error *type = kafka_error_find(error->code);

    *(uint64_t *)count += type == NULL || kafka_error_severity(type, error->api_key) == KAFKA_SEVERITY_WARNING;
}

static void on_message(struct kafka_report *report, const struct kafka_tapped *message)
{
    struct findings *state = report->state;

    if (report->arguments.filter != NULL || kafka_has_gui()) {
        kafka_finding_selection_add(state->selection, message->pinfo->num, message);
    }
    state->is_log = message->stored != NULL;
    if (!state->is_log) {
        kafka_tapped_errors(message, count_error, &state->errors);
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

/* Sorts the findings that pass the filter into state->rows. */
static void collect(struct kafka_report *report, const struct kafka_history *history, wmem_array_t *findings)
{
    struct findings *state = report->state;
    const struct kafka_examined *examined = kafka_findings_examined(history->findings);
    /* A dialog does not reveal its filter. */
    bool is_filtered = kafka_has_gui() ? state->tapped < examined->messages : report->arguments.filter != NULL;

    kafka_finding_selection_finish(state->selection);
    for (uint32_t i = 0; i < kafka_list_count(findings); i++) {
        const struct kafka_finding *finding = kafka_finding_at(findings, i);
        if (is_filtered && !kafka_finding_is_selected(state->selection, finding)) {
            state->hidden++;
        } else {
            const struct row row = {make_row(report->scope, finding), find_subject(finding), finding->error};
            g_array_append_val(state->rows[finding->severity * KAFKA_FINDING_KINDS + finding->kind], row);
        }
    }
    count_unread(&report->scan, examined);
}

static void append_count(GString *list, uint64_t count, const char *noun, const char *plural)
{
    if (count > 0) {
        g_string_append_printf(list, "%s%" PRIu64 " %s%s", list->len > 0 ? ", " : "", count, noun,
                               count == 1 ? "" : plural);
    }
}

/* Lists what may hide a finding. The warnings give the reasons and remedies. */
static void list_gaps(const struct kafka_report *report, const struct kafka_history *history, GString *list)
{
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
    append_count(list, kafka_coverage_total(&coverage, "TLS connection"), "encrypted connection", "s");
    append_count(list, entries[KAFKA_READ_TRUNCATED].count + entries[KAFKA_READ_OVERSIZED].count, "unread batch", "es");
    append_count(list, history->findings_unchecked.count, "unchecked payload", "s");
    append_count(list, kafka_backlogs_count_late_names(history), "late topic name", "s");
    append_count(list, history->findings_dropped, "untracked item", "s");
}

static void describe_absence(const struct kafka_report *report, GString *line)
{
    const struct findings *state = report->state;
    const struct kafka_history *history = kafka_report_history();
    const struct kafka_examined *examined =
        history != NULL && history->findings != NULL ? kafka_findings_examined(history->findings) : NULL;
    const char *period =
        report->period != NULL ? wmem_strdup_printf(report->scope, " for %s", report->warnings.period) : "";

    if (examined == NULL || examined->messages == 0) {
        g_string_append_printf(line, "No Kafka messages could be read%s", period);
        return;
    }
    GString *amounts = g_string_new(NULL);
    GString *gaps = g_string_new(NULL);
    append_count(amounts, examined->messages, state->is_log ? "log file chunk" : "message", "s");
    append_count(amounts, examined->entries[KAFKA_READ_OK], "record batch", "es");
    if (!state->is_log) {
        int64_t duration = MAX(kafka_time_between(&examined->first.time, &examined->last.time), 0) / KAFKA_MILLISECOND;
        g_string_append_printf(amounts, ", %" PRId64 ".%03" PRId64 " s", duration / 1000, duration % 1000);
    }
    list_gaps(report, history, gaps);
    g_string_append_printf(line, "No findings%s%s%s (examined: %s%s%s)", period,
                           state->hidden > 0 ? " match the filter" : "", gaps->len > 0 ? " in what could be read" : "",
                           amounts->str, gaps->len > 0 ? "; gaps: " : "", gaps->str);
    g_string_free(amounts, TRUE);
    g_string_free(gaps, TRUE);
}

/* CSV and JSON just have no rows. */
static void report_absence(struct kafka_report *report)
{
    if (!kafka_wants_findings()) {
        kafka_warn(&report->warnings,
                   "findings are turned off; set \"Detect findings\" (kafka.detect_findings) to auto");
    } else if (report->writer->format == &paragraph_format) {
        describe_absence(report, report->writer->line);
        kafka_writer_end_line(report->writer, "\n");
    } else if (kafka_has_gui()) {
        GString *line = g_string_new(KAFKA_NOTE_PREFIX);
        describe_absence(report, line);
        kafka_warn(&report->warnings, "%s", line->str);
        g_string_free(line, TRUE);
    }
}

/* Text output ends with these statements. Other formats have them as notes, so that their rows are all findings. */
static void report_checks(struct kafka_report *report, const struct kafka_finding_report *result)
{
    const char *passed = kafka_checks_describe_passed(result);
    const char *limits = kafka_checks_describe_limits(result);
    const struct kafka_cell cells[] = {kafka_cell_string(*passed != '\0' ? passed : NULL),
                                       kafka_cell_string(*limits != '\0' ? limits : NULL)};

    if (report->writer->format != &paragraph_format) {
        kafka_warn(&report->warnings, KAFKA_NOTE_PREFIX "%s%s%snot checked: %s", *passed != '\0' ? "passed: " : "",
                   passed, *passed != '\0' ? "; " : "", *limits != '\0' ? limits : "nothing");
        return;
    }
    if (report->rows->len > 0) {
        struct kafka_cell *last = report->rows->pdata[report->rows->len - 1];
        last[COLUMN_PASSED] = cells[0];
        last[COLUMN_NOT_CHECKED] = cells[1];
    } else {
        append_checks(report->writer, "", cells);
        kafka_writer_end_line(report->writer, "\n");
    }
}

static void add_rows(struct kafka_report *report, const struct row *rows, unsigned count)
{
    for (unsigned i = 0; i < count; i++) {
        rows[i].cells[COLUMN_RANK] = kafka_cell_integer(report->rows->len + 1);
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
    wmem_strbuf_append(text, "; use format=json or format=csv");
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

static void finish(struct kafka_report *report)
{
    struct findings *state = report->state;
    const struct kafka_history *history = kafka_report_history();

    if (history == NULL || history->findings == NULL) {
        report_absence(report);
        return;
    }
    const struct kafka_finding_report result =
        kafka_findings_report(history->findings, report->scope, KAFKA_WITH_CONTENTS);
    collect(report, history, result.findings);
    for (size_t i = 0; i < array_length(state->rows); i++) {
        GArray *rows = state->rows[i];
        if (report->writer->format == &paragraph_format && rows->len > MAX_SIMILAR) {
            add_largest_rows(report, rows);
        } else {
            add_rows(report, (const void *)rows->data, rows->len);
        }
    }
    if (report->rows->len == 0) {
        report_absence(report);
    }
    if (!state->is_log) {
        report_checks(report, &result);
    }
    if (state->errors > 0) {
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

static void init(struct kafka_report *report)
{
    struct findings *state = report->state;

    kafka_request_findings();
    state->selection = kafka_finding_selection_new();
    for (size_t i = 0; i < array_length(state->rows); i++) {
        state->rows[i] = g_array_new(FALSE, FALSE, sizeof(struct row));
    }
}

static void clear(struct kafka_report *report)
{
    struct findings *state = report->state;

    kafka_finding_selection_free(state->selection);
    for (size_t i = 0; i < array_length(state->rows); i++) {
        g_array_unref(state->rows[i]);
    }
}

const struct kafka_table kafka_findings_table = {
    .name = "kafka,findings",
    .title = "Findings",
    .columns = columns,
    .column_count = array_length(columns),
    .text_format = &paragraph_format,
    .supports_log_files = true,
    .state_size = sizeof(struct findings),
    .init = init,
    .on_message = on_message,
    .on_tls_failure = on_tls_failure,
    .finish = finish,
    .clear = clear,
};
