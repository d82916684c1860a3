/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "compat.h"

#include "analyzer/report/output/dump_log.h"

#include "analyzer/report/inferences.h"
#include "analyzer/report/output/cell.h"

static bool is_set(const struct kafka_cell *cell)
{
    return cell->type != KAFKA_CELL_NULL;
}

static void append(GString *out, const char *label, const struct kafka_cell *cell)
{
    if (out->len > 0) {
        g_string_append_c(out, ' ');
    }
    g_string_append(out, label);
    g_string_append(out, ": ");
    if (is_set(cell)) {
        kafka_cell_append_text(out, cell, SIZE_MAX, false);
    } else {
        g_string_append(out, "-1");
    }
}

static void append_batch_header(GString *out, const struct kafka_cell *row)
{
    append(out, "baseOffset", &row[KAFKA_BATCHES_BASE_OFFSET]);
    append(out, "lastOffset", &row[KAFKA_BATCHES_LAST_OFFSET]);
    append(out, "count", &row[KAFKA_BATCHES_RECORDS]);
    append(out, "baseSequence", &row[KAFKA_BATCHES_BASE_SEQUENCE]);
    append(out, "lastSequence", &row[KAFKA_BATCHES_LAST_SEQUENCE]);
    append(out, "producerId", &row[KAFKA_BATCHES_PRODUCER_ID]);
    append(out, "producerEpoch", &row[KAFKA_BATCHES_PRODUCER_EPOCH]);
    append(out, "partitionLeaderEpoch", &row[KAFKA_BATCHES_LEADER_EPOCH]);
    append(out, "isTransactional", &row[KAFKA_BATCHES_TRANSACTIONAL]);
    append(out, "isControl", &row[KAFKA_BATCHES_CONTROL]);
    if (is_set(&row[KAFKA_BATCHES_DELETE_HORIZON])) {
        g_string_append_printf(out, " deleteHorizonMs: OptionalLong[%" PRId64 "]",
                               row[KAFKA_BATCHES_DELETE_HORIZON].integer);
    } else {
        g_string_append(out, " deleteHorizonMs: OptionalLong.empty");
    }
}

static void write_row(struct kafka_writer *writer, const struct kafka_cell *row)
{
    const struct kafka_cell *timestamp_type = &row[KAFKA_BATCHES_TIMESTAMP_TYPE];
    GString *out = writer->line;

    if (is_set(&row[KAFKA_BATCHES_TOPIC])) {
        struct kafka_cell id;
        const struct kafka_cell name = kafka_cell_split(&row[KAFKA_BATCHES_TOPIC], &id);
        (void)kafka_mark_topic_id(
            row[KAFKA_BATCHES_TOPIC].topic); /* A value must be one word, so the label marks it. */
        append(out, is_set(&name) ? "topic" : "topicId", is_set(&name) ? &name : &id);
        append(out, "partition", &row[KAFKA_BATCHES_PARTITION]);
    }
    if (is_set(&row[KAFKA_BATCHES_BASE_OFFSET])) {
        append_batch_header(out, row);
    } else if (is_set(&row[KAFKA_BATCHES_LAST_OFFSET])) {
        append(out, "offset", &row[KAFKA_BATCHES_LAST_OFFSET]);
    }
    if (is_set(&row[KAFKA_BATCHES_POSITION])) {
        append(out, "position", &row[KAFKA_BATCHES_POSITION]);
    } else {
        append(out, "frame", &row[KAFKA_BATCHES_FRAME]);
    }
    if (is_set(&row[KAFKA_BATCHES_MAGIC])) {
        append(out, is_set(timestamp_type) ? timestamp_type->data : "NoTimestampType", &row[KAFKA_BATCHES_TIMESTAMP]);
        append(out, "size", &row[KAFKA_BATCHES_BYTES]);
        append(out, "magic", &row[KAFKA_BATCHES_MAGIC]);
        append(out, "compresscodec", &row[KAFKA_BATCHES_CODEC]);
        append(out, "crc", &row[KAFKA_BATCHES_CRC]);
    } else if (is_set(&row[KAFKA_BATCHES_BYTES])) {
        append(out, "size", &row[KAFKA_BATCHES_BYTES]);
    }
    if (is_set(&row[KAFKA_BATCHES_VALID])) {
        append(out, "isvalid", &row[KAFKA_BATCHES_VALID]);
    }
    if (is_set(&row[KAFKA_BATCHES_PROBLEM])) {
        append(out, "problem", &row[KAFKA_BATCHES_PROBLEM]);
    }
    if (is_set(&row[KAFKA_BATCHES_DEFECT])) {
        append(out, "defect", &row[KAFKA_BATCHES_DEFECT]);
    }
    if (row[KAFKA_BATCHES_ASSUMED].integer != 0) {
        append(out, "assumed", &row[KAFKA_BATCHES_ASSUMED]);
    }
    kafka_writer_end_line(writer, "\n");
}

const struct kafka_format kafka_dump_log_format = {.write_row = write_row};
