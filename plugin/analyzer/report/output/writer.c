/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "compat.h"

#include "analyzer/report/output/writer.h"

#include <errno.h>

#include "analyzer/report/output/cell.h"

struct kafka_writer *kafka_writer_new(const struct kafka_format *format, FILE *file)
{
    struct kafka_writer *writer = g_new0(struct kafka_writer, 1);

    writer->format = format;
    writer->file = file;
    writer->output = g_string_new(NULL);
    writer->line = g_string_new(NULL);
    writer->texts = g_ptr_array_new();
    writer->text_storage = g_string_chunk_new(4096);
    return writer;
}

void kafka_writer_free(struct kafka_writer *writer)
{
    g_free(writer->columns);
    g_string_free(writer->output, TRUE);
    g_string_free(writer->line, TRUE);
    g_ptr_array_unref(writer->texts);
    g_string_chunk_free(writer->text_storage);
    g_free(writer);
}

void kafka_writer_add_column(struct kafka_writer *writer, const struct kafka_column *column, size_t index)
{
    if (column->text == KAFKA_SHOW_EXCLUSIVELY && !kafka_format_is_text(writer->format)) {
        return;
    }
    writer->columns = g_renew(struct kafka_output_column, writer->columns, writer->column_count + 1);
    writer->columns[writer->column_count++] =
        (struct kafka_output_column){column, index, .width = strlen(column->name)};
}

void kafka_writer_remove_columns(struct kafka_writer *writer)
{
    writer->column_count = 0;
    writer->header_width = 0;
}

static void begin_if_empty(struct kafka_writer *writer)
{
    if (writer->row_count == 0 && writer->format->begin != NULL) {
        writer->format->begin(writer);
    }
}

void kafka_writer_add_row(struct kafka_writer *writer, const struct kafka_cell *row)
{
    begin_if_empty(writer);
    writer->format->write_row(writer, row);
    writer->row_count += !writer->is_full;
}

void kafka_writer_flush(struct kafka_writer *writer)
{
    if (writer->file != NULL && writer->error == 0 && fflush(writer->file) != 0) {
        writer->error = errno;
    }
}

void kafka_writer_finish(struct kafka_writer *writer)
{
    begin_if_empty(writer);
    if (writer->format->end != NULL) {
        writer->format->end(writer);
    }
    kafka_writer_flush(writer);
}

/* The writer that last wrote to standard output, for comparison only; or NULL. */
static const struct kafka_writer *last_writer;

/* Prefixes the current line with "== " and `text`. A blank line separates it from any earlier output. */
static void prepend_title(struct kafka_writer *writer, const char *text)
{
    bool follows_output = writer->is_continuation || (writer->file == stdout && last_writer != NULL);
    char *title = g_strdup_printf("%s== %s", follows_output ? "\n" : "", text);

    g_string_prepend(writer->line, title);
    g_free(title);
    if (writer->file == stdout) {
        last_writer = writer;
    }
}

void kafka_writer_end_title(struct kafka_writer *writer)
{
    prepend_title(writer, "");
    kafka_writer_end_line(writer, "\n");
}

/* Breaks long lines at spaces, and indents the rest like the measurements. A word is never split. */
static void wrap(GString *text, size_t width)
{
    static const char line_break[] = "\n              ";
    size_t start = 0;
    size_t space = 0;

    for (size_t i = 1; i < text->len; i++) {
        if (text->str[i] == '\n') {
            start = i + 1;
        } else if (text->str[i] == ' ' && !g_ascii_isspace(text->str[i - 1])) {
            space = i;
        } else if (space > start && (size_t)g_utf8_strlen(text->str + start, (gssize)(i + 1 - start)) > width) {
            g_string_insert(text, (gssize)space, line_break);
            start = space + 1;
        }
    }
}

void kafka_writer_end_line(struct kafka_writer *writer, const char *terminator)
{
    GString *line = g_string_append(writer->line, terminator);

    if (writer->enforces_width) {
        wrap(line, writer->line_width);
    }
    if (writer->title != NULL && writer != last_writer) {
        g_string_prepend_c(line, '\n');
        prepend_title(writer, writer->title);
    }
    if (writer->file == NULL) {
        g_string_append_len(writer->output, line->str, (gssize)line->len);
    } else if (writer->error == 0 && fwrite(line->str, 1, line->len, writer->file) != line->len) {
        writer->error = errno;
    }
    g_string_truncate(line, 0);
}

void kafka_writer_store(struct kafka_writer *writer, struct kafka_output_column *output, const struct kafka_cell *row,
                        size_t width)
{
    const struct kafka_cell *cell = &row[output->index];

    if (!kafka_cell_append_with_unit(writer->line, cell, output->column->unit, writer->format != &kafka_text_format)) {
        kafka_cell_append_text(writer->line, cell, width, output->column->shows_address);
    }
    size_t characters = (size_t)g_utf8_strlen(writer->line->str, -1);
    output->width = MAX(output->width, characters);
    g_ptr_array_add(writer->texts, g_string_chunk_insert(writer->text_storage, writer->line->str));
    g_string_truncate(writer->line, 0);
}
