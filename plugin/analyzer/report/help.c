/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "compat.h"

#include "analyzer/report/help.h"

#include "analyzer/report/output/cell.h"

static const struct {
    const char *id; /* for kafka-pcap */
    const char *name;
} types[] = {
    [KAFKA_CELL_INTEGER] = {"integer", "integer"},
    [KAFKA_CELL_SECONDS] = {"number", "seconds"},
    [KAFKA_CELL_TIME] = {"time", "Unix time"},
    [KAFKA_CELL_RATE] = {"number", "per second"},
    [KAFKA_CELL_SHARE] = {"integer", "integer, percent"},
    [KAFKA_CELL_BOOLEAN] = {"boolean", "boolean"},
    [KAFKA_CELL_STRING] = {"string", "string"},
    [KAFKA_CELL_STRINGS] = {"strings", "list of strings"},
    [KAFKA_CELL_INTEGERS] = {"integers", "list of integers"},
    [KAFKA_CELL_BYTES] = {"string", "string"},
    [KAFKA_CELL_JSON] = {"json", "JSON"},
    [KAFKA_CELL_TOPIC] = {"string", "string"},
    [KAFKA_CELL_BROKER] = {"integer", "integer"},
};

static const char *const unit_suffixes[] = {
    [KAFKA_UNIT_NONE] = "",
    [KAFKA_UNIT_BYTES] = ", bytes",
    [KAFKA_UNIT_OFFSETS] = ", offsets",
    [KAFKA_UNIT_REQUEST_RATE] = ", requests per second",
    [KAFKA_UNIT_TIMESTAMP] = ", ms since the Unix epoch",
    [KAFKA_UNIT_ACKS] = "",
    [KAFKA_UNIT_CONNECTIONS] = "",
    [KAFKA_UNIT_PARTITIONS] = "",
    [KAFKA_UNIT_RECORDS] = "",
};

void kafka_print_usage(const struct kafka_table_run *run, FILE *file)
{
    fprintf(file, "Usage: -z %s", run->table->name);
    for (size_t i = 0; i < run->arguments.count; i++) {
        const struct kafka_option *option = &run->arguments.options[i];
        fprintf(file, "[,%s=%s]", option->name, kafka_option_syntax(option));
    }
    fprintf(file, "[,FILTER]\n       -z %s,help\n", run->table->name);
}

static void print_column(const struct kafka_column *column, FILE *file)
{
    const struct kafka_companion *companion = kafka_companion_of(column->type);

    fprintf(file, "  %s (%s%s): %s", column->name, types[column->type].name, unit_suffixes[column->unit],
            column->description);
    if (column->only_with != NULL) {
        fprintf(file, " (with %s)", column->only_with);
    }
    fputs(column->text == KAFKA_SHOW_EXCLUSIVELY ? " (only in text output)" : "", file);
    fputs(column->text == KAFKA_SHOW_NEVER ? " (not in text output)\n" : "\n", file);
    if (companion != NULL) {
        fprintf(file, "  %s%s (string): %s\n", column->name, companion->suffix, companion->description);
    }
}

void kafka_print_help(const struct kafka_table_run *run, FILE *file)
{
    fputs("Options:\n", file);
    for (size_t i = 0; i < run->arguments.count; i++) {
        const struct kafka_option *option = &run->arguments.options[i];
        fprintf(file, "  %s=%s: %s", option->name, kafka_option_syntax(option), option->description);
        if (option->default_value != NULL) {
            fprintf(file, " (default: %s)", option->default_value);
        }
        fputc('\n', file);
    }
    fputs("Columns:\n", file);
    for (size_t i = 0; i < run->table->column_count; i++) {
        print_column(&run->table->columns[i], file);
    }
}

static void print_column_json(const struct kafka_column *column, const char *suffix, enum kafka_cell_type type,
                              FILE *file)
{
    fprintf(file, "{\"name\":\"%s%s\",\"type\":\"%s\",\"is_optional\":%s}\n", column->name, suffix, types[type].id,
            column->only_with != NULL ? "true" : "false");
}

void kafka_print_columns(const struct kafka_table *table, FILE *file)
{
    for (const struct kafka_column *column = table->columns; column < table->columns + table->column_count; column++) {
        if (column->text == KAFKA_SHOW_EXCLUSIVELY) {
            continue;
        }
        print_column_json(column, "", column->type, file);
        if (kafka_companion_of(column->type) != NULL) {
            print_column_json(column, kafka_companion_of(column->type)->suffix, KAFKA_CELL_STRING, file);
        }
    }
}
