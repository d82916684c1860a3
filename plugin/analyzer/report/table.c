/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "compat.h"

#include "analyzer/report/table.h"
#include "history/unconfirmed.h"
#include "history/fetch/internal_topics.h"
#include "host/preferences.h"
#include "host/printed_fields.h"
#include "host/process.h"
#include "analyzer/findings/findings.h"
#include "analyzer/report/inferences.h"
#include "analyzer/report/names.h"
#include "analyzer/report/output/cell.h"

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

struct kafka_table_run *kafka_run_new(const struct kafka_table *table, const char *arguments)
{
    const struct kafka_option format = {"format", KAFKA_OPTION_CHOICE, "Output format", .choices = "text|csv|json",
                                        .default_value =
                                            table->default_format != NULL ? table->default_format : "text"};
    const struct kafka_option output = {"output", KAFKA_OPTION_STRING,
                                        .description = "Write to this file, which must not exist"};
    const struct kafka_option topic = KAFKA_TOPIC_OPTION;
    const struct kafka_option group = {"group", KAFKA_OPTION_STRING, .description = "Only this group"};
    struct kafka_table_run *run = g_new0(struct kafka_table_run, 1);

    for (size_t i = 0; i < table->option_count; i++) {
        kafka_arguments_declare(&run->arguments, &table->options[i]);
    }
    if (table->topic_column != NULL) {
        kafka_arguments_declare(&run->arguments, &topic);
    }
    if (table->group_column != NULL) {
        kafka_arguments_declare(&run->arguments, &group);
    }
    kafka_arguments_declare(&run->arguments, &format);
    kafka_arguments_declare(&run->arguments, &output);
    run->table = table;
    run->error = kafka_arguments_parse(&run->arguments, arguments);
    run->options = run->arguments.values;
    run->output = run->options[run->arguments.count - 1].text;
    return run;
}

static const struct kafka_format *selected_format(const struct kafka_table_run *run)
{
    if (kafka_arguments_contain(&run->arguments, "format=csv")) {
        return &kafka_csv_format;
    }
    if (kafka_arguments_contain(&run->arguments, "format=json")) {
        return &kafka_json_format;
    }
    return run->table->text_format != NULL ? run->table->text_format : &kafka_text_format;
}

static void start_table(struct kafka_table_run *run)
{
    const struct kafka_table *table = run->table;

    run->scope = wmem_allocator_new(WMEM_ALLOCATOR_BLOCK);
    run->state = g_malloc0(table->state_size);
    run->rows = g_ptr_array_new();
    run->row_scope = wmem_allocator_new(WMEM_ALLOCATOR_BLOCK);
    run->texts = run->row_texts = NULL;
    run->has_hidden_name = false;
    run->group = kafka_arguments_find(&run->arguments, "group")->text;
    kafka_topic_selection_init(&run->topic, kafka_arguments_find(&run->arguments, "topic")->text);
    nstime_set_unset(&run->start);
    nstime_set_unset(&run->interval_start);
    if (table->reads_records) {
        kafka_scan_count_table(true);
    }
    if (table->init != NULL) {
        table->init(run);
    }
}

static struct kafka_table_run *start_part(const struct kafka_table_run *run, const struct kafka_table *table)
{
    struct kafka_table_run *part = kafka_run_new(table, "");

    kafka_arguments_inherit(&part->arguments, &run->arguments);
    part->is_part = true;
    part->is_live = run->is_live;
    part->is_in_dialog = run->is_in_dialog;
    part->hides_names = run->hides_names;
    start_table(part);
    return part;
}

/* Applies interval=, and checks fail=. */
static void start_script_options(struct kafka_table_run *run)
{
    int64_t seconds = kafka_arguments_find(&run->arguments, "interval")->number;

    if (kafka_has_gui() && (seconds > 0 || kafka_arguments_contain(&run->arguments, "fail="))) {
        kafka_run_fail(run, "interval= and fail= work only in tshark");
    } else if (seconds > 0 && kafka_has_flag('2')) {
        kafka_run_fail(run, "interval= follows the first pass, so it does not work with -2");
    } else if (seconds > 0) {
        run->is_live = true;
        run->interval = seconds * SECOND;
    }
}

