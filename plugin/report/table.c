/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "compat.h"

#include "report/table.h"
#include "history/unconfirmed.h"
#include "history/fetch/internal_topics.h"
#include "host/preferences.h"
#include "host/printed_fields.h"
#include "host/process.h"
#include "report/inferences.h"
#include "report/names.h"
#include "report/output/cell.h"

#define SECOND (1000 * KAFKA_MILLISECOND)

/* Updates get slower as the capture grows, so the default interval does too. */
#define FRAMES_PER_SECOND_OF_INTERVAL 20000
#define MAX_DEFAULT_SECONDS           10

enum { PERIOD_FIRST_FRAME, PERIOD_LAST_FRAME, PERIOD_START, PERIOD_END, PERIOD_COLUMN_COUNT };

/* These follow a table's own columns. Text output has a title instead. */
static const struct kafka_column period_columns[PERIOD_COLUMN_COUNT] = {
    [PERIOD_FIRST_FRAME] = {"period_first_frame", KAFKA_CELL_INTEGER, .text = KAFKA_SHOW_NEVER},
    [PERIOD_LAST_FRAME] = {"period_last_frame", KAFKA_CELL_INTEGER, .text = KAFKA_SHOW_NEVER},
    [PERIOD_START] = {"period_start", KAFKA_CELL_TIME, .text = KAFKA_SHOW_NEVER},
    [PERIOD_END] = {"period_end", KAFKA_CELL_TIME, .text = KAFKA_SHOW_NEVER},
};

struct kafka_report *kafka_report_new(const struct kafka_table *table, const char *arguments)
{
    const struct kafka_option format = {"format", KAFKA_OPTION_CHOICE, "Output format", .choices = "text|csv|json",
                                        .default_value =
                                            table->default_format != NULL ? table->default_format : "text"};
    const struct kafka_option output = {"output", KAFKA_OPTION_STRING,
                                        .description = "Write to this file, which must not exist"};
    const struct kafka_option topic = KAFKA_TOPIC_OPTION;
    const struct kafka_option group = {"group", KAFKA_OPTION_STRING, .description = "Only this group"};
    struct kafka_report *report = g_new0(struct kafka_report, 1);

    for (size_t i = 0; i < table->option_count; i++) {
        kafka_arguments_declare(&report->arguments, &table->options[i]);
    }
    if (table->topic_column != NULL) {
        kafka_arguments_declare(&report->arguments, &topic);
    }
    if (table->group_column != NULL) {
        kafka_arguments_declare(&report->arguments, &group);
    }
    kafka_arguments_declare(&report->arguments, &format);
    kafka_arguments_declare(&report->arguments, &output);
    report->table = table;
    report->error = kafka_arguments_parse(&report->arguments, arguments);
    report->options = report->arguments.values;
    report->output = report->options[report->arguments.count - 1].text;
    return report;
}

static const struct kafka_format *selected_format(const struct kafka_report *report)
{
    if (kafka_arguments_contain(&report->arguments, "format=csv")) {
        return &kafka_csv_format;
    }
    if (kafka_arguments_contain(&report->arguments, "format=json")) {
        return &kafka_json_format;
    }
    return report->table->text_format != NULL ? report->table->text_format : &kafka_text_format;
}

static void start_table(struct kafka_report *report)
{
    const struct kafka_table *table = report->table;

    report->scope = wmem_allocator_new(WMEM_ALLOCATOR_BLOCK);
    report->state = g_malloc0(table->state_size);
    report->rows = g_ptr_array_new();
    report->row_scope = wmem_allocator_new(WMEM_ALLOCATOR_BLOCK);
    report->texts = report->row_texts = NULL;
    report->has_hidden_name = false;
    report->group = kafka_arguments_find(&report->arguments, "group")->text;
    kafka_topic_selection_init(&report->topic, kafka_arguments_find(&report->arguments, "topic")->text);
    nstime_set_unset(&report->start);
    nstime_set_unset(&report->interval_start);
    if (table->reads_records) {
        kafka_scan_count_table(true);
    }
    if (table->init != NULL) {
        table->init(report);
    }
}

static struct kafka_report *start_part(const struct kafka_report *report, const struct kafka_table *table)
{
    struct kafka_report *part = kafka_report_new(table, "");

