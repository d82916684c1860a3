/* SPDX-License-Identifier: GPL-2.0-or-later */
/* kafka,measurements: the lines with which the findings end, and their numbers. */
#include "compat.h"

#include "analyzer/report/tables/tables.h"

#include "analyzer/report/output/cell.h"
#include "analyzer/report/overview/findings.h"

enum { COLUMN_SECTION, COLUMN_TEXT, COLUMN_PARTIAL, COLUMN_VALUES, COLUMN_STANDOUTS, COLUMNS };

static const struct kafka_column columns[COLUMNS] = {
    [COLUMN_SECTION] = {"section", KAFKA_CELL_STRING,
                        "capture, connections, requests, writes, reads, groups, encrypted, path or contents",
                        .text = KAFKA_SHOW_ALWAYS},
    [COLUMN_TEXT] = {"text", KAFKA_CELL_STRING, "Human-readable text; null if the section has nothing to add",
                     .text = KAFKA_SHOW_ALWAYS},
    [COLUMN_PARTIAL] = {"partial", KAFKA_CELL_BOOLEAN, "Some traffic could not be measured, so a count of 0 is null",
                        .text = KAFKA_SHOW_NEVER},
    [COLUMN_VALUES] = {"values", KAFKA_CELL_JSON, "The numbers by name; durations are in seconds",
                       .text = KAFKA_SHOW_NEVER},
    [COLUMN_STANDOUTS] = {"standouts", KAFKA_CELL_JSON,
                          "For some of those names, the client, group or path that stands out: its `name` and `value`",
                          .text = KAFKA_SHOW_NEVER},
};

static const struct kafka_option options[] = {KAFKA_FAIL_OPTION, KAFKA_CONTENTS_OPTION};

static const struct kafka_table *const parts[] = {&kafka_findings_table, NULL};

/* Starts a member of a JSON object whose opening brace has been written. */
static void append_key(GString *object, const char *name)
{
    g_string_append_printf(object, "%s\"%s\":", object->len > 1 ? "," : "", name);
}

static void add_row(struct kafka_table_run *run, const struct kafka_measured_line *line)
{
    GString *values = g_string_new("{");
    GString *standouts = g_string_new("{");

    KAFKA_FOR_EACH (const struct kafka_measured_value, each, line->values) {
        bool is_zero_count = each->value.type == KAFKA_CELL_INTEGER && each->value.integer == 0;
        const struct kafka_cell value = kafka_cell_if(!(line->is_partial && is_zero_count), each->value);
        append_key(values, each->name);
        kafka_cell_append_json(values, &value);
        if (each->standout != NULL) {
            bool is_hidden = run->hides_names && strcmp(each->standout, KAFKA_HIDDEN_NAME) == 0;
            const struct kafka_cell name = kafka_cell_if(!is_hidden, kafka_cell_string(each->standout));
            append_key(standouts, each->name);
            kafka_cell_append_json(g_string_append(standouts, "{\"name\":"), &name);
            kafka_cell_append_json(g_string_append(standouts, ",\"value\":"), &each->standout_value);
            g_string_append_c(standouts, '}');
        }
    }
    const struct kafka_cell row[COLUMNS] = {
        [COLUMN_SECTION] = kafka_cell_string(line->section),
        [COLUMN_TEXT] = kafka_cell_string(line->text),
        [COLUMN_PARTIAL] = kafka_cell_boolean(line->is_partial),
        [COLUMN_VALUES] = kafka_cell_json(g_string_append(values, "}")->str),
        [COLUMN_STANDOUTS] = kafka_cell_json(g_string_append(standouts, "}")->str),
    };
    kafka_run_add_row(run, row);
    g_string_free(values, TRUE);
    g_string_free(standouts, TRUE);
}

static void finish(struct kafka_table_run *run)
{
    const struct kafka_measured *measured = kafka_findings_result(run->parts[0])->measured;

    if (kafka_format_is_text(run->writer->format)) {
        kafka_writer_remove_columns(run->writer);
        if (measured != NULL && measured->lines != NULL) {
            kafka_measured_write(run->writer, measured);
        }
    } else if (measured != NULL) {
        add_row(run, &measured->title);
        KAFKA_FOR_EACH (const struct kafka_measured_line, line, measured->sections) {
            add_row(run, line);
        }
    }
}

const struct kafka_table kafka_measurements_table = {
    .name = "kafka,measurements",
    .title = "Measurements",
    .columns = columns,
    .column_count = array_length(columns),
    .options = options,
    .option_count = array_length(options),
    .parts = parts,
    .finish = finish,
};
