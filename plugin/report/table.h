/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A table declares its columns and options and turns tapped messages into rows. A report is one run of a table, with
 * its option values, state, writer and warnings. Tables do not know the output format or the host program.
 */
#ifndef KAFKA_REPORT_TABLE_H
#define KAFKA_REPORT_TABLE_H

#include "report/message.h"
#include "report/options.h"
#include "report/output/writer.h"
#include "report/warnings.h"
#include "report/scan.h"

struct kafka_report;

struct kafka_table {
    const char *name;  /* argument of -z, such as "kafka,batches" */
    const char *title; /* of the dialog and its item in the Kafka menu */
    const struct kafka_column *columns;
    size_t column_count;
    const struct kafka_option *options; /* "format" and "output" are implied */
    size_t option_count;
    const char *dialog_arguments;           /* such as ",decompress=yes", or NULL */
    const char *dialog_order;               /* space-separated columns that the dialog shows first, or NULL */
    const char *default_format;             /* NULL for "text" */
    const struct kafka_format *text_format; /* NULL for aligned columns */
    /* Rows are written at once, with the names known so far. Otherwise they are stored and resolved at the end. */
    bool is_streaming;
    bool supports_log_files; /* otherwise the table receives no chunks, and a warning replaces its output */
    size_t state_size;

    /* All callbacks but on_message are optional. */
    void (*init)(struct kafka_report *report);
    void (*on_message)(struct kafka_report *report, const struct kafka_tapped *message);
    void (*on_tls_failure)(struct kafka_report *report, const packet_info *pinfo,
                           const struct kafka_tls_failure *failure);
    /*
     * The capture state is about to be freed (tshark -M). Must drop all pointers into it, including hash keys, because
     * addresses are reused. Frame numbers restart too. Totals and handles remain valid.
     */
    void (*on_reset)(struct kafka_report *report);
    /* Adds the remaining rows and warnings after the last packet. The capture state is still valid. */
    void (*finish)(struct kafka_report *report);
    /* Frees what the state owns. May be called without finish, and must not access the capture state. */
    void (*clear)(struct kafka_report *report);
};

struct kafka_report {
    /* For the table: */
    void *state;                              /* state_size bytes, initially zero */
    const struct kafka_option_value *options; /* indexed like the table's options */
    wmem_allocator_t *scope;                  /* freed with the report */
    struct kafka_warnings warnings;
    struct kafka_scan scan; /* its omissions become warnings */

    /* For the code that runs it: */
    const struct kafka_table *table;
    struct kafka_arguments arguments;
    const char *output;          /* path from output=, or NULL */
    struct kafka_writer *writer; /* NULL until started */
    GPtrArray *rows;
    bool has_topic_from_path; /* a log file was named after its directory */
    bool is_inapplicable;
    char *error; /* why the report failed, or NULL; write errors are in writer->error */
};

/*
 * Adds a row of column_count cells, each null or of its column's type. The cells are not used after the call. Returns
 * the report's copy, which may be modified until the report is finished, or NULL if the table is streaming.
 */
struct kafka_cell *kafka_report_add_row(struct kafka_report *report, const struct kafka_cell *row);

/* Calls add_row(value, report) for each value of a hash table, in sorted order. */
void kafka_report_add_sorted(struct kafka_report *report, GHashTable *values, GCompareFunc compare, GFunc add_row);

/*
 * Fails the run from any callback but clear. Further rows are discarded. After the callback returns, tshark prints the
 * message and exits with a nonzero status; a dialog shows it as a warning. The first message wins.
 */
void kafka_report_fail(struct kafka_report *report, const char *format, ...) G_GNUC_PRINTF(2, 3);

/* Creates a report from the text after the table's name. Sets `error` if that is invalid. Never returns NULL. */
struct kafka_report *kafka_report_new(const struct kafka_table *table, const char *arguments);

/* Starts a valid report. A NULL `format` selects the one in the options. The caller retains ownership of `file`. */
void kafka_report_start(struct kafka_report *report, const struct kafka_format *format, FILE *file);

/* Passes the messages of a packet to a started report, and flushes the rows that it writes to standard output. */
void kafka_report_feed(struct kafka_report *report, const struct kafka_tapped *message);

/* Writes the remaining rows and completes the warnings. Call at most once. */
void kafka_report_finish(struct kafka_report *report);

void kafka_report_free(struct kafka_report *report);

#endif