    kafka_arguments_inherit(&part->arguments, &report->arguments);
    part->is_part = true;
    part->is_live = report->is_live;
    part->hides_names = report->hides_names;
    start_table(part);
    return part;
}

/* Applies interval=, and checks fail=. */
static void start_script_options(struct kafka_report *report)
{
    int64_t seconds = kafka_arguments_find(&report->arguments, "interval")->number;

    if (kafka_has_gui() && (seconds > 0 || kafka_arguments_contain(&report->arguments, "fail="))) {
        kafka_report_fail(report, "interval= and fail= work only in tshark");
    } else if (seconds > 0 && kafka_has_flag('2')) {
        kafka_report_fail(report, "interval= follows the first pass, so it does not work with -2");
    } else if (seconds > 0) {
        report->is_live = true;
        report->interval = seconds * SECOND;
    }
}

void kafka_report_start(struct kafka_report *report, const struct kafka_format *format, FILE *file)
{
    const struct kafka_table *table = report->table;
    GPtrArray *parts = g_ptr_array_new();

    start_script_options(report);
    report->hides_names = kafka_arguments_contain(&report->arguments, "contents=no");
    if (report->hides_names) {
        kafka_request_unconfirmed_names();
    }
    report->writer = kafka_writer_new(format != NULL ? format : selected_format(report), file);
    report->writer->line_width = table->line_width;
    for (size_t i = 0; i < table->column_count; i++) {
        const struct kafka_column *column = &table->columns[i];
        if (column->only_with == NULL || kafka_arguments_contain(&report->arguments, column->only_with)) {
            kafka_writer_add_column(report->writer, column, i);
        }
    }
    for (size_t i = 0; table->parts != NULL && table->parts[i] != NULL; i++) {
        g_ptr_array_add(parts, start_part(report, table->parts[i]));
    }
    g_ptr_array_add(parts, NULL);
    report->parts = (struct kafka_report **)g_ptr_array_free(parts, FALSE);
    start_table(report);
}

struct kafka_cell kafka_part_cell(const struct kafka_report *part, const struct kafka_cell *row, const char *column)
{
    size_t index = 0;

    while (strcmp(part->table->columns[index].name, column) != 0) {
        index++;
        g_assert(index < part->table->column_count);
    }
    return row[index];
}

bool kafka_report_selects_topics(struct kafka_report *report, struct kafka_cell cell)
{
    const struct kafka_topic *other = cell.type == KAFKA_CELL_TOPIC ? cell.topic : NULL;

    if (report->topic.text == NULL) {
        return true;
    }
    /* A list stands for the first of its topics that is, or may be, the selected one. */
    for (uint32_t i = 0; cell.type == KAFKA_CELL_STRINGS && i < cell.length; i++) {
        const struct kafka_topic *topic = cell.elements[i].topic;
        if (topic != NULL && kafka_topic_selection_may_include(&report->topic, topic) &&
            (other == NULL || !kafka_topic_named(topic)->ref.is_id)) {
            other = topic;
        }
    }
    /* Only in a log file can the topic be unknown, rather than absent. */
    return (other != NULL || (cell.type == KAFKA_CELL_NULL && report->table->supports_log_files)) &&
           kafka_topic_selection_includes_row(&report->topic, other);
}

bool kafka_report_selects_group(const struct kafka_report *report, const char *group)
{
    return report->group == NULL || g_strcmp0(kafka_name_key(group), report->group) == 0;
}

static void write_row(struct kafka_report *report, const struct kafka_cell *row)
{
    const struct kafka_table *table = report->table;

    if (table->group_column != NULL && report->group != NULL) {
        const struct kafka_cell group = kafka_part_cell(report, row, table->group_column);
        if (group.type == KAFKA_CELL_NULL || group.length != strlen(report->group) ||
            memcmp(group.data, report->group, group.length) != 0) {
            return;
        }
    }
    if (table->topic_column == NULL || report->topic.text == NULL ||
        kafka_report_selects_topics(report, kafka_part_cell(report, row, table->topic_column))) {
        kafka_writer_add_row(report->writer, row);
    }
}

/* Internal topics are exempt, because no directory has such a name by accident. */
static bool has_topic_from_path(const struct kafka_tapped *message)
{
    const struct kafka_record_set *set =
        message->stored != NULL && kafka_list_count(message->sets) > 0 ? wmem_array_index(message->sets, 0) : NULL;

    return set != NULL && set->ref.topic.bytes != NULL &&
           kafka_internal_topic_find(message->history->model->topic_ids, &set->ref.topic) == NULL;
}

