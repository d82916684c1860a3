/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "compat.h"

#include "report/table.h"
#include "history/fetch/internal_topics.h"

struct kafka_report *kafka_report_new(const struct kafka_table *table, const char *arguments)
{
    const struct kafka_option format = {"format", KAFKA_OPTION_CHOICE, "Output format", .choices = "text|csv|json",
                                        .default_value =
                                            table->default_format != NULL ? table->default_format : "text"};
    const struct kafka_option output = {"output", KAFKA_OPTION_STRING,
                                        .description = "Write to this file, which must not exist"};
    struct kafka_report *report = g_new0(struct kafka_report, 1);

    for (size_t i = 0; i < table->option_count; i++) {
        kafka_arguments_declare(&report->arguments, &table->options[i]);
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

void kafka_report_start(struct kafka_report *report, const struct kafka_format *format, FILE *file)
{
    const struct kafka_table *table = report->table;

    kafka_handles_ref();
    report->scope = wmem_allocator_new(WMEM_ALLOCATOR_BLOCK);
    report->state = g_malloc0(table->state_size);
    report->rows = g_ptr_array_new();
    report->writer = kafka_writer_new(format != NULL ? format : selected_format(report), file);
    for (size_t i = 0; i < table->column_count; i++) {
        const struct kafka_column *column = &table->columns[i];
        if (column->only_with == NULL || kafka_arguments_contain(&report->arguments, column->only_with)) {
            kafka_writer_add_column(report->writer, column, i);
        }
    }
    if (table->init != NULL) {
        table->init(report);
    }
}

/* Internal topics are exempt, because no directory has such a name by accident. */
static bool has_topic_from_path(const struct kafka_tapped *message)
{
    const struct kafka_record_set *set =
        message->stored != NULL && kafka_list_count(message->sets) > 0 ? wmem_array_index(message->sets, 0) : NULL;

    return set != NULL && set->ref.topic.bytes != NULL &&
           kafka_internal_topic_find(message->history->topic_ids, &set->ref.topic) == NULL;
}

void kafka_report_feed(struct kafka_report *report, const struct kafka_tapped *message)
{
    uint64_t row_count = report->writer->row_count;

    for (; message != NULL; message = message->next) {
        report->has_topic_from_path = report->has_topic_from_path || has_topic_from_path(message);
        if (message->tls_failure != NULL) {
            if (report->table->on_tls_failure != NULL) {
                report->table->on_tls_failure(report, message->pinfo, message->tls_failure);
            }
        } else if (message->stored != NULL && !report->table->supports_log_files) {
            report->is_inapplicable = true;
        } else if (report->error == NULL && !report->writer->is_full) {
            kafka_scan_begin(&report->scan, message);
            report->table->on_message(report, message);
        }
    }
    /* libwireshark does not expose tshark's -l option, so always flush. */
    if (report->writer->row_count != row_count && report->output == NULL) {
        kafka_writer_flush(report->writer);
    }
}

struct kafka_cell *kafka_report_add_row(struct kafka_report *report, const struct kafka_cell *row)
{
    const struct kafka_table *table = report->table;

    for (size_t i = 0; i < table->column_count; i++) {
        g_assert(row[i].type == KAFKA_CELL_NULL || row[i].type == table->columns[i].type ||
                 (row[i].type == KAFKA_CELL_JSON && table->columns[i].type == KAFKA_CELL_BYTES));
    }
    if (!table->is_streaming) {
        struct kafka_cell *copy = kafka_row_copy(report->scope, row, table->column_count);
        g_ptr_array_add(report->rows, copy);
        return copy;
    }
    if (report->error == NULL) {
        kafka_writer_add_row(report->writer, row);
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

void kafka_report_finish(struct kafka_report *report)
{
    if (report->is_inapplicable) {
        kafka_warn(&report->warnings, "this table does not apply to log files; try kafka,records or kafka,batches");
        return;
    }
    if (report->error == NULL && report->table->finish != NULL) {
        report->table->finish(report);
    }
    if (report->error != NULL) {
        return;
    }
    for (unsigned i = 0; i < report->rows->len; i++) {
        kafka_writer_add_row(report->writer, report->rows->pdata[i]);
    }
    kafka_writer_finish(report->writer);
    kafka_scan_warn(&report->scan, &report->warnings);
    kafka_warn_about_input(&report->warnings);
    if (report->has_topic_from_path) {
        kafka_warn(&report->warnings, KAFKA_NOTE_PREFIX "the topic and partition are inferred from the directory name");
    }
    kafka_handles_report_inferences(&report->warnings, report->table->is_streaming);
}

void kafka_report_free(struct kafka_report *report)
{
    if (report->writer != NULL) {
        if (report->table->clear != NULL) {
            report->table->clear(report);
        }
        kafka_writer_free(report->writer);
        g_ptr_array_unref(report->rows);
        g_free(report->state);
        wmem_destroy_allocator(report->scope);
        kafka_handles_unref();
    }
    kafka_scan_clear(&report->scan);
    kafka_warnings_clear(&report->warnings);
    kafka_arguments_clear(&report->arguments);
    g_free(report->error);
    g_free(report);
}