void kafka_run_start(struct kafka_table_run *run, const struct kafka_format *format, FILE *file)
{
    const struct kafka_table *table = run->table;
    GPtrArray *parts = g_ptr_array_new();

    start_script_options(run);
    run->hides_names = kafka_arguments_contain(&run->arguments, "contents=no");
    if (run->hides_names) {
        kafka_request_unconfirmed_names();
    }
    run->writer = kafka_writer_new(format != NULL ? format : selected_format(run), file);
    run->writer->line_width = table->line_width;
    for (size_t i = 0; i < table->column_count; i++) {
        const struct kafka_column *column = &table->columns[i];
        if (column->only_with == NULL || kafka_arguments_contain(&run->arguments, column->only_with)) {
            kafka_writer_add_column(run->writer, column, i);
        }
    }
    for (size_t i = 0; table->parts != NULL && table->parts[i] != NULL; i++) {
        g_ptr_array_add(parts, start_part(run, table->parts[i]));
    }
    g_ptr_array_add(parts, NULL);
    run->parts = (struct kafka_table_run **)g_ptr_array_free(parts, FALSE);
    start_table(run);
}

struct kafka_cell kafka_part_cell(const struct kafka_table_run *part, const struct kafka_cell *row, const char *column)
{
    size_t index = 0;

    while (strcmp(part->table->columns[index].name, column) != 0) {
        index++;
        g_assert(index < part->table->column_count);
    }
    return row[index];
}

bool kafka_run_is_filtered(const struct kafka_table_run *run)
{
    if (!run->is_in_dialog) {
        return run->arguments.filter != NULL;
    }
    /* The detectors examine all messages, whatever the filter. */
    const struct kafka_findings *findings = kafka_table_history()->findings;
    return findings == NULL || run->message_count < kafka_findings_examined(findings)->messages;
}

bool kafka_run_selects_topics(struct kafka_table_run *run, struct kafka_cell cell)
{
    const struct kafka_topic *other = cell.type == KAFKA_CELL_TOPIC ? cell.topic : NULL;

    if (run->topic.text == NULL) {
        return true;
    }
    /* A list stands for the first of its topics that is, or may be, the selected one. */
    for (uint32_t i = 0; cell.type == KAFKA_CELL_STRINGS && i < cell.length; i++) {
        const struct kafka_topic *topic = cell.elements[i].topic;
        if (topic != NULL && kafka_topic_selection_may_include(&run->topic, topic) &&
            (other == NULL || !kafka_topic_named(topic)->ref.is_id)) {
            other = topic;
        }
    }
    /* Only in a log file can the topic be unknown, rather than absent. */
    return (other != NULL || (cell.type == KAFKA_CELL_NULL && run->table->supports_log_files)) &&
           kafka_topic_selection_includes_row(&run->topic, other);
}

bool kafka_run_selects_group(const struct kafka_table_run *run, const char *group)
{
    return run->group == NULL || g_strcmp0(kafka_name_key(group), run->group) == 0;
}