static void deliver(struct kafka_report *report, const struct kafka_tapped *message)
{
    const struct kafka_table *table = report->table;

    if (message->tls_failure != NULL && table->on_tls_failure != NULL) {
        table->on_tls_failure(report, message->pinfo, message->tls_failure);
    } else if (message->request_start != NULL && table->on_request_start != NULL) {
        table->on_request_start(report, message->request_start);
    } else if (message->decoded != NULL && table->on_message != NULL) {
        kafka_scan_begin(&report->scan, message);
        table->on_message(report, message);
    }
}

void kafka_report_feed(struct kafka_report *report, const struct kafka_tapped *message)
{
    uint64_t row_count = report->writer->row_count;

    nstime_delta(&report->start, &message->pinfo->abs_ts, &message->pinfo->rel_ts);
    for (; message != NULL && report->error == NULL && !report->writer->is_full; message = message->next) {
        report->has_topic_from_path = report->has_topic_from_path || has_topic_from_path(message);
        if (message->stored != NULL && !report->table->supports_log_files) {
            report->is_inapplicable = true;
            continue;
        }
        for (struct kafka_report **part = report->parts; *part != NULL; part++) {
            deliver(*part, message);
        }
        deliver(report, message);
    }
    if (report->writer->row_count != row_count && report->output == NULL) {
        kafka_writer_flush(report->writer);
    }
}

/* Returns whether `now` is the first time after an interval. A clock that jumps back starts a new one. */
static bool ends_interval(struct kafka_report *report, const packet_info *pinfo)
{
    const nstime_t *now = &pinfo->abs_ts;
    int64_t interval = report->interval > 0
                           ? report->interval
                           : MIN(1 + pinfo->num / FRAMES_PER_SECOND_OF_INTERVAL, MAX_DEFAULT_SECONDS) * SECOND;
    int64_t elapsed =
        nstime_is_unset(&report->interval_start) ? INT64_MIN : kafka_time_between(&report->interval_start, now);

    if (elapsed <= -interval) {
        report->interval_start = *now;
    }
    if (elapsed < interval) {
        return false;
    }
    const nstime_t excess = {(time_t)(elapsed % interval / SECOND), (int)(elapsed % SECOND)};
    nstime_delta(&report->interval_start, now, &excess);
    return true;
}

static void hide_names(const struct kafka_report *report, bool is_hidden)
{
    if (report->hides_names && kafka_report_history() != NULL) {
        kafka_strings_hide(kafka_report_history()->model->strings, is_hidden);
    }
}

static void update(struct kafka_report *report)
{
    for (struct kafka_report **part = report->parts; *part != NULL; part++) {
        if ((*part)->table->update != NULL) {
            (*part)->now = report->now;
            (*part)->table->update(*part);
        }
    }
    report->table->update(report);
}

void kafka_report_advance(struct kafka_report *report, const packet_info *pinfo)
{
    if (pinfo->fd->has_ts && !report->is_inapplicable) {
        nstime_delta(&report->start, &pinfo->abs_ts, &pinfo->rel_ts);
        report->now = pinfo->abs_ts;
        if (report->table->update != NULL && ends_interval(report, pinfo)) {
            hide_names(report, true);
            update(report);
            hide_names(report, false);
        }
    }
    if (report->rows->len > 0 && report->error == NULL) {
        hide_names(report, true); /* A cell reads the names of its topics when it is written. */
        for (unsigned i = 0; i < report->rows->len; i++) {
            write_row(report, report->rows->pdata[i]);
        }
        hide_names(report, false);
        g_ptr_array_set_size(report->rows, 0);
        wmem_free_all(report->row_scope);
        report->row_texts = NULL;
        kafka_writer_finish(report->writer);
    }
}

/* Returns null for a cell that is only a hidden name. */
static struct kafka_cell check_for_hidden_name(struct kafka_report *report, struct kafka_cell cell)
{
    const struct kafka_cell text =
        cell.type == KAFKA_CELL_TOPIC ? kafka_cell_string(kafka_topic_named(cell.topic)->text) : cell;

