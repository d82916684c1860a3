/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "compat.h"

#include "analyzer/report/frontends.h"

#include <errno.h>
#include <stdlib.h>

#include <epan/stat_tap_ui.h>
#include <epan/tap.h>

#include "history/coverage.h"
#include "host/printed_fields.h"
#include "host/process.h"
#include "analyzer/report/help.h"
#include "analyzer/report/names.h"
#include "analyzer/report/progress.h"
#include "wire/platform.h"

/* The statuses that tshark uses for an invalid option and for an error while reading or printing packets. */
enum { STATUS_USAGE = 1, STATUS_FAILED = 2 };

/* For fail=, indexed by enum kafka_outcome. */
static const int outcome_statuses[] = {[KAFKA_OUTCOME_UNREADABLE] = 21, [KAFKA_OUTCOME_FINDING] = 20};

static GSList *runs; /* in the order given; empty when they are finished */
static struct kafka_run_period period = {.first_frame = 1};
static bool has_reset;

/* A tap listener has no other way to stop tshark. */
static void exit_on_error(const struct kafka_table_run *run, int status)
{
    int write_error = run->writer != NULL ? run->writer->error : 0;

    if (run->error == NULL && write_error == 0) {
        return;
    }
    kafka_progress_end();
    if (run->error != NULL) {
        fprintf(stderr, "tshark: -z %s: %s\n", run->table->name, run->error);
    } else if (write_error != EPIPE) { /* "| head" is not worth a message */
        fprintf(stderr, "tshark: -z %s: cannot write %s: %s\n", run->table->name,
                run->output != NULL ? run->output : "the output", g_strerror(write_error));
    }
    if (status == STATUS_USAGE) {
        kafka_print_usage(run, stderr);
    }
    exit(status);
}

/* An existing file is never replaced: it may be the capture or the output of another table. */
static void open_output(struct kafka_table_run *run)
{
    kafka_make_new_files_private();
    run->writer->file = kafka_file_open(run->output, "wbx");
    if (run->writer->file == NULL) {
        kafka_run_fail(run, "cannot create %s: %s", run->output, g_strerror(errno));
    }
}

/* Network file systems may report a write error only when the file is closed. */
static void close_output(const struct kafka_table_run *run)
{
    struct kafka_writer *writer = run->writer;

    if (run->output != NULL && writer->file != NULL && fclose(g_steal_pointer(&writer->file)) != 0) {
        writer->error = errno;
    }
}

static tap_packet_status on_message(void *run, packet_info *pinfo _U_, epan_dissect_t *edt _U_, const void *message,
                                    tap_flags_t flags _U_)
{
    kafka_run_feed(run, message);
    exit_on_error(run, STATUS_FAILED);
    return TAP_PACKET_REDRAW;
}

static tap_packet_status on_frame(void *data _U_, packet_info *pinfo, epan_dissect_t *edt _U_, const void *tapped _U_,
                                  tap_flags_t flags _U_)
{
    period.frame_count = pinfo->num;
    if (pinfo->fd->has_ts) {
        if (!period.has_times || nstime_cmp(&pinfo->abs_ts, &period.start) < 0) {
            period.start = pinfo->abs_ts;
        }
        if (!period.has_times || nstime_cmp(&pinfo->abs_ts, &period.end) > 0) {
            period.end = pinfo->abs_ts;
        }
        period.has_times = true;
    }
    kafka_progress_update(kafka_run_last_frame(&period));
    for (const GSList *item = runs; item != NULL; item = item->next) {
        struct kafka_table_run *run = item->data;
        if (run->is_live) {
            kafka_run_advance(run, pinfo);
            exit_on_error(run, STATUS_FAILED);
        }
    }
    return TAP_PACKET_DONT_REDRAW;
}

/* Sorts kafka,warnings after the runs whose warnings it lists. */
static int compare_runs(const void *one, const void *other)
{
    return ((const struct kafka_table_run *)one)->table->lists_warnings -
           ((const struct kafka_table_run *)other)->table->lists_warnings;
}

