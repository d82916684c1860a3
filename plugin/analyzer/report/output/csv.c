/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Strings are always quoted, so that an empty string ("") differs from null (an empty field). */
#include "compat.h"

#include "analyzer/report/output/writer.h"

#include "analyzer/report/output/cell.h"
#include "wire/text/escape.h"
#include "wire/text/kind.h"

static void write_header(struct kafka_writer *writer)
{
    if (writer->is_continuation) {
        return;
    }
    for (size_t i = 0; i < writer->column_count; i++) {
        const struct kafka_column *column = writer->columns[i].column;
        const struct kafka_companion *companion = kafka_companion_of(column->type);
        g_string_append_printf(writer->line, "%s%s", i > 0 ? "," : "", column->name);
        if (companion != NULL) {
            g_string_append_printf(writer->line, ",%s%s", column->name, companion->suffix);
        }
    }
    kafka_writer_end_line(writer, "\r\n");
}

static void append_field(GString *out, const struct kafka_cell *cell)
{
    if (cell->type == KAFKA_CELL_STRING || cell->type == KAFKA_CELL_JSON) {
        kafka_append_escaped(out, cell->data, cell->length, KAFKA_QUOTE_CSV);
    } else if (cell->type == KAFKA_CELL_STRINGS || cell->type == KAFKA_CELL_INTEGERS) {
        GString *json = g_string_new(NULL);
        kafka_cell_append_json(json, cell);
        kafka_append_escaped(out, json->str, json->len, KAFKA_QUOTE_CSV);
        g_string_free(json, TRUE);
    } else if (cell->type != KAFKA_CELL_NULL) {
        kafka_cell_append_json(out, cell);
    }
}

/* Appends both fields of a bytes cell. CSV parsers do not undo escapes, so text that would need them is base64 too. */
static void append_bytes(GString *out, const struct kafka_cell *cell)
{
    size_t start = out->len;

    if (kafka_is_text((const uint8_t *)cell->data, cell->length) &&
        kafka_append_escaped(out, cell->data, cell->length, KAFKA_QUOTE_CSV)) {
        g_string_append_c(out, ',');
        return;
    }
    g_string_truncate(out, start);
    g_string_append(out, ",\"");
    kafka_append_base64(out, cell->data, cell->length);
    g_string_append_c(out, '"');
}

static void write_row(struct kafka_writer *writer, const struct kafka_cell *row)
{
    GString *out = writer->line;

    for (size_t i = 0; i < writer->column_count; i++) {
        struct kafka_cell companion;
        const struct kafka_cell value = kafka_cell_split(&row[writer->columns[i].index], &companion);
        if (i > 0) {
            g_string_append_c(out, ',');
        }
        if (value.type == KAFKA_CELL_BYTES) {
            append_bytes(out, &value);
            continue;
        }
        append_field(out, &value);
        if (kafka_companion_of(writer->columns[i].column->type) != NULL) {
            g_string_append_c(out, ',');
            append_field(out, &companion);
        }
    }
    kafka_writer_end_line(writer, "\r\n");
}

const struct kafka_format kafka_csv_format = {.begin = write_header, .write_row = write_row};
