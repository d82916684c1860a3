/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "compat.h"

#include "analyzer/report/output/writer.h"

#include "analyzer/report/output/cell.h"
#include "wire/text/escape.h"
#include "wire/text/kind.h"

static void append_name(GString *out, const struct kafka_column *column, bool is_companion)
{
    g_string_append_c(out, out->len == 0 ? '{' : ',');
    g_string_append_c(out, '"');
    g_string_append(out, column->name);
    if (is_companion) {
        g_string_append(out, kafka_companion_of(column->type)->suffix);
    }
    g_string_append_c(out, '"');
    g_string_append_c(out, ':');
}

static void append_members(GString *out, const struct kafka_column *column, const struct kafka_cell *cell)
{
    struct kafka_cell companion;
    const struct kafka_cell value = kafka_cell_split(cell, &companion);

    /* Bytes get only one of their two members, because "payload":null means a tombstone. */
    if (value.type == KAFKA_CELL_BYTES && !kafka_is_text((const uint8_t *)value.data, value.length)) {
        append_name(out, column, true);
        g_string_append_c(out, '"');
        kafka_append_base64(out, value.data, value.length);
        g_string_append_c(out, '"');
        return;
    }
    append_name(out, column, false);
    kafka_cell_append_json(out, &value);
    if (column->type != KAFKA_CELL_BYTES && kafka_companion_of(column->type) != NULL) {
        append_name(out, column, true);
        kafka_cell_append_json(out, &companion);
    }
}

static void write_row(struct kafka_writer *writer, const struct kafka_cell *row)
{
    for (size_t i = 0; i < writer->column_count; i++) {
        append_members(writer->line, writer->columns[i].column, &row[writer->columns[i].index]);
    }
    kafka_writer_end_line(writer, "}\n");
}

const struct kafka_format kafka_json_format = {.write_row = write_row};
