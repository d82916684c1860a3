/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "report/scan.h"

#include "history/fetch/internal_topics.h"
#include "host/preferences.h"

static void count(struct kafka_omission *omission, uint32_t frame)
{
    if (omission->count++ == 0) {
        omission->first_frame = frame;
    }
}

void kafka_scan_begin(struct kafka_scan *scan, const struct kafka_tapped *message)
{
    if (scan->packet != message->packet) {
        scan->packet = message->packet;
        scan->frame = message->pinfo->num;
        scan->reader.budget = (struct kafka_read_budget){0};
        scan->bytes = 0;
    }
    scan->bytes += message->bytes.captured;
    scan->reader.options = kafka_options();
    scan->reader.max_records = kafka_reader_max_records(kafka_max_items(), scan->bytes);
    if (message->pdu->valid_size != 0) {
        count(&scan->messages, scan->frame);
    }
    if (message->problems.has_bad_offset) {
        count(&scan->bad_offsets, scan->frame);
    }
    if (message->problems.has_bad_index) {
        count(&scan->bad_indexes, scan->frame);
    }
}

wmem_array_t *kafka_scan_sets(const struct kafka_tapped *message)
{
    struct kafka_set_source source = {
        .history = message->history,
        .connection = message->connection,
        .exchange = message->pdu->exchange,
        .is_later_pass = message->is_later_pass,
    };

    return kafka_tapped_body(message, &source.body) ? kafka_record_sets(message->pinfo->pool, &source) : message->sets;
}

void kafka_scan_entries(struct kafka_scan *scan, const struct kafka_tapped *message, const struct kafka_record_set *set,
                        kafka_entry_cb *callback, void *context)
{
    struct kafka_entries entries;

    kafka_entries_init(&entries, set, &scan->reader);
    if (message->is_corrupt) {
        kafka_entries_set_unreadable(&entries);
        callback(context, &entries);
        count(&scan->entries[entries.result], scan->frame);
        return;
    }
    while (kafka_entries_next(&entries)) {
        callback(context, &entries);
        count(&scan->entries[entries.result], scan->frame);
    }
}

void kafka_scan_records(const struct kafka_tapped *message, struct kafka_entries *entries,
                        kafka_data_record_cb *callback, void *context)
{
    kafka_entries_read(entries, kafka_internal_topic_find(message->history->topic_ids, &entries->set->ref.topic),
                       callback, context);
}

static void warn(struct kafka_warnings *warnings, struct kafka_omission *omission, const char *noun, const char *plural,
                 const char *remedy)
{
    if (omission->count > 0) {
        kafka_warn(warnings, "%" PRIu64 " %s%s could not be read completely (first in frame %u); %s", omission->count,
                   noun, omission->count == 1 ? "" : plural, omission->first_frame, remedy);
    }
    omission->count = 0;
}

/* `subject` is "offset" or "index", as in the name of the expert info. */
static void warn_about_log(struct kafka_warnings *warnings, struct kafka_omission *chunks, const char *subject)
{
    if (chunks->count > 0) {
        kafka_warn(warnings,
                   "the log file has a bad %s in %" PRIu64 " frame%s (first in frame %u); see the expert information "
                   "(-z expert) or filter on kafka.segment.bad_%s",
                   subject, chunks->count, chunks->count == 1 ? "" : "s", chunks->first_frame, subject);
    }
    chunks->count = 0;
}

void kafka_scan_warn(struct kafka_scan *scan, struct kafka_warnings *warnings)
{
    warn(warnings, &scan->messages, "malformed message", "s", "see the expert information (-z expert)");
    warn(warnings, &scan->entries[KAFKA_READ_CORRUPT], "corrupt batch", "es",
         "see the expert information (-z expert), or ignore bad checksums with -o kafka.verify_checksums:FALSE");
    warn(warnings, &scan->entries[KAFKA_READ_TRUNCATED], "truncated batch", "es",
         "capture whole packets, or copy the whole log file");
    warn(warnings, &scan->entries[KAFKA_READ_OVERSIZED], "oversized batch", "es",
         "raise kafka.max_decompressed_batch, kafka.max_decompressed_packet or kafka.max_items");
    warn_about_log(warnings, &scan->bad_offsets, "offset");
    warn_about_log(warnings, &scan->bad_indexes, "index");
}

void kafka_scan_clear(struct kafka_scan *scan)
{
    kafka_buffer_free(&scan->reader.buffer);
}
