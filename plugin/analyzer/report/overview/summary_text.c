/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The text layout of kafka,summary. */
#include "compat.h"

#include "analyzer/report/overview/summary.h"

#include "host/process.h"
#include "analyzer/report/output/cell.h"
#include "analyzer/report/overview/finding_text.h"
#include "analyzer/report/overview/measured.h"

#define NAME_WIDTH   60
#define TEXT_WIDTH   2000
#define MAX_CLUSTERS 3
#define MAX_BROKERS  6
#define MAX_FINDINGS 8
#define MAX_ROWS     3

#define FULL_OUTPUT (kafka_has_gui() ? "tshark -z kafka,summary,format=json" : "format=json")

/* Ends a list of columns. */
#define END KAFKA_SUMMARY_COLUMNS

static const int broker_columns[] = {KAFKA_SUMMARY_BROKER,       KAFKA_SUMMARY_ADDRESS,
                                     KAFKA_SUMMARY_RACK,         KAFKA_SUMMARY_REQUESTS,
                                     KAFKA_SUMMARY_REQUEST_RATE, KAFKA_SUMMARY_ERRORS,
                                     KAFKA_SUMMARY_ENCRYPTED,    KAFKA_SUMMARY_NOT_IN_METADATA,
                                     KAFKA_SUMMARY_CLUSTER_ID,   END};
static const int producer_columns[] = {KAFKA_SUMMARY_CLIENT_ID,
                                       KAFKA_SUMMARY_ADDRESS,
                                       KAFKA_SUMMARY_TOPIC,
                                       KAFKA_SUMMARY_PRODUCED,
                                       KAFKA_SUMMARY_PRODUCE_RATE,
                                       KAFKA_SUMMARY_FAILED,
                                       KAFKA_SUMMARY_UNACKNOWLEDGED,
                                       KAFKA_SUMMARY_AGE,
                                       KAFKA_SUMMARY_SOFTWARE,
                                       KAFKA_SUMMARY_VERSION,
                                       END};
static const int consumer_columns[] = {KAFKA_SUMMARY_CLIENT_ID, KAFKA_SUMMARY_ADDRESS,      KAFKA_SUMMARY_TOPIC,
                                       KAFKA_SUMMARY_CONSUMED,  KAFKA_SUMMARY_CONSUME_RATE, KAFKA_SUMMARY_REDELIVERED,
                                       KAFKA_SUMMARY_SKIPPED,   KAFKA_SUMMARY_AGE,          KAFKA_SUMMARY_END_LAG,
                                       KAFKA_SUMMARY_SOFTWARE,  KAFKA_SUMMARY_VERSION,      END};
static const int client_columns[] = {KAFKA_SUMMARY_CLIENT_ID,
                                     KAFKA_SUMMARY_ADDRESS,
                                     KAFKA_SUMMARY_REQUEST_RATE,
                                     KAFKA_SUMMARY_ERRORS,
                                     KAFKA_SUMMARY_SOFTWARE,
                                     KAFKA_SUMMARY_VERSION,
                                     END};
static const int topic_columns[] = {
    KAFKA_SUMMARY_TOPIC,        KAFKA_SUMMARY_PARTITIONS,   KAFKA_SUMMARY_PRODUCED,
    KAFKA_SUMMARY_PRODUCE_RATE, KAFKA_SUMMARY_FAILED,       KAFKA_SUMMARY_UNACKNOWLEDGED,
    KAFKA_SUMMARY_CONSUMED,     KAFKA_SUMMARY_CONSUME_RATE, END};
static const int group_columns[] = {KAFKA_SUMMARY_GROUP,      KAFKA_SUMMARY_PROTOCOL,    KAFKA_SUMMARY_MEMBERS,
                                    KAFKA_SUMMARY_REBALANCES, KAFKA_SUMMARY_PARTITIONS,  KAFKA_SUMMARY_CONSUME_RATE,
                                    KAFKA_SUMMARY_END_LAG,    KAFKA_SUMMARY_LAG_UNKNOWN, END};
