/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A writer outputs the rows of one table in one format. */
#ifndef KAFKA_ANALYZER_REPORT_OUTPUT_WRITER_H
#define KAFKA_ANALYZER_REPORT_OUTPUT_WRITER_H

#include <stdio.h>

#include "analyzer/report/row.h"

struct kafka_writer;

/* An output format. The callbacks build a line in writer->line and then call kafka_writer_end_line(). */
struct kafka_format {
    void (*begin)(struct kafka_writer *writer); /* optional; precedes the first row, and is also called without rows */
    void (*write_row)(struct kafka_writer *writer, const struct kafka_cell *row);
    void (*end)(struct kafka_writer *writer); /* optional; writes the stored rows, and more rows may follow */
};

extern const struct kafka_format kafka_text_format; /* aligned columns, written at the end */
extern const struct kafka_format kafka_csv_format;  /* RFC 4180 */
extern const struct kafka_format kafka_json_format; /* JSON Lines */

struct kafka_output_column {
    const struct kafka_column *column;
    size_t index;    /* of its cell in a row */
    size_t width;    /* of the widest stored text, in characters */
    bool is_notable; /* see KAFKA_SHOW_IF_NOTABLE */
};

struct kafka_writer {
    const struct kafka_format *format;
    FILE *file;
    GString *output; /* receives the lines if there is no file */
    struct kafka_output_column *columns;
    size_t column_count;
    uint64_t row_count;
    GString *line;
    GPtrArray *texts; /* stored cells, row by row, for formats that align columns */
    GStringChunk *text_storage;
    const char *title;    /* if set, precedes the lines that follow those of another table */
    size_t line_width;    /* to which text output is fitted; 0 for the default */
    size_t header_width;  /* of the column names that aligned text has last written, or 0 */
    bool enforces_width;  /* names in columns are shortened to fit line_width, and other lines are wrapped */
    bool is_continuation; /* an earlier writer has written the same columns to the file */
    bool is_full;         /* the format dropped a row and accepts no more */
    int error;            /* errno of the first failed write, or 0 */
};

/* Creates a writer without columns. The caller retains ownership of `file`, which may be NULL. */
struct kafka_writer *kafka_writer_new(const struct kafka_format *format, FILE *file);
void kafka_writer_free(struct kafka_writer *writer);

/* Appends a column whose cells are at `index` in each row, if the format has it. Call before the first row. */
void kafka_writer_add_column(struct kafka_writer *writer, const struct kafka_column *column, size_t index);

/* Removes all columns, so that aligned text can continue with another table. Call when no rows are stored. */
void kafka_writer_remove_columns(struct kafka_writer *writer);

/* These three set writer->error on failure. Finishing writes any stored rows and flushes the file. */
void kafka_writer_add_row(struct kafka_writer *writer, const struct kafka_cell *row);
void kafka_writer_flush(struct kafka_writer *writer);
void kafka_writer_finish(struct kafka_writer *writer);

/* For formats: writes writer->line and `terminator` to the file or writer->output, and clears the line. */
void kafka_writer_end_line(struct kafka_writer *writer, const char *terminator);

/* Like kafka_writer_end_line(), for a line that introduces the following ones in place of writer->title. */
void kafka_writer_end_title(struct kafka_writer *writer);

/* For formats: appends a column's cell to writer->texts, shortened to about `width` characters. */
void kafka_writer_store(struct kafka_writer *writer, struct kafka_output_column *output, const struct kafka_cell *row,
                        size_t width);

/* Returns whether a format is meant for people. */
static inline bool kafka_format_is_text(const struct kafka_format *format)
{
    return format != &kafka_csv_format && format != &kafka_json_format;
}

static inline bool kafka_column_is_numeric(const struct kafka_column *column)
{
    return column->type == KAFKA_CELL_INTEGER || column->type == KAFKA_CELL_SECONDS ||
           column->type == KAFKA_CELL_RATE || column->type == KAFKA_CELL_SHARE;
}

#endif
