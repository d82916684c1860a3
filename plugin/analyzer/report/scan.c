/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "analyzer/report/scan.h"

#include "analyzer/analyzer.h"
#include "containers/scope.h"
#include "history/fetch/internal_topics.h"
#include "host/preferences.h"
#include "host/tree.h"
#include "view/capture.h"

static struct kafka_read_cache cache;
static const wmem_allocator_t *cached_packet; /* identified by its pool; NULL if there is none */
static unsigned table_count;                  /* running tables that read records */

void kafka_scan_count_table(bool is_running)
{
    if (is_running) {
        table_count++;
    } else {
        table_count--;
    }
}

static kafka_wmem_result on_packet_freed(wmem_allocator_t *pool _U_, wmem_cb_event_t event _U_, void *context _U_)
{
    kafka_read_cache_clear(&cache);
    cached_packet = NULL;
    return false;
}

/* The GUI keeps the selected packet while it dissects others, so the cache may still belong to that one. */
static void begin_packet(const packet_info *pinfo, unsigned parsers)
{
    kafka_read_cache_clear(&cache);
    cache = (struct kafka_read_cache){parsers, .max_bytes = kafka_options().max_decompressed_packet};
    cached_packet = pinfo->pool;
    wmem_register_callback(pinfo->pool, on_packet_freed, NULL);
}

void kafka_analyzer_share_reads(packet_info *pinfo)
{
    if (cached_packet == pinfo->pool) {
        return;
    }
    unsigned parsers = table_count > 0 && !kafka_is_preparatory_pass(pinfo) ? table_count : 0;
    if (kafka_capture->findings != NULL || kafka_wants_findings()) {
        parsers++;
    }
    kafka_capture->read_cache = parsers > 0 ? &cache : NULL;
    if (parsers > 0) {
        begin_packet(pinfo, parsers);
    }
}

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
        scan->parser.budget = (struct kafka_read_budget){0};
        scan->bytes = 0;
    }
    if (table_count > 1 && cached_packet != message->pinfo->pool) {
        begin_packet(message->pinfo, table_count);
    }
    scan->parser.cache = cached_packet == message->pinfo->pool ? &cache : NULL;
    scan->bytes += message->bytes.captured;
    scan->parser.options = kafka_options();
    scan->parser.max_records = kafka_parser_max_records(kafka_max_items(), scan->bytes);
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
    return message->stored != NULL ? message->sets : kafka_record_sets(message->decoded);
}

void kafka_scan_entries(struct kafka_scan *scan, const struct kafka_tapped *message, const struct kafka_record_set *set,
                        kafka_entry_cb *callback, void *context)
{
    struct kafka_entries entries;

    kafka_entries_init(&entries, set, &scan->parser);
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
    kafka_entries_read(entries, kafka_internal_topic_find(message->history->model->topic_ids, &entries->set->ref.topic),
                       callback, context);
}

/* Adds a warning with the count and first frame of an omission, and resets the count. */
static void warn(struct kafka_warnings *warnings, struct kafka_omission *omission, struct kafka_warning warning)
{
    warning.count = omission->count;
    warning.frame = omission->first_frame;
    kafka_warnings_add(warnings, &warning);
    omission->count = 0;
}

void kafka_scan_warn(struct kafka_scan *scan, struct kafka_warnings *warnings)
{
    warn(warnings, &scan->messages,
         (struct kafka_warning){.kind = "malformed-messages",
                                "{count} malformed message{|s} could not be read completely",
                                "see the expert information ({option})",
                                .option = "-z expert",
                                .unit = "messages"});
    warn(warnings, &scan->entries[KAFKA_READ_CORRUPT],
         (struct kafka_warning){
             .kind = "corrupt-batches",
             "{count} corrupt batch{|es} could not be read completely",
             "see the expert information ({option}), or ignore bad checksums with -o kafka.verify_checksums:FALSE",
             .option = "-z expert",
             .unit = "batches"});
    warn(warnings, &scan->entries[KAFKA_READ_TRUNCATED],
         (struct kafka_warning){.kind = "truncated-batches",
                                "{count} truncated batch{|es} could not be read completely",
                                "capture whole packets, or copy the whole log file",
                                .unit = "batches"});
    warn(warnings, &scan->entries[KAFKA_READ_OVERSIZED],
         (struct kafka_warning){.kind = "oversized-batches",
                                "{count} oversized batch{|es} could not be read completely",
                                "raise kafka.max_decompressed_batch, kafka.max_decompressed_packet or kafka.max_items",
                                .unit = "batches"});
    warn(warnings, &scan->bad_offsets,
         (struct kafka_warning){.kind = "bad-log-offsets",
                                "the log file has a bad offset in {count} frame{|s}",
                                "see the expert information ({option}) or filter on kafka.segment.bad_offset",
                                .option = "-z expert",
                                .unit = "frames"});
    warn(warnings, &scan->bad_indexes,
         (struct kafka_warning){.kind = "bad-log-index",
                                "the log file has a bad index in {count} frame{|s}",
                                "see the expert information ({option}) or filter on kafka.segment.bad_index",
                                .option = "-z expert",
                                .unit = "frames"});
}

void kafka_scan_clear(struct kafka_scan *scan)
{
    kafka_buffer_free(&scan->parser.buffer);
}
