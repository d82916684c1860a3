/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "compat.h"

#include "analyzer/report/output/writer.h"

#include "wire/text/builder.h"

#define LINE_WIDTH     140
#define LIST_WIDTH     40
#define COLUMN_GAP     2
#define MIN_NAME_WIDTH 15 /* fits an IPv4 address and any column name in the summary */

static bool is_notable(const struct kafka_cell *cell)
{
    switch (cell->type) {
    case KAFKA_CELL_INTEGER:
    case KAFKA_CELL_SECONDS:
    case KAFKA_CELL_RATE:
    case KAFKA_CELL_SHARE:
    case KAFKA_CELL_BOOLEAN:
        return cell->integer != 0;
    case KAFKA_CELL_STRINGS:
    case KAFKA_CELL_INTEGERS:
        return cell->length > 0;
    default:
        return cell->type != KAFKA_CELL_NULL;
    }
}

static size_t max_width(const struct kafka_column *column)
{
    bool is_list = column->type == KAFKA_CELL_STRINGS || column->type == KAFKA_CELL_INTEGERS;

    if (column->text_width > 0) {
        return column->text_width;
    }
    return is_list ? LIST_WIDTH : KAFKA_TOPIC_NAME_MAX;
}

static void drop_hidden_columns(struct kafka_writer *writer)
{
    size_t count = 0;

    for (size_t i = 0; i < writer->column_count; i++) {
        if (writer->columns[i].column->text != KAFKA_SHOW_NEVER) {
            writer->columns[count++] = writer->columns[i];
        }
    }
    writer->column_count = count;
}

static void store_row(struct kafka_writer *writer, const struct kafka_cell *row)
{
    for (size_t i = 0; i < writer->column_count; i++) {
        struct kafka_output_column *output = &writer->columns[i];
        output->is_notable = output->is_notable || is_notable(&row[output->index]);
        kafka_writer_store(writer, output, row, max_width(output->column));
    }
}

static bool is_shown(const struct kafka_output_column *output)
{
    return output->column->text == KAFKA_SHOW_ALWAYS || output->is_notable;
}

/* Takes one character from the widest column of names. Returns false if none can spare it. */
static bool narrow_names(struct kafka_writer *writer)
{
    size_t minimum = MIN_NAME_WIDTH;
    size_t *widest = &minimum;

    for (size_t i = 0; i < writer->column_count; i++) {
        struct kafka_output_column *output = &writer->columns[i];
        if (is_shown(output) && !kafka_column_is_numeric(output->column) && output->width > *widest) {
            widest = &output->width;
        }
    }
    return (*widest)-- > MIN_NAME_WIDTH;
}

/*
 * Fits the table to the line: hides optional columns from the right, then narrows names if the width is enforced.
 * Returns the width without the last cell (0 without columns), by which the caller notices that columns have moved.
 */
static size_t fit_columns(struct kafka_writer *writer)
{
    size_t limit = writer->line_width > 0 ? writer->line_width : LINE_WIDTH;
    size_t width = 0;
    size_t last_width = 0;

    for (size_t i = 0; i < writer->column_count; i++) {
        if (is_shown(&writer->columns[i])) {
            width += writer->columns[i].width + COLUMN_GAP;
        }
    }
    for (size_t i = writer->column_count; i-- > 0 && width > limit + COLUMN_GAP;) {
        struct kafka_output_column *output = &writer->columns[i];
        if (output->column->text == KAFKA_SHOW_IF_ROOM && output->is_notable) {
            output->is_notable = false;
            width -= output->width + COLUMN_GAP;
        }
    }
    while (writer->enforces_width && width > limit + COLUMN_GAP && narrow_names(writer)) {
        width--;
    }
    for (size_t i = 0; i < writer->column_count; i++) {
        if (is_shown(&writer->columns[i])) {
            last_width = writer->columns[i].width;
        }
    }
    return width - last_width;
}

/* Writes a stored row, or the column names if `texts` is NULL. */
static void write_line(struct kafka_writer *writer, void *const *texts)
{
    size_t spaces = 0; /* deferred, so that lines have no trailing spaces */

    for (size_t i = 0; i < writer->column_count; i++) {
        const struct kafka_output_column *output = &writer->columns[i];
        if (!is_shown(output)) {
            continue;
        }
        const char *text = texts != NULL ? texts[i] : output->column->name;
        size_t length = (size_t)g_utf8_strlen(text, -1);
        size_t padding = output->width - MIN(length, output->width);
        size_t left = kafka_column_is_numeric(output->column) ? padding : 0;
        for (spaces += left; spaces > 0; spaces--) {
            g_string_append_c(writer->line, ' ');
        }
        if (length > output->width) {
            long tail = (long)output->width / 3;
            const char *end = g_utf8_offset_to_pointer(text, (long)output->width - tail - 1);
            g_string_append(g_string_append_len(writer->line, text, end - text), KAFKA_ELLIPSIS);
            text = g_utf8_offset_to_pointer(text, (long)length - tail);
        }
        g_string_append(writer->line, text);
        spaces = padding - left + COLUMN_GAP;
    }
    kafka_writer_end_line(writer, "\n");
}

/* If rows are written in several steps, the column names are repeated whenever the columns move. */
static void write_table(struct kafka_writer *writer)
{
    size_t width = fit_columns(writer);

    if (width != writer->header_width) {
        writer->header_width = width;
        write_line(writer, NULL);
    }
    for (size_t start = 0; start < writer->texts->len; start += writer->column_count) {
        write_line(writer, &writer->texts->pdata[start]);
    }
    g_ptr_array_set_size(writer->texts, 0);
    g_string_chunk_clear(writer->text_storage);
}

const struct kafka_format kafka_text_format = {drop_hidden_columns, store_row, write_table};
