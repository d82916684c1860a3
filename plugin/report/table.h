/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A table declares its columns and options and turns tapped messages into rows. A report is one run of a table, with
 * its option values, state, writer and warnings. Tables do not know the output format or the host program.
 */
#ifndef KAFKA_REPORT_TABLE_H
#define KAFKA_REPORT_TABLE_H

#include "report/coverage.h"
#include "report/message.h"
#include "report/options.h"
#include "report/output/writer.h"
#include "report/topic_selection.h"
#include "report/scan.h"

struct kafka_report;

/* The packets between two of tshark's state resets (-M). Tables start afresh after each, and so do frame numbers. */
struct kafka_report_period {
    uint64_t first_frame; /* counted over the whole input */
    uint32_t frame_count;
    nstime_t start; /* earliest and latest packet time, if has_times */
    nstime_t end;
    bool has_times;
    bool ends_with_reset; /* otherwise the input ends */
};

static inline uint64_t kafka_report_last_frame(const struct kafka_report_period *period)
{
    return period->first_frame + period->frame_count - 1;
}

struct kafka_table {
    const char *name;  /* argument of -z, such as "kafka,batches" */
    const char *title; /* of the dialog and its item in the Kafka menu */
    const struct kafka_column *columns;
    size_t column_count;
    const struct kafka_option *options; /* "format" and "output" are implied */
    size_t option_count;
    /* The columns by which the implied options topic= and group= select rows, or NULL. The former may be a list. */
    const char *topic_column;
    const char *group_column;
    const char *dialog_arguments;           /* such as ",decompress=yes", or NULL */
    unsigned line_width;                    /* of text output, in characters; 0 for 140 */
    const char *default_format;             /* NULL for "text" */
    const struct kafka_format *text_format; /* NULL for aligned columns */
    /* Tables whose results this one presents, or NULL. The array ends with NULL. Options of the same name are shared.
     */
    const struct kafka_table *const *parts;
    bool lists_events;   /* with tshark -l, the report is live */
    bool lists_warnings; /* it is finished once, after the other tables, and prints no warnings */
    /* Rows are written at once, with the names known so far. Otherwise they are stored and resolved at the end. */
    bool is_streaming;
    bool reads_records;      /* calls kafka_scan_entries() */
    bool supports_log_files; /* otherwise the table receives no chunks, and a warning replaces its output */
    size_t state_size;

    /* All callbacks are optional, and are called for the parts first. init and clear must not access the capture state.
     */
    void (*init)(struct kafka_report *report);
    void (*on_message)(struct kafka_report *report, const struct kafka_tapped *message);
    void (*on_tls_failure)(struct kafka_report *report, const packet_info *pinfo,
                           const struct kafka_tls_failure *failure);
    void (*on_request_start)(struct kafka_report *report, const struct kafka_request_start *start);
    /* Adds the rows that have become final. Called in a live report, at the first packet after each interval. */
    void (*update)(struct kafka_report *report);
    /* Adds the remaining rows and warnings after the last packet of a period. The capture state is still valid. */
    void (*finish)(struct kafka_report *report);
    /* Writes what follows the rows of a period. Not called for a part. */
    void (*write_footer)(struct kafka_report *report);
    /* Frees what the state owns. May be called without finish. */
    void (*clear)(struct kafka_report *report);
};

/* Determines the exit status, in ascending order of precedence. */
enum kafka_outcome { KAFKA_OUTCOME_NONE, KAFKA_OUTCOME_UNREADABLE, KAFKA_OUTCOME_FINDING };

struct kafka_report {
    /* For the table: */
    void *state;                              /* state_size bytes, initially zero */
    const struct kafka_option_value *options; /* indexed like the table's options */
    wmem_allocator_t *scope;                  /* freed with the state */
    wmem_map_t *texts;                        /* for kafka_row_copy() into `scope` */
    struct kafka_topic_selection topic;       /* from topic=; what it skips for lack of a name becomes a warning */
    const char *group;                        /* from group=, or NULL */
    struct kafka_warnings warnings;
    struct kafka_scan scan;                   /* its omissions become warnings */
    const struct kafka_report_period *period; /* set during finish, unless tshark never reset its state */
    struct kafka_report **parts;              /* indexed like the table's; their rows are stored and never written */
    const GSList *all;                        /* in tshark, during the last finish: the reports of all tables */
    bool is_part;
    bool hides_names;           /* contents=no: during update and finish, unconfirmed names read KAFKA_HIDDEN_NAME */
    bool has_hidden_name;       /* the output lacks a name for that reason */
    bool is_live;               /* stored rows are written after each packet, so add them as soon as they are final */
    int64_t interval;           /* nanoseconds between updates; 0 for the default of 1 to 10 s */
    nstime_t start;             /* of the capture; unset until a message or an update has shown it */
    nstime_t now;               /* time of the latest packet, in a live report */
    enum kafka_outcome outcome; /* may only be raised */

    /* For the code that runs it: */
    const struct kafka_table *table;
    struct kafka_arguments arguments;
    const char *output;          /* path from output=, or NULL */
    struct kafka_writer *writer; /* NULL until started */
    GPtrArray *rows;
    wmem_allocator_t *row_scope;
    wmem_map_t *row_texts; /* for kafka_row_copy() into `row_scope` */
    nstime_t interval_start;
    bool has_topic_from_path; /* a log file was named after its directory */
    bool is_inapplicable;
    char *error; /* why the report failed, or NULL; write errors are in writer->error */
};

/*
 * Adds a row of column_count cells, each null or of its column's type. The cells are not used after the call. Returns
 * the report's copy, which may be modified until it is written, or NULL if the table is streaming.
 */
struct kafka_cell *kafka_report_add_row(struct kafka_report *report, const struct kafka_cell *row);

/* These return whether a cell with a topic or a list of them passes topic=, and whether a group passes group=. */
bool kafka_report_selects_topics(struct kafka_report *report, struct kafka_cell cell);
bool kafka_report_selects_group(const struct kafka_report *report, const char *group);

/* Returns the cell in the named column, which must exist, of one of part->rows. */
struct kafka_cell kafka_part_cell(const struct kafka_report *part, const struct kafka_cell *row, const char *column);

/* For finish: returns whether more packets follow, of which the table will know nothing. */
static inline bool kafka_report_ends_with_reset(const struct kafka_report *report)
{
    return report->period != NULL && report->period->ends_with_reset;
}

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

/* Call for a live report after each packet, whether or not it has messages. Writes the rows that are final. */
void kafka_report_advance(struct kafka_report *report, const packet_info *pinfo);

/*
 * Writes the remaining rows and adds the warnings. `period` is NULL if the state was never reset. Afterwards, the
 * report can only be restarted or freed.
 */
void kafka_report_finish(struct kafka_report *report, const struct kafka_report_period *period);

/* Discards the table's state, so that a finished report can continue its output with the next period. */
void kafka_report_restart(struct kafka_report *report);

void kafka_report_free(struct kafka_report *report);

#endif
