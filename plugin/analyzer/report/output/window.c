/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "compat.h"

#include "analyzer/report/output/window.h"

#define CELL_WIDTH 250
#define LIST_WIDTH 1000

static void store_row(struct kafka_writer *writer, const struct kafka_cell *row)
{
    writer->is_full = writer->row_count == KAFKA_WINDOW_MAX_ROWS;
    for (size_t i = 0; i < writer->column_count && !writer->is_full; i++) {
        struct kafka_output_column *output = &writer->columns[i];
        kafka_writer_store(writer, output, row,
                           output->column->type == KAFKA_CELL_STRINGS ? LIST_WIDTH
                                                                      : MAX(CELL_WIDTH, output->column->text_width));
    }
}

const struct kafka_format kafka_window_format = {.write_row = store_row};

stat_tap_table *kafka_window_table_new(const struct kafka_writer *writer, const char *title)
{
    stat_tap_table *table = stat_tap_init_table(title, (int)writer->column_count + 1, (int)writer->row_count, NULL);

    for (size_t row = 0; row < writer->row_count; row++) {
        stat_tap_table_item_type *cells = g_new0(stat_tap_table_item_type, table->num_fields);
        table->elements[row] = cells;
        cells[0].type = TABLE_ITEM_UINT;
        cells[0].value.uint_value = (unsigned)row + 1;
        for (size_t i = 0; i < writer->column_count; i++) {
            const char *text = writer->texts->pdata[row * writer->column_count + i];
            /* Wireshark's numeric cells have no null and only 32 bits. Padded strings sort like numbers. */
            int width = kafka_column_is_numeric(writer->columns[i].column) ? (int)writer->columns[i].width : 0;
            cells[i + 1].type = TABLE_ITEM_STRING;
            cells[i + 1].value.string_value = g_strdup_printf("%*s", width, text);
        }
    }
    return table;
}

void kafka_window_cell_free(stat_tap_table *table _U_, unsigned row _U_, unsigned column _U_,
                            stat_tap_table_item_type *cell)
{
    if (cell->type == TABLE_ITEM_STRING) {
        g_free((char *)cell->value.string_value);
        cell->type = TABLE_ITEM_NONE;
    }
}

void kafka_window_table_free(void *table)
{
    stat_tap_table *rows = table;

    for (unsigned row = 0; row < rows->num_elements; row++) {
        for (unsigned column = 0; column < rows->num_fields; column++) {
            kafka_window_cell_free(rows, row, column, &rows->elements[row][column]);
        }
        g_free(rows->elements[row]);
    }
    g_free(rows->elements);
    g_free(rows);
}