    for (uint32_t i = 0; cell.type == KAFKA_CELL_STRINGS && i < cell.length; i++) {
        report->has_hidden_name |= strstr(cell.elements[i].text, KAFKA_HIDDEN_NAME) != NULL;
    }
    if (text.type != KAFKA_CELL_STRING || g_strstr_len(text.data, text.length, KAFKA_HIDDEN_NAME) == NULL) {
        return cell;
    }
    report->has_hidden_name = true;
    return kafka_cell_if(text.length > strlen(KAFKA_HIDDEN_NAME), cell);
}

struct kafka_cell *kafka_report_add_row(struct kafka_report *report, const struct kafka_cell *row)
{
    const struct kafka_table *table = report->table;

    for (size_t i = 0; i < table->column_count; i++) {
        g_assert(row[i].type == KAFKA_CELL_NULL || row[i].type == table->columns[i].type ||
                 (row[i].type == KAFKA_CELL_JSON && table->columns[i].type == KAFKA_CELL_BYTES));
    }
    if (!table->is_streaming) {
        struct kafka_cell *copy = kafka_row_copy(report->row_scope, &report->row_texts, row, table->column_count);
        for (size_t i = 0; report->hides_names && !report->is_part && i < table->column_count; i++) {
            copy[i] = check_for_hidden_name(report, copy[i]);
        }
        g_ptr_array_add(report->rows, copy);
        return copy;
    }
    if (report->error == NULL) {
        write_row(report, row);
    }
    return NULL;
}

void kafka_report_add_sorted(struct kafka_report *report, GHashTable *values, GCompareFunc compare, GFunc add_row)
{
    GList *sorted = g_list_sort(g_hash_table_get_values(values), compare);

    g_list_foreach(sorted, add_row, report);
    g_list_free(sorted);
}

void kafka_report_fail(struct kafka_report *report, const char *format, ...)
{
    va_list arguments;

    if (report->error == NULL) {
        va_start(arguments, format);
        report->error = g_strdup_vprintf(format, arguments);
        va_end(arguments);
    }
}

static void write_title(const struct kafka_report *report, const struct kafka_cell *period)
{
    struct kafka_writer *writer = report->writer;

    g_string_append_printf(writer->line, "%s: %s", report->table->name, report->warnings.period);
    if (report->period->first_frame > 1) {
        g_string_append(writer->line, " (numbered from 1 below)");
    }
    if (period[PERIOD_START].type != KAFKA_CELL_NULL) {
        g_string_append(writer->line, ", ");
        kafka_cell_append_text(writer->line, &period[PERIOD_START], SIZE_MAX, false);
        g_string_append(writer->line, " to ");
        kafka_cell_append_text(writer->line, &period[PERIOD_END], SIZE_MAX, false);
    }
    kafka_writer_end_title(writer);
}

/* Labels the warnings and the stored rows with the period. Sets `cells` to the values of period_columns. */
static void label_period(struct kafka_report *report, struct kafka_cell *cells)
{
    const struct kafka_report_period *period = report->period;
    const struct kafka_table *table = report->table;
    const struct kafka_format *format = report->writer->format;

    report->warnings.period = wmem_strdup_printf(report->scope, "frames %" PRIu64 " to %" PRIu64, period->first_frame,
                                                 kafka_report_last_frame(period));
    /* Streamed rows are written before their period ends. Only aligned text stores them. */
    if (report->is_live || (table->is_streaming && format != &kafka_text_format)) {
        return;
    }
    cells[PERIOD_FIRST_FRAME] = kafka_cell_integer((int64_t)period->first_frame);
    cells[PERIOD_LAST_FRAME] = kafka_cell_integer((int64_t)kafka_report_last_frame(period));
    cells[PERIOD_START] = kafka_cell_if(period->has_times, kafka_cell_time(&period->start));
    cells[PERIOD_END] = kafka_cell_if(period->has_times, kafka_cell_time(&period->end));
    if (kafka_format_is_text(format)) {
        write_title(report, cells);
        return;
    }
    for (size_t i = 0; i < PERIOD_COLUMN_COUNT; i++) {
        kafka_writer_add_column(report->writer, &period_columns[i], table->column_count + i);
    }
}

/* The warnings of a part become those of the report. */
static void finish_part(struct kafka_report *report, struct kafka_report *part)
{
    part->period = report->period;
    part->now = report->now;
    part->table->finish(part);
    report->has_hidden_name |= part->has_hidden_name;
    report->outcome = MAX(report->outcome, part->outcome);
    kafka_scan_warn(&part->scan, &part->warnings);
    kafka_warnings_merge(&report->warnings, &part->warnings);
}