/* tshark draws its listeners in reverse order, so the first call finishes all runs. */
static void on_draw(void *data _U_)
{
    enum kafka_outcome outcome = KAFKA_OUTCOME_NONE;

    kafka_progress_end();
    runs = g_slist_sort(runs, compare_runs);
    for (const GSList *item = runs; item != NULL; item = item->next) {
        struct kafka_table_run *run = item->data;
        run->all = runs;
        kafka_run_finish(run, has_reset && !run->table->lists_warnings ? &period : NULL);
        close_output(run);
        if (!run->table->lists_warnings) {
            kafka_warnings_print(&run->warnings, run->table->name);
        }
        exit_on_error(run, STATUS_FAILED);
        outcome = MAX(outcome, run->outcome);
    }
    g_slist_free(g_steal_pointer(&runs));
    if (outcome != KAFKA_OUTCOME_NONE) {
        kafka_set_exit_status(outcome_statuses[outcome]);
    }
}

static void on_remove(void *run)
{
    runs = g_slist_remove(runs, run);
    close_output(run);
    kafka_run_free(run);
}

/* tshark frees the capture state after every -M packets, and for each file of a ring buffer. */
static void on_cleanup(void)
{
    const struct kafka_history *history = kafka_table_history();

    /* tshark discards an empty session when a live capture starts. Frames are counted only for tables. */
    if (history == NULL ||
        (period.frame_count == 0 && !history->tcp->has_segments && history->coverage->messages == 0)) {
        return;
    }
    kafka_progress_end();
    period.ends_with_reset = true;
    for (const GSList *item = runs; item != NULL; item = item->next) {
        struct kafka_table_run *run = item->data;
        if (run->table->lists_warnings) {
            continue;
        }
        kafka_run_finish(run, &period);
        kafka_warnings_print(&run->warnings, run->table->name);
        exit_on_error(run, STATUS_FAILED);
        kafka_run_restart(run);
    }
    kafka_forget_inferences();
    kafka_coverage_count_reset();
    period = (struct kafka_run_period){.first_frame = kafka_run_last_frame(&period) + 1};
    has_reset = true;
}

/* Tables that share standard output get titles, unless one is CSV or JSON, which a program will read. */
static void update_titles(void)
{
    unsigned count = 0;
    bool is_text = true;

    for (const GSList *item = runs; item != NULL; item = item->next) {
        const struct kafka_table_run *run = item->data;
        if (run->output == NULL) {
            count++;
            is_text &= kafka_format_is_text(run->writer->format);
        }
    }
    for (const GSList *item = runs; item != NULL; item = item->next) {
        const struct kafka_table_run *run = item->data;
        run->writer->title = count > 1 && is_text && run->output == NULL ? run->table->name : NULL;
    }
}

static void start_run(const char *argument, const struct kafka_table *table)
{
    struct kafka_table_run *run = kafka_run_new(table, argument + strlen(table->name));

    if (runs == NULL) {
        GString *error = register_tap_listener("frame", &period, NULL, TL_REQUIRES_NOTHING, NULL, on_frame, NULL, NULL);
        g_assert(error == NULL);
    }
    runs = g_slist_append(runs, run);
    exit_on_error(run, STATUS_USAGE);
    if (g_strcmp0(run->arguments.filter, "help") == 0) {
        kafka_print_help(run, stdout);
        exit(EXIT_SUCCESS);
    }
    if (g_strcmp0(run->arguments.filter, "columns") == 0) {
        kafka_print_columns(table, stdout);
        exit(EXIT_SUCCESS);
    }
    run->is_live = table->lists_events && kafka_has_flag('l') && !kafka_has_flag('2');
    kafka_run_start(run, NULL, stdout);
    update_titles();
    GString *error = register_tap_listener("kafka", run, run->arguments.filter, TL_REQUIRES_NOTHING, NULL, on_message,
                                           on_draw, on_remove);
    if (error != NULL) {
        kafka_run_fail(run, "%s", error->str);
        g_string_free(error, TRUE);
    }
    exit_on_error(run, STATUS_USAGE);
    if (run->output != NULL) {
        open_output(run);
        exit_on_error(run, STATUS_FAILED);
    } else {
        kafka_set_binary_mode(stdout);
    }
    kafka_progress_begin(run->output == NULL &&
                         (run->is_live || (table->is_streaming && run->writer->format != &kafka_text_format)));
}

KAFKA_TABLE_CALLBACK(on_argument, start_run)

void kafka_cli_register(const struct kafka_table *const *tables)
{
    register_cleanup_routine(on_cleanup);
    for (; *tables != NULL; tables++) {
        stat_tap_ui *ui = wmem_new0(wmem_epan_scope(), stat_tap_ui);
        ui->group = REGISTER_PACKET_STAT_GROUP_UNSORTED;
        ui->cli_string = (*tables)->name;
        ui->tap_init_cb = on_argument;
        register_stat_tap_ui(ui, (void *)*tables);
    }
}