static void write_row(struct kafka_table_run *run, const struct kafka_cell *row)
{
    const struct kafka_table *table = run->table;

    if (table->group_column != NULL && run->group != NULL) {
        const struct kafka_cell group = kafka_part_cell(run, row, table->group_column);
        if (group.type == KAFKA_CELL_NULL || group.length != strlen(run->group) ||
            memcmp(group.data, run->group, group.length) != 0) {
            return;
        }
    }
    if (table->topic_column == NULL || run->topic.text == NULL ||
        kafka_run_selects_topics(run, kafka_part_cell(run, row, table->topic_column))) {
        kafka_writer_add_row(run->writer, row);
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

static void deliver(struct kafka_table_run *run, const struct kafka_tapped *message)
{
    const struct kafka_table *table = run->table;

    if (message->tls_failure != NULL && table->on_tls_failure != NULL) {
        table->on_tls_failure(run, message->pinfo, message->tls_failure);
    } else if (message->request_start != NULL && table->on_request_start != NULL) {
        table->on_request_start(run, message->request_start);
    } else if (message->decoded != NULL && table->on_message != NULL) {
        run->message_count += message->pdu->kind != KAFKA_PDU_SASL_TOKEN;
        kafka_scan_begin(&run->scan, message);
        table->on_message(run, message);
    }
}

void kafka_run_feed(struct kafka_table_run *run, const struct kafka_tapped *message)
{
    uint64_t row_count = run->writer->row_count;

    nstime_delta(&run->start, &message->pinfo->abs_ts, &message->pinfo->rel_ts);
    for (; message != NULL && run->error == NULL && !run->writer->is_full; message = message->next) {
        run->has_topic_from_path = run->has_topic_from_path || has_topic_from_path(message);
        if (message->stored != NULL && !run->table->supports_log_files) {
            run->is_inapplicable = true;
            continue;
        }
        for (struct kafka_table_run **part = run->parts; *part != NULL; part++) {
            deliver(*part, message);
        }
        deliver(run, message);
    }
    if (run->writer->row_count != row_count && run->output == NULL) {
        kafka_writer_flush(run->writer);
    }
}

/* Returns whether `now` is the first time after an interval. A clock that jumps back starts a new one. */
static bool ends_interval(struct kafka_table_run *run, const packet_info *pinfo)
{
    const nstime_t *now = &pinfo->abs_ts;
    int64_t interval = run->interval > 0
                           ? run->interval
                           : MIN(1 + pinfo->num / FRAMES_PER_SECOND_OF_INTERVAL, MAX_DEFAULT_SECONDS) * SECOND;
    int64_t elapsed = nstime_is_unset(&run->interval_start) ? INT64_MIN : kafka_time_between(&run->interval_start, now);

    if (elapsed <= -interval) {
        run->interval_start = *now;
    }
    if (elapsed < interval) {
        return false;
    }
    const nstime_t excess = {(time_t)(elapsed % interval / SECOND), (int)(elapsed % SECOND)};
    nstime_delta(&run->interval_start, now, &excess);
    return true;
}

static void hide_names(const struct kafka_table_run *run, bool is_hidden)
{
    if (run->hides_names && kafka_table_history() != NULL) {
        kafka_strings_hide(kafka_table_history()->model->strings, is_hidden);
    }
}

static void update(struct kafka_table_run *run)
{
    for (struct kafka_table_run **part = run->parts; *part != NULL; part++) {
        if ((*part)->table->update != NULL) {
            (*part)->now = run->now;
            (*part)->table->update(*part);
        }
    }
    run->table->update(run);
}

void kafka_run_advance(struct kafka_table_run *run, const packet_info *pinfo)
{
    if (pinfo->fd->has_ts && !run->is_inapplicable) {
        nstime_delta(&run->start, &pinfo->abs_ts, &pinfo->rel_ts);
        run->now = pinfo->abs_ts;
        if (run->table->update != NULL && ends_interval(run, pinfo)) {
            hide_names(run, true);
            update(run);
            hide_names(run, false);
        }
    }
    if (run->rows->len > 0 && run->error == NULL) {
        hide_names(run, true); /* A cell reads the names of its topics when it is written. */
        for (unsigned i = 0; i < run->rows->len; i++) {
            write_row(run, run->rows->pdata[i]);
        }
        hide_names(run, false);
        g_ptr_array_set_size(run->rows, 0);
        wmem_free_all(run->row_scope);
        run->row_texts = NULL;
        kafka_writer_finish(run->writer);
    }
}

/* Returns null for a cell that is only a hidden name. */
static struct kafka_cell check_for_hidden_name(struct kafka_table_run *run, struct kafka_cell cell)
{
    const struct kafka_cell text =
        cell.type == KAFKA_CELL_TOPIC ? kafka_cell_string(kafka_topic_named(cell.topic)->text) : cell;

    for (uint32_t i = 0; cell.type == KAFKA_CELL_STRINGS && i < cell.length; i++) {
        run->has_hidden_name |= strstr(cell.elements[i].text, KAFKA_HIDDEN_NAME) != NULL;
    }
    if (text.type != KAFKA_CELL_STRING || g_strstr_len(text.data, text.length, KAFKA_HIDDEN_NAME) == NULL) {
        return cell;
    }
    run->has_hidden_name = true;
    return kafka_cell_if(text.length > strlen(KAFKA_HIDDEN_NAME), cell);
}

struct kafka_cell *kafka_run_add_row(struct kafka_table_run *run, const struct kafka_cell *row)
{
    const struct kafka_table *table = run->table;

    for (size_t i = 0; i < table->column_count; i++) {
        g_assert(row[i].type == KAFKA_CELL_NULL || row[i].type == table->columns[i].type ||
                 (row[i].type == KAFKA_CELL_JSON && table->columns[i].type == KAFKA_CELL_BYTES));
    }
    if (!table->is_streaming) {
        struct kafka_cell *copy = kafka_row_copy(run->row_scope, &run->row_texts, row, table->column_count);
        for (size_t i = 0; run->hides_names && !run->is_part && i < table->column_count; i++) {
            copy[i] = check_for_hidden_name(run, copy[i]);
        }
        g_ptr_array_add(run->rows, copy);
        return copy;
    }
    if (run->error == NULL) {
        write_row(run, row);
    }
    return NULL;
}

void kafka_run_add_sorted(struct kafka_table_run *run, GHashTable *values, GCompareFunc compare, GFunc add_row)
{
    GList *sorted = g_list_sort(g_hash_table_get_values(values), compare);

    g_list_foreach(sorted, add_row, run);
    g_list_free(sorted);
}

void kafka_run_fail(struct kafka_table_run *run, const char *format, ...)
{
    va_list arguments;

    if (run->error == NULL) {
        va_start(arguments, format);
        run->error = g_strdup_vprintf(format, arguments);
        va_end(arguments);
    }
}

static void write_title(const struct kafka_table_run *run, const struct kafka_cell *period)
{
    struct kafka_writer *writer = run->writer;

    g_string_append_printf(writer->line, "%s: %s", run->table->name, run->warnings.period);
    if (run->period->first_frame > 1) {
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
static void label_period(struct kafka_table_run *run, struct kafka_cell *cells)
{
    const struct kafka_run_period *period = run->period;
    const struct kafka_table *table = run->table;
    const struct kafka_format *format = run->writer->format;

    run->warnings.period = wmem_strdup_printf(run->scope, "frames %" PRIu64 " to %" PRIu64, period->first_frame,
                                              kafka_run_last_frame(period));
    /* Streamed rows are written before their period ends. Only aligned text stores them. */
    if (run->is_live || (table->is_streaming && format != &kafka_text_format)) {
        return;
    }
    cells[PERIOD_FIRST_FRAME] = kafka_cell_integer((int64_t)period->first_frame);
    cells[PERIOD_LAST_FRAME] = kafka_cell_integer((int64_t)kafka_run_last_frame(period));
    cells[PERIOD_START] = kafka_cell_if(period->has_times, kafka_cell_time(&period->start));
    cells[PERIOD_END] = kafka_cell_if(period->has_times, kafka_cell_time(&period->end));
    if (kafka_format_is_text(format)) {
        write_title(run, cells);
        return;
    }
    for (size_t i = 0; i < PERIOD_COLUMN_COUNT; i++) {
        kafka_writer_add_column(run->writer, &period_columns[i], table->column_count + i);
    }
}

/* The warnings of a part become those of the run. */
static void finish_part(struct kafka_table_run *run, struct kafka_table_run *part)
{
    part->period = run->period;
    part->now = run->now;
    part->table->finish(part);
    run->has_hidden_name |= part->has_hidden_name;
    run->outcome = MAX(run->outcome, part->outcome);
    kafka_scan_warn(&part->scan, &part->warnings);
    kafka_warnings_merge(&run->warnings, &part->warnings);
}

static void warn_about_hidden_names(struct kafka_table_run *run)
{
    uint64_t count = run->has_hidden_name ? kafka_unconfirmed_count(kafka_table_history()) : 0;

    KAFKA_WARN(&run->warnings, "unconfirmed-names",
               "{count} unconfirmed message{|s} may be record contents, so names were omitted", .count = count,
               .unit = "messages");
}

static void finish_period(struct kafka_table_run *run)
{
    const struct kafka_table *table = run->table;
    struct kafka_cell *row =
        wmem_alloc0_array(run->scope, struct kafka_cell, table->column_count + PERIOD_COLUMN_COUNT);

    if (run->period != NULL) {
        label_period(run, &row[table->column_count]);
    }
    for (struct kafka_table_run **part = run->parts; run->error == NULL && *part != NULL; part++) {
        finish_part(run, *part);
    }
    if (run->error == NULL && table->finish != NULL) {
        table->finish(run);
    }
    if (run->error != NULL) {
        return;
    }
    for (unsigned i = 0; i < run->rows->len; i++) {
        memcpy(row, run->rows->pdata[i], table->column_count * sizeof *row);
        write_row(run, row);
    }
    if (table->write_footer != NULL) {
        table->write_footer(run);
    }
    kafka_writer_finish(run->writer);
    kafka_topic_selection_warn(&run->topic, &run->warnings);
    kafka_scan_warn(&run->scan, &run->warnings);
    kafka_warn_about_input(&run->warnings, KAFKA_SINCE_RESET);
    warn_about_hidden_names(run);
    if (run->has_topic_from_path) {
        KAFKA_NOTE(&run->warnings, "topic-from-path", "the topic and partition are inferred from the directory name");
    }
    kafka_warn_about_inferences(&run->warnings, table->is_streaming || run->is_live);
}

void kafka_run_finish(struct kafka_table_run *run, const struct kafka_run_period *period)
{
    struct kafka_warnings *warnings = &run->warnings;
    bool is_last = period == NULL || !period->ends_with_reset;

    if (run->is_inapplicable) {
        if (is_last) {
            KAFKA_WARN(warnings, "not-for-logs", "this table does not apply to log files",
                       "try kafka,records or kafka,batches");
        }
        return;
    }
    /* A live capture can end right after a reset. */
    if (period == NULL || period->frame_count > 0) {
        run->period = period;
        hide_names(run, true);
        finish_period(run);
        hide_names(run, false);
        run->period = NULL;
        warnings->period = NULL;
    }
    if (period != NULL && is_last) {
        KAFKA_WARN(warnings, "omitted-warnings", "omitted {count} similar warning{|s} about later periods",
                   .count = warnings->omitted, .unit = "warnings");
        kafka_warn_about_input(warnings, KAFKA_WHOLE_INPUT);
    }
}

static void stop_table(struct kafka_table_run *run)
{
    if (run->table->clear != NULL) {
        run->table->clear(run);
    }
    if (run->table->reads_records) {
        kafka_scan_count_table(false);
    }
    kafka_topic_selection_clear(&run->topic);
    g_ptr_array_unref(run->rows);
    g_free(run->state);
    wmem_destroy_allocator(run->row_scope);
    wmem_destroy_allocator(run->scope);
}

static void free_stopped(struct kafka_table_run *run)
{
    kafka_scan_clear(&run->scan);
    kafka_warnings_clear(&run->warnings);
    kafka_arguments_clear(&run->arguments);
    g_free(run->error);
    g_free(run);
}

static void stop(struct kafka_table_run *run)
{
    stop_table(run);
    for (struct kafka_table_run **part = run->parts; *part != NULL; part++) {
        stop_table(*part);
        free_stopped(*part);
    }
    g_free((void *)run->parts);
    kafka_writer_free(run->writer);
}

void kafka_run_restart(struct kafka_table_run *run)
{
    const struct kafka_format *format = run->writer->format;
    FILE *file = run->writer->file;
    const char *title = run->writer->title;

    stop(run);
    kafka_run_start(run, format, file);
    run->writer->is_continuation = true;
    run->writer->title = title;
}

void kafka_run_free(struct kafka_table_run *run)
{
    if (run->writer != NULL) {
        stop(run);
    }
    free_stopped(run);
}