static void warn_about_hidden_names(struct kafka_report *report)
{
    uint64_t count = report->has_hidden_name ? kafka_unconfirmed_count(kafka_report_history()) : 0;

    KAFKA_WARN(&report->warnings, "unconfirmed-names",
               "{count} unconfirmed message{|s} may be record contents, so names were omitted", .count = count,
               .unit = "messages");
}

static void finish_period(struct kafka_report *report)
{
    const struct kafka_table *table = report->table;
    struct kafka_cell *row =
        wmem_alloc0_array(report->scope, struct kafka_cell, table->column_count + PERIOD_COLUMN_COUNT);

    if (report->period != NULL) {
        label_period(report, &row[table->column_count]);
    }
    for (struct kafka_report **part = report->parts; report->error == NULL && *part != NULL; part++) {
        finish_part(report, *part);
    }
    if (report->error == NULL && table->finish != NULL) {
        table->finish(report);
    }
    if (report->error != NULL) {
        return;
    }
    for (unsigned i = 0; i < report->rows->len; i++) {
        memcpy(row, report->rows->pdata[i], table->column_count * sizeof *row);
        write_row(report, row);
    }
    if (table->write_footer != NULL) {
        table->write_footer(report);
    }
    kafka_writer_finish(report->writer);
    kafka_topic_selection_warn(&report->topic, &report->warnings);
    kafka_scan_warn(&report->scan, &report->warnings);
    kafka_warn_about_input(&report->warnings, KAFKA_SINCE_RESET);
    warn_about_hidden_names(report);
    if (report->has_topic_from_path) {
        KAFKA_NOTE(&report->warnings, "topic-from-path",
                   "the topic and partition are inferred from the directory name");
    }
    kafka_warn_about_inferences(&report->warnings, table->is_streaming || report->is_live);
}

void kafka_report_finish(struct kafka_report *report, const struct kafka_report_period *period)
{
    struct kafka_warnings *warnings = &report->warnings;
    bool is_last = period == NULL || !period->ends_with_reset;

    if (report->is_inapplicable) {
        if (is_last) {
            KAFKA_WARN(warnings, "not-for-logs", "this table does not apply to log files",
                       "try kafka,records or kafka,batches");
        }
        return;
    }
    /* A live capture can end right after a reset. */
    if (period == NULL || period->frame_count > 0) {
        report->period = period;
        hide_names(report, true);
        finish_period(report);
        hide_names(report, false);
        report->period = NULL;
        warnings->period = NULL;
    }
    if (period != NULL && is_last) {
        KAFKA_WARN(warnings, "omitted-warnings", "omitted {count} similar warning{|s} about later periods",
                   .count = warnings->omitted, .unit = "warnings");
        kafka_warn_about_input(warnings, KAFKA_WHOLE_INPUT);
    }
}

static void stop_table(struct kafka_report *report)
{
    if (report->table->clear != NULL) {
        report->table->clear(report);
    }
    if (report->table->reads_records) {
        kafka_scan_count_table(false);
    }
    kafka_topic_selection_clear(&report->topic);
    g_ptr_array_unref(report->rows);
    g_free(report->state);
    wmem_destroy_allocator(report->row_scope);
    wmem_destroy_allocator(report->scope);
}

static void free_stopped(struct kafka_report *report)
{
    kafka_scan_clear(&report->scan);
    kafka_warnings_clear(&report->warnings);
    kafka_arguments_clear(&report->arguments);
    g_free(report->error);
    g_free(report);
}

static void stop(struct kafka_report *report)
{
    stop_table(report);
    for (struct kafka_report **part = report->parts; *part != NULL; part++) {
        stop_table(*part);
        free_stopped(*part);
    }
    g_free((void *)report->parts);
    kafka_writer_free(report->writer);
}

void kafka_report_restart(struct kafka_report *report)
{
    const struct kafka_format *format = report->writer->format;
    FILE *file = report->writer->file;
    const char *title = report->writer->title;

    stop(report);
    kafka_report_start(report, format, file);
    report->writer->is_continuation = true;
    report->writer->title = title;
}

void kafka_report_free(struct kafka_report *report)
{
    if (report->writer != NULL) {
        stop(report);
    }
    free_stopped(report);
}
