/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A table declares its columns and options and turns tapped messages into rows. A run is one use of a table, with
 * its option values, state, writer and warnings. Tables do not know the output format or the host program.
 */
#ifndef KAFKA_ANALYZER_REPORT_TABLE_H
#define KAFKA_ANALYZER_REPORT_TABLE_H

#include "analyzer/report/coverage.h"
#include "analyzer/report/message.h"
#include "analyzer/report/options.h"
#include "analyzer/report/output/writer.h"
#include "analyzer/report/topic_selection.h"
#include "analyzer/report/scan.h"

struct kafka_table_run;

/* The packets between two of tshark's state resets (-M). Tables start afresh after each, and so do frame numbers. */
struct kafka_run_period {
    uint64_t first_frame; /* counted over the whole input */
    uint32_t frame_count;
    nstime_t start; /* earliest and latest packet time, if has_times */
    nstime_t end;
    bool has_times;
    bool ends_with_reset; /* otherwise the input ends */
};

static inline uint64_t kafka_run_last_frame(const struct kafka_run_period *period)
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
    bool lists_events;   /* with tshark -l, the run is live */
    bool lists_warnings; /* it is finished once, after the other tables, and prints no warnings */
    /* Rows are written at once, with the names known so far. Otherwise they are stored and resolved at the end. */
    bool is_streaming;
    bool reads_records;      /* calls kafka_scan_entries() */
    bool supports_log_files; /* otherwise the table receives no chunks, and a warning replaces its output */
    size_t state_size;

    /* All callbacks are optional, and are called for the parts first. init and clear must not access the capture state.
     */
    void (*init)(struct kafka_table_run *run);
    void (*on_message)(struct kafka_table_run *run, const struct kafka_tapped *message);
    void (*on_tls_failure)(struct kafka_table_run *run, const packet_info *pinfo,
                           const struct kafka_tls_failure *failure);
    void (*on_request_start)(struct kafka_table_run *run, const struct kafka_request_start *start);
    /* Adds the rows that have become final. Called in a live run, at the first packet after each interval. */
    void (*update)(struct kafka_table_run *run);
    /* Adds the remaining rows and warnings after the last packet of a period. The capture state is still valid. */
    void (*finish)(struct kafka_table_run *run);
    /* Writes what follows the rows of a period. Not called for a part. */
    void (*write_footer)(struct kafka_table_run *run);
    /* Frees what the state owns. May be called without finish. */
    void (*clear)(struct kafka_table_run *run);
};

/* Determines the exit status, in ascending order of precedence. */
enum kafka_outcome { KAFKA_OUTCOME_NONE, KAFKA_OUTCOME_UNREADABLE, KAFKA_OUTCOME_FINDING };

struct kafka_table_run {
    /* For the table: */
    void *state;                              /* state_size bytes, initially zero */
    const struct kafka_option_value *options; /* indexed like the table's options */
    wmem_allocator_t *scope;                  /* freed with the state */
    wmem_map_t *texts;                        /* for kafka_row_copy() into `scope` */
    struct kafka_topic_selection topic;       /* from topic=; what it skips for lack of a name becomes a warning */
    const char *group;                        /* from group=, or NULL */
    struct kafka_warnings warnings;
    struct kafka_scan scan;                /* its omissions become warnings */
    const struct kafka_run_period *period; /* set during finish, unless tshark never reset its state */
    struct kafka_table_run **parts;        /* indexed like the table's; their rows are stored and never written */
    const GSList *all;                     /* in tshark, during the last finish: the runs of all tables */
    bool is_part;
    bool hides_names;           /* contents=no: during update and finish, unconfirmed names read KAFKA_HIDDEN_NAME */
    bool has_hidden_name;       /* the output lacks a name for that reason */
    bool is_live;               /* stored rows are written after each packet, so add them as soon as they are final */
    int64_t interval;           /* nanoseconds between updates; 0 for the default of 1 to 10 s */
    nstime_t start;             /* of the capture; unset until a message or an update has shown it */
    nstime_t now;               /* time of the latest packet, in a live run */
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
    bool is_in_dialog;      /* set it before starting: the dialog may have a filter, but does not reveal it */
    uint64_t message_count; /* requests, responses and chunks received */
    char *error;            /* why the run failed, or NULL; write errors are in writer->error */
};

/*
 * Adds a row of column_count cells, each null or of its column's type. The cells are not used after the call. Returns
 * the run's copy, which may be modified until it is written, or NULL if the table is streaming.
 */
struct kafka_cell *kafka_run_add_row(struct kafka_table_run *run, const struct kafka_cell *row);

/* For update and finish: returns whether a display filter may have kept messages from the run. */
bool kafka_run_is_filtered(const struct kafka_table_run *run);

/* These return whether a cell with a topic or a list of them passes topic=, and whether a group passes group=. */
bool kafka_run_selects_topics(struct kafka_table_run *run, struct kafka_cell cell);
bool kafka_run_selects_group(const struct kafka_table_run *run, const char *group);

/* Returns the cell in the named column, which must exist, of one of part->rows. */
struct kafka_cell kafka_part_cell(const struct kafka_table_run *part, const struct kafka_cell *row, const char *column);

/* For finish: returns whether more packets follow, of which the table will know nothing. */
static inline bool kafka_run_ends_with_reset(const struct kafka_table_run *run)
{
    return run->period != NULL && run->period->ends_with_reset;
}

/* Calls add_row(value, run) for each value of a hash table, in sorted order. */
void kafka_run_add_sorted(struct kafka_table_run *run, GHashTable *values, GCompareFunc compare, GFunc add_row);

/*
 * Fails the run from any callback but clear. Further rows are discarded. After the callback returns, tshark prints the
 * message and exits with a nonzero status; a dialog shows it as a warning. The first message wins.
 */
void kafka_run_fail(struct kafka_table_run *run, const char *format, ...) G_GNUC_PRINTF(2, 3);

/* Creates a run from the text after the table's name. Sets `error` if that is invalid. Never returns NULL. */
struct kafka_table_run *kafka_run_new(const struct kafka_table *table, const char *arguments);

/* Starts a valid run. A NULL `format` selects the one in the options. The caller retains ownership of `file`. */
void kafka_run_start(struct kafka_table_run *run, const struct kafka_format *format, FILE *file);

/* Passes the messages of a packet to a started run, and flushes the rows that it writes to standard output. */
void kafka_run_feed(struct kafka_table_run *run, const struct kafka_tapped *message);

/* Call for a live run after each packet, whether or not it has messages. Writes the rows that are final. */
void kafka_run_advance(struct kafka_table_run *run, const packet_info *pinfo);

/*
 * Writes the remaining rows and adds the warnings. `period` is NULL if the state was never reset. Afterwards, the
 * run can only be restarted or freed.
 */
void kafka_run_finish(struct kafka_table_run *run, const struct kafka_run_period *period);

/* Discards the table's state, so that a finished run can continue its output with the next period. */
void kafka_run_restart(struct kafka_table_run *run);

void kafka_run_free(struct kafka_table_run *run);

#endif