static const int path_columns[] = {KAFKA_SUMMARY_ADDRESS,
                                   KAFKA_SUMMARY_BROKER_ADDRESS,
                                   KAFKA_SUMMARY_TRAFFIC + KAFKA_TCP_PATH_BYTES_SENT,
                                   KAFKA_SUMMARY_TRAFFIC + KAFKA_TCP_PATH_BYTES_RECEIVED,
                                   KAFKA_SUMMARY_TRAFFIC + KAFKA_TCP_PATH_RTT,
                                   KAFKA_SUMMARY_TRAFFIC + KAFKA_TCP_PATH_RTT_AT_MOST,
                                   KAFKA_SUMMARY_TRAFFIC + KAFKA_TCP_PATH_TURNS,
                                   KAFKA_SUMMARY_TRAFFIC + KAFKA_TCP_PATH_TURN_WAIT,
                                   KAFKA_SUMMARY_TRAFFIC + KAFKA_TCP_PATH_TURN_SENT,
                                   KAFKA_SUMMARY_TRAFFIC + KAFKA_TCP_PATH_TURN_RECEIVED,
                                   END};

/* Consecutive rows of the run. */
struct section {
    struct kafka_cell **rows;
    unsigned count;
};

static struct section find_section(const struct kafka_table_run *run, const char *name)
{
    struct section section = {0};

    for (unsigned i = 0; i < run->rows->len; i++) {
        struct kafka_cell **row = (struct kafka_cell **)&run->rows->pdata[i];
        const struct kafka_cell *cell = &(*row)[KAFKA_SUMMARY_SECTION];
        if (cell->length == strlen(name) && memcmp(cell->data, name, cell->length) == 0 && section.count++ == 0) {
            section.rows = row;
        }
    }
    return section;
}

static void append(struct kafka_writer *writer, const char *prefix, const struct kafka_cell *cell, size_t width)
{
    if (cell->type != KAFKA_CELL_NULL) {
        g_string_append(writer->line, prefix);
        kafka_cell_append_text(writer->line, cell, width, false);
    }
}

static void write_statement(struct kafka_writer *writer, const char *prefix, const struct kafka_cell *cell)
{
    if (cell->type != KAFKA_CELL_NULL) {
        append(writer, prefix, cell, TEXT_WIDTH);
        kafka_writer_end_line(writer, "\n");
    }
}

static void write_omitted(struct kafka_writer *writer, struct section section, unsigned shown, const char *remedy)
{
    unsigned failing = 0;

    if (section.count <= shown) {
        return;
    }
    for (unsigned i = shown; i < section.count; i++) {
        const struct kafka_cell *row = section.rows[i];
        failing += row[KAFKA_SUMMARY_ERRORS].integer > 0 || row[KAFKA_SUMMARY_FAILED].integer > 0;
    }
    g_string_append_printf(writer->line, "and %u more", section.count - shown);
    if (failing > 0) {
        g_string_append_printf(writer->line, " (%u with errors)", failing);
    }
    g_string_append_printf(writer->line, "; see %s", remedy);
    kafka_writer_end_line(writer, "\n");
}

static void write_capture(struct kafka_writer *writer, const struct kafka_cell *row, struct section clusters)
{
    if (row[KAFKA_SUMMARY_DURATION].type != KAFKA_CELL_NULL) {
        append(writer, "Period:   ", &row[KAFKA_SUMMARY_FIRST_TIME], TEXT_WIDTH);
        append(writer, " to ", &row[KAFKA_SUMMARY_LAST_TIME], TEXT_WIDTH);
        kafka_cell_append_with_unit(g_string_append(writer->line, " ("), &row[KAFKA_SUMMARY_DURATION], KAFKA_UNIT_NONE,
                                    false);
        kafka_writer_end_line(writer, ")\n");
    }
    int64_t requests = row[KAFKA_SUMMARY_REQUESTS].integer;
    g_string_append_printf(writer->line, "Coverage: %" PRId64 " request%s", requests, requests == 1 ? "" : "s");
    append(writer, "; gaps: ", &row[KAFKA_SUMMARY_GAPS], TEXT_WIDTH);
    kafka_writer_end_line(writer,
                          row[KAFKA_SUMMARY_GAPS].type == KAFKA_CELL_NULL && requests > 0 ? "; no gaps\n" : "\n");
    for (unsigned i = 0; i < MIN(clusters.count, MAX_CLUSTERS); i++) {
        int64_t brokers = clusters.rows[i][KAFKA_SUMMARY_BROKERS].integer;
        append(writer, "Cluster:  ", &clusters.rows[i][KAFKA_SUMMARY_CLUSTER_ID], NAME_WIDTH);
        g_string_append_printf(writer->line, " (%" PRId64 " broker%s)", brokers, brokers == 1 ? "" : "s");
        kafka_writer_end_line(writer, "\n");
    }
    write_omitted(writer, clusters, MAX_CLUSTERS, FULL_OUTPUT);
}

