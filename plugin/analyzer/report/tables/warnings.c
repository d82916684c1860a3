/* SPDX-License-Identifier: GPL-2.0-or-later */
/* kafka,warnings: the warnings about the input, and those of the other tables in the same run of tshark. */
#include "compat.h"

#include "analyzer/report/tables/tables.h"

#define MESSAGE_WIDTH 10000 /* A command in a message must not be shortened. */

enum {
    COLUMN_SEVERITY,
    COLUMN_KIND,
    COLUMN_TABLE,
    COLUMN_COUNT,
    COLUMN_UNIT,
    COLUMN_AT_LEAST,
    COLUMN_PORT,
    COLUMN_FRAME,
    COLUMN_OPTION,
    COLUMN_FILTER,
    COLUMN_MESSAGE,
    COLUMN_PROBLEM,
    COLUMN_DETAIL,
    COLUMN_REMEDY,
    COLUMN_TEMPLATE,
    COLUMNS
};

static const struct kafka_column columns[COLUMNS] = {
    [COLUMN_SEVERITY] = {"severity", KAFKA_CELL_STRING, "warning, or note if the result is still complete",
                         .text = KAFKA_SHOW_ALWAYS},
    [COLUMN_KIND] = {"kind", KAFKA_CELL_STRING, "Stable identifier, such as tls-no-keys", .text = KAFKA_SHOW_ALWAYS},
    [COLUMN_TABLE] = {"table", KAFKA_CELL_STRING, "Table concerned; null if the warning is about the input",
                      .text = KAFKA_SHOW_IF_NOTABLE},
    [COLUMN_COUNT] = {"count", KAFKA_CELL_INTEGER, "Number of `unit`", .text = KAFKA_SHOW_NEVER},
    [COLUMN_UNIT] = {"unit", KAFKA_CELL_STRING, "What is counted, such as messages or connections",
                     .text = KAFKA_SHOW_NEVER},
    [COLUMN_AT_LEAST] = {"at_least", KAFKA_CELL_BOOLEAN, "The true count may be higher", .text = KAFKA_SHOW_NEVER},
    [COLUMN_PORT] = {"port", KAFKA_CELL_INTEGER, "A server port concerned", .text = KAFKA_SHOW_NEVER},
    [COLUMN_FRAME] = {"frame", KAFKA_CELL_INTEGER, "First frame concerned", .text = KAFKA_SHOW_NEVER},
    [COLUMN_OPTION] = {"option", KAFKA_CELL_STRING, "Suggested arguments for tshark", .text = KAFKA_SHOW_NEVER},
    [COLUMN_FILTER] = {"filter", KAFKA_CELL_STRING, "Display filter for the packets to keep", .text = KAFKA_SHOW_NEVER},
    [COLUMN_MESSAGE] = {"message", KAFKA_CELL_STRING, "The whole warning", .text = KAFKA_SHOW_ALWAYS,
                        .text_width = MESSAGE_WIDTH},
    [COLUMN_PROBLEM] = {"problem", KAFKA_CELL_STRING, "The part of `message` that says what happened",
                        .text = KAFKA_SHOW_NEVER},
    [COLUMN_DETAIL] = {"detail", KAFKA_CELL_STRING, "The part that quotes names or other text from the input",
                       .text = KAFKA_SHOW_NEVER},
    [COLUMN_REMEDY] = {"remedy", KAFKA_CELL_STRING, "The part that says what to do", .text = KAFKA_SHOW_NEVER},
    [COLUMN_TEMPLATE] = {"template", KAFKA_CELL_STRING, "`problem` in the plural, with {count} in place of the count",
                         .text = KAFKA_SHOW_NEVER},
};

static void add_row(struct kafka_table_run *run, const struct kafka_warning *warning, const char *table)
{
    wmem_allocator_t *scope = run->scope;
    bool has_count = warning->unit != NULL;
    const struct kafka_cell row[COLUMNS] = {
        [COLUMN_SEVERITY] = kafka_cell_string(warning->is_note ? "note" : "warning"),
        [COLUMN_KIND] = kafka_cell_string(warning->kind),
        [COLUMN_TABLE] = kafka_cell_string(table),
        [COLUMN_COUNT] = kafka_cell_if(has_count, kafka_cell_integer((int64_t)warning->count)),
        [COLUMN_UNIT] = kafka_cell_string(warning->unit),
        [COLUMN_AT_LEAST] = kafka_cell_if(has_count, kafka_cell_boolean(warning->is_minimum)),
        [COLUMN_PORT] = kafka_cell_if(warning->port != 0, kafka_cell_integer(warning->port)),
        [COLUMN_FRAME] = kafka_cell_if(warning->frame != 0, kafka_cell_integer(warning->frame)),
        [COLUMN_OPTION] = kafka_cell_string(warning->option),
        [COLUMN_FILTER] = kafka_cell_string(warning->filter),
        [COLUMN_MESSAGE] = kafka_cell_string(warning->message),
        [COLUMN_PROBLEM] = kafka_cell_string(kafka_warning_expand(scope, warning, warning->problem, false)),
        [COLUMN_DETAIL] = kafka_cell_string(warning->detail),
        [COLUMN_REMEDY] = kafka_cell_string(kafka_warning_expand(scope, warning, warning->remedy, false)),
        [COLUMN_TEMPLATE] = kafka_cell_string(kafka_warning_expand(scope, warning, warning->problem, true)),
    };

    kafka_run_add_row(run, row);
}

static void finish(struct kafka_table_run *run)
{
    kafka_warn_about_input(&run->warnings, KAFKA_WHOLE_INPUT);
    for (const GSList *item = run->warnings.items; item != NULL; item = item->next) {
        add_row(run, item->data, NULL);
    }
    for (const GSList *each = run->all; each != NULL; each = each->next) {
        const struct kafka_table_run *other = each->data;
        for (const GSList *item = other->warnings.items; item != NULL; item = item->next) {
            const struct kafka_warning *warning = item->data;
            if (!warning->is_about_input && !other->table->lists_warnings) {
                add_row(run, warning, other->table->name);
            }
        }
    }
}

const struct kafka_table kafka_warnings_table = {
    .name = "kafka,warnings",
    .title = "Warnings",
    .columns = columns,
    .column_count = array_length(columns),
    .lists_warnings = true,
    .supports_log_files = true,
    .finish = finish,
};