static void write_table(struct kafka_table_run *run, struct section section, const char *heading, const int *columns,
                        unsigned limit, const char *remedy)
{
    struct kafka_writer *writer = run->writer;

    if (section.count == 0) {
        return;
    }
    g_string_append_printf(writer->line, "\n%s", heading);
    kafka_writer_end_line(writer, "\n");
    kafka_writer_remove_columns(writer);
    for (; *columns != END; columns++) {
        if (*columns != KAFKA_SUMMARY_CLUSTER_ID || find_section(run, "cluster").count > 1) {
            kafka_writer_add_column(writer, &run->table->columns[*columns], (size_t)*columns);
        }
    }
    for (unsigned i = 0; i < MIN(section.count, limit); i++) {
        kafka_writer_add_row(writer, section.rows[i]);
    }
    kafka_writer_finish(writer);
    write_omitted(writer, section, limit, remedy);
}

/* Returns the rows at the start of a section that have a value in the column. */
static struct section leading_rows(struct section section, int column)
{
    unsigned count = 0;

    while (count < section.count && section.rows[count][column].type != KAFKA_CELL_NULL) {
        count++;
    }
    return (struct section){section.rows, count};
}

void kafka_summary_write_text(struct kafka_table_run *run, const struct kafka_findings_result *result)
{
    struct kafka_writer *writer = run->writer;
    const struct kafka_cell *capture = run->rows->pdata[0];
    bool has_roles = find_section(run, "producer").count + find_section(run, "consumer").count > 0;
    const struct section findings = find_section(run, "finding");
    const struct section encrypted = leading_rows(find_section(run, "path"), KAFKA_SUMMARY_ENCRYPTED);

    writer->enforces_width = true;
    write_capture(writer, capture, find_section(run, "cluster"));
    write_table(run, encrypted, "Encrypted traffic", path_columns, MAX_BROKERS, "kafka,connections");
    if (encrypted.count == 0 || capture[KAFKA_SUMMARY_REQUESTS].integer > 0) {
        write_table(run, find_section(run, "broker"), "Brokers", broker_columns, MAX_BROKERS, FULL_OUTPUT);
    }
    write_table(run, find_section(run, "producer"), "Producers (in records)", producer_columns, MAX_ROWS,
                "kafka,producers");
    write_table(run, find_section(run, "consumer"), "Consumers (in records)", consumer_columns, MAX_ROWS,
                "kafka,consumers");
    write_table(run, leading_rows(find_section(run, "client"), KAFKA_SUMMARY_REQUESTS),
                has_roles ? "Other clients" : "Clients", client_columns, MAX_ROWS, "kafka,clients");
    write_table(run, find_section(run, "topic"), "Topics", topic_columns, MAX_ROWS, FULL_OUTPUT);
    write_table(run, find_section(run, "group"), "Groups", group_columns, MAX_ROWS, FULL_OUTPUT);
    kafka_writer_end_line(writer, findings.count > 0 ? "\nFindings\n" : "\n");
    for (unsigned i = 0; i < MIN(findings.count, MAX_FINDINGS); i++) {
        kafka_finding_append_title(writer->line, g_array_index(result->findings, struct kafka_watched, i).finding,
                                   i + 1);
        kafka_writer_end_line(writer, "\n");
    }
    write_omitted(writer, findings, MAX_FINDINGS, "kafka,findings");
    write_statement(writer, "", &capture[KAFKA_SUMMARY_TITLE]);
    if (result->measured != NULL && result->measured->lines != NULL) {
        kafka_writer_end_line(writer, "\n");
        kafka_measured_write(writer, result->measured);
    }
    kafka_writer_remove_columns(writer);
    g_ptr_array_set_size(run->rows, 0);
}
